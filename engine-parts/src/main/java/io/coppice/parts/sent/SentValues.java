package io.coppice.parts.sent;

import io.coppice.base.hash.SipHash;
import io.coppice.parts.table.ColumnDefinition;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.arrow.vector.FieldVector;

/** Tells which values of some rows the client has sent. The others are defaults. Immutable. */
public final class SentValues {
  static final long[] NO_HASHES = {};

  private final int rows;

  /** By column, the rows that have a value. No set is empty. */
  final Map<String, BitSet> sent;

  /** For each row a hash of its EPHEMERAL values, which no block keeps; empty without any. */
  final long[] ephemeral;

  /** The arguments are taken over. */
  SentValues(int rows, Map<String, BitSet> sent, long[] ephemeral) {
    this.rows = rows;
    this.sent = sent;
    this.ephemeral = Arrays.stream(ephemeral).allMatch(hash -> hash == 0) ? NO_HASHES : ephemeral;
    sent.values().removeIf(BitSet::isEmpty);
  }

  /**
   * Those of an input.
   *
   * @param omitted by column, the rows that have no value
   */
  public static SentValues of(int rows, Collection<String> columns, Map<String, BitSet> omitted) {
    BitSet all = new BitSet(rows);
    all.set(0, rows);
    Map<String, BitSet> sent = new HashMap<>();
    for (String column : columns) {
      BitSet own = all;
      if (omitted.containsKey(column) && !omitted.get(column).isEmpty()) {
        own = (BitSet) all.clone();
        own.andNot(omitted.get(column));
      }
      sent.put(column, own);
    }
    return new SentValues(rows, sent, NO_HASHES);
  }

  /** These with the values of an EPHEMERAL column, which are borrowed. */
  public SentValues withEphemeral(ColumnDefinition column, FieldVector values) {
    long[] hashes = Arrays.copyOf(ephemeral, rows);
    long name =
        SipHash.hash128(
                (column.name() + " " + column.type().text()).getBytes(StandardCharsets.UTF_8))
            .low();
    long[] own = ColumnHashes.ofEachRow(List.of(values), rows);
    sent.getOrDefault(column.name(), new BitSet()).stream()
        .forEach(row -> hashes[row] += SipHash.combine(name, own[row]));
    return new SentValues(rows, new HashMap<>(sent), hashes);
  }

  public int rows() {
    return rows;
  }

  /** Whether every row has a value for a column. */
  public boolean hasAll(String column) {
    return hasAny(column) && sent.get(column).nextClearBit(0) >= rows;
  }

  /** Whether some row has a value for a column. */
  public boolean hasAny(String column) {
    return sent.containsKey(column);
  }

  public boolean hasEphemeral() {
    return ephemeral.length > 0;
  }

  /** The rows that have no value for a column, in a set that belongs to the caller. */
  public BitSet omitted(String column) {
    BitSet omitted = new BitSet(rows);
    omitted.set(0, rows);
    omitted.andNot(sent.getOrDefault(column, new BitSet()));
    return omitted;
  }

  /** Those of the rows from one up to another, which is left out. */
  public SentValues range(int from, int to) {
    Map<String, BitSet> some = new HashMap<>();
    sent.forEach((column, set) -> some.put(column, set.get(from, to)));
    return new SentValues(
        to - from, some, hasEphemeral() ? Arrays.copyOfRange(ephemeral, from, to) : NO_HASHES);
  }

  /** Those of some rows, in the given order. */
  public SentValues select(int[] chosen) {
    BitSet all = new BitSet(chosen.length);
    all.set(0, chosen.length);
    Map<String, BitSet> some = new HashMap<>();
    sent.forEach((column, set) -> some.put(column, hasAll(column) ? all : select(set, chosen)));
    return new SentValues(
        chosen.length,
        some,
        hasEphemeral()
            ? Arrays.stream(chosen).mapToLong(row -> ephemeral[row]).toArray()
            : NO_HASHES);
  }

  private static BitSet select(BitSet set, int[] chosen) {
    BitSet some = new BitSet(chosen.length);
    for (int i = 0; i < chosen.length; i++) {
      if (set.get(chosen[i])) {
        some.set(i);
      }
    }
    return some;
  }
}
