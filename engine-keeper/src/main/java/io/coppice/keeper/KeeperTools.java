package io.coppice.keeper;

import io.coppice.base.check.Check;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.keeper.importer.ZooKeeperData;
import io.coppice.keeper.net.NetworkConfig;
import io.coppice.keeper.net.ReplaceCall;
import io.coppice.keeper.raft.Replacement;
import io.coppice.keeper.state.Tree;
import io.coppice.keeper.store.Comparison;
import io.coppice.keeper.store.Membership;
import io.coppice.keeper.store.Salvage;
import io.coppice.keeper.store.Snapshot;
import io.coppice.keeper.store.SnapshotFile;
import io.coppice.keeper.store.Snapshots;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * What {@code coppice keeper diff}, {@code import}, {@code rebuild} and {@code replace} do.
 * Stateless.
 */
public final class KeeperTools {
  private static final Duration POLL_PERIOD = Duration.ofMillis(100);

  /**
   * How two trees differ.
   *
   * @param firstIndex the log index of the first tree
   * @param differences one line for each znode or session, beginning with its path or id
   */
  public record Diff(long firstIndex, long secondIndex, List<String> differences) {}

  /**
   * What was imported.
   *
   * @param ephemeralCount how many ephemeral znodes were left out
   */
  public record Imported(int znodeCount, int ephemeralCount, long zxid, long digest) {}

  private KeeperTools() {}

  /**
   * Compares two keepers' directories or snapshot files, and changes nothing. A directory stands
   * for the tree with which its keeper stopped at a mismatch, or else for its tree at the other
   * side's index.
   */
  public static Diff diff(Path first, Path second) throws IOException {
    Comparison comparison = Comparison.of(source(first), source(second));
    return new Diff(comparison.firstIndex(), comparison.secondIndex(), comparison.differences());
  }

  private static Comparison.Source source(Path path) throws IOException {
    Path real = path.toRealPath();
    return Files.isDirectory(real)
        ? new Comparison.Source(new LocalDisk(real), Optional.empty())
        : new Comparison.Source(
            new LocalDisk(real.getParent()), Optional.of(real.getFileName().toString()));
  }

  /**
   * Converts the files of a stopped ZooKeeper into a new keeper's directory. The result is loaded
   * again and compared with ZooKeeper's tree before it gets its name. Sessions and ephemeral znodes
   * are left out.
   *
   * @param dataDirectory ZooKeeper's {@code dataDir}
   * @param logDirectory its {@code dataLogDir}, which by default is the same
   * @param target must be empty or missing
   */
  public static Imported importZooKeeper(Path dataDirectory, Path logDirectory, Path target)
      throws IOException {
    ZooKeeperData data = new ZooKeeperData(dataDirectory, logDirectory);
    Tree tree = data.convert();
    seed(target, new Snapshot(1, 1, Membership.INITIAL, tree), data::verify);
    return new Imported(tree.znodeCount(), data.ephemeralCount(), tree.zxid(), tree.digest());
  }

  /**
   * Makes the directories of a new ensemble from those of stopped members. One of them needs a
   * usable snapshot, and the newest of their logs counts. Sessions stay until they expire.
   *
   * @param targets must be empty or missing; all get the same files
   * @throws EngineException CORRUPTED_DATA; ABORTED if a member is running
   */
  public static Imported rebuild(List<Path> members, List<Path> targets) throws IOException {
    Check.argument(!members.isEmpty(), "a rebuild needs the directory of a member");
    List<DirectoryClaim> claims = new ArrayList<>();
    try (Closeable releasing = () -> Closing.all(claims)) {
      for (Path member : members) {
        claims.add(new DirectoryClaim(member.toRealPath()));
      }
      Snapshot snapshot = Salvage.of(members.stream().<Disk>map(LocalDisk::new).toList());
      Tree tree = snapshot.tree();
      for (Path target : targets) {
        seed(
            target,
            snapshot,
            read ->
                Check.invariant(
                    read.digest() == tree.digest(), "the copy in %s has another digest", target));
      }
      return new Imported(tree.znodeCount(), 0, tree.zxid(), tree.digest());
    }
  }

  /** Gives a new directory its first snapshot, once that has been read back and checked. */
  private static void seed(Path target, Snapshot snapshot, Consumer<Tree> check)
      throws IOException {
    try (DirectoryClaim claim = new DirectoryClaim(target)) {
      Disk disk = new LocalDisk(target);
      Snapshots snapshots = new Snapshots(disk, true, true);
      if (!disk.list(
                  "",
                  name -> !Set.of(DirectoryClaim.FILE, "snapshots", "lost+found").contains(name))
              .isEmpty()
          || !snapshots.list().isEmpty()) {
        throw EngineException.of(
            ErrorCode.DIRECTORY_ALREADY_EXISTS,
            "cannot write into %s, which is not empty; name an empty directory",
            target);
      }
      snapshots.prepare();

      String temporary = Snapshots.incomingPath(0);
      SnapshotFile.write(disk, temporary, snapshot, true);
      check.accept(snapshots.read(temporary, Snapshots.Key.of(snapshot)).tree());
      snapshots.adopt(temporary, Snapshots.Key.of(snapshot));
    }
  }

  /**
   * Replaces one member of an ensemble of three or five by one that was started with {@code join}.
   * If it is interrupted, the same call continues it.
   *
   * @param ensemble with {@code peers}, which include the new member, and the {@code secret} and
   *     TLS settings
   * @param progress told each new step
   * @throws EngineException BAD_ARGUMENTS if the leader refuses; TIMEOUT_EXCEEDED
   */
  public static void replace(
      KeeperSettings ensemble,
      int oldMember,
      int newMember,
      Duration timeout,
      Consumer<String> progress) {
    NetworkConfig network = new SettingsReader(ensemble).network();
    InetSocketAddress address = network.peers().get(newMember);
    if (address == null) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the new member %d is not among the peers %s",
          newMember,
          network.peers().keySet());
    }
    String host = address.getHostString();
    Replacement replacement =
        new Replacement(
            oldMember,
            newMember,
            (host.contains(":") ? "[" + host + "]" : host) + ":" + address.getPort());
    TimeSource time = TimeSource.system();
    long startNanos = time.monotonicNanos();
    String last = "";
    while (true) {
      Replacement.Progress now = askLeader(network, replacement);
      if (now.stage() == Replacement.Stage.REFUSED) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS, "cannot replace member %d: %s", oldMember, now.detail());
      } else if (!now.detail().equals(last)) {
        last = now.detail();
        progress.accept(last);
      }
      if (now.stage() == Replacement.Stage.DONE) {
        return;
      } else if (time.monotonicNanos() - startNanos > timeout.toNanos()
          || Thread.currentThread().isInterrupted()) {
        throw EngineException.of(
            ErrorCode.TIMEOUT_EXCEEDED,
            "member %d is not replaced yet: %s. Run the same command again to continue",
            oldMember,
            last);
      }
      time.pause(POLL_PERIOD);
    }
  }

  private static Replacement.Progress askLeader(NetworkConfig network, Replacement replacement) {
    List<String> answers = new ArrayList<>();
    for (Map.Entry<Integer, InetSocketAddress> peer : network.peers().entrySet()) {
      try {
        Replacement.Progress progress =
            ReplaceCall.call(network, peer.getKey(), peer.getValue(), replacement);
        if (progress.stage() != Replacement.Stage.NOT_THE_LEADER) {
          return progress;
        }
        answers.add(progress.detail());
      } catch (IOException e) {
        answers.add("member " + peer.getKey() + ": " + e.getMessage());
      }
    }
    return new Replacement.Progress(
        Replacement.Stage.NOT_THE_LEADER,
        "looking for the leader (" + String.join("; ", answers) + ")");
  }
}
