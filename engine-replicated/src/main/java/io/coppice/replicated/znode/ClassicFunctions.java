package io.coppice.replicated.znode;

import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The functions that both Coppice and 18.16.1 have; one that is not listed counts as unknown to
 * that server. Stateless.
 *
 * <p>A line of {@code functions-18.16.tsv} has a name, 1 if its case is free, and a regular
 * expression for the arguments that 18.16.1 takes, each of which is one letter:
 *
 * <pre>
 * b UInt8     n other unsigned   i signed   f float     m Decimal   e Enum
 * s String    x FixedString      d Date     t DateTime  u UUID      a Array
 * p Tuple     l a lambda         o any other
 * </pre>
 *
 * <p>{@code S} asks for a String that is constant, {@code A} for an array of Strings.
 */
public final class ClassicFunctions {
  private static final Map<String, Pattern> ARGUMENTS = new HashMap<>();
  private static final Map<String, String> BY_LOWER_CASE = new HashMap<>();

  /** Functions that have been renamed since, by their new names. */
  private static final Map<String, String> OLD_NAMES =
      Set.of(
              "toStartOfFiveMinute",
              "toTimeZone",
              "visitParamExtractBool",
              "visitParamExtractFloat",
              "visitParamExtractInt",
              "visitParamExtractRaw",
              "visitParamExtractString",
              "visitParamExtractUInt",
              "visitParamHas",
              "yandexConsistentHash")
          .stream()
          .collect(Collectors.toMap(ExpressionCompiler::canonicalName, name -> name));

  static {
    try (InputStream in = ClassicFunctions.class.getResourceAsStream("functions-18.16.tsv")) {
      for (String line : new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList()) {
        String[] fields = line.split("\t", -1);
        ARGUMENTS.put(
            fields[0],
            Pattern.compile(fields[2].replaceAll("[SA]", "(?-i:$0)"), Pattern.CASE_INSENSITIVE));
        if (fields[1].equals("1")) {
          BY_LOWER_CASE.put(fields[0].toLowerCase(Locale.ROOT), fields[0]);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("the list of functions inside the library", e);
    }
  }

  private ClassicFunctions() {}

  /** The names that are listed. */
  public static Set<String> names() {
    return Set.copyOf(ARGUMENTS.keySet());
  }

  /** The name by which 18.16.1 knows a function of this canonical name, if it does at all. */
  static String oldName(String canonical) {
    return OLD_NAMES.getOrDefault(canonical, canonical);
  }

  /** The listed name that 18.16.1 takes this one for. */
  public static Optional<String> listed(String name) {
    return ARGUMENTS.containsKey(name)
        ? Optional.of(name)
        : Optional.ofNullable(BY_LOWER_CASE.get(name.toLowerCase(Locale.ROOT)));
  }

  /** Whether a listed function takes these arguments, after a lambda if there is one. */
  static boolean takes(String listed, boolean lambda, List<TypedExpression> arguments) {
    StringBuilder letters = new StringBuilder(lambda ? "l" : "");
    for (TypedExpression argument : arguments) {
      char letter = letter(argument.type().bare());
      letters.append(letter == 's' && argument.constantValue().isPresent() ? 'S' : letter);
    }
    return ARGUMENTS.get(listed).matcher(letters).matches();
  }

  private static char letter(DataType type) {
    return switch (type.kind()) {
      case UINT8, BOOL -> 'b';
      case UINT16, UINT32, UINT64 -> 'n';
      case INT8, INT16, INT32, INT64 -> 'i';
      case FLOAT32, FLOAT64 -> 'f';
      case DECIMAL -> 'm';
      case STRING -> 's';
      case FIXED_STRING -> 'x';
      case ENUM -> 'e';
      case DATE -> 'd';
      case DATE_TIME -> 't';
      case UUID -> 'u';
      case ARRAY -> ((DataType.ArrayType) type).element() == PlainType.STRING ? 'A' : 'a';
      case TUPLE -> 'p';
      default -> 'o'; // 18.16.1 gets no new types
    };
  }
}
