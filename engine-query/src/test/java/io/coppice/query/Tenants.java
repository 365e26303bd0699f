package io.coppice.query;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.SimTime;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.parts.text.DataFormat;
import java.io.IOException;
import java.io.UncheckedIOException;

/** An engine with the users ann and bob, who may do all in the database {@code own}. */
final class Tenants implements AutoCloseable {
  final SimTime time = new SimTime(1_800_000_000_000L);
  private final SimDisk disk = new SimDisk(1);
  private final int threads;
  Engine engine;

  Tenants(int backgroundThreads) {
    threads = backgroundThreads;
    engine = open();
    admin(
        "CREATE DATABASE d; CREATE DATABASE own; CREATE USER ann, bob; GRANT ALL ON own.* TO ann, bob;"
            + " CREATE TABLE d.t (k UInt32, tenant String) ENGINE = MergeTree PARTITION BY tenant ORDER BY k;"
            + " INSERT INTO d.t VALUES (1, 'a'), (2, 'b'), (3, 'hidden')");
  }

  private Engine open() {
    Cluster one = Cluster.of("c", Cluster.Shard.of(Cluster.Replica.thisEngine()));
    return Engine.open(
        EngineConfig.on(disk).withTime(time).withBackgroundThreads(threads).withClusters(one));
  }

  void restart() {
    engine.close();
    engine = open();
  }

  Session login(String user) {
    return Session.of(engine, user, "");
  }

  /** The result of the last statement. */
  String run(Session session, String statements) {
    String last = "";
    try {
      for (String sql : statements.split("; ", -1)) {
        last = Texts.text(session, engine.allocator(), sql, DataFormat.named("TSVRaw"));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return last.strip();
  }

  String admin(String statements) {
    return run(new Session(engine), statements);
  }

  String ann(String statements) {
    return run(login("ann"), statements);
  }

  /** The message of the error that some statements must end with. */
  String fails(ErrorCode code, Session session, String statements) {
    String[] message = {""};
    assertThatThrownBy(() -> run(session, statements), "%s", statements)
        .isInstanceOfSatisfying(
            EngineException.class,
            e -> {
              message[0] = e.getMessage();
              assertThat(e.code()).as("%s: %s", statements, e.getMessage()).isEqualTo(code);
            });
    return message[0];
  }

  String annFails(ErrorCode code, String statements) {
    return fails(code, login("ann"), statements);
  }

  String adminFails(ErrorCode code, String statements) {
    return fails(code, new Session(engine), statements);
  }

  @Override
  public void close() {
    engine.close();
  }
}
