package io.coppice.architecture.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Timestamp;
import java.util.List;
import java.util.TimeZone;
import org.apache.parquet.format.FileMetaData;
import org.apache.parquet.format.Util;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Parquet read through JDBC, in a JVM that is not in UTC. */
class HostZoneTest {
  private final TimeZone zoneBefore = TimeZone.getDefault();

  @AfterEach
  void restoreTheZone() {
    TimeZone.setDefault(zoneBefore);
  }

  @Test
  void aLocalTimeKeepsItsWallTime(@TempDir Path directory) throws IOException, SQLException {
    TimeZone.setDefault(TimeZone.getTimeZone("America/New_York"));
    Path file = directory.resolve("a.parquet");
    try (Connection connection =
            DriverManager.getConnection(
                "jdbc:coppice:" + directory.resolve("data") + "?jvm_timezone=true");
        Statement statement = connection.createStatement()) {
      String path = statement.enquoteLiteral(file.toString());
      statement.execute(
          "INSERT INTO FUNCTION file("
              + path
              + ") SELECT toDateTime64('2024-01-02 10:00:00', 6, 'UTC') AS ts");
      markAsLocal(file);
      for (String source : List.of(path, "file(" + path + ", Parquet, 'ts DateTime')")) {
        ResultSet rows = statement.executeQuery("SELECT ts FROM " + source);
        assertThat(rows.next()).isTrue();
        assertThat(rows.getTimestamp(1)).isEqualTo(Timestamp.valueOf("2024-01-02 10:00:00"));
      }
    }
  }

  /** The footer keeps its size. */
  private static void markAsLocal(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    int size = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).getInt(bytes.length - 8);
    int start = bytes.length - 8 - size;
    FileMetaData footer = Util.readFileMetaData(new ByteArrayInputStream(bytes, start, size));
    footer.getSchema().get(1).getLogicalType().getTIMESTAMP().setIsAdjustedToUTC(false);
    ByteArrayOutputStream changed = new ByteArrayOutputStream();
    Util.writeFileMetaData(footer, changed);
    System.arraycopy(changed.toByteArray(), 0, bytes, start, size);
    Files.write(file, bytes);
  }
}
