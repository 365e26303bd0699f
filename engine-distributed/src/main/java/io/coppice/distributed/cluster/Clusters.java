package io.coppice.distributed.cluster;

import io.coppice.base.check.Check;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The clusters that an engine knows. Immutable.
 *
 * @param all in the order of their names, which are distinct
 */
public record Clusters(List<Cluster> all) {
  /** No cluster. */
  public static final Clusters NONE = new Clusters(List.of());

  public Clusters {
    all = all.stream().sorted(Comparator.comparing(Cluster::name)).toList();
    Check.argument(
        all.stream().map(Cluster::name).distinct().count() == all.size(),
        "two clusters have the same name");
  }

  /** These clusters. */
  public static Clusters of(Cluster... clusters) {
    return new Clusters(List.of(clusters));
  }

  /** The cluster with a name, if there is one. */
  public Optional<Cluster> find(String name) {
    return all.stream().filter(cluster -> cluster.name().equals(name)).findFirst();
  }

  /**
   * The cluster with a name.
   *
   * @throws EngineException CLUSTER_DOESNT_EXIST
   */
  public Cluster require(String name) {
    return find(name)
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.CLUSTER_DOESNT_EXIST,
                    "cluster %s is not configured; %s",
                    name,
                    all.isEmpty()
                        ? "add it to remote_servers, or to EngineConfig.withClusters"
                        : all.stream()
                            .map(Cluster::name)
                            .collect(Collectors.joining(", ", "the clusters are ", ""))));
  }
}
