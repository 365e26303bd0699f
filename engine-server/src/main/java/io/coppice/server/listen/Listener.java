package io.coppice.server.listen;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.protocol.ErrorPhrases;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.UnaryOperator;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.AbstractConnectionFactory;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.LocalConnector;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.SecureRequestCustomizer;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.server.handler.ErrorHandler;
import org.eclipse.jetty.server.handler.GracefulHandler;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.component.LifeCycle;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.eclipse.jetty.util.thread.QueuedThreadPool;

/** Open ports whose requests are answered by daemon threads, which may wait. Thread-safe. */
public final class Listener implements AutoCloseable {
  /** A statement may be in the URL. */
  private static final int HEADER_BYTES = 1 << 20;

  /** Those that accept, select, and answer what is refused or quick. */
  private static final int SPARE_THREADS = 16;

  private final Server server;
  private final QueuedThreadPool threads;
  private final NetworkConnectionLimit connections;
  private final GracefulHandler requests;
  private final List<ServerConnector> connectors = new ArrayList<>();
  private final Set<Thread> busy = ConcurrentHashMap.newKeySet();

  /**
   * Opens ports.
   *
   * @param name of its threads
   * @param idle how long a peer may neither send nor take a byte that is waited for
   * @throws EngineException NETWORK_ERROR when one can't be opened
   */
  public Listener(
      String name,
      List<Port> ports,
      int mostRequests,
      int mostConnections,
      Duration idle,
      Handler answering) {
    threads = new QueuedThreadPool(mostRequests + SPARE_THREADS, 2);
    threads.setName(name);
    threads.setDaemon(true);
    server = new Server(threads);
    for (Port port : ports) {
      HttpConfiguration http = new HttpConfiguration();
      http.setSendServerVersion(false);
      http.setInputBufferSize(1 << 16);
      http.setRequestHeaderSize(HEADER_BYTES);
      // Behind a balancer the Host is not the certificate's; to compare them is the client's
      // matter.
      http.addCustomizer(new SecureRequestCustomizer(false));
      SslContextFactory.Server tls = new SslContextFactory.Server();
      port.tls().ifPresent(tls::setSslContext);
      ServerConnector connector =
          new ServerConnector(
              server,
              1,
              1,
              AbstractConnectionFactory.getFactories(
                  port.tls().isPresent() ? tls : null, new HttpConnectionFactory(http)));
      connector.setHost(port.host());
      connector.setPort(port.number());
      connector.setIdleTimeout(idle.toMillis());
      connector.setAcceptQueueSize(mostConnections);
      server.addConnector(connector);
      connectors.add(connector);
    }
    connections = new NetworkConnectionLimit(mostConnections, server);
    server.addBean(connections);
    requests =
        new GracefulHandler(answering) {
          @Override
          public boolean handle(Request request, Response response, Callback callback)
              throws Exception {
            busy.add(Thread.currentThread());
            try {
              return super.handle(request, response, callback);
            } finally {
              busy.remove(Thread.currentThread());
            }
          }
        };
    server.setHandler(requests);
    server.setErrorHandler(Listener::refuse);
    try {
      server.start();
    } catch (Exception e) {
      close();
      throw new EngineException(
          ErrorCode.NETWORK_ERROR,
          "can't listen on "
              + ports
              + "; check that no other program uses the port, and that the address belongs to"
              + " this machine: "
              + e.getMessage(),
          e);
    }
  }

  /** Changes the limits that the constructor has set. Open connections stay. */
  public void limit(int mostRequests, int mostConnections, Duration idle) {
    threads.setMaxThreads(mostRequests + SPARE_THREADS);
    connections.setMaxNetworkConnectionCount(mostConnections);
    connectors.forEach(connector -> connector.setIdleTimeout(idle.toMillis()));
  }

  /** How many connections are open. */
  public int connectionCount() {
    return connectors.stream().mapToInt(one -> one.getConnectedEndPoints().size()).sum();
  }

  /** What Jetty refuses by itself is told as plain text too. */
  private static boolean refuse(Request request, Response response, Callback callback) {
    int status = response.getStatus();
    ErrorCode code =
        status == HttpStatus.SERVICE_UNAVAILABLE_503 ? ErrorCode.ABORTED : ErrorCode.BAD_ARGUMENTS;
    String why =
        code == ErrorCode.ABORTED
            ? "the server is stopping; ask another replica"
            : "the request is refused: "
                + Objects.toString(
                    request.getAttribute(ErrorHandler.ERROR_MESSAGE),
                    HttpStatus.getMessage(status));
    response
        .getHeaders()
        .put("Content-Type", "text/plain; charset=UTF-8")
        .put("X-ClickHouse-Exception-Code", code.number());
    Content.Sink.write(response, true, errorText(code, why), callback);
    return true;
  }

  /** An error as the body of an answer. */
  public static String errorText(ErrorCode code, String message) {
    return "Code: %s. DB::Exception: %s. (%s)\n"
        .formatted(code.number(), ErrorPhrases.opened(code, String.valueOf(message)), code);
  }

  /** Answers requests from this process, given as text, without a port. */
  public UnaryOperator<String> inProcess() {
    LocalConnector connector = new LocalConnector(server);
    server.addConnector(connector);
    LifeCycle.start(connector);
    server.manage(connector);
    return request -> {
      try {
        return connector.getResponse(request);
      } catch (Exception e) {
        throw new EngineException(
            ErrorCode.NETWORK_ERROR,
            "an HTTP request from the server's own process got no answer: " + e,
            e);
      }
    };
  }

  /** The number that one of the ports has got. */
  public int port(int index) {
    return connectors.get(index).getLocalPort();
  }

  /** Refuses new requests by status 503, and waits for those that run; false if some still do. */
  public boolean awaitAnswers(Duration limit) {
    try {
      requests.shutdown().get(limit.toMillis(), TimeUnit.MILLISECONDS);
      return true;
    } catch (ExecutionException | TimeoutException e) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /**
   * Cuts all connections, interrupts the threads that still answer, and waits some seconds for
   * their end.
   */
  @Override
  public void close() {
    try {
      for (ServerConnector connector : connectors) {
        for (EndPoint end : connector.getConnectedEndPoints()) {
          Resets.closeIfArmed(end);
        }
        connector.stop();
      }
      busy.forEach(Thread::interrupt);
      server.stop();
    } catch (Exception e) {
      throw new EngineException(
          ErrorCode.NETWORK_ERROR,
          "the server can't close its HTTP ports " + connectors + ": " + e,
          e);
    }
  }
}
