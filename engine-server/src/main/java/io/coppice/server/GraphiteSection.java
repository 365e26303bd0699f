package io.coppice.server;

import io.coppice.merge.run.GraphiteRollup;
import io.coppice.merge.run.GraphiteRollup.Metrics;
import io.coppice.merge.run.GraphiteRollup.Retention;
import io.coppice.merge.run.GraphiteRollup.Rule;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads the configuration's sections whose names begin with {@code graphite_}. Stateless. */
final class GraphiteSection {
  /** The keys of such a section. */
  static final String KEYS =
      "graphite_\\w+/((path|time|value|version)_column_name|(pattern/([0-9]+/)?(regexp|rule_type))"
          + "|(pattern/([0-9]+/)?|default/)(function|retention/([0-9]+/)?(age|precision)))";

  private GraphiteSection() {}

  /**
   * The rollups by name.
   *
   * @throws EngineException INVALID_CONFIG_PARAMETER, CANNOT_COMPILE_REGEXP
   */
  static Map<String, GraphiteRollup> read(ServerConfig config) {
    Map<String, GraphiteRollup> rollups = new HashMap<>();
    for (String key : config.values().keySet()) {
      if (key.startsWith("graphite_")) {
        rollups.computeIfAbsent(key.split("/", 2)[0], name -> rollup(config, name + "/"));
      }
    }
    return rollups;
  }

  private static GraphiteRollup rollup(ServerConfig config, String key) {
    List<Rule> rules = new ArrayList<>();
    for (String section : List.of("pattern", "default")) {
      items(config, key + section).forEach(item -> rules.add(rule(config, item + "/")));
    }
    return new GraphiteRollup(
        config.text(key + "path_column_name").orElse("Path"),
        config.text(key + "time_column_name").orElse("Time"),
        config.text(key + "value_column_name").orElse("Value"),
        config.text(key + "version_column_name").orElse("Timestamp"),
        rules);
  }

  private static List<String> items(ServerConfig config, String key) {
    return config.below(key).isEmpty() ? List.of() : config.items(key);
  }

  private static Rule rule(ServerConfig config, String key) {
    List<Retention> retentions = new ArrayList<>();
    for (String item : items(config, key + "retention")) {
      retentions.add(
          new Retention(
              required(config, item + "/age", 0), required(config, item + "/precision", 1)));
    }
    Optional<String> function = config.text(key + "function");
    if (function.isEmpty() && retentions.isEmpty()) {
      throw config.wrong(key + "function", "an aggregate function, or a retention beside it");
    }
    Metrics metrics =
        switch (config.text(key + "rule_type").orElse("all")) {
          case "all" -> Metrics.ALL;
          case "plain" -> Metrics.PLAIN;
          case "tagged" -> Metrics.TAGGED;
          default -> throw config.wrong(key + "rule_type", "all, plain or tagged");
        };
    return config
        .text(key + "regexp")
        .map(regex -> Rule.matching(metrics, regex, function, retentions))
        .orElseGet(() -> new Rule(metrics, Optional.empty(), function, retentions));
  }

  private static long required(ServerConfig config, String key, long least) {
    return config.number(key, -1, least, Integer.MAX_VALUE);
  }
}
