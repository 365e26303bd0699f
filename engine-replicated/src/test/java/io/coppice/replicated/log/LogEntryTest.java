package io.coppice.replicated.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.GoldenZnodes;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.znode.Garbled;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Entries of the log and mutations. Tests named unproven have texts made by hand after ClickHouse's
 * sources.
 */
class LogEntryTest {
  private static final long SEED = Seeds.seed();
  private static final PartName A = PartName.parse("all_0_0_0");
  private static final PartName B = PartName.parse("all_0_0_1");
  private static final String MERGE = "merge\nall_0_0_0\ninto\nall_0_0_1\ndeduplicate: 1\n";
  private static final Map<String, Action> NEWER =
      new TreeMap<>(
          Map.ofEntries(
              Map.entry(
                  head(4) + "attach\nall_0_0_0\npart_checksum: AB\n",
                  new Action.AttachPart(A, "AB")),
              Map.entry(
                  head(4) + "clear_index\ni\\tx\nfrom\nall_0_0_0\n",
                  new Action.ClearIndex("i\tx", A)),
              Map.entry(head(4) + "sync_pinned_part_uuids\n\n", new Action.SyncPinnedPartUuids()),
              Map.entry(
                  head(4) + "mutate\nall_0_0_0\nto\nall_0_0_1\nalter_version\n3\n",
                  new Action.MutatePart(A, B, 3)),
              Map.entry(
                  head(4)
                      + "alter\nalter_version\n2\nhave_mutation\n1\ncolumns_str_size:\n3\né\n\nmetadata_str_size:\n2\nm\n\n",
                  new Action.AlterMetadata(2, true, "é\n", "m\n")),
              Map.entry(
                  head(4) + MERGE + "merge_type: 2\ncleanup: 1\napply_patches: 1\nall_0_0_0\n",
                  new Action.MergeParts(List.of(A), B, true, List.of(), true, 2, List.of(A))),
              Map.entry(
                  head(6) + MERGE + "deduplicate_by_columns: 'a','b\\',c'\n",
                  merge(List.of("a", "b',c"), 1))));

  private static String head(int version) {
    return "format version: "
        + version
        + "\ncreate_time: 1970-01-01 00:01:00\nsource replica: r\nblock_id: \n"
        + (version >= 7 ? "log_entry_id: x\n" : "");
  }

  private static Action merge(List<String> by, int type) {
    return new Action.MergeParts(List.of(A), B, true, by, false, type, List.of());
  }

  private static Set<String> golden(String pathPattern) throws IOException {
    Set<String> texts = new TreeSet<>();
    for (GoldenZnodes.Step step : GoldenZnodes.classicSteps()) {
      step.znodes()
          .forEach(
              (path, value) -> {
                if (path.matches(pathPattern)) {
                  texts.add(value.data());
                }
              });
    }
    return texts;
  }

  @Test
  void everyGoldenEntryIsUnderstoodAndWrittenAnewToTheByte() throws IOException {
    Set<String> texts = golden(".*/(log|queue)-\\d+");
    GoldenZnodes.classicVariants().forEach(variant -> texts.addAll(variant.log()));
    Set<String> types = new TreeSet<>();
    for (String text : texts) {
      LogEntry entry = LogEntry.parse(text);
      assertThat(entry.spelling()).isEmpty();
      assertThat(entry.text(4)).isEqualTo(text);
      types.add(entry.action().type());
      if (entry.action() instanceof Action.ReplaceRange replace) {
        assertThat(replace.virtualParts()).hasSize(text.contains("201805_0_3_") ? 2 : 1);
      }
    }
    assertThat(types)
        .containsExactly(
            "CLEAR_COLUMN",
            "DROP_RANGE",
            "GET_PART",
            "MERGE_PARTS",
            "MUTATE_PART",
            "REPLACE_RANGE");
  }

  @Test
  void everyGoldenMutationIsUnderstoodAndWrittenAnewToTheByte() throws IOException {
    assertThat(golden(".*/mutations/\\d+"))
        .hasSize(2)
        .allSatisfy(
            text -> {
              MutationEntry entry = MutationEntry.parse(text);
              assertThat(entry.text(4)).isEqualTo(text);
              assertThat(MutationEntry.commandsText(entry.parsedCommands().orElseThrow(), 4))
                  .isEqualTo(entry.commands());
            });
  }

  @Test
  void unprovenActionsOfNewerServersAreReadAndWritten() {
    NEWER.forEach(
        (text, action) -> {
          assertThat(LogEntry.parse(text)).isEqualTo(LogEntry.of(60, "r", action));
          assertThat(LogEntry.of(60, "r", action).text()).isEqualTo(text);
        });
  }

  @Test
  void unprovenVersionsFiveToEightAreReadPastFieldsThatAreNotKnown() {
    for (int version = 5; version <= 8; version++) {
      String text =
          head(version)
              + MERGE
              + "into_uuid: 08593b3b-0c53-4043-8db6-12f0d3134bf3\nmerge_type: 3\npart_type: Compact\nstorage_type: Packed\nquorum: 2\nnew: 1\n";
      LogEntry entry = LogEntry.parse(text);
      assertThat(entry.action()).isEqualTo(merge(List.of(), 3));
      assertThat(entry.compact()).isTrue();
      assertThat(entry.text()).isEqualTo(text);
      assertThat(entry.text(4)).isEqualTo(head(4) + MERGE + "quorum: 2\n");
    }
  }

  @Test
  void unprovenVersionsBeforeFourAreRead() {
    for (String head :
        List.of(
            "format version: 1\nsource replica: r\n",
            head(2).replace("block_id: \n", ""),
            head(3))) {
      assertThat(LogEntry.parse(head + "drop\nall_0_0_0\n").action().type()).isEqualTo("DROP_PART");
    }
  }

  @Test
  void aPinRefusesWhatItsReadersWouldStopAt() {
    for (Action action : NEWER.values()) {
      LogEntry entry = LogEntry.of(60, "r", action);
      if (action instanceof Action.AttachPart) {
        assertThat(entry.text(4)).isEqualTo(head(4) + "get\nall_0_0_0\n");
      } else {
        assertThatThrownBy(() -> entry.text(4))
            .hasMessageContaining("needs replicated_format_version");
      }
    }
    assertThatThrownBy(() -> LogEntry.of(0, "r", merge(List.of("a"), 1)).text(5))
        .hasMessageContaining("version 6");
    MutationEntry ofAlter = new MutationEntry(1, "r", new TreeMap<>(), "(DROP COLUMN a)", 3);
    assertThat(MutationEntry.parse(ofAlter.text(5))).isEqualTo(ofAlter);
    assertThatThrownBy(() -> ofAlter.text(4)).hasMessageContaining("version 5");
    assertThatThrownBy(() -> MutationEntry.commandsText(ofAlter.parsedCommands().orElseThrow(), 4))
        .hasMessageContaining("DROP COLUMN a");
  }

  @Test
  void whatIsNotKnownSaysWhy() {
    Map.of(
            head(9) + "get\nall_0_0_0\n",
            "version 9",
            head(4) + "juggle\n",
            "'juggle'",
            head(4) + "get\nall_0_0_1",
            "middle of a line",
            head(7) + "clone_part_from_shard\nall_0_0_0\nsource_shard: /s\n",
            "between shards")
        .forEach(
            (text, why) ->
                assertThat(((Action.Unknown) LogEntry.parse(text).action()).why()).contains(why));
  }

  @Test
  @Tag("extended")
  void damagedEntriesNeverThrowAndKeepTheirText() throws IOException {
    Random random = new Random(SEED);
    List<String> texts = new ArrayList<>(golden(".*/log-\\d+"));
    texts.addAll(NEWER.keySet());
    for (int i = 0; i < 20_000; i++) {
      String text = Garbled.of(texts.get(random.nextInt(texts.size())), random);
      LogEntry entry = LogEntry.parse(text);
      assertThat(entry.text()).isEqualTo(text);
      assertThat(LogEntry.parse(entry.text(8)).action()).isEqualTo(entry.action());
    }
  }
}
