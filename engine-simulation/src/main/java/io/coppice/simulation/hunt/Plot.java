package io.coppice.simulation.hunt;

import io.coppice.simulation.Weather;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * What a seed's story is about. Each has a few features only: so they meet often, and the ledger
 * can be strict about the rest.
 *
 * @param length 1 for some eight inserts, four other statements and two mishaps
 * @param pace the longest time between two statements of a client
 */
record Plot(
    int length,
    int replicas,
    int partitions,
    Duration pace,
    Weather weather,
    Theme theme,
    Set<Feature> features) {
  /** What takes rows out of the table. */
  enum Theme {
    NOTHING,
    DROPS,
    MOVES,
    REPLACES,
    REATTACH,
    DAMAGE
  }

  enum Feature {
    MUTATIONS(0.3),
    ALTERS(0.2),
    QUORUMS(0.3),
    TOKENS(0.4),
    CRASHES(0.6),
    CUTS(0.5),
    BAD_TRANSFERS(0.4),
    FULL_DISK(0.15),
    /** Who is away for a few entries is lost. */
    SHORT_LOG(0.35),
    /** A replica joins, and may be dropped again. */
    NEWCOMER(0.25),
    /** Replicas pin older formats, and are upgraded one by one. */
    UPGRADE(0.2),
    /** One replica has other settings for merges. */
    ODD_REPLICA(0.25),
    /** SYSTEM STOP and START. */
    STOPS(0.25),
    /** The second replica is a model of release 60fa973e. */
    EARLIER_RELEASE(0.1),
    /**
     * The first replica is a model of a ClickHouse server. Never drawn; see {@link #besideServer}.
     */
    SERVER(0),
    /** The tables have projections. Never drawn; see {@link #withProjections}. */
    PROJECTIONS(0),
    /** The replicas share their parts in a bucket. Never drawn; see {@link #shared}. */
    SHARED(0);

    private final double share;

    Feature(double share) {
      this.share = share;
    }
  }

  /** A harsh one is three times as long, and has twice the features. */
  static Plot draw(RandomGenerator random, boolean harsh) {
    Set<Feature> features = EnumSet.allOf(Feature.class);
    features.removeIf(
        feature -> feature.share == 0 || random.nextDouble() >= (harsh ? 2 : 1) * feature.share);
    Weather weather =
        new Weather(
            pick(random, List.of(0.02, 0.05, 0.1, 0.3)),
            pick(random, List.of(0.0, 0.1, 0.5)),
            pick(random, List.of(0.0, 0.003, 0.01, 0.04)),
            pick(random, List.of(0.0, 0.5)));
    return new Plot(
        harsh ? 3 : 1,
        pick(random, List.of(1, 2, 2, 2, 2, 2, 3, 3, 3, 3, 4, 5)),
        random.nextInt(1, 3),
        Duration.ofMillis(pick(random, List.of(2, 50, 1000, 3000))),
        weather,
        pick(random, List.of(Theme.values())),
        features);
  }

  static <T> T pick(RandomGenerator random, List<T> among) {
    return among.get(random.nextInt(among.size()));
  }

  /** The same beside a server. */
  Plot besideServer() {
    return with(Feature.SERVER);
  }

  /** The same with projections. */
  Plot withProjections() {
    return with(Feature.PROJECTIONS);
  }

  /** The same with shared replicas. */
  Plot shared() {
    return with(Feature.SHARED);
  }

  /** The same with a feature that is too new for the formats of 18.16. */
  private Plot with(Feature modern) {
    Set<Feature> more = EnumSet.of(modern);
    features.stream().filter(feature -> feature != Feature.UPGRADE).forEach(more::add);
    return new Plot(length, Math.max(2, replicas), partitions, pace, weather, theme, more);
  }

  boolean has(Feature feature) {
    return features.contains(feature);
  }

  /** Rows are inserted into t; u gets partitions of it. */
  List<String> tables() {
    return theme == Theme.MOVES || theme == Theme.REPLACES ? List.of("t", "u") : List.of("t");
  }
}
