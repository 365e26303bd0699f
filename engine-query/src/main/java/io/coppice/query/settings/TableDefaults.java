package io.coppice.query.settings;

import io.coppice.engine.Engine;
import io.coppice.engine.Table;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.CreateTable;
import io.coppice.parts.table.SettingsRegistry;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The configuration's {@code merge_tree}. The server at which a CREATE enters writes it into the
 * statement, so the table is the same on every host, after a restore and in ClickHouse. Stateless.
 */
public final class TableDefaults {
  private TableDefaults() {}

  /** A statement with the defaults that it does not name, if it makes a MergeTree table. */
  public static CreateTable added(Engine engine, CreateTable create) {
    Map<String, Literal> defaults = engine.config().tableDefaults();
    if (defaults.isEmpty() || create.attach() || !makesMergeTree(create)) {
      return create;
    }
    Map<String, Literal> settings = new LinkedHashMap<>(create.settings());
    defaults.forEach(settings::putIfAbsent);
    return create.with(settings);
  }

  /** A copy by AS takes the other table's settings, and the old syntax has none. */
  private static boolean makesMergeTree(CreateTable create) {
    if (create.engine().isPresent()) {
      return create.engine().get().name().endsWith("MergeTree")
          && (create.orderBy().isPresent() || create.primaryKey().isPresent());
    }
    return create
        .source()
        .map(
            source ->
                source instanceof CreateTable.Source.Rows
                    || source instanceof CreateTable.Source.View view && view.hasInnerTable())
        .orElse(true);
  }

  /** A sentence for each default that some tables lack. */
  public static List<String> warnings(Engine engine) {
    List<String> warnings = new ArrayList<>();
    engine
        .config()
        .tableDefaults()
        .forEach(
            (name, value) -> {
              if (SettingsRegistry.inTable(name).orElseThrow().isDefault(value)) {
                return;
              }
              List<Table> lacking =
                  engine.tables().stream()
                      .filter(table -> makesMergeTree(table.create()))
                      .filter(table -> !table.create().settings().containsKey(name))
                      .toList();
              if (!lacking.isEmpty()) {
                warnings.add(
                    ("merge_tree/%s applies to new tables only. Tables without it: %s, such as %s;"
                            + " set it with ALTER TABLE … MODIFY SETTING")
                        .formatted(name, lacking.size(), lacking.get(0).name().text()));
              }
            });
    return warnings;
  }
}
