package io.coppice.query.function;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.function.JavaFunction;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** An engine with a cluster of two shards in itself, and the Java functions of one test. */
final class JavaWorld implements AutoCloseable {
  private final Path directory;
  private final List<JavaFunction.Registration> registered = new ArrayList<>();
  Engine engine;
  Session session;

  JavaWorld(Path directory) {
    this.directory = directory;
    open();
  }

  private void open() {
    Cluster.Shard shard = Cluster.Shard.of(Cluster.Replica.thisEngine());
    EngineConfig config = EngineConfig.at(directory).withDurability(Durability.FAST).withThreads(3);
    engine = Engine.open(config.withClusters(Cluster.of("twice", shard, shard)));
    session = new Session(engine);
  }

  void restart() {
    engine.close();
    open();
  }

  void register(JavaFunction... functions) {
    Stream.of(functions).forEach(function -> registered.add(function.register()));
  }

  void unregister() {
    registered.forEach(JavaFunction.Registration::close);
  }

  void run(String... statements) throws IOException {
    for (String sql : statements) {
      session.execute(sql).close();
    }
  }

  String tsv(String query) throws IOException {
    return Texts.tsv(session, engine.allocator(), query);
  }

  void answers(String query, String expected) throws IOException {
    assertThat(tsv(query)).as(query).isEqualTo(expected);
  }

  EngineException refuses(ErrorCode code, String sql) {
    EngineException error = catchThrowableOfType(EngineException.class, () -> tsv(sql));
    assertThat(error).as(sql).isNotNull();
    assertThat(error.code()).as(error.getMessage()).isEqualTo(code);
    return error;
  }

  @Override
  public void close() {
    try {
      engine.close();
    } finally {
      unregister();
    }
  }
}
