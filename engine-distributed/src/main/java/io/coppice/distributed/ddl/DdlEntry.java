package io.coppice.distributed.ddl;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.TraceContext;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.statement.SetSettings;
import io.coppice.language.text.ByteText;
import io.coppice.parts.table.SettingsRegistry;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The text of a znode {@code query-NNNNNNNNNN}. Each line ends with a line feed.
 *
 * <pre>
 * version: 8
 * query: ESCAPED TEXT, with its ON CLUSTER, after any {@link LossPermissions}
 * hosts: ['a:9000','b:9000']
 * initiator: a:9000
 * settings: a = 1, b = 'x'      from version 2, if there are any
 * tracing: TRACE_ID             from 4, and three more lines: span id, state, flags
 * initial_query_id: ID          from 5
 * is_backup_restore: 0          from 6
 * parent: -                     from 7; only Replicated databases name a UUID
 * initiator_user: NAME          from 8
 * initiator_roles: []           from 8
 * </pre>
 *
 * From version 3 on, the initiator has given a CREATE its UUID. Version 3 has the lines of 2 and is
 * written as 2, because ClickHouse refuses that number.
 */
public record DdlEntry(
    int version,
    String query,
    List<HostId> hosts,
    HostId initiator,
    Map<String, Literal> settings,
    String queryId,
    String user,
    TraceContext trace) {

  /** The newest version. */
  public static final int NEWEST = 8;

  /** The first version that names the user. */
  public static final int WITH_USER = 8;

  /** The name under which a host's executor finds the user among the settings, if there is one. */
  public static final String USER = "coppice_initiator_user";

  /** Settings about the initiator's own waiting, or that ClickHouse does not know. */
  private static final Pattern NOT_FORWARDED =
      Pattern.compile(
          "distributed_ddl_.*|coppice_.*|max_execution_time|insert_deduplication_version|use_columns_cache");

  private static final Pattern SETTING = Pattern.compile(" ?([\\w.]+) = (.+)");
  private static final Pattern HOSTS = Pattern.compile("^hosts: \\[(.*)]$", Pattern.MULTILINE);

  public DdlEntry {
    if (version < 1 || version > NEWEST) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_FORMAT_VERSION,
          "a queued DDL statement has entry format version %d, expected 1 to %d; upgrade"
              + " this server, or lower distributed_ddl_entry_format_version on the server that"
              + " sent the statement",
          version,
          NEWEST);
    }
    hosts = List.copyOf(hosts);
    settings = Collections.unmodifiableMap(new LinkedHashMap<>(settings));
  }

  /** An entry that is not traced. */
  public DdlEntry(
      int version,
      String query,
      List<HostId> hosts,
      HostId initiator,
      Map<String, Literal> settings,
      String queryId,
      String user) {
    this(version, query, hosts, initiator, settings, queryId, user, TraceContext.NONE);
  }

  /** The settings of a session that go into its entries. */
  public static Map<String, Literal> forwarded(Map<String, Literal> settings) {
    Map<String, Literal> forwarded = new LinkedHashMap<>(settings);
    forwarded
        .keySet()
        .removeIf(
            name ->
                NOT_FORWARDED.matcher(name).matches()
                    || SettingsRegistry.has(name, SettingKey.Trait.COMPLETES_DEFINITION));
    LossPermissions.copy(settings, forwarded);
    BasisComment.copy(settings, forwarded);
    return forwarded;
  }

  /**
   * The entry for a replica that must follow it, because another has checked and committed it. For
   * a translated ALTER, {@code standard_sql} only adds refusals, which would set the table aside.
   */
  DdlEntry decided() {
    Map<String, Literal> kept = BasisComment.without(settings);
    if (query.startsWith("ALTER ")) {
      kept.remove(QueryKeys.STANDARD_SQL.name());
    }
    return new DdlEntry(version, query, hosts, initiator, kept, queryId, user, trace);
  }

  /** The settings for a host's executor, with the {@link #USER}. */
  Map<String, Literal> settingsOfHost() {
    Map<String, Literal> all = new LinkedHashMap<>(settings);
    if (version >= WITH_USER && !user.isEmpty()) {
      all.put(USER, new Literal.StringLiteral(user));
    }
    return all;
  }

  /** What stands between the brackets of the line {@code hosts}. */
  static String listed(List<HostId> hosts) {
    return hosts.stream().map(host -> "'" + host.id() + "'").collect(Collectors.joining(","));
  }

  byte[] bytes() {
    StringBuilder out = new StringBuilder("version: " + (version == 3 ? 2 : version) + "\n");
    out.append("query: ")
        .append(
            Escapes.escape(LossPermissions.comments(settings) + BasisComment.of(settings) + query))
        .append('\n');
    out.append("hosts: [").append(listed(hosts)).append("]\n");
    out.append("initiator: ").append(initiator.id()).append('\n');
    Map<String, Literal> listed = BasisComment.without(LossPermissions.without(settings));
    if (version >= 2 && !listed.isEmpty()) {
      out.append("settings: ")
          .append(new SetSettings(listed).text().substring("SET ".length()))
          .append('\n');
    }
    if (version >= 4) {
      out.append("tracing: ").append(trace.traceId()).append('\n');
      out.append(Long.toUnsignedString(trace.spanId())).append('\n');
      out.append(Escapes.escape(trace.state())).append('\n').append(trace.flags()).append('\n');
    }
    if (version >= 5) {
      out.append("initial_query_id: ").append(Escapes.escape(queryId)).append('\n');
    }
    if (version >= 6) {
      boolean backup = query.startsWith("BACKUP ") || query.startsWith("RESTORE ");
      out.append("is_backup_restore: ").append(backup ? "1\n" : "0\n");
    }
    if (version >= 7) {
      out.append("parent: -\n");
    }
    if (version >= WITH_USER) {
      out.append("initiator_user: ")
          .append(user.replaceAll("[\\t\\n]", " "))
          .append("\ninitiator_roles: []\n");
    }
    return ByteText.bytes(out.toString());
  }

  /**
   * Reads an entry.
   *
   * @throws EngineException if it is malformed or of a later version
   */
  static DdlEntry parse(byte[] data) {
    String text = ByteText.of(data);
    Lines lines = new Lines(text);
    String number = lines.require("version");
    if (!number.matches("[0-9]{1,9}")) {
      throw Lines.expected("a version number");
    }
    int version = Integer.parseInt(number);
    Map<String, Literal> settings = new LinkedHashMap<>();
    String query =
        BasisComment.read(
            LossPermissions.read(Escapes.unescape(lines.require("query")), settings), settings);
    lines.take("hosts");
    HostId initiator = HostId.parse(lines.take("initiator").orElse(""));
    lines.take("settings").map(DdlEntry::settings).ifPresent(settings::putAll);
    TraceContext trace =
        lines
            .take("tracing")
            .map(id -> trace(id, lines.next(), lines.next(), lines.next()))
            .orElse(TraceContext.NONE);
    String queryId = Escapes.unescape(lines.take("initial_query_id").orElse(""));
    lines.take("is_backup_restore");
    lines.take("parent");
    String user = lines.take("initiator_user").orElse("");
    lines.take("initiator_roles");
    DdlEntry entry =
        new DdlEntry(
            version,
            query,
            hosts(data).orElse(List.of()),
            initiator,
            settings,
            queryId,
            user,
            trace);
    lines.requireEnd();
    return entry;
  }

  /** A malformed trace does not fail the statement. */
  private static TraceContext trace(String id, String span, String state, String flags) {
    try {
      return new TraceContext(
          UUID.fromString(id),
          Long.parseUnsignedLong(span),
          Escapes.unescape(state),
          Integer.parseInt(flags));
    } catch (IllegalArgumentException | EngineException e) {
      return TraceContext.NONE;
    }
  }

  /** The entry as a host's log names it: with the initiator's query and its trace. */
  String describe(String name) {
    return name
        + (queryId.isEmpty() ? "" : " query_id=" + Escapes.escape(queryId))
        + (trace.isTraced() ? " traceparent=" + trace.traceparent() : "");
  }

  /** A value that is no literal, such as a Map, is kept as its text. */
  private static Map<String, Literal> settings(String list) {
    Map<String, Literal> settings = new LinkedHashMap<>();
    int start = 0;
    int depth = 0;
    char quote = 0;
    for (int at = 0; at < list.length(); at++) {
      char c = list.charAt(at);
      if (quote != 0) {
        at += c == '\\' ? 1 : 0;
        quote = c == quote ? 0 : quote;
      } else if (c == '\'' || c == '`') {
        quote = c;
      } else if (c == ',' && depth == 0) {
        settings.putAll(setting(list.substring(start, at)));
        start = at + 1;
      } else {
        depth += "([{".indexOf(c) >= 0 ? 1 : ")]}".indexOf(c) >= 0 ? -1 : 0;
      }
    }
    settings.putAll(setting(list.substring(start)));
    return settings;
  }

  private static Map<String, Literal> setting(String text) {
    try {
      return Parser.settings(text);
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      Matcher parts = SETTING.matcher(text);
      if (!parts.matches()) {
        throw e;
      }
      return Map.of(parts.group(1), new Literal.StringLiteral(parts.group(2)));
    }
  }

  /** The hosts, also of an entry that cannot be parsed; empty if it has no list of them. */
  static Optional<List<HostId>> hosts(byte[] data) {
    Matcher list = HOSTS.matcher(ByteText.of(data));
    return list.find()
        ? Optional.of(
            Stream.of(list.group(1).split(","))
                .filter(id -> !id.isBlank())
                .map(id -> HostId.parse(id.strip().replace("'", "")))
                .toList())
        : Optional.empty();
  }

  private static final class Lines {
    private final Deque<String> rest;

    Lines(String text) {
      rest = new ArrayDeque<>(List.of(text.split("\n")));
    }

    Optional<String> take(String key) {
      return !rest.isEmpty() && rest.peek().startsWith(key + ": ")
          ? Optional.of(rest.remove().substring(key.length() + 2))
          : Optional.empty();
    }

    String require(String key) {
      return take(key).orElseThrow(() -> expected("the line '" + key + ": '"));
    }

    String next() {
      return rest.isEmpty() ? "" : rest.remove();
    }

    void requireEnd() {
      if (!rest.isEmpty()) {
        throw expected("its end");
      }
    }

    static EngineException expected(String what) {
      return EngineException.of(
          ErrorCode.CANNOT_PARSE_INPUT_ASSERTION_FAILED,
          "malformed DDL entry: expected %s. The entry in ZooKeeper is damaged, or a"
              + " newer release wrote it; if other hosts run a newer release, upgrade this"
              + " server",
          what);
    }
  }
}
