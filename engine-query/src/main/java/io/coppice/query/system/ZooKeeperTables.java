package io.coppice.query.system;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.CallLog;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Read;
import io.coppice.coordination.SessionLostException;
import io.coppice.coordination.Znode;
import io.coppice.coordination.zookeeper.ZooKeeperEnsemble;
import io.coppice.engine.Engine;
import io.coppice.engine.Replication;
import io.coppice.engine.ReplicationConfig;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.LimitKeys;
import io.coppice.language.text.ByteText;
import io.coppice.language.text.Quoted;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The tables about the coordinator: its znodes, the calls that went to it, and the macros of paths.
 */
final class ZooKeeperTables {
  private static final Pattern DDL_ENTRY = Pattern.compile("version: \\d+\\nquery: ([^\\n]*)");

  private static final Pattern DDL_SETTINGS = Pattern.compile("\nsettings: [^\n]*");

  private ZooKeeperTables() {}

  static void addTo(Map<String, SystemTables.Source> sources) {
    sources.put("macros", asked -> macros(asked.engine()));
    sources.put("zookeeper", ZooKeeperTables::znodes);
    sources.put("zookeeper_connection", asked -> connections(asked.engine()));
    sources.put("zookeeper_log", asked -> calls(asked.engine()));
  }

  private static List<SystemRow> macros(Engine engine) {
    Map<String, String> macros = new TreeMap<>(engine.config().distribution().macros());
    engine.replication().ifPresent(replication -> macros.putAll(replication.config().macros()));
    return macros.entrySet().stream()
        .map(
            macro ->
                new SystemRow().set("macro", macro.getKey()).set("substitution", macro.getValue()))
        .toList();
  }

  /**
   * A row for each ensemble with which a session has begun. As in ClickHouse, asking begins one.
   */
  private static List<SystemRow> connections(Engine engine) {
    List<SystemRow> rows = new ArrayList<>();
    engine
        .replication()
        .map(replication -> replication.config().ensembles())
        .orElse(Map.of())
        .forEach(
            (name, any) -> {
              if (any instanceof ZooKeeperEnsemble ensemble) {
                connection(engine, ensemble).ifPresent(row -> rows.add(row.set("name", name)));
              }
            });
    return rows;
  }

  private static Optional<SystemRow> connection(Engine engine, ZooKeeperEnsemble ensemble) {
    if (ensemble.connection().isEmpty()) {
      try {
        ensemble.session();
      } catch (SessionLostException e) {
        return Optional.of(new SystemRow().set("is_expired", true));
      }
    }
    List<InetSocketAddress> members = ensemble.settings().members();
    return ensemble
        .connection()
        .map(
            session -> {
              Optional<InetSocketAddress> member =
                  members.stream().filter(session::isWith).findFirst();
              long upMillis = engine.config().time().wallMillis() - session.begunMillis();
              SystemRow row =
                  new SystemRow()
                      .set("host", member.orElse(session.server()).getHostString())
                      .set("port", session.server().getPort())
                      .time("connected_time", session.begunMillis())
                      .set(
                          "session_uptime_elapsed_seconds",
                          session.ended() ? 0 : Math.max(0, upMillis / 1000))
                      .set("is_expired", session.ended())
                      .set("keeper_api_version", session.apiVersion())
                      .set("client_id", session.sessionId())
                      .set(
                          "enabled_feature_flags",
                          session.features().stream().sorted().map(Enum::name).toList())
                      .set("session_timeout_ms", session.timeoutMillis());
              member.ifPresent(one -> row.set("index", members.indexOf(one)));
              return row;
            });
  }

  /** The children of the paths that the condition names, or of all paths if that is allowed. */
  private static List<SystemRow> znodes(SystemTables.Asked asked) {
    Map<String, CallLog> ensembles =
        asked.engine().requireReplication("system.zookeeper").ensembles();
    Optional<Set<String>> paths = asked.only().apply("path");
    if (paths.isEmpty()
        && !LimitKeys.ALLOW_UNRESTRICTED_READS_FROM_KEEPER.inTexts(asked.settings())) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "system.zookeeper needs a condition path = '…' or path IN (…); add one, or set"
              + " allow_unrestricted_reads_from_keeper = 1 to read the whole tree");
    }
    List<SystemRow> rows = new ArrayList<>();
    for (String name :
        asked.only().apply("zookeeperName").orElse(Set.of(ReplicationConfig.DEFAULT))) {
      if (!ensembles.containsKey(name)) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "no ZooKeeper named %s is configured; the configured ones are %s",
            name,
            ensembles.keySet());
      }
      Coordinator session = ensembles.get(name).session();
      session.sync();
      Deque<String> open = new ArrayDeque<>(paths.orElse(Set.of("/")));
      while (!open.isEmpty()) {
        String path = open.remove();
        children(session, path)
            .forEach(
                (child, node) -> {
                  rows.add(
                      znode(node).set("name", child).set("path", path).set("zookeeperName", name));
                  if (paths.isEmpty() && node.childCount() > 0) {
                    open.add(plain(path + "/" + child));
                  }
                });
      }
    }
    return rows;
  }

  /** With one slash before each name, and none at the end. */
  private static String plain(String path) {
    return Stream.of(path.split("/"))
        .filter(name -> !name.isEmpty())
        .collect(Collectors.joining("/", "/", ""));
  }

  private static SortedMap<String, Znode> children(Coordinator session, String path) {
    List<String> names = session.children(plain(path));
    Iterator<Optional<Znode>> nodes =
        session
            .read(names.stream().map(name -> Read.data(plain(path + "/" + name))).toList())
            .iterator();
    SortedMap<String, Znode> children = new TreeMap<>();
    names.forEach(name -> nodes.next().ifPresent(node -> children.put(name, node)));
    return children;
  }

  /** The value of a znode, which may be a DDL entry with a statement in an escaped line. */
  private static String withoutPasswords(String value) {
    Matcher entry = DDL_ENTRY.matcher(value);
    if (!entry.lookingAt()) {
      return value.startsWith("ATTACH USER ") ? Secrets.mask(value) : value;
    }
    String line = entry.group(1);
    String quoted = "'" + line + "'";
    String query = Quoted.end(quoted, 0) == quoted.length() ? Quoted.value(quoted) : line;
    String masked =
        query.matches("(?s)\\w+ USER .*") ? Secrets.mask(query) : Secrets.maskDefinition(query);
    String rest =
        DDL_SETTINGS
            .matcher(value.substring(entry.end(1)))
            .replaceFirst(settings -> Matcher.quoteReplacement(Secrets.mask(settings.group())));
    if (masked.equals(query)) {
      return value.substring(0, entry.end(1)) + rest;
    }
    String escaped = new Literal.StringLiteral(masked).text();
    return value.substring(0, entry.start(1)) + escaped.substring(1, escaped.length() - 1) + rest;
  }

  private static SystemRow znode(Znode node) {
    return new SystemRow()
        .set("value", withoutPasswords(ByteText.of(node.data())))
        .set("czxid", node.createdZxid())
        .set("mzxid", node.modifiedZxid())
        .time("ctime", node.createdMillis())
        .time("mtime", node.modifiedMillis())
        .set("version", node.version())
        .set("cversion", node.childrenVersion())
        .set("ephemeralOwner", node.ephemeralOwner())
        .set("dataLength", node.data().length)
        .set("numChildren", node.childCount())
        .set("pzxid", node.childrenZxid());
  }

  private static List<SystemRow> calls(Engine engine) {
    List<SystemRow> rows = new ArrayList<>();
    engine
        .replication()
        .map(Replication::ensembles)
        .orElse(Map.of())
        .forEach(
            (name, log) ->
                log.recent().forEach(call -> rows.add(call(call).set("zookeeper_name", name))));
    return rows;
  }

  /** One row for a request and its answer, where ClickHouse has two. */
  private static SystemRow call(CallLog.Entry call) {
    String operation = call.operation();
    String name =
        switch (operation) {
          case "DELETE" -> "Remove";
          case "CHECK_ABSENT" -> "CheckNotExists";
          default ->
              operation.charAt(0)
                  + operation.substring(1).replaceFirst("_.*", "").toLowerCase(Locale.ROOT);
        };
    String error =
        switch (call.outcome()) {
          case "UNKNOWN" -> "ZCONNECTIONLOSS";
          case "ROLLED_BACK" -> "ZRUNTIMEINCONSISTENCY";
          default -> "Z" + call.outcome().replace("_", "");
        };
    return new SystemRow()
        .set("type", "Response")
        .set(
            "event_date",
            Instant.ofEpochMilli(call.wallMillis()).atZone(ZoneOffset.UTC).toLocalDate())
        .micros("event_time", call.wallMillis())
        .set("session_id", call.sessionId())
        .set("duration_microseconds", call.durationNanos() / 1000)
        .set("has_watch", call.watched())
        .set("op_num", name)
        .set("path", call.path())
        .set("is_ephemeral", operation.contains("EPHEMERAL"))
        .set("is_sequential", operation.contains("SEQUENTIAL"))
        .set("requests_size", call.count())
        .set("request_idx", call.index())
        .set("error", error);
  }
}
