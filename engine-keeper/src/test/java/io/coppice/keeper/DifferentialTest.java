package io.coppice.keeper;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import io.coppice.fixtures.Sweep;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PrimitiveIterator;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The same random requests to the keeper and to ZooKeeper, through ZooKeeper's client. */
@Tag("sweep")
@Timeout(600)
@Tag("extended")
class DifferentialTest {
  static final String TTL_PROPERTY = "zookeeper.extendedTypesEnabled";

  @TempDir Path directory;

  @BeforeEach
  void enableTtl() {
    System.setProperty(TTL_PROPERTY, "true");
  }

  @AfterEach
  void disableTtl() {
    System.clearProperty(TTL_PROPERTY);
  }

  @Test
  void randomRequestsGiveTheSameAnswersStatsAndEvents() throws Exception {
    List<String> wanted =
        List.of(
            "NONODE",
            "NODEEXISTS",
            "BADVERSION",
            "NOTEMPTY",
            "NOAUTH",
            "INVALIDACL",
            "NOCHILDRENFOREPHEMERALS",
            "NOWATCHER",
            "NodeCreated",
            "NodeDeleted",
            "NodeDataChanged",
            "NodeChildrenChanged");
    Set<String> outcomes = new TreeSet<>();
    PrimitiveIterator.OfLong seeds =
        Seeds.until(Seeds.count(Sweep.size(1, 6)), () -> outcomes.containsAll(wanted)).iterator();
    while (seeds.hasNext()) {
      long seed = seeds.nextLong();
      System.out.println("seed " + seed);
      try (EmbeddedZooKeeper zookeeper =
              EmbeddedZooKeeper.start(directory.resolve("zookeeper" + seed));
          Keeper keeper =
              Keeper.start(
                  KeeperSettings.at(directory.resolve("keeper" + seed))
                      .with("ttl_gc_period_ms", 3_600_000)
                      .with("snapshot_distance", 100));
          Driver expected = new Driver(zookeeper.port(), seed);
          Driver found = new Driver(keeper.port(), seed)) {
        for (int step = 0; step < 800; step++) {
          String answer = expected.step();
          assertThat(found.step()).as("seed %d, step %d", seed, step).isEqualTo(answer);
          Pattern.compile("Node[A-Z]\\w+|\\b[A-Z]{6,}\\b")
              .matcher(answer)
              .results()
              .forEach(word -> outcomes.add(word.group()));
        }
      }
    }
    assertThat(outcomes).containsAll(wanted);
  }

  /**
   * Two sessions with one server. Zxids and session ids are numbered in the order in which they
   * appear.
   */
  private static final class Driver implements AutoCloseable {
    private final int port;
    private final Random random;
    private final ZooKeeper[] clients = new ZooKeeper[2];
    private final List<List<WatchedEvent>> events =
        List.of(new CopyOnWriteArrayList<>(), new CopyOnWriteArrayList<>());
    private final Watcher[] watchers = {watcher(0), watcher(1)};
    private final Map<Long, Integer> numbers = new HashMap<>(Map.of(0L, 0));
    private final List<String> made = new ArrayList<>(List.of("/t"));

    Driver(int port, long seed) throws Exception {
      this.port = port;
      random = new Random(seed);
      clients[0] = Await.client(port);
      clients[0].addAuthInfo("digest", "alice:secret".getBytes(UTF_8));
      clients[0].create("/t", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      clients[1] = Await.client(port);
    }

    private Watcher watcher(int client) {
      return event -> {
        if (event.getType() != Watcher.Event.EventType.None) {
          events.get(client).add(event);
        }
      };
    }

    String step() throws Exception {
      int who = random.nextInt(2);
      boolean closing = who == 1 && random.nextInt(150) == 0;
      String path = path();
      int kind = random.nextInt(24);
      String answer;
      try {
        answer =
            closing
                ? reopen()
                : String.valueOf(
                    request(kind, clients[who], path, random.nextBoolean() ? watchers[who] : null));
      } catch (KeeperException e) {
        answer = e.code() + (e.getResults() == null ? "" : " " + results(e.getResults()));
      }
      for (int i = 0; i < clients.length; i++) {
        CountDownLatch delivered = new CountDownLatch(1);
        clients[i].exists(
            "/zookeeper", false, (code, at, context, stat) -> delivered.countDown(), null);
        delivered.await();
        Stream<String> told =
            events.get(i).stream()
                .map(
                    event ->
                        event.getType() + " " + event.getPath() + " " + number(event.getZxid()));
        // ZooKeeper deletes the ephemeral znodes of a session in hash order.
        answer += " " + (closing ? told.sorted() : told).toList();
        events.get(i).clear();
      }
      return "request " + kind + " of client " + who + " on " + path + ": " + answer;
    }

    private String reopen() throws Exception {
      clients[1].close();
      clients[1] = Await.client(port);
      return "reopened";
    }

    private String path() {
      String known = made.get(random.nextInt(made.size()));
      return random.nextInt(3) > 0 ? known : known + "/" + (char) ('a' + random.nextInt(3));
    }

    @SuppressWarnings("ReferenceEquality")
    private Object request(int kind, ZooKeeper client, String path, Watcher watcher)
        throws Exception {
      Stat stat = new Stat();
      return switch (kind) {
        case 0, 1, 2, 3 -> {
          CreateMode mode = mode();
          yield remember(
                  client.create(
                      path + (random.nextBoolean() ? "" : "/é"),
                      data(),
                      acl(),
                      mode,
                      stat,
                      mode.isTTL() ? 10_000_000 : -1))
              + text(stat);
        }
        case 4, 5 -> {
          client.delete(path.equals("/t") ? "/zookeeper" : path, version());
          made.remove(path);
          yield "deleted";
        }
        case 6, 7 -> text(client.setData(path, data(), version()));
        case 8 -> text(client.setACL(path.equals("/t") ? "/t/a" : path, acl(), version()));
        case 9 -> client.getACL(path, stat) + text(stat);
        case 10, 11 -> text(client.exists(path, watcher));
        case 12, 13 -> Arrays.toString(client.getData(path, watcher, stat)) + text(stat);
        case 14, 15 -> new TreeSet<>(client.getChildren(path, watcher, stat)) + text(stat);
        case 16 ->
            client.getAllChildrenNumber(path) + " " + new TreeSet<>(client.getEphemerals(path));
        case 17 -> {
          client.addWatch(
              path,
              watchers[client == clients[0] ? 0 : 1],
              AddWatchMode.values()[random.nextInt(2)]);
          yield "watching";
        }
        case 18 -> {
          client.removeAllWatches(
              path,
              Watcher.WatcherType.values()[random.nextInt(Watcher.WatcherType.values().length)],
              false);
          yield "removed";
        }
        case 19 ->
            results(
                client.multi(
                    List.of(Op.getData(path), Op.getChildren(path()), Op.getData(path()))));
        case 20 ->
            client.whoAmI().stream()
                .map(each -> each.getAuthScheme() + each.getUser())
                .sorted()
                .toList();
        default ->
            results(
                client.multi(
                    Stream.generate(this::operation).limit(1 + random.nextInt(3)).toList()));
      };
    }

    private Op operation() {
      String path = path();
      CreateMode mode = mode();
      return switch (random.nextInt(4)) {
        case 0 ->
            mode.isTTL()
                ? Op.create(path + "/m", data(), acl(), mode, 10_000_000)
                : Op.create(path + "/m", data(), acl(), mode);
        case 1 -> Op.setData(path, data(), version());
        case 2 -> Op.delete(path.equals("/t") ? "/t/b" : path, version());
        default -> Op.check(path, version());
      };
    }

    private String remember(String path) {
      if (made.size() > 12) {
        made.remove(1 + random.nextInt(12));
      }
      made.add(path);
      return path;
    }

    private CreateMode mode() {
      return CreateMode.values()[random.nextInt(CreateMode.values().length)];
    }

    private byte[] data() {
      return random.nextInt(5) == 0 ? null : "x".repeat(random.nextInt(4)).getBytes(UTF_8);
    }

    private int version() {
      return random.nextInt(3) > 0 ? -1 : random.nextInt(2);
    }

    private List<ACL> acl() {
      Id[] ids = {
        ZooDefs.Ids.ANYONE_ID_UNSAFE,
        ZooDefs.Ids.AUTH_IDS,
        new Id("ip", "127.0.0.0/8"),
        new Id("ip", "10.0.0.1"),
        new Id("digest", "bob:hash"),
        new Id("digest", "malformed"),
        new Id("unknown", "x")
      };
      return random.nextInt(3) > 0
          ? ZooDefs.Ids.OPEN_ACL_UNSAFE
          : Stream.generate(() -> new ACL(random.nextInt(32), ids[random.nextInt(ids.length)]))
              .limit(1 + random.nextInt(2))
              .collect(Collectors.toList());
    }

    private List<String> results(List<OpResult> results) {
      List<String> texts = new ArrayList<>();
      for (OpResult result : results) {
        texts.add(
            result.getType()
                + " "
                + (result instanceof OpResult.CreateResult created
                    ? remember(created.getPath()) + text(created.getStat())
                    : result instanceof OpResult.SetDataResult set
                        ? text(set.getStat())
                        : result instanceof OpResult.GetDataResult got
                            ? Arrays.toString(got.getData()) + text(got.getStat())
                            : result instanceof OpResult.GetChildrenResult listed
                                ? new TreeSet<>(listed.getChildren())
                                : result instanceof OpResult.ErrorResult error
                                    ? error.getErr()
                                    : ""));
      }
      return texts;
    }

    private int number(long value) {
      return numbers.computeIfAbsent(value, any -> numbers.size());
    }

    private String text(Stat stat) {
      return stat == null
          ? " no stat"
          : " "
              + List.of(
                  number(stat.getCzxid()),
                  number(stat.getMzxid()),
                  number(stat.getPzxid()),
                  number(stat.getEphemeralOwner()),
                  stat.getVersion(),
                  stat.getCversion(),
                  stat.getAversion(),
                  stat.getDataLength(),
                  stat.getNumChildren(),
                  stat.getCtime() > 0,
                  stat.getCzxid() != stat.getMzxid() || stat.getCtime() == stat.getMtime());
    }

    @Override
    public void close() throws InterruptedException {
      for (ZooKeeper client : clients) {
        client.close();
      }
    }
  }
}
