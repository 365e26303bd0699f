package io.coppice.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** One bucket in memory on loopback, whose answers a test can replace. It checks no signature. */
final class FaultyS3 implements AutoCloseable {
  /** Answers a request in the store's place, or returns false. */
  interface Fault {
    boolean answer(Request request) throws IOException;
  }

  /** A request, and the ways to answer it. */
  record Request(HttpExchange exchange, String method, String key, Map<String, String> query) {
    /** The value of a header; empty if the request lacks it. */
    String header(String name) {
      return has(name) ? exchange.getRequestHeaders().getFirst(name) : "";
    }

    boolean has(String header) {
      return exchange.getRequestHeaders().containsKey(header);
    }

    boolean isCopy() {
      return has("x-amz-copy-source");
    }

    boolean reply(int status, String body) throws IOException {
      return reply(status, body.getBytes(UTF_8));
    }

    boolean reply(int status, byte[] body) throws IOException {
      exchange.getRequestBody().readAllBytes();
      exchange.getResponseHeaders().set("ETag", "tag");
      boolean empty = body.length == 0 || method.equals("HEAD");
      exchange.sendResponseHeaders(status, empty ? -1 : body.length);
      if (!empty) {
        exchange.getResponseBody().write(body);
      }
      return true;
    }

    boolean refuse(int status, String code) throws IOException {
      return reply(
          status, "<Error><Code>%s</Code><Message>%s</Message></Error>".formatted(code, code));
    }

    /** The body, without the framing that the SDK gives it over plain HTTP. */
    byte[] body() throws IOException {
      byte[] raw = exchange.getRequestBody().readAllBytes();
      if (!exchange.getRequestHeaders().containsKey("x-amz-decoded-content-length")) {
        return raw;
      }
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      for (int at = 0; raw[at] != '0'; ) {
        String head = new String(raw, at, Math.min(200, raw.length - at), UTF_8);
        int size = Integer.parseInt(head.substring(0, head.indexOf(';')), 16);
        at += head.indexOf('\n') + 1;
        out.write(raw, at, size);
        at += size + 2;
      }
      return out.toByteArray();
    }
  }

  private static final int PAGE = 3;

  static {
    System.setProperty("sun.net.httpserver.nodelay", "true"); // or each answer takes 40 ms
  }

  final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();
  final Map<String, NavigableMap<Integer, byte[]>> uploads = new ConcurrentHashMap<>();
  volatile Fault fault = request -> false;
  volatile boolean ignoresConditions;

  /** Whether a copy is taken for an upload without bytes. */
  volatile boolean ignoresCopies;

  private final CompletableFuture<Boolean> closed = new CompletableFuture<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpServer server;

  FaultyS3() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(threads);
    server.createContext("/bucket", this::handle);
    server.start();
  }

  String url(String path) {
    return "http://127.0.0.1:" + server.getAddress().getPort() + "/bucket/" + path;
  }

  String location(String path) {
    return "S3('%s', '%s', '%s')".formatted(url(path), S3Server.KEY, S3Server.SECRET);
  }

  /** Neither reads nor answers a request, until the store is closed. */
  boolean stall() {
    return closed.join();
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      Map<String, String> query = new HashMap<>();
      String text = exchange.getRequestURI().getRawQuery();
      for (String pair : text == null ? new String[0] : text.split("&", -1)) {
        String[] parts = pair.split("=", 2);
        query.put(parts[0], parts.length == 1 ? "" : URLDecoder.decode(parts[1], UTF_8));
      }
      String key = exchange.getRequestURI().getPath().replaceFirst("/bucket/?", "");
      Request request = new Request(exchange, exchange.getRequestMethod(), key, query);
      if (!fault.answer(request)) {
        answer(request);
      }
    }
  }

  private boolean answer(Request request) throws IOException {
    Map<String, String> query = request.query();
    if (query.containsKey("list-type")) {
      return list(request);
    } else if (query.containsKey("delete")) {
      Pattern.compile("<Key>(.*?)</Key>")
          .matcher(new String(request.body(), UTF_8))
          .results()
          .forEach(key -> objects.remove(key.group(1)));
      return request.reply(200, "<DeleteResult/>");
    } else if (request.isCopy() && !ignoresCopies) {
      String source = URLDecoder.decode(request.header("x-amz-copy-source"), UTF_8);
      return create(
          request,
          objects.get(source.replaceFirst("/?bucket/", "")),
          "<CopyObjectResult><ETag>tag</ETag></CopyObjectResult>");
    } else if (query.containsKey("uploads")) {
      String id = UUID.randomUUID().toString();
      uploads.put(id, new ConcurrentSkipListMap<>());
      return request.reply(200, "<R><UploadId>" + id + "</UploadId></R>");
    } else if (query.containsKey("partNumber")) {
      uploads
          .get(query.get("uploadId"))
          .put(Integer.valueOf(query.get("partNumber")), request.body());
      return request.reply(200, "");
    } else if (query.containsKey("uploadId")) {
      ByteArrayOutputStream whole = new ByteArrayOutputStream();
      uploads.remove(query.get("uploadId")).values().forEach(whole::writeBytes);
      return request.method().equals("DELETE")
          ? request.reply(204, "")
          : create(request, whole.toByteArray(), "<R><ETag>tag</ETag></R>");
    }
    byte[] object = objects.get(request.key());
    switch (request.method()) {
      case "PUT":
        return create(request, request.body(), "");
      case "DELETE":
        objects.remove(request.key());
        return request.reply(204, "");
      default:
        if (object != null && request.method().equals("HEAD")) {
          request.exchange().getResponseHeaders().set("Content-Length", "" + object.length);
        }
        return object == null ? request.refuse(404, "NoSuchKey") : read(request, object);
    }
  }

  private static boolean read(Request request, byte[] object) throws IOException {
    Matcher range = Pattern.compile("bytes=((\\d+)-(\\d+))").matcher(request.header("Range"));
    if (!range.matches()) {
      return request.reply(200, object);
    }
    request
        .exchange()
        .getResponseHeaders()
        .set("Content-Range", "bytes " + range.group(1) + "/" + object.length);
    return request.reply(
        206,
        Arrays.copyOfRange(
            object, Integer.parseInt(range.group(2)), Integer.parseInt(range.group(3)) + 1));
  }

  private boolean create(Request request, byte[] bytes, String reply) throws IOException {
    if (ignoresConditions || !request.has("If-None-Match")) {
      objects.put(request.key(), bytes);
      return request.reply(200, reply);
    }
    return objects.putIfAbsent(request.key(), bytes) == null
        ? request.reply(200, reply)
        : request.refuse(412, "PreconditionFailed");
  }

  private boolean list(Request request) throws IOException {
    List<String> keys =
        objects
            .tailMap(request.query().getOrDefault("continuation-token", ""), false)
            .keySet()
            .stream()
            .filter(key -> key.startsWith(request.query().get("prefix")))
            .toList();
    StringBuilder page = new StringBuilder("<ListBucketResult><Name>bucket</Name>");
    keys.stream()
        .limit(PAGE)
        .forEach(
            key ->
                page.append(
                    "<Contents><Key>"
                        + key
                        + "</Key><Size>1</Size><LastModified>2026-01-01T00:00:00Z</LastModified></Contents>"));
    if (keys.size() > PAGE) {
      page.append(truncated(keys.get(PAGE - 1)));
    }
    return request.reply(200, page + "</ListBucketResult>");
  }

  static String truncated(String token) {
    return "<IsTruncated>true</IsTruncated><NextContinuationToken>"
        + token
        + "</NextContinuationToken>";
  }

  @Override
  public void close() {
    closed.complete(true);
    server.stop(0);
    threads.shutdown();
  }
}
