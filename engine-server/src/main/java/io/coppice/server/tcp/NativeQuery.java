package io.coppice.server.tcp;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.InsertResult;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ClusterKeys;
import io.coppice.language.setting.ServerKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.statement.DescribeTable;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.SetSettings;
import io.coppice.language.statement.Statement;
import io.coppice.language.text.ByteText;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import io.coppice.parts.text.NativeForms;
import io.coppice.protocol.BlockChannel;
import io.coppice.protocol.BlockFormat;
import io.coppice.protocol.ClientInfo;
import io.coppice.protocol.ClientPacket;
import io.coppice.protocol.Connection;
import io.coppice.protocol.ProfileInfo;
import io.coppice.protocol.Progress;
import io.coppice.protocol.QueryPacket;
import io.coppice.protocol.Revision;
import io.coppice.protocol.ServerException;
import io.coppice.protocol.ServerPacket;
import io.coppice.protocol.Timeouts;
import io.coppice.query.Caller;
import io.coppice.query.InsertBlocks;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.context.CustomSettings;
import io.coppice.query.shard.StagedSelect;
import io.coppice.query.system.ProcessList;
import io.coppice.query.system.Secrets;
import io.coppice.replicated.plan.MoveWatch;
import io.coppice.server.admission.Admission;
import io.coppice.server.admission.ClientStatement;
import io.coppice.server.admission.QuerySlots;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.IntStream;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * One statement on the native port, from its Query packet to the last packet of its answer. For the
 * connection's thread, but for {@link #watch} and {@link #cancel}.
 *
 * <pre>
 *   client                               server
 *   Query, external tables, empty Data
 *     a query                            header, Data and Progress, ProfileInfo, EndOfStream
 *     an INSERT of blocks                TableColumns, header
 *   Data ..., empty Data                 ProfileEvents for each, EndOfStream
 * </pre>
 *
 * <p>An Exception takes the place of EndOfStream, and the connection stays usable. Only a packet
 * that was left half read or half written ends it: {@link #run} throws then.
 */
final class NativeQuery implements AutoCloseable {

  /** Less than the time between two looks of the watching thread, so that each sends progress. */
  private static final long MAX_SILENCE_NANOS = Duration.ofMillis(50).toNanos();

  private static final int DATA = ServerPacket.DATA.number();

  private final ClientConnection.Client client;
  private final Connection connection;
  private final QueryPacket packet;
  private final List<MoveWatch.Mark> moveMarks;
  private final BlockChannel blocks;
  private final ExternalTables externalTables = new ExternalTables();
  private final Cancellation cancellation = new Cancellation();
  private final long begunNanos;
  private final LongAdder resultRows = new LongAdder();
  private final LongAdder resultBytes = new LongAdder();
  private volatile Optional<Session> session = Optional.empty();
  private volatile Optional<ProcessList.Running> listed = Optional.empty();
  private volatile Optional<InsertResult> inserted = Optional.empty();
  private volatile boolean cancelledByClient;
  private Optional<ClientLog> log = Optional.empty();
  private boolean givesRows;
  private boolean awaitsBlocks;
  private boolean logged;

  /** Held for each whole packet, so that the watching thread comes only between packets. */
  private final ReentrantLock wire = new ReentrantLock();

  /** These four are guarded by {@link #wire}. */
  private boolean watched;

  private boolean reportsProgress;
  private Progress reported = Progress.NONE;
  private Damage damage = Damage.NONE;

  /** Which direction of the connection was left amid a packet. */
  private enum Damage {
    NONE,
    INPUT,
    OUTPUT
  }

  NativeQuery(ClientConnection.Client client, QueryPacket packet, List<MoveWatch.Mark> moveMarks) {
    this.client = client;
    this.moveMarks = moveMarks;
    this.connection = client.connection();
    this.packet = packet;
    this.begunNanos = nowNanos();
    this.blocks =
        new BlockChannel(connection, client.revision(), packet.codec(), client.allocator());
  }

  static EngineException unexpected(ClientPacket packet, String when) {
    return EngineException.of(
        ErrorCode.UNEXPECTED_PACKET_FROM_CLIENT,
        "the client sent the packet %s %s, which the native protocol does not allow;"
            + " reconnect, and do not share one connection between threads",
        packet,
        when);
  }

  /** The timeouts that a session's settings ask for. */
  static Timeouts timeouts(Session session) {
    return new Timeouts(
        Duration.ZERO,
        timeout(session, ServerKeys.SEND_TIMEOUT),
        timeout(session, ServerKeys.RECEIVE_TIMEOUT));
  }

  /** A timeout of a session, of which 0 means no limit. */
  static Duration timeout(Session session, SettingKey<Duration> key) {
    return limit(value(session, key));
  }

  static <T> T value(Session session, SettingKey<T> key) {
    return session.setting(key.name()).map(key::parse).orElseGet(key::defaultValue);
  }

  static Duration limit(Duration time) {
    return time.isZero() ? Duration.ofMillis(Long.MAX_VALUE) : time;
  }

  /** Answers the statement. */
  void run() throws IOException {
    connection.whileWaiting(
        () -> {
          if (!cancelledByClient) { // that client reads on, to the end of the answer
            cancellation.check();
          }
        });
    externalTables.receive(connection, blocks);
    Optional<EngineException> failure = Optional.empty();
    try (QuerySlots.Slot slot = client.admission().slot();
        Cancellation.Binding bound = cancellation.bind()) {
      execute(slot);
    } catch (IOException | RuntimeException | StackOverflowError | OutOfMemoryError e) {
      failure = Optional.of(Admission.typed(e));
    } finally {
      setWatched(false, reportsProgress);
      connection.whileWaiting(() -> {});
    }
    if (failure.isPresent()) {
      Session own = session.orElse(client.session());
      ClientStatement.noteFailure(own, () -> read(own).item().statement(), failure.get());
    }
    if (listed.isPresent()) {
      listed.get().end(counts(), failure, packet.text(), logged);
    }
    finish(failure);
  }

  private ClientStatement read(Session own) throws IOException {
    return ClientStatement.read(
        Optional.empty(),
        new ByteArrayInputStream(ByteText.bytes(packet.text())),
        own.parameters(packet.parameters()),
        own.maxQueryBytes(),
        own.dialect());
  }

  private void execute(QuerySlots.Slot slot) throws IOException {
    Session lasting = client.session();
    Caller caller =
        new Caller(
            client.admission().server(),
            client.user().name(),
            lasting.readOnly(),
            Admission.queryId(Optional.of(packet.queryId()).filter(id -> !id.isEmpty())),
            () -> {},
            secondary() ? Math.max(1, packet.client().distributedDepth()) : 0,
            Optional.of(packet.client().initialUser())
                .filter(name -> secondary() && !name.isEmpty()),
            packet.client().trace());
    Session own = lasting.copyFor(caller);
    session = Optional.of(own);
    CustomSettings names = CustomSettings.of(client.admission().engine());
    Map<String, Literal> custom = ClientSettings.custom(packet, names);
    if (!custom.isEmpty()) {
      own.execute(new SetSettings(custom)).close();
    }
    var sent = ClientSettings.accepted(packet, custom.keySet());
    Admission.configure(own, sent);
    connection.timeouts(timeouts(own));
    if (secondary()) {
      own.leaveStandardSql(); // the other server has translated the statement
    }
    externalTables.addTo(own);
    ClientStatement text = read(own);
    Statement statement = withoutClientFiles(text.item().statement());
    if (secondary() && statement instanceof Query) {
      own.runFor(sent.keySet());
    }
    logged = own.logs(statement);
    slot.admit(statement, own.database());
    list(caller, own.database(), text.item().text().strip());
    listed.orElseThrow().of(statement).under(own.settings(statement));

    if (!secondary()) {
      Optional<String> level = own.setting(ServerKeys.SEND_LOGS_LEVEL, statement);
      log = level.map(word -> new ClientLog(client, blocks, caller.queryId(), word));
      if (log.isPresent()) {
        send(
            () ->
                log.get()
                    .write(
                        ClientLog.DEBUG,
                        "executeQuery",
                        () -> Secrets.mask(text.item().text().strip())));
      }
    }
    byte[] inline = text.data().readAllBytes();
    boolean ofBlocks =
        statement instanceof Insert insert
            && insert.takesData()
            && (isBlank(inline) || client.hello().alwaysSendsBlocks());
    setWatched(true, !ofBlocks); // old clients refuse progress amid an INSERT
    try (QueryResult result =
        ofBlocks
            ? own.execute((Insert) statement, new ClientBlocks())
            : text.item().data().isPresent()
                ? own.execute(text.item(), new ByteArrayInputStream(inline))
                : execute(statement, own)) {
      inserted = result.inserted();
      if (secondary()
          && statement instanceof Query
          && own.setting(ClusterKeys.MAX_REPLICA_DELAY_FOR_DISTRIBUTED_QUERIES, statement)
              .filter(delay -> delay == 0)
              .isEmpty()) {
        moveMarks.forEach(MoveWatch.Mark::requireNoMove);
      }
      if (result.givesRows()) {
        sendRows(result);
      }
    }
  }

  private QueryResult execute(Statement statement, Session own) throws IOException {
    if (Session.changesSession(statement)) {
      return client.session().execute(statement);
    }
    givesRows = Session.runsQuery(statement);
    if (packet.stage() != QueryPacket.Stage.COMPLETE
        || (secondary() && statement instanceof DescribeTable)) {
      own.stopAt(new StagedSelect.Request(packet.stage(), client.revision()));
    }
    return own.execute(statement);
  }

  private boolean secondary() {
    return packet.client().kind() == ClientInfo.Kind.SECONDARY;
  }

  private void list(Caller caller, String database, String text) {
    String initialId = secondary() ? packet.client().initialQueryId() : "";
    ProcessList.Origin origin =
        new ProcessList.Origin(
            caller.queryId(),
            caller.user(),
            Admission.address(client.from().getAddress()),
            database,
            text,
            Admission.queryId(Optional.of(initialId.isEmpty() ? caller.queryId() : initialId)));
    ClientInfo.Program program = packet.client().program();
    ProcessList.Client sender =
        new ProcessList.Client(
            "",
            client.hello().name(),
            "",
            "",
            client.revision(),
            caller.distributedDepth(),
            client.hello().major(),
            client.hello().minor(),
            new ProcessList.Details(
                client.from().getPort(),
                client.quotaKey(),
                program.osUser(),
                program.host(),
                program.agent(),
                program.patch()));
    listed = Optional.of(caller.server().processes().begin(origin, cancellation).from(sender));
  }

  /** INTO OUTFILE and FROM INFILE name files of the client, which reads and writes them itself. */
  private static Statement withoutClientFiles(Statement statement) {
    if (statement instanceof Query query) {
      return new Query(query.body(), Optional.empty(), query.settings(), query.format());
    }
    if (statement instanceof Insert insert) {
      return new Insert(
          insert.table(),
          insert.function(),
          insert.columns(),
          Optional.empty(),
          Optional.empty(),
          insert.settings(),
          insert.source(),
          insert.partitionBy());
    }
    return statement;
  }

  private static boolean isBlank(byte[] inline) {
    return IntStream.range(0, inline.length).allMatch(i -> " \t\r\n;".indexOf(inline[i]) >= 0);
  }

  private void useFormats(FormatSettings formats, ZoneId zone) {
    blocks.useLowCardinality(formats.is(FormatSetting.NATIVE_LOW_CARDINALITY));
    blocks.use(NativeForms.of(BlockFormat.form(client.revision()), formats, zone));
  }

  private void sendRows(QueryResult result) throws IOException {
    if (!secondary()) { // the text of a document does not keep its types
      useFormats(result.formats(), result.zone());
    }
    send(() -> blocks.writeHeader(DATA, "", result.schema()));
    long count = 0;

    for (ColumnBatch next; (next = result.nextColumns()) != null; ) {
      ColumnBatch batch = next;
      send(() -> blocks.write(DATA, "", batch.schema(), batch.indexed(), batch.rows()));
      resultRows.add(batch.rows());
      count++;
      resultBytes.add(result.batchBytes());
      watch();
    }
    Optional<VectorSchemaRoot> totals = result.totals();
    if (totals.isPresent()) {
      send(() -> blocks.write(ServerPacket.TOTALS.number(), "", totals.get()));
    }
    Optional<VectorSchemaRoot> extremes = result.extremes();
    if (extremes.isPresent()) {
      send(() -> blocks.write(ServerPacket.EXTREMES.number(), "", extremes.get()));
    }
    ProfileInfo info =
        new ProfileInfo(resultRows.sum(), count, resultBytes.sum(), result.rowsBeforeLimit());
    transfer(
        Damage.OUTPUT,
        () -> {
          connection.write(info.packet(client.revision()));
          blocks.writeHeader(DATA, "", BlockChannel.END);
          return true;
        });
  }

  /** The rows of an INSERT, as the client sends them. */
  private final class ClientBlocks implements InsertBlocks {
    @Override
    public void readTextAs(FormatSettings formats, ZoneId zone) {
      useFormats(formats, zone);
    }

    @Override
    public void begin(Schema expected, List<ColumnDefinition> table) throws IOException {
      send(
          () -> {
            if (!secondary() && ClientSettings.wantsDefaults(packet, client.revision())) {
              List<String> sent = expected.getFields().stream().map(Field::getName).toList();
              blocks.writeTableColumns(ColumnDescriptions.text(table, sent, client.user().name()));
            }
            blocks.writeHeader(DATA, "", expected);
          });
      awaitsBlocks = true;
    }

    @Override
    public Optional<VectorSchemaRoot> next() throws IOException {
      Optional<VectorSchemaRoot> block = transfer(Damage.INPUT, NativeQuery.this::receiveBlock);
      try {
        if (cancelledByClient) {
          cancellation.check();
        }
        if (block.isPresent() && acknowledgesBlocks()) {
          send(blocks::writeProfileEvents);
        }
        return block;
      } catch (IOException | RuntimeException e) {
        block.ifPresent(VectorSchemaRoot::close);
        throw e;
      }
    }
  }

  private boolean acknowledgesBlocks() {
    return !secondary() && client.revision() >= Revision.PROFILE_EVENTS_IN_INSERT;
  }

  /** The next block of an INSERT; empty at its end, and when the client has cancelled it. */
  private Optional<VectorSchemaRoot> receiveBlock() throws IOException {
    while (!cancelledByClient) {
      ClientPacket next = ClientPacket.of(connection.reader().varUInt());
      switch (next) {
        case DATA -> {
          connection.reader().name();
          VectorSchemaRoot block = blocks.read();
          awaitsBlocks = !block.getFieldVectors().isEmpty();
          return Optional.of(block).filter(one -> awaitsBlocks);
        }
        case CANCEL -> cancelByClient();
        case PING -> connection.send(ServerPacket.PONG.begin());
        case KEEP_ALIVE -> {}
        case HELLO, QUERY, TABLES_STATUS_REQUEST, SCALAR ->
            throw unexpected(next, "amid an INSERT");
      }
    }
    awaitsBlocks = false;
    return Optional.empty();
  }

  private void finish(Optional<EngineException> failure) throws IOException {
    if (damage == Damage.INPUT && failure.isPresent()) {
      throw failure.get();
    }
    if (damage != Damage.NONE) {
      throw new IOException("the connection is broken", failure.orElse(null));
    }
    if (log.isPresent()) {
      logEnd(log.get(), failure);
    }
    if (failure.isPresent() && !(cancelledByClient && givesRows)) {
      connection.send(ServerException.packet(failure.get()));
      // A client that has not seen the error yet sends on; one that has may begin anew.
      while (awaitsBlocks
          && connection.awaitInput(timeouts(client.session()).receive())
          && connection.peek() == ClientPacket.DATA.number()) {
        receiveBlock().ifPresent(VectorSchemaRoot::close);
      }
      return;
    }
    if (reportsProgress) {
      connection.write(progress().since(reported).packet(client.revision()));
    } else if (acknowledgesBlocks()) {
      blocks.writeProfileEvents();
    }
    connection.send(ServerPacket.END_OF_STREAM.begin());
  }

  private void logEnd(ClientLog to, Optional<EngineException> failure) throws IOException {
    ProcessList.Counts all = counts();
    if (failure.isPresent()) {
      to.write(
          ClientLog.ERROR,
          "executeQuery",
          () -> Secrets.mask(String.valueOf(failure.get().getMessage())));
    } else {
      to.write(
          ClientLog.INFORMATION,
          "executeQuery",
          () ->
              "Read %s rows, %s bytes in %s ms"
                  .formatted(
                      all.readRows(), all.readBytes(), (nowNanos() - begunNanos) / 1_000_000));
    }
    to.write(
        ClientLog.DEBUG,
        "MemoryTracker",
        () -> "Peak memory usage: " + session.orElseThrow().peakMemoryBytes() + " bytes");
  }

  @FunctionalInterface
  private interface Writing {
    void run() throws IOException;
  }

  @FunctionalInterface
  private interface Transfer<T> {
    T run() throws IOException;
  }

  private void send(Writing packets) throws IOException {
    transfer(
        Damage.OUTPUT,
        () -> {
          packets.run();
          connection.flush();
          return true;
        });
  }

  private <T> T transfer(Damage ifItFails, Transfer<T> packets) throws IOException {
    wire.lock();
    try {
      if (damage != Damage.NONE) {
        cancellation.check(); // the watching thread has met the damage, and said why
      }
      damage = ifItFails;
      T result = packets.run();
      damage = Damage.NONE;
      return result;
    } finally {
      wire.unlock();
    }
  }

  private void setWatched(boolean on, boolean withProgress) {
    wire.lock();
    try {
      watched = on;
      reportsProgress = withProgress;
    } finally {
      wire.unlock();
    }
  }

  /** Looks for a Cancel packet or the end of the connection, and sends progress. Never waits. */
  void watch() {
    long totalRows = session.map(own -> own.read().totalRows()).orElse(0L);
    listed.ifPresent(
        running ->
            running
                .sized(totalRows, session.map(Session::memoryBytes).orElse(0L))
                .progress(counts()));
    if (!wire.tryLock()) {
      return;
    }
    try {
      if (watched && damage == Damage.NONE) {
        if (connection.peek() == ClientPacket.CANCEL.number()) {
          connection.reader().varUInt();
          cancelByClient();
        }
        Progress now = progress();
        // Clients give up after their receive_timeout without a packet.
        boolean due = now.elapsedNanos() - reported.elapsedNanos() >= MAX_SILENCE_NANOS;
        if (reportsProgress
            && (due || now.readRows() > reported.readRows())
            && connection.offer(now.since(reported).packet(client.revision()))) {
          reported = now;
        }
      }
    } catch (IOException | EngineException e) {
      damage = e instanceof IOException ? Damage.OUTPUT : Damage.INPUT;
      cancel(e instanceof IOException ? "the client has closed its connection" : e.getMessage());
    } finally {
      wire.unlock();
    }
  }

  private void cancelByClient() {
    cancelledByClient = true;
    cancel("the client has cancelled the statement");
  }

  void cancel(String why) {
    cancellation.cancel(why);
  }

  private long nowNanos() {
    return client.admission().engine().config().time().monotonicNanos();
  }

  private Progress progress() {
    ProcessList.Counts now = counts();
    return new Progress(
        now.readRows(),
        now.readBytes(),
        now.writtenRows(),
        now.writtenBytes(),
        nowNanos() - begunNanos,
        session.map(own -> own.read().totalRows()).orElse(0L));
  }

  private ProcessList.Counts counts() {
    long written = inserted.map(InsertResult::rows).orElse(0L);
    return new ProcessList.Counts(
        session.map(own -> own.read().rows()).orElse(0L),
        session.map(own -> own.read().bytes()).orElse(0L),
        written,
        inserted.map(InsertResult::sizeBytes).orElse(0L),
        resultRows.sum() + written,
        resultBytes.sum() + inserted.map(InsertResult::sizeBytes).orElse(0L),
        session.map(Session::peakMemoryBytes).orElse(0L));
  }

  @Override
  public void close() throws IOException {
    Closing.all(blocks, externalTables);
  }
}
