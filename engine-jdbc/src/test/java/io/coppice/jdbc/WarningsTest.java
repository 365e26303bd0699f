package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a reader guesses or skips reaches the statement that reads. */
class WarningsTest {
  @Test
  void droppedLinesAreWarningsUntilTheNextExecution(@TempDir Path directory)
      throws IOException, SQLException {
    Path file = Files.writeString(directory.resolve("a.csv"), "Report\n\nk,n\na,1\nb,2\n");
    try (Connection connection =
            DriverManager.getConnection("jdbc:coppice:" + directory.resolve("data"));
        Statement statement = connection.createStatement();
        Statement other = connection.createStatement()) {
      ResultSet rows =
          statement.executeQuery(
              "SELECT * FROM file(" + statement.enquoteLiteral(file.toString()) + ")");
      other.execute("SELECT 1");
      assertThat(rows.next()).isTrue();
      assertThat(statement.getWarnings().getMessage()).contains("a.csv", "taken for a header");
      assertThat(rows.getWarnings().getNextWarning().getMessage()).contains("skipped 2 lines");
      assertThat((Throwable) other.getWarnings()).isNull();
      statement.execute("SELECT 1");
      assertThat((Throwable) statement.getWarnings()).isNull();
    }
  }
}
