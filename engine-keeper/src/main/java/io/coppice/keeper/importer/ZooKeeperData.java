package io.coppice.keeper.importer;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.keeper.state.AccessList;
import io.coppice.keeper.state.Identity;
import io.coppice.keeper.state.Tree;
import io.coppice.keeper.state.TreeBuilder;
import io.coppice.keeper.state.Znode;
import io.coppice.keeper.wire.PacketWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.zookeeper.data.Stat;
import org.apache.zookeeper.data.StatPersisted;
import org.apache.zookeeper.server.DataNode;
import org.apache.zookeeper.server.DataTree;
import org.apache.zookeeper.server.persistence.FileSnap;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;

/**
 * The tree in the files of a stopped ZooKeeper. Sessions and their ephemeral znodes are left out,
 * because their clients cannot resume them with a keeper.
 */
public final class ZooKeeperData {
  private static final String VERSION_DIRECTORY = "version-2";

  private final DataTree source = new DataTree();
  private final Set<String> ephemerals = new HashSet<>();
  private final long zxid;

  /** Reads the newest valid snapshot and the transaction logs after it. It changes no file. */
  public ZooKeeperData(Path dataDirectory, Path logDirectory) throws IOException {
    Path data = withoutVersion(dataDirectory);
    Path logs = withoutVersion(logDirectory);
    Map<Long, Integer> sessions = new ConcurrentHashMap<>();
    if (new FileSnap(data.resolve(VERSION_DIRECTORY).toFile()).deserialize(source, sessions) < 0) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s holds no valid ZooKeeper snapshot; name ZooKeeper's dataDir",
          data.resolve(VERSION_DIRECTORY));
    }
    try (Stream<Path> files = Files.list(logs.resolve(VERSION_DIRECTORY))) {
      if (files.noneMatch(file -> file.getFileName().toString().startsWith("log."))) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "%s holds no transaction log; name ZooKeeper's dataLogDir too",
            logs.resolve(VERSION_DIRECTORY));
      }
    }
    FileTxnSnapLog files = new FileTxnSnapLog(logs.toFile(), data.toFile());
    try {
      zxid = files.fastForwardFromEdits(source, sessions, (header, record, digest) -> {});
    } finally {
      files.close();
    }
    // Without a system property, ZooKeeper takes a time to live for a session.
    source
        .getEphemerals()
        .forEach(
            (owner, paths) -> {
              if (owner >>> 40 != 0xff0000) {
                ephemerals.addAll(paths);
              }
            });
  }

  private static Path withoutVersion(Path directory) {
    Path absolute = directory.toAbsolutePath().normalize();
    Path parent = absolute.endsWith(VERSION_DIRECTORY) ? absolute.getParent() : absolute;
    if (!Files.isDirectory(parent.resolve(VERSION_DIRECTORY))) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s is not a directory of ZooKeeper: it has no %s",
          directory,
          VERSION_DIRECTORY);
    }
    return parent;
  }

  public int ephemeralCount() {
    return ephemerals.size();
  }

  /** The keeper's tree of the same znodes. */
  public Tree convert() {
    TreeBuilder builder = new TreeBuilder(true, zxid);
    add(builder, 0, "", "");
    return builder.build();
  }

  private void add(TreeBuilder builder, int depth, String path, String name) {
    DataNode node = source.getNode(path);
    StatPersisted stat = node.stat;
    AccessList acl = acl(node);
    if (depth > Tree.MOST_DEPTH
        || !acl.grants().stream().allMatch(grant -> grant.identity().isGrantable())) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "cannot import %s: the keeper supports only paths of up to %d levels, and only the"
              + " ACL schemes world, digest and ip; delete this znode or change its ACL in"
              + " ZooKeeper, and import again",
          path,
          Tree.MOST_DEPTH);
    }
    builder.add(
        depth,
        name,
        node.getData(),
        acl,
        new TreeBuilder.Numbers(
            stat.getCzxid(),
            stat.getMzxid(),
            stat.getPzxid(),
            stat.getCtime(),
            stat.getMtime(),
            stat.getEphemeralOwner(),
            stat.getVersion(),
            stat.getAversion(),
            stat.getCversion()));
    children(path).forEach(child -> add(builder, depth + 1, path + "/" + child, child));
  }

  private List<String> children(String path) {
    return source.getNode(path).getChildren().stream()
        .filter(child -> !ephemerals.contains(path + "/" + child))
        .sorted()
        .toList();
  }

  private AccessList acl(DataNode node) {
    return new AccessList(
        source.getACL(node).stream()
            .map(
                each ->
                    new AccessList.Grant(
                        each.getPerms(),
                        new Identity(each.getId().getScheme(), each.getId().getId())))
            .toList());
  }

  /**
   * Checks that a tree answers for every znode as ZooKeeper would once its sessions have ended.
   *
   * @throws EngineException CORRUPTED_DATA if it does not
   */
  public void verify(Tree tree) {
    verify(tree, "");
  }

  private void verify(Tree tree, String path) {
    DataNode expected = source.getNode(path);
    Znode found = tree.find(path.isEmpty() ? "/" : path);
    List<String> children = children(path);
    Stat stat = new Stat();
    expected.copyStat(stat);
    PacketWriter wanted =
        new PacketWriter()
            .int64(stat.getCzxid())
            .int64(stat.getMzxid())
            .int64(stat.getCtime())
            .int64(stat.getMtime());
    wanted
        .int32(stat.getVersion())
        .int32(stat.getCversion() + stat.getNumChildren() - children.size())
        .int32(stat.getAversion());
    wanted.int64(0).int32(stat.getDataLength()).int32(children.size()).int64(stat.getPzxid());
    PacketWriter written = new PacketWriter();
    if (found != null) {
      found.writeStat(written);
    }
    if (found == null
        || !Arrays.equals(wanted.toByteArray(), written.toByteArray())
        || !Arrays.equals(found.data(), expected.getData())
        || !found.acl().equals(acl(expected))) {
      throw EngineException.of(
          ErrorCode.CORRUPTED_DATA,
          "the import has failed its check: the imported znode %s differs from"
              + " ZooKeeper's; keep using ZooKeeper, and report this as a bug",
          path.isEmpty() ? "/" : path);
    }
    children.forEach(child -> verify(tree, path + "/" + child));
  }
}
