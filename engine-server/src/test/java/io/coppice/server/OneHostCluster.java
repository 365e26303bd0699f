package io.coppice.server;

import io.coppice.engine.Engine;
import io.coppice.fixtures.peer.FileServer;
import io.coppice.fixtures.peer.FreePorts;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A server with a keeper, which is the one host of the cluster {@code c}. With {@code
 * prefer_localhost_replica = 0} it reaches itself as a shard over its native port.
 */
final class OneHostCluster implements AutoCloseable {
  /** The DDL worker and the shards have a profile, which must not change what a statement means. */
  private static final String YAML =
      """
      path: DIR/data
      durability: fast
      http_port: 0
      interserver_http_port: 0
      tcp_port: PORT
      keeper_server: {tcp_port: 0}
      distributed_ddl: {pool_size: 1, profile: own}
      macros: {shard: one, replica: one}
      profiles: {default: {}, own: {cast_keep_nullable: 1, join_use_nulls: 1}}
      users:
        default: {password: '', access_management: 1}
        link: {password: secret, profile: own}
      remote_servers: {c: {shard: {replica: {host: 127.0.0.1, port: PORT, user: link, password: secret}}}}
      """;

  final int port = FreePorts.next();
  private final CoppiceServer server;

  OneHostCluster(Path directory) throws IOException {
    this(directory, "");
  }

  /** Its clients may read the directory {@code files}, and a server of files. */
  OneHostCluster(Path directory, FileServer web) throws IOException {
    this(
        directory,
        "user_files_path: DIR/files\nremote_url_allow_hosts: {host: '" + web.authority() + "'}");
  }

  private OneHostCluster(Path directory, String more) throws IOException {
    String yaml = (YAML + more).replace("DIR", directory.toString()).replace("PORT", "" + port);
    server =
        new CoppiceServer(
            ServerConfig.read(Files.writeString(directory.resolve("config.yaml"), yaml)));
  }

  Engine engine() {
    return server.engine();
  }

  URI url() {
    return server.addresses().get(0);
  }

  Client client() {
    return new Client(server.addresses().get(0));
  }

  /** A session with all rights, after some statements. */
  Session admin(String... statements) {
    return run(new Session(server.engine()), statements);
  }

  Session login(String user, String... statements) {
    return run(Session.of(server.engine(), user, ""), statements);
  }

  static Session run(Session session, String... statements) {
    try {
      for (String sql : statements) {
        try (QueryResult result = session.execute(sql)) {
          while (result.next()) {
            // The errors of ON CLUSTER come with its rows.
          }
        }
      }
      return session;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The values of the one column of a query, sorted. */
  static List<String> values(Session session, String query) {
    try (QueryResult result = session.execute(query)) {
      List<String> values = new ArrayList<>();
      while (result.next()) {
        for (int row = 0; row < result.batch().getRowCount(); row++) {
          values.add(String.valueOf(result.batch().getVector(0).getObject(row)));
        }
      }
      return values.stream().sorted().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    server.close();
  }
}
