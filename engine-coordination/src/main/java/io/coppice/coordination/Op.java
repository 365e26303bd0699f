package io.coppice.coordination;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * One operation of a transaction.
 *
 * @param data not to be changed
 * @param version that the node must have, or {@link #ANY}
 */
public record Op(Kind kind, String path, byte[] data, int version) {
  /** Whatever version the node has. */
  public static final int ANY = -1;

  private static final byte[] NOTHING = {};

  /** Header, lengths, flags and an access list of one entry. */
  private static final int OVERHEAD_BYTES = 96;

  /** What is done. */
  public enum Kind {
    CREATE,
    CREATE_SEQUENTIAL,
    CREATE_EPHEMERAL,
    CREATE_EPHEMERAL_SEQUENTIAL,
    SET,
    DELETE,
    CHECK,
    /** Refused with NODE_EXISTS if the node is there. Its parent must be. */
    CHECK_ABSENT;

    /** Whether the coordinator appends a number to the path. */
    public boolean sequential() {
      return this == CREATE_SEQUENTIAL || this == CREATE_EPHEMERAL_SEQUENTIAL;
    }
  }

  /** Creates a node that stays. */
  public static Op create(String path, byte[] data) {
    return new Op(Kind.CREATE, path, data, ANY);
  }

  /** Creates a node that stays, with a text. */
  public static Op create(String path, String text) {
    return create(path, text.getBytes(StandardCharsets.UTF_8));
  }

  /** Creates a node of any kind, with a text. */
  public static Op create(Kind kind, String path, String text) {
    return new Op(kind, path, text.getBytes(StandardCharsets.UTF_8), ANY);
  }

  /** Sets the text of a node. */
  public static Op set(String path, String text) {
    return set(path, text, ANY);
  }

  /** Sets the text of a node that has a version. */
  public static Op set(String path, String text, int version) {
    return new Op(Kind.SET, path, text.getBytes(StandardCharsets.UTF_8), version);
  }

  /** Deletes a node without children. */
  public static Op delete(String path) {
    return delete(path, ANY);
  }

  /** Deletes a node without children that has a version. */
  public static Op delete(String path, int version) {
    return new Op(Kind.DELETE, path, NOTHING, version);
  }

  /** Requires a node with a version. */
  public static Op check(String path, int version) {
    return new Op(Kind.CHECK, path, NOTHING, version);
  }

  /** Requires that there is no such node. */
  public static Op checkAbsent(String path) {
    return new Op(Kind.CHECK_ABSENT, path, NOTHING, ANY);
  }

  /**
   * Cuts operations that need not be carried out together into transactions within a limit, in
   * order. One that is larger by itself stands alone.
   */
  public static List<List<Op>> split(List<Op> ops, int limitBytes) {
    List<List<Op>> transactions = new ArrayList<>();
    long roomBytes = 0;
    for (Op op : ops) {
      int sizeBytes = op.sizeBytes();
      if (sizeBytes > roomBytes) {
        transactions.add(new ArrayList<>());
        roomBytes = limitBytes;
      }
      transactions.get(transactions.size() - 1).add(op);
      roomBytes -= sizeBytes;
    }
    return transactions;
  }

  /** What it takes of a request, at most. */
  public int sizeBytes() {
    int once = OVERHEAD_BYTES + path.getBytes(StandardCharsets.UTF_8).length + data.length;
    return kind == Kind.CHECK_ABSENT ? 2 * once : once;
  }

  @Override
  public String toString() {
    return kind + " " + path;
  }
}
