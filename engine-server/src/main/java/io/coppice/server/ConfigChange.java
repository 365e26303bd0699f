package io.coppice.server;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a running server takes from another configuration. A key needs a restart unless it is listed
 * here, so a new key is never ignored in silence.
 *
 * @param inForce the other configuration, with the running values of the keys that need a restart
 * @param applied the changed keys that it takes
 * @param awaitingRestart the changed keys that it does not take
 */
record ConfigChange(ServerConfig inForce, List<String> applied, List<String> awaitingRestart) {
  private static final Pattern OF_USERS =
      Pattern.compile("(?!profiles/default/compatibility$)(users|profiles|quotas)/.*");
  private static final Pattern RELOADABLE =
      Pattern.compile(
          String.join(
              "|",
              OF_USERS.pattern(),
              "(remote_servers|remote_url_allow_hosts|tls|interserver_http_credentials)/.*",
              "(backups|s3|http_options_response|storage_configuration/policies)/.*",
              "max_(connections|concurrent_queries|request_size|server_memory_usage)",
              "max_replicated_(sends|fetches)_network_bandwidth_for_server",
              "columns_cache_size|user_files_path",
              "keep_alive_timeout|shutdown_(timeout|wait_unfinished)"));
  private static final Pattern OF_DISK =
      Pattern.compile("(storage_configuration/disks/([^/]+))/(.+)");
  private static final Pattern OF_ENSEMBLE =
      Pattern.compile(
          "(zookeeper|auxiliary_zookeepers/[^/]+)/"
              + "(hosts|node/.*|secure|(trust|key)_store(_password)?|(session|operation)_timeout_ms)");

  /** SYSTEM RELOAD CONFIG. */
  static ConfigChange of(ServerConfig running, ServerConfig wanted) {
    return taking(running, wanted, key -> reloadable(key, running, wanted));
  }

  /** SYSTEM RELOAD USERS. */
  static ConfigChange ofUsers(ServerConfig running, ServerConfig wanted) {
    return taking(running, wanted, OF_USERS.asMatchPredicate());
  }

  private static ConfigChange taking(
      ServerConfig running, ServerConfig wanted, Predicate<String> taken) {
    SortedSet<String> keys = new TreeSet<>(running.values().keySet());
    keys.addAll(wanted.values().keySet());
    SortedMap<String, String> values = new TreeMap<>(running.values());
    List<String> applied = new ArrayList<>();
    List<String> left = new ArrayList<>();
    for (String key : keys) {
      String value = wanted.values().get(key);
      if (Objects.equals(value, values.get(key))) {
        continue;
      }
      if (taken.test(key)) {
        applied.add(key);
        values.compute(key, (same, before) -> value);
      } else {
        left.add(key);
      }
    }
    return new ConfigChange(new ServerConfig(values), List.copyOf(applied), List.copyOf(left));
  }

  private static boolean reloadable(String key, ServerConfig running, ServerConfig wanted) {
    Matcher disk = OF_DISK.matcher(key);
    if (disk.matches()) {
      // New keys may be meant for a new endpoint, which needs a restart.
      String name = disk.group(1);
      return disk.group(2).equals("default")
          || running.below(name).isEmpty()
          || (disk.group(3).matches("keep_free_space_bytes|" + EndpointSection.ACCESS_KEYS)
              && running.text(name + "/type").equals(wanted.text(name + "/type"))
              && running.text(name + "/endpoint").equals(wanted.text(name + "/endpoint"))
              && !wanted.below(name).isEmpty());
    }
    Matcher ensemble = OF_ENSEMBLE.matcher(key);
    if (ensemble.matches()) {
      String name = ensemble.group(1);
      return (name.equals("zookeeper") && !running.below("keeper_server").isEmpty())
          || (!running.below(name).isEmpty() && !wanted.below(name).isEmpty());
    }
    return RELOADABLE.matcher(key).matches();
  }
}
