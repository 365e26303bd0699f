package io.coppice.examples;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class VisitServiceTest {
  @TempDir Path directory;

  /** The status and the body of the answer. A request with a body is a POST. */
  private static String ask(VisitService service, String path, String body) {
    try {
      InetSocketAddress at = service.address();
      URI base =
          new URI("http", null, at.getAddress().getHostAddress(), at.getPort(), null, null, null);
      HttpURLConnection http =
          (HttpURLConnection) base.resolve(path).toURL().openConnection(Proxy.NO_PROXY);
      if (!body.isEmpty()) {
        http.setDoOutput(true);
        http.getOutputStream().write(body.getBytes(StandardCharsets.UTF_8));
      }
      int status = http.getResponseCode();
      try (InputStream in = status == 200 ? http.getInputStream() : http.getErrorStream()) {
        return status + " " + new String(in.readAllBytes(), StandardCharsets.UTF_8);
      }
    } catch (IOException | java.net.URISyntaxException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void recordedVisitsAreCountedAfterARestart() throws IOException {
    try (VisitService service = new VisitService(directory, 0)) {
      assertThat(Stream.of("/a", "/it's", "/it's").parallel().map(p -> ask(service, "/visits", p)))
          .containsOnly("200 recorded\n");
    }
    try (VisitService service = new VisitService(directory, 0)) {
      assertThat(ask(service, "/top", "")).matches("200 /it's\t2\t.*Z\n/a\t1\t.*Z\n");
      assertThat(ask(service, "/top?1", "")).hasLineCount(1);
      assertThat(ask(service, "/top?many", "")).startsWith("400 parameter count");
    }
  }
}
