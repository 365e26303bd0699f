package io.coppice.keeper;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.coordination.Ensemble;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.zookeeper.KeeperFeature;
import io.coppice.coordination.zookeeper.ZooKeeperEnsemble;
import io.coppice.coordination.zookeeper.ZooKeeperSettings;
import io.coppice.keeper.state.Identity;
import io.coppice.keeper.state.Tree;
import io.coppice.keeper.wire.OpCode;
import io.coppice.keeper.wire.PacketReader;
import io.coppice.keeper.wire.PacketWriter;
import io.coppice.keeper.wire.Status;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryOneTime;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One keeper and real clients. */
@Timeout(180)
@ExtendWith(QuietLog.class)
class KeeperTest {
  private static final List<ACL> OPEN = ZooDefs.Ids.OPEN_ACL_UNSAFE;

  @TempDir Path directory;

  private KeeperSettings settings() {
    return KeeperSettings.at(directory.resolve("keeper"));
  }

  @Test
  void ourClientWorksWithItAndFindsItsDataAfterARestart() {
    try (Keeper keeper = Keeper.start(settings());
        ZooKeeperEnsemble ensemble = keeper.connect()) {
      ensemble
          .session()
          .multi(List.of(Op.create("/a", "kept"), Op.create(Op.Kind.CREATE_EPHEMERAL, "/e", "")));
      assertThat(ensemble.keeperFeatures())
          .containsExactly(
              KeeperFeature.FILTERED_LIST,
              KeeperFeature.CHECK_NOT_EXISTS,
              KeeperFeature.CREATE_IF_NOT_EXISTS);
      assertThat(keeper.address().getAddress().isLoopbackAddress()).isTrue();
    }
    Keeper keeper = Keeper.start(settings());
    try (keeper;
        Ensemble ensemble = keeper.connect()) {
      assertThat(ensemble.session().children("/")).containsExactly("a", "zookeeper");
      assertThat(ensemble.session().get("/a").orElseThrow().text()).isEqualTo("kept");
    }
    assertThat(keeper.stopped()).isCompletedWithValue(Optional.empty());
  }

  @Test
  void ourClientChecksAbsenceWithoutTouchingTheParent() {
    try (Keeper keeper = Keeper.start(settings());
        Ensemble ensemble = keeper.connect()) {
      ensemble.session().multi(List.of(Op.create("/a", "")));
      Op next = Op.create(Op.Kind.CREATE_SEQUENTIAL, "/a/n-", "");
      assertThat(
              ensemble
                  .session()
                  .pipeline(
                      List.of(
                          List.of(next, Op.checkAbsent("/b"), Op.checkAbsent("/a")),
                          List.of(next, Op.checkAbsent("/missing/b")),
                          List.of(
                              Op.checkAbsent("/a/b"),
                              Op.set("/a", "x"),
                              next,
                              Op.check("/a", 1),
                              Op.delete("/a/n-0000000000")))))
          .containsExactly(
              new MultiResult.Refused(2, MultiResult.Reason.NODE_EXISTS),
              new MultiResult.Refused(1, MultiResult.Reason.NO_NODE),
              new MultiResult.Committed(
                  List.of("/a/b", "/a", "/a/n-0000000000", "/a", "/a/n-0000000000")));
    }
  }

  @Test
  void curatorsRecipesWork() throws Exception {
    try (Keeper keeper = Keeper.start(settings());
        CuratorFramework first = curator(keeper);
        CuratorFramework second = curator(keeper);
        CuratorCache cache = CuratorCache.build(second, "/cached");
        LeaderLatch follower = new LeaderLatch(second, "/latch")) {
      InterProcessMutex lock = new InterProcessMutex(first, "/locks/a");
      lock.acquire();
      InterProcessMutex rival = new InterProcessMutex(second, "/locks/a");
      assertThat(rival.acquire(0, TimeUnit.SECONDS)).isFalse();
      lock.release();
      rival.acquire();

      try (LeaderLatch leader = new LeaderLatch(first, "/latch")) {
        leader.start();
        leader.await();
        follower.start();
        assertThat(follower.hasLeadership()).isFalse();
      }
      follower.await();

      cache.start();
      first.create().creatingParentContainersIfNeeded().forPath("/cached/a/b", new byte[] {1});
      Await.until("the cache has the znode", () -> cache.get("/cached/a/b").isPresent());
    }
  }

  private static CuratorFramework curator(Keeper keeper) {
    CuratorFramework curator =
        CuratorFrameworkFactory.newClient("127.0.0.1:" + keeper.port(), new RetryOneTime(10));
    curator.start();
    return curator;
  }

  @Test
  @Tag("extended")
  void theLeaderEndsSilentSessionsEmptyContainersAndZnodesPastTheirTime() throws Exception {
    try (Keeper keeper =
            Keeper.start(
                settings().with("ttl_gc_period_ms", 100).with("min_session_timeout_ms", 500));
        ZooKeeper client = Await.client(keeper.port());
        RawClient silent = new RawClient(keeper.port())) {
      silent.send(Requests.handshake(0, 500, 0, new byte[16]));
      PacketReader handshake = silent.receive();
      handshake.skip(8);
      client.create("/unused", null, OPEN, CreateMode.CONTAINER);
      client.create("/used", null, OPEN, CreateMode.CONTAINER);
      client.delete(client.create("/used/child", null, OPEN, CreateMode.PERSISTENT), -1);
      client.create("/brief", null, OPEN, CreateMode.PERSISTENT_WITH_TTL, null, 1);
      client.create("/lasting", null, OPEN, CreateMode.PERSISTENT_WITH_TTL, null, 3_600_000);
      Await.until(
          "two znodes are gone",
          () -> client.getChildren("/", false).equals(List.of("lasting", "unused", "zookeeper")));

      silent.awaitClose();
      assertThat(resumedTimeout(keeper, handshake.int64(), handshake.buffer())).isZero();
      assertThat(resumedTimeout(keeper, client.getSessionId(), new byte[16]))
          .as("with a wrong password")
          .isZero();
      assertThat(client.exists("/", false)).isNotNull();
    }
  }

  private static int resumedTimeout(Keeper keeper, long session, byte[] password)
      throws IOException {
    try (RawClient client = new RawClient(keeper.port())) {
      client.send(Requests.handshake(0, 5000, session, password));
      PacketReader answer = client.receive();
      answer.skip(4);
      return answer.int32();
    }
  }

  @Test
  void clickHousesOperationsAreAnswered() throws IOException {
    try (Keeper keeper = Keeper.start(settings());
        RawClient client = RawClient.withSession(keeper.port())) {
      for (int i = 0; i < 2; i++) {
        assertThat(
                client
                    .call(
                        OpCode.CREATE_IF_NOT_EXISTS,
                        Requests.create("/p", new byte[] {(byte) i}, 0))
                    .body()
                    .string())
            .isEqualTo("/p");
      }
      assertThat(client.call(OpCode.GET_DATA, Requests.read("/p", false)).body().buffer())
          .containsExactly(0);
      client.call(OpCode.CREATE, Requests.create("/e", null, 1));
      List<List<String>> lists = new ArrayList<>();
      for (int filter = 0; filter < 3; filter++) {
        PacketReader names =
            client.call(OpCode.FILTERED_LIST, Requests.read("/", false).int8(filter)).body();
        lists.add(Stream.generate(names::string).limit(names.count()).toList());
      }
      assertThat(lists)
          .containsExactly(List.of("e", "p", "zookeeper"), List.of("p", "zookeeper"), List.of("e"));
      assertThat(client.call(OpCode.CHECK_NOT_EXISTS, Requests.versioned("/p", -1)).status())
          .isEqualTo(Status.NODE_EXISTS.code());
      assertThat(client.call(OpCode.CHECK_NOT_EXISTS, Requests.versioned("/p", 3)).status())
          .isZero();

      PacketWriter multi =
          Requests.add(new PacketWriter(), OpCode.CHECK_NOT_EXISTS, Requests.versioned("/q/r", -1));
      PacketReader results =
          client
              .call(
                  OpCode.MULTI,
                  Requests.end(
                      Requests.add(
                          multi, OpCode.CREATE_IF_NOT_EXISTS, Requests.create("/p", null, 0))))
              .body();
      PacketWriter expected =
          new PacketWriter()
              .int32(501)
              .bool(false)
              .int32(0)
              .int32(502)
              .bool(false)
              .int32(0)
              .string("/p");
      assertThat(results.rest()).isEqualTo(Requests.end(expected).toByteArray());
      assertThat(client.call(503, Requests.versioned("/p", 10)).status())
          .as("removeRecursive")
          .isEqualTo(Status.UNIMPLEMENTED.code());
    }
  }

  /** With ZooKeeper, a packet over 1 MB ends the connection and the client repeats it for ever. */
  @Test
  void aRequestThatIsTooLargeIsRefusedAndTheSessionGoesOn() throws Exception {
    try (Keeper keeper = Keeper.start(settings());
        ZooKeeper client = Await.client(keeper.port())) {
      client.create("/e", new byte[1_000_000], OPEN, CreateMode.EPHEMERAL);
      assertThatThrownBy(() -> client.setData("/e", new byte[5_000_000], -1))
          .isInstanceOf(KeeperException.BadArgumentsException.class);
      assertThat(client.getData("/e", false, null)).hasSize(1_000_000);

      String path = "";
      for (int depth = 0; depth < Tree.MOST_DEPTH; depth++) {
        path = client.create(path + "/d", null, OPEN, CreateMode.PERSISTENT);
      }
      String tooDeep = path + "/d";
      assertThatThrownBy(() -> client.create(tooDeep, null, OPEN, CreateMode.PERSISTENT))
          .isInstanceOf(KeeperException.BadArgumentsException.class);
    }
  }

  @Test
  void aFullKeeperRefusesToGrowButStillReadsAndDeletes() throws Exception {
    try (Keeper keeper = Keeper.start(settings().with("max_memory_usage_soft_limit", 100_000));
        ZooKeeper client = Await.client(keeper.port())) {
      client.create("/large", new byte[100_000], OPEN, CreateMode.PERSISTENT);
      assertThatThrownBy(() -> client.create("/more", null, OPEN, CreateMode.PERSISTENT))
          .isInstanceOf(KeeperException.QuotaExceededException.class);
      assertThatThrownBy(() -> client.setData("/large", new byte[100_001], -1))
          .isInstanceOf(KeeperException.QuotaExceededException.class);
      client.setData("/large", new byte[100_000], -1);
      client.delete("/large", 1);
      assertThat(client.create("/more", null, OPEN, CreateMode.PERSISTENT)).isEqualTo("/more");
    }
  }

  @Test
  void connectionsBeyondTheLimitAreClosed() throws Exception {
    try (Keeper keeper = Keeper.start(settings().with("max_connections", 1));
        RawClient first = RawClient.withSession(keeper.port());
        RawClient second = new RawClient(keeper.port())) {
      assertThat(second.awaitClose()).isZero();
      assertThat(first.call(OpCode.EXISTS, Requests.read("/", false)).status()).isZero();
    }
  }

  @Test
  void aClientThatDoesNotReadHoldsUpNobodyAndLosesNothing() throws Exception {
    int reads = 200;
    try (Keeper keeper = Keeper.start(settings());
        RawClient slow = RawClient.withSession(keeper.port());
        RawClient other = RawClient.withSession(keeper.port())) {
      slow.call(OpCode.CREATE, Requests.create("/large", new byte[1_000_000], 0));
      for (int xid = 1; xid <= reads; xid++) {
        slow.send(Requests.packet(xid, OpCode.GET_DATA, Requests.read("/large", false)));
      }
      assertThat(other.call(OpCode.CREATE, Requests.create("/other", null, 0)).status()).isZero();
      assertThat(Long.parseLong(RawClient.figure(keeper.port(), "zk_requests_answered")))
          .isLessThan(reads / 2);
      for (int xid = 1; xid <= reads; xid++) {
        assertThat(slow.receive().int32()).isEqualTo(xid);
      }
    }
  }

  @Test
  void theSuperUserPassesEveryAclAndAnUnknownSchemeEndsTheConnection() throws Exception {
    try (Keeper keeper =
            Keeper.start(
                settings().with("superdigest", Identity.ofDigest("root:pw".getBytes(UTF_8)).id()));
        ZooKeeper client = Await.client(keeper.port());
        RawClient raw = RawClient.withSession(keeper.port())) {
      client.create("/locked", null, ZooDefs.Ids.READ_ACL_UNSAFE, CreateMode.PERSISTENT);
      assertThatThrownBy(() -> client.setData("/locked", null, -1))
          .isInstanceOf(KeeperException.NoAuthException.class);
      client.addAuthInfo("digest", "root:pw".getBytes(UTF_8));
      assertThat(client.setData("/locked", null, -1).getVersion()).isEqualTo(1);
      assertThat(
              raw.call(OpCode.AUTH, new PacketWriter().int32(0).string("kerberos").string("x"))
                  .status())
          .isEqualTo(Status.AUTH_FAILED.code());
      assertThat(raw.awaitClose()).isZero();
    }
  }

  @Test
  void fourLetterWordsAndMetricsDescribeIt() throws Exception {
    try (Keeper keeper = Keeper.start(settings().with("prometheus_port", 0));
        RawClient client = RawClient.withSession(keeper.port())) {
      int port = keeper.port();
      String digest = RawClient.figure(port, "zk_digest");
      client.call(OpCode.CREATE, Requests.create("/a", null, 1));
      for (int i = 0; i < 3; i++) {
        client.call(OpCode.GET_DATA, Requests.read("/a", true));
      }
      assertThat(RawClient.word(port, "ruok")).isEqualTo("imok");
      assertThat(RawClient.word(port, "srvr"))
          .contains("\nMode: standalone\n", "\nNode count: 5\n");
      assertThat(RawClient.word(port, "stat")).contains("Clients:\n /127.0.0.1");
      assertThat(RawClient.word(port, "mntr"))
          .contains("zk_watch_count\t1\n", "zk_ephemerals_count\t1\n");
      assertThat(RawClient.figure(port, "zk_digest")).matches("\\d+").isNotEqualTo(digest);
      assertThat(RawClient.word(port, "wchp")).startsWith("wchp is not supported");
      try (InputStream page =
          URI.create(
                  "http://127.0.0.1:"
                      + keeper.metricsAddress().orElseThrow().getPort()
                      + "/metrics")
              .toURL()
              .openStream()) {
        assertThat(new String(page.readAllBytes(), UTF_8))
            .contains(
                "\ncoppice_keeper_znode_count 5\n",
                "# TYPE coppice_keeper_packets_sent_total counter\n");
      }
    }
  }

  @Test
  @Tag("extended")
  void clientsConnectWithTls() throws Exception {
    Path store = Ensembles.keyStore(directory);
    Path trusted = directory.resolve("trusted.p12");
    KeyStore certificates = KeyStore.getInstance("PKCS12");
    certificates.load(null, null);
    certificates.setCertificateEntry(
        "keeper",
        KeyStore.getInstance(store.toFile(), "password".toCharArray()).getCertificate("mykey"));
    try (OutputStream out = Files.newOutputStream(trusted)) {
      certificates.store(out, "password".toCharArray());
    }
    try (Keeper keeper =
            Keeper.start(
                settings()
                    .with("tcp_port_secure", 0)
                    .with("key_store", store)
                    .with("key_store_password", "password"));
        Ensemble ensemble =
            ZooKeeperEnsemble.of(
                ZooKeeperSettings.of("127.0.0.1:" + keeper.secureAddress().orElseThrow().getPort())
                    .withConnectionTimeout(Duration.ofSeconds(90))
                    .withTls(
                        new ZooKeeperSettings.Tls(
                            Optional.of(new ZooKeeperSettings.Store(trusted, "password")),
                            Optional.empty())))) {
      ensemble.session().multi(List.of(Op.create("/a", "x".repeat(100_000))));
      assertThat(ensemble.session().get("/a").orElseThrow().data()).hasSize(100_000);
      assertThatThrownBy(
              () -> RawClient.withSession(keeper.secureAddress().orElseThrow().getPort()))
          .isInstanceOf(IOException.class);
    }
  }

  /** The codes of a failed multi's operations. */
  private static List<Integer> codes(RawClient.Answer answer) {
    assertThat(answer.status()).isZero();
    List<Integer> codes = new ArrayList<>();
    PacketReader results = answer.body();
    while (results.int32() == OpCode.ERROR && !results.bool()) {
      codes.add(results.int32());
      assertThat(results.int32()).isEqualTo(codes.get(codes.size() - 1));
    }
    return codes;
  }

  /** Regression: ClickHouse died of QUOTA_EXCEEDED, a code that it does not know. */
  @ParameterizedTest
  @ValueSource(strings = {"", "/keeper/feature_flags", "/root/keeper/api_version"})
  void aFullKeeperGivesClickHouseACodeThatItKnows(String asked) throws Exception {
    try (Keeper keeper = Keeper.start(settings().with("max_memory_usage_soft_limit", 100_000));
        RawClient client = new RawClient(keeper.port())) {
      byte[] handshake = Requests.handshake(0, 100_000, 0, new byte[16]);
      client.send(Arrays.copyOf(handshake, handshake.length + (asked.isEmpty() ? 0 : 1)));
      client.receive();
      client.call(OpCode.CREATE, Requests.create("/large", new byte[100_000], 0));
      if (!asked.isEmpty()) {
        assertThat(client.call(OpCode.CREATE, Requests.create("/more", null, 0)).status())
            .isEqualTo(-125);
        client.call(OpCode.GET_DATA, Requests.read(asked, false));
      }
      assertThat(client.call(OpCode.CREATE, Requests.create("/more", null, 0)).status())
          .isEqualTo(-8);
      PacketWriter multi = new PacketWriter();
      Requests.add(multi, OpCode.CHECK, Requests.versioned("/large", -1));
      Requests.add(multi, OpCode.SET_DATA, Requests.set("/large", new byte[100_001], -1));
      Requests.add(multi, OpCode.DELETE, Requests.versioned("/large", -1));
      assertThat(codes(client.call(OpCode.MULTI, Requests.end(multi)))).containsExactly(0, -8, -2);
    }
  }

  @Test
  void aMultiThatIsTooLargeGetsAResultForEachOperation() throws Exception {
    try (Keeper keeper = Keeper.start(settings().with("max_request_size", 4096));
        RawClient client = RawClient.withSession(keeper.port())) {
      PacketWriter multi = new PacketWriter();
      Requests.add(multi, OpCode.CREATE_TTL, Requests.create("/a", null, 5).int64(1000));
      Requests.add(multi, OpCode.CHECK_NOT_EXISTS, Requests.versioned("/b", -1));
      Requests.add(multi, OpCode.CREATE, Requests.create("/b", new byte[300_000], 0));
      Requests.add(multi, OpCode.SET_DATA, Requests.set("/b", new byte[10], -1));
      byte[] unfinished = multi.toByteArray();
      assertThat(codes(client.call(OpCode.MULTI, Requests.end(multi))))
          .containsExactly(0, 0, -8, -2);
      for (int cut = 0; cut < 40; cut++) {
        PacketWriter malformed =
            new PacketWriter().raw(Arrays.copyOf(unfinished, unfinished.length - cut));
        assertThat(client.call(OpCode.MULTI, malformed).status()).isEqualTo(-8);
      }
      assertThat(client.call(OpCode.EXISTS, Requests.read("/a", false)).status())
          .isEqualTo(Status.NO_NODE.code());
    }
  }

  private static Ensemble secureClient(
      Keeper keeper, Path trusted, Optional<Path> own, Duration timeout) {
    return ZooKeeperEnsemble.of(
        keeper
            .clientSettings()
            .withConnectionTimeout(timeout)
            .withTls(
                new ZooKeeperSettings.Tls(
                    Optional.of(new ZooKeeperSettings.Store(trusted, "password")),
                    own.map(file -> new ZooKeeperSettings.Store(file, "password")))));
  }

  /** Regression: no certificate was asked for, and a store with a key could not be trusted. */
  @Test
  @Tag("extended")
  void theSecurePortCanRequireATrustedCertificate() throws Exception {
    Path store = Ensembles.keyStore(directory);
    Path foreign = Ensembles.keyStore(Files.createDirectory(directory.resolve("foreign")));
    KeeperSettings settings =
        KeeperSettings.NONE
            .with("path", directory.resolve("keeper"))
            .with("key_store", store)
            .with("key_store_password", "password")
            .with("require_client_certificate", true);
    assertThatThrownBy(() -> Keeper.start(settings)).hasMessageContaining("tcp_port_secure");
    try (Keeper keeper = Keeper.start(settings.with("tcp_port_secure", 0))) {
      try (Ensemble ensemble =
          secureClient(keeper, store, Optional.of(store), Duration.ofSeconds(90))) {
        assertThat(ensemble.session().children("/")).containsExactly("zookeeper");
      }
      for (Optional<Path> own : List.of(Optional.<Path>empty(), Optional.of(foreign))) {
        try (Ensemble ensemble = secureClient(keeper, store, own, Duration.ofSeconds(2))) {
          assertThatThrownBy(ensemble::session).hasMessageContaining("client certificate");
        }
      }
    }
  }

  @Test
  @Tag("extended")
  void aStoreThatCannotBeUsedIsRefusedWithItsNameAndTheCause() throws Exception {
    Path store = Ensembles.keyStore(directory);
    Path empty = Files.writeString(directory.resolve("empty.pem"), "");
    Map.of(
            new ZooKeeperSettings.Store(store, "not-it"), "password was incorrect",
            new ZooKeeperSettings.Store(directory.resolve("none.p12"), ""), "No such file",
            new ZooKeeperSettings.Store(directory.resolve("keys.txt"), ""), "keys.txt",
            new ZooKeeperSettings.Store(empty, ""), "certificate")
        .forEach(
            (bad, cause) -> {
              for (ZooKeeperSettings.Tls tls :
                  List.of(
                      new ZooKeeperSettings.Tls(Optional.of(bad), Optional.empty()),
                      new ZooKeeperSettings.Tls(Optional.empty(), Optional.of(bad)))) {
                assertThatThrownBy(
                        () ->
                            ZooKeeperEnsemble.of(ZooKeeperSettings.of("127.0.0.1:1").withTls(tls)))
                    .hasMessageContaining(bad.file().toString())
                    .hasMessageContaining(
                        bad.file().equals(empty) && tls.own().isPresent() ? "key" : cause)
                    .hasMessageNotContaining("not-it");
              }
            });
  }
}
