package io.coppice.rowformat.read;

import io.coppice.rowformat.parse.ValueShape;
import io.coppice.rowformat.read.SeparatedFields.Text;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Tells a header from a row where all columns are strings. In doubt it is a row. Stateless. */
final class TextHeaders {
  private static final Pattern NAME = Pattern.compile("\\p{L}[\\p{L}_ -]{0,39}");

  /** After a space, a word for a place ends a value, as in Kansas City. */
  private static final Pattern USUAL_NAME =
      Pattern.compile(
          "(?i)(.*[_ -]|(?-i:.*\\p{Ll}(?=\\p{Lu}))|first|last|sur|user|file|host)?"
              + "(id|key|sku|name|code|type|kind|title|label|value|text|description|comment|status|category"
              + "|address|e?mail|phone|url|path|language|currency"
              + "|(?<![ -])(city|town|country|region|state|street))");

  private static final Pattern CODE = Pattern.compile("[0-9@]|://");

  /** Above fewer codes, a word may as well be a value. */
  private static final int MIN_CODES = 3;

  private TextHeaders() {}

  /**
   * Whether the first line has distinct words, of which at least two, and half of all, are usual
   * names of columns or stand above codes and addresses. One must be a usual name.
   */
  static boolean isAboveStrings(List<List<Text>> lines) {
    List<String> first = lines.get(0).stream().map(Text::text).toList();
    List<List<Text>> rows = lines.subList(1, lines.size());
    if (rows.isEmpty()
        || !first.stream().allMatch(NAME.asMatchPredicate())
        || first.stream().anyMatch(ValueShape::typed)
        || Set.copyOf(first).size() < first.size()) {
      return false;
    }
    long count =
        IntStream.range(0, first.size())
            .filter(
                i ->
                    isName(
                        first.get(i),
                        rows.stream()
                            .filter(row -> i < row.size())
                            .map(row -> row.get(i).text())
                            .filter(text -> !text.isEmpty())
                            .toList()))
            .count();
    return count >= 2
        && 2 * count >= first.size()
        && first.stream().anyMatch(USUAL_NAME.asMatchPredicate());
  }

  private static boolean isName(String word, List<String> values) {
    return USUAL_NAME.matcher(word).matches()
        ? values.stream().noneMatch(NAME.asMatchPredicate().and(USUAL_NAME.asMatchPredicate()))
        : values.size() >= MIN_CODES && values.stream().allMatch(CODE.asPredicate());
  }
}
