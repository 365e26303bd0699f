package io.coppice.distributed.send;

import io.coppice.distributed.link.BlockClaims;
import io.coppice.distributed.link.BlockIds;
import io.coppice.language.setting.InsertKeys;
import io.coppice.language.setting.SettingKey.Trait;
import io.coppice.language.setting.SettingType;
import io.coppice.parts.table.RegisteredSetting;
import io.coppice.parts.table.SettingsRegistry;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Which settings of an INSERT travel with its rows: those that can change what the shard stores.
 * The others are dropped, so that they do not split batches. Stateless.
 */
public final class RemoteSettings {
  /** The user's id of a block. */
  public static final String TOKEN = "insert_deduplication_token";

  /** 0 if equal rows are to be inserted again. */
  public static final String DEDUPLICATE = "insert_deduplicate";

  /** The newer form of {@link #DEDUPLICATE}, which ClickHouse sets for the rows of a query. */
  public static final String DEDUPLICATE_MODE = "deduplicate_insert";

  /** The groups of other settings that may matter to a ClickHouse shard, or to its views. */
  private static final Set<String> GROUPS =
      Set.of("bytes", "feature", "limit", "permits", "projections", "result", "sync", "views");

  private RemoteSettings() {}

  /** Whether a setting travels. One that is unknown here may matter to a newer shard. */
  public static boolean travels(String name) {
    RegisteredSetting known = SettingsRegistry.ofQueries().get(name);
    return known == null || isHonoured(name) || GROUPS.contains(known.group());
  }

  private static boolean isHonoured(String name) {
    return SettingsRegistry.has(name, Trait.SENT_WITH_ROWS)
        || SettingsRegistry.has(name, Trait.CHANGES_VALUES);
  }

  /** Whether settings let a shard drop rows that it has taken before. */
  public static boolean deduplicate(Map<String, String> settings) {
    return SettingType.flag(settings.getOrDefault(DEDUPLICATE, "1")).orElse(true)
        && !settings.getOrDefault(DEDUPLICATE_MODE, "").equalsIgnoreCase("disable");
  }

  /** The settings that travel, without the ids of blocks. */
  static Map<String, String> shared(Map<String, String> stored) {
    Map<String, String> shared = new TreeMap<>();
    stored.forEach(
        (name, value) -> {
          if (travels(name)
              && !name.equals(TOKEN)
              && !name.equals(BlockClaims.SETTING)
              && !name.equals(BlockIds.SETTING)
              && !name.equals(InsertKeys.COPPICE_BLOCK_IDENTITIES.name())) {
            shared.put(name, value);
          }
        });
    return shared;
  }

  /** Without those that a Coppice shard would ignore or refuse. */
  static Map<String, String> forCoppice(Map<String, String> shared) {
    Map<String, String> honoured = new LinkedHashMap<>(shared);
    honoured.keySet().removeIf(name -> !isHonoured(name));
    return honoured;
  }
}
