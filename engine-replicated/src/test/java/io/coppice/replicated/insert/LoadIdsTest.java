package io.coppice.replicated.insert;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.time.SimTime;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.znode.QuorumEntry;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** An id that stays without its rows loses them in the next load; one that goes doubles them. */
class LoadIdsTest {
  private static final TablePaths PATHS = new TablePaths("/t");
  private static final String ID = PATHS.of(LoadIds.of("file", "1", 0));

  private final SimTime time = new SimTime(1_800_000_000_000L);
  private final SimKeeper keeper = new SimKeeper(time);
  private final Coordinator session = keeper.connect().session();

  @BeforeEach
  void aPartWasCommittedAndNoReplicaHasIt() {
    put("/t/block_numbers/1", "");
    for (String replica : List.of("a", "b")) {
      for (String node : List.of("host", "is_active", "is_lost")) {
        put("/t/replicas/" + replica + "/" + node, "0");
      }
    }
    LoadIds.open(session, PATHS, "file");
    put(ID, "1_5_5_0");
  }

  private void put(String path, String text) {
    for (int end = path.indexOf('/', 1); end > 0; end = path.indexOf('/', end + 1)) {
      keeper.apply(Op.create(path.substring(0, end), ""));
    }
    keeper.apply(Op.create(path, text));
  }

  private void bothHave(String part) {
    put("/t/replicas/a/parts/" + part, "");
    put("/t/replicas/b/parts/" + part, "");
  }

  private Optional<String> settle() {
    return LoadIds.settle(session, PATHS, "file", peer -> true);
  }

  private boolean stays() {
    assertThat(settle()).isEmpty();
    return keeper.get(ID).isPresent();
  }

  @Test
  void itStaysWhenItsPartIsMerged() {
    bothHave("1_0_9_1");
    assertThat(stays()).isTrue();
  }

  @Test
  void itGoesWhenItsPartIsDroppedThoughAnAbsentReplicaHasThat() {
    bothHave("1_7_7_0");
    put("/t/replicas/b/parts/1_5_5_0", "");
    keeper.apply(Op.delete("/t/replicas/b/is_active"));
    assertThat(stays()).isFalse();
  }

  @Test
  void itGoesWhenItsPartWasGivenUpThoughAMergeSpansItsNumber() {
    bothHave("1_0_9_1");
    put("/t/quorum/failed_parts/1_5_5_0", "");
    assertThat(stays()).isFalse();
  }

  @Test
  void itGoesWhenItsPartitionHasBegunToCountAnew() {
    bothHave("1_0_9_1");
    keeper.apply(Op.delete("/t/block_numbers/1"));
    put("/t/block_numbers/1", "");
    assertThat(stays()).isFalse();
  }

  @Test
  void nothingIsDecidedWhileItsPartWaitsForItsQuorum() {
    put(
        PATHS.quorumStatus(),
        new QuorumEntry(PartName.parse("1_5_5_0"), 2, new TreeSet<>(Set.of("loader"))).text());
    assertThat(settle().orElseThrow()).contains("waits for its quorum");
    assertThat(keeper.get(ID)).isPresent();
  }

  @Test
  void aReplicaThatLacksItsPartIsWaitedForUnlessItIsToFetchThat() {
    put("/t/replicas/a/parts/1_5_5_0", "");
    assertThat(settle().orElseThrow()).contains("replica b lacks part 1_5_5_0");
    put(
        "/t/replicas/b/queue/queue-0000000000",
        "format version: 4\ncreate_time: 2026-12-25 00:00:00\nsource replica: loader\nblock_id: \nget\n1_5_5_0\n");
    assertThat(stays()).isTrue();
  }

  @Test
  void aFileIsForgottenAWeekAfterItsLastLoad() {
    time.advance(LoadIds.KEPT);
    LoadIds.open(session, PATHS, "file");
    time.advance(LoadIds.KEPT);
    LoadIds.open(session, PATHS, "other");
    assertThat(keeper.get(ID)).isPresent();
    time.advance(Duration.ofSeconds(1));
    LoadIds.open(session, PATHS, "other");
    assertThat(keeper.children(PATHS.of(TablePaths.LOADS))).containsExactly("other");
  }
}
