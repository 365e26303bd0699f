package io.coppice.query.file;

import io.coppice.base.disk.UninterruptibleFile;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.Selection;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.setting.FileKeys;
import io.coppice.language.text.Identifiers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.FileCompression;
import io.coppice.query.context.Context;
import io.coppice.query.exec.Batches;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.exec.SortKey;
import io.coppice.query.exec.SortRows;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * The files of one INSERT INTO FUNCTION, one for each partition. The rows are sorted by partition,
 * so one file is open at a time. All are written under temporary names, and get their places only
 * after the last row. Confined to one thread, and used once.
 */
public final class FileWriters implements AutoCloseable {
  private static final String PLACEHOLDER = "{_partition_id}";

  private static final int BUFFER_BYTES = 1 << 16;

  /** In a partition's name, these would be wildcards or lead into another directory. */
  private static final Pattern BAD_NAME =
      Pattern.compile("[\\x00-\\x1F{}*?\\\\]|(^|/)\\.\\.?(/|$)|^/");

  private final Context context;
  private final FileCall call;
  private final FileLocation location;
  private final String path;
  private final DataFormat format;
  private final FileCompression compression;
  private final boolean hive;

  /** The expressions of PARTITION BY; none if all rows go into one file. */
  private final List<Expression> keys;

  private final Map<List<String>, Target> targets = new LinkedHashMap<>();

  /** The file that gets rows; null before the first. */
  private Target open;

  /** The columns of the files. */
  private Schema schema;

  /** Checks that the statement may write the files of a call. */
  public FileWriters(Context context, FileCall call, Optional<Expression> partitionBy)
      throws IOException {
    this.context = context;
    this.call = call;
    this.location = FileLocation.of(context, call);
    try {
      this.path = location.targetPath();
      boolean wildcard = path.contains(PLACEHOLDER);
      this.hive =
          call.wantsHive()
              .orElse(
                  call.kind() == FileCall.Kind.S3
                      && partitionBy.isPresent()
                      && !wildcard
                      && FileKeys.FILE_LIKE_ENGINE_DEFAULT_PARTITION_STRATEGY
                          .in(context.settings())
                          .equals("hive"));
      if (hive && (wildcard || partitionBy.isEmpty())) {
        throw new EngineException(
            ErrorCode.BAD_ARGUMENTS,
            "the partition strategy hive needs PARTITION BY, and a path without " + PLACEHOLDER);
      }
      if (PathPattern.isPattern(path.replace(PLACEHOLDER, ""))) {
        throw EngineException.of(
            ErrorCode.DATABASE_ACCESS_DENIED,
            "can't write to %s, which is a pattern; name one file",
            path);
      }
      this.keys =
          hive
              ? elements(partitionBy.get())
              : partitionBy.filter(any -> wildcard).stream().toList();
      this.format =
          call.format().map(DataFormat::named).orElseGet(() -> DataFormat.ofFileName(path));
      this.compression = FileCompression.of(call.compression(), hive ? "" : path);
    } catch (RuntimeException | Error e) {
      location.close();
      throw e;
    }
  }

  private static List<Expression> elements(Expression key) {
    return key.bare() instanceof FunctionCall tuple && tuple.name().equals("tuple")
        ? tuple.arguments()
        : List.of(key);
  }

  /** The format of rows that follow others. */
  static DataFormat withoutHeader(DataFormat format) {
    return DataFormat.named(format.text().replaceFirst("WithNames(AndTypes)?$", ""));
  }

  /** Writes all rows, which stay with the caller, and returns their number. */
  public long write(Rows rows) throws IOException {
    List<TypedExpression> compiled = compile(rows.types());
    List<OutputColumn> all = rows.columns();
    int[] kept =
        IntStream.range(0, all.size())
            .filter(i -> !hive || call.keepsPartitionColumns() || !isKey(all.get(i).name()))
            .toArray();
    if (kept.length == 0) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS,
          "PARTITION BY uses all columns, so none is left to write into the files; add a"
              + " column, or partition by fewer");
    }
    schema = Batches.schema(IntStream.of(kept).mapToObj(all::get).toList());
    long count;
    try {
      count = keys.isEmpty() ? writeOne(rows) : writeSorted(rows, kept, compiled);
      for (Target target : targets.values()) {
        target.finish();
      }
      context.read().refuseIfCancelled();
      publish();
    } catch (FileSystemException | InterruptedIOException e) {
      throw e;
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.CANNOT_WRITE_TO_FILE_DESCRIPTOR,
          "can't write " + path + ": " + e.getMessage(),
          e);
    }
    return count;
  }

  private boolean isKey(String column) {
    return keys.stream().anyMatch(key -> columnOf(key).equals(Optional.of(column)));
  }

  private static Optional<String> columnOf(Expression key) {
    return key.bare() instanceof Expression.Identifier name
        ? Optional.of(name.name())
        : Optional.empty();
  }

  /** The text of each key. */
  private List<TypedExpression> compile(Map<String, DataType> types) {
    for (Expression key : hive ? keys : List.<Expression>of()) {
      Optional<DataType> type =
          columnOf(key).filter(name -> !name.matches(".*[=/].*")).map(types::get);
      if (type.map(DataType::bare).filter(FileWriters::namesDirectories).isEmpty()) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "the partition strategy hive needs columns of integers, dates, times or strings,"
                + " and %s is not such a column; select it as a column of such a type, and name"
                + " that column in PARTITION BY",
            key.text());
      }
    }
    return keys.stream()
        .map(key -> context.compiler(types).compile(FunctionCall.of("toString", key)))
        .toList();
  }

  private static boolean namesDirectories(DataType type) {
    return type.isInteger()
        || type == PlainType.BOOL
        || type.isDateOrDate32()
        || type.isDateTime()
        || type.isDateTime64()
        || type.isTimeOrTime64()
        || type.isStringOrFixedString();
  }

  private long writeOne(Rows rows) throws IOException {
    BatchWriter writer = target(List.of()).writer;
    rows.markAsOutput();
    long count = 0;
    try (BatchMemory memory = new BatchMemory(context.allocator())) {
      for (; rows.next(); memory.release()) {
        ColumnBatch batch = rows.columnBatch(memory);
        writer.writeColumns(batch.with(schema, batch.columns(), batch.rows()));
        count += batch.rows();
      }
    }
    return count;
  }

  private long writeSorted(Rows rows, int[] kept, List<TypedExpression> compiled)
      throws IOException {
    PartitionNumbers numbered = new PartitionNumbers(rows, kept, compiled, context.allocator());
    long count = 0;
    try (Rows sorted =
            new SortRows(
                numbered,
                List.of(new SortKey(kept.length, false, false)),
                Long.MAX_VALUE,
                context.sortResources());
        BatchMemory memory = new BatchMemory(context.allocator())) {
      for (; sorted.next(); memory.release()) {
        ColumnBatch batch = sorted.columnBatch(memory);
        NumberBuffer numbers = batch.columns().get(kept.length).numbers(PlainType.INT32);
        ColumnBatch written =
            batch.with(schema, batch.columns().subList(0, kept.length), batch.rows());
        for (int from = 0, to = 0; from < batch.rows(); from = to) {
          while (to < batch.rows() && numbers.get(to) == numbers.get(from)) {
            to++;
          }
          target(numbered.partition((int) numbers.get(from)))
              .writer
              .writeColumns(written.pick(Selection.range(from, to), memory));
        }
        count += batch.rows();
      }
    }
    return count;
  }

  private Target target(List<String> partition) throws IOException {
    Target target = targets.get(partition);
    if (target == null) {
      if (open != null) {
        open.finish();
      }
      target =
          new Target(
              location.begin(
                  pathOf(partition), new AppendedRows(context, format, compression, schema)));
      targets.put(partition, target);
      open = target;
      target.open();
    }
    return target;
  }

  private String pathOf(List<String> partition) {
    if (!hive) {
      return keys.isEmpty()
          ? path
          : path.replace(PLACEHOLDER, checked(partition.get(0), keys.get(0)));
    }
    StringBuilder name =
        new StringBuilder(path.isEmpty() || path.endsWith("/") ? path : path + "/");
    for (int i = 0; i < keys.size(); i++) {
      name.append(HiveNames.directory(columnOf(keys.get(i)).orElseThrow(), partition.get(i)))
          .append('/');
    }
    // As ClickHouse's Snowflake IDs, the names grow with the time.
    long id =
        context.engine().config().time().wallMillis() << 22
            | context.surroundings().random().nextInt(1 << 22);
    return name
        + HiveNames.fileName(name.toString(), id)
        + "."
        + format.text().toLowerCase(Locale.ROOT)
        + compression.ending();
  }

  private String checked(String name, Expression key) {
    if (name == null || BAD_NAME.matcher(name).find()) {
      throw EngineException.of(
          ErrorCode.CANNOT_PARSE_TEXT,
          "the value %s of PARTITION BY %s can't be part of a path; partition by an"
              + " expression that avoids such values",
          name == null ? "NULL" : Identifiers.quoteString(name),
          key.text());
    }
    return name;
  }

  /** Files that replace others come last, because nothing can take them back. */
  private void publish() throws IOException {
    List<StagedFile> files =
        targets.values().stream()
            .map(target -> target.file)
            .sorted(Comparator.comparing(StagedFile::replaces))
            .toList();
    int done = 0;
    try {
      for (; done < files.size(); done++) {
        files.get(done).publish();
      }
    } catch (IOException | RuntimeException e) {
      List<String> left = new ArrayList<>();
      while (done > 0) {
        try {
          files.get(--done).takeBack();
        } catch (IOException | RuntimeException failed) {
          left.add(failed.getMessage());
        }
      }
      if (left.isEmpty()) {
        throw e;
      }
      throw new EngineException(
          e instanceof EngineException known
              ? known.code()
              : ErrorCode.CANNOT_WRITE_TO_FILE_DESCRIPTOR,
          ("%s; rows of the failed insert remain in %s files, so check those before you"
                  + " retry. The first: %s")
              .formatted(e.getMessage(), left.size(), left.get(0)),
          e);
    }
  }

  /** One file and its writer. It is open only while bytes are written, since there may be many. */
  private final class Target extends OutputStream {
    final StagedFile file;
    BatchWriter writer;
    private OutputStream out;
    private long sizeBytes;
    private boolean discarded;

    Target(StagedFile file) {
      this.file = file;
    }

    void open() throws IOException {
      out = compression.open(new BufferedOutputStream(this, BUFFER_BYTES), 0);
      writer =
          BatchWriter.open(
              file.appends() ? withoutHeader(format) : format,
              out,
              schema,
              new BatchWriter.Options(
                  context.surroundings().zone(), file.form().orElse(context.formats()), false),
              context.workers(),
              context.allocator());
    }

    @Override
    public void write(int one) throws IOException {
      write(new byte[] {(byte) one}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      if (!discarded) {
        try (UninterruptibleFile content =
            UninterruptibleFile.open(file.content(), StandardOpenOption.WRITE)) {
          for (ByteBuffer left = ByteBuffer.wrap(bytes, offset, length); left.hasRemaining(); ) {
            sizeBytes += content.write(left, sizeBytes);
          }
        }
      }
    }

    void finish() throws IOException {
      List<AutoCloseable> owned =
          Stream.<AutoCloseable>of(writer, out).filter(Objects::nonNull).toList();
      writer = null;
      out = null;
      Closing.all(owned);
    }

    /** Frees the writer, and deletes the temporary file. */
    void discard() throws IOException {
      discarded = true;
      try (file) {
        finish();
      }
    }
  }

  @Override
  public void close() throws IOException {
    List<AutoCloseable> owned = new ArrayList<>();
    targets.values().forEach(target -> owned.add(target::discard));
    owned.add(location);
    Closing.all(owned);
  }
}
