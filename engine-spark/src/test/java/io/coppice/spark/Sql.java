package io.coppice.spark;

import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.parts.row.RowCursor;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;

/** Coppice's own SQL on a data directory. */
final class Sql {
  private Sql() {}

  static Engine open(Path directory) {
    return Engine.open(
        EngineConfig.at(directory).withDurability(Durability.FAST).withBackgroundThreads(0));
  }

  static List<String> run(Path directory, String... statements) throws IOException {
    try (Engine engine = open(directory)) {
      return run(engine, statements);
    }
  }

  /** Runs statements, and gives the rows of the last one. */
  static List<String> run(Engine engine, String... statements) throws IOException {
    List<String> lines = new ArrayList<>();
    Session session = new Session(engine);
    for (String sql : statements) {
      lines.clear();
      try (QueryResult result = session.execute(sql);
          RowCursor rows = result.rows()) {
        while (rows.next()) {
          StringJoiner line = new StringJoiner("|");
          for (int i = 0; i < rows.names().size(); i++) {
            line.add(String.valueOf(rows.get(i)));
          }
          lines.add(line.toString());
        }
      }
    }
    return lines;
  }
}
