package io.coppice.engine.insert;

import io.coppice.parts.write.PartIdentity;
import io.coppice.replicated.insert.BlockNote;
import io.coppice.replicated.insert.InsertNote;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Finds out whether a table has all rows of a token, in blocks of any size. Each id has the rows of
 * its part and the hash of its whole insert, so the hash adds up only if no part is missing.
 */
public final class FinishedAttempt {
  /** The ids of so many blocks are looked up at once. */
  private static final int BLOCKS_PER_LOOKUP = 16;

  private FinishedAttempt() {}

  /** Whether an earlier attempt has stored as many rows in each partition as these parts have. */
  public static boolean exists(
      String token, List<PartIdentity> parts, Function<List<PartIds>, EarlierAttempts> table) {
    Map<String, Long> missing = new HashMap<>();
    parts.forEach(part -> missing.merge(part.partition(), (long) part.rows(), Long::sum));
    List<String> partitions = missing.keySet().stream().sorted().toList();
    List<BlockNote> notes = new ArrayList<>();
    long hash = 0;
    for (long first = 0; ; first += BLOCKS_PER_LOOKUP) {
      List<PartIds> ids = new ArrayList<>();
      for (long block = first; block < first + BLOCKS_PER_LOOKUP; block++) {
        for (String partition : partitions) {
          ids.add(PartIds.ofToken(partition, token, block));
        }
      }
      Map<Integer, Optional<BlockNote>> found = table.apply(ids).notes();
      if (found.isEmpty()) {
        break;
      }
      for (Map.Entry<Integer, Optional<BlockNote>> id : found.entrySet()) {
        if (id.getValue().isEmpty()) {
          return false;
        }
        String partition = partitions.get(id.getKey() % partitions.size());
        long rows = InsertNote.rowsIn(id.getValue().get());
        hash += InsertIds.hashOfPart(first + id.getKey() / partitions.size(), partition, rows);
        missing.merge(partition, -rows, Long::sum);
        notes.add(id.getValue().get());
      }
    }
    long sum = hash;
    return missing.values().stream().allMatch(rows -> rows == 0)
        && notes.stream().anyMatch(note -> InsertNote.hasHash(note, sum));
  }
}
