package io.coppice.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.SessionLostException;
import io.coppice.coordination.zookeeper.ZooKeeperEnsemble;
import io.coppice.coordination.zookeeper.ZooKeeperSettings;
import io.coppice.fixtures.peer.FreePorts;
import io.coppice.keeper.store.Snapshot;
import io.coppice.keeper.store.SnapshotFile;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Three {@code coppice keeper} processes under load, which are killed, stopped and cut off. {@code
 * -Dcoppice.count=N} sets the number of faults.
 */
@Timeout(1800)
class KilledKeeperTest {
  private static final long SEED = Seeds.seed();
  private static final int FAULTS = Seeds.count(2);
  private static final int WRITERS = 3;
  private static final int WINDOW = 50;

  private final Random random = new Random(SEED);
  private final Process[] keepers = new Process[3];
  private final String[] hosts = {"127.0.0.1", "127.0.0.1", "127.0.0.1"};
  private final List<List<String>> prefixes =
      new ArrayList<>(List.of(List.of(), List.of(), List.of()));
  private final List<Process> namespaces = new ArrayList<>();
  private final List<Integer> ports = new ArrayList<>();

  /** For each acknowledged create, its path and the data that was sent. */
  private final Map<String, String> acknowledged = new ConcurrentHashMap<>();

  /** The members that run release ba281d02. */
  private Set<Integer> released = Set.of();

  private volatile boolean writing = true;
  private volatile Duration pause = Duration.ofMillis(10);

  @TempDir Path directory;

  @AfterEach
  void endProcesses() {
    writing = false;
    Stream.concat(Stream.of(keepers).filter(Objects::nonNull), namespaces.stream())
        .forEach(process -> process.destroyForcibly().onExit().join());
  }

  @Test
  @Tag("slow")
  void nothingAcknowledgedIsLostToSigkillAndSigstop() throws Exception {
    run(2);
  }

  @Test
  @Tag("slow")
  void aKeeperWhoseTreeWasDamagedRejoinsUnaidedWhileClientsWrite() throws Exception {
    whileWriting(
        () -> {
          // A second snapshot would replace the damaged tree before anybody has compared it.
          await(() -> acknowledged.size() > 4700);
          Duration brisk = pause;
          pause = Duration.ofSeconds(2);
          int victim = (leader() + 1) % 3;
          Path home = directory.resolve("keeper" + victim);
          await(() -> hasSnapshot(victim, ".snapshot"));
          keepers[victim].destroyForcibly().waitFor();
          // As after a flipped bit in memory: each snapshot has another tree, and that tree's
          // digest.
          Disk disk = new LocalDisk(home);
          for (Disk.Entry file : disk.list("snapshots", name -> name.endsWith(".snapshot"))) {
            String path = "snapshots/" + file.name();
            Snapshot old = SnapshotFile.read(disk, path, SnapshotFile.Digest.COMPUTE);
            disk.delete(path);
            SnapshotFile.write(
                disk,
                path,
                new Snapshot(
                    old.index(),
                    old.term(),
                    old.membership(),
                    old.tree().withData("/zookeeper/quota", new byte[1])),
                true);
          }
          start(victim);
          await(() -> Files.exists(home.resolve("evidence-1")) && srvr(victim).contains("Mode: "));
          assertThat(keepers[victim].isAlive()).isTrue();
          assertThat(
                  Cli.run(
                          "keeper",
                          "diff",
                          home.resolve("evidence-1"),
                          directory.resolve("keeper" + (victim + 1) % 3))
                      .text())
              .contains("/zookeeper/quota: data (1 and 0 bytes)");
          pause = brisk;
        });
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("slow")
  void aMemberCatchesUpWithALeaderOfTheOtherRelease(boolean laggingIsReleased) throws Exception {
    Release.BA281D02.build();
    released = laggingIsReleased ? Set.of(2) : Set.of(0, 1);
    whileWriting(
        () -> {
          // With over half of the znodes, a member of this version would take the differences.
          await(() -> acknowledged.size() > 9000 && hasSnapshot(2, ".snapshot"));
          keepers[2].destroyForcibly().waitFor();
          int wanted = acknowledged.size() + 7000; // more than the log that a leader sends
          await(() -> acknowledged.size() > wanted);
          if (laggingIsReleased) {
            int leader = leader();
            await(() -> hasSnapshot(leader, ".changes"));
          }
          start(2);
          await(() -> srvr(2).contains("Mode: "));
        });
    if (!laggingIsReleased) { // the release logs no transfer
      assertThat(log(2)).contains("fetched the snapshot").doesNotContain("fetched the differences");
    }
  }

  /** Run it in a network namespace of its own, as by {@code unshare -rn mvn -o ...}. */
  @Test
  @Tag("hunt")
  void nothingAcknowledgedIsLostToPartitionsBetweenNetworkNamespaces() throws Exception {
    assertThat(Files.readAllLines(Path.of("/proc/self/net/route")))
        .as("the routes of an empty network namespace")
        .hasSizeLessThan(2);
    shell(
        "ip link set lo up && ip link add hub type bridge && ip addr add 10.77.0.254/24 dev hub &&"
            + " ip link set hub up");
    for (int i = 0; i < 3; i++) {
      Process holder = new ProcessBuilder("unshare", "-n", "sh", "-c", "echo && exec cat").start();
      namespaces.add(holder);
      holder.inputReader(UTF_8).readLine();
      hosts[i] = "10.77.0." + (i + 1);
      prefixes.set(i, List.of("nsenter", "-n", "-t", Long.toString(holder.pid())));
      shell(
          "ip link add v"
              + i
              + " type veth peer name eth netns "
              + holder.pid()
              + " && ip link set v"
              + i
              + " master hub up");
      shell(
          String.join(" ", prefixes.get(i))
              + " sh -c 'ip addr add "
              + hosts[i]
              + "/24 dev eth && ip link set eth up && ip link set lo up'");
    }
    run(3);
  }

  private static void shell(String command) throws IOException, InterruptedException {
    assertThat(new ProcessBuilder("sh", "-c", command).inheritIO().start().waitFor())
        .as(command)
        .isZero();
  }

  private void run(int kindCount) throws Exception {
    whileWriting(
        () -> {
          for (int fault = 0; fault < FAULTS; fault++) {
            awaitProgress();
            inject(fault % kindCount, fault / kindCount % 2 == 0 ? leader() : random.nextInt(3));
          }
          awaitProgress();
          Stream.of(keepers).forEach(Process::destroyForcibly);
          for (int i = 0; i < 3; i++) {
            keepers[i].waitFor();
            start(i);
          }
        });
  }

  private interface Faults {
    void inject() throws Exception;
  }

  private void whileWriting(Faults faults) throws Exception {
    ports.addAll(FreePorts.next(6));
    for (int i = 0; i < 3; i++) {
      start(i);
    }
    ExecutorService threads = Executors.newFixedThreadPool(WRITERS);
    try {
      List<Future<Void>> writers =
          IntStream.range(0, WRITERS)
              .mapToObj(writer -> threads.submit(() -> write(writer)))
              .toList();
      faults.inject();
      awaitProgress();
      writing = false;
      for (Future<Void> writer : writers) {
        writer.get();
      }
    } finally {
      threads.shutdownNow();
    }
    for (int i = 0; i < 3; i++) {
      verify(i);
    }
    Cli.Result diff =
        Cli.run("keeper", "diff", directory.resolve("keeper0"), directory.resolve("keeper1"));
    assertThat(diff.text()).startsWith("no differences at log index ");
    System.out.println(acknowledged.size() + " acknowledged writes are on all members");
  }

  private void inject(int kind, int victim) throws Exception {
    switch (kind) {
      case 0 -> keepers[victim].destroyForcibly().waitFor();
      case 1 -> shell("kill -STOP " + keepers[victim].pid());
      default -> route("add", victim);
    }
    await(
        () -> IntStream.range(0, 3).anyMatch(i -> i != victim && srvr(i).contains("Mode: leader")));
    awaitProgress();
    switch (kind) {
      case 0 -> start(victim);
      case 1 -> shell("kill -CONT " + keepers[victim].pid());
      default -> route("del", victim);
    }
    await(() -> srvr(victim).contains("Mode: "));
  }

  /** Cuts a member off from the other members, but not from the clients. */
  private void route(String verb, int victim) throws Exception {
    for (int other : new int[] {(victim + 1) % 3, (victim + 2) % 3}) {
      shell(
          String.join(" ", prefixes.get(victim))
              + " ip route "
              + verb
              + " blackhole "
              + hosts[other]);
    }
  }

  private void start(int i) throws IOException {
    ProcessBuilder command =
        KeeperCommands.of(
            directory, i, List.of(hosts), ports, "secret=shared", "snapshot_distance=5000");
    if (released.contains(i)) {
      Release.BA281D02.of(command);
    } else if (!released.isEmpty()) {
      command.command().addAll(List.of("--set", "snapshot_changed_percent=100"));
    }
    command.command().addAll(0, prefixes.get(i));
    keepers[i] = command.start();
  }

  private String log(int i) throws IOException {
    return Files.readString(directory.resolve("keeper" + i + ".log"));
  }

  private boolean hasSnapshot(int i, String suffix) {
    return Stream.of(directory.resolve("keeper" + i + "/snapshots").toFile().list())
        .anyMatch(name -> name.endsWith(suffix));
  }

  private String srvr(int i) {
    try (Socket socket = new Socket(hosts[i], ports.get(i))) {
      socket.setSoTimeout(1000);
      socket.getOutputStream().write("srvr".getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    } catch (IOException e) {
      return e.toString();
    }
  }

  private int leader() throws IOException {
    AtomicInteger leader = new AtomicInteger();
    await(() -> srvr(leader.updateAndGet(i -> (i + 1) % 3)).contains("Mode: leader"));
    return leader.get();
  }

  private void awaitProgress() throws IOException {
    int wanted = acknowledged.size() + 500 + random.nextInt(2000);
    await(() -> acknowledged.size() > wanted);
  }

  private void await(BooleanSupplier condition) throws IOException {
    TimeSource time = TimeSource.system();
    for (long start = time.monotonicNanos();
        !condition.getAsBoolean();
        time.pause(Duration.ofMillis(20))) {
      if (time.monotonicNanos() - start > Duration.ofMinutes(3).toNanos()) {
        throw new AssertionError("no progress; the keepers logged:\n" + log(0) + log(1) + log(2));
      }
    }
  }

  private Ensemble connect(int i) {
    return ZooKeeperEnsemble.of(ZooKeeperSettings.of(hosts[i] + ":" + ports.get(i)));
  }

  /** Each writer stays with one member, so one keeps writing to whichever is cut off. */
  private Void write(int writer) {
    try (var ensemble = connect(writer)) {
      for (int round = 0; writing; round++) {
        String label = writer + "-" + round + "-";
        List<List<Op>> creates =
            IntStream.range(0, WINDOW)
                .mapToObj(i -> List.of(Op.create(Op.Kind.CREATE_SEQUENTIAL, "/n-", label + i)))
                .toList();
        try {
          List<MultiResult> results = ensemble.session().pipeline(creates);
          for (int i = 0; i < WINDOW; i++) {
            if (results.get(i) instanceof MultiResult.Committed done) {
              assertThat(acknowledged.put(done.paths().get(0), label + i))
                  .as("a sequence number given out twice")
                  .isNull();
            }
          }
        } catch (SessionLostException e) {
          TimeSource.system().pause(Duration.ofMillis(50));
        }
        TimeSource.system().pause(pause);
      }
    }
    return null;
  }

  private void verify(int i) throws IOException {
    await(() -> srvr(i).contains("Mode: "));
    try (var ensemble = connect(i)) {
      List<String> paths =
          ensemble.session().children("/").stream()
              .filter(name -> name.startsWith("n-"))
              .map(name -> "/" + name)
              .toList();
      Iterator<String> path = paths.iterator();
      Map<String, String> found = new HashMap<>();
      ensemble
          .session()
          .read(paths.stream().map(Read::data).toList())
          .forEach(node -> found.put(path.next(), node.orElseThrow().text()));
      assertThat(
              acknowledged.entrySet().stream()
                  .filter(write -> !write.getValue().equals(found.get(write.getKey()))))
          .as("lost writes")
          .isEmpty();
      assertThat(new HashSet<>(found.values()).size())
          .as("writes that ran once")
          .isEqualTo(found.size());
    }
  }
}
