package io.coppice.rowformat.read;

import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * How the numbers of a CSV or TSV are spelled: as {@code input_format_decimal_separator} says, or
 * as its first lines show.
 */
enum LocalNumbers {
  /** As in ClickHouse. */
  PLAIN,
  /** The first lines have decimal commas and no decimal points. */
  DETECTED_COMMA,
  COMMA,
  POINT;

  /** The end of a message about a number that may mean two things. */
  static final String WAY_OUT =
      "; a comma or a point may be a decimal or a thousands separator, so set input_format_decimal_separator to ',' or '.'";

  private static final String GROUP_SPACES = " '\u00A0\u202F\u2019";
  private static final Pattern WITH_COMMA = spelling(',', '.');
  private static final Pattern WITH_POINT = spelling('.', ',');
  private static final Pattern AMBIGUOUS = Pattern.compile("[+-]?[1-9][0-9]{0,2}[.,][0-9]{3}");
  private static final int MAX_CHARS = 400;

  private static Pattern spelling(char decimal, char group) {
    return Pattern.compile(
        "[+-]?([0-9]+|[1-9][0-9]{0,2}([%s%s][0-9]{3})+)([%s][0-9]+)?([eE][+-]?[0-9]+)?"
            .formatted(group, GROUP_SPACES, decimal));
  }

  /**
   * The spelling of an input.
   *
   * @param sample values of its first lines that are to be numbers
   */
  static LocalNumbers of(FormatSettings settings, List<String> sample) {
    String stated = settings.text(FormatSetting.DECIMAL_SEPARATOR);
    if (!stated.isEmpty()) {
      return stated.equals(",") ? COMMA : POINT;
    }
    return sample.stream().anyMatch(text -> shows(text, WITH_COMMA, ',')) && !hasPoints(sample)
        ? DETECTED_COMMA
        : PLAIN;
  }

  /** Whether some numbers have a point that can only be a decimal one. */
  static boolean hasPoints(List<String> numbers) {
    return numbers.stream().anyMatch(text -> shows(text, WITH_POINT, '.'));
  }

  /** Whether a number's one separator may stand before a fraction or group thousands. */
  static boolean isAmbiguous(String text) {
    return matches(AMBIGUOUS, text);
  }

  private static boolean shows(String text, Pattern spelling, char decimal) {
    return text.indexOf(decimal) >= 0 && matches(spelling, text) && !matches(AMBIGUOUS, text);
  }

  private static boolean matches(Pattern pattern, String text) {
    return text.length() <= MAX_CHARS && pattern.matcher(text).matches();
  }

  /** Whether a text is a number in some spelling. */
  static boolean number(String text) {
    return matches(WITH_COMMA, text) || matches(WITH_POINT, text);
  }

  /**
   * A number in ClickHouse's spelling, and any other text as it is. Empty for {@code 1.234} among
   * detected decimal commas, which may mean two numbers.
   */
  Optional<String> plain(String text) {
    if (this == DETECTED_COMMA && text.indexOf(',') < 0) {
      return matches(AMBIGUOUS, text) ? Optional.empty() : Optional.of(text);
    }
    if (this == PLAIN || !matches(this == POINT ? WITH_POINT : WITH_COMMA, text)) {
      return Optional.of(text);
    }
    StringBuilder plain = new StringBuilder(text.length());
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c != (this == POINT ? ',' : '.') && GROUP_SPACES.indexOf(c) < 0) {
        plain.append(c == ',' ? '.' : c);
      }
    }
    return Optional.of(plain.toString());
  }
}
