package io.coppice.junit;

import io.coppice.base.check.Check;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What a {@link CoppiceExtension} starts.
 *
 * @param replicated whether there is a keeper
 * @param config keys of the servers' configuration, which replace the extension's own
 * @param scripts run on the first server after the start
 */
record Setup(
    int shards,
    int replicas,
    boolean replicated,
    String clusterName,
    Map<String, String> config,
    List<String> scripts,
    Optional<Instant> time) {
  private static final int MAX_SERVERS = 64;

  Setup {
    Check.argument(
        shards > 0 && replicas > 0 && (long) shards * replicas <= MAX_SERVERS,
        "%d shards of %d replicas; expected from 1 to %d servers",
        shards,
        replicas,
        MAX_SERVERS);
    Check.argument(
        clusterName.matches("[\\w.-]+"), "'%s' is not a valid name for a cluster", clusterName);
    config = Map.copyOf(config);
    scripts = List.copyOf(scripts);
  }

  static Setup of(int shards, int replicas, boolean replicated) {
    return new Setup(
        shards, replicas, replicated, "default", Map.of(), List.of(), Optional.empty());
  }

  Setup withClusterName(String name) {
    Check.argument(replicated, "a single server has no cluster; use cluster(1, 1)");
    return new Setup(shards, replicas, replicated, name, config, scripts, time);
  }

  Setup withConfig(String key, String value) {
    Check.argument(
        !key.matches("path|listen_host|(http|tcp|interserver_http)_port"),
        "the extension chooses %s itself",
        key);
    Map<String, String> more = new HashMap<>(config);
    more.put(key, value);
    return new Setup(shards, replicas, replicated, clusterName, more, scripts, time);
  }

  Setup withScript(String script) {
    List<String> more = Stream.concat(scripts.stream(), Stream.of(script)).toList();
    return new Setup(shards, replicas, replicated, clusterName, config, more, time);
  }

  Setup withTime(Instant start) {
    return new Setup(
        shards, replicas, replicated, clusterName, config, scripts, Optional.of(start));
  }
}
