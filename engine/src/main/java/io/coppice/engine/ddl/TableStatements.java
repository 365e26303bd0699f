package io.coppice.engine.ddl;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.FirstRows;
import io.coppice.engine.InsertResult;
import io.coppice.engine.Replication;
import io.coppice.engine.Storage;
import io.coppice.engine.TableProtection;
import io.coppice.engine.resources.DiskSpace;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.resources.RunningEntry;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.Tables;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.AttachTable;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Detach;
import io.coppice.language.statement.Drop;
import io.coppice.language.statement.ExchangeTables;
import io.coppice.language.statement.Rename;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.UndropTable;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Runs the statements that create, drop, detach, attach and rename tables. Thread-safe. */
public record TableStatements(
    EngineResources resources, TableRegistry registry, WaitingRows waiting) {
  public CreateTable parse(String createTable) {
    CreateTable create = Parser.createTable(createTable);
    if (!create.attach()) {
      TableProtection.checkSettings(create.settings(), Replication.of(create));
      resources.disks().policy(create.settings()); // refuses one that is unknown
    }
    return create;
  }

  public ManagedStorage createMergeTree(CreateTable create, Map<String, Literal> allowing) {
    if (!registry.hasParts(create)) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_STORAGE,
          "table %s is not a MergeTree table, which this Java method needs; create it with"
              + " Engine.createStorage",
          create.table());
    }
    return create(create, allowing);
  }

  public ManagedStorage create(CreateTable create, Map<String, Literal> allowing) {
    resources.refuseIfReadOnly("create table " + Tables.inDefault(create.name()).text());
    if (registry.ranThroughLog(create, allowing)) {
      return registry.storage(create.name());
    }
    if (create.source().orElse(null) instanceof CreateTable.Source.Like like && like.withRows()) {
      registry.ddl().gate().admitName(Tables.inDefault(create.name()));
    }
    try (LeavingReplicas.Guard guard = guardReplaced(create, allowing)) {
      return new TableCreation(registry, waiting).create(create, allowing);
    }
  }

  public Optional<InsertResult> create(
      CreateTable create, Map<String, Literal> allowing, FirstRows rows) throws IOException {
    resources.refuseIfReadOnly("create table " + Tables.inDefault(create.name()).text());
    registry.ddl().gate().admitName(Tables.inDefault(create.name()));
    try (LeavingReplicas.Guard guard = guardReplaced(create, allowing)) {
      return new TableCreation(registry, waiting).create(create, allowing, rows);
    }
  }

  /** Creates a plain view with its columns, without planning its query. */
  public void createCheckedView(CreateTable create, Map<String, Literal> allowing) {
    resources.refuseIfReadOnly("create view " + Tables.inDefault(create.name()).text());
    try (LeavingReplicas.Guard guard = guardReplaced(create, allowing)) {
      new TableCreation(registry, waiting).createComplete(create, allowing);
    }
  }

  private LeavingReplicas.Guard guardReplaced(CreateTable create, Map<String, Literal> allowing) {
    List<TableName> replaced =
        create.orReplace() && !create.ifNotExists()
            ? List.of(Tables.inDefault(create.name()))
            : List.of();
    // TableCreation sends the spool of an open table.
    new UnsentRows(resources, registry)
        .requireNone(
            replaced.stream().filter(name -> registry.findAnywhere(name).isEmpty()).toList(),
            allowing);
    return registry.leaving().guard(replaced, allowing);
  }

  public void undrop(TableName name, Optional<String> uuid) {
    resources.refuseIfReadOnly("undrop table " + Tables.inDefault(name).text());
    if (!registry.ranThroughLog(new UndropTable(name, uuid), Map.of())) {
      registry.ddl().gate().admitName(Tables.inDefault(name));
      registry.dropped().undrop(Tables.inDefault(name), uuid);
    }
  }

  public void drop(
      List<TableName> names,
      boolean ifExists,
      boolean ifEmpty,
      boolean keep,
      boolean sync,
      Map<String, Literal> settings) {
    List<TableName> full = names.stream().map(Tables::inDefault).distinct().toList();
    String what =
        "drop table " + full.stream().map(TableName::text).collect(Collectors.joining(", "));
    resources.refuseIfReadOnly(what);
    if (registry.ranThroughLog(
        new Drop(false, full, ifExists, ifEmpty, true), allowingLoss(settings))) {
      return;
    }
    new UnsentRows(resources, registry).requireNone(ifEmpty ? List.of() : full, settings);
    try (DiskSpace.Loan room = resources.space().lendIfFull();
        LeavingReplicas.Guard guard =
            registry.leaving().guard(ifEmpty ? List.of() : full, settings)) {
      if (ifEmpty || keep) {
        waiting.flush(full::contains);
      }
      waiting.drop(
          full::contains,
          () ->
              registry
                  .handOver()
                  .free(
                      full,
                      true,
                      () ->
                          registry
                              .drops()
                              .drop(
                                  what,
                                  full,
                                  ifExists,
                                  ifEmpty,
                                  keep,
                                  !sync && !RunningEntry.isOfDatabase())));
    }
  }

  private static Map<String, Literal> allowingLoss(Map<String, Literal> settings) {
    return ChangeKeys.COPPICE_ALLOW_ROW_LOSS.in(settings)
        ? Map.of(ChangeKeys.COPPICE_ALLOW_ROW_LOSS.name(), Literal.IntegerLiteral.of(1))
        : Map.of();
  }

  public void detach(TableName name, boolean ifExists, boolean permanently) {
    resources.refuseIfReadOnly("detach table " + Tables.inDefault(name).text());
    if (registry.ranThroughLog(new Detach(false, name, ifExists, permanently, false), Map.of())) {
      return;
    }
    waiting.detach(
        Tables.inDefault(name)::equals,
        () -> registry.snapshots().catalog().ifOpen(Tables.inDefault(name)).stream(),
        () -> registry.drops().detach(name, ifExists, permanently));
  }

  public Storage attach(TableName name, boolean ifNotExists) {
    resources.refuseIfReadOnly("attach table " + Tables.inDefault(name).text());
    return registry.ranThroughLog(new AttachTable(name, ifNotExists, Optional.empty()), Map.of())
        ? registry.storage(name)
        : registry.drops().attach(name, ifNotExists);
  }

  public void rename(List<Rename.Pair> pairs) {
    resources.refuseIfReadOnly("rename tables");
    List<Rename.Pair> full =
        pairs.stream()
            .map(
                pair ->
                    new Rename.Pair(
                        Tables.inDefault(pair.from()),
                        Tables.inDefault(pair.to()),
                        pair.ifExists()))
            .toList();
    if (!full.isEmpty() && !registry.ranThroughLog(new Rename(false, full), Map.of())) {
      full.forEach(pair -> registry.ddl().gate().admitMove(pair.from(), pair.to()));
      waiting.rename(
          name ->
              full.stream().anyMatch(pair -> pair.from().equals(name) || pair.to().equals(name)),
          () -> registry.renames().rename(full));
    }
  }

  public void exchange(TableName first, TableName second) {
    TableName a = Tables.inDefault(first);
    TableName b = Tables.inDefault(second);
    resources.refuseIfReadOnly("rename tables");
    if (!registry.ranThroughLog(new ExchangeTables(a, b), Map.of())) {
      registry.ddl().gate().admitMove(a, b);
      registry.ddl().gate().admitMove(b, a);
      waiting.rename(List.of(a, b)::contains, () -> registry.renames().exchange(a, b));
    }
  }
}
