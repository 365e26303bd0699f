package io.coppice.keeper.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Sweep;
import io.coppice.keeper.store.Membership;
import io.coppice.keeper.store.Snapshot;
import io.coppice.keeper.store.Snapshots;
import io.coppice.keeper.wire.MalformedPacketException;
import io.coppice.keeper.wire.PacketReader;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Differences between trees: in a file, and between members. */
class TreeSyncTest {
  private static final long SEED = Seeds.seed();

  private final Random random = new Random(SEED);

  /** Paths and their versions, from which trees are built. */
  private final SortedMap<List<String>, Integer> paths =
      new TreeMap<>(
          (one, other) -> Arrays.compare(one.toArray(String[]::new), other.toArray(String[]::new)));

  /** Half of a znode's data is random, as checksums and names of parts are. */
  private Tree tree() {
    TreeBuilder builder = new TreeBuilder(true, 7);
    builder.add(0, new Znode("", null, AccessList.OPEN));
    AccessList readOnly =
        new AccessList(List.of(new AccessList.Grant(AccessList.READ, Identity.ANYONE)));
    paths.forEach(
        (path, version) -> {
          SplittableRandom own =
              new SplittableRandom(String.join("/", path).hashCode() * 31L + version);
          byte[] data = new byte[32];
          own.nextBytes(data);
          long zxid = own.nextInt(1 << 30);
          long millis = 1_700_000_000_000L + own.nextInt(1 << 30);
          builder.add(
              path.size(),
              path.get(path.size() - 1),
              Arrays.copyOf(data, 64),
              version % 7 == 3 ? readOnly : AccessList.OPEN,
              new TreeBuilder.Numbers(zxid, zxid, zxid, millis, millis, 0, version, 0, 0));
        });
    return builder.build();
  }

  private void add(String... names) {
    for (int depth = 1; depth <= names.length; depth++) {
      paths.putIfAbsent(List.of(names).subList(0, depth), 0);
    }
  }

  /** Runs the protocol, and returns the bytes of both directions. */
  private static long sync(Tree own, Tree wanted, Consumer<Optional<Tree>> result) {
    TreeSync.Source source = new TreeSync.Source(wanted);
    TreeSync.Target target = new TreeSync.Target(own);
    long bytes = 0;
    for (Optional<byte[]> request = target.request();
        request.isPresent();
        request = target.request()) {
      byte[] answer = source.answer(request.get());
      bytes += request.get().length + answer.length;
      target.accept(answer);
    }
    result.accept(target.result());
    return bytes;
  }

  private static void assertSame(Tree actual, Tree expected) {
    assertThat(TreeDiff.between(actual, expected)).as("seed %d", SEED).isEmpty();
    assertThat(actual.sizeBytes()).isEqualTo(expected.sizeBytes());
  }

  @Test
  void anyChangesArriveByAFileAndByTheProtocol() {
    // "Aa" and "BB" have one hash, and the others sort around the slash.
    List<String> names = List.of("Aa", "BB", "a", "a-", "a0", "é", "z");
    int synced = 0;
    for (int round = 0; round < 300; round++) {
      Tree before = tree();
      for (int change = random.nextInt(12); change > 0; change--) {
        List<String> path =
            random.ints(1 + random.nextInt(4), 0, names.size()).mapToObj(names::get).toList();
        if (random.nextInt(8) == 0) {
          paths
              .keySet()
              .removeIf(
                  one -> one.size() >= path.size() && one.subList(0, path.size()).equals(path));
        } else {
          add(path.toArray(String[]::new));
          paths.merge(path, 1, Integer::sum);
        }
      }
      Tree after = tree();
      Deque<PacketReader> blocks = new ArrayDeque<>();
      TreeChanges.write(
          after,
          TreeChanges.pathsBetween(before, after, Long.MAX_VALUE).orElseThrow(),
          block -> blocks.add(new PacketReader(block.toByteArray())));
      assertSame(TreeChanges.read(blocks::remove).applyTo(before, true, true), after);
      List<Tree> results = new ArrayList<>();
      sync(before, after, result -> result.ifPresent(results::add));
      results.forEach(result -> assertSame(result, after));
      synced += results.size();
    }
    assertThat(synced).isGreaterThan(250);
  }

  @Test
  void largeZnodesTakeSeveralAnswers() {
    IntStream.range(0, 200).forEach(i -> add("n" + i));
    Tree before = tree();
    Tree after = before;
    for (int i = 0; i < 9; i++) {
      after = after.withData("/n" + i, new byte[400_000]);
    }
    Tree wanted = after;
    sync(before, wanted, result -> assertSame(result.orElseThrow(), wanted));
  }

  @Test
  void damageBehindAHashIsNotCarriedOver() {
    IntStream.range(0, 200).forEach(i -> add("n" + i));
    Tree own = tree();
    own.require("/n5").data()[0] ^= 1;
    assertThatThrownBy(() -> sync(own, tree(), result -> {}))
        .isInstanceOf(MalformedPacketException.class);
  }

  @Test
  @Tag("extended")
  @Tag("sweep")
  void aChangeOfOnePercentMovesUnderFivePercentOfTheBytes() throws IOException {
    int count = Sweep.size(50_000, 300_000) * Integer.getInteger("coppice.keeper.scale", 1);
    // Half of the znodes are in one directory, and the others in many.
    for (int i = 0; i < count; i++) {
      add(
          "tables",
          i % 2 == 0 ? "large" : "t" + i % 1000,
          "blocks",
          "all_%016x".formatted(random.nextLong()));
    }
    Tree before = tree();
    List<List<String>> leaves = paths.keySet().stream().filter(path -> path.size() == 4).toList();
    for (int i = 0; i < count / 100; i++) {
      List<String> leaf = leaves.get(random.nextInt(leaves.size()));
      switch (i % 3) {
        case 0 -> paths.merge(leaf, 1, Integer::sum);
        case 1 -> paths.remove(leaf);
        default -> add("tables", leaf.get(1), "blocks", "all_%016x".formatted(random.nextLong()));
      }
    }
    Tree after = tree();
    long moved = sync(before, after, result -> assertSame(result.orElseThrow(), after));
    SimDisk disk = new SimDisk(1);
    Snapshots files = new Snapshots(disk, true, true, new Snapshots.Policy(1, 0, 20));
    files.prepare();
    files.write(new Snapshot(1, 1, Membership.INITIAL, before));
    files.write(new Snapshot(2, 1, Membership.INITIAL, after));
    List<Disk.Entry> written = disk.list("snapshots");
    long full = disk.sizeBytes("snapshots/" + written.get(0).name());
    long incremental = disk.sizeBytes("snapshots/" + written.get(1).name());
    System.out.printf(
        "%s znodes, 1 %% changed: a compressed snapshot has %s bytes, its changes %s, and catching"
            + " up moves %s%n",
        after.znodeCount(), full, incremental, moved);
    assertThat(moved).isLessThan(full / 20);
    assertThat(incremental).isLessThan(full / 20);
  }
}
