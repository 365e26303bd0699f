package io.coppice.parts.write;

import io.coppice.base.check.Check;
import io.coppice.base.check.Internal;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.ReadableFile;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.FileHash;
import io.coppice.base.hash.Hash128;
import io.coppice.parts.compress.CodecChain;
import io.coppice.parts.compress.Decompressor;
import io.coppice.parts.format.ChecksumsFile;
import io.coppice.parts.format.ColumnsFile;
import io.coppice.parts.format.ColumnsSubstreamsFile;
import io.coppice.parts.format.MarkFile;
import io.coppice.parts.format.SerializationFile;
import io.coppice.parts.format.TtlFile;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.table.TableSettings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * Makes a Compact part of another in which only {@code _row_exists} differs. The frames of the
 * other columns are copied as they are, and most small files get hard links.
 *
 * <p>ClickHouse would write other bytes, so replicas cannot use this. The uncompressed hash of
 * {@code data.bin}, which no reader can check, is made of the old one and the mask's.
 *
 * <p>Confined to one thread; the owner closes it, and deletes what was written if it was not
 * finished.
 */
@Internal
public final class CompactMask implements AutoCloseable {
  private static final String MASK = VirtualColumns.ROW_EXISTS;
  private static final String DATA = "data.bin";
  private static final int COPIED_BYTES = 128 << 10;
  private static final int FRAME_BYTES = 1 << 20;

  private final LoadedPart part;
  private final MarkFile oldMarks;

  /** How many places of each mark belong to other columns. */
  private final int kept;

  private final TableSettings settings;
  private final Syncs syncs;
  private final PartTools tools;
  private final NewPartFiles files;
  private final UnchangedFiles unchanged;
  private final MarkFile.Builder marks;
  private final FileHash oldHash = new FileHash();
  private final FileHash maskHash = new FileHash();
  private final byte[] buffer = new byte[COPIED_BYTES];
  private final List<AutoCloseable> open = new ArrayList<>();
  private ReadableFile source;
  private NewPartFiles.Growing data;
  private long writtenBytes;
  private int granule;
  private byte[] mask = new byte[0];
  private int filled;

  /**
   * Where a new part is written.
   *
   * @param disk of the table's directory
   * @param from the directory of the old part, in the table's
   * @param to a directory that exists and is empty
   * @param syncing syncs files while writing goes on
   */
  public record Place(Disk disk, String from, String to, Optional<Executor> syncing) {}

  /** Begins a part; empty unless the old one is Compact, and its frames can be copied. */
  public static Optional<CompactMask> open(
      LoadedPart part, Place place, TableSettings settings, BufferAllocator allocator)
      throws IOException {
    List<String> columns = List.copyOf(part.columns().keySet());
    if (!part.compact()
        || !part.patches().isEmpty()
        || dataEntry(part).flatMap(ChecksumsFile.Entry::content).isEmpty()
        || (part.holds(MASK) && !hasPlainLastMask(part, columns))) {
      return Optional.empty();
    }
    MarkFile marks;
    try (Decompressor decompressor = new Decompressor(allocator)) {
      marks = part.marks("data", decompressor);
    }
    int kept = (int) part.compactMark(MASK).orElse(marks.placeCount());
    for (int i = 0; i < marks.granuleCount(); i++) {
      if (marks.offsetInFrame(i, 0) > 0 || (part.holds(MASK) && marks.offsetInFrame(i, kept) > 0)) {
        return Optional.empty();
      }
    }
    return Optional.of(new CompactMask(part, marks, kept, place, settings, allocator));
  }

  private static Optional<ChecksumsFile.Entry> dataEntry(LoadedPart part) {
    return part.checksums().map(all -> all.files().get(DATA));
  }

  private static boolean hasPlainLastMask(LoadedPart part, List<String> columns) {
    return columns.indexOf(MASK) == columns.size() - 1 && part.streams(MASK).size() == 1;
  }

  private CompactMask(
      LoadedPart part,
      MarkFile oldMarks,
      int kept,
      Place place,
      TableSettings given,
      BufferAllocator allocator) {
    this.part = part;
    this.oldMarks = oldMarks;
    this.kept = kept;
    this.settings =
        given.withMarks(
            part.markFormat().compressed(),
            part.markFormat().rows(),
            part.markFormat().perStream());
    this.syncs = place.syncing().map(Syncs::new).orElse(Syncs.AT_ONCE);
    this.marks = MarkFile.builder(part.markFormat(), kept + 1);
    this.tools = PartTools.of(allocator);
    this.files =
        new NewPartFiles(
            place.disk().within(place.to()), tools.compressor(), given.fsyncAfterInsert(), syncs);
    this.unchanged = new UnchangedFiles(place.disk(), part, place.from(), place.to(), files);
  }

  /** Adds the next values of the mask. The vector is borrowed for the call. */
  public void add(FieldVector values, int rows) throws IOException {
    for (int at = 0; at < rows; ) {
      if (filled == 0) {
        mask = new byte[part.rowsIn(granule)];
      }
      int count = Math.min(rows - at, mask.length - filled);
      values.getDataBuffer().getBytes(at, mask, filled, count);
      at += count;
      filled += count;
      if (filled == mask.length) {
        writeGranule();
        filled = 0;
        granule++;
      }
    }
  }

  private void writeGranule() throws IOException {
    if (data == null) {
      source = part.disk().open(DATA);
      open.add(source);
      data = files.begin(DATA);
      open.add(data);
    }
    long start = oldHash.sizeBytes();
    long end =
        granule + 1 < oldMarks.granuleCount()
            ? oldMarks.frameOffset(granule + 1, 0)
            : dataEntry(part).orElseThrow().sizeBytes();
    for (int i = 0; i < kept; i++) {
      marks.place(
          oldMarks.frameOffset(granule, i) - start + writtenBytes,
          oldMarks.offsetInFrame(granule, i));
    }
    readUpTo(part.holds(MASK) ? oldMarks.frameOffset(granule, kept) : end, true);
    readUpTo(end, false);
    marks.place(writtenBytes, 0).end(mask.length);
    maskHash.update(mask, 0, mask.length);
    byte[] frames = tools.compressor().compressAll(CodecChain.LZ4, mask, FRAME_BYTES);
    write(frames, frames.length);
  }

  private void readUpTo(long end, boolean copying) throws IOException {
    while (oldHash.sizeBytes() < end) {
      int size = (int) Math.min(buffer.length, end - oldHash.sizeBytes());
      if (source.read(oldHash.sizeBytes(), ByteBuffer.wrap(buffer, 0, size)) < size) {
        throw damaged();
      }
      oldHash.update(buffer, 0, size);
      if (copying) {
        write(buffer, size);
      }
    }
  }

  private void write(byte[] bytes, int size) throws IOException {
    data.write(bytes, size);
    writtenBytes += size;
  }

  private EngineException damaged() {
    return EngineException.of(
        ErrorCode.CHECKSUM_DOESNT_MATCH,
        "%s does not match %s; the part is damaged, so run CHECK TABLE",
        part.disk().describe(DATA),
        ChecksumsFile.NAME);
  }

  /** Writes what is left, checksums.txt last. */
  public void finish() throws IOException {
    Check.invariant(granule == part.granuleCount(), "the mask ends in granule %d", granule);
    ChecksumsFile.Entry old = dataEntry(part).orElseThrow();
    if (!oldHash.value().equals(old.hash())) {
      throw damaged();
    }
    ChecksumsFile.Content before = old.content().orElseThrow();
    Hash128 hash = CompactColumns.combine(maskHash.value(), before.hash());
    long sizeBytes = before.sizeBytes() + (part.holds(MASK) ? 0 : part.rowCount());
    data.finish(Optional.of(new ChecksumsFile.Content(sizeBytes, hash)));
    for (int i = 0; i <= kept; i++) {
      marks.place(writtenBytes, 0);
    }
    Marks.write(
        files, "data" + part.markFormat().extension(), marks.end(0).build().content(), settings);
    writeColumns();
    writeSerialization();
    unchanged.linkOthers(List.of());
    linkIfThere(TtlFile.NAME);
    files.writeUnlisted(
        ChecksumsFile.NAME,
        new ChecksumsFile(files.entries())
            .write(tools.compressor(), CodecChain.LZ4, ChecksumsFile.BLOCK_BYTES));
    syncs.await();
  }

  private void linkIfThere(String file) throws IOException {
    if (part.files().containsKey(file)) {
      unchanged.link(file, file);
    }
  }

  private void writeColumns() throws IOException {
    if (part.holds(MASK)) {
      linkIfThere(ColumnsFile.NAME);
      linkIfThere(ColumnsSubstreamsFile.NAME);
      return;
    }
    List<ColumnsFile.Column> columns =
        new ArrayList<>(
            ColumnsFile.read(
                    part.readAll(ColumnsFile.NAME, ColumnsFile.LIMIT_BYTES), ColumnsFile.NAME)
                .columns());
    columns.add(new ColumnsFile.Column(MASK, VirtualColumns.stored(MASK).type().text()));
    files.writeUnlisted(ColumnsFile.NAME, new ColumnsFile(columns).write());
    String name = ColumnsSubstreamsFile.NAME;
    if (part.files().containsKey(name)) {
      List<ColumnsSubstreamsFile.Column> streams =
          new ArrayList<>(
              ColumnsSubstreamsFile.read(
                      part.readAll(name, ColumnsSubstreamsFile.LIMIT_BYTES), name)
                  .columns());
      streams.add(new ColumnsSubstreamsFile.Column(MASK, List.of(MASK)));
      files.writeUnlisted(name, new ColumnsSubstreamsFile(streams).write());
    }
  }

  /** Leaves out what is known of the old mask's defaults. */
  private void writeSerialization() throws IOException {
    Optional<SerializationFile> stale =
        part.serialization().filter(old -> old.info(MASK).isPresent());
    if (stale.isEmpty()) {
      linkIfThere(SerializationFile.NAME);
      return;
    }
    SerializationFile old = stale.get();
    List<SerializationFile.Column> others =
        old.columns().stream().filter(column -> !column.name().equals(MASK)).toList();
    files.write(
        SerializationFile.NAME,
        new SerializationFile(old.version(), old.propagate(), old.typeVersions(), others).write());
  }

  @Override
  public void close() throws IOException {
    try {
      Closing.all(open);
    } finally {
      syncs.settle();
      tools.close();
    }
  }
}
