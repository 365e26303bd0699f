package io.coppice.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.seed.Seeds;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import io.coppice.coordination.zookeeper.KeeperFeature;
import io.coppice.coordination.zookeeper.ZooKeeperEnsemble;
import io.coppice.coordination.zookeeper.ZooKeeperSettings;
import io.coppice.fixtures.peer.SocketProxy;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.zookeeper.server.NettyServerCnxnFactory;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A real server; each test works below a root of its own. */
@Tag("zookeeper")
class ZooKeeperEnsembleTest extends CoordinatorContract {
  private static final long SEED = Seeds.seed();
  private static EmbeddedZooKeeper server;
  private static ZooKeeperEnsemble whole;

  private final String root =
      ((MultiResult.Committed)
              whole.session().multi(List.of(Op.create(Op.Kind.CREATE_SEQUENTIAL, "/t", ""))))
          .paths()
          .get(0);
  private final ZooKeeperSettings settings = server.settings().withRoot(root);

  @BeforeAll
  static void start(@TempDir Path directory) {
    server = EmbeddedZooKeeper.start(directory);
    whole = server.connect();
  }

  @AfterAll
  static void stop() {
    whole.close();
    server.close();
  }

  @Override
  Ensemble connect() {
    return ZooKeeperEnsemble.of(settings);
  }

  @Override
  void expire() {
    server.expire(session.sessionId());
  }

  @Test
  @Tag("slow")
  void randomTransactionsDoTheSameHereAndInTheSimulation() {
    SimKeeper keeper = new SimKeeper(TimeSource.system());
    List<String> real = story(this::connect);
    List<String> simulated = story(keeper::connect);
    for (int i = 0; i < real.size(); i++) {
      assertThat(simulated.get(i)).as("line %d", i).isEqualTo(real.get(i));
    }
    assertThat(String.join("\n", real))
        .contains("NO_NODE", "NODE_EXISTS", "BAD_VERSION", "NOT_EMPTY", "NO_CHILDREN", "fired [/");
  }

  /** All that a client sees of 3000 transactions in five sessions: answers, nodes and watches. */
  private static List<String> story(Supplier<Ensemble> connect) {
    SplittableRandom random = new SplittableRandom(SEED);
    List<String> seen = new ArrayList<>();
    for (int life = 0; life < 5; life++) {
      try (Ensemble process = connect.get()) {
        Coordinator session = process.session();
        List<String> fired = new CopyOnWriteArrayList<>();
        String top = "/" + life / 2;
        session.multi(List.of(Op.create(top, "")));
        for (int step = 0; step < 150; step++) {
          List<Read> reads =
              Stream.generate(
                      () -> new Read(path(top, random), random.nextBoolean(), Optional.empty()))
                  .limit(8)
                  .map(
                      read ->
                          random.nextInt(3) == 0
                              ? read.watched(() -> fired.add(read.path() + read.ofChildren()))
                              : read)
                  .toList();
          session
              .read(reads)
              .forEach(node -> seen.add(node.map(ZooKeeperEnsembleTest::describe).orElse("none")));
          List<List<Op>> sent =
              Stream.generate(
                      () ->
                          Stream.generate(() -> op(top, random))
                              .limit(random.nextInt(1, 4))
                              .toList())
                  .limit(4)
                  .toList();
          List<MultiResult> results = session.pipeline(sent);
          seen.add(sent + " " + results);
          for (MultiResult result : results) { // or sequential nodes would soon keep all from going
            if (result instanceof MultiResult.Committed committed) {
              session.multi(
                  committed.paths().stream()
                      .filter(path -> path.contains("000"))
                      .map(Op::delete)
                      .toList());
            }
          }
          session.sync();
          seen.add("fired " + fired.stream().sorted().toList());
          fired.clear();
        }
      }
    }
    return seen;
  }

  private static String path(String top, SplittableRandom random) {
    return top
        + random
            .ints(random.nextInt(1, 3), 0, 2)
            .mapToObj(i -> "/" + (char) ('a' + i))
            .collect(Collectors.joining());
  }

  private static Op op(String top, SplittableRandom random) {
    Op.Kind kind = Op.Kind.values()[random.nextInt(Op.Kind.values().length)];
    return new Op(
        kind,
        path(top, random),
        new byte[random.nextInt(4)],
        random.nextBoolean() ? Op.ANY : random.nextInt(3));
  }

  private static String describe(Znode node) {
    return List.of(
            node.data().length,
            node.children(),
            node.version(),
            node.childrenVersion(),
            node.childCount(),
            node.ephemeralOwner() != 0,
            Long.compare(node.createdZxid(), node.modifiedZxid()),
            Long.compare(node.modifiedZxid(), node.childrenZxid()))
        .toString();
  }

  @Test
  @Tag("slow")
  void silenceIsUnknownNothingIsSentTwiceAndTheOldSessionIsClosedWhenItCanBe() throws Exception {
    for (SocketProxy.Mode mode :
        List.of(SocketProxy.Mode.CUT_AT_REPLY, SocketProxy.Mode.SWALLOW_REQUESTS)) {
      try (SocketProxy proxy = new SocketProxy(server.port());
          Ensemble behind =
              ZooKeeperEnsemble.of(
                  ZooKeeperSettings.of(proxy.address() + root)
                      .withSessionTimeout(Duration.ofMinutes(10))
                      .withOperationTimeout(Duration.ofSeconds(3)))) {
        Coordinator first = behind.session();
        assertThat(first.multi(List.of(Op.create(Op.Kind.CREATE_EPHEMERAL, "/alive", ""))))
            .isInstanceOf(MultiResult.Committed.class);
        proxy.set(mode);
        assertThat(first.multi(List.of(Op.create(Op.Kind.CREATE_SEQUENTIAL, "/n", ""))))
            .isInstanceOf(MultiResult.Unknown.class);
        assertThat(first.ended()).isTrue();
        assertThat(session.get("/alive")).isPresent();
        proxy.reset();
        awaitGone(session, "/alive"); // the session's timeout is longer than the test's
        assertThat(behind.session().children("/")).containsExactly("n0000000001");
      }
    }
  }

  @Test
  void nodesOfAnIdentityAreClosedToOthers() {
    ZooKeeperSettings secret = settings.withIdentity("ann:sesame");
    try (Ensemble ann = ZooKeeperEnsemble.of(secret)) {
      ann.session().multi(List.of(Op.create("/hers", "text")));
      assertThat(ann.session().get("/hers").orElseThrow().text()).isEqualTo("text");
    }
    assertThat(session.multi(List.of(Op.set("/hers", ""))))
        .isEqualTo(new MultiResult.Refused(0, MultiResult.Reason.NO_AUTH));
    assertThatThrownBy(() -> session.read(List.of(Read.data("/"), Read.data("/hers"))))
        .hasMessageContainingAll("/hers", "NO_AUTH");
    assertThat(session.ended()).isFalse();
    assertThat(secret.toString()).doesNotContain("sesame");
  }

  @Test
  void pathsAreBelowTheRootWhichMustExist() {
    commit(Op.create("/a", ""));
    assertThat(whole.session().children(root)).containsExactly("a");
    try (Ensemble astray = ZooKeeperEnsemble.of(settings.withRoot("/nowhere"))) {
      assertThatThrownBy(astray::session).hasMessageContaining("/nowhere does not exist");
    }
    assertThatThrownBy(() -> ZooKeeperSettings.of("host:port"))
        .hasMessageContaining("expected host:port");
  }

  @Test
  void aRequestOfExactlyTheLimitIsTaken() {
    Coordinator top = whole.session();
    int room = top.requestLimitBytes() - Op.create(root + "/a", "").sizeBytes();
    top.multi(List.of(Op.create(root + "/a", new byte[room])));
    assertThat(session.get("/a").orElseThrow().data()).hasSize(room);
  }

  @Test
  void keeperIsKnownByItsNodes() {
    assertThat(whole.keeperFeatures()).isEmpty();
    whole
        .session()
        .multi(
            List.of(
                Op.create("/keeper", ""),
                Op.create("/keeper/api_version", "2"),
                Op.create("/keeper/feature_flags", new byte[] {0x60})));
    try (ZooKeeperEnsemble keeper = ZooKeeperEnsemble.of(settings)) {
      assertThat(keeper.keeperFeatures())
          .containsExactly(KeeperFeature.MULTI_READ, KeeperFeature.CHECK_NOT_EXISTS);
      assertThat(keeper.session().read(List.of(Read.data("/"), Read.data("/a"))))
          .map(Optional::isPresent)
          .containsExactly(true, false);
    } finally {
      whole
          .session()
          .multi(
              List.of(
                  Op.delete("/keeper/api_version"),
                  Op.delete("/keeper/feature_flags"),
                  Op.delete("/keeper")));
    }
  }

  @Test
  @Tag("extended")
  void tlsConnectsToATrustedServerAndToNoOther(@TempDir Path directory) throws Exception {
    Path keys = directory.resolve("keys.p12");
    List<String> keytool =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-keystore",
                keys.toString()));
    keytool.addAll(
        List.of(
            "-genkeypair -keyalg EC -dname CN=localhost -ext SAN=dns:localhost,ip:127.0.0.1 -storepass sesame"
                .split(" ")));
    assertThat(new ProcessBuilder(keytool).start().waitFor()).isZero();
    KeyStore both = KeyStore.getInstance(keys.toFile(), "sesame".toCharArray());
    both.setCertificateEntry("trusted", both.getCertificate("mykey"));
    try (OutputStream out = Files.newOutputStream(keys)) {
      both.store(out, "sesame".toCharArray());
    }
    Map<String, String> properties = new HashMap<>();
    for (String store : List.of("zookeeper.ssl.keyStore", "zookeeper.ssl.trustStore")) {
      properties.put(store + ".location", keys.toString());
      properties.put(store + ".password", "sesame");
    }
    // The server reads its keys from system properties, once; clients must not find them there.
    properties.forEach(System::setProperty);
    System.setProperty(
        "zookeeper.authProvider.x509",
        "org.apache.zookeeper.server.auth.X509AuthenticationProvider");
    org.apache.zookeeper.server.auth.ProviderRegistry.initialize();
    properties.keySet().forEach(System::clearProperty);
    System.setProperty("zookeeper.serverCnxnFactory", NettyServerCnxnFactory.class.getName());
    System.setProperty("zookeeper.ssl.authProvider", "x509");
    ServerCnxnFactory secure = ServerCnxnFactory.createFactory();
    try {
      secure.configure(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0, -1, true);
      secure.startup(new ZooKeeperServer(directory.toFile(), directory.toFile(), 2000));
      Optional<ZooKeeperSettings.Store> store =
          Optional.of(new ZooKeeperSettings.Store(keys, "sesame"));
      ZooKeeperSettings plain = ZooKeeperSettings.of("127.0.0.1:" + secure.getLocalPort());
      try (Ensemble trusting =
              ZooKeeperEnsemble.of(
                  plain
                      .withConnectionTimeout(Duration.ofMinutes(1))
                      .withTls(new ZooKeeperSettings.Tls(store, store)));
          Ensemble wary =
              ZooKeeperEnsemble.of(
                  plain
                      .withConnectionTimeout(Duration.ofSeconds(2))
                      .withTls(new ZooKeeperSettings.Tls(Optional.empty(), store)))) {
        assertThat(trusting.session().children("/")).containsExactly("zookeeper");
        assertThatThrownBy(wary::session).isInstanceOf(SessionLostException.class);
      }
    } finally {
      secure.shutdown();
      List.of("authProvider.x509", "serverCnxnFactory", "ssl.authProvider")
          .forEach(name -> System.clearProperty("zookeeper." + name));
    }
  }

  @Test
  void theLogTellsOfASessionThatIsLostAndRegained(@TempDir Path directory) {
    List<String> lines = new CopyOnWriteArrayList<>();
    Logger logger = Logger.getLogger("io.coppice.coordination");
    try (EmbeddedZooKeeper own = EmbeddedZooKeeper.start(directory)) {
      Handler capture =
          new Handler() {
            @Override
            public void publish(LogRecord line) {
              if (line.getMessage().contains(own.settings().hosts())) {
                lines.add(line.getLevel() + " " + line.getMessage());
              }
            }

            @Override
            public void flush() {}

            @Override
            public void close() {}
          };
      logger.addHandler(capture);
      try (Ensemble ensemble = own.connect()) {
        Coordinator first = ensemble.session();
        CompletableFuture<Void> ended = new CompletableFuture<>();
        first.read(List.of(Read.data("/").watched(() -> ended.complete(null))));
        own.expire(first.sessionId());
        ended.join();
        ensemble.session();
      } finally {
        logger.removeHandler(capture);
      }
    }
    assertThat(lines)
        .satisfiesExactly(
            line -> assertThat(line).startsWith("WARNING").contains("is lost"),
            line -> assertThat(line).startsWith("INFO").contains("is regained"));
  }
}
