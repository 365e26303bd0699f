package io.coppice.parts.scan;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.base.disk.ReadableFile;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.FileHash;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.type.DataType;
import io.coppice.parts.compress.Decompressor;
import io.coppice.parts.name.FileNames;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import io.coppice.parts.textindex.TextIndexHeader;
import io.coppice.parts.textindex.TextIndexReader;
import io.coppice.parts.textindex.TextIndexWriter;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The files of one text index of a part. Confined to one thread; the owner closes it. */
@Internal
public final class TextIndexFiles implements TextIndexReader.Files, Closeable {
  private static final int LIMIT_BYTES = 1 << 30;

  /** Postings have no frames. Up to this size they are compared with their hash when first read. */
  private static final long CHECKED_BYTES = 256 << 20;

  private static final int VERIFY_STEP_BYTES = 1 << 20;

  private final LoadedPart part;
  private final String header;
  private final String dictionary;
  private final String postings;
  private final long postingsBytes;
  private final Decompressor decompressor;
  private final Map<String, ReadableFile> open = new HashMap<>();

  /** Of the files that are being compared with their hashes. */
  private final Map<String, FileHash> hashes = new HashMap<>();

  private final Set<String> verified = new HashSet<>();

  /** The bytes that were read last of each file. */
  private final Map<String, Window> windows = new HashMap<>();

  private int readAheadBytes;

  @SuppressWarnings("ArrayRecordComponent") // windows are never compared
  private record Window(long offset, byte[] bytes) {}

  private TextIndexFiles(LoadedPart part, List<String> names, Decompressor decompressor) {
    this.part = part;
    this.header = names.get(0);
    this.dictionary = names.get(1);
    this.postings = names.get(2);
    this.postingsBytes = part.files().get(postings);
    this.decompressor = decompressor;
  }

  /** The files, if the part has the index: it may be younger than the part. */
  static Optional<TextIndexFiles> find(LoadedPart part, String index, Decompressor decompressor) {
    List<String> names = new ArrayList<>();
    for (String suffix : TextIndexWriter.SUFFIXES) {
      FileNames.stemsOfIndex(index, suffix).stream()
          .map(stem -> stem + ".idx")
          .filter(part::hasIndexFile)
          .findFirst()
          .ifPresent(names::add);
    }
    return names.size() < TextIndexWriter.SUFFIXES.size()
            || part.hidesIndex(index)
            || part.rowCount() == 0
            || part.rowCount() > Integer.MAX_VALUE
        ? Optional.empty()
        : Optional.of(new TextIndexFiles(part, names, decompressor));
  }

  /**
   * The files, if the part has the index and a search would trust it with the part's present rows.
   */
  public static Optional<TextIndexFiles> findCurrent(
      LoadedPart part, CreateTable.Index index, TableDefinition table, Decompressor decompressor) {
    Map<String, DataType> types = new HashMap<>();
    table.columns().forEach(column -> types.put(column.name(), column.type()));
    return find(part, index.name(), decompressor)
        .filter(files -> PartPruning.describes(index, part, TableDependencies.of(table), types));
  }

  /**
   * Compares the next bytes of the dictionary and the postings with their hashes, whatever their
   * sizes, and also if a search has done so. Returns whether bytes are left.
   *
   * @throws EngineException if a file is damaged
   */
  public boolean verifySome() throws IOException {
    return verifySome(dictionary) || verifySome(postings);
  }

  private boolean verifySome(String file) throws IOException {
    if (verified.contains(file)
        || part.checksums().filter(all -> all.files().containsKey(file)).isEmpty()) {
      return false;
    }
    FileHash hash = hashes.computeIfAbsent(file, any -> new FileHash());
    long leftBytes = part.files().get(file) - hash.sizeBytes();
    if (leftBytes == 0) {
      part.checkHash(file, hashes.remove(file).value());
      verified.add(file);
      return false;
    }
    byte[] some = read(file, hash.sizeBytes(), (int) Math.min(VERIFY_STEP_BYTES, leftBytes));
    hash.update(some, 0, some.length);
    return true;
  }

  /**
   * A reader for all tokens in their order; empty if the index is of an unknown version.
   *
   * @param aheadBytes are read of each file at once
   */
  public Optional<TextIndexReader> sequentialReader(int aheadBytes) throws IOException {
    readAheadBytes = aheadBytes;
    return readHeader().map(this::reader);
  }

  /**
   * Reads all of a part's index. What it says is not compared with the rows.
   *
   * @return whether the part has the index, in a version that is known here
   * @throws EngineException when it cannot be understood
   */
  public static boolean readThrough(LoadedPart part, String index, Decompressor decompressor)
      throws IOException {
    Optional<TextIndexFiles> found = find(part, index, decompressor);
    if (found.isEmpty()) {
      return false;
    }
    try (TextIndexFiles files = found.get()) {
      Optional<TextIndexReader> reader = files.readHeader().map(files::reader);
      if (reader.isPresent()) {
        reader.get().readThrough();
      }
      return reader.isPresent();
    }
  }

  String headerName() {
    return header;
  }

  Optional<TextIndexHeader> readHeader() throws IOException {
    byte[] frames = part.readAll(header, LIMIT_BYTES);
    return TextIndexHeader.read(decompressor.decompressAll(frames, 0, header, LIMIT_BYTES), header);
  }

  TextIndexReader reader(TextIndexHeader read) {
    return new TextIndexReader(read, this, (int) part.rowCount());
  }

  /** Bytes of the dictionary and the postings. */
  long sizeBytes() {
    return dictionaryBytes() + postingsBytes;
  }

  @Override
  public long dictionaryBytes() {
    return part.files().get(dictionary);
  }

  @Override
  public ByteReader dictionary(long from, long to) throws IOException {
    if (from < 0 || from >= to || to > dictionaryBytes() || to - from > LIMIT_BYTES) {
      throw outside(header, dictionary, from);
    }
    String name = dictionary + ", block at " + from;
    byte[] frames = readAhead(dictionary, from, (int) (to - from)).bytes((int) (to - from));
    return new ByteReader(decompressor.decompressAll(frames, 0, name, LIMIT_BYTES), name);
  }

  @Override
  public ByteReader postings(long offset, int mostBytes) throws IOException {
    if (offset < 0 || offset >= postingsBytes) {
      throw outside(dictionary, postings, offset);
    }
    while (postingsBytes <= CHECKED_BYTES
        && !verified.contains(postings)
        && part.hashIsToBeChecked(postings)
        && verifySome(postings)) {
      Cancellation.current().check();
    }
    return readAhead(postings, offset, (int) Math.min(mostBytes, postingsBytes - offset));
  }

  private ByteReader readAhead(String name, long offset, int sizeBytes) throws IOException {
    Window window = windows.get(name);
    if (window == null
        || offset < window.offset
        || offset + sizeBytes > window.offset + window.bytes.length) {
      long aheadBytes = Math.min(readAheadBytes, part.files().get(name) - offset);
      window = new Window(offset, read(name, offset, (int) Math.max(sizeBytes, aheadBytes)));
      windows.put(name, window);
    }
    return new ByteReader(window.bytes, (int) (offset - window.offset), sizeBytes, name, offset);
  }

  @Override
  public String postingsName() {
    return postings;
  }

  private EngineException outside(String pointing, String file, long offset) {
    return EngineException.of(
        ErrorCode.CORRUPTED_DATA,
        "%s points to a block at offset %s of %s, which has only %s bytes; the part is damaged, so restore it from a replica or a backup",
        pointing,
        offset,
        file,
        part.files().get(file));
  }

  private byte[] read(String name, long offset, int sizeBytes) throws IOException {
    ReadableFile file = open.get(name);
    if (file == null) {
      file = part.openFile(name);
      open.put(name, file);
    }
    ByteBuffer bytes = ByteBuffer.wrap(Heap.bytes(sizeBytes));
    while (bytes.hasRemaining()) {
      long at = offset + bytes.position();
      if (file.read(at, bytes) <= 0) {
        throw EngineException.of(
            ErrorCode.CANNOT_READ_ALL_DATA,
            "%s ends at byte %s, but should have %s bytes; the part is damaged, so restore it from a replica or a backup",
            name,
            at,
            part.files().get(name));
      }
    }
    return bytes.array();
  }

  /** Closes the files. A later read opens them again. */
  @Override
  public void close() throws IOException {
    List<AutoCloseable> files = new ArrayList<>(open.values());
    open.clear();
    windows.clear();
    Closing.all(files);
  }
}
