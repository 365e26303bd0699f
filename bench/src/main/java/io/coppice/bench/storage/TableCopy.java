package io.coppice.bench.storage;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.parse.Script;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Definition;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A user's CREATE statement without what ties it to the original: its name, UUID, path in ZooKeeper
 * and disks. The table's TTL is left out too, so that rows can be counted.
 */
final class TableCopy {
  private static final String REPLICATED = "Replicated";

  private final CreateTable original;
  private final Definition engine;

  TableCopy(String sql) {
    if (!(Script.one(sql).statement() instanceof CreateTable create)
        || !create.engineName().endsWith("MergeTree")
        || create.columns().isEmpty()) {
      throw new IllegalArgumentException(
          "expected CREATE TABLE with columns and a MergeTree engine: " + sql);
    }
    original = create;
    List<Expression> arguments = create.engine().map(Definition::arguments).orElse(List.of());
    boolean hasPath =
        create.engineName().startsWith(REPLICATED)
            && arguments.size() >= 2
            && arguments.get(0).text().startsWith("'");
    engine =
        new Definition(
            create.engineName().replace(REPLICATED, ""),
            arguments.subList(hasPath ? 2 : 0, arguments.size()));
  }

  /** Whether a merge may leave fewer rows. */
  boolean folds() {
    return !engine.name().equals("MergeTree");
  }

  /** Creates the table {@code t}. */
  String local() {
    return with(engine);
  }

  /** Creates the table {@code t} as a replica. */
  String replicated() {
    return with(
        new Definition(
            REPLICATED + engine.name(),
            Stream.concat(
                    Stream.of("'/bench/t'", "'one'").map(Parser::expression),
                    engine.arguments().stream())
                .toList()));
  }

  private String with(Definition chosen) {
    Map<String, Literal> settings = new LinkedHashMap<>(original.settings());
    settings.keySet().removeAll(Set.of("disk", "storage_policy"));
    return new CreateTable(
            false,
            false,
            false,
            Optional.empty(),
            "t",
            Optional.empty(),
            original.columns(),
            original.indexes(),
            original.projections(),
            original.constraints(),
            Optional.of(chosen),
            original.partitionBy(),
            original.primaryKey(),
            original.orderBy(),
            original.sampleBy(),
            List.of(),
            settings,
            Optional.empty(),
            Optional.empty())
        .text();
  }
}
