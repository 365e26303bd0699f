package io.coppice.server;

import io.coppice.keeper.Keeper;
import io.coppice.keeper.KeeperSettings;
import java.nio.file.Path;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Reads the configuration's {@code keeper_server}. Stateless. */
final class KeeperSection {
  private static final String KEY = "keeper_server";
  private static final String RAFT = "raft_configuration/";

  private KeeperSection() {}

  /**
   * The keeper's settings; empty without the section. ClickHouse's nested keys are accepted too.
   */
  static Optional<KeeperSettings> read(ServerConfig config) {
    if (config.below(KEY).isEmpty()) {
      return Optional.empty();
    }
    SortedMap<String, String> values = new TreeMap<>();
    config
        .text("path")
        .ifPresent(path -> values.put("path", Path.of(path, "coordination").toString()));
    config.text("listen_host").ifPresent(host -> values.put("listen_host", host));
    config
        .below(KEY)
        .forEach(
            (key, value) -> {
              if (!key.startsWith(RAFT + "server/")) {
                values.put(
                    key.replaceFirst("^(coordination_settings|raft_configuration)/", ""), value);
              }
            });
    String servers = KEY + "/" + RAFT + "server";
    if (!config.below(servers).isEmpty()) {
      values.put(
          "peers",
          config.items(servers).stream()
              .map(item -> peer(config, item))
              .collect(Collectors.joining(",")));
    }
    return Optional.of(new KeeperSettings(values));
  }

  /** The configuration with the server's own keeper as its ZooKeeper, unless it names hosts. */
  static ServerConfig withOwnKeeper(ServerConfig config, Keeper keeper) {
    return config.text("zookeeper/hosts").isPresent() || !config.below("zookeeper/node").isEmpty()
        ? config
        : config.with("zookeeper/hosts", keeper.clientSettings().hosts());
  }

  private static String peer(ServerConfig config, String item) {
    String host =
        config
            .text(item + "/hostname")
            .orElseThrow(() -> config.wrong(item + "/hostname", "the member's host"));
    return config.number(item + "/id", 0, 1, Integer.MAX_VALUE)
        + "="
        + (host.contains(":") ? "[" + host + "]" : host)
        + ":"
        + config.number(item + "/port", 0, 1, 65_535);
  }
}
