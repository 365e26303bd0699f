package io.coppice.simulation.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Draws the tables of a script: {@code t}, its twin {@code u}, and the view with its target. */
record Setup(Draws draws, Script.World world, Set<Feature> features, Fold fold) {
  private static final String BY_KEY = "PARTITION BY k % 2 ORDER BY k";

  List<String> lines() {
    List<String> lines = new ArrayList<>();
    List<String> elements = elements();
    String layout = BY_KEY + ttl();
    boolean retries = features.contains(Feature.RETRIES);
    boolean varies = false;
    if (fold == Fold.NONE && features.contains(Feature.TTL) && draws.chance(0.4)) {
      lines.add(Actions.named("SET the TTL's rules").template);
      draws.useFewKeys();
      layout =
          "PARTITION BY k % 2 ORDER BY (k, s) TTL toDateTime(d + 1800000000) GROUP BY k SET s = sum(s)";
    } else if (fold == Fold.NONE
        && !features.contains(Feature.TTL)
        && retries
        && draws.chance(0.2)) {
      varies = true;
      elements.add(Schema.CLOCK + " Int64 MATERIALIZED toUnixTimestamp64Nano(now64(9))");
      layout = "PARTITION BY " + Schema.CLOCK + " ORDER BY k";
    } else if (fold == Fold.NONE && !world.replicated()) {
      add(
          elements,
          features.contains(Feature.ASYNC_INSERTS) || features.contains(Feature.PATCHES)
              ? 0.5
              : 0.08,
          "CONSTRAINT coppice_unique_primary_key ASSUME 1");
    }
    if (world.replicated() && retries) {
      add(lines, varies ? 0.6 : 0.15, draws.fill(Actions.named("SET the ids").template));
    }
    add(lines, world.replicated() ? 0 : retries ? 0.3 : 0.1, WorkActions.WATCH);
    String rest = layout + settings();
    for (String table : List.of("t", "u")) {
      lines.add(create(table, elements, fold, rest));
    }
    if (features.contains(Feature.VIEWS)) {
      Fold target = draws.any(Fold.NONE, Fold.NONE, Fold.SUMMING);
      lines.add(
          create(
              State.TARGET,
              List.of("k Int32", "v Int32", "s Int32"),
              target,
              draws.any(BY_KEY, "ORDER BY k") + settings()));
      lines.add(draws.fill(Actions.named("CREATE VIEW").template));
    }
    return lines;
  }

  private String create(String table, List<String> elements, Fold engine, String rest) {
    String arguments =
        world.replicated()
            ? "'/" + table + "', '{replica}'" + (engine == Fold.NONE ? "" : ", " + engine.argument)
            : engine.argument;
    return "CREATE TABLE %s (%s) ENGINE = %s%s(%s) %s"
        .formatted(
            table,
            String.join(", ", elements),
            world.replicated() ? "Replicated" : "",
            engine.engine,
            arguments,
            rest);
  }

  private List<String> elements() {
    List<String> elements =
        new ArrayList<>(
            List.of(
                "k Int32", "v Int32", fold == Fold.COLLAPSING ? "s Int8" : "s Int32", "a Int32"));
    double computed = features.contains(Feature.DEFAULTS) ? 0.5 : 0.15;
    boolean ttl = features.contains(Feature.TTL);
    elements.add("b Int64" + (ttl && draws.chance(0.3) ? " TTL toDateTime(d + 1800000000)" : ""));
    add(elements, 0.3, "m Nullable(Int32)");
    add(elements, ttl ? 1 : 0, "d Int32");
    if (draws.chance(computed)) {
      elements.add(draws.any("e Int64 DEFAULT a + 2", "e Int64 ALIAS a + 2"));
      add(elements, 0.5, "c Int64 MATERIALIZED e + 1");
    } else {
      add(elements, computed, "c Int64 MATERIALIZED a + 1");
    }
    double aided = features.contains(Feature.INDEXES) ? 0.6 : 0.1;
    add(elements, aided, "INDEX i1 " + draws.any("a", "b") + " TYPE minmax GRANULARITY 1");
    add(elements, aided / 2, "PROJECTION p1 (" + draws.projection(draws.any("a", "b")) + ")");
    return elements;
  }

  private String ttl() {
    if (!features.contains(Feature.TTL) || draws.chance(0.4)) {
      return "";
    }
    String time =
        " TTL toDateTime(d + " + draws.any("1800000000", "1800000060", "1800020000") + ")";
    return time
        + draws.any(
            "",
            "",
            "",
            " WHERE a < 4",
            fold == Fold.COLLAPSING ? "" : " GROUP BY k SET s = sum(s)");
  }

  private String settings() {
    List<String> settings = new ArrayList<>(List.of("index_granularity = " + draws.any(1, 2, 100)));
    add(settings, 0.5, "min_bytes_for_wide_part = 0");
    add(settings, 0.3, "min_age_to_force_merge_seconds = 1");
    add(settings, 0.5, "old_parts_lifetime = 1");
    add(
        settings,
        0.1,
        "vertical_merge_algorithm_min_rows_to_activate = 1, vertical_merge_algorithm_min_columns_to_activate = 1");
    add(settings, features.contains(Feature.TTL) ? 0.7 : 0, "merge_with_ttl_timeout = 30");
    add(
        settings,
        1,
        "lightweight_mutation_projection_mode = 'rebuild', deduplicate_merge_projection_mode = 'rebuild'");
    if (world.replicated()) {
      add(settings, 1, "replicated_deduplication_window_seconds = 999999");
      // A replica that is away for long then clones another.
      add(
          settings,
          features.contains(Feature.LAG) ? 0.2 : 0,
          "min_replicated_logs_to_keep = 1, max_replicated_logs_to_keep = 2, cleanup_delay_period = 1");
    } else {
      add(
          settings,
          features.contains(Feature.RETRIES) ? 0.95 : 0.1,
          "non_replicated_deduplication_window = 100");
      add(
          settings,
          features.contains(Feature.PATCHES) ? 0.85 : 0.1,
          "enable_block_number_column = 1, enable_block_offset_column = 1");
    }
    if (world.storage() == Script.Storage.SHARED) {
      settings.add("disk = 's3', shared_storage = 1");
    } else {
      add(settings, features.contains(Feature.CATALOG) ? 0.4 : 0, "storage_policy = 'tiers'");
    }
    return " SETTINGS " + String.join(", ", settings);
  }

  private void add(List<String> to, double probability, String text) {
    if (draws.chance(probability)) {
      to.add(text);
    }
  }
}
