package io.coppice.replicated.replica;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.language.text.ByteText;
import io.coppice.replicated.log.MutationEntry;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Records the digest of the rows that a mutation has first read from a dictionary or a Join table.
 * Thread-safe.
 *
 * <p>The table's file {@code lookup_digests.txt} and its znode {@code temp/coppice_lookup_digests}
 * have the line {@code format version: 1}. Each further line has a key and a digest. The oldest
 * lines make room for new ones.
 */
public final class LookupDigests {
  public static final String FILE = "lookup_digests.txt";
  private static final String NODE = "temp/coppice_lookup_digests";
  private static final String HEAD = "format version: 1\n";
  private static final int MAX_LINES = 4000;
  private static final int MAX_BYTES = 1 << 20;
  private static final Duration SOURCE_TIMEOUT = Duration.ofSeconds(10);

  private final Disk directory;

  /** Says which rows count for a key. */
  public interface Arbiter {
    /** Returns the recorded digest. The first call for a key records its own. */
    String first(String key, String digest) throws IOException;
  }

  public LookupDigests(Disk directory) {
    this.directory = directory;
  }

  /** An {@link Arbiter} that asks the file alone. */
  public synchronized String first(String key, String digest) throws IOException {
    return store(key, find(read(), key).orElse(digest));
  }

  /** An arbiter that asks ZooKeeper. The file gets a copy, for SYSTEM RESTORE REPLICA. */
  public Arbiter shared(Tenure tenure, MutationEntry mutation) {
    return (key, digest) -> {
      awaitSource(tenure, mutation.sourceReplica(), key);
      return store(key, firstOfReplicas(tenure, key, digest));
    };
  }

  /** The replica that took the statement goes first, because its user has seen its rows. */
  private static void awaitSource(Tenure tenure, String source, String key) {
    Replica replica = tenure.replica();
    if (!source.equals(replica.name())
        && replica
            .shard()
            .peer(source)
            .filter(peer -> peer.active() && !peer.server())
            .isPresent()) {
      // No watch stays on a znode that is not there yet, so its parent is watched too.
      List<Read> reads =
          List.of(
              tenure.watched(Read.children(tenure.paths().of("temp"))),
              tenure.watched(Read.data(tenure.paths().of(NODE))));
      replica
          .news()
          .await(
              SOURCE_TIMEOUT,
              () -> {
                tenure.requireGoing();
                return find(Znodes.text(tenure.session().read(reads).get(1)), key).isPresent();
              });
    }
  }

  private static String firstOfReplicas(Tenure tenure, String key, String digest) {
    String path = tenure.paths().of(NODE);
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      Optional<Znode> node = tenure.session().get(path);
      Optional<String> known = find(Znodes.text(node), key);
      if (known.isPresent()) {
        return known.get();
      }
      String text = with(Znodes.text(node), key, digest);
      Op write =
          node.map(old -> Op.set(path, text, old.version())).orElseGet(() -> Op.create(path, text));
      if (tenure.multi(List.of(write)) instanceof MultiResult.Committed) {
        return digest;
      }
    }
    throw Znodes.overtaken("change " + path);
  }

  private String read() throws IOException {
    return directory.exists(FILE) ? ByteText.of(directory.readAll(FILE, MAX_BYTES)) : "";
  }

  private synchronized String store(String key, String digest) throws IOException {
    AtomicFile.write(directory, FILE, ByteText.bytes(with(read(), key, digest)));
    return digest;
  }

  private static Stream<String> lines(String text) {
    if (!text.isEmpty() && !text.startsWith(HEAD)) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_FORMAT_VERSION,
          "the table's file %s or its znode %s is damaged, or a newer release wrote it."
              + " Both hold checksums of the dictionaries and Join tables that mutations have"
              + " read; if a newer release has run here, use that release",
          FILE,
          NODE);
    }
    return text.lines().skip(1);
  }

  private static Optional<String> find(String text, String key) {
    return lines(text)
        .filter(line -> line.startsWith(key + " "))
        .map(line -> line.substring(key.length() + 1))
        .findFirst();
  }

  private static String with(String text, String key, String digest) {
    return Stream.concat(
            Stream.of(key + " " + digest), lines(text).filter(line -> !line.startsWith(key + " ")))
        .limit(MAX_LINES)
        .collect(Collectors.joining("\n", HEAD, "\n"));
  }
}
