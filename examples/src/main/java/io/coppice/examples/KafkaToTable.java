package io.coppice.examples;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * Copies a Kafka topic into a replicated table exactly once. Each partition of the topic is a
 * producer, and offsets are its sequence numbers. So the table knows where to resume, and Kafka
 * stores no offsets. Any number of these programs may run, and be killed at any moment.
 *
 * <pre>
 * CREATE TABLE records (partition Int32, offset Int64, value String)
 *   ENGINE = ReplicatedMergeTree('/records', '{replica}') ORDER BY (partition, offset)
 *
 * KafkaToTable broker:9092 TOPIC http://replica1:8123 http://replica2:8123
 * </pre>
 */
public final class KafkaToTable implements ConsumerRebalanceListener {
  /** A newer epoch has written, or the table was restored and lacks earlier records. */
  private static final List<String> MARK_DIFFERS = List.of("649", "69");

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Consumer<byte[], byte[]> kafka;
  private final List<URI> replicas;
  private final Map<TopicPartition, Position> positions = new HashMap<>();
  private int replica;

  /** The table has the records before the offset {@code next}. */
  private record Position(long epoch, long next) {}

  private KafkaToTable(Consumer<byte[], byte[]> kafka, List<URI> replicas) {
    this.kafka = kafka;
    this.replicas = replicas;
  }

  public static void main(String[] arguments) {
    Map<String, Object> config =
        Map.of(
            "bootstrap.servers",
            arguments[0],
            "group.id",
            "coppice-records",
            "enable.auto.commit",
            false,
            "auto.offset.reset",
            "earliest",
            "isolation.level",
            "read_committed",
            "session.timeout.ms",
            6000,
            "heartbeat.interval.ms",
            1000);
    try (Consumer<byte[], byte[]> kafka =
        new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      KafkaToTable copier =
          new KafkaToTable(kafka, Stream.of(arguments).skip(2).map(URI::create).toList());
      kafka.subscribe(List.of(arguments[1]), copier);
      while (true) {
        ConsumerRecords<byte[], byte[]> batch = kafka.poll(Duration.ofSeconds(1));
        batch.partitions().forEach(partition -> copier.copy(partition, batch.records(partition)));
      }
    }
  }

  /** Reads the table's mark. This program's first insert then fences the last owner. */
  @Override
  public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
    for (TopicPartition partition : partitions) {
      String[] mark =
          send(
                  "SELECT max(epoch) + 1, max(next_sequence) FROM system.coppice_producers"
                      + " WHERE database = currentDatabase() AND table = 'records'"
                      + " AND producer = {producer:String}",
                  Map.of("param_producer", partition))
              .orElseThrow()
              .strip()
              .split("\t", -1);
      Position position = new Position(Long.parseLong(mark[0]), Long.parseLong(mark[1]));
      positions.put(partition, position);
      kafka.seek(partition, position.next());
    }
  }

  @Override
  public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
    partitions.forEach(positions::remove);
  }

  private void copy(TopicPartition partition, List<ConsumerRecord<byte[], byte[]>> records) {
    StringBuilder insert = new StringBuilder("INSERT INTO records FORMAT TabSeparated\n");
    for (ConsumerRecord<byte[], byte[]> record : records) {
      byte[] value = record.value() == null ? new byte[0] : record.value();
      insert.append(record.partition() + "\t" + record.offset() + "\t");
      insert.append(HexFormat.of().withPrefix("\\x").formatHex(value)).append('\n');
    }
    Position position = positions.get(partition);
    Map<String, Object> settings =
        Map.of(
            "coppice_producer",
            partition,
            "coppice_producer_epoch",
            position.epoch(),
            "coppice_producer_sequence",
            position.next(),
            "coppice_producer_sequence_column",
            "offset"); // transactions leave gaps
    if (send(insert.toString(), settings).isPresent()) {
      long last = records.get(records.size() - 1).offset();
      positions.put(partition, new Position(position.epoch(), last + 1));
    } else {
      onPartitionsAssigned(List.of(partition)); // the next poll tells whose it is now
    }
  }

  /** Tries one replica after the other until one answers. Empty if the mark must be read again. */
  private Optional<String> send(String statement, Map<String, Object> settings) {
    StringBuilder query = new StringBuilder("/?");
    settings.forEach(
        (name, value) ->
            query.append(name + "=" + URLEncoder.encode(value.toString(), UTF_8) + "&"));
    try {
      for (; ; replica = (replica + 1) % replicas.size()) {
        HttpRequest request =
            HttpRequest.newBuilder(replicas.get(replica).resolve(query.toString()))
                .timeout(Duration.ofSeconds(10))
                .POST(HttpRequest.BodyPublishers.ofString(statement))
                .build();
        try {
          HttpResponse<String> answer = http.send(request, HttpResponse.BodyHandlers.ofString());
          if (answer.statusCode() == 200) {
            return Optional.of(answer.body());
          } else if (MARK_DIFFERS.contains(
              answer.headers().firstValue("X-ClickHouse-Exception-Code").orElse(""))) {
            return Optional.empty();
          }
          System.err.println(replicas.get(replica) + ": " + answer.body().strip());
        } catch (IOException e) {
          System.err.println(replicas.get(replica) + ": " + e); // a retry doubles nothing
        }
        Thread.sleep(200);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
  }
}
