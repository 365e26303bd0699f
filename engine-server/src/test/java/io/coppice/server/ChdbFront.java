package io.coppice.server;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.coppice.fixtures.RandomSchemas;
import io.coppice.fixtures.peer.ChdbPeer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** As much of HTTP before 26.7, which has no port here, as clients need to ask it. */
final class ChdbFront implements AutoCloseable {
  private final ChdbPeer peer;
  private final Path rows;
  private final HttpServer http;

  ChdbFront(Path directory) throws IOException {
    peer = ChdbPeer.start();
    peer.script(RandomSchemas.sessionSettings());
    rows = directory.resolve("rows");
    http = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    http.createContext("/", this::answer);
    http.start();
  }

  URI address() {
    return URI.create("http://127.0.0.1:" + http.getAddress().getPort() + "/");
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      byte[] body = exchange.getRequestBody().readAllBytes();
      String sql = new String(body, StandardCharsets.UTF_8);
      Matcher inUrl =
          Pattern.compile("[?&]query=([^&]*)").matcher(exchange.getRequestURI().toString());
      if (inUrl.find()) {
        sql =
            URLDecoder.decode(inUrl.group(1), StandardCharsets.UTF_8)
                .replace(" FORMAT", " FROM INFILE '" + Files.write(rows, body) + "' FORMAT");
      }
      String format =
          Objects.toString(exchange.getRequestHeaders().getFirst("X-ClickHouse-Format"), "TSV");
      Matcher named =
          Pattern.compile("default_format=(\\w+)").matcher(exchange.getRequestURI().toString());
      ChdbPeer.Answer answer = peer.ask(sql, named.find() ? named.group(1) : format);
      byte[] bytes = answer.ok() ? answer.bytes() : answer.error().getBytes(StandardCharsets.UTF_8);
      exchange.getResponseHeaders().add("X-ClickHouse-Timezone", "UTC");
      exchange.getResponseHeaders().add("Connection", "close");
      if (!answer.ok()) {
        exchange
            .getResponseHeaders()
            .add("X-ClickHouse-Exception-Code", Integer.toString(answer.code()));
      }
      exchange.sendResponseHeaders(answer.ok() ? 200 : 500, 0);
      exchange.getResponseBody().write(bytes);
    }
  }

  @Override
  public void close() {
    http.stop(0);
    peer.close();
  }
}
