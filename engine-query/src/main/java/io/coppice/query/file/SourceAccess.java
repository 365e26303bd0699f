package io.coppice.query.file;

import io.coppice.backup.store.S3Endpoint;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.UrlAuthority;
import io.coppice.engine.access.SourceLimits;
import io.coppice.language.setting.LimitKeys;
import io.coppice.query.context.Context;
import java.net.URI;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Optional;

/**
 * Decides which files, hosts and buckets a statement may reach. A program's own sessions reach all
 * that their user is granted. A server's clients also need its {@link SourceLimits}, and so do the
 * queries that its engine runs by itself, because a client may have written them. Immutable.
 */
final class SourceAccess {
  private final Context context;

  /** Empty if the statement may reach anything. */
  private final Optional<SourceLimits> limits;

  /** Refuses a function that the statement may not use at all. */
  SourceAccess(Context context, FileCall.Kind kind) {
    this.context = context;
    context.requireNotUnattended(kind == FileCall.Kind.FILE ? "files" : kind.function() + "()");
    context.access().require(kind.name());
    Optional<SourceLimits> ofServer = context.engine().access().sourceLimits();
    this.limits =
        context.client().isPresent()
            ? ofServer.or(() -> Optional.of(SourceLimits.NONE))
            : ofServer.filter(any -> !context.read().isOfSession());
    if (kind == FileCall.Kind.FILE && limits.isPresent() && userFiles().isEmpty()) {
      throw new EngineException(
          ErrorCode.DATABASE_ACCESS_DENIED,
          "clients may not access the server's files, since its configuration has no"
              + " user_files_path; send and receive rows in the request itself, or ask the"
              + " administrator to set user_files_path");
    }
    if (context.client().isPresent()
        && context.scope().within().isEmpty()
        && LimitKeys.READONLY.in(context.settings()) == 1) {
      throw EngineException.of(
          ErrorCode.READONLY,
          "%s() is not allowed with readonly = 1; use a session with readonly = 0 or 2",
          kind.function());
    }
  }

  /** The directory that the files must lie in; empty if they may lie anywhere. */
  Optional<Path> userFiles() {
    return limits.flatMap(SourceLimits::userFiles);
  }

  /** Refuses a host that the statement may not connect to. */
  void requireHost(URI address) {
    String host = UrlAuthority.of(address).orElseThrow().host();
    if (limits.filter(some -> !some.allowsHost(host, port(address))).isPresent()) {
      throw EngineException.of(
          ErrorCode.UNACCEPTABLE_URL,
          "clients of this server may not connect to %s:%d; list it in remote_url_allow_hosts in the server's configuration",
          host,
          port(address));
    }
  }

  static int port(URI address) {
    int port = UrlAuthority.of(address).orElseThrow().port();
    return port >= 0 ? port : address.getScheme().equalsIgnoreCase("https") ? 443 : 80;
  }

  /**
   * The configured endpoint that has all objects below a URL. Without one, the host must be
   * allowed.
   */
  Optional<S3Endpoint> requireBucket(URI server, String directory) {
    Optional<S3Endpoint> configured =
        limits
            .map(SourceLimits::buckets)
            .orElseGet(() -> context.engine().backups().config().destinations().endpoints())
            .stream()
            .filter(endpoint -> endpoint.covers(directory))
            .max(Comparator.comparingInt(endpoint -> endpoint.url().length()));
    if (configured.isEmpty()) {
      requireHost(server);
    }
    return configured;
  }
}
