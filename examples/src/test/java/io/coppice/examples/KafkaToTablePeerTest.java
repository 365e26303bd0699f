package io.coppice.examples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.base.time.TimeSource;
import io.coppice.cli.Main;
import io.coppice.fixtures.peer.FreePorts;
import io.coppice.fixtures.peer.KafkaPeer;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The example against a real broker, two replicas and three keepers, all processes. In each round
 * the example, a replica and the keepers' leader are killed at random moments. {@code
 * -Dcoppice.count=N} sets the number of rounds.
 */
@Tag("peer")
@Timeout(1800)
class KafkaToTablePeerTest {
  private static final long SEED = Seeds.seed();
  private static final int RECORDS_EACH = 20;

  private final Random random = new Random(SEED);
  private final List<Integer> keeperPorts = FreePorts.next(6);
  private final List<Integer> httpPorts = FreePorts.next(2);
  private final Map<String, List<String>> commands = new HashMap<>();
  private final Map<String, Process> processes = new HashMap<>();
  private volatile boolean producing = true;

  @TempDir Path directory;

  @AfterEach
  void endProcesses() {
    producing = false;
    processes.values().forEach(process -> process.destroyForcibly().onExit().join());
  }

  @Test
  void eachRecordIsInTheTableAndItsViewOnce() throws Exception {
    try (KafkaPeer kafka = KafkaPeer.start(directory)) {
      startCluster();
      launch("example", KafkaToTable.class, kafka.address(), "events", url(0), url(1));
      CompletableFuture<Long> sent = CompletableFuture.supplyAsync(() -> produce(kafka));
      for (int round = Seeds.count(2); round > 0; round--) {
        awaitProgress(sent);
        List<String> victims =
            new ArrayList<>(List.of("example", "replica" + random.nextInt(2), leader()));
        Collections.shuffle(victims, random);
        for (String victim : victims) {
          processes.get(victim).destroyForcibly().waitFor();
          TimeSource.system().pause(Duration.ofMillis(random.nextInt(300)));
        }
        for (String victim : victims) {
          start(victim);
        }
      }
      awaitProgress(sent);
      producing = false;
      long count = sent.join();
      for (int replica = 0; replica < 2; replica++) {
        requireEachOnce(replica, count);
      }
    }
  }

  @Test
  void theExampleStopsWhereItWouldSkipRecords() throws Exception {
    try (KafkaPeer kafka = KafkaPeer.start(directory);
        Admin admin = Admin.create(Map.of("bootstrap.servers", kafka.address()))) {
      coppice("replica0", "server --no-warm-up --http-port " + httpPorts.get(0));
      String create =
          "CREATE TABLE IF NOT EXISTS records (partition Int32, offset Int64, value String) ENGINE"
              + " = MergeTree ORDER BY offset";
      await(() -> sql(0, create).isEmpty());
      TopicPartition partition = new TopicPartition("events", 0);
      append(kafka, 8);
      admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(3))).all().get();
      launch("example", KafkaToTable.class, kafka.address(), "events", url(0));
      awaitRows(5);

      processes.get("example").destroyForcibly().waitFor();
      append(kafka, 6);
      admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(10))).all().get();
      start("example");
      requireStopped("Kafka has deleted or truncated the records at {events-0=8}");
      sql(0, "SYSTEM SET PRODUCER 'events-0' TO 10 IN TABLE records");
      start("example");
      awaitRows(9);

      sql(0, "ALTER TABLE records ADD CONSTRAINT small CHECK offset < 14");
      append(kafka, 1);
      requireStopped("VIOLATED_CONSTRAINT");

      admin.deleteTopics(List.of("events")).all().get();
      await(() -> !admin.listTopics().names().get().contains("events"));
      append(kafka, 20);
      start("example");
      requireStopped("the topic events was made again");
      awaitRows(9);
    }
  }

  private static void append(KafkaPeer kafka, int count) throws Exception {
    try (Producer<String, String> producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", kafka.address(), "max.block.ms", 300_000),
            new StringSerializer(),
            new StringSerializer())) {
      for (int i = 0; i < count; i++) {
        producer.send(new ProducerRecord<>("events", 0, "", "record")).get();
      }
    }
  }

  private void awaitRows(int count) throws Exception {
    await(() -> sql(0, "SELECT count() FROM records").equals(Integer.toString(count)));
  }

  private void requireStopped(String why) throws Exception {
    await(() -> !processes.get("example").isAlive());
    assertThat(processes.get("example").exitValue()).isEqualTo(1);
    assertThat(Files.readAllLines(directory.resolve("log")))
        .anyMatch(line -> line.startsWith("stopped: ") && line.contains(why));
  }

  private void requireEachOnce(int replica, long count) throws Exception {
    await(() -> Long.parseLong(sql(replica, "SELECT uniqExact(value) FROM records")) >= count);
    await(() -> sql(replica, "SYSTEM SYNC REPLICA records").isEmpty());
    await(() -> sql(replica, "SYSTEM SYNC REPLICA totals").isEmpty());
    assertThat(
            sql(
                replica,
                "SELECT count(), uniqExact(value), countIf(value LIKE 'kept\\t%'),"
                    + " (SELECT sum(n) FROM totals) FROM records"))
        .isEqualTo("%s\t%<s\t%<s\t%<s".formatted(count));
    System.out.println(count + " records are on replica " + replica + " once");
  }

  /** Every fifth transaction is aborted, so the offsets have gaps. Returns the others' records. */
  private long produce(KafkaPeer kafka) {
    Map<String, Object> config =
        Map.of(
            "bootstrap.servers",
            kafka.address(),
            "transactional.id",
            "test",
            "max.block.ms",
            300_000);
    long kept = 0;
    try (Producer<String, String> producer =
        new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      producer.initTransactions();
      for (int batch = 0; producing; batch++) {
        boolean aborted = batch % 5 == 4;
        List<Future<?>> sends = new ArrayList<>();
        producer.beginTransaction();
        for (int i = 0; i < RECORDS_EACH; i++) {
          String value = (aborted ? "aborted" : "kept") + "\t" + batch + "\\\n" + i;
          sends.add(producer.send(new ProducerRecord<>("events", value, value)));
        }
        producer.flush();
        assertThat(sends).allMatch(Future::isDone);
        if (aborted) {
          producer.abortTransaction();
        } else {
          producer.commitTransaction();
          kept += RECORDS_EACH;
        }
        TimeSource.system().pause(Duration.ofMillis(30));
      }
    }
    return kept;
  }

  private void startCluster() throws Exception {
    String peers =
        IntStream.range(0, 3)
            .mapToObj(i -> (i + 1) + "=127.0.0.1:" + keeperPorts.get(3 + i))
            .collect(Collectors.joining(","));
    String hosts =
        keeperPorts.stream()
            .limit(3)
            .map(port -> "127.0.0.1:" + port)
            .collect(Collectors.joining(","));
    for (int i = 0; i < 3; i++) {
      coppice(
          "keeper" + i,
          "keeper --port %s --id %s --peers %s".formatted(keeperPorts.get(i), i + 1, peers));
    }
    for (int i = 0; i < 2; i++) {
      coppice(
          "replica" + i,
          "server --no-warm-up --http-port %s --zookeeper %s --macro replica=r%s --interserver-host 127.0.0.1 --interserver-port %s"
              .formatted(httpPorts.get(i), hosts, i, FreePorts.next()));
    }
    for (int replica : List.of(0, 1)) {
      for (String create :
          List.of(
              "TABLE IF NOT EXISTS records (partition Int32, offset Int64, value String) ENGINE ="
                  + " ReplicatedMergeTree('/records', '{replica}') ORDER BY (partition, offset)",
              "TABLE IF NOT EXISTS totals (n UInt64)"
                  + " ENGINE = ReplicatedSummingMergeTree('/totals', '{replica}') ORDER BY tuple()",
              "MATERIALIZED VIEW IF NOT EXISTS counting TO totals AS SELECT count() AS n FROM"
                  + " records")) {
        await(() -> sql(replica, "CREATE " + create).isEmpty());
      }
    }
  }

  private void coppice(String name, String arguments) throws IOException {
    List<String> words = new ArrayList<>(List.of(arguments.split(" ", -1)));
    words.addAll(List.of("--path", directory.resolve(name).toString()));
    launch(name, Main.class, words.toArray(String[]::new));
  }

  private void launch(String name, Class<?> main, String... arguments) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Xmx512m",
                "-Djava.io.tmpdir=" + directory,
                "-cp",
                System.getProperty("java.class.path"),
                main.getName()));
    command.addAll(List.of(arguments));
    commands.put(name, command);
    start(name);
  }

  private void start(String name) throws IOException {
    processes.put(
        name,
        new ProcessBuilder(commands.get(name))
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(directory.resolve("log").toFile()))
            .start());
  }

  private String url(int replica) {
    return "http://127.0.0.1:" + httpPorts.get(replica);
  }

  private String sql(int replica, String statement) throws IOException {
    HttpURLConnection http = (HttpURLConnection) URI.create(url(replica)).toURL().openConnection();
    http.setDoOutput(true);
    http.setReadTimeout(60_000);
    http.getOutputStream().write(statement.getBytes(UTF_8));
    try (InputStream in = http.getInputStream()) {
      return new String(in.readAllBytes(), UTF_8).strip();
    }
  }

  private String leader() throws Exception {
    List<Integer> leaders = new ArrayList<>();
    await(() -> leaders.addAll(IntStream.range(0, 3).filter(this::leads).boxed().toList()));
    return "keeper" + leaders.get(0);
  }

  private boolean leads(int keeper) {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), keeperPorts.get(keeper))) {
      socket.setSoTimeout(1000);
      socket.getOutputStream().write("srvr".getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8).contains("Mode: leader");
    } catch (IOException e) {
      return false;
    }
  }

  /** Waits until both replicas have got more rows, so that inserts are under way. */
  private void awaitProgress(CompletableFuture<Long> sent) throws Exception {
    for (int replica : List.of(0, 1)) {
      List<Long> counts = new ArrayList<>();
      await(
          () -> {
            assertThat(sent).isNotDone();
            counts.add(Long.valueOf(sql(replica, "SELECT count() FROM records")));
            return counts.stream().distinct().count() > 4;
          });
    }
  }

  private void await(Callable<Boolean> condition) throws Exception {
    TimeSource time = TimeSource.system();
    String last = "";
    for (long start = time.monotonicNanos();
        time.monotonicNanos() - start < Duration.ofMinutes(4).toNanos();
        time.pause(Duration.ofMillis(100))) {
      try {
        if (condition.call()) {
          return;
        }
      } catch (IOException e) {
        last = e.toString();
      }
    }
    throw new AssertionError(
        "no progress: " + last + "\n" + Files.readString(directory.resolve("log")));
  }
}
