package io.coppice.query;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Ensemble;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ReplicationConfig;
import io.coppice.replicated.exchange.PartTransport;
import java.io.IOException;
import java.time.Duration;

/** An engine with a session of its own, which is told SQL. It owns its ensemble. */
final class TestReplica implements AutoCloseable {
  final Engine engine;
  private final Ensemble ensemble;
  private final Session session;

  TestReplica(String name, EngineConfig config, Ensemble ensemble, PartTransport transport) {
    this.ensemble = ensemble;
    engine =
        Engine.open(
            config
                .withDurability(Durability.FAST)
                .withReplication(
                    ReplicationConfig.of(ensemble)
                        .withMacro("replica", name)
                        .withTransport(transport)));
    session = new Session(engine);
  }

  void run(String... statements) throws IOException {
    for (String sql : statements) {
      session.execute(sql).close();
    }
  }

  String tsv(String query) throws IOException {
    return Texts.tsv(session, engine.allocator(), query);
  }

  void refuses(ErrorCode code, String sql) {
    assertThatThrownBy(() -> tsv(sql), "%s", sql)
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code));
  }

  /** Waits, for a minute at most, until a query gives this answer. */
  void awaits(String query, String answer) throws IOException {
    long deadline = System.nanoTime() + Duration.ofMinutes(1).toNanos();
    String found = tsv(query);
    while (!found.equals(answer) && System.nanoTime() < deadline) {
      TimeSource.system().pause(Duration.ofMillis(10));
      found = tsv(query);
    }
    assertThat(found).as(query).isEqualTo(answer);
  }

  @Override
  public void close() {
    try (ensemble) {
      engine.close();
    }
  }
}
