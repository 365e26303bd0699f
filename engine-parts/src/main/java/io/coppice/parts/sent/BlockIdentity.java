package io.coppice.parts.sent;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.Hash128;
import io.coppice.parts.table.TableDefinition;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * What a block of an insert is known by.
 *
 * @param number from 0
 * @param former the hash that ClickHouse and releases up to c3a5bef4 know. It has no names or types
 * @param varying the columns that may have other values in a retry
 */
public record BlockIdentity(
    long number, InsertIdentity whole, Hash128 former, Set<String> varying, Partitions partitions) {
  /** Where a retry puts the rows. */
  public enum Partitions {
    /** The table has no partition key. */
    ONE,
    /** Into the same partitions. */
    FIXED,
    /** Maybe into others, but only another attempt can change them. */
    MOVING,
    /** Into others, each time that the defaults are computed. */
    RANDOM;

    public static Partitions of(TableDefinition table, SentValues sent, Set<String> varying) {
      if (table.partitionKey().isEmpty()) {
        return ONE;
      }
      Variation key = Variation.of(table, sent::hasAll, table.partitionKey());
      return key.isRandom() ? RANDOM : key.varies(varying) ? MOVING : FIXED;
    }
  }

  /** Whether a retry may put the rows into other partitions. */
  public boolean moves() {
    return partitions == Partitions.MOVING || partitions == Partitions.RANDOM;
  }

  /** Whether no retry would have the former hash of these columns, because of their defaults. */
  public static boolean hasNoFormer(
      TableDefinition table, Predicate<String> sent, List<String> hashed) {
    return hashed.stream()
        .filter(sent.negate())
        .flatMap(name -> table.column(name).stream())
        .anyMatch(
            column -> {
              Variation variation = Variation.of(table, sent, column);
              return variation.varies(Set.of()) && !variation.isSteady(column.type());
            });
  }

  /** Takes the place of the former hash if {@link #hasNoFormer}. */
  public static Hash128 asFormer(InsertIdentity whole) {
    return InsertIdentity.salted(whole.hash(), "former");
  }

  /** The error for several blocks that have a token and no fixed order. */
  public static EngineException unordered() {
    return new EngineException(
        ErrorCode.BAD_ARGUMENTS,
        "nothing was stored: the query returns several blocks of rows in no fixed order,"
            + " so a retry with the same token could lose or double rows. Use ORDER BY ALL"
            + " in the query, in the first attempt and in every retry, or set"
            + " deduplicate_insert_select = 'enable_even_for_bad_queries' to accept that risk");
  }
}
