package io.coppice.engine;

import io.coppice.base.check.Check;
import io.coppice.base.duty.Scheduler;
import io.coppice.coordination.Ensemble;
import io.coppice.replicated.exchange.InProcessTransport;
import io.coppice.replicated.exchange.PartTransport;
import io.coppice.replicated.probe.Probe;
import io.coppice.replicated.replica.PartForms;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * What an engine needs for replicated tables. Immutable; each {@code with} method gives a changed
 * copy. Ensembles, transport and scheduler are borrowed: their owner closes them after the engine.
 *
 * <pre>{@code
 * EngineConfig.at(path).withReplication(ReplicationConfig.of(zookeeper).withMacro("replica", "r1"))
 * }</pre>
 *
 * @param ensembles by name; a path {@code name:/…} is in an auxiliary one
 * @param macros what {@code {name}} stands for in the path and the name of a replica
 * @param network how parts get from one replica to another
 * @param scheduler instead of threads of the engine
 * @param seed of the chance by which merges are chosen
 * @param probes told of rare paths of the protocol
 * @param compatibility the oldest ClickHouse release that must read the parts, such as 25.3; if
 *     empty, the replicas of each table decide
 */
public record ReplicationConfig(
    Map<String, Ensemble> ensembles,
    Map<String, String> macros,
    Network network,
    Optional<Scheduler> scheduler,
    long seed,
    Consumer<Probe> probes,
    String compatibility) {
  /** The name of the ensemble that a path is in unless it names another. */
  public static final String DEFAULT = "default";

  /**
   * How an engine is reached, and reaches others.
   *
   * @param receiveTimeout how long a replica may be silent while it sends a part
   */
  public record Network(PartTransport transport, String host, int port, Duration receiveTimeout) {}

  public ReplicationConfig {
    Check.argument(
        ensembles.containsKey(DEFAULT),
        "one of the ZooKeeper ensembles must be named default, found %s",
        ensembles.keySet());
    ensembles = Collections.unmodifiableMap(new TreeMap<>(ensembles));
    macros = Collections.unmodifiableMap(new TreeMap<>(macros));
    PartForms.ofRelease(compatibility);
  }

  /** A configuration that states no {@code compatibility}. */
  public ReplicationConfig(
      Map<String, Ensemble> ensembles,
      Map<String, String> macros,
      Network network,
      Optional<Scheduler> scheduler,
      long seed,
      Consumer<Probe> probes) {
    this(ensembles, macros, network, scheduler, seed, probes, "");
  }

  /** Replication through an ensemble, among the engines of this JVM. */
  public static ReplicationConfig of(Ensemble ensemble) {
    return new ReplicationConfig(
        Map.of(DEFAULT, ensemble),
        Map.of(),
        new Network(InProcessTransport.shared(), "localhost", 9009, Duration.ofSeconds(30)),
        Optional.empty(),
        0,
        probe -> {});
  }

  private static <T> Map<String, T> plus(Map<String, T> map, String name, T value) {
    Map<String, T> more = new TreeMap<>(map);
    more.put(name, value);
    return more;
  }

  /** One more ensemble. */
  public ReplicationConfig withAuxiliary(String name, Ensemble ensemble) {
    return new ReplicationConfig(
        plus(ensembles, name, ensemble), macros, network, scheduler, seed, probes, compatibility);
  }

  /** One more macro. */
  public ReplicationConfig withMacro(String name, String value) {
    return new ReplicationConfig(
        ensembles, plus(macros, name, value), network, scheduler, seed, probes, compatibility);
  }

  /** How it is reached, and reaches others. */
  public ReplicationConfig withNetwork(Network other) {
    return new ReplicationConfig(ensembles, macros, other, scheduler, seed, probes, compatibility);
  }

  /** What carries parts. */
  public ReplicationConfig withTransport(PartTransport other) {
    return withNetwork(new Network(other, network.host, network.port, network.receiveTimeout));
  }

  /** The host that other replicas are told. */
  public ReplicationConfig withHost(String other) {
    return withNetwork(new Network(network.transport, other, network.port, network.receiveTimeout));
  }

  /**
   * What runs the replicas' work; with one, merges are planned whatever the engine's threads are.
   */
  public ReplicationConfig withScheduler(Scheduler other) {
    return new ReplicationConfig(
        ensembles, macros, network, Optional.of(other), seed, probes, compatibility);
  }

  /** The seed of the chance by which merges are chosen. */
  public ReplicationConfig withSeed(long other) {
    return new ReplicationConfig(
        ensembles, macros, network, scheduler, other, probes, compatibility);
  }

  /** Who is told of rare paths, by the thread that takes them. */
  public ReplicationConfig withProbes(Consumer<Probe> other) {
    return new ReplicationConfig(ensembles, macros, network, scheduler, seed, other, compatibility);
  }

  /** The oldest ClickHouse release that must read the parts of replicated tables, such as 25.3. */
  public ReplicationConfig withCompatibility(String release) {
    return new ReplicationConfig(ensembles, macros, network, scheduler, seed, probes, release);
  }
}
