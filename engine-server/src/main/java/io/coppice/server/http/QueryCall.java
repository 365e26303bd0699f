package io.coppice.server.http;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.InsertResult;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.language.setting.ServerKeys;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TransactionControl;
import io.coppice.language.statement.UseDatabase;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.FileCompression;
import io.coppice.query.Caller;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.system.ProcessList;
import io.coppice.query.system.ServerState;
import io.coppice.server.admission.Admission;
import io.coppice.server.admission.ClientStatement;
import io.coppice.server.admission.QuerySlots;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.ZoneOffset;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import org.eclipse.jetty.server.Response;

/**
 * One statement of a client, from its text to the last byte of its answer. For one thread, once.
 */
final class QueryCall {

  private final Engine engine;
  private final RequestParameters asked;
  private final Response response;
  private final AnswerEncoding encoding;
  private final QuerySlots.Slot place;
  private final Session lasting;
  private final Session session;
  private final long begunNanos;
  private final Caller caller;
  private final Optional<ProgressHeaders> progress;
  private final InputNotes notes = new InputNotes();
  private final Cancellation cancellation = new Cancellation();
  private volatile Optional<HangUp> hangUp = Optional.empty();
  private volatile Optional<ProcessList.Running> listed = Optional.empty();
  private volatile Optional<RowStream> streaming = Optional.empty();
  private String statementText = "";
  private boolean logged;
  private final LongAdder resultRows = new LongAdder();
  private final LongAdder resultBytes = new LongAdder();
  private volatile Optional<InsertResult> inserted = Optional.empty();
  private boolean readsBody;
  private Optional<Statement> known = Optional.empty();

  /** A call in a session, of which only SET and USE change anything. */
  QueryCall(
      Engine engine,
      ServerState server,
      RequestParameters asked,
      Response response,
      AnswerEncoding encoding,
      Session lasting,
      QuerySlots.Slot place) {
    this.encoding = encoding;
    this.place = place;
    this.engine = engine;
    this.asked = asked;
    this.response = response;
    this.lasting = lasting;
    this.caller =
        new Caller(
            server,
            asked.user().name(),
            asked.readOnly() || lasting.readOnly(),
            asked.queryId(),
            this::progressed,
            0,
            Optional.empty(),
            asked.trace());
    this.session = lasting.copyFor(caller);
    session.onNote(notes);
    this.progress = asked.progress();
    this.begunNanos = engine.config().time().monotonicNanos();
  }

  /** Carries it out and sends the answer, but for its last bytes. */
  ByteBuffer run(InputStream body, long mostBytes) throws IOException {
    response.getHeaders().put("X-ClickHouse-Query-Id", caller.queryId());
    try (Cancellation.Binding bound = cancellation.bind()) {
      ByteBuffer last = carryOut(body, mostBytes);
      listed.orElseThrow().end(counts(), Optional.empty(), statementText, logged);
      return last;
    } catch (IOException | RuntimeException | Error e) {
      EngineException failure = Admission.typed(e);
      ClientStatement.noteFailure(session, () -> failed(body, mostBytes, failure), failure);
      listed.ifPresent(
          running -> running.end(counts(), Optional.of(failure), statementText, logged));
      progress.ifPresent(ProgressHeaders::end);
      throw failure;
    }
  }

  private void progressed() {
    listed.ifPresent(
        running ->
            running.sized(session.read().totalRows(), session.memoryBytes()).progress(counts()));
    streaming.ifPresent(RowStream::sendIfDue);
    if (hangUp.isPresent() && hangUp.get().seen(elapsedNanos())) {
      cancellation.cancel("the client of query " + caller.queryId() + " has hung up");
    }
    if (progress.isPresent() && session.read().rows() > 0) { // so "100 Continue" is out
      progress.get().tell(elapsedNanos(), this::summary);
    }
  }

  private ProcessList.Counts counts() {
    long written = inserted.map(InsertResult::rows).orElse(0L);
    return new ProcessList.Counts(
        session.read().rows(),
        session.read().bytes(),
        written,
        inserted.map(InsertResult::sizeBytes).orElse(0L),
        resultRows.sum() + written,
        resultBytes.sum() + inserted.map(InsertResult::sizeBytes).orElse(0L),
        session.peakMemoryBytes());
  }

  private ByteBuffer carryOut(InputStream body, long mostBytes) throws IOException {
    Heap.beginStatement();
    asked.configure(session);
    Optional<String> database = asked.either("database", "X-ClickHouse-Database");
    if (database.isPresent() && !database.get().equals(session.database())) {
      session.execute(new UseDatabase(database.get())).close();
    }
    readsBody = true;
    try (InputStream plain = plain(asked, body, mostBytes)) {
      ClientStatement text = read(engine, asked, session, plain, mostBytes);
      Statement statement = text.item().statement();
      known = Optional.of(statement);
      statementText = text.item().text();
      logged = session.logs(statement);
      place.admit(statement, session.database());
      listed =
          Optional.of(
              caller
                  .server()
                  .processes()
                  .begin(
                      new ProcessList.Origin(
                          caller.queryId(),
                          caller.user(),
                          asked.address(),
                          session.database(),
                          text.item().text().strip()),
                      cancellation)
                  .of(statement)
                  .under(session.settings(statement))
                  .from(asked.client()));
      if (Session.runsQuery(statement)) {
        hangUp = asked.hangUp();
      }
      if (statement instanceof TransactionControl && asked.parameter("session_id").isEmpty()) {
        throw new EngineException(
            ErrorCode.INVALID_TRANSACTION,
            "a transaction over HTTP needs a session_id; add that parameter to the URL of"
                + " each request");
      }
      Session in = Session.changesSession(statement) ? lasting : session;
      try (QueryResult result =
          text.item().data().isPresent()
              ? in.execute(text.item(), text.data())
              : in.execute(statement)) {
        inserted = result.inserted();
        return answer(result);
      }
    }
  }

  private static InputStream plain(RequestParameters asked, InputStream body, long mostBytes)
      throws IOException {
    FileCompression sent =
        FileCompression.of(
            asked
                .header("Content-Encoding")
                .filter(name -> !name.equals("identity"))
                .orElse("none"),
            "");
    return sent.open(Bodies.bounded(body, mostBytes));
  }

  private static ClientStatement read(
      Engine engine, RequestParameters asked, Session session, InputStream plain, long mostBytes)
      throws IOException {
    InputStream bounded = Bodies.bounded(plain, mostBytes);
    return ClientStatement.read(
        asked.parameter("query"),
        asked.flag("decompress")
            ? Bodies.bounded(Bodies.unframed(bounded, engine.allocator()), mostBytes)
            : bounded,
        session.parameters(asked.values()),
        session.maxQueryBytes(),
        session.dialect());
  }

  /** Reads the statement of a request that was refused before its body was read. */
  static Statement unread(
      Engine engine, RequestParameters asked, Session session, InputStream body, long mostBytes)
      throws IOException {
    try (InputStream plain = plain(asked, body, mostBytes)) {
      return read(engine, asked, session, plain, mostBytes).item().statement();
    }
  }

  /**
   * The statement of a call that has failed. Of a damaged body, only the URL may tell; if it does
   * not, the failure is thrown again.
   */
  private Statement failed(InputStream body, long mostBytes, EngineException failure)
      throws IOException {
    if (known.isPresent()) {
      return known.get();
    }
    if (!readsBody) {
      return unread(engine, asked, session, body, mostBytes);
    }
    try {
      return ClientStatement.read(
              asked.parameter("query"),
              InputStream.nullInputStream(),
              session.parameters(asked.values()),
              session.maxQueryBytes(),
              session.dialect())
          .item()
          .statement();
    } catch (EngineException notInUrl) {
      throw failure;
    }
  }

  private ByteBuffer answer(QueryResult result) throws IOException {
    HeldBody body =
        new HeldBody(
            response,
            asked.flag("wait_end_of_query") || asked.setting(ServerKeys.HTTP_WAIT_END_OF_QUERY),
            () -> summarize(result));
    try {
      if (result.givesRows()) {
        write(result, body);
      } else {
        response.getHeaders().put("Content-Type", "text/plain; charset=UTF-8");
      }
      return body.finish();
    } finally {
      body.release();
    }
  }

  private void write(QueryResult result, HeldBody body) throws IOException {
    String name =
        result
            .format()
            .or(() -> asked.either("default_format", "X-ClickHouse-Format"))
            .orElse("TabSeparated");
    DataFormat format = DataFormat.named(name);
    response
        .getHeaders()
        .put("X-ClickHouse-Format", name)
        .put("Content-Type", format.contentType());
    BatchWriter.Options options = new BatchWriter.Options(result.zone(), result.formats(), false);
    RowStream rows = new RowStream(response, body, encoding, this::elapsedNanos);
    try {
      rows.open(
          out ->
              format == DataFormat.NATIVE && asked.protocolVersion() > 0
                  ? new NativeBlocks(out, asked.protocolVersion(), options, engine.allocator())
                  : BatchWriter.open(
                      format, out, result.schema(), options, result.workers(), engine.allocator()));
      streaming = Optional.of(rows);
      for (ColumnBatch batch; (batch = result.nextColumns()) != null; ) {
        resultRows.add(batch.rows());
        resultBytes.add(result.batchBytes());
        rows.write(batch);
      }
      rows.finish(
          writer -> {
            result.totals().ifPresent(writer::totals);
            result.extremes().ifPresent(writer::extremes);
            writer.finish(
                new BatchWriter.Statistics(
                    elapsedNanos() / 1e9,
                    session.read().rows(),
                    session.read().bytes(),
                    result.rowsBeforeLimit()));
          });
    } catch (IOException | RuntimeException | Error e) {
      EngineException failure = Admission.typed(e);
      rows.fail(failure);
      throw failure;
    }
  }

  private long elapsedNanos() {
    return engine.config().time().monotonicNanos() - begunNanos;
  }

  private String summary() {
    ProcessList.Counts now = counts();
    return ("{'read_rows':'"
            + now.readRows()
            + "','read_bytes':'"
            + now.readBytes()
            + "','written_rows':'"
            + now.writtenRows()
            + "','written_bytes':'"
            + now.writtenBytes()
            + "','total_rows_to_read':'"
            + session.read().totalRows()
            + "','result_rows':'"
            + now.resultRows()
            + "','result_bytes':'"
            + now.resultBytes()
            + "','elapsed_ns':'"
            + elapsedNanos()
            + "'}")
        .replace('\'', '"');
  }

  /** What is known when the first byte is sent, which for all but long results is all. */
  private void summarize(QueryResult result) {
    notes.send(response);
    response
        .getHeaders()
        .put("X-ClickHouse-Summary", summary())
        .put(
            "X-ClickHouse-Timezone",
            result.zone().equals(ZoneOffset.UTC) ? "UTC" : result.zone().getId());
    if (progress.isPresent()) {
      progress.get().end();
      response.getHeaders().put("X-ClickHouse-Progress", summary());
    }
  }
}
