package io.coppice.jdbc.micrometer;

import io.coppice.engine.Engine;
import io.coppice.engine.Event;
import io.coppice.query.status.TableFigures;
import io.coppice.query.system.SystemRow;
import io.coppice.query.system.SystemTables;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;

/**
 * The meters of an engine for Micrometer. Each reads the engine when its value is asked for.
 *
 * <pre>{@code
 * new CoppiceMetrics(connection.unwrap(Engine.class)).bindTo(registry);
 * }</pre>
 *
 * <p>Thread-safe. The engine is borrowed; once it is closed, the gauges are NaN.
 */
public final class CoppiceMetrics implements MeterBinder, AutoCloseable {
  private final Engine engine;
  private final Tags tags;
  private final List<Runnable> removals = new CopyOnWriteArrayList<>();

  /** The meters of an engine, without tags of their own. */
  public CoppiceMetrics(Engine engine) {
    this(engine, Tags.empty());
  }

  /** The meters of an engine, with tags that tell them from those of another. */
  public CoppiceMetrics(Engine engine, Iterable<Tag> tags) {
    this.engine = engine;
    this.tags = Tags.of(tags);
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    for (Event event : Event.values()) {
      keep(
          registry,
          FunctionCounter.builder(
                  "coppice.events." + dotted(event.text()),
                  engine.statistics(),
                  counts -> (double) counts.count(event))
              .description(event.description())
              .tags(tags)
              .register(registry));
    }
    for (SystemRow metric : metrics()) {
      String name = metric.field("metric");
      gauge(registry, "metrics." + dotted(name), metric.field("description"), () -> metric(name));
    }
    gauge(
        registry, "rows", "Rows of all MergeTree tables.", () -> tables(TableFigures::rows).sum());
    gauge(
        registry,
        "bytes",
        "Bytes of the active parts of all tables.",
        () -> tables(TableFigures::bytes).sum());
    gauge(
        registry,
        "max.parts.in.partition",
        "The most active parts of one partition.",
        () -> tables(TableFigures::mostParts).max().orElse(0));
    gauge(
        registry,
        "replicas.read.only",
        "Replicas that are read-only.",
        () -> tables(table -> table.readOnly() ? 1 : 0).sum());
    gauge(
        registry,
        "replicas.queue.size",
        "Entries in the queues of all replicas.",
        () -> tables(TableFigures::queueSize).sum());
    gauge(
        registry,
        "replicas.max.delay.seconds",
        "The greatest delay of a replica.",
        () -> tables(TableFigures::delaySeconds).max().orElse(0));
    gauge(
        registry,
        "disk.free.bytes",
        "Free bytes on the disk of the data directory.",
        () -> engine.diskUsage().freeBytes());
  }

  /** Micrometer's spelling of a name such as {@code InsertedRows}. */
  private static String dotted(String name) {
    return name.replaceFirst("^Coppice", "")
        .replaceAll("(?<=[a-z])(?=[A-Z])", ".")
        .toLowerCase(Locale.ROOT);
  }

  private void gauge(MeterRegistry registry, String name, String description, LongSupplier value) {
    keep(
        registry,
        Gauge.builder("coppice." + name, () -> whileOpen(value))
            .description(description)
            .tags(tags)
            .register(registry));
  }

  private double whileOpen(LongSupplier value) {
    try {
      engine.requireOpen();
      return (double) value.getAsLong();
    } catch (IllegalStateException closed) {
      return Double.NaN;
    }
  }

  private void keep(MeterRegistry registry, Meter meter) {
    removals.add(() -> registry.remove(meter));
  }

  private LongStream tables(ToLongFunction<TableFigures> figure) {
    return TableFigures.of(engine).stream().mapToLong(figure);
  }

  private long metric(String name) {
    return metrics().stream()
        .filter(row -> row.field("metric").equals(name))
        .mapToLong(row -> Long.parseLong(row.field("value")))
        .sum();
  }

  /** The rows of {@code system.metrics}. A query for them would count among the events. */
  private List<SystemRow> metrics() {
    try {
      return SystemTables.table("metrics")
          .rows(
              new SystemTables.Asked(
                  engine, Optional.empty(), Map.of(), column -> Optional.empty()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Takes the meters out of their registries. */
  @Override
  public void close() {
    removals.forEach(Runnable::run);
    removals.clear();
  }
}
