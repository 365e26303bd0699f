package io.coppice.language.statement;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * What {@code CREATE DICTIONARY} says beyond the names and types of its columns.
 *
 * @param attributes one for each column
 * @param range the columns with the first and the last value of a row's range; none without RANGE
 */
public record DictionaryClauses(
    List<Attribute> attributes,
    List<String> key,
    Clause source,
    Optional<Lifetime> lifetime,
    Clause layout,
    List<String> range,
    Map<String, Literal> settings)
    implements CreateTable.Source {
  public DictionaryClauses {
    attributes = List.copyOf(attributes);
    key = List.copyOf(key);
    range = List.copyOf(range);
    settings = StatementText.ordered(settings);
  }

  /**
   * The clauses of a column.
   *
   * @param fallback the value for a key that is not there
   * @param expression computes the column from those of the source
   * @param flags such as HIERARCHICAL
   */
  public record Attribute(
      Optional<Expression> fallback, Optional<Expression> expression, List<String> flags) {
    public Attribute {
      flags = List.copyOf(flags);
    }
  }

  /** Seconds after which the rows are read again; never if both are 0. */
  public record Lifetime(long least, long most) {}

  /**
   * {@code NAME(OPTION value …)}, with names in capitals.
   *
   * @param brackets whether it was written with them
   */
  public record Clause(String name, Map<String, Expression> options, boolean brackets) {
    public Clause {
      options = Collections.unmodifiableMap(new LinkedHashMap<>(options));
    }

    /** The text of an option, be it a string, a name or a number. */
    public Optional<String> option(String option) {
      return Optional.ofNullable(options.get(option))
          .map(
              value ->
                  value instanceof Literal.StringLiteral string
                      ? string.value()
                      : value instanceof Expression.Identifier word ? word.name() : value.text());
    }

    String text() {
      return !brackets
          ? name
          : options.entrySet().stream()
              .map(option -> option.getKey() + " " + option.getValue().text())
              .collect(Collectors.joining(" ", name + "(", ")"));
    }
  }

  /** The same with another value for each option of its source. */
  public DictionaryClauses withSourceOptions(Map<String, Expression> options) {
    return new DictionaryClauses(
        attributes,
        key,
        new Clause(source.name(), options, true),
        lifetime,
        layout,
        range,
        settings);
  }

  /** Whether the source is another server that is reached with TLS. */
  public boolean secure() {
    return source.option("SECURE").filter(value -> value.matches("1|true")).isPresent();
  }

  /** The other server that the source names. A loopback name with the usual port is this one. */
  public Optional<InetSocketAddress> remoteAddress() {
    String host = source.option("HOST").orElse("localhost");
    String usual = secure() ? "9440" : "9000";
    String port = source.option("PORT").filter(given -> !given.equals("tcpPort()")).orElse(usual);
    if (!port.matches("\\d{1,5}") || Integer.parseInt(port) > 0xFFFF) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "PORT %s of a dictionary is not a valid port number", port);
    }
    return !source.name().equals("CLICKHOUSE")
            || (port.equals(usual) && host.matches("localhost|127\\.0\\.0\\.1|::1"))
        ? Optional.empty()
        : Optional.of(InetSocketAddress.createUnresolved(host, Integer.parseInt(port)));
  }

  /** What follows the name. */
  String text(List<Column> columns) {
    List<String> lines = new ArrayList<>();
    for (int i = 0; i < columns.size(); i++) {
      Attribute attribute = attributes.get(i);
      lines.add(
          "    "
              + CreateTableText.column(columns.get(i))
              + attribute.fallback().map(value -> " DEFAULT " + value.text()).orElse("")
              + attribute.expression().map(value -> " EXPRESSION " + value.text()).orElse("")
              + attribute.flags().stream().map(flag -> " " + flag).collect(Collectors.joining()));
    }
    return "\n(\n"
        + String.join(",\n", lines)
        + "\n)\nPRIMARY KEY "
        + key.stream().map(StatementText::name).collect(Collectors.joining(", "))
        + "\nSOURCE("
        + source.text()
        + ")"
        + lifetime
            .map(one -> "\nLIFETIME(MIN " + one.least() + " MAX " + one.most() + ")")
            .orElse("")
        + "\nLAYOUT("
        + layout.text()
        + ")"
        + (range.isEmpty()
            ? ""
            : "\nRANGE(MIN "
                + StatementText.name(range.get(0))
                + " MAX "
                + StatementText.name(range.get(1))
                + ")")
        + (settings.isEmpty() ? "" : StatementText.settings("\nSETTINGS(", settings) + ")");
  }
}
