package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.cli.server.HeapWatchdog;
import io.coppice.fixtures.Sweep;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A server process with a small heap, and statements that need more. */
@Timeout(600)
@Tag("extended")
class FullHeapTest {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final String MANY = " FROM numbers(1000000000)";
  private static final String BY_NUMBER = MANY + " GROUP BY number";

  private static final List<String> TOO_LARGE =
      List.of(
          "SELECT groupUniqArray(toString(number)), quantileTDigest(number), sumMap([number], [1])"
              + BY_NUMBER,
          "SELECT uniq(number), quantile(number)" + BY_NUMBER,
          "SELECT uniqExact(toString(number))" + MANY,
          "SELECT uniqExactState(number)" + MANY,
          "SELECT groupArray(number)" + MANY,
          "SELECT quantileExact(number)" + MANY,
          "SELECT groupBitmap(number * 65536 + 65535)" + MANY,
          "SELECT sumMap(range(100), range(100))" + BY_NUMBER,
          "SELECT uniqHLL12StateArray(range(20))" + BY_NUMBER,
          "SELECT count()" + MANY + " GROUP BY repeat(toString(number), 20)",
          "SELECT DISTINCT number" + MANY + " LIMIT 999999999, 1",
          "SELECT number"
              + MANY
              + " ORDER BY -number SETTINGS max_bytes_ratio_before_external_sort = 0",
          "SELECT 1 IN (SELECT number" + MANY + ")",
          "SELECT ('', 1) IN (SELECT toString(number), number" + MANY + ")",
          "SELECT length(range(400000000))",
          "SELECT arrayUniq(range(40000000))",
          "SELECT arrayMap(x -> toInt256(x), range(8000000))",
          "SELECT arrayMap(x -> range(x), range(20000))",
          "SELECT splitByChar(',', concat(repeat('a,', 1000000), toString(number))) FROM numbers(200)",
          "SELECT groupArray(repeat(toString(number), 100000))" + MANY,
          "SELECT groupArray(arrayConcat(range(100000), [number]))" + MANY,
          "SELECT " + list(2000, i -> "number + " + i) + MANY,
          "INSERT INTO t SELECT uniqExact(number)" + MANY,
          "SELECT [" + "1,".repeat(4_000_000) + "1]");

  @TempDir Path directory;
  private Process server;
  private URI address;

  private static String list(int count, java.util.function.IntFunction<String> item) {
    return IntStream.range(0, count).mapToObj(item).collect(Collectors.joining(", "));
  }

  private void start(Class<?> main, String heap) throws IOException {
    ProcessBuilder builder =
        Cli.process(directory, "server", "--path=" + directory.resolve("data"), "--http-port=0");
    List<String> command = new ArrayList<>(builder.command());
    command.set(command.indexOf(Main.class.getName()), main.getName());
    command.remove("-XX:TieredStopAtLevel=1");
    command.addAll(1, List.of(heap, "-XX:+UseG1GC")); // the launcher's collector
    server = builder.command(command).redirectError(directory.resolve("log").toFile()).start();
    address = URI.create(server.inputReader().readLine().replaceAll(".* ", ""));
  }

  @AfterEach
  void stop() throws InterruptedException {
    server.destroyForcibly().waitFor();
  }

  private CompletableFuture<HttpResponse<String>> send(String statement) {
    return HTTP.sendAsync(
        HttpRequest.newBuilder(
                address.resolve(
                    "?max_query_size=16000000&default_format=Null"
                        + "&max_bytes_ratio_before_external_group_by=0"
                        + "&max_bytes_ratio_before_external_join=0"))
            .POST(HttpRequest.BodyPublishers.ofString(statement))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  /** Sends pings and small inserts until the statements have failed; returns how many inserts. */
  private int refusedBesideSmallRequests(List<String> statements) throws Exception {
    List<CompletableFuture<HttpResponse<String>>> answers =
        statements.stream().map(this::send).toList();
    CompletableFuture<Void> all =
        CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new));
    int inserts = 0;
    do {
      HttpRequest ping = HttpRequest.newBuilder(address.resolve("ping")).build();
      assertThat(HTTP.send(ping, HttpResponse.BodyHandlers.ofString()).body()).isEqualTo("Ok.\n");
      assertThat(send("INSERT INTO t VALUES (1)").join().body()).isEmpty();
      inserts++;
      all.copy().completeOnTimeout(null, 200, TimeUnit.MILLISECONDS).join();
    } while (!all.isDone());
    for (int i = 0; i < answers.size(); i++) {
      assertThat(answers.get(i).join().body())
          .as("%.100s", statements.get(i))
          .startsWith("Code: 241.");
    }
    return inserts;
  }

  private long metric(String name) {
    String query = "SELECT value FROM system.metrics WHERE metric = '%s' FORMAT TSV";
    return Long.parseLong(send(query.formatted(name)).join().body().strip());
  }

  @Tag("slow")
  @Test
  void aFullCacheOfColumnsGivesWayToAStatementThatNeedsItsHeap() throws Exception {
    start(Main.class, "-Xmx256m");
    assertThat(metric("ColumnsCacheSizeLimit")).isBetween(50L << 20, 64L << 20);
    String table =
        "CREATE TABLE t ENGINE = MergeTree ORDER BY tuple() SETTINGS max_bytes_to_merge_at_max_space_in_pool = 1"
            + " AS SELECT intHash64(number) AS x FROM numbers(9000000)";
    String sum = "SELECT sum(x) FROM t";
    // After a pause the second sum defers most segments. The third keeps those that are left.
    for (String statement : List.of(table, sum, sum, sum)) {
      assertThat(send(statement).join().body()).isEmpty();
    }
    long full = metric("ColumnsCacheBytes");
    assertThat(full).isBetween(45L << 20, 64L << 20);
    // The statements grow until one needs the cache's heap. None may be refused before.
    for (int keys = 6_000_000; metric("ColumnsCacheBytes") >= full; keys += keys / 4) {
      String large = "SELECT uniqExact(number) FROM numbers(%s) SETTINGS max_threads = 1";
      assertThat(send(large.formatted(keys)).join().body()).as("%d keys", keys).isEmpty();
    }
    assertThat(metric("ColumnsCacheBytes")).isLessThan(full);
  }

  @Tag("sweep")
  @Tag("slow")
  @Test
  void statementsThatWouldOutgrowTheHeapFailWhilePingsAndSmallInsertsGoOn() throws Exception {
    start(Main.class, "-Xmx400m");
    send("CREATE TABLE t (x UInt64) ENGINE = MergeTree ORDER BY x").join();
    int inserts = 0;
    for (int i = 0; i < TOO_LARGE.size(); i += Sweep.size(14, 1)) {
      inserts += refusedBesideSmallRequests(List.of(TOO_LARGE.get(i)));
    }
    inserts += refusedBesideSmallRequests(TOO_LARGE.subList(0, Sweep.size(2, 14)));

    assertThat(send("SELECT count() FROM t FORMAT TSV").join().body()).isEqualTo(inserts + "\n");
    String fits = "SELECT count() FROM t WHERE x IN (SELECT number FROM numbers(2000000))";
    assertThat(send(fits + " FORMAT TSV").join().body()).isEqualTo(inserts + "\n");
  }

  /** A server beside a thread that fills the heap and hides the error, as libraries do. */
  static final class Leaking {
    private record Link(Link next, List<Object> load) {}

    private static Link leaked;

    private Leaking() {}

    public static void main(String[] arguments) {
      new Thread(Leaking::leak).start();
      Main.main(arguments);
    }

    private static void leak() {
      try {
        System.in.read();
      } catch (IOException e) {
        throw new java.io.UncheckedIOException(e);
      }
      while (true) {
        try {
          leaked = new Link(leaked, new ArrayList<>(250));
        } catch (OutOfMemoryError hidden) {
          Thread.onSpinWait();
        }
      }
    }
  }

  @Test
  void theServerExitsWhenTheHeapDoesRunOut() throws Exception {
    start(Leaking.class, "-Xmx64m");
    server.getOutputStream().close();

    assertThat(server.waitFor()).isEqualTo(HeapWatchdog.STATUS);
    assertThat(Files.readString(directory.resolve("log"))).contains("the heap has run out");
  }
}
