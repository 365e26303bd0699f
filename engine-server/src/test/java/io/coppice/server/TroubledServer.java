package io.coppice.server;

import io.coppice.base.disk.Disk;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.Durability;
import io.coppice.engine.EngineConfig;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.time.Duration;

/**
 * A server in a JVM of its own, whose disk is as the lines of its input say. It stops when that
 * ends.
 */
final class TroubledServer {
  /** How the disk is. */
  enum Trouble {
    NONE,
    FULL,
    SLOW
  }

  private static volatile Trouble trouble = Trouble.NONE;

  private TroubledServer() {}

  /**
   * Serves a directory with a ZooKeeper under a name, with so many seconds for its stop; answers
   * each line with its threads, and its MiB of heap and of vectors.
   */
  public static void main(String[] arguments) throws IOException {
    Disk disk = DiskHook.at(Path.of(arguments[0]), TroubledServer::suffer);
    ServerConfig config =
        ServerConfig.NONE
            .with("path", arguments[0])
            .with("zookeeper/hosts", arguments[1])
            .with("macros/replica", arguments[2])
            .with("shutdown_timeout", arguments[3])
            .with("http_port", 0)
            .with("interserver_http_port", 0);
    CoppiceServer server =
        new CoppiceServer(
            config,
            said ->
                EngineConfig.on(disk)
                    .withReplication(said.replication().orElseThrow())
                    .withDurability(Durability.FAST)
                    .withMemoryBytes(512 << 20));
    System.out.println(server.addresses().get(0));
    BufferedReader lines =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      trouble = Trouble.valueOf(line);
      System.gc();
      // Those of the ports are pools with a limit; system.processes tells whether one is stuck.
      long threads =
          Thread.getAllStackTraces().keySet().stream()
              .filter(thread -> !thread.getName().matches("coppice-(http|interserver).*"))
              .count();
      System.out.printf(
          "%s %s %s%n",
          threads,
          ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed() >> 20,
          server.engine().allocator().getAllocatedMemory() >> 20);
    }
    server.stop();
  }

  private static void suffer(String operation, String path) throws IOException {
    if (trouble == Trouble.FULL && operation.matches("write|create.*|link")) {
      throw new FileSystemException(path, null, "No space left on device");
    }
    if (trouble == Trouble.SLOW && operation.matches("write|open|rename")) {
      TimeSource.system().pause(Duration.ofMillis(20));
    }
  }
}
