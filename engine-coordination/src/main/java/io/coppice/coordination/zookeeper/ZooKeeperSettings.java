package io.coppice.coordination.zookeeper;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Requests;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;

/**
 * How to reach a ZooKeeper or Keeper: what the element {@code zookeeper} of ClickHouse's
 * configuration says. Immutable; each {@code with} method gives a changed copy.
 *
 * @param hosts {@code host:port}, with commas between
 * @param root the node that all paths are below, which must exist; empty for none
 * @param sessionTimeout how long the servers keep a session that they hear nothing of
 * @param operationTimeout how long a call waits for its next answer before it ends the session
 * @param connectionTimeout how long a new session is waited for
 * @param identity {@code user:password} of the scheme digest; new nodes are for that user alone
 * @param requestLimitBytes the servers' {@code jute.maxbuffer}
 * @param multiRead whether many reads may go as one request, which ZooKeeper knows since 3.6
 */
public record ZooKeeperSettings(
    String hosts,
    String root,
    Duration sessionTimeout,
    Duration operationTimeout,
    Duration connectionTimeout,
    Optional<String> identity,
    Optional<Tls> tls,
    int requestLimitBytes,
    boolean multiRead) {
  private static final Pattern MEMBER = Pattern.compile("\\[?(.*?)]?(?::(\\d{1,5}))?");

  /** A file of keys or certificates; its name ends with .jks, .p12 or .pem. */
  public record Store(Path file, String password) {
    @Override
    public String toString() {
      return file.toString();
    }
  }

  /**
   * Encryption. A server's certificate must be for its host.
   *
   * @param trusted who vouches for servers; if absent, those whom the JVM trusts
   * @param own key and certificate, for servers that ask for one
   */
  public record Tls(Optional<Store> trusted, Optional<Store> own) {
    /**
     * Reads the stores, for connections other than sessions.
     *
     * @throws EngineException INVALID_CONFIG_PARAMETER if one cannot be used
     */
    public SSLContext context() {
      return TlsStores.context(this);
    }
  }

  /** Refuses nonsense with BAD_ARGUMENTS. */
  public ZooKeeperSettings {
    for (String host : hosts.split(",", -1)) {
      require(host.strip().matches("([\\w.-]+|\\[[\\w:.%]+])(:\\d{1,5})?"), "host:port", host);
    }
    root = root.endsWith("/") ? root.substring(0, root.length() - 1) : root;
    require(
        root.isEmpty() || root.length() > 1 && Requests.isPath(root), "a root such as /a/b", root);
    for (Duration timeout : List.of(sessionTimeout, operationTimeout, connectionTimeout)) {
      require(
          timeout.toDays() < 1 && timeout.toMillis() > 0,
          "a timeout between 1 ms and a day",
          timeout);
    }
    require(requestLimitBytes >= 4096, "a request limit of 4096 bytes or more", requestLimitBytes);
  }

  private static void require(boolean holds, String expected, Object found) {
    if (!holds) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "settings of ZooKeeper: expected %s, found '%s'",
          expected,
          found);
    }
  }

  /**
   * The defaults for {@code host:port,host:port[/root]}: sessions of 30 s, other timeouts of 10 s.
   */
  public static ZooKeeperSettings of(String connectString) {
    int slash = (connectString + "/").indexOf('/');
    return new ZooKeeperSettings(
        connectString.substring(0, slash),
        connectString.substring(slash),
        Duration.ofSeconds(30),
        Duration.ofSeconds(10),
        Duration.ofSeconds(10),
        Optional.empty(),
        Optional.empty(),
        0xfffff,
        true);
  }

  /** The node that all paths are below. */
  public ZooKeeperSettings withRoot(String other) {
    return new ZooKeeperSettings(
        hosts,
        other,
        sessionTimeout,
        operationTimeout,
        connectionTimeout,
        identity,
        tls,
        requestLimitBytes,
        multiRead);
  }

  /** How long the servers keep a silent session. */
  public ZooKeeperSettings withSessionTimeout(Duration other) {
    return new ZooKeeperSettings(
        hosts,
        root,
        other,
        operationTimeout,
        connectionTimeout,
        identity,
        tls,
        requestLimitBytes,
        multiRead);
  }

  /** How long an answer is waited for. */
  public ZooKeeperSettings withOperationTimeout(Duration other) {
    return new ZooKeeperSettings(
        hosts,
        root,
        sessionTimeout,
        other,
        connectionTimeout,
        identity,
        tls,
        requestLimitBytes,
        multiRead);
  }

  /** How long a new session is waited for. */
  public ZooKeeperSettings withConnectionTimeout(Duration other) {
    return new ZooKeeperSettings(
        hosts,
        root,
        sessionTimeout,
        operationTimeout,
        other,
        identity,
        tls,
        requestLimitBytes,
        multiRead);
  }

  /** Who we are: {@code user:password}. */
  public ZooKeeperSettings withIdentity(String other) {
    return new ZooKeeperSettings(
        hosts,
        root,
        sessionTimeout,
        operationTimeout,
        connectionTimeout,
        Optional.of(other),
        tls,
        requestLimitBytes,
        multiRead);
  }

  /** Encrypts the connection. */
  public ZooKeeperSettings withTls(Tls other) {
    return new ZooKeeperSettings(
        hosts,
        root,
        sessionTimeout,
        operationTimeout,
        connectionTimeout,
        identity,
        Optional.of(other),
        requestLimitBytes,
        multiRead);
  }

  /** The largest request that the servers take. */
  public ZooKeeperSettings withRequestLimitBytes(int other) {
    return new ZooKeeperSettings(
        hosts,
        root,
        sessionTimeout,
        operationTimeout,
        connectionTimeout,
        identity,
        tls,
        other,
        multiRead);
  }

  /** Whether many reads may go as one request; not before ZooKeeper 3.6. */
  public ZooKeeperSettings withMultiRead(boolean other) {
    return new ZooKeeperSettings(
        hosts,
        root,
        sessionTimeout,
        operationTimeout,
        connectionTimeout,
        identity,
        tls,
        requestLimitBytes,
        other);
  }

  /** The hosts with their ports, in their order; the names are not resolved. */
  public List<InetSocketAddress> members() {
    List<InetSocketAddress> members = new ArrayList<>();
    for (String member : hosts.split(",", -1)) {
      Matcher address = MEMBER.matcher(member.strip());
      require(address.matches(), "host:port", member);
      int port = address.group(2) == null ? 2181 : Integer.parseInt(address.group(2));
      require(port <= 65_535, "a port up to 65535", member);
      members.add(InetSocketAddress.createUnresolved(address.group(1), port));
    }
    return members;
  }

  /** Says where, and no secret. */
  @Override
  public String toString() {
    return hosts + root;
  }
}
