package io.coppice.bench;

import io.coppice.fixtures.peer.BrowserPeer;
import io.coppice.query.Session;
import io.coppice.server.CoppiceServer;
import io.coppice.server.ServerConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;

/**
 * How soon is the page at {@code /ui} usable on a server with many tables of 100 parts, and how
 * much of a core does it cost the server while it is open?
 *
 * <pre>bench/run StatusPage [TABLES [SECONDS]]</pre>
 */
public final class StatusPage {
  private StatusPage() {}

  /** Measures in headless Chromium, and prints a table. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    int tables = arguments.length > 0 ? Integer.parseInt(arguments[0]) : 1000;
    int seconds = arguments.length > 1 ? Integer.parseInt(arguments[1]) : 60;
    Path directory = BenchData.directory().resolve("status-page");
    BenchData.deleteRecursively(directory);
    ServerConfig config =
        ServerConfig.NONE.with("path", directory).with("http_port", 0).with("durability", "fast");
    try (CoppiceServer server = new CoppiceServer(config);
        BrowserPeer browser = new BrowserPeer()) {
      Session session = new Session(server.engine());
      for (int i = 0; i < tables; i++) {
        session.update(
            "CREATE TABLE t%s (p UInt8, x UInt64) ENGINE = MergeTree PARTITION BY p ORDER BY x"
                .formatted(i));
        session.update(
            "INSERT INTO t%s SELECT number %% 100, number FROM numbers(1000)".formatted(i));
      }
      System.out.println(
          "| view | usable after, ms | the server's CPU, percent of a core |\n|---|---|---|");
      percentOfACore(seconds / 4); // the JIT finishes with the inserts
      System.out.printf(Locale.ROOT, "| none | | %.2f |%n", percentOfACore(seconds));
      browser.run(
          "await page.goto(%s)".formatted(BrowserPeer.quoted(server.addresses().get(0) + "ui")));
      measure("Cluster", "#login button", ".replica", seconds, browser);
      measure("Tables", "nav >> text=Tables", "#table td >> text=UInt64", seconds, browser);
    }
    BenchData.deleteRecursively(directory);
  }

  private static void measure(
      String view, String click, String awaited, int seconds, BrowserPeer browser)
      throws IOException, InterruptedException {
    long start = System.nanoTime();
    browser.run(
        "await page.click('%s'); await page.locator('%s').first().waitFor()"
            .formatted(click, awaited));
    double millis = (System.nanoTime() - start) / 1e6;
    Thread.sleep(seconds * 1000L); // the JIT compiles what the view asks for
    System.out.printf(Locale.ROOT, "| %s | %.0f | %.2f |%n", view, millis, percentOfACore(seconds));
  }

  private static double percentOfACore(int seconds) throws InterruptedException {
    Duration before = cpu();
    Thread.sleep(seconds * 1000L);
    return cpu().minus(before).toMillis() / (seconds * 10.0);
  }

  private static Duration cpu() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
  }
}
