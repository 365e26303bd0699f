package io.coppice.bench.tpcds;

import io.coppice.parts.row.RowCursor;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Compares an answer with DuckDB's: in order, floats to nine digits, and all else exactly.
 * Stateless.
 */
final class SameRows {
  private SameRows() {}

  static boolean in(Session session, String sql, List<List<Object>> expected) throws IOException {
    try (QueryResult result = session.execute(sql);
        RowCursor rows = result.rows()) {
      for (List<Object> row : expected) {
        if (!rows.next()
            || rows.names().size() != row.size()
            || !IntStream.range(0, row.size()).allMatch(i -> same(rows.get(i), row.get(i)))) {
          return false;
        }
      }
      return !rows.next();
    }
  }

  private static boolean same(Object ours, Object theirs) {
    if (ours == null || theirs == null) {
      return ours == null && theirs == null;
    }
    if (ours instanceof Number one && theirs instanceof Number other) {
      return one instanceof Double || other instanceof Double
          ? one.equals(other)
              || Math.abs(one.doubleValue() / other.doubleValue() - 1) <= 1e-9
              || one.doubleValue() == other.doubleValue()
          : new BigDecimal(one.toString()).compareTo(new BigDecimal(other.toString())) == 0;
    }
    return ours.toString().equals(theirs.toString());
  }
}
