package io.coppice.query.insert;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.TableName;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.query.analyze.QueryPlanner;
import io.coppice.query.analyze.TableFunctions;
import io.coppice.query.context.Context;
import io.coppice.query.exec.CountedRows;
import io.coppice.query.exec.ForwardedRows;
import io.coppice.query.exec.NamedRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.file.FileCall;
import io.coppice.query.file.FileWriters;
import io.coppice.query.source.ColumnSupply;
import io.coppice.query.source.DeclaredColumns;
import io.coppice.query.source.ReaderRows;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Runs one INSERT INTO FUNCTION: into {@code file}, {@code s3} or {@code null}. */
final class FunctionInserts {
  private final Context context;
  private final Insert insert;
  private final InsertData data;
  private final FunctionCall call;

  /** Takes all rows, and returns their number. */
  private interface Target {
    long write(Rows rows) throws IOException;
  }

  FunctionInserts(Context context, Insert insert, InsertData data) {
    this.context = context;
    this.insert = insert;
    this.data = data;
    this.call = insert.function().orElseThrow();
  }

  /** Returns the number of rows. */
  long run() throws IOException {
    TableFunctions functions = new TableFunctions(context);
    if (call.name().equalsIgnoreCase("null")) {
      return into(Optional.of(functions.text(call, 0, "structure")), FunctionInserts::count);
    }
    if (FileCall.Kind.of(call.name()).isEmpty()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "nothing can be inserted into the table function %s; INSERT INTO FUNCTION"
              + " supports file, s3 and null",
          call.name());
    }
    FileCall files = functions.files(call);
    try (FileWriters writers = new FileWriters(context, files, insert.partitionBy())) {
      return into(files.structure(), writers::write);
    }
  }

  private static long count(Rows rows) throws IOException {
    long count = 0;
    while (rows.next()) {
      count += rows.batchRows();
    }
    return count;
  }

  private long into(Optional<String> structure, Target target) throws IOException {
    Optional<TableDefinition> table = structure.map(ReaderRows::table);
    if (table.isEmpty()
        && (insert.source() instanceof Insert.Source.Data || !insert.columns().isEmpty())) {
      throw EngineException.of(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
          "INSERT INTO FUNCTION %s: the structure is missing; give it as an argument, or"
              + " use INSERT … SELECT without a column list",
          call.name());
    }
    Optional<List<ColumnDefinition>> listed =
        table.map(given -> Inserts.columns(given, call.name(), insert.columns()));
    if (!(insert.source() instanceof Insert.Source.Rows source)) {
      try (SentRows sent = new SentRows(context, insert, data, table.get(), listed.get());
          Rows rows = new CountedRows(sent.rows(), context.read())) {
        return target.write(rows);
      }
    }
    try (SentRows sent =
        insert.takesData() ? SentRows.ofInput(context, insert, data, listed) : null) {
      Context reading = sent == null ? context : sent.readableIn(context);
      QueryPlanner planner = QueryPlanner.of(reading);
      Rows rows = InsertQuery.plan(reading, source.query().body(), listed.orElse(List.of()));
      try {
        if (table.isPresent()) {
          List<ColumnDefinition> given =
              insert.columns().isEmpty() ? table.get().storedColumns() : listed.get();
          rows = named(planner, rows, given, table.get());
          rows = insert.columns().isEmpty() ? rows : completed(rows, table.get());
        }
        return target.write(sent == null ? rows : endingWith(rows, sent));
      } finally {
        rows.close();
      }
    }
  }

  private Rows named(
      QueryPlanner planner, Rows rows, List<ColumnDefinition> columns, TableDefinition table) {
    if (columns.size() != rows.columns().size()) {
      throw Inserts.mismatch("FUNCTION " + call.name(), rows.columns().size(), columns.size());
    }
    List<OutputColumn> wanted =
        columns.stream().map(column -> new OutputColumn(column.name(), column.type())).toList();
    return new NamedRows(InsertedRows.of(context, planner, rows, wanted, table), wanted);
  }

  /** The rows with the defaults of the columns that are not listed. */
  private Rows completed(Rows rows, TableDefinition table) throws IOException {
    DeclaredColumns declared =
        new DeclaredColumns(TableName.of(call.name()), Optional.empty(), table.columns());
    List<String> names = table.storedColumns().stream().map(ColumnDefinition::name).toList();
    return new ColumnSupply(declared, rows.types(), Map.of())
        .rows(context, rows, names, Optional.empty());
  }

  /** The rows, which end only once all data has come. */
  private static Rows endingWith(Rows rows, SentRows sent) {
    return new ForwardedRows(rows) {
      @Override
      public boolean next() throws IOException {
        boolean more = from.next();
        if (!more) {
          sent.receiveRest();
        }
        return more;
      }
    };
  }
}
