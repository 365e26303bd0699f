package io.coppice.server;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Asks a server by HTTP. */
record Client(URI address) {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  /** A POST, or without a body a GET; the target's values are encoded here. */
  HttpResponse<byte[]> ask(String target, byte[] body, String... headers) {
    String encoded =
        Pattern.compile("=([^&]*)")
            .matcher(target)
            .replaceAll(value -> "=" + URLEncoder.encode(value.group(1), StandardCharsets.UTF_8));
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(address + encoded)).timeout(Duration.ofMinutes(5));
    if (body != null) {
      request.POST(HttpRequest.BodyPublishers.ofByteArray(body));
    }
    return HTTP.sendAsync(
            (headers.length > 0 ? request.headers(headers) : request).build(),
            HttpResponse.BodyHandlers.ofByteArray())
        .join();
  }

  /** The answer to a statement; an error is thrown with its code. */
  String sql(String statement, String... parameters) {
    return text(
        ask("?" + String.join("&", parameters), statement.getBytes(StandardCharsets.UTF_8)));
  }

  static String text(HttpResponse<byte[]> answer) {
    String text = new String(answer.body(), StandardCharsets.UTF_8);
    if (answer.statusCode() != 200) {
      long number = answer.headers().firstValueAsLong("X-ClickHouse-Exception-Code").orElse(0);
      throw new EngineException(
          Stream.of(ErrorCode.values())
              .filter(code -> code.number() == number)
              .findFirst()
              .orElse(ErrorCode.NETWORK_ERROR),
          answer.statusCode() + " " + text);
    }
    return text;
  }
}
