package io.coppice.parts.table;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Matches the names of an input to the columns of a table. An exact match wins. Other names match
 * regardless of case and surrounding spaces, when only one column can be meant. Stateless.
 */
@Internal
public final class InputNames {
  private static final int MAX_SHOWN = 12;
  private static final int MAX_SHOWN_CHARS = 60;

  private InputNames() {}

  /** What is left of a name without case, surrounding spaces and differences of Unicode forms. */
  public static String folded(String name) {
    int from = 0;
    int to = name.length();
    while (from < to && blank(name.charAt(from))) {
      from++;
    }
    while (to > from && blank(name.charAt(to - 1))) {
      to--;
    }
    return Normalizer.normalize(name.substring(from, to), Normalizer.Form.NFC)
        .toLowerCase(Locale.ROOT);
  }

  private static boolean blank(char c) {
    return Character.isWhitespace(c) || Character.isSpaceChar(c) || c == '\uFEFF';
  }

  /**
   * The names of an input, each replaced by that of its column; one without a column stays.
   *
   * @throws EngineException DUPLICATE_COLUMN or AMBIGUOUS_COLUMN_NAME if it is not clear which name
   *     belongs to which column
   */
  public static List<String> matched(List<String> input, Collection<String> columns) {
    Set<String> exact = new HashSet<>(columns);
    if (exact.containsAll(input)) {
      return input;
    }
    Set<String> given = new HashSet<>(input);
    Map<String, List<String>> free = new HashMap<>();
    for (String column : columns) {
      if (!given.contains(column)) {
        free.computeIfAbsent(folded(column), key -> new ArrayList<>()).add(column);
      }
    }
    Map<String, String> taken = new HashMap<>();
    List<String> matched = new ArrayList<>();
    for (String name : input) {
      List<String> candidates = exact.contains(name) ? null : free.get(folded(name));
      if (candidates == null) {
        matched.add(name);
        continue;
      }
      if (candidates.size() > 1) {
        throw EngineException.of(
            ErrorCode.AMBIGUOUS_COLUMN_NAME,
            "the input's column '%s' may mean %s; spell it as one of them",
            name,
            String.join(" or ", candidates));
      }
      String other = taken.put(candidates.get(0), name);
      if (other != null) {
        throw EngineException.of(
            ErrorCode.DUPLICATE_COLUMN,
            "the input's columns '%s' and '%s' both mean column %s; give one of them exactly"
                + " that name, and rename or leave out the other",
            other,
            name,
            candidates.get(0));
      }
      matched.add(candidates.get(0));
    }
    return matched;
  }

  /**
   * Refuses an input of which no name is a column: all its rows would be defaults.
   *
   * @param matched as {@link #matched} gives them
   * @param hint what may settle it, as the end of the message; may be empty
   * @throws EngineException NO_SUCH_COLUMN_IN_TABLE showing both lists
   */
  public static void requireAny(List<String> matched, Collection<String> columns, String hint) {
    if (!matched.isEmpty() && Collections.disjoint(matched, new HashSet<>(columns))) {
      throw EngineException.of(
          ErrorCode.NO_SUCH_COLUMN_IN_TABLE,
          "none of the input's names is a column of the table: found %s, expected some of %s%s",
          shown(matched, "'"),
          shown(columns, ""),
          hint.isEmpty() ? "" : "; " + hint);
    }
  }

  /**
   * A sentence on the input's columns that are skipped and the table's that get their defaults;
   * empty if there are none.
   */
  public static Optional<String> report(Collection<String> matched, Collection<String> columns) {
    Set<String> known = new HashSet<>(columns);
    Set<String> given = new HashSet<>(matched);
    List<String> skipped =
        matched.stream().filter(name -> !name.isBlank() && !known.contains(name)).toList();
    List<String> defaulted = columns.stream().filter(name -> !given.contains(name)).toList();
    List<String> parts = new ArrayList<>();
    if (!skipped.isEmpty()) {
      parts.add("skipped input columns " + shown(skipped, "'"));
    }
    if (!defaulted.isEmpty()) {
      parts.add("filled columns " + shown(defaulted, "") + " with their defaults");
    }
    return parts.isEmpty() ? Optional.empty() : Optional.of(String.join("; ", parts));
  }

  private static String shown(Collection<String> names, String quote) {
    return names.stream()
            .limit(MAX_SHOWN)
            .map(
                name ->
                    name.length() <= MAX_SHOWN_CHARS
                        ? name
                        : name.substring(0, MAX_SHOWN_CHARS) + "…")
            .map(name -> quote + name.replace("\t", "\\t").replaceAll("\\p{Cntrl}", "?") + quote)
            .collect(Collectors.joining(", "))
        + (names.size() > MAX_SHOWN ? " and " + (names.size() - MAX_SHOWN) + " more" : "");
  }
}
