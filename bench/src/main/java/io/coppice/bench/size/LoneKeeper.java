package io.coppice.bench.size;

import io.coppice.base.check.Check;
import io.coppice.base.time.TimeSource;
import io.coppice.bench.keeper.KeeperLoad;
import io.coppice.fixtures.peer.FreePorts;
import io.coppice.keeper.Keeper;
import io.coppice.keeper.KeeperSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** One keeper on loopback in a JVM of its own, which can be killed and started again. */
public final class LoneKeeper implements AutoCloseable {
  private final Path directory;
  private final int port = FreePorts.next();
  private Process process;

  public LoneKeeper(Path directory) throws IOException {
    this.directory = Files.createDirectories(directory);
    start();
  }

  /** The keeper. It ends with its input. */
  public static void main(String[] arguments) throws IOException {
    Keeper.start(
        KeeperSettings.at(Path.of(arguments[0]))
            .with("listen_host", "127.0.0.1")
            .with("tcp_port", arguments[1]));
    System.in.readAllBytes();
    Runtime.getRuntime().halt(0);
  }

  /** Returns when it serves. Its counters begin at 0. */
  public void start() throws IOException {
    process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx2g",
                "-Djava.util.logging.config.file=/dev/null",
                "-cp",
                System.getProperty("java.class.path"),
                LoneKeeper.class.getName(),
                directory.toString(),
                Integer.toString(port))
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    while (!KeeperLoad.word(port, "srvr").contains("Mode: ")) {
      Check.invariant(process.isAlive(), "the keeper did not start");
      TimeSource.system().pause(Duration.ofMillis(50));
    }
  }

  public String address() {
    return "127.0.0.1:" + port;
  }

  long pid() {
    return process.pid();
  }

  /** A figure of {@code mntr}. */
  public long figure(String name) {
    String prefix = "zk_" + name + "\t";
    String answer = KeeperLoad.word(port, "mntr");
    return answer
        .lines()
        .filter(line -> line.startsWith(prefix))
        .mapToLong(line -> Long.parseLong(line.substring(prefix.length())))
        .findFirst()
        .orElseThrow(() -> new IllegalStateException(answer));
  }

  public void kill() {
    process.destroyForcibly().onExit().join();
  }

  @Override
  public void close() {
    kill();
  }
}
