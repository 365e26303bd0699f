package io.coppice.coordination.zookeeper;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Requests;
import io.coppice.coordination.SessionLostException;
import io.coppice.coordination.Znode;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.curator.CuratorZookeeperClient;
import org.apache.curator.ensemble.fixed.FixedEnsembleProvider;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;

/** One session with real servers, over one connection. Thread-safe. */
final class ZooKeeperSession implements Coordinator {
  /*
   * Curator opens and closes the client. Requests go to its handle directly and asynchronously, so
   * that nothing repeats them and many share a round trip. The first silence ends the session for
   * its users; the client then connects again only to close it, which frees its ephemeral nodes
   * sooner than the timeout would. Keeper resumes no session, so there they stay until it times out.
   *
   * Waits are bounded and ignore interrupts: one cancelled statement must neither end the session
   * of all tables nor leave a transaction without its answer.
   */
  private static final System.Logger LOG = System.getLogger(ZooKeeperSession.class.getName());

  /** So many nodes of the largest size still fit an answer. */
  private static final int READS_AT_ONCE = 100;

  /** ZooKeeper's client reports a refused handshake like a server that is down. */
  private static final String TLS_ADVICE =
      "; if one is up, check that the trust store has its certificate, that the certificate names its host, and whether it requires a client certificate";

  private final ZooKeeperSettings settings;
  private final Wire wire;
  private final TlsStores stores = new TlsStores();
  private final CuratorZookeeperClient client;
  private final CountDownLatch connected = new CountDownLatch(1);
  private final CountDownLatch released = new CountDownLatch(1);
  private final AtomicReference<String> whyEnded = new AtomicReference<>();
  private final Set<Watch> watches = ConcurrentHashMap.newKeySet();
  private final KeeperClient handle;
  private volatile Set<KeeperFeature> keeperFeatures = Set.of();
  private volatile Optional<InetSocketAddress> server = Optional.empty();
  private volatile int apiVersion;
  private volatile long begunMillis;
  private volatile boolean multiRead;
  private volatile boolean begun;
  private volatile boolean closing;

  /** Begins to connect; {@link #begin} waits for it. */
  ZooKeeperSession(ZooKeeperSettings settings) {
    this.settings = settings;
    wire = new Wire(settings);
    client =
        new CuratorZookeeperClient(
            // Curator is not told of events: it would answer an expiry with a session of its own.
            (hosts, timeout, watcher, readOnly) ->
                new KeeperClient(
                    hosts, timeout, this::changed, readOnly, wire.clientConfig(stores)),
            new FixedEnsembleProvider(settings.hosts()),
            (int) settings.sessionTimeout().toMillis(),
            (int) settings.connectionTimeout().toMillis(),
            null,
            new RetryNTimes(0, 0),
            false);
    try {
      client.start();
      handle = (KeeperClient) client.getZooKeeper();
    } catch (Exception e) {
      client.close();
      stores.close();
      throw new SessionLostException("can't connect to ZooKeeper at " + settings + ": " + e, e);
    }
  }

  /** Waits for the connection, catches up with the leader and finds out what the servers are. */
  void begin() {
    if (!await(connected, settings.connectionTimeout())) {
      throw lost(
          "no server answered within "
              + settings.connectionTimeout().toMillis()
              + " ms"
              + (settings.tls().isPresent() ? TLS_ADVICE : ""));
    }
    requireSession();
    settings
        .identity()
        .ifPresent(who -> handle.addAuthInfo("digest", who.getBytes(StandardCharsets.UTF_8)));
    sync();
    List<String> paths = List.of(wire.path("/"), "/keeper/api_version", "/keeper/feature_flags");
    Answers<Found> answers = new Answers<>(paths.size());
    for (int i = 0; i < paths.size(); i++) {
      int index = i;
      handle.getData(
          paths.get(i),
          false,
          (code, path, context, data, stat) ->
              answers.put(index, new Found(code, Wire.node(data, null, stat))),
          null);
    }
    List<Found> found = answers.all();
    if (found.get(0).code() == KeeperException.Code.NONODE.intValue()) {
      throw lost("the root " + settings.root() + " does not exist; create it first");
    }
    found.get(2).node().ifPresent(flags -> keeperFeatures = KeeperFeature.of(flags.data()));
    // Only ZooKeeper's answers to it are witnessed.
    multiRead = settings.multiRead() && found.get(1).node().isEmpty();
    apiVersion =
        found
            .get(1)
            .node()
            .map(node -> new String(node.data(), StandardCharsets.UTF_8))
            .filter(text -> text.matches("\\d{1,2}"))
            .map(Integer::parseInt)
            .orElse(0);
    server = handle.server();
    begunMillis = TimeSource.system().wallMillis();
    begun = true;
    if (!handle.getState().isConnected()) {
      throw lost("the connection broke as it began");
    }
  }

  boolean usable() {
    return begun && !ended();
  }

  /** Empty if the session never began. */
  Optional<ZooKeeperEnsemble.Connection> connection() {
    return server.map(
        address ->
            new ZooKeeperEnsemble.Connection(
                address,
                sessionId(),
                begunMillis,
                handle.getSessionTimeout(),
                ended(),
                apiVersion,
                keeperFeatures));
  }

  Set<KeeperFeature> keeperFeatures() {
    return keeperFeatures;
  }

  private void changed(WatchedEvent event) {
    if (event.getState() == Watcher.Event.KeeperState.SyncConnected) {
      connected.countDown();
    } else if (begun) {
      end("the connection is " + event.getState().name().toLowerCase(Locale.ROOT));
    }
  }

  @Override
  public List<MultiResult> pipeline(List<List<Op>> transactions) {
    Requests.checkSizes(transactions, requestLimitBytes());
    Answers<MultiResult> answers = new Answers<>(transactions.size());
    for (int i = 0; i < transactions.size(); i++) {
      int index = i;
      List<Op> ops = transactions.get(i);
      Optional<MultiResult> malformed = Requests.malformed(ops);
      if (ended()) {
        answers.put(i, new MultiResult.Unknown(whyEnded.get()));
      } else if (ops.isEmpty() || malformed.isPresent()) {
        answers.put(i, malformed.orElseGet(() -> new MultiResult.Committed(List.of())));
      } else {
        Wire.Request request =
            wire.request(ops, keeperFeatures.contains(KeeperFeature.CHECK_NOT_EXISTS));
        handle.multi(
            request.ops(),
            request.negated(),
            (code, path, context, results) -> {
              MultiResult result = wire.result(ops, code, results);
              answers.put(
                  index,
                  result instanceof MultiResult.Unknown unknown
                      ? new MultiResult.Unknown(end(unknown.why()))
                      : result);
            });
      }
    }
    return answers.allOr(() -> new MultiResult.Unknown(whyEnded.get()));
  }

  private record Found(int code, Optional<Znode> node) {}

  @Override
  public List<Optional<Znode>> read(List<Read> reads) {
    Requests.checkPaths(reads);
    Answers<Found> answers = new Answers<>(reads.size());
    int from = 0;
    while (from < reads.size()) {
      requireSession();
      int count = together(reads.subList(from, reads.size()));
      if (count > 1) {
        sendTogether(reads.subList(from, from + count), from, answers);
      } else {
        send(reads.get(from), from, answers);
      }
      from += Math.max(1, count);
    }
    List<Optional<Znode>> nodes = new ArrayList<>(reads.size());
    for (Found found : answers.all()) {
      if (found.code() != 0 && found.code() != KeeperException.Code.NONODE.intValue()) {
        MultiResult.Reason reason =
            Wire.reason(found.code()).orElseThrow(() -> lost(Wire.describe(found.code())));
        throw EngineException.of(
            ErrorCode.KEEPER_EXCEPTION,
            "can't read %s from ZooKeeper at %s: %s; check the identity in the ZooKeeper"
                + " settings, and the znode's ACL",
            reads.get(nodes.size()).path(),
            settings,
            reason);
      }
      nodes.add(found.node());
    }
    return nodes;
  }

  /** How many of the first reads fit one request, which leaves no watches and lists no versions. */
  private int together(List<Read> reads) {
    int count = 0;
    long roomBytes = multiRead ? requestLimitBytes() : 0;
    for (Read read : reads) {
      roomBytes -= Op.check(read.path(), Op.ANY).sizeBytes();
      if (count == READS_AT_ONCE
          || roomBytes < 0
          || read.ofChildren()
          || read.watch().isPresent()) {
        break;
      }
      count++;
    }
    return count;
  }

  private void sendTogether(List<Read> reads, int first, Answers<Found> answers) {
    List<org.apache.zookeeper.Op> request =
        reads.stream()
            .map(read -> org.apache.zookeeper.Op.getData(wire.path(read.path())))
            .toList();
    handle.multi(
        request,
        (code, path, context, results) -> {
          for (int i = 0; i < request.size(); i++) {
            if (results != null && results.get(i) instanceof OpResult.GetDataResult got) {
              answers.put(first + i, new Found(0, Wire.node(got.getData(), null, got.getStat())));
            } else {
              answers.put(
                  first + i,
                  new Found(results == null ? code : Wire.code(results.get(i)), Optional.empty()));
            }
          }
        },
        null);
  }

  private void send(Read read, int index, Answers<Found> answers) {
    Watch watch = read.watch().isPresent() ? new Watch(this, read) : null;
    Consumer<Found> then =
        found -> {
          // The client's one thread of events comes here before it can fire the watch.
          if (watch != null && found.node().isPresent()) {
            watches.add(watch);
            if (ended()) {
              watch.fire();
            }
          }
          answers.put(index, found);
        };
    if (read.ofChildren()) {
      handle.getChildren(
          wire.path(read.path()),
          watch,
          (code, path, context, names, stat) ->
              then.accept(new Found(code, Wire.node(null, names, stat))),
          null);
    } else {
      handle.getData(
          wire.path(read.path()),
          watch,
          (code, path, context, data, stat) ->
              then.accept(new Found(code, Wire.node(data, null, stat))),
          null);
    }
  }

  /** Equal for equal reads, so that the client keeps it once. */
  private record Watch(ZooKeeperSession session, Read read) implements Watcher {
    @Override
    public void process(WatchedEvent event) {
      if (event.getType() != Event.EventType.None) {
        fire();
      }
    }

    void fire() {
      try {
        if (session.watches.remove(this)) {
          read.watch().orElseThrow().run();
        }
      } catch (RuntimeException e) {
        LOG.log(System.Logger.Level.ERROR, "the watch on " + read.path() + " failed", e);
      }
    }
  }

  @Override
  public void sync() {
    requireSession();
    Answers<Integer> answers = new Answers<>(1);
    handle.sync("/", (code, path, context) -> answers.put(0, code), null);
    int code = answers.all().get(0);
    if (code != 0) {
      throw lost(Wire.describe(code));
    }
  }

  @Override
  public long sessionId() {
    return handle.getSessionId();
  }

  @Override
  public boolean ended() {
    return whyEnded.get() != null;
  }

  @Override
  public int requestLimitBytes() {
    return wire.requestLimitBytes();
  }

  private void requireSession() {
    if (ended()) {
      throw new SessionLostException(whyEnded.get());
    }
  }

  private SessionLostException lost(String why) {
    return new SessionLostException(end(why));
  }

  /** Ends the session unless it has ended, and says why it did. */
  private String end(String why) {
    if (whyEnded.compareAndSet(null, "no session with ZooKeeper at " + settings + ": " + why)) {
      if (begun && !closing) {
        LOG.log(
            System.Logger.Level.WARNING,
            "session 0x"
                + Long.toHexString(sessionId())
                + " with ZooKeeper at "
                + settings
                + " is lost: "
                + why);
      }
      connected.countDown();
      Thread releasing = new Thread(this::release, "coppice-zookeeper-close");
      releasing.setDaemon(true);
      releasing.start();
      watches.forEach(Watch::fire);
    }
    return whyEnded.get();
  }

  /**
   * A close that finds no connection is dropped, so one is waited for while the session may live.
   */
  private void release() {
    TimeSource time = TimeSource.system();
    long untilNanos = time.monotonicNanos() + settings.sessionTimeout().toNanos();
    try (stores;
        client) {
      while (begun && handle.getState().isAlive() && time.monotonicNanos() < untilNanos) {
        try {
          handle.sync("/");
          return;
        } catch (KeeperException e) {
          time.pause(Duration.ofMillis(20));
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      released.countDown();
    }
  }

  void close() {
    closing = true;
    boolean answering = usable();
    end("it was closed");
    if (answering) {
      await(released, settings.operationTimeout());
    }
  }

  private static boolean await(CountDownLatch latch, Duration limit) {
    TimeSource time = TimeSource.system();
    long untilNanos = time.monotonicNanos() + limit.toNanos();
    boolean interrupted = false;
    try {
      while (true) {
        try {
          return latch.await(untilNanos - time.monotonicNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
          interrupted = true;
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** The answers of one round trip. They are waited for as long as they keep coming. */
  private final class Answers<T> {
    private final AtomicReferenceArray<T> values;
    private final CountDownLatch missing;

    Answers(int count) {
      values = new AtomicReferenceArray<>(count);
      missing = new CountDownLatch(count);
    }

    void put(int index, T value) {
      values.set(index, value);
      missing.countDown();
    }

    List<T> all() {
      return allOr(
          () -> {
            throw new SessionLostException(whyEnded.get());
          });
    }

    List<T> allOr(Supplier<T> silence) {
      long before = missing.getCount();
      while (!await(missing, settings.operationTimeout())) {
        if (missing.getCount() == before) {
          end("no answer within " + settings.operationTimeout().toMillis() + " ms");
          break;
        }
        before = missing.getCount();
      }
      List<T> all = new ArrayList<>(values.length());
      for (int i = 0; i < values.length(); i++) {
        all.add(Objects.requireNonNullElseGet(values.get(i), silence));
      }
      return all;
    }
  }
}
