package io.coppice.jdbc;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;

/** The walk through DuckDB's catalog. */
@Tag("extended")
class StandardCatalogTest extends CatalogWalk {
  @Override
  boolean isFull() {
    return false;
  }

  @Override
  List<String> differencesElsewhere() {
    return List.of();
  }

  @Override
  Optional<ComparedDatabase> postgres() {
    return Optional.empty();
  }
}
