package io.coppice.engine;

import io.coppice.base.check.Check;
import io.coppice.base.duty.Scheduler;
import io.coppice.distributed.cluster.Clusters;
import io.coppice.distributed.link.ShardConnector;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/**
 * What an engine needs for Distributed tables. Immutable; each {@code with} method gives a changed
 * copy. {@link EngineConfig#withClusters} is the short way.
 *
 * @param macros what {@code {name}} stands for in the name of a cluster, beside the macros of
 *     replication
 * @param tls for secure replicas; the JVM's default if empty
 * @param connectTimeout for connecting to a replica and logging in
 * @param receiveTimeout how long a replica may be silent during an insert
 * @param connector instead of the native protocol; borrowed
 * @param scheduler instead of threads of the engine; borrowed
 */
public record DistributionConfig(
    Clusters clusters,
    Map<String, String> macros,
    Optional<SSLContext> tls,
    Duration connectTimeout,
    Duration receiveTimeout,
    Optional<ShardConnector> connector,
    Optional<Scheduler> scheduler) {
  /** No cluster. */
  public static final DistributionConfig NONE = of(Clusters.NONE);

  public DistributionConfig {
    Check.argument(
        connectTimeout.toMillis() > 0 && receiveTimeout.toMillis() > 0,
        "connectTimeout is %s and receiveTimeout is %s, expected at least 1 ms for each",
        connectTimeout,
        receiveTimeout);
    macros = Map.copyOf(macros);
  }

  /** These clusters, with 5 seconds to connect and 300 to answer. */
  public static DistributionConfig of(Clusters clusters) {
    return new DistributionConfig(
        clusters,
        Map.of(),
        Optional.empty(),
        Duration.ofSeconds(5),
        Duration.ofSeconds(300),
        Optional.empty(),
        Optional.empty());
  }

  /** The same with other clusters. */
  public DistributionConfig withClusters(Clusters other) {
    return new DistributionConfig(
        other, macros, tls, connectTimeout, receiveTimeout, connector, scheduler);
  }

  /** The same with other macros. */
  public DistributionConfig withMacros(Map<String, String> other) {
    return new DistributionConfig(
        clusters, other, tls, connectTimeout, receiveTimeout, connector, scheduler);
  }

  /** The same with the certificates to trust. */
  public DistributionConfig withTls(SSLContext other) {
    return new DistributionConfig(
        clusters, macros, Optional.of(other), connectTimeout, receiveTimeout, connector, scheduler);
  }

  /** The same with other timeouts. */
  public DistributionConfig withTimeouts(Duration connect, Duration receive) {
    return new DistributionConfig(clusters, macros, tls, connect, receive, connector, scheduler);
  }

  /** The same with another way to reach the replicas that are not local. */
  public DistributionConfig withConnector(ShardConnector other) {
    return new DistributionConfig(
        clusters, macros, tls, connectTimeout, receiveTimeout, Optional.of(other), scheduler);
  }

  /** The same with a scheduler that runs the senders. */
  public DistributionConfig withScheduler(Scheduler other) {
    return new DistributionConfig(
        clusters, macros, tls, connectTimeout, receiveTimeout, connector, Optional.of(other));
  }
}
