package io.coppice.query.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Znode;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.GoldenZnodes;
import io.coppice.query.fixture.TestReplica;
import io.coppice.replicated.exchange.InProcessTransport;
import io.coppice.replicated.exchange.PartTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Joining tables that 26.7 has created. It serves no parts here, so its log is made by hand:
 * unproven.
 */
@Timeout(300)
class JoinModernTest {
  private static final String ROOT = "/clickhouse/tables/s1/r";
  private static final String CREATE =
      "CREATE TABLE t (k UInt64, s String) ENGINE = ReplicatedMergeTree('"
          + ROOT
          + "', '{replica}') ORDER BY k";
  private static final String SYNC = "SYSTEM SYNC REPLICA t";

  private final SimKeeper keeper = new SimKeeper(TimeSource.system());
  private final PartTransport transport = new InProcessTransport();
  private TestReplica a;
  private TestReplica b;

  @BeforeEach
  void open(@TempDir Path directory) throws IOException {
    GoldenZnodes.modernCreated()
        .forEach((path, value) -> keeper.apply(Op.create(path, value.bytes())));
    a =
        new TestReplica(
            "a",
            EngineConfig.at(directory.resolve("a")).withBackgroundThreads(0),
            keeper.connect(),
            transport);
    b =
        new TestReplica(
            "b",
            EngineConfig.at(directory.resolve("b")).withBackgroundThreads(0),
            keeper.connect(),
            transport);
  }

  @AfterEach
  void close() {
    a.close();
    b.close();
  }

  @Test
  void aTableOfOursHasTheZnodesOfTheGoldenOne() throws IOException {
    a.run(CREATE.replace(ROOT, "/ours").replace("{replica}", "rmodern"));
    GoldenZnodes.modernCreated()
        .tailMap(ROOT)
        .forEach(
            (path, value) -> {
              Optional<Znode> ours = keeper.get(path.replace(ROOT, "/ours"));
              assertThat(ours).as(path).isPresent();
              // These have UUIDs, or are set when a replica becomes active, which the golden one
              // never did.
              if (!path.matches(".*/(creator_info|table_shared_id|host|log_pointer)")) {
                assertThat(ours.get().text()).as(path).isEqualTo(value.data());
              }
            });
  }

  @Test
  void anotherDefinitionIsRefusedAndLeavesNothing() {
    a.refuses(ErrorCode.METADATA_MISMATCH, CREATE.replace("BY k", "BY s"));
    a.refuses(ErrorCode.INCOMPATIBLE_COLUMNS, CREATE.replace("UInt64", "UInt32"));
    assertThat(keeper.children(ROOT + "/replicas")).containsExactly("rmodern");
    assertThat(a.engine.tables()).isEmpty();
  }

  @Test
  @Tag("extended")
  void unprovenEntriesOfVersionsFiveToEightAreCarriedOut() throws IOException {
    String uuid = "08593b3b-0c53-4043-8db6-12f0d3134bf3";
    a.run(CREATE, "INSERT INTO t VALUES (1, 'a')", "INSERT INTO t VALUES (1, 'b'), (2, 'c')");
    b.run(CREATE, SYNC);
    append(
        5,
        "merge\nall_0_0_0\nall_1_1_0\ninto\nall_0_1_1\ndeduplicate: 0\ninto_uuid: "
            + uuid
            + "\npart_type: Compact\n");
    bothHave("all_0_1_1\t1\ta\nall_0_1_1\t1\tb\nall_0_1_1\t2\tc");
    append(
        6,
        "merge\nall_0_1_1\ninto\nall_0_1_2\ndeduplicate: 1\ndeduplicate_by_columns: 'k'\npart_type: Compact\n");
    bothHave("all_0_1_2\t1\ta\nall_0_1_2\t2\tc");
    append(
        5,
        "mutate\nall_0_1_2\nto\nall_0_1_2_2\nto_uuid\n" + uuid + "\n",
        Op.create(
            Op.Kind.CREATE_SEQUENTIAL,
            ROOT + "/mutations/",
            "format version: 1\ncreate time: 2026-12-01 00:00:00\nsource replica: rmodern\n"
                + "block numbers count: 1\nall\t2\ncommands: (DELETE WHERE s = \\'a\\')\nalter version: -1"));
    bothHave("all_0_1_2_2\t2\tc");
    String checksum = a.tsv("SELECT upper(hash_of_all_files) FROM system.parts WHERE active");
    append(8, "detach\nall_0_1_2_2\nof_the_future: 1\n");
    bothHave("");
    append(7, "attach\nall_3_3_0\npart_checksum: " + checksum + "\npart_type: Compact\n");
    bothHave("all_3_3_0\t2\tc");
    String columns =
        "columns format version: 1\n3 columns:\n`k` UInt64\n`s` String\n`v` Int8\tDEFAULT\t7\n";
    String metadata = keeper.get(ROOT + "/metadata").orElseThrow().text();
    append(7, "sync_pinned_part_uuids\n\n");
    append(
        7,
        "alter\nalter_version\n1\nhave_mutation\n0\ncolumns_str_size:\n%s\n%s\nmetadata_str_size:\n%s\n%s\n"
            .formatted(columns.length(), columns, metadata.length(), metadata),
        Op.set(ROOT + "/metadata", metadata),
        Op.set(ROOT + "/columns", columns));
    bothHave("all_3_3_0\t2\tc\t7");
    append(8, "drop\nall_0_4_999999999_999999999\n");
    bothHave("");
    append(7, "clone_part_from_shard\nall_5_5_0\nsource_shard: /other\n");
    a.awaits(
        "SELECT type, postpone_reason LIKE '%between shards%' FROM system.replication_queue",
        "CLONE_PART_FROM_SHARD\t1");
  }

  private void append(int version, String action, Op... with) {
    String text =
        "format version: "
            + version
            + "\ncreate_time: 2026-12-01 00:00:00\nsource replica: rmodern\nblock_id: \n"
            + (version >= 7 ? "log_entry_id: id\n" : "")
            + action;
    List<Op> ops = new ArrayList<>(List.of(with));
    ops.add(Op.set(ROOT + "/log", ""));
    ops.add(Op.create(Op.Kind.CREATE_SEQUENTIAL, ROOT + "/log/log-", text));
    assertThat(keeper.apply(ops.toArray(Op[]::new))).isInstanceOf(MultiResult.Committed.class);
  }

  private void bothHave(String rows) throws IOException {
    for (TestReplica replica : List.of(a, b)) {
      replica.run("SET receive_timeout = 60", SYNC);
      assertThat(replica.tsv("SELECT _part, * FROM t ORDER BY k, s")).isEqualTo(rows);
    }
  }
}
