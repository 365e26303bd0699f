package io.coppice.spark;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.OptimizeOptions;
import io.coppice.engine.PartImport;
import io.coppice.engine.Table;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A table of a data directory. The driver has the directory open for the time of the write, and
 * writes that run at once share that engine.
 */
record DirectoryDestination(Options options, Overwrite overwrite) implements Destination {
  private static final String STAGING = "coppice_staging";

  private static final int PARTS_TO_MERGE = 20;

  /** By real path; guards itself and its values. */
  private static final Map<Path, Shared> ENGINES = new HashMap<>();

  private static final class Shared {
    private final Engine engine;
    private int users;

    Shared(Engine engine) {
      this.engine = engine;
    }
  }

  DirectoryDestination {
    options.refuse(List.of("backup", "endpoint"), "a write");
    options.refuse(Options.LOADING, "a data directory; a replicated table needs tablePath");
  }

  @Override
  public Opened open(List<AutoCloseable> owned) throws IOException {

    Optional<CreateTable> create = options.text("create").map(Parser::createTable);
    // The scan also keeps a mistyped path from becoming a data directory.
    TableName name = create.isEmpty() ? options.scan().name() : options.table();
    if (create.isPresent() && !Engine.tableName(create.get().name().text()).equals(name)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the option create defines table %s, but the option table names %s; use the same"
              + " name in both",
          create.get().name().text(),
          name.text());
    }
    Path root = Files.createDirectories(options.directory()).toRealPath();
    Table table;
    synchronized (ENGINES) {
      Engine engine = engine(root, owned);
      if (create.isPresent() && engine.findTable(name).isEmpty()) {
        engine.createTable(options.required("create", "a statement"));
      }
      table = engine.table(name);
    }
    Staging staging =
        Staging.below(
            options.text("staging").isPresent()
                ? options.file("staging", "a directory")
                : options.directory().resolve(STAGING));
    owned.add(staging);
    PartImport parts = table.importParts(InsertSettings.DEFAULT);
    owned.add(parts);
    return new Opened(
        staging.directory(),
        parts,
        switch (overwrite) {
          case NOTHING -> parts::commit;
          case PARTITIONS -> parts::replacePartitions;
          case ALL -> parts::replaceAll;
        },
        sequence -> {
          parts.commit(sequence);
          merge(table);
        });
  }

  /** A stream keeps the directory from other engines, so it has to merge its own parts. */
  private static void merge(Table table) throws IOException {
    boolean crowded =
        table.parts().stream()
            .collect(Collectors.groupingBy(part -> part.name().partition(), Collectors.counting()))
            .values()
            .stream()
            .anyMatch(count -> count >= PARTS_TO_MERGE);
    if (crowded) {
      table.optimize(OptimizeOptions.ONE);
    }
  }

  private static Engine engine(Path root, List<AutoCloseable> owned) throws IOException {
    Shared shared =
        ENGINES.computeIfAbsent(
            root, any -> new Shared(Engine.open(EngineConfig.at(root).withBackgroundThreads(0))));
    owned.add(() -> release(root, shared));
    if (shared.users++ == 0) {
      Staging.delete(root.resolve(STAGING)); // of killed drivers: a live one has the lock
    }
    return shared.engine;
  }

  private static void release(Path root, Shared shared) {
    synchronized (ENGINES) {
      if (--shared.users == 0) {
        ENGINES.remove(root);
        shared.engine.close();
      }
    }
  }
}
