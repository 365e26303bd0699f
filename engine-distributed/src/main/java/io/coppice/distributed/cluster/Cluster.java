package io.coppice.distributed.cluster;

import io.coppice.base.check.Check;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.List;

/**
 * A named list of shards, each with its replicas. Immutable.
 *
 * <pre>{@code
 * Cluster.of("two", Shard.of(Replica.at("a", 9000)), Shard.of(Replica.at("b", 9000)).withWeight(2))
 * }</pre>
 *
 * @param shards at least one; ClickHouse's {@code shard_num} is the index plus 1
 */
public record Cluster(String name, List<Shard> shards) {
  public Cluster {
    Check.argument(!shards.isEmpty(), "cluster %s has no shard", name);
    shards = List.copyOf(shards);
  }

  /** A cluster of these shards. */
  public static Cluster of(String name, Shard... shards) {
    return new Cluster(name, List.of(shards));
  }

  /**
   * The shard with a number, counted from 1.
   *
   * @throws EngineException INVALID_SHARD_ID
   */
  public Shard shard(long number) {
    if (number < 1 || number > shards.size()) {
      throw EngineException.of(
          ErrorCode.INVALID_SHARD_ID,
          "cluster %s has no shard %d; its shards are 1 to %d",
          name,
          number,
          shards.size());
    }
    return shards.get((int) number - 1);
  }

  /**
   * The servers that hold one share of the rows.
   *
   * @param weight its share of new rows, 0 or more
   * @param internalReplication whether the replicas copy rows to each other, so that an insert goes
   *     to one of them; otherwise it goes to each
   * @param replicas at least one
   */
  public record Shard(int weight, boolean internalReplication, List<Replica> replicas) {
    public Shard {
      Check.argument(weight >= 0, "the weight of a shard is %s, expected 0 or more", weight);
      Check.argument(!replicas.isEmpty(), "a shard needs at least one replica");
      replicas = List.copyOf(replicas);
    }

    /** A shard of weight 1 without internal replication. */
    public static Shard of(Replica... replicas) {
      return new Shard(1, false, List.of(replicas));
    }

    /** The same shard with another weight. */
    public Shard withWeight(int other) {
      return new Shard(other, internalReplication, replicas);
    }

    /** The same shard with or without internal replication. */
    public Shard withInternalReplication(boolean other) {
      return new Shard(weight, other, replicas);
    }
  }

  /**
   * A server, and how to log in to it.
   *
   * @param port of the native protocol
   * @param defaultDatabase used where a Distributed table names no database; may be empty
   * @param secure whether the connection uses TLS
   * @param priority replicas with a lower number are tried first
   * @param local whether it is this engine, which needs no connection
   */
  public record Replica(
      String host,
      int port,
      String user,
      String password,
      String defaultDatabase,
      boolean secure,
      long priority,
      boolean local) {
    public Replica {
      Check.argument(!host.isEmpty(), "a replica needs a host name or address");
      Check.argument(
          0 <= port && port <= 65_535, "the port of a replica is %s, expected 0 to 65535", port);
    }

    /** A server that lets the user {@code default} in without a password. */
    public static Replica at(String host, int port) {
      return new Replica(host, port, "default", "", "", false, 1, false);
    }

    /** The engine that is configured with this cluster. */
    public static Replica thisEngine() {
      return at("localhost", 0).withLocal(true);
    }

    /** The same server with another user. */
    public Replica withCredentials(String otherUser, String otherPassword) {
      return new Replica(
          host, port, otherUser, otherPassword, defaultDatabase, secure, priority, local);
    }

    /** The same server with another default database. */
    public Replica withDefaultDatabase(String other) {
      return new Replica(host, port, user, password, other, secure, priority, local);
    }

    /** The same server with or without TLS. */
    public Replica withSecure(boolean other) {
      return new Replica(host, port, user, password, defaultDatabase, other, priority, local);
    }

    /** The same server with another priority. */
    public Replica withPriority(long other) {
      return new Replica(host, port, user, password, defaultDatabase, secure, other, local);
    }

    /** The same server as this engine, or as another one. */
    public Replica withLocal(boolean other) {
      return new Replica(host, port, user, password, defaultDatabase, secure, priority, other);
    }

    /** Host and port, for messages. */
    public String address() {
      return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }

    /** Without the password. */
    @Override
    public String toString() {
      return user + "@" + address();
    }
  }
}
