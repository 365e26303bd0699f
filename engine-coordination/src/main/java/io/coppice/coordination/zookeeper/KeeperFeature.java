package io.coppice.coordination.zookeeper;

import java.util.Collections;
import java.util.EnumSet;
import java.util.Set;

/**
 * What ClickHouse Keeper can do beyond ZooKeeper 3.4. Its node {@code /keeper/feature_flags} has a
 * bit for each, in this order, the highest bit of the first byte first. Not witnessed by a real
 * Keeper.
 */
public enum KeeperFeature {
  FILTERED_LIST,
  MULTI_READ,
  CHECK_NOT_EXISTS,
  CREATE_IF_NOT_EXISTS,
  REMOVE_RECURSIVE;

  static Set<KeeperFeature> of(byte[] flags) {
    Set<KeeperFeature> features = EnumSet.noneOf(KeeperFeature.class);
    for (KeeperFeature feature : values()) {
      if (flags.length > 0 && (flags[0] & 0x80 >> feature.ordinal()) != 0) {
        features.add(feature);
      }
    }
    return Collections.unmodifiableSet(features);
  }
}
