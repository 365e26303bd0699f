package io.coppice.query.insert;

import io.coppice.distributed.insert.InsertOptions;
import io.coppice.engine.DistributedTable;
import io.coppice.engine.InsertResult;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.Storage;
import io.coppice.engine.StorageInsert;
import io.coppice.engine.runtime.IoAction;
import io.coppice.engine.view.Routes;
import io.coppice.engine.view.TableVersion;
import io.coppice.engine.view.ViewFeed;
import io.coppice.language.statement.TableName;
import io.coppice.query.context.Context;
import io.coppice.query.exec.ReadProgress;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * An insert whose views or defaults read tables without its user's grants. Any error of storing the
 * rows may quote their values. An error of reading the user's input keeps its text.
 *
 * <p>Confined to one thread.
 */
record RestrictedInsert(StorageInsert into, ReadProgress read) implements StorageInsert {
  static StorageInsert of(Context context, InsertRoute route, StorageInsert into) {
    return hasHiddenValues(context, route) ? new RestrictedInsert(into, context.read()) : into;
  }

  static boolean hasHiddenValues(Context context, InsertRoute route) {
    return !context.access().readsAll()
        && readsOtherTables(context, route.routes(), route.version(), new HashSet<>());
  }

  private static boolean readsOtherTables(
      Context context, Routes routes, TableVersion table, Set<TableName> seen) {
    List<TableVersion> reached = routes.reached(table);
    return reached.stream().anyMatch(ViewFeed::readsOtherTables)
        || reached.stream()
            .flatMap(one -> shardTables(context, one))
            .filter(seen::add)
            .flatMap(name -> routes.find(name).stream())
            .anyMatch(shard -> readsOtherTables(context, routes, shard, seen));
  }

  /** The tables behind a Distributed table. If it names no database, each replica chooses one. */
  private static Stream<TableName> shardTables(Context context, TableVersion table) {
    if (!(table.storage() instanceof DistributedTable distributed)) {
      return Stream.empty();
    }
    TableName remote = distributed.remoteTable();
    return remote.database().isPresent()
        ? Stream.of(remote)
        : context.engine().storages().stream()
            .map(Storage::name)
            .filter(name -> name.table().equals(remote.table()));
  }

  @Override
  public void add(VectorSchemaRoot batch) throws IOException {
    noteFailure(() -> into.add(batch));
  }

  @Override
  public void add(VectorSchemaRoot batch, boolean ends) throws IOException {
    noteFailure(() -> into.add(batch, ends));
  }

  private void noteFailure(IoAction step) throws IOException {
    try {
      step.run();
    } catch (IOException | RuntimeException e) {
      read.noteHiddenValues();
      throw e;
    }
  }

  @Override
  public InsertResult finish() throws IOException {
    read.noteHiddenValues(); // also on success: a transaction builds a small insert's part later
    return into.finish();
  }

  @Override
  public StorageInsert ofColumns(List<String> given) {
    into.ofColumns(given);
    return this;
  }

  @Override
  public StorageInsert withToken(String text) {
    into.withToken(text);
    return this;
  }

  @Override
  public StorageInsert withoutDeduplication() {
    into.withoutDeduplication();
    return this;
  }

  @Override
  public StorageInsert withOptions(InsertOptions options) {
    into.withOptions(options);
    return this;
  }

  @Override
  public void inAnyOrder(Set<String> computed) {
    into.inAnyOrder(computed);
  }

  @Override
  public void close() throws IOException {
    into.close();
  }
}
