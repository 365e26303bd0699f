package io.coppice.server;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.keeper.KeeperSettings;
import io.coppice.language.setting.SettingType;
import io.coppice.parts.text.DecodedText;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Compose;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/**
 * What a server is told, by the keys of ClickHouse's configuration; docs/operations/server.md has
 * them. A key is its path with slashes, as {@code zookeeper/node/0/host}. Values are text, so that
 * a shard {@code 01} stays that. Immutable.
 */
public record ServerConfig(SortedMap<String, String> values) {
  private static final String ENSEMBLE = "(zookeeper|auxiliary_zookeepers/[^/]+)/";
  static final Pattern KEYS =
      Pattern.compile(
          String.join(
              "|",
              "path",
              "listen_host",
              "user_files_path",
              "(interserver_)?https?_port",
              "tcp_port(_secure)?",
              "remote_url_allow_hosts/host(_regexp)?(/[0-9]+)?",
              "interserver_http_host",
              "interserver_http_credentials/(allow_empty|(old/([0-9]+/)?)?(user|password))",
              "config_reload_interval_ms",
              ENSEMBLE
                  + "(hosts|root|identity|(session|operation)_timeout_ms|node/([0-9]+/)?(host|port))",
              ENSEMBLE
                  + "(secure|node/([0-9]+/)?secure|(trust|key)_store(_password)?|max_request_size)",
              "keeper_server/((coordination_settings|raft_configuration)/)?\\w+",
              "keeper_server/raft_configuration/server/([0-9]+/)?(id|hostname|port)",
              "compatibility",
              GraphiteSection.KEYS,
              StorageSection.KEYS,
              "http_options_response/header/([0-9]+/)?(name|value)",
              "macros/[^/]+",
              "merge_tree/\\w+",
              "remote_servers/[^/]+/shard/([0-9]+/)?(weight|internal_replication|replica/([0-9]+/)?(host|port|user|password|default_database|secure|priority))",
              "distributed_ddl/(path|replicas_path|host_name|pool_size|max_tasks_in_queue|task_max_lifetime|cleanup_delay_period|profile)",
              "backups/(allowed_path(/[0-9]+)?|zookeeper_path|allow_concurrent_(backups|restores)|collect_metadata_timeout)",
              "s3/[^/]+/(allow_table_function|" + EndpointSection.KEYS + ")",
              "query_log/max_size_rows",
              "metric_log/max_size_rows",
              "metric_log/collect_interval_milliseconds",
              UsersSection.KEYS,
              "tls/(key_store|password)",
              "max_(connections|concurrent_queries|request_size|server_memory_usage)",
              "keep_alive_timeout",
              "shutdown_wait_unfinished",
              "shutdown_timeout",
              "durability",
              "warm_up",
              "columns_cache_size",
              "max_replicated_(sends|fetches)_network_bandwidth_for_server",
              "replicated_fetches_http_receive_timeout"));
  private static final String FROM_ENV = "/@from_env";
  private static final int MAX_KEY_CHARS = 500;

  /** Nothing is said: defaults hold. */
  public static final ServerConfig NONE = new ServerConfig(new TreeMap<>());

  /**
   * Refuses a key that means nothing here, by UNKNOWN_ELEMENT_IN_CONFIG: it may be a limit or a
   * rule of access.
   */
  public ServerConfig {
    values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
    for (String key : values.keySet()) {
      if (!KEYS.matcher(key).matches()) {
        throw EngineException.of(
            ErrorCode.UNKNOWN_ELEMENT_IN_CONFIG,
            "the configuration has %s, which is not supported; docs/operations/server.md has the"
                + " keys",
            key);
      }
    }
  }

  /**
   * Reads a file of YAML.
   *
   * @throws EngineException INVALID_CONFIG_PARAMETER when it is none
   */
  public static ServerConfig read(Path file) throws IOException {
    return read(file, System.getenv());
  }

  static ServerConfig read(Path file, Map<String, String> environment) throws IOException {
    SortedMap<String, String> values = new TreeMap<>();
    // A comment may be in any encoding.
    String text = DecodedText.read(file).replaceAll("(?m)^([ \t]*#).*\\p{Cs}.*$", "$1");
    if (text.codePoints().anyMatch(c -> Character.getType(c) == Character.SURROGATE)) {
      throw EngineException.of(
          ErrorCode.INVALID_CONFIG_PARAMETER,
          "%s is not in UTF-8 or UTF-16; save it as UTF-8",
          file);
    }
    if (text.stripLeading().startsWith("<")) {
      throw EngineException.of(
          ErrorCode.INVALID_CONFIG_PARAMETER,
          "%s is XML, which is not supported; write the same keys as YAML, as in"
              + " docs/operations/server.md",
          file);
    }
    try {
      new Compose(LoadSettings.builder().setLabel(file.toString()).build())
          .composeString(text)
          .ifPresent(root -> flatten("", root, values));
    } catch (MarkedYamlEngineException e) {
      // The library's message quotes the line, which may hold a password.
      throw EngineException.of(
          ErrorCode.INVALID_CONFIG_PARAMETER,
          "%s is not valid YAML: %s%s",
          file,
          e.getProblem(),
          e.getProblemMark()
              .map(
                  mark -> " at line " + (mark.getLine() + 1) + ", column " + (mark.getColumn() + 1))
              .orElse(""));
    } catch (YamlEngineException e) {
      throw new EngineException(
          ErrorCode.INVALID_CONFIG_PARAMETER, file + " is not valid YAML: " + e.getMessage(), e);
    }
    substitute(values, environment);
    return new ServerConfig(values);
  }

  /** Replaces {@code key: {'@from_env': NAME, '#text': default}} by the variable's value. */
  private static void substitute(Map<String, String> values, Map<String, String> environment) {
    for (String marked : List.copyOf(values.keySet())) {
      if (marked.endsWith(FROM_ENV)) {
        String key = marked.substring(0, marked.length() - FROM_ENV.length());
        String variable = values.remove(marked);
        Optional<String> otherwise = Optional.ofNullable(values.remove(key + "/#text"));
        values.remove(key + "/@replace");
        values.put(
            key,
            Optional.ofNullable(environment.get(variable))
                .filter(value -> !value.isEmpty()) // as for a blank value in the file
                .or(() -> otherwise)
                .orElseThrow(
                    () ->
                        EngineException.of(
                            ErrorCode.INVALID_CONFIG_PARAMETER,
                            "the configuration's %s comes from the environment variable %s, which"
                                + " is not set or empty",
                            key,
                            variable)));
      }
    }
  }

  private static void flatten(String path, Node node, Map<String, String> into) {
    String prefix = path.isEmpty() ? "" : path + "/";
    if (path.length() > MAX_KEY_CHARS) {
      throw new YamlEngineException("it is nested too deeply");
    }
    if (node instanceof MappingNode map) {
      if (map.getValue().isEmpty() && path.startsWith("users/")) {
        throw blank(path);
      }
      List<String> names = new ArrayList<>();
      for (NodeTuple pair : map.getValue()) {
        String name = pair.getKeyNode() instanceof ScalarNode key ? key.getValue() : "?";
        names.add(name);
        flatten(prefix + name, pair.getValueNode(), into);
      }
      StorageSection.keepOrder(path, names, into);
    } else if (path.isEmpty()) {
      throw new YamlEngineException("expected lines of the form 'key: value'");
    } else if (node instanceof SequenceNode sequence) {
      List<Node> list = sequence.getValue();
      for (int i = 0; i < list.size(); i++) {
        flatten(prefix + i, list.get(i), into);
      }
      if (list.isEmpty() && path.startsWith("users/")) {
        throw blank(path); // no grants or networks must not come to mean all
      }
    } else if (node instanceof ScalarNode value) {
      if (value.isPlain() && value.getValue().matches("|~|null|Null|NULL")) {
        throw blank(path); // as a template leaves it: no password is not to be had by mistake
      }
      into.put(path, value.getValue());
    }
  }

  private static EngineException blank(String key) {
    return EngineException.of(
        ErrorCode.INVALID_CONFIG_PARAMETER,
        "the configuration's %s has no value; give it one, or write '' if you mean an empty"
            + " text, such as no password",
        key);
  }

  /** The same with one more value, or another. */
  public ServerConfig with(String key, Object value) {
    SortedMap<String, String> more = new TreeMap<>(values);
    more.put(key, value.toString());
    return new ServerConfig(more);
  }

  /** The same with a value for a key that has none. */
  public ServerConfig withDefault(String key, Object value) {
    return values.containsKey(key) ? this : with(key, value);
  }

  /** The settings of the section {@code keeper_server}; empty without it. */
  public Optional<KeeperSettings> keeper() {
    return KeeperSection.read(this);
  }

  Optional<String> text(String key) {
    return Optional.ofNullable(values.get(key));
  }

  long number(String key, long otherwise, long least, long most) {
    String text = text(key).orElse(Long.toString(otherwise));
    if (!text.matches("[0-9]{1,18}")
        || Long.parseLong(text) < least
        || Long.parseLong(text) > most) {
      throw wrong(key, "a number from " + least + " to " + most);
    }
    return Long.parseLong(text);
  }

  int count(String key, int otherwise) {
    return (int) number(key, otherwise, 1, Integer.MAX_VALUE / 2);
  }

  boolean flag(String key, boolean otherwise) {
    return text(key)
        .map(text -> SettingType.flag(text).orElseThrow(() -> wrong(key, "true or false")))
        .orElse(otherwise);
  }

  int port(String key, int otherwise) {
    return (int) number(key, otherwise, 0, 65_535);
  }

  /** Where ports are opened: for this machine alone, unless said. */
  String listenHost() {
    return text("listen_host").orElse("127.0.0.1");
  }

  EngineException wrong(String key, String expected) {
    return EngineException.of(
        ErrorCode.INVALID_CONFIG_PARAMETER,
        "the configuration's %s is '%s', expected %s",
        key,
        text(key)
            .map(
                value ->
                    key.matches(".*(password|secret|identity)[^/]*")
                        ? "[HIDDEN]"
                        : value.replaceFirst("://.*@", "://[HIDDEN]@"))
            .orElse(""),
        expected);
  }

  /** What is below a key, by the rest of the keys. */
  SortedMap<String, String> below(String key) {
    SortedMap<String, String> found = new TreeMap<>();
    values.forEach(
        (full, value) -> {
          if (full.startsWith(key + "/")) {
            found.put(full.substring(key.length() + 1), value);
          }
        });
    return found;
  }

  /** The names directly below a key. */
  List<String> names(String key) {
    return below(key).keySet().stream().map(rest -> rest.split("/")[0]).distinct().toList();
  }

  /** The keys of the items of a list; one item may stand without a list. */
  List<String> items(String key) {
    List<String> names = names(key);
    return names.contains("0")
        ? IntStream.range(0, names.size()).mapToObj(i -> key + "/" + i).toList()
        : List.of(key);
  }

  /** The own key, and the certificates that are trusted, of one store. */
  SSLContext tls() {
    String file =
        text("tls/key_store")
            .orElseThrow(() -> wrong("tls/key_store", "a PKCS12 file, for a port with TLS"));
    char[] password = text("tls/password").orElse("").toCharArray();
    try {
      KeyStore store = KeyStore.getInstance(Path.of(file).toFile(), password);
      KeyManagerFactory keys =
          KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      keys.init(store, password);
      TrustManagerFactory trusted =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trusted.init(store);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(keys.getKeyManagers(), trusted.getTrustManagers(), null);
      return context;
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw wrong("tls/key_store", "a PKCS12 file that tls/password opens: " + e.getMessage());
    }
  }

  /** Without values, among which are passwords. */
  @Override
  public String toString() {
    return "configuration of " + values.keySet();
  }
}
