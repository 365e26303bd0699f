package io.coppice.jdbc;

import io.coppice.fixtures.peer.PostgresPeer;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Random standard statements have DuckDB's outcome where PostgreSQL or H2 confirms it. */
@Tag("sweep")
@Tag("peer")
class StandardSqlPropertyPeerTest extends StandardSqlProperties {
  private static PostgresPeer peer;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException, SQLException {
    peer = PostgresPeer.start(directory);
  }

  @AfterAll
  static void stop() throws IOException {
    peer.close();
  }

  @Override
  List<ComparedDatabase> witnesses() throws SQLException {
    ComparedDatabase postgres = ComparedDatabase.postgres(peer);
    postgres.run("CREATE DOMAIN tinyint AS SMALLINT CHECK (VALUE BETWEEN -128 AND 127)");
    postgres.run("CREATE DOMAIN double AS DOUBLE PRECISION");
    return List.of(postgres, ComparedDatabase.h2());
  }
}
