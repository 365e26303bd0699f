package io.coppice.architecture.host;

import io.coppice.base.bytes.Heap;
import java.lang.management.ManagementFactory;
import java.lang.ref.Reference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;

/**
 * A program that holds half of its heap, keeps allocating, and runs the statements of a file on
 * some connections. For each line it prints the outcomes: a digest of the rows, or an error. In a
 * statement, {@code #} stands for the number of its connection.
 */
final class CrowdedHost {
  private static final int PIECE_BYTES = 64 << 10;
  private static final AtomicReference<byte[]> GARBAGE = new AtomicReference<>();

  private CrowdedHost() {}

  /** Takes a URL, the file and the number of connections. */
  public static void main(String[] arguments) throws Exception {
    byte[][] held = halfOfTheHeap();
    ScheduledExecutorService allocating = Executors.newSingleThreadScheduledExecutor();
    var unused =
        allocating.scheduleWithFixedDelay(
            () -> GARBAGE.set(new byte[256 << 10]), 0, 5, TimeUnit.MILLISECONDS);
    int connections = Integer.parseInt(arguments[2]);
    ExecutorService clients = Executors.newFixedThreadPool(connections);
    try (Connection keepingOpen = DriverManager.getConnection(arguments[0])) {
      for (String line : Files.readAllLines(Path.of(arguments[1]))) {
        long begun = uptimeMillis();
        List<Callable<String>> calls =
            IntStream.range(0, connections)
                .<Callable<String>>mapToObj(
                    number -> () -> outcome(arguments[0], line.replace("#", "" + number)))
                .toList();
        for (Future<String> done : clients.invokeAll(calls)) {
          System.out.println(
              "=\t" + line + "\t" + done.get() + "\t" + (uptimeMillis() - begun) + " ms");
        }
      }
    } finally {
      clients.shutdown();
      allocating.shutdown();
    }
    System.out.println("reserved at the end: " + Heap.reservedBytes());
    ManagementFactory.getGarbageCollectorMXBeans()
        .forEach(
            one ->
                System.out.printf(
                    "%s: %s collections, %s ms of %s%n",
                    one.getName(),
                    one.getCollectionCount(),
                    one.getCollectionTime(),
                    uptimeMillis()));
    Reference.reachabilityFence(held);
  }

  static byte[][] halfOfTheHeap() {
    return new byte[(int) (Runtime.getRuntime().maxMemory() / 2 / PIECE_BYTES)][PIECE_BYTES - 16];
  }

  private static long uptimeMillis() {
    return ManagementFactory.getRuntimeMXBean().getUptime();
  }

  /** Runs statements that are separated by semicolons. The digest ignores the order of rows. */
  static String outcome(String url, String statements) {
    long count = 0;
    long digest = 0;
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement()) {
      for (String text : statements.split("; ", -1)) {
        if (!statement.execute(text)) {
          continue;
        }
        try (ResultSet rows = statement.getResultSet()) {
          for (int columns = rows.getMetaData().getColumnCount(); rows.next(); count++) {
            for (int column = 1; column <= columns; column++) {
              digest += (long) column * Objects.hashCode(rows.getString(column));
            }
          }
        }
      }
      return count + " rows, digest " + digest;
    } catch (SQLException e) {
      return "error " + e.getErrorCode() + ": " + e.getMessage().replaceAll("\\s+", " ");
    }
  }
}
