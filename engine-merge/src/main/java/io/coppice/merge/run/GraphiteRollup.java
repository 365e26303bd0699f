package io.coppice.merge.run;

import io.coppice.base.check.Check;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.parts.expression.Regex;
import io.coppice.parts.table.TableDefinition;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * How a GraphiteMergeTree thins out what is old: what ClickHouse has in an element of its server's
 * configuration, whose name is the argument of the engine. Immutable.
 *
 * @param path name of the column of metrics' names, in ClickHouse {@code Path} if nothing is said
 * @param time name of the column of times, {@code Time}
 * @param value name of the column of values, {@code Value}
 * @param version name of the column of versions, {@code Timestamp}
 * @param rules in the order in which they are tried
 */
public record GraphiteRollup(
    String path, String time, String value, String version, List<Rule> rules) {

  /** Which metrics a rule is for; those with a question mark in their name are tagged. */
  public enum Metrics {
    ALL,
    PLAIN,
    TAGGED
  }

  /** From which age on, in seconds, times are rounded down to a multiple of how many seconds. */
  public record Retention(long ageSeconds, long precisionSeconds) {
    public Retention {
      Check.argument(ageSeconds >= 0, "an age of %d seconds", ageSeconds);
      Check.argument(precisionSeconds > 0, "a precision of %d seconds", precisionSeconds);
    }
  }

  /**
   * A rule. One with a function and retentions decides both; of others one gives the function and
   * one the retentions.
   *
   * @param name a regular expression that is to be found in a metric's name; without one the rule
   *     is for what no rule before it has decided
   * @param function that values of the same time are put through, as {@code avg}
   * @param retentions in any order
   * @param regex the expression in RE2's syntax, which is matched in place of {@code name}
   */
  public record Rule(
      Metrics metrics,
      Optional<Pattern> name,
      Optional<String> function,
      List<Retention> retentions,
      Optional<Regex> regex) {
    /**
     * A rule whose expression is read as RE2 reads it. One that has flags or that only Java knows,
     * as a lookahead, is matched by Java.
     */
    public Rule(
        Metrics metrics,
        Optional<Pattern> name,
        Optional<String> function,
        List<Retention> retentions) {
      this(metrics, name, function, retentions, name.flatMap(Rule::asRe2));
    }

    /**
     * A rule for the metrics that match an expression as ClickHouse's configuration has it.
     *
     * @throws EngineException CANNOT_COMPILE_REGEXP
     */
    public static Rule matching(
        Metrics metrics, String regex, Optional<String> function, List<Retention> retentions) {
      return new Rule(
          metrics, Optional.empty(), function, retentions, Optional.of(Regex.of(regex)));
    }

    private static Optional<Regex> asRe2(Pattern name) {
      try {
        return name.flags() == 0 ? Optional.of(Regex.of(name.pattern())) : Optional.empty();
      } catch (EngineException e) {
        return Optional.empty();
      }
    }

    boolean named() {
      return regex.isPresent() || name.isPresent();
    }

    boolean matches(String metric) {
      return regex.isPresent()
          ? regex.get().isFoundIn(metric)
          : name.orElseThrow().matcher(metric).find();
    }

    public Rule {
      Check.argument(
          function.isPresent() || !retentions.isEmpty(), "a rule without function and retentions");
      List<Retention> oldestFirst = new ArrayList<>(retentions);
      oldestFirst.sort(Comparator.comparingLong(Retention::ageSeconds).reversed());
      retentions = List.copyOf(oldestFirst);
    }

    /** The precision of a time that is so many seconds ago. */
    long precision(long ageSeconds) {
      for (Retention retention : retentions) {
        if (ageSeconds >= retention.ageSeconds()) {
          return retention.precisionSeconds();
        }
      }
      return 1;
    }
  }

  /** What is done with a metric; without a rule its times, or its values, are left as they are. */
  record Decision(Optional<Rule> retention, Optional<String> function) {
    static final Decision NONE = new Decision(Optional.empty(), Optional.empty());
  }

  public GraphiteRollup {
    rules = List.copyOf(rules);
  }

  /** These rules for columns with ClickHouse's names. */
  public static GraphiteRollup of(List<Rule> rules) {
    return new GraphiteRollup("Path", "Time", "Value", "Timestamp", rules);
  }

  /** As ClickHouse decides: a default that says but half of it is of no use alone. */
  Decision decision(String metric) {
    Metrics other = metric.indexOf('?') < 0 ? Metrics.TAGGED : Metrics.PLAIN;
    Optional<Rule> first = Optional.empty();
    for (Rule rule : rules) {
      boolean named = rule.named();
      if (rule.metrics() == other || named && !rule.matches(metric)) {
        continue;
      }
      boolean both = rule.function().isPresent() && !rule.retentions().isEmpty();
      if (both && (named || first.isEmpty())) {
        return new Decision(Optional.of(rule), rule.function());
      }
      if (first.isEmpty()) {
        first = named ? Optional.of(rule) : first;
      } else if (first.get().function().isEmpty()) {
        if (rule.function().isPresent()) {
          return new Decision(first, rule.function());
        }
      } else if (!rule.retentions().isEmpty()) {
        return new Decision(Optional.of(rule), first.get().function());
      }
    }
    return Decision.NONE;
  }

  /**
   * The rollup that the engine of a table names.
   *
   * @throws EngineException NO_ELEMENTS_IN_CONFIG
   */
  public static GraphiteRollup of(TableDefinition table, Map<String, GraphiteRollup> all) {
    String name =
        table.engineArguments().get(0).bare() instanceof Literal.StringLiteral text
            ? text.value()
            : "";
    GraphiteRollup rollup = all.get(name);
    if (rollup == null) {
      throw EngineException.of(
          ErrorCode.NO_ELEMENTS_IN_CONFIG,
          "table %s: there is no Graphite rollup '%s'; add it to the configuration of the server, or in Java with EngineConfig.withGraphiteRollups",
          table.name(),
          name);
    }
    return rollup;
  }
}
