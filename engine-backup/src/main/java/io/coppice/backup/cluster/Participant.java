package io.coppice.backup.cluster;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.name.FileNames;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A host of an ON CLUSTER operation.
 *
 * @param id its id in the DDL queue
 * @param shard its shard's number in the cluster, from 1
 * @param replica its number in the shard, from 1
 */
public record Participant(String id, int shard, int replica) {
  private static final String HEADER = "coppice 1";

  /** The directory of its files in a backup. */
  public String root() {
    return "shards/" + shard + "/replicas/" + replica;
  }

  /** How messages name the host with an id. */
  static String describe(String id) {
    return id.isEmpty()
        ? "the initiator"
        : "host " + FileNames.tryUnescape(id.replace(":", "%3A")).orElse(id);
  }

  /** The data of an operation's znode: a version, then a line for each host. */
  static String text(List<Participant> hosts) {
    return hosts.stream()
        .map(host -> host.shard() + " " + host.replica() + " " + host.id())
        .collect(Collectors.joining("\n", HEADER + "\n", "\n"));
  }

  static List<Participant> parse(String text) {
    List<String> lines = text.lines().toList();
    if (lines.isEmpty()
        || !lines.get(0).equals(HEADER)
        || !lines.stream().skip(1).allMatch(line -> line.matches("\\d{1,9} \\d{1,9} \\S+"))) {
      throw new EngineException(
          ErrorCode.BACKUP_VERSION_NOT_SUPPORTED,
          "a newer release has started this backup or restore: its znode is not of version '"
              + HEADER
              + "'; upgrade this host");
    }
    return lines.stream()
        .skip(1)
        .map(line -> line.split(" "))
        .map(f -> new Participant(f[2], Integer.parseInt(f[0]), Integer.parseInt(f[1])))
        .toList();
  }
}
