package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.replicated.znode.ReplicaAddress;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Nothing is planned beside a server of 18.16, at whatever moment it takes the lead. */
@Tag("simulation")
class OldLeaderTest {
  private static final String ELECTION = "/t/leader_election";

  private final SimWorld world = new SimWorld(1);
  private final SimReplica a = world.add("a");
  private final SimReplica b = world.add("b", config -> config, this::overheard);
  private boolean fallsWhenListed;

  private Coordinator overheard(Coordinator plain) {
    return new ForwardingCoordinator(plain) {
      @Override
      public List<Optional<Znode>> read(List<Read> reads) {
        List<Optional<Znode>> nodes = super.read(reads);
        if (fallsWhenListed && reads.contains(Read.children(ELECTION))) {
          fallsWhenListed = false;
          serverTakesTheLead();
        }
        return nodes;
      }
    };
  }

  @AfterEach
  void close() {
    world.close();
  }

  private void create(boolean candidates) {
    for (String table : List.of("t", "u")) {
      world.everywhere(
          "CREATE TABLE %s (id Int32) ENGINE = ReplicatedMergeTree('/%1$s', '{replica}') ORDER BY id SETTINGS index_granularity_bytes = 0, replicated_format_version = 4, replicated_can_become_leader = %s"
              .formatted(table, candidates ? 1 : 0));
      a.sql("INSERT INTO " + table + " VALUES (1)");
    }
    world.settle();
  }

  private void serverTakesTheLead() {
    world
        .keeper()
        .children(ELECTION)
        .forEach(name -> world.keeper().apply(Op.delete(ELECTION + "/" + name)));
    world
        .keeper()
        .apply(
            Op.create("/t/replicas/old", ""),
            Op.create(
                "/t/replicas/old/host",
                new ReplicaAddress("old", 9009, 9000, "default", "t", "http").text()),
            Op.create(Op.Kind.CREATE_EPHEMERAL_SEQUENTIAL, ELECTION + "/leader_election-", "old"));
  }

  private void assertNothingWasPlanned() {
    assertThat(world.keeper().children("/t/log")).containsExactly("log-0000000000");
  }

  @Test
  void aLeaderThatIsGoneWhenItsNameIsReadHasASuccessor() {
    create(true);
    a.sql("SYSTEM STOP MERGES");
    fallsWhenListed = true;
    b.sql("ALTER TABLE t DELETE WHERE id = 7 SETTINGS mutations_sync = 0");
    world.run(Duration.ofSeconds(10));
    assertThat(fallsWhenListed).isFalse();
    assertNothingWasPlanned();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "OPTIMIZE TABLE t FINAL",
        "TRUNCATE TABLE t",
        "ALTER TABLE t DROP PART 'all_0_0_0'",
        "ALTER TABLE t REPLACE PARTITION tuple() FROM u",
        "ALTER TABLE t MOVE PARTITION tuple() TO TABLE u"
      })
  void aStatementOnItsWayIsRefused(String statement) {
    create(true);
    assertOvertaken(statement);
  }

  @Test
  void alsoIfNobodyLedBefore() {
    create(false);
    b.sql("OPTIMIZE TABLE u FINAL SETTINGS optimize_throw_if_noop = 1");
    assertOvertaken("OPTIMIZE TABLE t FINAL");
  }

  private void assertOvertaken(String statement) {
    b.ensemble().beforeNext(SimEnsemble.touching("/t/log/log-"), this::serverTakesTheLead);
    assertThatThrownBy(() -> b.sql(statement)).hasMessageContaining("only leader");
    assertNothingWasPlanned();
    assertThat(b.sql("SELECT id FROM t")).containsExactly("1");
  }
}
