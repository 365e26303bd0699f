package io.coppice.query.file;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.Authenticator;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.Semaphore;

/**
 * One request to a host whose name has an underscore, which {@link HttpClient} refuses. A thread of
 * its own reads the older {@link HttpURLConnection}. Thread-safe.
 */
final class ConnectionExchange implements Flow.Subscription {
  private static final int PART_BYTES = 64 << 10;

  /** The passwords of the program around the engine are not sent. */
  private static final Authenticator NO_PASSWORDS = new Authenticator() {};

  private final CompletableFuture<Void> done = new CompletableFuture<>();
  private final Semaphore demand = new Semaphore(0);

  private record Head(int statusCode, HttpHeaders headers, HttpClient.Version version)
      implements HttpResponse.ResponseInfo {}

  private ConnectionExchange() {}

  /**
   * As {@link HttpClient#sendAsync}. The thread of a cancelled request ends with its present read.
   */
  static CompletableFuture<Void> send(
      WebResponse.Request request, Duration timeout, HttpResponse.BodyHandler<Void> handler) {
    ConnectionExchange exchange = new ConnectionExchange();
    // Only a built request shows its method and headers.
    HttpRequest rest = request.rest().uri(URI.create("http://unused.invalid")).build();
    Thread thread =
        new Thread(
            () -> {
              try {
                exchange.run(open(request.address(), rest, timeout), handler);
                exchange.done.complete(null);
              } catch (IOException | RuntimeException | Error e) {
                exchange.done.completeExceptionally(e);
              }
            },
            "coppice-url");
    thread.setDaemon(true);
    thread.start();
    return exchange.done;
  }

  private static HttpURLConnection open(URI address, HttpRequest rest, Duration timeout)
      throws IOException {
    HttpURLConnection connection = (HttpURLConnection) address.toURL().openConnection();
    int millis =
        2 * (int) Math.min(Integer.MAX_VALUE / 2, timeout.toMillis()); // the reader gives up first
    connection.setConnectTimeout(millis);
    connection.setReadTimeout(millis);
    connection.setInstanceFollowRedirects(false);
    connection.setUseCaches(false);
    connection.setAuthenticator(NO_PASSWORDS);
    connection.setRequestMethod(rest.method());
    connection.setRequestProperty("Accept", "*/*");
    rest.headers()
        .map()
        .forEach((name, values) -> connection.setRequestProperty(name, values.get(0)));
    return connection;
  }

  private void run(HttpURLConnection connection, HttpResponse.BodyHandler<Void> handler)
      throws IOException {
    try {
      int status = connection.getResponseCode();
      Map<String, List<String>> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
      connection
          .getHeaderFields()
          .forEach(
              (name, values) -> {
                if (name != null) {
                  headers.put(name, values);
                }
              });
      HttpResponse.BodySubscriber<Void> body =
          handler.apply(
              new Head(
                  status,
                  HttpHeaders.of(headers, (name, value) -> true),
                  HttpClient.Version.HTTP_1_1));
      body.onSubscribe(this);
      if (status / 100 == 2
          && connection.getRequestMethod().equals("GET")
          && copy(connection.getInputStream(), body) < connection.getContentLengthLong()) {
        throw new EOFException("the response is cut short");
      }
    } finally {
      connection.disconnect();
    }
  }

  private long copy(InputStream in, HttpResponse.BodySubscriber<Void> body) throws IOException {
    long sizeBytes = 0;
    for (demand.acquireUninterruptibly(); !done.isDone(); demand.acquireUninterruptibly()) {
      byte[] part = new byte[PART_BYTES];
      int count = in.read(part);
      if (count < 0) {
        break;
      }
      sizeBytes += count;
      body.onNext(List.of(ByteBuffer.wrap(part, 0, count)));
    }
    return sizeBytes;
  }

  @Override
  public void request(long count) {
    demand.release(Math.toIntExact(count));
  }

  @Override
  public void cancel() {
    done.cancel(false);
    demand.release();
  }
}
