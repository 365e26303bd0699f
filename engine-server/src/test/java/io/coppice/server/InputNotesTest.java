package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An HTTP client is told what reading its input skipped or guessed. */
class InputNotesTest {
  @TempDir Path directory;

  private List<String> notes(String insert, String rows) throws IOException {
    ServerConfig config =
        ServerConfig.read(Files.writeString(directory.resolve("config.yaml"), ""))
            .with("path", directory.resolve("data"))
            .with("http_port", 0);
    try (CoppiceServer server = new CoppiceServer(config)) {
      server
          .engine()
          .createTable("CREATE TABLE t (id UInt8, s String) ENGINE = MergeTree ORDER BY id");
      HttpResponse<byte[]> answer =
          new Client(server.addresses().get(0))
              .ask("?query=INSERT INTO t " + insert, rows.getBytes(StandardCharsets.UTF_8));
      assertThat(answer.statusCode()).isEqualTo(200);
      return answer.headers().allValues("X-Coppice-Note");
    }
  }

  @Test
  void cleanInputHasNoNote() throws IOException {
    assertThat(notes("FORMAT CSV", "1,a\n")).isEmpty();
  }

  @Test
  void skippedRowsAreCounted() throws IOException {
    assertThat(notes("FORMAT CSV&input_format_allow_errors_num=1", "1,a\nx,b\n3,c\n"))
        .singleElement()
        .asString()
        .contains("skipped 1 of 3 rows");
  }

  @Test
  void namesFromTheInputStayInsideOneHeader() throws IOException {
    assertThat(notes("FORMAT CSVWithNames", "id,s,\"ë\r\nX: " + "y".repeat(9000) + "\"\n1,a,b\n"))
        .singleElement()
        .asString()
        .contains("%C3%AB")
        .matches("[ -~]{1,420}");
  }
}
