package io.coppice.query.file;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.setting.ServerKeys;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * The response to one HTTP request, and the stream of its body. Every wait ends with the thread's
 * statement, or when the server has been silent for too long. Confined to one thread at a time.
 */
final class WebResponse extends BufferedParts {
  private static final long POLL_MILLIS = 50;

  /** One for the process, since a client cannot be closed. It follows no redirect. */
  private static final HttpClient CLIENT =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  final URI address;
  private final String name;
  private final Duration timeout;
  private final BlockingQueue<Event> events = new LinkedBlockingQueue<>();
  private final Deque<ByteBuffer> parts = new ArrayDeque<>();
  private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
  private final CompletableFuture<?> exchange;
  private HttpResponse.ResponseInfo head;
  private boolean ended;

  private sealed interface Event {}

  private record Head(HttpResponse.ResponseInfo info) implements Event {}

  private record Bytes(List<ByteBuffer> parts) implements Event {}

  /** The end of the body, with its failure or null. */
  private record End(Throwable failure) implements Event {}

  /**
   * @param rest the method and the headers
   */
  record Request(URI address, HttpRequest.Builder rest) {}

  private WebResponse(Request request, String name, Duration timeout) {
    this.address = request.address();
    this.name = name;
    this.timeout = timeout;
    HttpResponse.BodyHandler<Void> handler =
        info -> {
          events.add(new Head(info));
          return HttpResponse.BodySubscribers.fromSubscriber(new Body());
        };
    this.exchange =
        address.getHost() == null
            ? ConnectionExchange.send(request, timeout, handler)
            : CLIENT.sendAsync(request.rest().uri(address).build(), handler);
    var unused = exchange.whenComplete((response, failure) -> events.add(new End(failure)));
  }

  /**
   * Sends a request, and waits for the head of its response. The caller closes the result.
   *
   * @param timeout zero for none
   */
  static WebResponse to(Request request, String name, Duration timeout) {
    Cancellation.current().check();
    WebResponse response = new WebResponse(request, name, timeout);
    try {
      while (response.head == null && !response.ended) {
        response.receive();
      }
      return response;
    } catch (RuntimeException | Error e) {
      response.close();
      throw e;
    }
  }

  /** Queues what the client's threads deliver. The exchange itself reports the end. */
  private final class Body implements Flow.Subscriber<List<ByteBuffer>> {
    @Override
    public void onSubscribe(Flow.Subscription given) {
      given.request(4);
      subscription.complete(given);
    }

    @Override
    public void onNext(List<ByteBuffer> item) {
      events.add(new Bytes(item));
    }

    @Override
    public void onError(Throwable failure) {
      events.add(new End(failure));
    }

    @Override
    public void onComplete() {}
  }

  int status() {
    return head.statusCode();
  }

  Optional<String> header(String key) {
    return head.headers().firstValue(key);
  }

  private Event await() {
    for (long waitedMillis = 0; ; waitedMillis += POLL_MILLIS) {
      Cancellation.current().check();
      if (!timeout.isZero() && waitedMillis >= timeout.toMillis()) {
        throw EngineException.of(
            ErrorCode.SOCKET_TIMEOUT,
            "can't read %s: the server sent nothing for as long as %s allows, %d ms; try again, or raise that setting",
            name,
            ServerKeys.HTTP_RECEIVE_TIMEOUT,
            timeout.toMillis());
      }
      try {
        Event event = events.poll(POLL_MILLIS, TimeUnit.MILLISECONDS);
        if (event != null) {
          return event;
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new EngineException(
            ErrorCode.QUERY_WAS_CANCELLED,
            "the thread was interrupted while url() waited for the web server");
      }
    }
  }

  private void receive() {
    Event event = await();
    if (event instanceof Head first) {
      head = first.info();
    } else if (event instanceof Bytes bytes) {
      parts.addAll(bytes.parts());
      subscription.join().request(1);
    } else if (((End) event).failure() == null) {
      ended = true;
    } else {
      events.add(event); // a later read must not take it for the end
      Throwable failure = ((End) event).failure();
      Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
      throw EngineException.of(
          ErrorCode.NETWORK_ERROR,
          "can't read %s: %s; check the URL and that the web server is reachable, and try again",
          name,
          cause instanceof ConnectException ? "no connection" : cause);
    }
  }

  @Override
  ByteBuffer nextPart() {
    while (parts.isEmpty() && !ended) {
      receive();
    }
    return parts.poll();
  }

  @Override
  public void close() {
    if (!ended) {
      var unused = subscription.thenAccept(Flow.Subscription::cancel);
      exchange.cancel(true);
    }
  }
}
