package io.coppice.query.status;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * One row of {@code system.coppice_status}. Servers exchange these, so fields are only ever added.
 *
 * @param kind {@code server}, {@code finding}, {@code spool} or {@code backup}
 */
public record Fact(String kind, Map<String, String> fields) {
  /** A fact of names and values in turn. */
  public static Fact of(String kind, Object... namesAndValues) {
    Map<String, String> fields = new LinkedHashMap<>();
    for (int i = 0; i < namesAndValues.length; i += 2) {
      fields.put(namesAndValues[i].toString(), namesAndValues[i + 1].toString());
    }
    return new Fact(kind, fields);
  }

  /** Something that stops data from flowing, with the next step. */
  public static Fact error(String problem, String nextStep) {
    return of("finding", "severity", "error", "problem", problem, "next_step", nextStep);
  }

  /** Something that needs a look, with the next step. */
  public static Fact warning(String problem, String nextStep) {
    return of("finding", "severity", "warning", "problem", problem, "next_step", nextStep);
  }

  /** The same fact with one more field. */
  public Fact with(String name, Object value) {
    Map<String, String> more = new LinkedHashMap<>(fields);
    more.put(name, value.toString());
    return new Fact(kind, more);
  }
}
