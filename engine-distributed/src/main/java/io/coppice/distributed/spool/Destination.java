package io.coppice.distributed.spool;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.Cluster.Replica;
import io.coppice.parts.name.FileNames;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The name of a spool directory, which says where its files go: to any one of the replicas that it
 * names. A name is a comma-separated list of elements of these forms.
 *
 * <pre>
 *   shard2_all_replicas                          any replica of shard 2
 *   shard2_replica1                              one replica of shard 2
 *   user[:password]@host:port[#database][+secure]   an address; the texts are escaped like file names
 * </pre>
 *
 * <p>{@link ShardServers} records what the numbers stood for. A suffix such as {@code _2} names a
 * further directory, while the first has files for other servers.
 */
public record Destination(String name) {
  private static final Pattern COMPACT =
      Pattern.compile("shard([0-9]{1,9})_(?:all_replicas|replica([0-9]{1,9}))(?:_[0-9]{1,9})?");
  private static final Pattern ADDRESS =
      Pattern.compile("([\\w%]+)(?::([\\w%]*))?@([\\w%]+):([0-9]{1,5})(?:#([\\w%]*))?(\\+secure)?");

  /** The destination that a directory's name stands for; empty if it is no spool directory. */
  public static Optional<Destination> parse(String name) {
    for (String element : name.split(",", -1)) {
      if (!COMPACT.matcher(element).matches() && address(element).isEmpty()) {
        return Optional.empty();
      }
    }
    return Optional.of(new Destination(name));
  }

  /** Any replica of a shard, by its number. */
  public static Destination ofShard(int shard) {
    return new Destination("shard" + shard + "_all_replicas");
  }

  /** One replica of a shard, by their numbers. */
  public static Destination ofReplica(int shard, int replica) {
    return new Destination("shard" + shard + "_replica" + replica);
  }

  /** Any of these replicas, by their addresses and credentials. */
  public static Destination ofAddresses(List<Replica> replicas) {
    return new Destination(
        replicas.stream().map(Destination::element).collect(Collectors.joining(",")));
  }

  /** Whether it names one shard or replica by its number. */
  public boolean isNumbered() {
    return COMPACT.matcher(name).matches();
  }

  /** The name of a further directory for this numbered destination. */
  public Destination further(int count) {
    return new Destination(name + "_" + count);
  }

  /** All shards of a cluster if this is a shard, and otherwise all replicas. */
  List<Destination> allLike(Cluster cluster) {
    List<Destination> all = new ArrayList<>();
    for (int shard = 1; shard <= cluster.shards().size(); shard++) {
      if (name.contains("_all_replicas")) {
        all.add(ofShard(shard));
      } else {
        for (int replica = 1; replica <= cluster.shard(shard).replicas().size(); replica++) {
          all.add(ofReplica(shard, replica));
        }
      }
    }
    return all;
  }

  private static String element(Replica replica) {
    return FileNames.escape(replica.user())
        + (replica.password().isEmpty() ? "" : ":" + FileNames.escape(replica.password()))
        + "@"
        + FileNames.escape(replica.host())
        + ":"
        + replica.port()
        + (replica.defaultDatabase().isEmpty()
            ? ""
            : "#" + FileNames.escape(replica.defaultDatabase()))
        + (replica.secure() ? "+secure" : "");
  }

  private static Optional<Replica> address(String element) {
    Matcher parts = ADDRESS.matcher(element);
    if (!parts.matches() || Integer.parseInt(parts.group(4)) > 65_535) {
      return Optional.empty();
    }
    List<String> texts = new ArrayList<>();
    for (int group : new int[] {1, 2, 3, 5}) {
      FileNames.tryUnescape(Optional.ofNullable(parts.group(group)).orElse(""))
          .ifPresent(texts::add);
    }
    return texts.size() < 4
        ? Optional.empty()
        : Optional.of(
            Replica.at(texts.get(2), Integer.parseInt(parts.group(4)))
                .withCredentials(texts.get(0), texts.get(1))
                .withDefaultDatabase(texts.get(3))
                .withSecure(parts.group(6) != null));
  }

  /**
   * The replicas, any one of which may take the files.
   *
   * @param cluster asked only if the name has numbers
   * @throws EngineException INVALID_SHARD_ID if the cluster has no such shard or replica
   */
  public List<Replica> replicas(Supplier<Cluster> cluster) {
    List<Replica> replicas = new ArrayList<>();
    for (String element : name.split(",", -1)) {
      Matcher compact = COMPACT.matcher(element);
      if (!compact.matches()) {
        replicas.add(address(element).orElseThrow());
        continue;
      }
      List<Replica> all = cluster.get().shard(Integer.parseInt(compact.group(1))).replicas();
      if (compact.group(2) == null) {
        replicas.addAll(all);
        continue;
      }
      int number = Integer.parseInt(compact.group(2));
      if (number < 1 || number > all.size()) {
        throw EngineException.of(
            ErrorCode.INVALID_SHARD_ID,
            "shard %s of cluster %s has no replica %d, for which rows are queued; add the"
                + " replica to the cluster again, or deliver the files with coppice spool send"
                + " --to HOST:PORT",
            compact.group(1),
            cluster.get().name(),
            number);
      }
      replicas.add(all.get(number - 1));
    }
    return replicas;
  }

  /** A path or message without the passwords that names of directories may hold. */
  public static String masked(String text) {
    return text.indexOf('@') < 0 ? text : text.replaceAll(":[\\w%]+@", ":*@");
  }

  /** The name without passwords. */
  @Override
  public String toString() {
    return masked(name);
  }
}
