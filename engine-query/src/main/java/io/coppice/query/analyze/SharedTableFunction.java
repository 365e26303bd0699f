package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.scan.ScanSource;
import io.coppice.engine.scan.SharedRead;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.MarkCache;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.table.TableDefinition;
import io.coppice.query.context.Context;
import io.coppice.query.plan.Source;
import io.coppice.query.source.StoredTable;
import io.coppice.query.source.TableSource;
import io.coppice.replicated.restore.SharedLocation;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * {@code sharedTable(path[, disk])}: a snapshot of a table with {@code shared_storage}, of which
 * this engine need not be a replica. ZooKeeper and the bucket are those of the configuration.
 * {@code sharedLocation(location[, disk[, parts]])} reads such a table from the bucket alone.
 */
record SharedTableFunction(ScanSource.Described table, List<LoadedPart> parts, MarkCache marks)
    implements StoredTable {
  static final String NAME = "sharedTable";
  static final String OF_LOCATION = "sharedLocation";
  private static final String DEFAULT_DISK = "s3";

  /** The analysis holds the snapshot's lease. */
  static Source of(Context context, FunctionCall call, Optional<String> alias, Analysis analysis)
      throws IOException {
    SharedRead read = call.name().equals(NAME) ? ofPath(context, call) : ofLocation(context, call);
    analysis.hold(read);
    return new TableSource(
        context, new SharedTableFunction(read.table(), read.parts(), read.marks()), alias);
  }

  private static SharedRead ofPath(Context context, FunctionCall call) throws IOException {
    TableFunctions.requireCount(call, 1, 2, "path in ZooKeeper[, disk]");
    TableFunctions arguments = new TableFunctions(context);
    return context
        .engine()
        .readShared(
            arguments.text(call, 0, "path"),
            disk(arguments, call),
            TableName.of("_table_function", NAME));
  }

  private static SharedRead ofLocation(Context context, FunctionCall call) throws IOException {
    TableFunctions.requireCount(call, 1, 3, "location in the bucket[, disk[, parts]]");
    TableFunctions arguments = new TableFunctions(context);
    String parts = call.arguments().size() > 2 ? arguments.text(call, 2, "parts") : "all";
    if (!parts.matches("all|listed|replaced|unreplaced")) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the third argument of %s is '%s', expected 'all', 'listed', 'replaced' or 'unreplaced'",
          OF_LOCATION,
          parts);
    }
    return context
        .engine()
        .objectStorage()
        .readLocation(
            arguments.text(call, 0, "location"),
            disk(arguments, call),
            SharedLocation.Parts.valueOf(parts.toUpperCase(Locale.ROOT)),
            TableName.of("_table_function", OF_LOCATION));
  }

  private static String disk(TableFunctions arguments, FunctionCall call) throws IOException {
    return call.arguments().size() > 1 ? arguments.text(call, 1, "disk") : DEFAULT_DISK;
  }

  @Override
  public TableName name() {
    return create().name();
  }

  @Override
  public CreateTable create() {
    return table.create();
  }

  @Override
  public TableDefinition definition() {
    return table.definition();
  }

  @Override
  public OptionalLong rowCount() {
    return parts.stream().anyMatch(LoadedPart::masked)
        ? OptionalLong.empty()
        : OptionalLong.of(estimatedRows());
  }

  @Override
  public long estimatedRows() {
    return parts.stream().mapToLong(LoadedPart::rowCount).sum();
  }

  @Override
  public Scan scan() {
    return Scan.of(parts).table(definition()).markCache(marks);
  }
}
