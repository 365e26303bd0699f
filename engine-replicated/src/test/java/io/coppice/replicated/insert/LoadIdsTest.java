package io.coppice.replicated.insert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.time.SimTime;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.znode.QuorumEntry;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An id that stays without its rows loses them in the next load; one that goes doubles them. */
class LoadIdsTest {
  private static final TablePaths PATHS = new TablePaths("/t");
  private static final String ID = PATHS.of(LoadIds.of("file", "1", 0));

  private final SimTime time = new SimTime(1_800_000_000_000L);
  private final SimKeeper keeper = new SimKeeper(time);
  private final Coordinator session = keeper.connect().session();

  private final LoadIds ids = new LoadIds(session, PATHS, peer -> true);

  @BeforeEach
  void aPartWasCommittedAndNoReplicaHasIt() {
    put("/t/block_numbers/1", "");
    for (String replica : List.of("a", "b")) {
      for (String node : List.of("host", "is_active", "is_lost")) {
        put("/t/replicas/" + replica + "/" + node, "0");
      }
    }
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

  private void entry(String path, String action, String part) {
    put(
        path,
        "format version: 4\ncreate_time: 2026-12-25 00:00:00\nsource replica: x\nblock_id: \n%s\n%s\n"
            .formatted(action, part));
  }

  private boolean stays() {
    ids.tidy();
    assertThat(ids.settle("file", false)).isEmpty();
    return keeper.get(ID).isPresent();
  }

  @Test
  void itStaysWhenItsPartIsMerged() {
    bothHave("1_0_9_1");
    assertThat(stays()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"/t/log/log-0000000000", "/t/replicas/a/queue/queue-0000000000"})
  void itStaysWhenOnlyAnAbsentReplicaHasItsPartSoFar(String where) {
    put("/t/replicas/b/parts/1_5_5_0", "");
    keeper.apply(Op.delete("/t/replicas/b/is_active"));
    entry(where, "get", "1_5_5_0");
    assertThat(stays()).isTrue();
  }

  @Test
  void itGoesWhenItsPartitionIsEmptyThoughAnAbsentReplicaHasItsPart() {
    bothHave("2_5_5_0");
    put("/t/replicas/b/parts/1_5_5_0", "");
    keeper.apply(Op.delete("/t/replicas/b/is_active"));
    assertThat(stays()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"/t/log/log-0000000000", "/t/replicas/a/queue/queue-0000000000"})
  void itGoesWhenItsPartitionIsAboutToBeDropped(String where) {
    bothHave("1_5_5_0_7");
    keeper.apply(Op.delete("/t/replicas/b/is_active"));
    entry(where, "drop", "1_0_8_999999999");
    assertThat(stays()).isFalse();
  }

  @Test
  void theUserDecidesWhenItsRowsMayBeInAnotherPart() {
    bothHave("1_7_7_0");
    assertThatThrownBy(this::stays).hasMessageContaining("--reload");
    assertThat(keeper.get(ID)).isPresent();
    assertThat(ids.settle("file", true)).isEmpty();
    assertThat(keeper.get(ID)).isEmpty();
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
    assertThat(ids.settle("file", true).orElseThrow()).contains("wait for their quorum");
    assertThat(keeper.get(ID)).isPresent();
  }

  @Test
  void aFileIsForgottenAWeekAfterItsLastLoad() {
    bothHave("1_5_5_0");
    time.advance(LoadIds.KEPT);
    assertThat(stays()).isTrue();
    time.advance(LoadIds.KEPT);
    ids.tidy();
    assertThat(keeper.get(ID)).isPresent();
    time.advance(Duration.ofSeconds(1));
    ids.tidy();
    assertThat(keeper.children(PATHS.of(TablePaths.LOADS))).isEmpty();
  }
}
