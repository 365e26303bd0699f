package io.coppice.replicated.shared;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.MissingObject;
import io.coppice.base.object.ObjectDisk;
import io.coppice.base.object.ObjectFile;
import io.coppice.base.object.ObjectStore;
import io.coppice.base.object.ParallelRequests;
import io.coppice.parts.name.PartName;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/**
 * The files of one part of a shared table, as an object. Small files are inside it.
 *
 * <pre>
 * "coppice manifest version: 1\n"
 * VarUInt   the number of files
 * String    for each: its path in the part,
 * String    and its {@link ObjectFile}
 * UInt32    the CRC-32C of all before, little-endian
 * </pre>
 *
 * <p>If the first two files have one path, the first is no file. Its inline data is a {@link Note}:
 * {@code insert}, {@code replace1:RANGE} or {@code rewrite}, a space and the part's name. Earlier
 * releases read past it, because they keep the last file of a path.
 *
 * @param files by their paths
 */
public record Manifest(NavigableMap<String, ObjectFile> files) {
  private static final String HEAD = "coppice manifest version: 1\n";
  private static final int LIMIT_BYTES = 256 << 20;
  private static final int SYNCS_AT_ONCE = 8;
  private static final int PATH_BYTES = 4096;

  public Manifest {
    files = Collections.unmodifiableNavigableMap(new TreeMap<>(files));
  }

  /**
   * The purpose of a manifest, for a recovery without ZooKeeper.
   *
   * @param inserted false for the result of a merge or a mutation
   * @param replaced the range that REPLACE PARTITION drops for it, or its name before an ATTACH
   */
  public record Note(PartName part, boolean inserted, Optional<PartName> replaced) {
    private static final String REPLACE = "replace1:";

    private String text() {
      return replaced.map(range -> REPLACE + range.text()).orElse(inserted ? "insert" : "rewrite")
          + " "
          + part.text();
    }

    private static Note parse(String text) {
      int space = text.indexOf(' ');
      Optional<PartName> replaced =
          text.startsWith(REPLACE)
              ? Optional.of(PartName.parse(text.substring(REPLACE.length(), space)))
              : Optional.empty();
      return new Note(
          PartName.parse(text.substring(space + 1)),
          text.startsWith("insert ") || replaced.isPresent(),
          replaced);
    }
  }

  /** A manifest, and its note unless an earlier release has written it. */
  public record Noted(Manifest manifest, Optional<Note> note) {}

  /** The files of a part's directory, once their uploads are done. */
  public static Manifest of(ObjectDisk part) throws IOException {
    NavigableMap<String, ObjectFile> files = new TreeMap<>();
    add(part, "", files);
    return new Manifest(files);
  }

  private static void add(ObjectDisk part, String directory, Map<String, ObjectFile> files)
      throws IOException {
    for (Disk.Entry entry : part.list(directory)) {
      String path = DiskPath.join(directory, entry.name());
      if (entry.directory()) {
        add(part, path, files);
      } else {
        files.put(path, part.file(path).withReferenceCount(0));
      }
    }
  }

  /**
   * Reads one with a single request.
   *
   * @throws EngineException S3_ERROR; of kind CORRUPTION if it is damaged
   */
  public static Manifest read(ObjectStore store, String key) throws IOException {
    return parse(store.readAll(key, LIMIT_BYTES), "manifest " + key);
  }

  /** As {@link #read}; empty if the store says that the object is absent, or it is damaged. */
  public static Optional<Manifest> find(ObjectStore store, String key) throws IOException {
    try {
      return Optional.of(read(store, key));
    } catch (EngineException e) {
      if (e.code().kind() != ErrorCode.Kind.CORRUPTION && !MissingObject.caused(e)) {
        throw e;
      }
      return Optional.empty();
    }
  }

  /** Reads an object of unknown kind; empty if it is no manifest, or has been deleted. */
  public static Optional<Noted> identify(ObjectStore store, String key, long sizeBytes)
      throws IOException {
    ByteBuffer head = ByteBuffer.allocate((int) Math.min(sizeBytes, HEAD.length()));
    try {
      store.read(key, 0, head);
      return new String(head.array(), StandardCharsets.ISO_8859_1).equals(HEAD)
          ? Optional.of(parseNoted(store.readAll(key, LIMIT_BYTES), "manifest " + key))
          : Optional.empty();
    } catch (EngineException e) {
      if (!MissingObject.caused(e)) {
        throw e;
      }
      return Optional.empty();
    }
  }

  /** Reads what {@link #bytes} gave. The name is for messages. */
  public static Manifest parse(byte[] bytes, String name) {
    return parseNoted(bytes, name).manifest();
  }

  private static Noted parseNoted(byte[] bytes, String name) {
    ByteReader in = new ByteReader(bytes, name);
    in.expect(HEAD);
    NavigableMap<String, ObjectFile> files = new TreeMap<>();
    Optional<ObjectFile> note = Optional.empty();
    for (int left = in.count("files", in.remaining()); left > 0; left--) {
      String path = in.string(PATH_BYTES);
      ObjectFile earlier =
          files.put(path, ObjectFile.parse(in.stringBytes(ObjectFile.LIMIT_BYTES), "", in.name()));
      if (earlier != null) {
        note = Optional.of(earlier);
      }
    }
    if (checksum(bytes, bytes.length - in.remaining()) != in.u32()) {
      throw EngineException.of(
          ErrorCode.CHECKSUM_DOESNT_MATCH,
          "%s is damaged: this list of a part's files does not match its checksum; run"
              + " CHECK TABLE, and see"
              + " docs/operations/troubleshooting.md#an-object-is-missing-from-a-bucket",
          in.name());
    }
    in.expectEnd();
    return new Noted(
        new Manifest(files),
        note.map(file -> Note.parse(new String(file.inlineBytes(), StandardCharsets.UTF_8))));
  }

  /** The bytes of the object, without a note. */
  public byte[] bytes() {
    return bytes(Optional.empty());
  }

  /** The bytes of the object. */
  public byte[] bytes(Optional<Note> note) {
    ByteWriter out = new ByteWriter().text(HEAD).varUInt(files.size() + note.stream().count());
    note.map(one -> ObjectFile.ofInline(one.text().getBytes(StandardCharsets.UTF_8)))
        .ifPresent(file -> out.string(files.firstKey()).string(file.print()));
    files.forEach((path, file) -> out.string(path).string(file.print()));
    if (out.size() > LIMIT_BYTES - Integer.BYTES) {
      throw EngineException.of(
          ErrorCode.LIMIT_EXCEEDED,
          "the manifest of a part with %d files is larger than %d bytes, which is the"
              + " limit for a shared table; use fewer columns, indexes or projections",
          files.size(),
          LIMIT_BYTES);
    }
    return out.u32(checksum(out.array(), out.size())).toByteArray();
  }

  /** The CRC-32C of the first bytes of an array. */
  public static int checksum(byte[] bytes, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, length);
    return (int) crc.getValue();
  }

  /** The keys of the objects that the files consist of. */
  public List<String> keys() {
    return files.values().stream().flatMap(file -> file.keys().stream()).distinct().toList();
  }

  /** Creates the files in an empty directory, without a request. Each has a local file. */
  public void unpack(ObjectDisk part, boolean sync) throws IOException {
    createFiles(part, sync, false);
  }

  /** As {@link #unpack}, with one local file for the part and one for each of its projections. */
  public void putPacked(ObjectDisk part, boolean sync) throws IOException {
    createFiles(part, sync, true);
  }

  private void createFiles(ObjectDisk part, boolean sync, boolean packing) throws IOException {
    Map<String, Map<String, ObjectFile>> directories = new TreeMap<>(Comparator.reverseOrder());
    files.forEach(
        (path, file) ->
            directories
                .computeIfAbsent(DiskPath.parent(path), any -> new TreeMap<>())
                .put(DiskPath.name(path), file));
    List<String> separate = new ArrayList<>();
    for (Map.Entry<String, Map<String, ObjectFile>> one : directories.entrySet()) {
      String directory = one.getKey();
      if (!directory.isEmpty()) {
        part.createDirectories(directory);
      }
      if (!packing || !part.putPacked(directory, one.getValue(), sync)) {
        one.getValue().keySet().forEach(name -> separate.add(DiskPath.join(directory, name)));
      }
    }
    // Syncs that wait side by side share the flushes of the file system.
    ParallelRequests.map(
        part.store(),
        separate,
        sync ? SYNCS_AT_ONCE : 1,
        path -> {
          part.put(path, files.get(path), sync);
          return path;
        });
    for (String directory : sync ? directories.keySet() : Set.<String>of()) {
      part.syncDirectory(directory);
    }
  }
}
