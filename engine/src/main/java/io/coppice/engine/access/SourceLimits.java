package io.coppice.engine.access;

import io.coppice.backup.store.S3Endpoint;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The files, hosts and buckets that the clients of a server may name in {@code file}, {@code url}
 * and {@code s3}. Immutable.
 *
 * @param userFiles the only directory of {@code file}
 * @param hosts for {@code url} and {@code s3}, with or without a port
 * @param buckets further prefixes for {@code s3}, whose keys it may use
 */
public record SourceLimits(
    Optional<Path> userFiles, List<Pattern> hosts, List<S3Endpoint> buckets) {
  /** Nothing is allowed. */
  public static final SourceLimits NONE = new SourceLimits(Optional.empty(), List.of(), List.of());

  public SourceLimits {
    userFiles = userFiles.map(path -> path.toAbsolutePath().normalize());
    hosts = List.copyOf(hosts);
    buckets = List.copyOf(buckets);
  }

  public boolean allowsHost(String host, int port) {
    return hosts.stream()
        .anyMatch(one -> one.matcher(host).matches() || one.matcher(host + ":" + port).matches());
  }
}
