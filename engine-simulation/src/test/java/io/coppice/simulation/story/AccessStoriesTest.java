package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.engine.access.Entity;
import io.coppice.engine.access.Rights;
import io.coppice.language.access.EntityKind;
import io.coppice.language.access.Privilege;
import io.coppice.language.access.Right;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.status.Fact;
import io.coppice.query.status.FindingKind;
import io.coppice.query.status.ServerStatus;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Users in ZooKeeper: the cost of a change, and servers that may have missed one. */
class AccessStoriesTest {
  private static final String ROOT = "/access";
  private static final String READ = "SELECT k FROM t";
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  /**
   * The server of a DROP syncs and reads twice, sends the transaction, and catches up in four
   * requests. The watches of the znode and of the list cost three more if both come after that.
   */
  private static final int MAX_REQUESTS = 12;

  private final SimWorld world = new SimWorld(Seeds.seed());
  private final AtomicInteger requestsOfA = new AtomicInteger();
  private final AtomicInteger requestsOfB = new AtomicInteger();
  private final SimReplica a =
      world.add("a", config -> config, session -> new Counting(session, requestsOfA));
  private final SimReplica b =
      world.add("b", config -> config, session -> new Counting(session, requestsOfB));

  private static final class Counting extends ForwardingCoordinator {
    private final AtomicInteger requests;

    Counting(Coordinator session, AtomicInteger requests) {
      super(session);
      this.requests = requests;
    }

    @Override
    public List<MultiResult> pipeline(List<List<Op>> transactions) {
      requests.addAndGet(transactions.size());
      return session.pipeline(transactions);
    }

    @Override
    public List<Optional<Znode>> read(List<Read> reads) {
      requests.addAndGet(reads.size());
      return session.read(reads);
    }

    @Override
    public void sync() {
      requests.incrementAndGet();
      session.sync();
    }
  }

  @BeforeEach
  void begin() {
    share(a);
    share(b);
    world.everywhere("CREATE TABLE t ENGINE = MergeTree ORDER BY k AS SELECT 1 AS k");
    a.sql("CREATE USER u IDENTIFIED BY 'pw'");
    a.sql("GRANT SELECT ON t TO u");
    world.run(Duration.ofSeconds(1));
  }

  @AfterEach
  void end() {
    world.close();
  }

  private static void share(SimReplica machine) {
    machine.call(
        TIMEOUT,
        engine -> {
          engine.replicateAccess(ROOT);
          return engine;
        });
  }

  private Session login(String user, String password) {
    return b.call(TIMEOUT, engine -> Session.of(engine, user, password));
  }

  private long rowCount(Session session, String query) {
    return b.call(
        TIMEOUT,
        engine -> {
          long rows = 0;
          try (QueryResult result = session.execute(query)) {
            while (result.next()) {
              rows += result.batch().getRowCount();
            }
          }
          return rows;
        });
  }

  @Test
  void aMonitoringUserSeesWhyAReplicaIsReadOnly() {
    b.sql("CREATE TABLE r (k UInt8) ENGINE = ReplicatedMergeTree('/r', 'b') ORDER BY k");
    b.sql("GRANT SHOW TABLES ON *.*, SELECT ON system.replicas TO u");
    b.sql("DETACH TABLE r");
    a.sql("SYSTEM DROP REPLICA 'b' FROM ZKPATH '/r'");
    b.sql("ATTACH TABLE r");
    String query =
        "SELECT 1 FROM system.replicas WHERE zookeeper_exception != '' AND zookeeper_exception NOT LIKE '%may quote%'";
    assertThat(rowCount(login("u", "pw"), query)).isEqualTo(1);
  }

  private List<Fact> findings() {
    return b.call(TIMEOUT, engine -> ServerStatus.findings(engine).get(FindingKind.STALE_ACCESS));
  }

  /** Writes users as ClickHouse and release ba281d02 do. */
  private void addUsers(int from, int to) {
    for (int i = from; i < to; i++) {
      UUID id = new UUID(0, i);
      world.keeper().apply(Op.create(ROOT + "/uuid/" + id, "ATTACH USER x" + i + ";\n"));
      world.keeper().apply(Op.create(ROOT + "/U/x" + i, id.toString()));
    }
    world.run(Duration.ofSeconds(1));
  }

  /** The requests of both servers for each of some statements. */
  private List<List<Integer>> costs(int round) {
    Function<Runnable, List<Integer>> cost =
        change -> {
          requestsOfA.set(0);
          requestsOfB.set(0);
          change.run();
          world.run(Duration.ofSeconds(1));
          return List.of(requestsOfA.get(), requestsOfB.get());
        };
    String foreign = "ATTACH USER x0;\nATTACH GRANT SELECT ON d.t%s TO x0;\n".formatted(round);
    return List.of(
        cost.apply(() -> a.sql("GRANT INSERT ON d.t%s TO u".formatted(round))),
        cost.apply(() -> a.sql("CREATE USER passing")),
        cost.apply(() -> a.sql("DROP USER passing")),
        cost.apply(() -> world.keeper().apply(Op.set(ROOT + "/uuid/" + new UUID(0, 0), foreign))));
  }

  /** A GRANT once took 6,009 requests with 1,000 users. */
  @Test
  @Tag("extended")
  void aChangeTakesFewRequestsOnEachServerHoweverManyUsersThereAre() {
    for (int users : List.of(100, 1000)) {
      addUsers(users == 100 ? 0 : 100, users);
      List<List<Integer>> costs = costs(users);
      assertThat(costs.stream().flatMap(List::stream))
          .as("%s with %d users", costs, users)
          .allMatch(requests -> requests > 0 && requests <= MAX_REQUESTS);
      assertThat(b.sql("SELECT user_name FROM system.grants WHERE table = 't" + users + "'"))
          .containsExactlyInAnyOrder("u", "x0");
      assertThat(b.sql("SHOW USERS")).hasSize(users + 1);
    }
  }

  @Test
  void statementsAskZooKeeperOnlyOnceInASecond() {
    Session user = login("u", "pw");
    world.run(Duration.ofSeconds(2));
    requestsOfB.set(0);
    for (int i = 0; i < 20; i++) {
      assertThat(rowCount(user, READ)).isEqualTo(1);
    }
    assertThat(requestsOfB).hasValue(2);
  }

  @Test
  void aServerThatIsCutOffRefusesItsUsersUntilItHasReadTheRevoke() {
    Session user = login("u", "pw");
    b.ensemble().setReachable(false);
    a.sql("REVOKE SELECT ON t FROM u");
    TwoReplicas.refused(ErrorCode.KEEPER_EXCEPTION, () -> rowCount(user, READ));
    TwoReplicas.refused(ErrorCode.KEEPER_EXCEPTION, () -> login("u", "pw"));
    assertThat(findings()).hasSize(1);
    b.ensemble().setReachable(true);
    TwoReplicas.refused(ErrorCode.ACCESS_DENIED, () -> rowCount(user, READ));
    assertThat(findings()).isEmpty();
  }

  @Test
  void aServerThatHasNotNoticedItsLostSessionAppliesANewPolicyAfterASecond() {
    Session user = login("u", "pw");
    b.ensemble().expireSession(Duration.ofMinutes(10));
    a.sql("CREATE ROW POLICY p ON t USING 0 TO u");
    world.run(Duration.ofMillis(1001));
    assertThat(rowCount(user, READ)).isZero();
  }

  @Test
  void aGracePeriodKeepsTheLastGrantsForItsLength() {
    Session user = login("u", "pw");
    b.engine().access().gracePeriod(Duration.ofMinutes(1));
    b.ensemble().setReachable(false);
    world.run(Duration.ofSeconds(50));
    assertThat(rowCount(user, READ)).isEqualTo(1);
    assertThat(findings()).hasSize(1);
    world.run(Duration.ofSeconds(20));
    TwoReplicas.refused(ErrorCode.KEEPER_EXCEPTION, () -> rowCount(user, READ));
  }

  private void configureUsers() {
    Function<Privilege, Rights> only = one -> Rights.of(List.of(Right.of(one)), false);
    List<Entity> users =
        List.of(
            Entity.configured(EntityKind.USER, "reader")
                .withGrants(only.apply(Privilege.SELECT), Map.of()),
            Entity.configured(EntityKind.USER, "admin")
                .withGrants(only.apply(Privilege.ALL), Map.of()));
    b.call(
        TIMEOUT,
        engine -> {
          engine.access().prepare(users).run();
          return engine;
        });
  }

  @Test
  void afterAStartWithoutZooKeeperNobodyReadsPastAPolicy() {
    configureUsers();
    b.sql("CREATE ROW POLICY p ON t USING 0 TO reader");
    b.start();
    b.ensemble().setReachable(false);
    configureUsers();
    share(b);
    b.engine().access().gracePeriod(Duration.ofHours(1));
    Session reader = login("reader", "");
    TwoReplicas.refused(ErrorCode.KEEPER_EXCEPTION, () -> login("u", "pw"));
    for (String query : List.of(READ, "SELECT count() FROM t", "SELECT * FROM merge('^t$')")) {
      TwoReplicas.refused(ErrorCode.KEEPER_EXCEPTION, () -> rowCount(reader, query));
    }
    assertThat(rowCount(reader, "SELECT * FROM system.one")).isEqualTo(1);
    assertThat(rowCount(login("admin", ""), READ)).isEqualTo(1);
    assertThat(findings()).hasSize(1);
    b.ensemble().setReachable(true);
    world.run(Duration.ofSeconds(2));
    assertThat(rowCount(reader, READ)).isZero();
    assertThat(rowCount(login("u", "pw"), READ)).isEqualTo(1);
    assertThat(findings()).isEmpty();
  }
}
