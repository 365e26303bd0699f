package io.coppice.server.http;

import io.coppice.base.codec.Zlib;
import io.coppice.language.setting.ServerKeys;
import io.coppice.parts.text.FileCompression;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.eclipse.jetty.server.Response;

/**
 * How the body of an answer is compressed, be it rows or an error.
 *
 * @param content the coding of HTTP that the client accepts, or NONE
 * @param frames if the body is in the frames of {@code compress=1}, the memory for those
 */
record AnswerEncoding(FileCompression content, Optional<BufferAllocator> frames) {
  static final AnswerEncoding NONE = new AnswerEncoding(FileCompression.NONE, Optional.empty());

  static AnswerEncoding of(RequestParameters asked, BufferAllocator allocator) {
    List<String> accepted =
        asked
            .header("Accept-Encoding")
            .filter(any -> asked.setting(ServerKeys.ENABLE_HTTP_COMPRESSION))
            .map(names -> List.of(names.split("\\s*,\\s*")))
            .orElse(List.of());
    return new AnswerEncoding(
        Stream.of(FileCompression.ZSTD, FileCompression.GZIP, FileCompression.DEFLATE)
            .filter(one -> accepted.contains(one.text()))
            .findFirst()
            .orElse(FileCompression.NONE),
        Optional.of(allocator).filter(any -> asked.flag("compress")));
  }

  /** Names the coding in the headers, and opens it. After a flush all bytes can be decoded. */
  OutputStream open(Response response, OutputStream body) throws IOException {
    if (content != FileCompression.NONE) {
      response.getHeaders().put("Content-Encoding", content.text());
    }
    OutputStream encoded =
        switch (content) {
          case GZIP -> Zlib.gzip(body, Zlib.USUAL_LEVEL, true);
          case DEFLATE -> Zlib.deflate(body, Zlib.USUAL_LEVEL, true);
          default -> content.open(body, 0);
        };
    return frames.isPresent() ? Bodies.framed(encoded, frames.get()) : encoded;
  }

  /** The whole body for a text. It stays plain if there is no memory to compress it. */
  ByteBuffer whole(Response response, String text) {
    byte[] plain = text.getBytes(StandardCharsets.UTF_8);
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    try (OutputStream out = open(response, body)) {
      out.write(plain);
    } catch (IOException | RuntimeException e) {
      response.getHeaders().remove("Content-Encoding");
      return ByteBuffer.wrap(plain);
    }
    return ByteBuffer.wrap(body.toByteArray());
  }
}
