package io.coppice.query.file;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.parallel.OrderedTasks;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSource;
import io.coppice.parts.scan.BatchSink;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.write.Workers;
import io.coppice.query.context.Context;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.exec.RunStages;
import io.coppice.query.exec.SlicedRows;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * The rows of files, in their order. The workers open the next files ahead.
 *
 * <p>As runs, a piece whose rows fit in memory is decoded by the thread of its run. A larger row
 * group is divided. A piece that cannot be divided is decoded by the calling thread, and copies of
 * its batches are the runs. So is a piece for whose rows or reader the heap has no room.
 */
final class FileRows implements Rows {
  private static final long MAX_RUN_BYTES = 128 << 20;

  /** A run may take one in so many bytes of the statement's memory. */
  private static final int MEMORY_SHARE = 8;

  /** The rows of a run for each batch that it may have. A row group often has two. */
  private static final int MAX_RUN_ROWS = 4 * Scan.DEFAULT_BATCH_ROWS;

  private static final int MAX_PIECES_OF_GROUP = 1 << 16;

  private final Context context;
  private final FileCall call;
  private final FileLocation location;
  private final List<FileEntry> files;
  private final FilePieces cutter;

  /** Ends the requests of the files that are opened ahead. */
  private final Cancellation opening;

  private final OrderedTasks<Opened> ahead;
  private int begunCount;

  /** The file that was open already, until it is taken; or null. */
  private OpenFile first;

  /** The file whose pieces are given; null before the first. */
  private Opened file;

  /** The rows of the piece that this thread reads; or null. */
  private Rows rows;

  private long estimatedRows = -1;

  /** A file and the pieces of it that are left. The file is null if it is passed over. */
  private record Opened(OpenFile file, Deque<FilePieces.Piece> pieces) implements AutoCloseable {
    @Override
    public void close() throws IOException {
      if (file != null) {
        file.close();
      }
    }
  }

  /** The location and the open file are taken over. */
  FileRows(
      Context context,
      FileCall call,
      FileLocation location,
      List<FileEntry> files,
      Optional<OpenFile> first,
      FilePieces cutter) {
    this.context = context;
    this.call = call;
    this.location = location;
    this.files = files;
    this.first = first.orElse(null);
    this.cutter = cutter;
    this.opening = context.read().cancellation().child();
    Workers workers = context.workers();
    this.ahead = new OrderedTasks<>(workers, workers.threads());
  }

  /** How many rows all files have, if one of them has so many. */
  static long scaled(double rows, FileEntry sample, List<FileEntry> files) {
    long own = Math.max(1, sample.facts().sizeBytes().orElse(1));
    double all = files.stream().mapToDouble(one -> one.facts().sizeBytes().orElse(own)).sum();
    return (long) Math.min(1e15, rows * all / own);
  }

  @Override
  public List<OutputColumn> columns() {
    return cutter.columns();
  }

  private Opened open(int number, OpenFile known) throws IOException {
    try (Cancellation.Binding bound = opening.child().bind()) {
      OpenFile open =
          known != null
              ? known.retained()
              : OpenFile.open(context, call, files.get(number), location.skipsEmptyFiles())
                  .orElse(null);
      if (open == null) {
        return new Opened(null, new ArrayDeque<>());
      }
      try (open) {
        Deque<FilePieces.Piece> pieces = new ArrayDeque<>(cutter.of(open, number));
        return new Opened(open.retained(), pieces);
      }
    }
  }

  /** Moves to a file that has a piece left; false at the end. */
  private boolean hasPiece() throws IOException {
    while (file == null || file.pieces().isEmpty()) {
      context.read().refuseIfCancelled();
      Opened done = file;
      file = null;
      Closing.all(Stream.ofNullable(done).toList());
      while (begunCount < files.size() && ahead.hasRoom()) {
        int number = begunCount++;
        OpenFile known = first != null && first.entry.equals(files.get(number)) ? first : null;
        first = known != null ? null : first;
        ahead.add(() -> open(number, known), known != null ? known : () -> {});
      }
      if (ahead.isEmpty()) {
        return false;
      }
      file = ahead.take();
      if (estimatedRows < 0 && !file.pieces().isEmpty()) {
        double own = file.pieces().stream().mapToDouble(FilePieces.Piece::rowCount).sum();
        estimatedRows = scaled(own, file.file().entry, files);
      }
    }
    return true;
  }

  private void closePiece() throws IOException {
    Rows done = rows;
    rows = null;
    Closing.all(Stream.ofNullable(done).toList());
  }

  @Override
  public boolean next() throws IOException {
    while (!context.read().exhausted()) {
      if (rows != null && rows.next()) {
        return true;
      }
      closePiece();
      if (!hasPiece()) {
        return false;
      }
      rows = new SlicedRows(file.pieces().remove().open(true), context.allocator());
    }
    return false;
  }

  @Override
  public VectorSchemaRoot batch() {
    return rows.batch();
  }

  @Override
  public ColumnBatch columnBatch(BatchMemory memory) {
    return rows.columnBatch(memory);
  }

  @Override
  public Optional<RunSource> runs(RunRequest request) throws IOException {
    if (context.read().mayBreak() || !hasPiece()) {
      return Optional.empty();
    }
    FilePieces.Piece piece = file.pieces().element();
    boolean single = files.size() == 1 && file.pieces().size() == 1;
    if (isTooLargeNow(Math.min(piece.sizeBytes(), maxRunBytes()))) {
      return Optional.empty();
    }
    return single && (file.file().stream != null || piece.rowCount() <= Scan.DEFAULT_BATCH_ROWS)
        ? Optional.empty()
        : Optional.of(new PieceRuns(Math.min(RunStages.BATCHES, request.maxBatches())));
  }

  /** Where the heap is short, a run is no larger than a batch. */
  private static boolean isTooLargeNow(long runBytes) {
    return Heap.isShort() && Heap.batchBytes(runBytes) < runBytes;
  }

  /** While the heap has room, the cuts depend on the limits of memory, and not on what is free. */
  private long maxRunBytes() {
    long limit = Heap.budgetBytes();
    for (BufferAllocator one = context.allocator(); one != null; one = one.getParentAllocator()) {
      limit = Math.min(limit, one.getLimit());
    }
    return Math.max(1, Math.min(MAX_RUN_BYTES, limit / MEMORY_SHARE));
  }

  private final class PieceRuns implements RunSource {
    private final long maxRows;
    private final long maxBytes = maxRunBytes();

    /** What the readers of the runs that are not closed may hold. */
    private final AtomicLong readerBytes = new AtomicLong();

    /** Whether the next piece is the first of a reader that may want only a few rows. */
    private boolean startsSlowly;

    /** The runs of the piece that this thread reads; or null. */
    private RunSource copies;

    /** How many of the next pieces are parts of a row group. */
    private int dividedCount;

    PieceRuns(int maxBatches) {
      this.maxRows = (long) maxBatches * MAX_RUN_ROWS;
      this.startsSlowly = maxBatches == 1;
    }

    @Override
    public Run next() throws IOException {
      while (true) {
        Run copy = copies == null ? null : copies.next();
        if (copy != null) {
          return copy;
        }
        copies = null;
        closePiece();
        if (!hasPiece()) {
          return null;
        }
        FilePieces.Piece piece = file.pieces().remove();
        long count =
            Math.max((piece.sizeBytes() - 1) / maxBytes, (piece.rowCount() - 1) / maxRows) + 1;
        boolean slowly = startsSlowly && piece.rowCount() > Scan.DEFAULT_BATCH_ROWS;
        startsSlowly = false;
        boolean divided = dividedCount > 0;
        dividedCount = Math.max(0, dividedCount - 1);
        if (!hasRoomFor(piece)) {
          readHere(piece);
          continue;
        }
        if (divided || (count == 1 && !slowly)) {
          return new PieceRun(piece, file.file().retained(), readerBytes);
        }
        List<FilePieces.Piece> parts =
            slowly || count > MAX_PIECES_OF_GROUP
                ? List.of()
                : piece.divided((int) count).orElse(List.of());
        for (int i = parts.size() - 1; i >= 0; i--) {
          file.pieces().addFirst(parts.get(i));
        }
        dividedCount = parts.size();
        if (parts.isEmpty()) {
          readHere(piece);
        }
      }
    }

    /** Whether the heap has room for one more reader, and for the rows of a run. */
    private boolean hasRoomFor(FilePieces.Piece piece) {
      long runBytes = Math.min(piece.sizeBytes(), maxBytes);
      return readerBytes.get() + piece.readerBytes() <= Heap.limitBytes() / 2
          && !isTooLargeNow(runBytes);
    }

    private void readHere(FilePieces.Piece piece) throws IOException {
      rows = new SlicedRows(piece.open(true), context.allocator());
      copies = RunStages.ofCopies(rows, context.allocator());
    }

    @Override
    public long rowCount() {
      return Math.max(0, estimatedRows);
    }
  }

  /** A piece that the run's thread decodes. It holds a reference to the file. */
  private static final class PieceRun implements RunSource.Run {
    private final FilePieces.Piece piece;
    private final AtomicReference<OpenFile> held;
    private final AtomicLong readerBytes;

    PieceRun(FilePieces.Piece piece, OpenFile file, AtomicLong readerBytes) {
      this.readerBytes = readerBytes;
      readerBytes.addAndGet(piece.readerBytes());
      this.piece = piece;
      this.held = new AtomicReference<>(file);
    }

    @Override
    public void giveTo(BatchSink sink) throws IOException {
      try (Rows own = piece.open(false)) {
        int unended = 0;
        while (!sink.full() && own.next()) {
          ColumnBatch batch = own.columnBatch(BatchMemory.ofVectors());
          sink.addColumns(batch);
          unended += batch.rows();
          if (unended >= Scan.DEFAULT_BATCH_ROWS) {
            sink.endBatch();
            unended = 0;
          }
        }
        sink.endBatch();
      }
    }

    @Override
    public void close() {
      OpenFile file = held.getAndSet(null);
      if (file == null) {
        return;
      }
      readerBytes.addAndGet(-piece.readerBytes());
      try {
        file.close();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  @Override
  public void close() throws IOException {
    opening.cancel("no more rows are wanted");
    List<AutoCloseable> owned =
        Stream.<AutoCloseable>of(rows, file, ahead, first, location)
            .filter(Objects::nonNull)
            .toList();
    rows = null;
    file = null;
    first = null;
    Closing.all(owned);
  }
}
