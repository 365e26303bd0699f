package io.coppice.parts.write;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.hash.FileHash;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.compress.CodecChain;
import io.coppice.parts.compress.Compressor;
import io.coppice.parts.compress.DirectBytes;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.format.MarkFile;
import io.coppice.parts.format.MarkFormat;
import io.coppice.parts.format.PackedFile;
import io.coppice.parts.search.TextIndex;
import io.coppice.parts.search.VectorIndex;
import io.coppice.parts.skip.SkipIndex;
import io.coppice.parts.stream.Sink;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * The skip indexes of a table: their expressions evaluated over blocks, and their files written.
 * Immutable.
 */
final class SkipIndexes {
  /** An index that can be built: of blocks, or a text index. */
  record Declared(
      String name,
      Optional<SkipIndex> blocks,
      Optional<TextIndex> text,
      List<TypedExpression> expressions) {
    /** Compiles an index, or refuses one that is not built here. */
    static Declared of(
        CreateTable.Index index, TableSettings settings, ExpressionCompiler compiler) {
      if (TextIndex.is(index)) {
        TextIndex text = TextIndex.of(index, compiler);
        text.layout(settings);
        return new Declared(
            index.name(),
            Optional.empty(),
            Optional.of(text),
            List.of(compiler.compile(text.input())));
      }
      List<TypedExpression> expressions =
          index.expression().keyElements().stream().map(compiler::compile).toList();
      List<DataType> types = expressions.stream().map(TypedExpression::type).toList();
      return new Declared(
          index.name(), Optional.of(SkipIndex.of(index, types)), Optional.empty(), expressions);
    }

    /** Refuses an index that ClickHouse lets a table have, and then refuses rows for. */
    Declared takingRows() {
      blocks.ifPresent(SkipIndex::requireTakesRows);
      return this;
    }

    Set<String> columns() {
      Set<String> columns = new HashSet<>();
      expressions.forEach(e -> columns.addAll(e.columns()));
      return columns;
    }
  }

  private final List<Declared> declared;

  /** Compiles the indexes of a table; kinds that are not built are refused. */
  SkipIndexes(TableDefinition table, ExpressionCompiler compiler) {
    this(built(table).stream().map(one -> Declared.of(one, table.settings(), compiler)).toList());
  }

  private static List<CreateTable.Index> built(TableDefinition table) {
    return table.indexes().stream().filter(index -> !VectorIndex.is(index)).toList();
  }

  private SkipIndexes(List<Declared> declared) {
    this.declared = declared;
  }

  /**
   * Those of a part that is merged or mutated. A table of ClickHouse may have an index that cannot
   * be built here. The part is written without it, which only costs queries time.
   */
  static SkipIndexes buildable(TableDefinition table, ExpressionCompiler compiler) {
    List<Declared> kept = new ArrayList<>();
    for (CreateTable.Index index : built(table)) {
      try {
        kept.add(Declared.of(index, table.settings(), compiler).takingRows());
      } catch (EngineException e) {
        Heap.rethrowIfFull(e);
        System.getLogger(SkipIndexes.class.getName())
            .log(
                System.Logger.Level.WARNING,
                "table {0}: a part is written without the index {1}: {2}",
                table.name(),
                index.name(),
                e.getMessage());
      }
    }
    return new SkipIndexes(List.copyOf(kept));
  }

  /** The indexes in the order of the table. */
  List<Declared> indexes() {
    return declared;
  }

  /** These indexes without some. */
  SkipIndexes without(Set<String> names) {
    return new SkipIndexes(declared.stream().filter(one -> !names.contains(one.name())).toList());
  }

  /** Names of the indexes that need no other columns than these. */
  Set<String> over(Set<String> columns) {
    Set<String> names = new HashSet<>();
    for (Declared one : declared) {
      if (columns.containsAll(one.columns())) {
        names.add(one.name());
      }
    }
    return names;
  }

  /** Whether an index reads a column. */
  boolean reads(String column) {
    return declared.stream().anyMatch(one -> one.columns().contains(column));
  }

  /** Values of one index's expressions. */
  record Values(Declared index, List<FieldVector> vectors) {}

  /** Values of all indexes' expressions over a block, in the order of the block. */
  static final class Inputs implements AutoCloseable {
    private final List<Values> values = new ArrayList<>();
    private final List<FieldVector> owned = new ArrayList<>();

    /** The values as they are. */
    List<Values> values() {
      return List.copyOf(values);
    }

    /** The same in another order of rows, by what {@code order} makes of a vector. */
    List<Values> ordered(UnaryOperator<FieldVector> order) {
      return values.stream()
          .map(v -> new Values(v.index(), v.vectors().stream().map(order).toList()))
          .toList();
    }

    @Override
    public void close() {
      Vectors.close(owned);
    }
  }

  /**
   * Evaluates the expressions over a block, which is borrowed until the result is closed: of those
   * indexes that need no other columns.
   */
  Inputs evaluate(List<FieldVector> block, int rows, BufferAllocator allocator) {
    Inputs inputs = new Inputs();
    boolean done = false;
    try {
      VectorSchemaRoot view =
          new VectorSchemaRoot(block.stream().map(FieldVector::getField).toList(), block, rows);
      Set<String> present = new HashSet<>();
      block.forEach(vector -> present.add(vector.getName()));
      for (Declared one : declared) {
        if (!present.containsAll(one.columns())) {
          continue;
        }
        List<FieldVector> vectors = new ArrayList<>();
        for (TypedExpression expression : one.expressions()) {
          FieldVector vector =
              expression instanceof TypedExpression.ColumnReference column
                  ? view.getVector(column.name())
                  : expression.evaluate(view, allocator);
          if (!(expression instanceof TypedExpression.ColumnReference)) {
            inputs.owned.add(vector);
          }
          vectors.add(vector);
        }
        inputs.values.add(new Values(one, vectors));
      }
      done = true;
      return inputs;
    } finally {
      if (!done) {
        inputs.close();
      }
    }
  }

  /** Frames gathered in memory: only when an index is whole is it known whether it is packed. */
  private static final class Frames extends Sink implements SkipIndex.Target {
    private final CodecChain chain;
    private final Compressor compressor;
    private final DirectBytes frame;
    private final long minFrameBytes;
    private final ByteWriter frames = new ByteWriter();
    private final FileHash contentHash = new FileHash();
    private final MarkFile.Builder marks;
    private long contentBytes;

    Frames(
        TableSettings settings, Compressor compressor, DirectBytes frame, MarkFile.Builder marks) {
      super((int) Math.min(1 << 30, settings.maxCompressBlockSize()));
      this.chain = settings.defaultCodec();
      this.compressor = compressor;
      this.frame = frame;
      this.minFrameBytes = settings.minCompressBlockSize();
      this.marks = marks;
    }

    @Override
    protected void drain(ByteBuffer bytes, long address, int size) {
      contentHash.update(address, size);
      contentBytes += size;
      frame.clear();
      compressor.compress(chain, bytes, size, frame);
      byte[] made = frame.toByteArray();
      frames.bytes(made, 0, made.length);
    }

    @Override
    public void mark() throws IOException {
      if (pending() >= minFrameBytes) {
        flush();
      }
      marks.place(frames.size(), pending()).end(1);
    }
  }

  /** An index of a part that is being written. */
  interface OpenIndex extends Closeable {
    /**
     * Adds the next rows.
     *
     * @param last whether they are all, and stay until the index is finished
     */
    void add(List<FieldVector> vectors, List<Granules.Piece> pieces, boolean last)
        throws IOException;

    /** Writes its files, or adds them to those that are packed, unless it is to be alone. */
    void finish(List<PackedFile.Entry> packed, Set<String> alone) throws IOException;
  }

  /** The indexes of a part that is being written. */
  static final class Building implements AutoCloseable {
    private final NewPartFiles files;
    private final TableSettings settings;
    private final MarkFormat format;
    private final Compressor compressor;
    private final DirectBytes frame;
    private final BufferAllocator allocator;
    private final Map<String, OpenIndex> open = new LinkedHashMap<>();

    Building(
        NewPartFiles files,
        TableSettings settings,
        boolean compact,
        PartTools tools,
        List<Declared> indexes,
        BufferAllocator allocator) {
      this.allocator = allocator;
      this.files = files;
      this.settings = settings;
      this.format = Marks.format(compact, settings);
      this.compressor = tools.compressor();
      this.frame = tools.frame();
      int texts = (int) indexes.stream().filter(index -> index.text().isPresent()).count();
      for (Declared index : indexes) {
        open.put(
            index.name(),
            index.text().isPresent()
                ? new TextIndexOutput(index.text().get(), texts, files, settings, format, tools)
                : new Open(index.blocks().orElseThrow()));
      }
    }

    /** Stops building a text index that has no rows yet; empty if there is no such index. */
    Optional<TextIndexOutput> takeText(String name) {
      return open.get(name) instanceof TextIndexOutput text && open.remove(name, text)
          ? Optional.of(text)
          : Optional.empty();
    }

    /** Adds the next rows of some indexes, cut into these pieces. Borrows the vectors. */
    void add(List<Values> indexes, List<Granules.Piece> pieces) throws IOException {
      for (Values values : indexes) {
        open.get(values.index().name()).add(values.vectors(), pieces, false);
      }
    }

    /** Adds all rows there are. Borrows the vectors until the indexes are finished. */
    void addOnly(List<Values> indexes, List<Granules.Piece> pieces) throws IOException {
      for (Values values : indexes) {
        open.get(values.index().name()).add(values.vectors(), pieces, true);
      }
    }

    /**
     * Writes the files of all of them.
     *
     * @param alone names of those that are not packed with others
     * @param others files that are packed with them
     */
    void finish(Set<String> alone, List<PackedFile.Entry> others) throws IOException {
      List<PackedFile.Entry> packed = new ArrayList<>(others);
      for (OpenIndex one : open.values()) {
        one.finish(packed, alone);
      }
      if (!packed.isEmpty()) {
        packed.sort(java.util.Comparator.comparing(PackedFile.Entry::name));
        files.write(PackedFile.SKIP_INDEXES, new PackedFile(1, packed).write());
      }
    }

    @Override
    public void close() throws IOException {
      Closing.all(new ArrayList<AutoCloseable>(open.values()));
    }

    private final class Open implements OpenIndex {
      private final SkipIndex index;
      private final SkipIndex.Builder builder;
      private final MarkFile.Builder marks = MarkFile.builder(format, 1);
      private final Frames target = new Frames(settings, compressor, frame, marks);

      /** Rows of a block that is not whole. */
      private final List<FieldVector> waiting = new ArrayList<>();

      private int waitingRows;

      /** Rows of each granule of the present block, as far as they are known. */
      private final List<Integer> granuleRows = new ArrayList<>();

      /** Rows that an accumulator looks at. */
      private final List<FieldVector> done = new ArrayList<>();

      Open(SkipIndex index) {
        this.index = index;
        this.builder = index.builder(target);
      }

      /**
       * An accumulator looks at the rows of its block until it is finished: those of a block that
       * may go on are copied.
       */
      @Override
      public void add(List<FieldVector> vectors, List<Granules.Piece> pieces, boolean last)
          throws IOException {
        int from = -1;
        int to = -1;
        for (Granules.Piece piece : pieces) {
          boolean starts = piece.starts();
          if (starts && piece.granule() % index.granularity() == 0) {
            accumulate(vectors, from, to);
            from = -1;
          }
          if (starts) {
            builder.granule();
            release();
            granuleRows.add(0);
          }
          int granule = granuleRows.size() - 1;
          granuleRows.set(granule, granuleRows.get(granule) + piece.to() - piece.from());
          if (from < 0) {
            from = piece.from();
          }
          to = piece.to();
        }
        if (last) {
          accumulate(vectors, from, to);
        } else {
          keep(vectors, from, to);
        }
      }

      private void accumulate(List<FieldVector> vectors, int from, int to) {
        if (waitingRows == 0 && from >= 0) {
          addGranules(vectors, from);
          return;
        }
        keep(vectors, from, to);
        if (waitingRows > 0) {
          waiting.forEach(vector -> Vectors.finish(vector, waitingRows));
          addGranules(List.copyOf(waiting), 0);
          done.addAll(waiting);
          waiting.clear();
          waitingRows = 0;
        }
      }

      /** Granule by granule: what is least of a granule is not told as of several. */
      private void addGranules(List<FieldVector> vectors, int from) {
        int at = from;
        for (int rows : granuleRows) {
          builder.add(vectors, at, at + rows);
          at += rows;
        }
        granuleRows.clear();
      }

      private void keep(List<FieldVector> vectors, int from, int to) {
        if (from < 0) {
          return;
        }
        for (int i = 0; i < vectors.size(); i++) {
          if (waitingRows == 0) {
            waiting.add(Vectors.emptyLike(vectors.get(i), allocator));
          }
          Gather.appendRange(vectors.get(i), from, to - from, waiting.get(i), waitingRows);
        }
        waitingRows += to - from;
      }

      private void release() {
        Vectors.close(done);
        done.clear();
      }

      @Override
      public void close() throws IOException {
        Vectors.close(waiting);
        waiting.clear();
        release();
        target.close();
      }

      @Override
      public void finish(List<PackedFile.Entry> packed, Set<String> alone) throws IOException {
        accumulate(List.of(), -1, -1);
        builder.finish();
        release();
        target.flush();
        Heap.takingIfLarge(target.frames.size());
        byte[] frames = target.frames.toByteArray();
        byte[] markContent = marks.build().content();
        // Within another file no name is too long, and nothing is empty.
        boolean small =
            frames.length > 0
                && frames.length <= settings.packedSkipIndexMaxBytes()
                && !alone.contains(index.name());
        byte[] markBytes =
            small && settings.compressMarks()
                ? compressor.compressAll(
                    settings.marksCodec(), markContent, settings.marksBlockSize())
                : markContent;
        boolean inside = small && markBytes.length <= settings.packedSkipIndexMaxBytes();
        String plain = index.fileStem(settings.escapeIndexFileNames(), Integer.MAX_VALUE);
        String stem = inside ? plain : files.stem(plain, settings);
        String data = stem + index.extension();
        if (inside) {
          packed.add(new PackedFile.Entry(data, target.contentBytes, frames));
          packed.add(new PackedFile.Entry(stem + format.extension(), 0, markBytes));
        } else {
          files.writeFrames(data, frames, target.contentBytes, target.contentHash.value());
          Marks.write(files, stem + format.extension(), markContent, settings);
        }
      }
    }
  }
}
