package io.coppice.replicated.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.parts.name.PartName;
import io.coppice.replicated.queue.QueueEntry;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SpannedPartsTest {
  private static QueueEntry entry(String action) {
    return new QueueEntry(
        "",
        "format version: 4\ncreate_time: 2020-01-01 00:00:00\nsource replica: a\nblock_id: \n"
            + action.replace(' ', '\n')
            + "\n");
  }

  private static List<PartName> inserts(int count) {
    return IntStream.range(0, count).mapToObj(i -> new PartName("0", i, i, 0)).toList();
  }

  @Test
  void aMergeSpansOnlyThePartsBetweenItsSources() {
    List<PartName> active = inserts(6);
    QueueEntry merge = entry("merge 0_1_1_0 0_2_2_0 0_4_4_0 into 0_1_4_1");
    assertThat(SpannedParts.among(active, List.of(merge))).containsExactly(active.get(3));
  }

  @Test
  void aFetchSpansTheNarrowerPartsOfItsPartition() {
    List<PartName> active = inserts(6);
    List<QueueEntry> fetches =
        List.of(entry("get 0_0_0_1"), entry("get 0_2_3_1"), entry("get 1_0_5_1"));
    assertThat(SpannedParts.among(active, fetches)).isEqualTo(active.subList(2, 4));
  }

  /** Regression: each entry looked at all parts of its partition. */
  @Test
  void aLongQueueFindsEachPartOnce() {
    List<PartName> active = inserts(3_000);
    List<QueueEntry> fetches =
        IntStream.range(1, 20_000)
            .mapToObj(i -> entry("get " + new PartName("0", 0, i, i)))
            .toList();
    assertThat(SpannedParts.among(active, fetches)).isEqualTo(active);
  }
}
