package io.coppice.base.object;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.ReadableFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.FileHash;
import io.coppice.base.hash.Hash128;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/**
 * One local file that holds the {@link ObjectFile}s of a whole directory.
 *
 * <pre>
 * "coppice packed directory version: 1\n"
 * UInt32    the offset of the index, which ends the file
 * UInt128   the file hash of the index
 * bytes     the inline data of each file
 * VarUInt   the number of files, which begins the index
 * String    for each: its name,
 * String    its ObjectFile without inline data,
 * VarUInt   the size of its inline data,
 * UInt32    and the CRC-32C of that data
 * </pre>
 *
 * <p>Numbers are little-endian. The file takes the place of {@code checksums.txt}, by which a part
 * is known to be whole. A file that a power cut has torn is listed as an empty {@code
 * checksums.txt}, and releases without this format list every such file so. The part then counts as
 * never written, and its replica fetches it again.
 *
 * <p>An instance is the open file. Confined to one thread; the owner closes it.
 */
final class PackedDirectory implements Closeable {
  static final String NAME = "checksums.txt";

  private static final String MAGIC = "coppice packed directory version: ";
  private static final String HEAD = MAGIC + "1\n";
  private static final int HEADER_BYTES = HEAD.length() + Integer.BYTES + 2 * Long.BYTES;
  private static final int MAX_NAME_BYTES = 4096;

  /** One file of the index, and where its inline data is. */
  private record Slot(ObjectFile objects, int offset, int inlineBytes, int checksum) {}

  /** The indexes that were read last. Their hashes are the keys, so none can be stale. */
  static final class Indexes {
    private static final int MAX_SLOTS = 1 << 14;

    private final Map<Hash128, Map<String, Slot>> byHash = new LinkedHashMap<>(16, 0.75f, true);
    private int slotCount;

    private synchronized Optional<Map<String, Slot>> find(Hash128 hash) {
      return Optional.ofNullable(byHash.get(hash));
    }

    private synchronized void add(Hash128 hash, Map<String, Slot> index) {
      if (byHash.put(hash, index) == null) {
        slotCount += index.size();
      }
      while (slotCount > MAX_SLOTS && byHash.size() > 1) {
        slotCount -= byHash.remove(byHash.keySet().iterator().next()).size();
      }
    }
  }

  private final ReadableFile file;
  private final String description;
  private final Map<String, Slot> index;

  private PackedDirectory(ReadableFile file, String description, Map<String, Slot> index) {
    this.file = file;
    this.description = description;
    this.index = index;
  }

  /**
   * The bytes of a directory's files, by their names. Empty unless one of them is {@link #NAME}, or
   * if the result would be longer than a metadata file may be.
   */
  static Optional<byte[]> print(Map<String, ObjectFile> files) {
    long inlineBytes = files.values().stream().mapToLong(file -> file.inline().length()).sum();
    if (!files.containsKey(NAME) || inlineBytes > ObjectFile.LIMIT_BYTES) {
      return Optional.empty();
    }
    ByteWriter index = new ByteWriter().varUInt(files.size());
    ByteWriter out = new ByteWriter(HEADER_BYTES + (int) inlineBytes + 64 * files.size());
    out.text(HEAD).zeros(HEADER_BYTES - HEAD.length());
    new TreeMap<>(files)
        .forEach(
            (name, file) -> {
              byte[] inline = file.inlineBytes();
              out.bytes(inline);
              index.string(name).string(ObjectFile.of(file.objects()).print());
              index.varUInt(inline.length).u32(checksum(inline));
            });
    byte[] indexBytes = index.toByteArray();
    Hash128 hash = FileHash.of(indexBytes);
    out.putU32(HEAD.length(), out.size());
    out.putU64(HEAD.length() + Integer.BYTES, hash.low());
    out.putU64(HEAD.length() + Integer.BYTES + Long.BYTES, hash.high());
    return Optional.of(out.bytes(indexBytes).toByteArray())
        .filter(bytes -> bytes.length <= ObjectFile.LIMIT_BYTES);
  }

  private static int checksum(byte[] bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return (int) crc.getValue();
  }

  /**
   * Opens the file of a directory; empty if the directory is not packed.
   *
   * @throws EngineException UNKNOWN_FORMAT for another version; CORRUPTED_DATA for a torn file
   */
  static Optional<PackedDirectory> open(Disk disk, String directory, Indexes indexes)
      throws IOException {
    String path = DiskPath.join(directory, NAME);
    if (!disk.exists(path)) {
      return Optional.empty();
    }
    ReadableFile file;
    try {
      file = disk.open(path);
    } catch (NoSuchFileException goneMeanwhile) {
      return Optional.empty();
    } catch (IOException e) {
      if (disk.list(directory, NAME::equals).stream().anyMatch(Disk.Entry::directory)) {
        return Optional.empty(); // a backup may have any name
      }
      throw e;
    }
    Optional<PackedDirectory> opened = Optional.empty();
    try {
      ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
      file.read(0, header);
      if (new String(header.array(), ISO_8859_1).startsWith(MAGIC)) {
        String description = disk.describe(path);
        opened =
            Optional.of(
                new PackedDirectory(
                    file, description, index(file, header.array(), description, indexes)));
      }
      return opened;
    } finally {
      if (opened.isEmpty()) {
        file.close();
      }
    }
  }

  private static Map<String, Slot> index(
      ReadableFile file, byte[] header, String description, Indexes indexes) throws IOException {
    ByteReader in = new ByteReader(header, description);
    if (!new String(in.bytes(HEAD.length()), ISO_8859_1).equals(HEAD)) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_FORMAT,
          "%s does not begin like a packed directory of version 1, which holds a part's files in one file; if a newer release wrote it, use that release. Otherwise the file is damaged, so restore the part from a replica or a backup",
          description);
    }
    int offset = in.u32();
    Hash128 hash = new Hash128(in.u64(), in.u64());
    Optional<Map<String, Slot>> known = indexes.find(hash);
    if (known.isPresent()) {
      return known.get();
    }
    long sizeBytes = file.sizeBytes();
    if (offset < HEADER_BYTES || offset >= sizeBytes || sizeBytes > ObjectFile.LIMIT_BYTES) {
      throw damaged(description, "its size");
    }
    ByteBuffer bytes = ByteBuffer.allocate((int) sizeBytes - offset);
    file.read(offset, bytes);
    if (!FileHash.of(bytes.array()).equals(hash)) {
      throw damaged(description, "its index");
    }
    Map<String, Slot> index = parseIndex(new ByteReader(bytes.array(), description), offset);
    indexes.add(hash, index);
    return index;
  }

  private static Map<String, Slot> parseIndex(ByteReader in, int dataEnd) {
    Map<String, Slot> index = new TreeMap<>();
    int offset = HEADER_BYTES;
    for (int left = in.count("files", in.remaining()); left > 0; left--) {
      String name = in.string(MAX_NAME_BYTES);
      ObjectFile objects = ObjectFile.parse(in.stringBytes(in.remaining()), "", in.name());
      int inlineBytes = in.count("bytes of inline data", dataEnd - offset);
      index.put(name, new Slot(objects, offset, inlineBytes, in.u32()));
      offset += inlineBytes;
    }
    in.expectEnd();
    return index;
  }

  private static EngineException damaged(String description, String what) {
    return EngineException.of(
        ErrorCode.CORRUPTED_DATA,
        "%s: the packed directory, which holds a part's files in one file, cannot be read because %s is invalid; the file is damaged, so restore the part from a replica or a backup",
        description,
        what);
  }

  boolean has(String name) {
    return index.containsKey(name);
  }

  /** The files in the order of their names, with the sizes of their contents. */
  List<Disk.Entry> entries() {
    List<Disk.Entry> entries = new ArrayList<>();
    index.forEach(
        (name, slot) ->
            entries.add(new Disk.Entry(name, false, slot.objects.sizeBytes() + slot.inlineBytes)));
    return entries;
  }

  /** The keys of the objects of all files. */
  List<String> keys() {
    return index.values().stream().flatMap(slot -> slot.objects.keys().stream()).toList();
  }

  /**
   * Reads a file that the directory {@link #has}.
   *
   * @throws EngineException CORRUPTED_DATA if its inline data is damaged
   */
  ObjectFile read(String name) throws IOException {
    Slot slot = index.get(name);
    if (slot.inlineBytes == 0) {
      return slot.objects;
    }
    ByteBuffer inline = ByteBuffer.allocate(slot.inlineBytes);
    file.read(slot.offset, inline);
    if (checksum(inline.array()) != slot.checksum) {
      throw damaged(description, name);
    }
    return ObjectFile.ofInline(inline.array());
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
