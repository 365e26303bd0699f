package io.coppice.keeper;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.fixtures.peer.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Keepers of one ensemble in this process, on free loopback ports. */
final class Ensembles implements AutoCloseable {
  final Map<Integer, Keeper> running = new TreeMap<>();
  private final Path directory;
  private final int size;
  private final List<Integer> ports;
  private final UnaryOperator<KeeperSettings> adjusted;

  /** An ensemble of three. */
  Ensembles(Path directory, UnaryOperator<KeeperSettings> adjusted) {
    this(directory, 3, adjusted);
  }

  /** Reserves ports for its members and one more, and starts none. */
  Ensembles(Path directory, int size, UnaryOperator<KeeperSettings> adjusted) {
    this.size = size;
    this.ports = FreePorts.next(2 * size + 2);
    this.directory = directory;
    this.adjusted = adjusted;
  }

  /** A store with a key for 127.0.0.1 and the password "password". */
  static Path keyStore(Path directory) throws IOException, InterruptedException {
    Path store = directory.resolve("keys.p12");
    Process keytool =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-J-XX:TieredStopAtLevel=1",
                "-genkeypair",
                "-keyalg",
                "EC",
                "-dname",
                "CN=localhost",
                "-ext",
                "san=ip:127.0.0.1",
                "-storepass",
                "password",
                "-keystore",
                store.toString())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    assertThat(keytool.waitFor()).isZero();
    return store;
  }

  int clientPort(int id) {
    return ports.get(2 * id - 2);
  }

  int peerPort(int id) {
    return ports.get(2 * id - 1);
  }

  Path directory(int id) {
    return directory.resolve("keeper" + id);
  }

  String hosts() {
    return running.keySet().stream()
        .map(id -> "127.0.0.1:" + clientPort(id))
        .collect(Collectors.joining(","));
  }

  /** The one more member knows all; the others do not know it. */
  KeeperSettings settings(int id) {
    String peers =
        IntStream.rangeClosed(1, Math.max(size, id))
            .mapToObj(each -> each + "=127.0.0.1:" + peerPort(each))
            .collect(Collectors.joining(","));
    return adjusted.apply(
        KeeperSettings.at(directory(id))
            .withEnsemble(id, peers)
            .with("tcp_port", clientPort(id))
            .with("secret", "shared"));
  }

  void start(int... ids) {
    IntStream.of(ids).forEach(id -> running.put(id, Keeper.start(settings(id))));
  }

  void stop(int id) {
    running.remove(id).close();
  }

  int awaitLeader() throws Exception {
    AtomicInteger leader = new AtomicInteger();
    Await.until(
        "all members know a leader",
        () -> {
          leader.set(
              running.keySet().stream()
                  .filter(id -> running.get(id).mode().equals(Optional.of("leader")))
                  .findFirst()
                  .orElse(0));
          return leader.get() != 0
              && running.values().stream().allMatch(keeper -> keeper.mode().isPresent());
        });
    return leader.get();
  }

  void awaitEqualDigests() throws Exception {
    Await.until(
        "all members have one digest",
        () -> {
          Set<String> digests = new HashSet<>();
          for (int id : running.keySet()) {
            digests.add(RawClient.figure(clientPort(id), "zk_digest"));
          }
          return digests.size() == 1 && !digests.contains("");
        });
  }

  @Override
  public void close() {
    running.values().forEach(Keeper::close);
  }
}
