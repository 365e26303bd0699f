package io.coppice.server.exchange;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.exchange.PartSender;
import io.coppice.replicated.exchange.PartSource;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.Fields;

/** Answers {@code /?endpoint=DataPartsExchange:<replica's path>&part=<name>}. Thread-safe. */
final class PartRequests extends Handler.Abstract {
  /** Before the path of a replica. */
  static final String ENDPOINT = "DataPartsExchange:";

  static final String VERSION_COOKIE = "server_protocol_version=";
  private static final int BUFFER_BYTES = 1 << 16;
  private static final Pattern NUMBER = Pattern.compile("[0-9]{1,9}");

  private final Map<String, Served> endpoints = new ConcurrentHashMap<>();
  private final Predicate<String> admits;
  private final Throttle throttle;

  /** One time of a replica's being served. */
  private record Served(PartSource source, AtomicBoolean ended) {}

  PartRequests(Predicate<String> admits, Throttle throttle) {
    this.admits = admits;
    this.throttle = throttle;
  }

  /** Serves a replica until what is returned is run. */
  Runnable serve(String replicaPath, PartSource source) {
    Served served = new Served(source, new AtomicBoolean());
    endpoints.put(ENDPOINT + replicaPath, served);
    return () -> {
      served.ended().set(true);
      endpoints.remove(ENDPOINT + replicaPath, served);
    };
  }

  @Override
  public boolean handle(Request request, Response response, Callback callback) {
    if (!admits.test(Objects.toString(request.getHeaders().get(HttpHeader.AUTHORIZATION), ""))) {
      response.setStatus(HttpStatus.UNAUTHORIZED_401);
      response.getHeaders().put(HttpHeader.WWW_AUTHENTICATE, "Basic realm=\"interserver\"");
      Content.Sink.write(response, true, "wrong or no interserver_http_credentials\n", callback);
      return true;
    }
    try {
      send(Request.extractQueryParameters(request), response);
      callback.succeeded();
    } catch (EngineException | IOException e) {
      if (e instanceof EngineException known && !response.isCommitted()) {
        response.setStatus(HttpStatus.INTERNAL_SERVER_ERROR_500);
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, "text/plain; charset=UTF-8");
        Content.Sink.write(
            response,
            true,
            "Code: %s. DB::Exception: %s\n".formatted(known.code().number(), e.getMessage()),
            callback);
      } else {
        callback.failed(e); // the connection is cut, so that nobody takes half a part for one
      }
    }
    return true;
  }

  private void send(Fields asked, Response response) throws IOException {
    String endpoint = Objects.toString(asked.getValue("endpoint"), "");
    String wanted = Objects.toString(asked.getValue("client_protocol_version"), "0");
    if ("true".equals(asked.getValue("compress")) || !NUMBER.matcher(wanted).matches()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "a request for a part must have compress=false, and a number as"
              + " client_protocol_version; this port is only for replicas that fetch parts, so"
              + " send queries to http_port");
    }
    Served served =
        Optional.ofNullable(endpoints.get(endpoint))
            // A server may put the name of its ZooKeeper before the path.
            .orElseGet(
                () ->
                    endpoints.get(
                        endpoint.replaceFirst("^" + ENDPOINT + "[^/]+:/", ENDPOINT + "/")));
    if (served == null) {
      throw EngineException.of(
          ErrorCode.NO_SUCH_INTERSERVER_IO_ENDPOINT,
          "there is no endpoint '%s' here: this server does not serve that replica, whose"
              + " table may be detached, dropped or still starting; check system.replicas on the"
              + " server that was asked for the part",
          endpoint);
    }
    int version = Math.min(PartWire.VERSION, Integer.parseInt(wanted));
    try (PartSender part =
        PartSender.open(
            served.source(), PartName.parse(Objects.toString(asked.getValue("part"), "")))) {
      if (version > 0) {
        response.getHeaders().add(HttpHeader.SET_COOKIE, VERSION_COOKIE + version);
      }
      IntConsumer passing =
          bytes -> {
            throttle.pass(bytes, () -> !served.ended().get());
            if (served.ended().get()) {
              throw EngineException.of(
                  ErrorCode.ABORTED,
                  "the replica with the endpoint %s stopped while it sent the part; the"
                      + " part must be fetched again, from another replica or when this one is"
                      + " back",
                  endpoint);
            }
          };
      long sizeBytes = part.totalBytes().orElseThrow();
      if (sizeBytes < BUFFER_BYTES) { // one packet with the headers, and no chunks
        ByteArrayOutputStream whole = new ByteArrayOutputStream((int) sizeBytes + 1024);
        PartWire.write(part, version, whole, passing);
        Content.Sink.write(response, true, ByteBuffer.wrap(whole.toByteArray()));
        return;
      }
      OutputStream out =
          new BufferedOutputStream(Content.Sink.asOutputStream(response), BUFFER_BYTES);
      PartWire.write(part, version, out, passing);
      out.close(); // only when all is there
    }
  }
}
