package io.coppice.query.insert;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.insert.InsertOptions;
import io.coppice.engine.Engine;
import io.coppice.engine.InsertResult;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.ProducerSequence;
import io.coppice.engine.StorageInsert;
import io.coppice.engine.Table;
import io.coppice.engine.Transaction;
import io.coppice.engine.ViewQueries;
import io.coppice.engine.insert.EvenBatches;
import io.coppice.engine.transaction.TransactionErrors;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.TableReferences;
import io.coppice.language.setting.FormatKeys;
import io.coppice.language.setting.InsertKeys;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.TableName;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.sent.SentBatch;
import io.coppice.parts.sent.SentValues;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.SettingValue;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.text.BatchReader;
import io.coppice.parts.text.BlockReader;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.write.BlockLimits;
import io.coppice.parts.write.Workers;
import io.coppice.query.Caller;
import io.coppice.query.InsertBlocks;
import io.coppice.query.analyze.QueryPlanner;
import io.coppice.query.context.Context;
import io.coppice.query.exec.Batches;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.file.LocalPaths;
import io.coppice.query.settings.InsertSetting;
import io.coppice.query.settings.ReplicationSettings;
import io.coppice.query.source.RandomTable;
import io.coppice.query.source.ReaderRows;
import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.zip.ZipException;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/** Runs INSERT with the rows of a query, of VALUES, or of data in a format. */
public final class Inserts {
  static final String DATA = "the data of INSERT";

  private final Context context;

  private final boolean derived;

  public Inserts(Context context) {
    this(context, false);
  }

  /**
   * @param derived whether the table is new, and has its columns from the query
   */
  public Inserts(Context context, boolean derived) {
    this.context = context;
    this.derived = derived;
  }

  /** Runs an INSERT, and returns what it wrote. */
  public InsertResult insert(Insert insert, InsertData data) throws IOException {
    if (insert.function().isPresent() && sequence().isPresent()) {
      throw new EngineException(
          ErrorCode.NOT_IMPLEMENTED,
          "INSERT INTO FUNCTION does not support the coppice_producer settings; leave"
              + " them out, or insert into a table");
    }
    if (insert.function().isPresent()) {
      return new InsertResult(new FunctionInserts(context, insert, data).run(), List.of(), 0, 0, 0);
    }
    TableName name = insert.table().orElseThrow();
    InsertRoute table =
        insert.source() instanceof Insert.Source.Rows ? routeInSnapshot(name) : route(name);
    context.snapshot().checkLast(table.routes());
    try {
      return insert(insert, table, data);
    } catch (EngineException e) {
      if (!context.access().readsAll() && namesLookedUpColumn(e, table)) {
        context.read().noteHiddenValues(); // a reader computes the defaults of omitted fields
      }
      throw e;
    }
  }

  /** Whether an insert's error names a column whose default may come from a lookup. */
  private static boolean namesLookedUpColumn(EngineException error, InsertRoute route) {
    return route.routes().reached(route.version()).stream()
        .filter(table -> TableReferences.mayLookUp(table.create().text()))
        .flatMap(table -> table.definition().columns().stream())
        .filter(column -> column.expression().isPresent())
        .map(column -> Pattern.compile("(?<!\\w)" + Pattern.quote(column.name()) + "(?!\\w)"))
        .anyMatch(name -> name.matcher(String.valueOf(error.getMessage())).find());
  }

  private InsertResult insert(Insert insert, InsertRoute table, InsertData data)
      throws IOException {
    List<ColumnDefinition> columns = columns(table, insert.columns());
    if (SettingValue.isOn(context.settings(), "insert_allow_materialized_columns")) {
      // A format with names would skip the values that the user has asked to store.
      for (ColumnDefinition column : columns) {
        if (column.defaultKind() == DefaultKind.MATERIALIZED) {
          throw EngineException.of(
              ErrorCode.ILLEGAL_COLUMN,
              "column %s is MATERIALIZED: it is computed and cannot be given; leave it out of"
                  + " the INSERT",
              column.name());
        }
      }
    }
    if (insert.source() instanceof Insert.Source.Rows rows) {
      Query.Body query = rows.query().body();
      if (!insert.takesData()) {
        return insert(table, columns, query, found -> {}, () -> {});
      }
      try (SentRows sent = SentRows.ofInput(context, insert, data, Optional.of(columns))) {
        return new Inserts(sent.readableIn(context))
            .insert(table, columns, query, found -> {}, sent::receiveRest);
      }
    }
    if (data.blocks().isPresent()) {
      return insert(insert, table, columns, data.blocks().get());
    }
    Optional<InputStream> all = data.stream();
    boolean small = false;
    if (queues(insert, table)) {
      QueuedInsert queued = new QueuedInsert(context);
      InputStream in = all.orElse(InputStream.nullInputStream());
      byte[] head = in.readNBytes(queued.maxBytes() + 1);
      small = head.length <= queued.maxBytes();
      if (small && table.transaction().isEmpty()) {
        return queued.insert(insert, table, columns, format(insert), head, token());
      }
      all = Optional.of(new SequenceInputStream(new ByteArrayInputStream(head), in));
    }
    try (StorageInsert into = beginData(insert, table, columns, small)) {
      Taking to = small ? (batch, ends) -> into.add(batch, false) : into::add;
      read(insert, all, table.definition(context.settings()), columns, to);
      return into.finish();
    }
  }

  /**
   * Begins an insert of data. In standard SQL, a client's equal VALUES are new rows, unless they
   * have a token.
   *
   * @param small whether only a transaction keeps the insert from the queue. It is then one block
   *     and follows the queue's setting, so that it has the same ids
   */
  private StorageInsert beginData(
      Insert insert, InsertRoute table, List<ColumnDefinition> columns, boolean small) {
    if (small && InsertKeys.ASYNC_INSERT_DEDUPLICATE.in(context.settings())) {
      StorageInsert into = ofColumns(table, table.beginAsync(settings(context, table)), columns);
      token().ifPresent(into::withToken);
      return into;
    }
    return begin(table, columns, token().isPresent() || !(small || hasStandardValues(insert)));
  }

  private boolean hasStandardValues(Insert insert) {
    return QueryKeys.STANDARD_SQL.in(context.settings())
        && context.distributedDepth() == 0
        && !fromSpool()
        && insert.infile().isEmpty()
        && insert.dataFormat().orElse("Values").equalsIgnoreCase("Values");
  }

  /** Takes the snapshot of INSERT SELECT, and a route in which the table has the same columns. */
  private InsertRoute routeInSnapshot(TableName name) {
    while (true) {
      InsertRoute route = route(name);
      if (route.isOf(context.snapshot().get().catalog().routes())) {
        return route;
      }
      context.snapshot().release();
      context.read().cancellation().check();
    }
  }

  private InsertRoute route(TableName name) {
    Optional<Transaction> transaction = context.snapshot().transaction();
    if (transaction.isPresent()) {
      return transaction.get().route(name.in(context.database()), context.settings());
    }
    Engine engine = context.engine();
    return context
        .scope()
        .temporary()
        .find(name)
        .map(engine::route)
        .orElseGet(() -> engine.route(name.in(context.database())));
  }

  /** Inserts the blocks of the native protocol. */
  private InsertResult insert(
      Insert insert, InsertRoute table, List<ColumnDefinition> columns, InsertBlocks from)
      throws IOException {
    try (ReceivedBlocks blocks =
        new ReceivedBlocks(context, from, columns, table.definition().columns())) {
      blocks.withDefaultsOf(table.definition(context.settings()));
      QueuedInsert queued = new QueuedInsert(context);
      boolean small = queues(insert, table) && blocks.endWithin(queued.maxBytes());
      if (small && table.transaction().isEmpty()) {
        return queued.insert(
            insert,
            table,
            columns,
            DataFormat.NATIVE,
            blocks.takeAll(),
            blocks.sizeBytes(),
            token());
      }
      try (StorageInsert into = beginData(insert, table, columns, small)) {
        blocks.forEach(small ? block -> into.add(block, false) : into::add);
        return into.finish();
      }
    }
  }

  private StorageInsert begin(
      InsertRoute table, List<ColumnDefinition> columns, boolean deduplicated) {
    StorageInsert into = ofColumns(table, begin(table), columns);
    Optional<String> token = token();
    // 26.7 looks at insert_deduplicate for replicated tables only.
    if (!deduplicated
        || ReplicationSettings.deduplicationDisabled(context.settings())
        || (table.table().table().flatMap(Table::replica).isPresent()
            && !InsertKeys.INSERT_DEDUPLICATE.in(context.settings()))) {
      into.withoutDeduplication();
    }
    token.ifPresent(into::withToken);
    return into;
  }

  private StorageInsert ofColumns(
      InsertRoute table, StorageInsert begun, List<ColumnDefinition> columns) {
    return RestrictedInsert.of(context, table, begun)
        .ofColumns(columns.stream().map(ColumnDefinition::name).toList());
  }

  /**
   * Begins an insert of an upsert into its transaction. It is never deduplicated.
   *
   * @param feedsViews false for rows that the table has had already
   */
  public StorageInsert beginOfUpsert(
      TableName name,
      List<ColumnDefinition> columns,
      boolean feedsViews,
      Function<InsertRoute, InsertSettings> settings) {
    InsertRoute table = route(name);
    InsertSettings how = settings.apply(table);
    StorageInsert begun =
        feedsViews ? table.begin(how) : table.beginAlone(how, InsertOptions.of(context.settings()));
    return ofColumns(table, begun, columns).withoutDeduplication();
  }

  /** Whether the settings let a table know a repeated insert. */
  public boolean namesRows() {
    return token().isPresent() || sequence().isPresent();
  }

  private StorageInsert begin(InsertRoute table) {
    InsertSettings settings = settings(context, table);
    Optional<ProducerSequence> sequence = sequence();
    if (table.transaction().isPresent() && fromSpool()) {
      throw TransactionErrors.unsupported("inserts that a Distributed table sends from its spool");
    }
    if (sequence.isPresent()) {
      return table.begin(settings, sequence.get());
    }
    InsertOptions options =
        new InsertOptions(
            context.settings(),
            context.client().map(Caller::user).orElse("default"),
            context.client().map(Caller::distributedDepth).orElse(0));
    return fromSpool()
        ? table.receive(settings, options)
        : table.begin(settings, options, context.surroundings(), context.allocator());
  }

  /** The numbers of the rows, if they are a producer's. */
  private Optional<ProducerSequence> sequence() {
    Map<String, Literal> settings = context.settings();
    String producer = InsertKeys.COPPICE_PRODUCER.in(settings);
    long epoch = InsertKeys.COPPICE_PRODUCER_EPOCH.in(settings);
    Optional<Long> first = InsertKeys.COPPICE_PRODUCER_SEQUENCE.given(settings);
    Optional<String> column =
        Optional.of(InsertKeys.COPPICE_PRODUCER_SEQUENCE_COLUMN.in(settings))
            .filter(name -> !name.isEmpty());
    if (producer.isEmpty() && epoch == 0 && first.orElse(0L) == 0 && column.isEmpty()) {
      return Optional.empty();
    }
    if (producer.isEmpty() || first.isEmpty()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "an insert with any of the coppice_producer settings needs both %s and %s; set"
              + " both, or leave all of them out",
          InsertKeys.COPPICE_PRODUCER,
          InsertKeys.COPPICE_PRODUCER_SEQUENCE);
    }
    if (column.isEmpty()
        && (FormatKeys.INPUT_FORMAT_ALLOW_ERRORS_NUM.in(settings) > 0
            || FormatKeys.INPUT_FORMAT_ALLOW_ERRORS_RATIO.in(settings) > 0)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "an insert with coppice_producer numbers its rows by their position, so it"
              + " cannot skip bad rows; set input_format_allow_errors_num and"
              + " input_format_allow_errors_ratio to 0, or name a column that holds the"
              + " sequence numbers in %s",
          InsertKeys.COPPICE_PRODUCER_SEQUENCE_COLUMN);
    }
    return Optional.of(new ProducerSequence(producer, epoch, first.get(), column));
  }

  /** The user counts only where a table needs it, so that the inserts of all users share parts. */
  public static InsertSettings settings(Context context, InsertRoute table) {
    InsertSettings settings = InsertSetting.insert(context.settings());
    return table.needsUser() ? settings.withUser(context.insertingUser()) : settings;
  }

  /** Whether the blocks are files of another server's spool, each with an id of its own. */
  private boolean fromSpool() {
    return !InsertKeys.COPPICE_BLOCK_IDS.in(context.settings()).isEmpty();
  }

  /**
   * A Distributed table needs no async inserts: its sender batches. Standard VALUES skip a queue
   * that would ignore their token, or deduplicate them without one.
   */
  private boolean queues(Insert insert, InsertRoute table) {
    return QueuedInsert.wanted(insert, context)
        && (!hasStandardValues(insert)
            || token().isPresent() == InsertKeys.ASYNC_INSERT_DEDUPLICATE.in(context.settings()))
        && table.table().table().isPresent()
        && !fromSpool()
        && sequence().isEmpty();
  }

  private Optional<String> token() {
    return InsertKeys.INSERT_DEDUPLICATION_TOKEN
        .given(context.settings())
        .filter(token -> !token.isEmpty());
  }

  /** The format of the data that comes with an INSERT. */
  static DataFormat format(Insert insert) {
    return DataFormat.inputNamed(insert.dataFormat().orElse("Values"));
  }

  /** The format of a file of FROM INFILE. */
  static DataFormat format(Insert insert, Path file) {
    return insert
        .dataFormat()
        .filter(name -> !name.equals("Values"))
        .map(DataFormat::inputNamed)
        .orElseGet(() -> DataFormat.ofFileName(file.toString()));
  }

  /** Takes the batches of an insert, which stay whose they are. */
  @FunctionalInterface
  private interface Taking {
    void add(VectorSchemaRoot batch, boolean ends) throws IOException;
  }

  static EngineException mismatch(String target, int given, int expected) {
    return EngineException.of(
        ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
        "INSERT INTO %s: the query returns %d columns, expected %d",
        target,
        given,
        expected);
  }

  /** Puts the rows of a query into all columns of a table. */
  public InsertResult insert(InsertRoute table, Query.Body query) throws IOException {
    return insert(table, query, found -> {});
  }

  /** As {@link #insert(InsertRoute, Query.Body)}, after a check of the query's columns. */
  public InsertResult insert(
      InsertRoute table, Query.Body query, Consumer<List<OutputColumn>> check) throws IOException {
    return insert(table, columns(table, List.of()), query, check, () -> {});
  }

  /**
   * @param source closed after the last row of the query, before the rows are committed
   */
  private InsertResult insert(
      InsertRoute table,
      List<ColumnDefinition> columns,
      Query.Body query,
      Consumer<List<OutputColumn>> check,
      Closeable source)
      throws IOException {
    List<OutputColumn> named =
        columns.stream().map(column -> new OutputColumn(column.name(), column.type())).toList();
    QueryPlanner planner = QueryPlanner.of(context);
    Query.Body whole = RandomTable.withStructure(query, named);
    Rows rows =
        derived
            ? InsertQuery.planForNewTable(context, whole, own -> own.planResult(whole))
            : InsertQuery.plan(context, whole, columns);
    try {
      check.accept(rows.columns());
      if (rows.columns().size() != columns.size()) {
        throw mismatch(table.table().name().text(), rows.columns().size(), columns.size());
      }
      List<OutputColumn> results = rows.columns();
      rows = InsertedRows.of(context, planner, rows, named, table.definition(context.settings()));
      rows.markAsOutput();
      boolean deduplicated =
          ReplicationSettings.deduplicated(query, token().isPresent(), context.settings());
      try (StorageInsert into = begin(table, columns, deduplicated);
          EvenBatches even = new EvenBatches(context.blockRows(), context.allocator(), into::add)) {
        if (deduplicated
            && !ResultOrder.isFixed(query)
            && !InsertKeys.DEDUPLICATE_INSERT_SELECT
                .in(context.settings())
                .equals("enable_even_for_bad_queries")) {
          into.inAnyOrder(ResultOrder.computed(query, results, named));
        }
        while (rows.next()) {
          add(rows, named, deduplicated ? even::add : into::add);
        }
        even.flush();
        source.close();
        return into.finish();
      }
    } finally {
      rows.close();
    }
  }

  /** Adds a batch whose columns have the table's types, but names of their own, as blocks. */
  private void add(Rows rows, List<OutputColumn> named, ViewQueries.Receiver into)
      throws IOException {
    VectorSchemaRoot batch = rows.batch();
    for (int from = 0; from < batch.getRowCount(); from += context.blockRows()) {
      add(
          batch,
          InsertedRows.sentOf(rows),
          from,
          Math.min(context.blockRows(), batch.getRowCount() - from),
          named,
          into);
    }
  }

  private void add(
      VectorSchemaRoot batch,
      Optional<SentValues> sent,
      int from,
      int count,
      List<OutputColumn> named,
      ViewQueries.Receiver into)
      throws IOException {
    List<FieldVector> vectors = Batches.vectors(named, context.allocator());
    try {
      for (int i = 0; i < vectors.size(); i++) {
        Gather.appendRange(batch.getVector(i), from, count, vectors.get(i), 0);
        Vectors.finish(vectors.get(i), count);
      }
      into.add(
          sent.isPresent()
              ? new SentBatch(vectors, sent.get().range(from, from + count))
              : Batches.of(Batches.schema(named), vectors, count));
    } finally {
      Vectors.close(vectors);
    }
  }

  public static List<ColumnDefinition> columns(
      InsertRoute table, List<Insert.InsertColumn> listed) {
    return columns(table.definition(), table.table().name().text(), listed);
  }

  /** The columns of a table that an INSERT lists. */
  static List<ColumnDefinition> columns(
      TableDefinition table, String tableName, List<Insert.InsertColumn> listed) {
    List<ColumnDefinition> all =
        table.columns().stream()
            .filter(column -> column.defaultKind() == DefaultKind.DEFAULT)
            .toList();
    if (listed.isEmpty()) {
      return all;
    }
    List<ColumnDefinition> columns = new ArrayList<>();
    for (Insert.InsertColumn element : listed) {
      if (element instanceof Insert.InsertColumn.AllExcept star) {
        all.stream().filter(c -> !star.except().contains(c.name())).forEach(columns::add);
        continue;
      }
      String name = ((Insert.InsertColumn.Named) element).name();
      columns.add(
          table
              .column(name)
              .orElseThrow(
                  () ->
                      EngineException.of(
                          ErrorCode.NO_SUCH_COLUMN_IN_TABLE,
                          "table %s has no column %s",
                          tableName,
                          name)));
    }
    Set<String> names = new HashSet<>();
    for (ColumnDefinition column : columns) {
      if (!names.add(column.name())) {
        throw EngineException.of(
            ErrorCode.DUPLICATE_COLUMN,
            "INSERT INTO %s lists column %s twice",
            tableName,
            column.name());
      }
    }
    return columns;
  }

  private void read(
      Insert insert,
      Optional<InputStream> data,
      TableDefinition table,
      List<ColumnDefinition> columns,
      Taking to)
      throws IOException {

    if (insert.infile().isPresent()) {
      for (Path file : LocalPaths.ANYWHERE.require(insert.infile().get())) {
        DataFormat format = format(insert, file);
        try (InputStream in = LocalPaths.open(file, insert.compression().orElse("auto"))) {
          BlockLimits blocks = InsertSetting.fileBlocks(context.settings());
          read(format, in, file.toString(), table, columns, blocks, to);
        } catch (EOFException | ZipException e) {
          throw new EngineException(
              ErrorCode.CANNOT_READ_ALL_DATA,
              "%s is cut or damaged, and nothing of it was inserted: %s; get the file again from its source"
                  .formatted(file, e.getMessage()),
              e);
        }
      }
      return;
    }
    DataFormat format = format(insert);
    InputStream in = data.orElse(InputStream.nullInputStream());
    BlockLimits blocks = InsertSetting.blocks(context.settings());
    read(format, in, DATA, table, columns, blocks, to);
  }

  private void read(
      DataFormat format,
      InputStream in,
      String name,
      TableDefinition table,
      List<ColumnDefinition> columns,
      BlockLimits blocks,
      Taking to)
      throws IOException {
    BatchReader.Options plain =
        ReaderRows.options(context, columns.stream().map(ColumnDefinition::name).toList());
    BatchReader.Options options =
        plain.within(plain.batchRows(), InsertSetting.segment(context.settings(), blocks));
    Workers workers = ReaderRows.parsers(context);
    try (BlockReader reader =
        BlockReader.open(format, in, name, table, options, blocks, context.allocator())
            .on(workers.executor(), workers.threads())) {
      for (Optional<BlockReader.Piece> next = reader.next();
          next.isPresent();
          next = reader.next()) {
        try (VectorSchemaRoot batch = next.get().batch()) {
          context
              .read()
              .add(
                  batch.getRowCount(),
                  batch.getFieldVectors().stream().mapToLong(FieldVector::getBufferSize).sum());
          to.add(batch, next.get().ends());
        }
      }
    }
  }
}
