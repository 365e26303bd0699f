package io.coppice.server.exchange;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.exchange.PartSource;
import io.coppice.replicated.exchange.PartStream;
import io.coppice.replicated.exchange.PartTransport;
import io.coppice.replicated.znode.ReplicaAddress;
import io.coppice.server.listen.Listener;
import io.coppice.server.listen.Port;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.hc.client5.http.DnsResolver;
import org.apache.hc.client5.http.SystemDefaultDnsResolver;
import org.apache.hc.client5.http.classic.methods.HttpGet;
import org.apache.hc.client5.http.config.RequestConfig;
import org.apache.hc.client5.http.impl.DefaultRequestRetryStrategy;
import org.apache.hc.client5.http.impl.classic.CloseableHttpClient;
import org.apache.hc.client5.http.impl.classic.HttpClients;
import org.apache.hc.client5.http.impl.io.ManagedHttpClientConnectionFactory;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManagerBuilder;
import org.apache.hc.client5.http.ssl.DefaultClientTlsStrategy;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.http.HttpResponse;
import org.apache.hc.core5.http.HttpStatus;
import org.apache.hc.core5.http.MessageConstraintException;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.io.CloseMode;
import org.apache.hc.core5.util.TimeValue;
import org.apache.hc.core5.util.Timeout;

/**
 * Serves and fetches parts as ClickHouse's interserver port does, so that replicas may be in other
 * processes, and be ClickHouse servers. The protocol has no way to go on in the middle of a part: a
 * transfer that is cut begins anew.
 *
 * <pre>{@code
 * try (HttpTransport http = HttpTransport.listen(ExchangeSettings.at("0.0.0.0", 9009), TimeSource.system())) {
 *   config.withNetwork(new ReplicationConfig.Network(http, "host1", http.port(), Duration.ofSeconds(30)))
 * }
 * }</pre>
 *
 * <p>Thread-safe. Its owner closes it after the engines that use it.
 */
public final class HttpTransport implements PartTransport, AutoCloseable {
  private static final int MAX_THREADS = 64;
  private static final int MAX_CONNECTIONS = 1024;
  private static final int MAX_ERROR_BYTES = 2000;
  private static final int MAX_HEADERS = 100;
  private static final int MAX_HEADER_BYTES = 1 << 14;
  private static final Duration IDLE = Duration.ofSeconds(60);

  /** Less than the three seconds for which ClickHouse is usually told to keep a connection. */
  private static final TimeValue KEEP_ALIVE = TimeValue.ofSeconds(2);

  private static final Pattern VERSION =
      Pattern.compile(PartRequests.VERSION_COOKIE + "\"?([0-9]{1,9})");

  private static final Pattern BRACKETS = Pattern.compile("^\\[|]$");

  private volatile ExchangeSettings settings;
  private final Throttle sends;
  private final Throttle fetches;
  private final PartRequests requests;
  private final Listener listener;

  /** Not HttpURLConnection, whose reads no other thread can end. */
  private final CloseableHttpClient client;

  /** Tests resolve names themselves. */
  HttpTransport(ExchangeSettings settings, TimeSource time, DnsResolver names) {
    this.settings = settings;
    fetches = new Throttle(time, settings.fetchBytesPerSecond());
    sends = new Throttle(time, settings.sendBytesPerSecond());
    requests = new PartRequests(shown -> this.settings.admits(shown), sends);
    listener =
        new Listener(
            "coppice-interserver",
            List.of(
                new Port(
                    settings.address().getHostString(),
                    settings.address().getPort(),
                    settings.tls())),
            MAX_THREADS,
            MAX_CONNECTIONS,
            IDLE,
            requests);
    client = client(settings, names);
  }

  @SuppressWarnings("deprecation") // evictExpiredConnections would keep idle sockets for a minute
  private static CloseableHttpClient client(ExchangeSettings settings, DnsResolver names) {
    PoolingHttpClientConnectionManagerBuilder connections =
        PoolingHttpClientConnectionManagerBuilder.create()
            .setDnsResolver(names)
            .setMaxConnTotal(MAX_CONNECTIONS)
            .setMaxConnPerRoute(MAX_CONNECTIONS)
            .setConnectionFactory(
                ManagedHttpClientConnectionFactory.builder()
                    .http1Config(
                        Http1Config.custom()
                            .setMaxHeaderCount(MAX_HEADERS)
                            .setMaxLineLength(MAX_HEADER_BYTES)
                            .build())
                    .build());
    settings
        .tls()
        .ifPresent(tls -> connections.setTlsSocketStrategy(new DefaultClientTlsStrategy(tls)));
    return HttpClients.custom()
        .setConnectionManager(connections.build())
        .setRequestRetryStrategy(new OnceMoreIfHungUp())
        .setKeepAliveStrategy((response, context) -> KEEP_ALIVE)
        .evictIdleConnections(KEEP_ALIVE)
        .disableRedirectHandling()
        .disableContentCompression()
        .disableCookieManagement()
        .disableAuthCaching()
        .disableConnectionState()
        .build();
  }

  /** A peer may have closed a connection that was kept. All else is tried again by the queue. */
  private static final class OnceMoreIfHungUp extends DefaultRequestRetryStrategy {
    OnceMoreIfHungUp() {
      super(1, TimeValue.ZERO_MILLISECONDS);
    }

    @Override
    protected boolean isRetriable(Exception e) {
      return !(e instanceof InterruptedIOException
          || e instanceof ConnectException
          || e instanceof MessageConstraintException);
    }

    @Override
    protected boolean isRecoverable(HttpResponse response) {
      return false;
    }
  }

  /**
   * Opens the port.
   *
   * @param time by which bandwidths are kept
   * @throws EngineException NETWORK_ERROR when it can't be
   */
  public static HttpTransport listen(ExchangeSettings settings, TimeSource time) {
    return new HttpTransport(settings, time, SystemDefaultDnsResolver.INSTANCE);
  }

  /** Takes the credentials and bandwidths of other settings, which must have the same port. */
  public void apply(ExchangeSettings other) {
    settings = other;
    sends.limit(other.sendBytesPerSecond());
    fetches.limit(other.fetchBytesPerSecond());
  }

  /** The port that it listens on. */
  public int port() {
    return listener.port(0);
  }

  @Override
  public String scheme() {
    return settings.tls().isPresent() ? "https" : "http";
  }

  @Override
  public Runnable serve(ReplicaAddress address, String replicaPath, PartSource source) {
    return requests.serve(replicaPath, source);
  }

  @Override
  public PartStream fetch(
      ReplicaAddress address, String replicaPath, PartName part, Duration receiveTimeout) {
    return fetch(address, replicaPath, part, receiveTimeout, new CompletableFuture<>());
  }

  @Override
  public PartStream fetch(
      ReplicaAddress address,
      String replicaPath,
      PartName part,
      Duration receiveTimeout,
      CompletionStage<Void> cancelled) {
    Answer answer =
        new Answer("fetching part " + part + " from " + address.host() + ":" + address.port());
    if (!address.scheme().equals(scheme())) {
      throw EngineException.of(
          ErrorCode.NETWORK_ERROR,
          "%s: that replica uses %s, but this server uses %s; configure the interserver"
              + " port alike on both",
          answer.what,
          address.scheme(),
          scheme());
    }
    String query =
        "?endpoint="
            + URLEncoder.encode(PartRequests.ENDPOINT + replicaPath, StandardCharsets.UTF_8)
                .replace("+", "%20")
            + "&part="
            + part
            + "&client_protocol_version="
            + PartWire.VERSION
            + "&compress=false";
    try {
      int version =
          answer.open(
              // Not java.net.URI, which refuses an underscore in a host.
              new HttpHost(
                  scheme(), BRACKETS.matcher(address.host()).replaceAll(""), address.port()),
              "/" + query,
              receiveTimeout,
              cancelled);
      return new PartWire.Reading(answer, version);
    } catch (IOException | RuntimeException e) {
      answer.close();
      throw answer.failed(e);
    }
  }

  @SuppressWarnings("deprecation") // the other way has one connect timeout for all requests
  private static RequestConfig within(Duration timeout) {
    Timeout limit =
        Timeout.ofMilliseconds(Math.max(1, Math.min(timeout.toMillis(), Integer.MAX_VALUE)));
    return RequestConfig.custom()
        .setConnectTimeout(limit)
        .setResponseTimeout(limit)
        .setAuthenticationEnabled(false)
        .setProtocolUpgradeEnabled(false)
        .build();
  }

  /** The answer to one request. Its faults are never IOExceptions, which are those of the disk. */
  private final class Answer implements PartWire.Bytes {
    private final String what;
    private volatile boolean wanted = true;
    private HttpGet request;
    private InputStream body;

    Answer(String what) {
      this.what = what;
    }

    /** Asks, and tells the version of the body. */
    int open(HttpHost host, String path, Duration timeout, CompletionStage<Void> cancelled)
        throws IOException {
      ClassicHttpResponse response;
      Iterator<String> authorizations = settings.authorizations().iterator();
      do {
        close();
        HttpGet asking = new HttpGet(path);
        request = asking;
        asking.setConfig(within(timeout));
        String authorization = authorizations.next();
        if (!authorization.isEmpty()) {
          asking.setHeader("Authorization", authorization);
        }
        cancelled.thenRun(
            () -> {
              wanted = false;
              asking.cancel();
            });
        response = client.executeOpen(host, asking, null);
      } while (response.getCode() == HttpStatus.SC_UNAUTHORIZED && authorizations.hasNext());
      body =
          new BufferedInputStream(
              response.getEntity() == null
                  ? InputStream.nullInputStream()
                  : response.getEntity().getContent());
      if (response.getCode() != HttpStatus.SC_OK) {
        throw refusal(response.getCode());
      }
      body.mark(1);
      if (body.read() < 0) {
        throw EngineException.of(
            ErrorCode.NO_SUCH_DATA_PART,
            "the other replica's answer is empty, which in ClickHouse 18.16 means that it"
                + " has no such part; another replica may have the part");
      }
      body.reset();
      Matcher version = VERSION.matcher(String.valueOf(List.of(response.getHeaders("Set-Cookie"))));
      return version.find() ? Integer.parseInt(version.group(1)) : 0;
    }

    private EngineException refusal(int status) throws IOException {
      String text = new String(body.readNBytes(MAX_ERROR_BYTES), StandardCharsets.UTF_8).strip();
      ErrorCode code =
          Stream.of(ErrorCode.NO_SUCH_DATA_PART, ErrorCode.ABORTED, ErrorCode.CORRUPTED_DATA)
              .filter(known -> text.startsWith("Code: " + known.number()))
              .findFirst()
              .orElse(ErrorCode.NETWORK_ERROR);
      return EngineException.of(code, "the replica answered with HTTP status %s: %s", status, text);
    }

    EngineException failed(Exception why) {
      if (!wanted) {
        return new EngineException(ErrorCode.ABORTED, what + ": cancelled", why);
      }
      return why instanceof EngineException known
          ? known.within(what)
          : new EngineException(
              why instanceof SocketTimeoutException
                  ? ErrorCode.SOCKET_TIMEOUT
                  : ErrorCode.NETWORK_ERROR,
              what + ": " + why,
              why);
    }

    @Override
    public void read(byte[] target, int sizeBytes) {
      fetches.pass(sizeBytes, () -> wanted);
      try {
        if (body.readNBytes(target, 0, sizeBytes) < sizeBytes) {
          throw new EOFException("the answer ends in the middle of the part");
        }
      } catch (IOException e) {
        throw failed(e);
      }
    }

    /** An answer that is read to its end leaves its connection to the next fetch. */
    @Override
    public void ended() {
      try {
        if (request != null && body.read() < 0) {
          body.close();
          request = null;
        }
      } catch (IOException e) {
        throw failed(e);
      }
    }

    @Override
    public void close() {
      if (request != null) {
        request.cancel(); // closing the body would read it to its end
      }
    }
  }

  /** Closes the port, and cuts transfers that are under way. */
  @Override
  public void close() {
    client.close(CloseMode.IMMEDIATE);
    listener.close();
  }

  /** How many connections are open. */
  public int connectionCount() {
    return listener.connectionCount();
  }
}
