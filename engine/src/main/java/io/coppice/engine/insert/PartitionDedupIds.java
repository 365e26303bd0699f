package io.coppice.engine.insert;

import io.coppice.base.hash.Hash128;
import io.coppice.engine.TableInsert;
import io.coppice.parts.sent.InsertIdentity;
import io.coppice.parts.write.PartBuilder;
import io.coppice.parts.write.PartitionHash;
import io.coppice.replicated.replica.SchemaHistory;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Names the ids that release c3a5bef4 has for the rows that one insert has for a partition of a
 * replicated table. If the insert names all columns, the id equals the unified id of a block that
 * has just these rows, sorted. So ClickHouse and earlier releases know such a block, and their ids
 * of such blocks count here. Confined to one thread.
 */
public final class PartitionDedupIds {
  private final boolean altered;
  private final Map<String, Integer> occurrences = new HashMap<>();

  public PartitionDedupIds(SchemaHistory history) {
    this.altered = history.version() > 0;
  }

  /**
   * The ids of the next part: the one to write, and then those that are only looked for.
   *
   * @param hash empty if the rows are known only by their token or their whole block
   */
  public List<String> next(String partition, Optional<PartitionHash> hash) {
    if (hash.isEmpty()) {
      return List.of();
    }
    PartitionHash rows = hash.get();
    // Equal blocks of one insert are all stored, so each has its own id.
    int repeat =
        occurrences.merge(partition + " " + rows.values().numberHex(), 1, Integer::sum) - 1;
    Hash128 values =
        repeat == 0 ? rows.values() : InsertIdentity.salted(rows.values(), "repeat-" + repeat);
    String plain = id(partition, values);
    // Equal values in different columns are different rows.
    String named =
        id(
            partition,
            InsertIdentity.salted(values, "columns-" + String.join("\0", rows.columns())));
    List<String> ids = rows.complete() ? List.of(plain, named) : List.of(named, plain);
    // ADD COLUMN and DROP COLUMN change whether a retry names all columns.
    return altered ? ids : ids.subList(0, 1);
  }

  private static String id(String partition, Hash128 hash) {
    return TableInsert.blockId(partition, new PartBuilder.Block(0, hash), Optional.empty());
  }
}
