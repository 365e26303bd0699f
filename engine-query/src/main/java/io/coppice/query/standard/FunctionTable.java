package io.coppice.query.standard;

import io.coppice.base.check.Check;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The functions and operators of DuckDB and PostgreSQL, as {@code functions.txt} declares them. A
 * name that is not there has ClickHouse's meaning. Immutable.
 *
 * <p>A line is {@code names(parameters) = meaning}, and indented lines continue it. A parameter has
 * a name and a {@link ArgumentKind}, and {@code ...} takes any further arguments. The first line
 * that takes the arguments of a call counts. A meaning is one of {@link Meaning}, perhaps with a
 * colon and a sentence, or else a {@link Formula}. A name that begins with an underscore serves
 * only other formulas.
 */
final class FunctionTable {
  private static final Map<String, List<Form>> FORMS = read();

  private FunctionTable() {}

  enum Meaning {
    /** {@link ScalarFunctions} or {@link Aggregates} has the translation. */
    TRANSLATED,
    FORMULA,
    /** ClickHouse's function has the same results. */
    SAME,
    /** ClickHouse's function, since no other takes these arguments. A sentence is a warning. */
    OWN,
    /** The sentence says what to write instead. */
    REFUSED
  }

  record Parameter(String name, ArgumentKind kind) {}

  /**
   * @param open whether further arguments may follow
   * @param text the formula or the sentence
   */
  record Form(
      List<Parameter> parameters, boolean open, boolean aggregates, Meaning meaning, String text) {
    private boolean takes(List<Value> arguments) {
      return (open ? arguments.size() >= parameters.size() : arguments.size() == parameters.size())
          && IntStream.range(0, parameters.size())
              .allMatch(i -> parameters.get(i).kind().takes(arguments.get(i)));
    }
  }

  private static List<Form> forms(String name) {
    return FORMS.getOrDefault(name.toLowerCase(Locale.ROOT).replace(' ', '_'), List.of());
  }

  static boolean has(String name) {
    return !name.startsWith("_") && !forms(name).isEmpty();
  }

  static boolean isAggregate(String name) {
    return forms(name).stream().anyMatch(Form::aggregates);
  }

  /**
   * The form of a call; empty if the table lacks the name.
   *
   * @throws EngineException if the call is refused
   */
  static Optional<Form> form(String name, List<Value> arguments) {
    List<Form> forms = forms(name);
    Optional<Form> form = forms.stream().filter(one -> one.takes(arguments)).findFirst();
    if (form.isEmpty() && !forms.isEmpty()) {
      throw mismatch(name, arguments);
    } else if (form.isPresent() && form.get().meaning() == Meaning.REFUSED) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "%s with these arguments is not supported with standard_sql: %s",
          name,
          form.get().text());
    }
    return form;
  }

  /** The error for arguments that a function of the table does not take. */
  static EngineException mismatch(String name, List<Value> arguments) {
    boolean countFits =
        forms(name).stream()
            .anyMatch(
                one ->
                    one.open()
                        ? arguments.size() >= Math.max(1, one.parameters().size())
                        : arguments.size() == one.parameters().size());
    String expected =
        forms(name).stream()
            .filter(one -> one.meaning() != Meaning.REFUSED && !one.parameters().isEmpty())
            .map(
                one ->
                    one.parameters().stream()
                        .map(parameter -> parameter.kind().name().toLowerCase(Locale.ROOT))
                        .collect(Collectors.joining(", ", "(", one.open() ? ", …)" : ")")))
            .distinct()
            .collect(Collectors.joining(" or "));
    return EngineException.of(
        countFits ? ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT : ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
        "with standard_sql, %s does not take (%s)%s",
        name,
        arguments.stream().map(one -> one.type().text()).collect(Collectors.joining(", ")),
        expected.isEmpty() ? "" : "; it takes " + expected);
  }

  private static Map<String, List<Form>> read() {
    String text;
    try (InputStream in = FunctionTable.class.getResourceAsStream("functions.txt")) {
      text = new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException("the table of standard functions inside the library", e);
    }
    Map<String, List<Form>> all = new HashMap<>();
    boolean aggregates = false;
    for (String line : text.replace("\r", "").replace("\n ", " ").lines().toList()) {
      if (line.startsWith("[")) {
        aggregates = line.equals("[aggregate]");
      } else if (!line.isEmpty() && !line.startsWith("--")) {
        Form form = form(line, aggregates);
        for (String name : line.substring(0, line.indexOf('(')).split(" ", -1)) {
          all.computeIfAbsent(name, any -> new ArrayList<>()).add(form);
        }
      }
    }
    return all;
  }

  private static Form form(String line, boolean aggregates) {
    int end = line.indexOf(") =");
    Check.invariant(end > 0, "functions.txt has the line %s", line);
    String list = line.substring(line.indexOf('(') + 1, end);
    List<Parameter> parameters = new ArrayList<>();
    for (String parameter : list.split(",", -1)) {
      String[] words = parameter.strip().split(" ", -1);
      if (words.length == 2) {
        parameters.add(
            new Parameter(words[0], ArgumentKind.valueOf(words[1].toUpperCase(Locale.ROOT))));
      }
    }
    String body = line.substring(end + ") =".length()).strip();
    String[] parts = body.split(":", 2);
    for (Meaning meaning : Meaning.values()) {
      if (meaning.name().equalsIgnoreCase(parts[0])) {
        String sentence = parts.length > 1 ? parts[1].strip() : "";
        return new Form(parameters, list.endsWith("..."), aggregates, meaning, sentence);
      }
    }
    return new Form(parameters, list.endsWith("..."), aggregates, Meaning.FORMULA, body);
  }
}
