package io.coppice.server.http;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Check;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import io.coppice.parts.text.TextBuffer;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.MultiPart;
import org.eclipse.jetty.http.MultiPartConfig;
import org.eclipse.jetty.http.MultiPartFormData;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.Attributes;

/** A body of {@code multipart/form-data}. Stateless. */
final class Form {
  private static final int MAX_FIELD_BYTES = 1 << 20;
  private static final int MAX_BYTES = 64 << 20;
  private static final MultiPartConfig IN_MEMORY =
      new MultiPartConfig.Builder()
          .maxParts(1000)
          .maxSize(MAX_BYTES)
          .maxMemoryPartSize(MAX_BYTES)
          .build();

  private Form() {}

  /** Whether the body of a request is one. */
  static boolean sent(Request request) {
    String type = request.getHeaders().get(HttpHeader.CONTENT_TYPE);
    return type != null && type.toLowerCase(Locale.ROOT).startsWith("multipart/form-data");
  }

  /**
   * Reads the body, and returns its files by name.
   *
   * @param fields gets the fields; if they are too large, those that fit
   * @throws EngineException BAD_ARGUMENTS; MEMORY_LIMIT_EXCEEDED
   */
  static Map<String, byte[]> read(Request request, Map<String, String> fields) throws IOException {
    // Jetty's parser gets neither the request's content nor its attributes. After a bad form, it
    // would fail the former, and a failure kept in the latter closes the connection unannounced.
    TextBuffer body = new TextBuffer();
    InputStream in = Content.Source.asInputStream(request);
    byte[] piece = new byte[1 << 14];
    for (int size = in.read(piece); size >= 0 && body.size() <= MAX_BYTES; size = in.read(piece)) {
      body.put(piece, 0, size);
    }
    Map<String, byte[]> files = new LinkedHashMap<>();
    long fieldBytes = 0;
    boolean fieldsFit = true;
    try (MultiPartFormData.Parts parts =
        MultiPartFormData.getParts(
            Content.Source.from(ByteBuffer.wrap(body.array(), 0, body.size())),
            new Attributes.Mapped(),
            request.getHeaders().get(HttpHeader.CONTENT_TYPE),
            IN_MEMORY)) {
      for (MultiPart.Part part : parts) {
        byte[] content = Heap.bytes((int) part.getLength());
        Content.Source.asByteBuffer(part.getContentSource()).get(content);
        String name = Objects.toString(part.getName(), "");
        if (part.getFileName() == null) {
          if (fieldBytes + content.length > MAX_FIELD_BYTES) {
            fieldsFit = false; // a later one may name the session
            continue;
          }
          fieldBytes += content.length;
          fields.put(name, ByteText.of(content));
        } else {
          Check.argument(
              files.put(name.isEmpty() ? "_data" : name, content) == null,
              "it has the file %s twice",
              name);
        }
      }
      Check.argument(fieldsFit, "its fields exceed that limit");
    } catch (CompletionException | IllegalStateException | IllegalArgumentException e) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS,
          ("the request's multipart form is malformed or too large (at most %s bytes of"
                  + " fields, and %s bytes with its files): %s")
              .formatted(MAX_FIELD_BYTES, MAX_BYTES, e.getMessage()),
          e);
    }
    return files;
  }
}
