package io.coppice.query.source;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.arrow.ArrowArray;
import io.coppice.parts.arrow.ArrowColumns;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.RefusedValue;
import io.coppice.parts.row.ProgramFailures;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.text.FormatSetting;
import io.coppice.query.context.Context;
import io.coppice.query.exec.Batches;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.dictionary.DictionaryProvider;
import org.apache.arrow.vector.ipc.ArrowReader;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.FieldType;

/** Arrow batches of a program, in any layout that an insert takes. They are borrowed. */
public final class ArrowTable implements ProgramTable {
  private final VectorSchemaRoot root;
  private final Optional<ArrowReader> reader;
  private final List<OutputColumn> columns = new ArrayList<>();
  private final AtomicBoolean opened = new AtomicBoolean();

  /** One batch, which each read takes as it is then. */
  public ArrowTable(VectorSchemaRoot batch) {
    this(batch, Optional.empty());
  }

  /** The batches of a reader, for one read. */
  public ArrowTable(ArrowReader reader) throws IOException {
    this(reader.getVectorSchemaRoot(), Optional.of(reader));
  }

  private ArrowTable(VectorSchemaRoot root, Optional<ArrowReader> reader) {
    this.root = root;
    this.reader = reader;
    for (Field field : root.getSchema().getFields()) {
      columns.add(new OutputColumn(field.getName(), ArrowMapping.typeOfColumn(decoded(field))));
    }
    if (columns.isEmpty()
        || columns.stream().map(OutputColumn::name).distinct().count() < columns.size()) {
      throw EngineException.of(
          ErrorCode.INCORRECT_NUMBER_OF_COLUMNS,
          "an Arrow table needs at least one column, and no two with the same name; found %s",
          columns.stream().map(OutputColumn::name).toList());
    }
  }

  /** A field with the type of its dictionary's values, at any depth. */
  private Field decoded(Field field) {
    Field values = field;
    if (field.getDictionary() != null) {
      values =
          reader
              .map(provider -> provider.lookup(field.getDictionary().getId()))
              .orElseThrow(
                  () ->
                      EngineException.of(
                          ErrorCode.BAD_ARGUMENTS,
                          "the Arrow column %s is dictionary-encoded, but no dictionary was given; pass"
                              + " the table as an ArrowReader",
                          field.getName()))
              .getVector()
              .getField();
    }
    FieldType type = new FieldType(field.isNullable(), values.getType(), null, field.getMetadata());
    return new Field(
        field.getName(), type, values.getChildren().stream().map(this::decoded).toList());
  }

  @Override
  public List<OutputColumn> columns() {
    return List.copyOf(columns);
  }

  @Override
  public List<OutputColumn> columns(Context context) {
    return !context.formats().is(FormatSetting.STANDARD_TIMES)
        ? columns()
        : columns.stream()
            .map(
                one ->
                    new OutputColumn(
                        one.name(),
                        ArrowMapping.withStandardTimes(
                            root.getSchema().findField(one.name()), one.type())))
            .toList();
  }

  @Override
  public Rows open(Context context, String name, List<OutputColumn> wanted) {
    return new Copies(context, name, wanted);
  }

  private final class Copies implements Rows {
    private final Context context;
    private final String name;
    private final List<OutputColumn> wanted;
    private final List<FieldVector> vectors = new ArrayList<>();
    private boolean begun;
    private long rowsBefore;
    private VectorSchemaRoot batch;

    Copies(Context context, String name, List<OutputColumn> wanted) {
      this.context = context;
      this.name = name;
      this.wanted = wanted;
    }

    @Override
    public List<OutputColumn> columns() {
      return wanted;
    }

    @Override
    public boolean next() {
      close();
      do {
        if (!load()) {
          return false;
        }
      } while (root.getRowCount() == 0);
      DictionaryProvider dictionaries =
          reader.isPresent() ? reader.get() : new DictionaryProvider.MapDictionaryProvider();
      for (OutputColumn column : wanted) {
        try {
          vectors.add(
              ArrowColumns.read(
                  ArrowArray.of(root.getVector(column.name()), dictionaries),
                  root.getRowCount(),
                  column.name(),
                  column.type(),
                  true,
                  context.surroundings(),
                  context.allocator()));
        } catch (RefusedValue e) {
          throw e.in(column.name(), rowsBefore);
        }
      }
      rowsBefore += root.getRowCount();
      batch = Batches.of(Batches.schema(wanted), vectors, root.getRowCount());
      return true;
    }

    private boolean load() {
      boolean first = !begun;
      begun = true;
      if (reader.isEmpty()) {
        return first;
      }
      if (first && opened.getAndSet(true)) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "the table %s is an ArrowReader, which has been read already and can be read"
                + " only once; copy it into a temporary table to read it twice",
            name);
      }
      try {
        return reader.get().loadNextBatch();
      } catch (Throwable e) {
        throw ProgramFailures.of("the ArrowReader of the table " + name, e);
      }
    }

    @Override
    public VectorSchemaRoot batch() {
      return batch;
    }

    @Override
    public void close() {
      Vectors.close(vectors);
      vectors.clear();
    }
  }
}
