package io.coppice.jdbc;

import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Tag;

/** Random standard statements have the answers and the failures on which DuckDB and H2 agree. */
@Tag("sweep")
@Tag("extended")
class StandardSqlPropertyTest extends StandardSqlProperties {
  @Override
  List<ComparedDatabase> witnesses() throws SQLException {
    return List.of(ComparedDatabase.h2());
  }
}
