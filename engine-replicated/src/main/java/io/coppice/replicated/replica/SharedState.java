package io.coppice.replicated.replica;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Read;
import io.coppice.coordination.SequentialName;
import io.coppice.coordination.Znode;
import io.coppice.language.statement.CreateTable;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.queue.MutationList;
import io.coppice.replicated.shared.ListedPart;
import io.coppice.replicated.shared.Manifest;
import io.coppice.replicated.shared.ObjectKeys;
import io.coppice.replicated.shared.PartList;
import io.coppice.replicated.znode.TableSchema;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * All that ZooKeeper has about the rows of a shared table, at one moment. Immutable. A copy in the
 * bucket has these bytes:
 *
 * <pre>
 * "coppice part list version: 1\n"
 * String    the znode coppice_shared
 * String    the znode metadata, a VarUInt with its version, and a String with the znode columns
 * VarUInt   the child version of the part list
 * VarUInt   the number of the last writer
 * Strings   the numbers of the open writers
 * Strings   the entries of the part list
 * Strings   the znodes of the mutations that ALTERs of the schema have begun
 * UInt32    the CRC-32C of all before, little-endian
 * </pre>
 *
 * <p>Strings are a VarUInt with their number, and then each.
 */
public record SharedState(
    ObjectKeys keys,
    String metadata,
    int schemaVersion,
    String columns,
    int listVersion,
    int lastWriter,
    List<String> openWriters,
    PartList parts,
    List<String> alters) {
  /** Larger copies are refused. */
  public static final int MAX_BYTES = 256 << 20;

  private static final String HEAD = "coppice part list version: 1\n";

  /**
   * Reads it from ZooKeeper. The writers are read before the parts, so a writer that is closed here
   * has published nothing that the list lacks.
   *
   * @throws EngineException UNKNOWN_TABLE if no shared table is at the path
   */
  public static SharedState read(Coordinator session, TablePaths paths) {
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      List<Znode> nodes =
          require(
              session,
              paths,
              Read.data(paths.metadata()),
              Read.data(paths.columns()),
              Read.data(paths.shared().root()),
              Read.children(paths.shared().writers()));
      Znode metadata = nodes.get(0);
      List<String> alters =
          metadata.version() == 0
              ? List.of()
              : Znodes.data(session, paths.mutations()).values().stream()
                  .map(Znode::text)
                  .filter(text -> MutationEntry.parse(text).alterVersion() >= 0)
                  .toList();
      Znode parts = require(session, paths, Read.children(paths.shared().parts())).get(0);
      Optional<Znode> now = session.get(paths.metadata());
      if (now.isPresent() && now.get().modifiedZxid() == metadata.modifiedZxid()) {
        return new SharedState(
            ObjectKeys.parse(nodes.get(2).text()),
            metadata.text(),
            metadata.version(),
            nodes.get(1).text(),
            parts.childrenVersion(),
            nodes.get(3).version(),
            nodes.get(3).children(),
            PartList.of(parts.children()),
            alters);
      }
    }
    throw Znodes.overtaken("read the parts of " + paths.root());
  }

  private static List<Znode> require(Coordinator session, TablePaths paths, Read... reads) {
    return session.read(List.of(reads)).stream()
        .map(node -> node.orElseThrow(() -> unknown(paths)))
        .toList();
  }

  /** The error for a path without a shared table. */
  public static EngineException unknown(TablePaths paths) {
    return EngineException.of(
        ErrorCode.UNKNOWN_TABLE,
        "ZooKeeper has no table with shared_storage at %s; check the path against"
            + " zookeeper_path in system.replicas",
        paths.root());
  }

  /** A number that grows with each change of the parts or the schema. */
  public static long version(int listVersion, int schemaVersion) {
    return Integer.toUnsignedLong(listVersion) + schemaVersion;
  }

  public long version() {
    return version(listVersion, schemaVersion);
  }

  /** A table that is not replicated and reads these parts. */
  public CreateTable create() {
    return new TableSchema(metadata, columns).definition();
  }

  /** The ALTERs that parts of earlier versions have yet to go through. */
  public SchemaHistory history() {
    NavigableMap<String, MutationEntry> mutations = new TreeMap<>();
    alters.forEach(
        text -> mutations.put(SequentialName.text(mutations.size()), MutationEntry.parse(text)));
    return SchemaHistory.NONE.continued(schemaVersion, new MutationList(mutations));
  }

  /** The key of each active part's manifest. */
  public NavigableMap<PartName, String> manifests() {
    NavigableMap<PartName, String> manifests = new TreeMap<>();
    parts.active().forEach(entry -> manifests.put(entry.part(), keys.key(entry.manifest())));
    return manifests;
  }

  /** Whether a writer may have published parts later. */
  public boolean mayPublish(int writer) {
    return writer > lastWriter || openWriters.contains(Integer.toString(writer));
  }

  /** The bytes of a copy. */
  public byte[] bytes() {
    ByteWriter out = new ByteWriter().text(HEAD).string(keys.text());
    out.string(metadata).varUInt(schemaVersion).string(columns);
    out.varUInt(Integer.toUnsignedLong(listVersion)).varUInt(lastWriter);
    List<String> entries = parts.all().stream().map(ListedPart::node).sorted().toList();
    for (List<String> texts : List.of(openWriters, entries, alters)) {
      out.varUInt(texts.size());
      texts.forEach(out::string);
    }
    return out.u32(Manifest.checksum(out.array(), out.size())).toByteArray();
  }

  /** Reads the bytes of a copy. The name is for messages. */
  public static SharedState parse(byte[] bytes, String name) {
    ByteReader in = new ByteReader(bytes, name);
    in.expect(HEAD);
    int end = bytes.length - Integer.BYTES;
    if (Manifest.checksum(bytes, end)
        != new ByteReader(bytes, end, Integer.BYTES, name, end).u32()) {
      throw EngineException.of(
          ErrorCode.CHECKSUM_DOESNT_MATCH,
          "%s is damaged: this copy of a shared table's part list does not match its"
              + " checksum; if ZooKeeper still has the table, read the table with the table"
              + " function sharedTable",
          name);
    }
    return new SharedState(
        ObjectKeys.parse(in.string(MAX_BYTES)),
        in.string(MAX_BYTES),
        (int) in.varUInt(),
        in.string(MAX_BYTES),
        (int) in.varUInt(),
        (int) in.varUInt(),
        strings(in),
        PartList.of(strings(in)),
        strings(in));
  }

  private static List<String> strings(ByteReader in) {
    List<String> texts = new ArrayList<>();
    for (int left = in.count("strings", in.remaining()); left > 0; left--) {
      texts.add(in.string(MAX_BYTES));
    }
    return texts;
  }
}
