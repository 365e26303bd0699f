package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.jdbc.micrometer.CoppiceMetrics;
import io.coppice.query.Session;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The meters for Micrometer. */
class MetricsTest {
  @Test
  void metersFollowTheEngineUntilItIsClosed(@TempDir Path directory) throws IOException {
    MeterRegistry registry = new SimpleMeterRegistry();
    CoppiceMetrics metrics;
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      metrics = new CoppiceMetrics(engine, Tags.of("engine", "main"));
      metrics.bindTo(registry);
      Session session = new Session(engine);
      session.update("CREATE TABLE t (k Int32)");
      session.update("INSERT INTO t VALUES (1), (2)");
      session.update("INSERT INTO t VALUES (3)");

      assertThat(registry.getMeters())
          .allSatisfy(
              meter ->
                  assertThat(meter.measure().iterator().next().getValue())
                      .as("%s", meter.getId())
                      .isNotNaN());
      assertThat(
              registry.get("coppice.events.query").tag("engine", "main").functionCounter().count())
          .isEqualTo(3);
      assertThat(registry.get("coppice.events.inserted.rows").functionCounter().count())
          .isEqualTo(3);
      assertThat(registry.get("coppice.metrics.parts.active").gauge().value()).isEqualTo(2);
      assertThat(registry.get("coppice.max.parts.in.partition").gauge().value()).isEqualTo(2);
      assertThat(registry.get("coppice.rows").gauge().value()).isEqualTo(3);
    }
    assertThat(registry.get("coppice.rows").gauge().value()).isNaN();
    metrics.close();
    assertThat(registry.getMeters()).isEmpty();
  }
}
