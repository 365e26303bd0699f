package io.coppice.server.http;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.MultiPart;
import org.eclipse.jetty.http.MultiPartConfig;
import org.eclipse.jetty.http.MultiPartFormData;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.Attributes;

/** A body of {@code multipart/form-data}, whose fields count as those of the URL. Stateless. */
final class Form {
  private static final int MOST_BYTES = 1 << 20;
  private static final MultiPartConfig IN_MEMORY =
      new MultiPartConfig.Builder()
          .maxParts(1000)
          .maxSize(MOST_BYTES)
          .maxMemoryPartSize(MOST_BYTES)
          .build();

  private Form() {}

  /** Whether the body of a request is one. */
  static boolean sent(Request request) {
    String type = request.getHeaders().get(HttpHeader.CONTENT_TYPE);
    return type != null && type.toLowerCase(Locale.ROOT).startsWith("multipart/form-data");
  }

  /**
   * Reads the body.
   *
   * @throws EngineException NOT_IMPLEMENTED for a file, which is an external table to ClickHouse;
   *     BAD_ARGUMENTS
   */
  static Map<String, String> fields(Request request) throws IOException {
    // Jetty's parser gets neither the request's content nor its attributes. After a bad form, it
    // would fail the former, and a failure kept in the latter closes the connection unannounced.
    byte[] body = Content.Source.asInputStream(request).readNBytes(MOST_BYTES + 1);
    Map<String, String> fields = new LinkedHashMap<>();
    try (MultiPartFormData.Parts parts =
        MultiPartFormData.getParts(
            Content.Source.from(ByteBuffer.wrap(body)),
            new Attributes.Mapped(),
            request.getHeaders().get(HttpHeader.CONTENT_TYPE),
            IN_MEMORY)) {
      for (MultiPart.Part part : parts) {
        if (part.getFileName() != null) {
          throw EngineException.of(
              ErrorCode.NOT_IMPLEMENTED,
              "the form has the file %s, and external tables are not supported; send the rows of an INSERT as the whole body",
              part.getFileName());
        }
        fields.put(
            String.valueOf(part.getName()),
            ByteText.of(
                part.getContentAsString(StandardCharsets.ISO_8859_1)
                    .getBytes(StandardCharsets.ISO_8859_1)));
      }
    } catch (CompletionException | IllegalStateException | IllegalArgumentException e) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS,
          "expected a form with fields of at most %d bytes together: %s"
              .formatted(MOST_BYTES, e.getMessage()),
          e);
    }
    return fields;
  }
}
