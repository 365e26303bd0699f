package io.coppice.replicated.exchange;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.ReadableFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.base.hash.FileHash;
import io.coppice.base.hash.Hash128;
import io.coppice.parts.format.ChecksumsFile;
import io.coppice.parts.format.ColumnsFile;
import io.coppice.parts.format.ColumnsSubstreamsFile;
import io.coppice.parts.format.DefaultCodecFile;
import io.coppice.parts.format.MetadataVersionFile;
import io.coppice.parts.format.TtlFile;
import io.coppice.parts.format.UuidFile;
import io.coppice.parts.name.PartName;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;

/**
 * The sending end of every transport: reads a part, and compares it with its checksums on the way.
 * For one thread.
 */
public final class PartSender implements PartStream {
  static final String PROJECTION = ".proj";

  /** The files that travel although checksums.txt does not list them. */
  static final Set<String> UNLISTED =
      Set.of(
          ChecksumsFile.NAME,
          ColumnsFile.NAME,
          ColumnsSubstreamsFile.NAME,
          DefaultCodecFile.NAME,
          MetadataVersionFile.NAME,
          UuidFile.NAME);

  private final PartSource source;
  private final PartName part;
  private final PartSource.Lent lent;
  private final Deque<File> waiting = new ArrayDeque<>();
  private final Map<String, Hash128> expected = new HashMap<>();
  private final FileHash hash = new FileHash();
  private long totalBytes;
  private String name;
  private ReadableFile file;
  private boolean closed;

  private PartSender(PartSource source, PartName part, PartSource.Lent lent) {
    this.source = source;
    this.part = part;
    this.lent = lent;
  }

  /**
   * Borrows a part until the stream is closed.
   *
   * @throws EngineException NO_SUCH_DATA_PART; here and from the stream CORRUPTED_DATA, of which
   *     the source is told
   */
  public static PartSender open(PartSource source, PartName part) throws IOException {
    PartSource.Lent lent =
        source
            .lend(part)
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.NO_SUCH_DATA_PART,
                        "part %s cannot be fetched, because the sending replica does not have it; it"
                            + " may have been merged or dropped meanwhile",
                        part));
    boolean listed = false;
    try {
      PartSender sender = new PartSender(source, part, lent);
      sender.list("");
      List<File> own = sender.waiting.stream().filter(file -> !file.name().contains("/")).toList();
      sender.waiting.removeIf(file -> !file.name().contains("/"));
      sender.waiting.addAll(own);
      listed = true;
      return sender;
    } finally {
      if (!listed) {
        lent.release().run();
      }
    }
  }

  /** The files that are yet to come, in their order: those of projections first. */
  public List<File> files() {
    return List.copyOf(waiting);
  }

  private void list(String directory) throws IOException {
    String path = DiskPath.join(directory, ChecksumsFile.NAME);
    SortedMap<String, ChecksumsFile.Entry> listed;
    try {
      listed =
          ChecksumsFile.read(lent.directory().readAll(path, ChecksumsFile.LIMIT_BYTES), path)
              .files();
    } catch (NoSuchFileException | EngineException e) {
      IoFailures.rethrowIfUnread(e);
      throw damaged(path + " cannot be read: " + e.getMessage());
    }
    Set<String> missing = new TreeSet<>(listed.keySet());
    missing.removeIf(file -> file.endsWith(PROJECTION)); // it may have come without them
    missing.add(ColumnsFile.NAME);
    for (Disk.Entry found : lent.directory().list(directory)) {
      ChecksumsFile.Entry entry = listed.get(found.name());
      String inPart = DiskPath.join(directory, found.name());
      missing.remove(found.name());
      if (entry != null && found.directory()) {
        list(inPart);
      } else if (entry != null || UNLISTED.contains(found.name())) {
        add(new File(inPart, found.sizeBytes()), entry);
      }
    }
    if (!missing.isEmpty()) {
      throw damaged("it lacks " + missing);
    }
  }

  private void add(File found, ChecksumsFile.Entry entry) {
    if (entry != null) {
      if (entry.sizeBytes() != found.sizeBytes()) {
        throw damaged(
            found.name() + " has " + found.sizeBytes() + " bytes, expected " + entry.sizeBytes());
      }
      expected.put(found.name(), entry.hash());
    }
    waiting.add(found);
    totalBytes += found.sizeBytes();
  }

  private EngineException damaged(String how) {
    source.damaged(part);
    return EngineException.of(
        ErrorCode.CORRUPTED_DATA,
        "part %s is damaged on the replica that sends it: %s; run CHECK TABLE on that replica",
        part,
        how);
  }

  @Override
  public OptionalLong totalBytes() {
    return OptionalLong.of(totalBytes);
  }

  @Override
  public Optional<File> next() throws IOException {
    closeFile();
    File next = waiting.poll();
    if (next != null) {
      name = next.name();
      file = lent.directory().open(name);
      hash.reset();
    }
    return Optional.ofNullable(next);
  }

  @Override
  public void read(byte[] target, int sizeBytes) throws IOException {
    ByteBuffer buffer = ByteBuffer.wrap(target, 0, sizeBytes);
    while (buffer.hasRemaining()) {
      if (file.read(hash.sizeBytes() + buffer.position(), buffer) <= 0) {
        throw damaged(name + " has become shorter");
      }
    }
    hash.update(target, 0, sizeBytes);
  }

  @Override
  public Hash128 hash() {
    Hash128 found = hash.value();
    if (!expected.getOrDefault(name, found).equals(found)) {
      throw damaged(name + " has the hash " + found + ", expected " + expected.get(name));
    }
    return found;
  }

  private void closeFile() throws IOException {
    ReadableFile open = file;
    file = null;
    if (open != null) {
      open.close();
    }
  }

  @Override
  public void close() throws IOException {
    if (!closed) {
      closed = true;
      try {
        closeFile();
      } finally {
        lent.release().run();
      }
    }
  }

  @Override
  public Optional<byte[]> ttl() throws IOException {
    return expected.containsKey(TtlFile.NAME)
        ? Optional.of(lent.directory().readAll(TtlFile.NAME, TtlFile.LIMIT_BYTES))
        : Optional.empty();
  }
}
