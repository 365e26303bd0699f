package io.coppice.query.system;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.object.CachedStore;
import io.coppice.engine.Engine;
import io.coppice.engine.Event;
import io.coppice.engine.MergeInfo;
import io.coppice.engine.PartTotals;
import java.io.IOException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.AbstractList;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;

/**
 * A server's last samples of its figures, in memory: {@code system.metric_log} and {@code
 * system.asynchronous_metric_log}. A sample takes about 600 bytes. Thread-safe.
 */
public final class MetricLog {
  private final int mostSamples;
  private final SystemFigures system = new SystemFigures();

  @GuardedBy("this")
  private final Deque<Sample> samples = new ArrayDeque<>();

  @GuardedBy("this")
  private final Map<String, Long> totals = new HashMap<>();

  /** Values by name. Samples share their list of names while it stays the same. */
  private static final class Figures {
    private final List<String> names;
    private final double[] values;

    Figures(Map<String, ? extends Number> byName, Optional<Figures> before) {
      List<String> own = List.copyOf(byName.keySet());
      names = before.map(figures -> figures.names).filter(own::equals).orElse(own);
      values = byName.values().stream().mapToDouble(Number::doubleValue).toArray();
    }
  }

  private record Sample(long millis, Figures columns, Figures asynchronous) {
    SystemRow row() {
      return new SystemRow()
          .set("event_date", LocalDate.ofInstant(Instant.ofEpochMilli(millis), ZoneOffset.UTC))
          .time("event_time", millis);
    }
  }

  /** A log that forgets all but so many samples. */
  public MetricLog(int mostSamples) {
    this.mostSamples = mostSamples;
  }

  /**
   * Takes a sample. Events count from the sample before.
   *
   * @param gauges what the server counts at this moment, by the names of {@code system.metrics}
   */
  public synchronized void sample(Engine engine, Map<String, Integer> gauges) throws IOException {
    Map<String, Long> columns = new LinkedHashMap<>();
    Map<String, Long> events = system.events();
    for (Event event : Event.values()) {
      events.put(event.text(), engine.statistics().count(event));
    }
    events.putAll(engine.objectStorage().events());
    for (CachedStore cache : engine.objectStorage().caches()) {
      CachedStore.Usage usage = cache.usage();
      events.merge("CachedReadBufferReadFromCacheBytes", usage.hitBytes(), Long::sum);
      events.merge("CachedReadBufferReadFromSourceBytes", usage.missBytes(), Long::sum);
      columns.merge("CurrentMetric_FilesystemCacheSize", usage.sizeBytes(), Long::sum);
    }
    events.forEach(
        (name, total) ->
            columns.put(
                "ProfileEvent_" + name,
                total - Objects.requireNonNullElse(totals.put(name, total), 0L)));
    new TreeMap<>(gauges)
        .forEach((name, value) -> columns.put("CurrentMetric_" + name, (long) value));
    Map<String, Double> asynchronous = system.metrics();
    asynchronous.put("Uptime", engine.uptime().toMillis() / 1e3);
    asynchronous.put("ColumnsCacheBytes", (double) engine.columnCache().sizeBytes());
    tables(engine, columns, asynchronous);
    Optional<Sample> last = Optional.ofNullable(samples.peekLast());
    samples.add(
        new Sample(
            engine.config().time().wallMillis(),
            new Figures(columns, last.map(Sample::columns)),
            new Figures(asynchronous, last.map(Sample::asynchronous))));
    if (samples.size() > mostSamples) {
      samples.removeFirst();
    }
  }

  private static void tables(
      Engine engine, Map<String, Long> columns, Map<String, Double> asynchronous)
      throws IOException {
    LongSummaryStatistics partitions = new LongSummaryStatistics();
    LongAdder parts = new LongAdder();
    LongAdder rows = new LongAdder();
    LongAdder bytes = new LongAdder();
    List<MergeInfo> running = new ArrayList<>();
    ServedTables.rows(
        engine.tables(),
        (table, none) -> {
          PartTotals totals = table.totals();
          parts.add(totals.parts());
          partitions.accept(totals.mostParts());
          rows.add(totals.rows());
          bytes.add(totals.sizeBytes());
          running.addAll(table.merges());
        });
    long mutations = running.stream().filter(MergeInfo::mutation).count();
    columns.put("CurrentMetric_Merge", running.size() - mutations);
    columns.put("CurrentMetric_PartMutation", mutations);
    columns.put("CurrentMetric_PartsActive", parts.sum());
    columns.put("CurrentMetric_MemoryTracking", engine.takenBytes());
    asynchronous.put("TotalPartsOfMergeTreeTables", (double) parts.sum());
    asynchronous.put("MaxPartCountForPartition", (double) Math.max(0, partitions.getMax()));
    asynchronous.put("TotalRowsOfMergeTreeTables", rows.doubleValue());
    asynchronous.put("TotalBytesOfMergeTreeTables", bytes.doubleValue());
  }

  private synchronized List<Sample> samples() {
    return List.copyOf(samples);
  }

  List<SystemRow> rows(SystemTables.Asked asked) {
    List<SystemRow> rows = new ArrayList<>();
    for (Sample sample : samples()) {
      SystemRow row = sample.row().micros("event_time_microseconds", sample.millis());
      Figures figures = sample.columns();
      for (int i = 0; i < figures.values.length; i++) {
        if (figures.values[i] != 0 && asked.wanted().test(figures.names.get(i))) {
          row.set(figures.names.get(i), (long) figures.values[i]);
        }
      }
      rows.add(row);
    }
    return rows;
  }

  /** The rows are made as they are read, because there are many to a sample. */
  List<SystemRow> asynchronousRows(SystemTables.Asked asked) {
    Optional<Set<String>> only = asked.only().apply("metric");
    record Place(Sample sample, int index) {}
    List<Place> places = new ArrayList<>();
    for (Sample sample : samples()) {
      List<String> names = sample.asynchronous().names;
      for (int i = 0; i < names.size(); i++) {
        if (only.isEmpty() || only.get().contains(names.get(i))) {
          places.add(new Place(sample, i));
        }
      }
    }
    return new AbstractList<>() {
      @Override
      public SystemRow get(int index) {
        return row(places.get(index).sample(), places.get(index).index());
      }

      @Override
      public int size() {
        return places.size();
      }
    };
  }

  synchronized List<SystemRow> latestRows() {
    Sample last = samples.peekLast();
    return last == null
        ? List.of()
        : IntStream.range(0, last.asynchronous().values.length)
            .mapToObj(i -> row(last, i))
            .toList();
  }

  private static SystemRow row(Sample sample, int index) {
    Figures figures = sample.asynchronous();
    return sample.row().set("metric", figures.names.get(index)).set("value", figures.values[index]);
  }
}
