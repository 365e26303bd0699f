package io.coppice.engine.transaction;

import io.coppice.engine.Event;
import io.coppice.engine.InsertResult;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.TableInsert;
import io.coppice.engine.catalog.CatalogLock;
import io.coppice.engine.insert.EarlierAttempts;
import io.coppice.engine.insert.InsertIds;
import io.coppice.engine.insert.KnownIds;
import io.coppice.engine.insert.PartIds;
import io.coppice.engine.insert.PlainCommit;
import io.coppice.engine.mergetree.MergeTreeStorage;
import io.coppice.engine.table.HeldTable;
import io.coppice.engine.table.TableState;
import io.coppice.engine.table.UniqueKey;
import io.coppice.engine.view.TableVersion;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.name.PartName;
import io.coppice.parts.write.PartBuilder;
import io.coppice.parts.write.WrittenPart;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The last step of a transaction's insert into one plain table. It drops the parts that the table
 * has, and gives the others to the transaction. Confined to one thread.
 */
public final class PlainStaging implements TableInsert.Commit {
  private final InsertScope scope;
  private final TableVersion table;
  private final TableState state;
  private final InsertSettings settings;
  private final String temporary;

  public PlainStaging(
      InsertScope scope, TableVersion table, InsertSettings settings, String temporary) {
    this.scope = scope;
    this.table = table;
    this.state = ((MergeTreeStorage) table.storage()).state();
    this.settings = settings;
    this.temporary = temporary;
  }

  @Override
  public TableInsert.Committed run(List<WrittenPart> written, TableInsert.Blocks blocks) {
    List<PartIds> ids = blocks.of(written);
    return scope
        .transaction()
        .write(
            all -> {
              TableWrites writes = all.writes(table);
              if (ids.isEmpty()) {
                checkKeys(writes, written);
                all.repeats.note(scope, false, !written.isEmpty());
                return new TableInsert.Committed(
                    writes.added.add(temporary, written, Optional.empty()), List.of(), 0);
              }
              List<PartName> names = written.stream().map(WrittenPart::name).toList();
              KnownIds.Sifted sifted =
                  writes.ids.sift(scope, names, ids, blocks.allClaims(), all.repeats);
              checkKeys(writes, sifted.ofFresh(written));
              return writes.ids.add(
                  scope,
                  sifted,
                  writes.added.add(temporary, sifted.ofFresh(written), Optional.empty()),
                  blocks.allClaims());
            });
  }

  /** The statement fails for a key that the transaction sees. The commit checks the others. */
  private void checkKeys(TableWrites writes, List<WrittenPart> written) throws IOException {
    if (UniqueKey.holds(table.create()) && !written.isEmpty()) {
      Map<PartName, String> added = new LinkedHashMap<>();
      written.forEach(
          part ->
              added.put(
                  writes.added.numbered(part.name()), PlainCommit.prefix(temporary) + part.name()));
      try (HeldTable rows = writes.hold()) {
        UniqueKey.check(state, rows, added, Map.of(), Set.of());
      }
    }
  }

  /** Gathers a small insert with others, unless it is deduplicated. */
  @Override
  public InsertResult finishWithIds(
      PartBuilder builder, Optional<CatalogLock.Step<PartIds>> ids, TableInsert.Finish alone)
      throws IOException {
    if (ids.isPresent()
        || UniqueKey.holds(table.create())
        || !scope.transaction().write(all -> gather(all, builder))) {
      return alone.run();
    }
    state.resources().statistics().count(Event.INSERTED_ROWS, builder.rowCount());
    return new InsertResult(builder.rowCount(), List.of(), 0, 0, 0);
  }

  private boolean gather(WriteSet all, PartBuilder builder) throws IOException {
    AddedRows added = all.writes(table).added;
    if (added.gatherable(builder, settings.folding()).isEmpty()) {
      return false;
    }
    all.repeats.note(scope, false, true);
    added.gather(builder);
    return true;
  }

  @Override
  public Surroundings surroundings(Surroundings usual) {
    return usual.among(scope.transaction().objects());
  }

  @Override
  public InsertIds ids() {
    return new InsertIds(state, table.present().orElseThrow());
  }

  @Override
  public EarlierAttempts earlier(List<PartIds> parts) {
    return scope.transaction().write(all -> all.writes(table).ids.earlier(scope, parts));
  }

  @Override
  public boolean plain() {
    return true;
  }
}
