package io.coppice.simulation;

import io.coppice.engine.Engine;
import io.coppice.engine.InsertResult;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.vector.FieldVector;

/** Statements carried out each in a session of its own, on any engine. */
final class Statements {
  private Statements() {}

  /** The rows, with tabs between the values as Arrow gives them. */
  static List<String> rows(Engine engine, String statement) throws IOException {
    return rows(new Session(engine), statement);
  }

  static List<String> rows(Session session, String statement) throws IOException {
    List<String> rows = new ArrayList<>();
    try (QueryResult result = session.execute(statement)) {
      while (result.next()) {
        for (int row = 0; row < result.batch().getRowCount(); row++) {
          List<String> values = new ArrayList<>();
          for (FieldVector column : result.batch().getFieldVectors()) {
            Object value = column.getObject(row);
            values.add(
                value instanceof byte[] bytes
                    ? new String(bytes, StandardCharsets.UTF_8)
                    : String.valueOf(value));
          }
          rows.add(String.join("\t", values));
        }
      }
    }
    return rows;
  }

  static InsertResult insert(Engine engine, String statement) throws IOException {
    try (QueryResult result = new Session(engine).execute(statement)) {
      return result.inserted().orElseThrow();
    }
  }
}
