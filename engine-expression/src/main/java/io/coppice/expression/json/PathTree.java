package io.coppice.expression.json;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.parts.expression.JsonOptions;
import io.coppice.parts.value.TextBytes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The keys that documents have had, and their paths. A key knows the two that came after it last,
 * so the next one is mostly found by comparing a word or two. A path knows its rank among all
 * paths, so those of a document are put in order without comparing them. Confined to one thread.
 */
final class PathTree {
  /** A key and a path with their entries in the tables, without their bytes. */
  private static final int NODE_BYTES = 160;

  /** The keys from the root to a value, joined by dots. */
  static final class Path implements Comparable<Path> {
    final byte[] bytes;

    /** Stands before the first key of an object at this path. */
    final Member start = new Member(null);

    boolean skipped;

    /** Null for a dynamic path. */
    TypedValue typed;

    boolean typedBelow;
    InferredValues.History history;

    /** The last document that had a value here, and where that value lies. */
    long document;

    int from;
    int to;

    private int rank = -1;

    Path(byte[] bytes) {
      this.bytes = bytes;
    }

    @Override
    public int compareTo(Path other) {
      return Arrays.compareUnsigned(bytes, other.bytes);
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Path path && Arrays.equals(bytes, path.bytes);
    }

    @Override
    public int hashCode() {
      return Arrays.hashCode(bytes);
    }
  }

  /** A key of the objects at one path. */
  static final class Member {
    final Path path;

    /** The last objects that had this key with an object, and with another value. */
    long withObject;

    long withLiteral;

    /** As it was written, in its quotes. */
    private byte[] quoted;

    private Member next;
    private Member otherNext;

    private Member(Path path) {
      this.path = path;
    }

    private boolean isNext(JsonInput in) {
      return in.end - in.at >= quoted.length
          && ByteScans.equal(in.bytes, in.at, quoted, 0, quoted.length);
    }
  }

  /** Finds a key. It is comparable so that names with equal hashes do not make the table slow. */
  private static final class Name implements Comparable<Name> {
    Path parent;
    byte[] bytes;
    int from;
    int to;

    Name on(Path path, byte[] text, int start, int end) {
      parent = path;
      bytes = text;
      from = start;
      to = end;
      return this;
    }

    @Override
    public int compareTo(Name other) {
      int order = Arrays.compare(bytes, from, to, other.bytes, other.from, other.to);
      return order != 0 ? order : Arrays.compare(parent.bytes, other.parent.bytes);
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Name name
          && parent.start == name.parent.start
          && compareTo(name) == 0;
    }

    @Override
    public int hashCode() {
      int hash = System.identityHashCode(parent.start);
      for (int i = from; i < to; i++) {
        hash = 31 * hash + bytes[i];
      }
      return hash;
    }
  }

  final Path root = new Path(null);

  private final JsonContext context;
  private final boolean escapesDots;
  private final Consumer<Path> describe;
  private final Map<Name, Member> keys = new HashMap<>();
  private final Map<Path, Path> paths = new HashMap<>();
  private final Name sought = new Name();

  private Path[] byRank = {};
  private long[] ranksChosen = {};
  private final List<Path> unrankedChosen = new ArrayList<>();
  private Path[] ordered = new Path[16];
  private int chosenCount;

  /** The paths that have been sorted by comparison since ranks were given. */
  private long compared;

  /**
   * An empty tree.
   *
   * @param describe fills in what the type says of a new path
   */
  PathTree(JsonContext context, Consumer<Path> describe) {
    context.hold(4 * NODE_BYTES);
    this.context = context;
    this.escapesDots = context.options.is(JsonOptions.Flag.JSON_ESCAPE_DOTS);
    this.describe = describe;
  }

  /** Reads the key that is next in an object at a path, without its colon. */
  Member read(Path parent, Member previous) {
    JsonInput in = context.in;
    in.next();
    Member key = previous.next;
    if (key == null || !key.isNext(in)) {
      return readOther(parent, previous);
    }
    in.at += key.quoted.length;
    return key;
  }

  private Member readOther(Path parent, Member previous) {
    JsonInput in = context.in;
    Member key = previous.otherNext;
    if (key != null && key.isNext(in)) {
      in.at += key.quoted.length;
    } else {
      int from = in.at;
      in.name();
      key = keys.get(sought.on(parent, in.text, in.textFrom, in.textTo));
      key = key != null ? key : add(parent, from);
    }
    previous.otherNext = previous.next;
    previous.next = key;
    return key;
  }

  @SuppressWarnings("ReferenceEquality")
  private Member add(Path parent, int from) {
    JsonInput in = context.in;
    context.hold(NODE_BYTES + 2L * (in.at - from));
    byte[] quoted = Arrays.copyOfRange(in.bytes, from, in.at);
    Name name =
        in.text == in.bytes
            ? new Name().on(parent, quoted, 1, quoted.length - 1)
            : new Name().on(parent, Arrays.copyOf(in.text, in.textTo), 0, in.textTo);
    Member key = new Member(path(joined(name)));
    key.quoted = quoted;
    keys.put(name, key);
    return key;
  }

  private byte[] joined(Name name) {
    TextBytes path = new TextBytes();
    if (name.parent.bytes != null) {
      path.put(name.parent.bytes, 0, name.parent.bytes.length);
      path.put('.');
    }
    for (int i = name.from; i < name.to; i++) {
      if (escapesDots && name.bytes[i] == '.') {
        path.put("%2E");
      } else {
        path.put(name.bytes[i]);
      }
    }
    return path.toByteArray();
  }

  /** The path of these bytes, which is added if it is new. */
  Path path(byte[] bytes) {
    Path path = new Path(bytes);
    Path known = paths.putIfAbsent(path, path);
    if (known != null) {
      return known;
    }
    context.hold(NODE_BYTES + (long) bytes.length);
    describe.accept(path);
    return path;
  }

  /** Begins a document, which has no paths yet. */
  void begin() {
    if (chosenCount > 0) {
      Arrays.fill(ranksChosen, 0);
      unrankedChosen.clear();
      chosenCount = 0;
    }
    if (compared > 2L * paths.size()) {
      compared = 0;
      byRank = paths.keySet().toArray(new Path[0]);
      Arrays.sort(byRank);
      for (int i = 0; i < byRank.length; i++) {
        byRank[i].rank = i;
      }
      ranksChosen = new long[(byRank.length + 63) / 64];
    }
  }

  /** Gives the document a path that it does not have yet. */
  void choose(Path path) {
    chosenCount++;
    if (path.rank >= 0) {
      ranksChosen[path.rank >>> 6] |= 1L << path.rank;
    } else {
      unrankedChosen.add(path);
    }
  }

  /** Ends the document, and gives the number of its paths; {@link #ordered} has them. */
  int end() {
    if (ordered.length < chosenCount) {
      ordered = Heap.copyOf(ordered, Math.max(chosenCount, 2 * ordered.length));
    }
    int count = 0;
    for (int i = 0; i < ranksChosen.length; i++) {
      for (long word = ranksChosen[i]; word != 0; word &= word - 1) {
        ordered[count++] = byRank[64 * i + Long.numberOfTrailingZeros(word)];
      }
      ranksChosen[i] = 0;
    }
    if (count < chosenCount) {
      for (Path path : unrankedChosen) {
        ordered[count++] = path;
      }
      unrankedChosen.clear();
      Arrays.sort(ordered, 0, count);
      compared += count;
    }
    chosenCount = 0;
    return count;
  }

  /** A path of the last document, by its place in byte order. */
  Path ordered(int index) {
    return ordered[index];
  }
}
