package io.coppice.query.system;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.StatementUsage;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ServerKeys;
import io.coppice.language.setting.SettingType;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.statement.Statement;
import io.coppice.parts.expression.Functions;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The statements that a server runs, and the last that have ended: {@code system.processes} and
 * {@code system.query_log}. Both are in memory, and keep {@value #MAX_CHARS} characters of a text,
 * without its {@link Secrets}. Thread-safe.
 */
public final class ProcessList {
  private static final int MAX_CHARS = 2000;
  private static final Pattern CAPITAL = Pattern.compile("(?=[A-Z])");

  /** The types of the log's rows, in the order of {@code log_queries_min_type}. */
  private enum LogType {
    QUERY_START,
    QUERY_FINISH,
    EXCEPTION_BEFORE_START,
    EXCEPTION_WHILE_PROCESSING;

    private final String text = SchemaTables.camel(name().toLowerCase(Locale.ROOT));
  }

  private final TimeSource time;
  private final int mostLogged;

  @GuardedBy("this")
  private final Map<String, Running> running = new LinkedHashMap<>();

  @GuardedBy("this")
  private final Deque<Running> log = new ArrayDeque<>();

  /**
   * Who asks what.
   *
   * @param initialId of the client's query on whose behalf another server asks; else {@code id}
   */
  public record Origin(
      String id, String user, String address, String database, String query, String initialId) {
    /** A client's own statement. */
    public Origin(String id, String user, String address, String database, String query) {
      this(id, user, address, database, query, id);
    }

    public Origin {
      query = cut(Secrets.mask(query.substring(0, Math.min(query.length(), 4 * MAX_CHARS))));
    }
  }

  /**
   * How a statement has come.
   *
   * @param httpMethod empty over the native protocol
   * @param agent the User-Agent, or the name of a native client
   */
  public record Client(
      String httpMethod,
      String agent,
      String referer,
      String forwardedFor,
      int revision,
      int distributedDepth,
      long major,
      long minor,
      Details details) {
    /** A client that tells no version. */
    public Client(
        String httpMethod,
        String agent,
        String referer,
        String forwardedFor,
        int revision,
        int distributedDepth) {
      this(
          httpMethod,
          agent,
          referer,
          forwardedFor,
          revision,
          distributedDepth,
          0,
          0,
          Details.of(0, ""));
    }

    public Client {
      agent = cut(agent);
      referer = cut(referer.split("[?#]", 2)[0]); // parameters may hold a password
      forwardedFor = cut(forwardedFor);
    }

    private void addTo(SystemRow row) {
      boolean http = !httpMethod.isEmpty();
      row.set("interface", http ? 2 : 1)
          .set("http_method", List.of("GET", "POST").indexOf(httpMethod) + 1)
          .set(http ? "http_user_agent" : "client_name", agent)
          .set("http_referer", referer)
          .set("forwarded_for", forwardedFor)
          .set("client_revision", revision)
          .set("client_version_major", Long.toUnsignedString(major))
          .set("client_version_minor", Long.toUnsignedString(minor))
          .set("client_version_patch", Long.toUnsignedString(details.patch()))
          .set("port", details.port())
          .set("quota_key", details.quotaKey())
          .set("os_user", details.osUser())
          .set("client_hostname", details.host())
          .set("client_agent", details.agent())
          .set("distributed_depth", distributedDepth);
    }
  }

  /** A client's port, and what it says of itself. */
  public record Details(
      int port, String quotaKey, String osUser, String host, String agent, long patch) {
    public Details {
      quotaKey = cut(quotaKey);
      osUser = cut(osUser);
      host = cut(host);
      agent = cut(agent);
    }

    /** All that HTTP tells. */
    public static Details of(int port, String quotaKey) {
      return new Details(port, quotaKey, "", "", "", 0);
    }
  }

  /** What a statement has done so far. */
  public record Counts(
      long readRows,
      long readBytes,
      long writtenRows,
      long writtenBytes,
      long resultRows,
      long resultBytes,
      long peakMemoryBytes) {
    /** Without sizes of the result and of memory. */
    public Counts(
        long readRows, long readBytes, long writtenRows, long writtenBytes, long resultRows) {
      this(readRows, readBytes, writtenRows, writtenBytes, resultRows, 0, 0);
    }
  }

  /** A list whose log forgets all but so many statements. */
  public ProcessList(TimeSource time, int mostLogged) {
    this.time = time;
    this.mostLogged = mostLogged;
  }

  private static String cut(String text) {
    return text.length() > MAX_CHARS
        ? text.substring(0, text.offsetByCodePoints(MAX_CHARS, -1)) + "…"
        : text;
  }

  /** A statement; who began it ends it. */
  public final class Running {
    private final Origin origin;
    private final Cancellation cancellation;
    private final long begunMillis = time.wallMillis();
    private final long begunNanos = time.monotonicNanos();
    private volatile Counts counts = new Counts(0, 0, 0, 0, 0);
    private volatile End end;
    private volatile String kind = "";
    private volatile Optional<Client> client = Optional.empty();
    private volatile long totalRows;
    private volatile long memoryBytes;

    private volatile String comment = "";
    private volatile LogType minType = LogType.QUERY_FINISH;
    private volatile boolean logsStart;

    /** None once it has ended, because the log keeps it for long. */
    private volatile Map<String, Literal> settings = Map.of();

    private Running(Origin origin, Cancellation cancellation) {
      this.origin = origin;
      this.cancellation = cancellation;
    }

    /** Tells what kind of statement it is. */
    public Running of(Statement statement) {
      kind = kind(statement);
      return this;
    }

    /** Gives it the settings that its session and its text state. */
    public Running under(Map<String, Literal> stated) {
      comment = cut(ServerKeys.LOG_COMMENT.in(stated));
      settings = stated;
      minType =
          ServerKeys.LOG_QUERIES_MIN_TYPE
              .given(stated)
              .map(LogType::valueOf)
              .orElse(LogType.QUERY_FINISH);
      logsStart = ServerKeys.LOG_QUERIES.in(stated);
      return this;
    }

    /** Tells who has sent it. */
    public Running from(Client sender) {
      client = Optional.of(sender);
      return this;
    }

    /** Tells about how many rows it will read in all, and what memory it holds now. */
    public Running sized(long rowCount, long heldBytes) {
      memoryBytes = heldBytes;
      totalRows = rowCount;
      return this;
    }

    /** Tells how far it is. */
    public void progress(Counts now) {
      counts = now;
    }

    /** Has it fail at its next batch, or at once if it waits. */
    public void kill() {
      cancellation.cancel("query " + origin.id() + " was killed");
    }

    /** Whose it is. */
    public String user() {
      return origin.user();
    }

    /** Whether it is over. */
    public boolean ended() {
      return end != null;
    }

    /** Moves it to the log. */
    public void end(Counts last, Optional<EngineException> failure) {
      end(
          last,
          failure.map(e -> e.code().number()).orElse(0),
          failure.map(e -> Secrets.mask(e.getMessage())).orElse(""),
          true);
    }

    /**
     * Ends it.
     *
     * @param statement its whole text, whose secrets are hidden in the error too
     * @param logged whether it goes to the log
     */
    public void end(
        Counts last, Optional<EngineException> failure, String statement, boolean logged) {
      end(
          last,
          failure.map(e -> e.code().number()).orElse(0),
          failure.map(e -> Secrets.mask(e.getMessage(), statement)).orElse(""),
          logged);
    }

    private void end(Counts last, int code, String message, boolean logged) {
      counts = last;
      client = Optional.empty(); // the log does not show it
      settings = Map.of();
      cancellation.recordIn(Optional.empty());
      synchronized (ProcessList.this) {
        end = new End(elapsedMillis(), code, cut(message));
        running.remove(origin.id());
        if (logged) {
          log.add(this);
        }
        if (log.size() > mostLogged) {
          log.removeFirst();
        }
      }
    }

    private long elapsedMillis() {
      return (time.monotonicNanos() - begunNanos) / 1_000_000;
    }

    private SystemRow row(Counts now) {
      return new SystemRow()
          .set("is_initial_query", origin.initialId().equals(origin.id()))
          .set("query_id", origin.id())
          .set("initial_query_id", origin.initialId())
          .set("user", origin.user())
          .set("initial_user", origin.user())
          .set("address", origin.address())
          .set("current_database", origin.database())
          .set("query", origin.query())
          .set("read_rows", now.readRows())
          .set("read_bytes", now.readBytes())
          .set("written_rows", now.writtenRows())
          .set("written_bytes", now.writtenBytes())
          .set("result_rows", now.resultRows())
          .set("result_bytes", now.resultBytes())
          .set("peak_memory_usage", now.peakMemoryBytes())
          .set("query_kind", kind)
          .lazy(
              "normalized_query_hash",
              () -> Long.toUnsignedString(Functions.normalizedQueryHash(origin.query())));
    }

    private SystemRow runningRow() {
      SystemRow row =
          row(counts)
              .set("elapsed", elapsedMillis() / 1e3)
              .set("is_cancelled", cancellation.cancelled())
              .set("total_rows_approx", totalRows)
              .set("memory_usage", memoryBytes);
      Map<String, String> texts = new TreeMap<>();
      settings.forEach(
          (name, value) ->
              texts.put(name, cut(Secrets.maskSetting(name, SettingType.text(value)))));
      row.texts("Settings", texts);
      cancellation
          .usage()
          .ifPresent(
              usage ->
                  row.counts("ProfileEvents", usage.events())
                      .numbers("thread_ids", usage.threadIds())
                      .set("peak_threads_usage", usage.peakThreads()));
      client.ifPresent(sender -> sender.addTo(row));
      return origin.initialId().equals(origin.id())
          ? row.set("initial_address", origin.address())
              .set("initial_port", client.map(sender -> sender.details().port()))
          : row;
    }

    /** A statement counts as started once it has read a row or has succeeded. */
    private void addLogRows(List<SystemRow> rows) {
      End last = end;
      boolean succeeded = last != null && last.code() == 0;
      boolean started = succeeded || counts.readRows() > 0;
      if (started && minType == LogType.QUERY_START) {
        rows.add(logRow(LogType.QUERY_START, new End(0, 0, ""), new Counts(0, 0, 0, 0, 0)));
      }
      LogType type =
          succeeded
              ? LogType.QUERY_FINISH
              : started ? LogType.EXCEPTION_WHILE_PROCESSING : LogType.EXCEPTION_BEFORE_START;
      if (last != null && type.compareTo(minType) >= 0) {
        rows.add(logRow(type, last, counts));
      }
    }

    private SystemRow logRow(LogType type, End end, Counts counts) {
      long endMillis = begunMillis + end.millis();
      return row(counts)
          .set("type", type.text)
          .set("event_date", LocalDate.ofInstant(Instant.ofEpochMilli(endMillis), ZoneOffset.UTC))
          .time("event_time", endMillis)
          .micros("event_time_microseconds", endMillis)
          .time("query_start_time", begunMillis)
          .micros("query_start_time_microseconds", begunMillis)
          .set("memory_usage", counts.peakMemoryBytes())
          .set("query_duration_ms", end.millis())
          .set(ServerKeys.LOG_COMMENT.name(), comment)
          .set("exception_code", end.code())
          .set("exception", end.exception());
    }
  }

  /** ClickHouse's name for the kind of a statement. Most are the first word of their class. */
  private static String kind(Statement statement) {
    String word = CAPITAL.split(statement.getClass().getSimpleName(), 2)[0];
    return switch (word) {
      case "Query" -> "Select";
      case "On" -> kind(((OnCluster) statement).statement());
      case "Attach" -> "Create";
      case "Detach", "Truncate" -> "Drop";
      case "Exchange" -> "Rename";
      case "Kill" -> "KillQuery";
      case "Sync" -> "System";
      default -> word;
    };
  }

  private record End(long millis, int code, String exception) {}

  /**
   * Notes a statement, and what kills it.
   *
   * @throws EngineException QUERY_WITH_SAME_ID_IS_ALREADY_RUNNING
   */
  public synchronized Running begin(Origin origin, Cancellation cancellation) {
    Running statement = new Running(origin, cancellation);
    if (running.putIfAbsent(origin.id(), statement) != null) {
      throw EngineException.of(
          ErrorCode.QUERY_WITH_SAME_ID_IS_ALREADY_RUNNING,
          "query %s is running already, so its query_id is taken; wait for it, choose another query_id, or stop the running query with KILL QUERY",
          origin.id());
    }
    cancellation.recordIn(Optional.of(new StatementUsage(origin.id())));
    return statement;
  }

  /** Those that run, by id. */
  public synchronized Map<String, Running> running() {
    return new LinkedHashMap<>(running);
  }

  /** The id of the client's statement on whose behalf a statement runs. */
  public synchronized String initialId(String id) {
    return running.containsKey(id) ? running.get(id).origin.initialId() : id;
  }

  List<SystemRow> runningRows() {
    return running().values().stream().map(Running::runningRow).toList();
  }

  List<SystemRow> logRows(SystemTables.Asked asked) {
    List<Running> logged;
    synchronized (this) {
      logged = new ArrayList<>(log);
      running.values().stream().filter(one -> one.logsStart && mostLogged > 0).forEach(logged::add);
    }
    List<SystemRow> rows = new ArrayList<>();
    logged.stream()
        .filter(one -> asked.allows("query_id", one.origin.id()))
        .forEach(one -> one.addLogRows(rows));
    return rows;
  }
}
