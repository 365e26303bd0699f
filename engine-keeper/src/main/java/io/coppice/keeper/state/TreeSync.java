package io.coppice.keeper.state;

import io.coppice.base.codec.Zlib;
import io.coppice.keeper.wire.MalformedPacketException;
import io.coppice.keeper.wire.PacketReader;
import io.coppice.keeper.wire.PacketWriter;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Copies a tree to a member that has a similar one. The two compare the digests of ever smaller
 * buckets of a {@link PathIndex}, and only the znodes of those that differ are sent.
 *
 * <pre>
 * request                                       answer, deflated
 * int8 1                                        the header of {@link TreeChanges}
 * int8 2, (int32 bucket, 4 × int32 digest)…     a byte for each, with a bit for each quarter that differs
 * int8 3, int32 znodes to skip, int32 bucket…   bool last, changes…
 * </pre>
 *
 * <p>An answer depends only on its request, so a request may be repeated. Only making a side, and
 * the result, take long.
 */
public final class TreeSync {
  private static final int HEADER = 1;
  private static final int COMPARE = 2;
  private static final int TAKE = 3;
  private static final int BUCKETS_AT_A_TIME = 4096;
  private static final int PAGE_BYTES = 256 << 10;
  private static final int MAX_ANSWER_BYTES = 64 << 20;

  /** So many buckets may differ however small the tree is. */
  private static final int FEW_BUCKETS = 64;

  private TreeSync() {}

  /** The side that has the tree. Immutable. */
  public static final class Source {
    private final Tree tree;
    private final PathIndex index;

    public Source(Tree tree) {
      this.tree = tree;
      this.index = new PathIndex(tree);
    }

    /** Answers a request, or throws {@link MalformedPacketException}. */
    public byte[] answer(byte[] request) {
      PacketReader in = new PacketReader(request);
      return deflated(
          switch (in.int8()) {
            case HEADER -> TreeChanges.header(tree);
            case COMPARE -> compare(in);
            case TAKE -> take(in);
            default -> throw new MalformedPacketException("an unknown request for a tree");
          });
    }

    private PacketWriter compare(PacketReader in) {
      PacketWriter out = new PacketWriter();
      while (in.hasMore()) {
        int bucket = in.int32();
        int differing = 0;
        for (int i = 0; i < PathIndex.FAN_OUT; i++) {
          differing |= in.int32() == index.digest(PathIndex.FAN_OUT * bucket + i) ? 0 : 1 << i;
        }
        out.int8(differing);
      }
      return out;
    }

    private PacketWriter take(PacketReader in) {
      PacketWriter out = new PacketWriter().bool(true);
      int skip = in.int32();
      while (in.hasMore()) {
        int bucket = in.int32();
        int end = index.to(bucket);
        int skipped = Math.max(0, Math.min(skip, end - index.from(bucket)));
        skip -= skipped;
        for (int at = index.from(bucket) + skipped; at < end; at++) {
          if (out.sizeBytes() >= PAGE_BYTES) {
            out.array()[0] = 0;
            return out;
          }
          TreeChanges.writeChange(out, index.path(at), index.node(at));
        }
      }
      return out;
    }
  }

  /** The side that wants the tree. Used by one thread at a time. */
  public static final class Target {
    private final Tree own;
    private final PathIndex index;
    private final Deque<Integer> toSplit = new ArrayDeque<>(List.of(PathIndex.ALL));
    private final Deque<Integer> toTake = new ArrayDeque<>();
    private TreeChanges changes;
    private int taken;
    private boolean hopeless;

    /** {@code own} must keep a digest. */
    public Target(Tree own) {
      this.own = own;
      this.index = new PathIndex(own);
    }

    /** The next request; empty when {@link #result} is due. */
    public Optional<byte[]> request() {
      PacketWriter out = new PacketWriter();
      if (changes == null) {
        out.int8(HEADER);
      } else if (hopeless || (toSplit.isEmpty() && toTake.isEmpty())) {
        return Optional.empty();
      } else if (!toSplit.isEmpty()) {
        out.int8(COMPARE);
        for (int bucket : next(toSplit)) {
          out.int32(bucket);
          for (int i = 0; i < PathIndex.FAN_OUT; i++) {
            out.int32(index.digest(PathIndex.FAN_OUT * bucket + i));
          }
        }
      } else {
        out.int8(TAKE).int32(taken);
        next(toTake).forEach(out::int32);
      }
      return Optional.of(out.toByteArray());
    }

    private static List<Integer> next(Deque<Integer> buckets) {
      return buckets.stream().limit(BUCKETS_AT_A_TIME).toList();
    }

    /** Takes the answer to the last request, or throws {@link MalformedPacketException}. */
    public void accept(byte[] answer) {
      PacketReader in = inflated(answer);
      if (changes == null) {
        changes = new TreeChanges(in);
        hopeless = changes.digestVersion() != own.digestVersion();
      } else if (!toSplit.isEmpty()) {
        for (int left = Math.min(toSplit.size(), BUCKETS_AT_A_TIME); left > 0; left--) {
          split(toSplit.remove(), in.int8());
        }
        hopeless = toSplit.size() + toTake.size() > Math.max(FEW_BUCKETS, changes.znodeCount() / 4);
      } else {
        boolean last = in.bool();
        for (; in.hasMore(); taken++) {
          changes.readChange(in);
        }
        if (last) {
          taken = 0;
          next(toTake).forEach(any -> toTake.remove());
        }
      }
    }

    private void split(int bucket, int differing) {
      for (int i = 0; i < PathIndex.FAN_OUT; i++) {
        int quarter = PathIndex.FAN_OUT * bucket + i;
        if ((differing & (1 << i)) == 0) {
          continue;
        }
        if (index.to(quarter) - index.from(quarter) > 1 && PathIndex.splits(quarter)) {
          toSplit.add(quarter);
        } else {
          toTake.add(quarter);
          IntStream.range(index.from(quarter), index.to(quarter))
              .forEach(at -> changes.remove(index.path(at)));
        }
      }
    }

    /**
     * The other side's tree; empty if the trees are so different that the whole one is cheaper.
     *
     * @throws MalformedPacketException if the result does not have the other side's digest
     */
    public Optional<Tree> result() {
      return hopeless ? Optional.empty() : Optional.of(changes.applyTo(own, true, true));
    }
  }

  private static byte[] deflated(PacketWriter answer) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (OutputStream out = Zlib.deflate(bytes, Zlib.USUAL_LEVEL, false)) {
      out.write(answer.array(), 0, answer.sizeBytes());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  private static PacketReader inflated(byte[] answer) {
    try (InputStream in = Zlib.inflate(new ByteArrayInputStream(answer), false)) {
      return new PacketReader(in.readNBytes(MAX_ANSWER_BYTES));
    } catch (IOException e) {
      throw new MalformedPacketException("an answer cannot be inflated: " + e.getMessage());
    }
  }
}
