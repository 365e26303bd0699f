package io.coppice.s3;

import java.io.EOFException;
import java.io.IOException;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.SdkHttpResponse;

/**
 * An HTTP exchange that fails when its reply ends in the middle of the headers. The HTTP client
 * takes such a reply for a success without a body, which the SDK reads as an empty listing.
 */
record WholeReply(SdkHttpRequest request, ExecutableHttpRequest exchange)
    implements ExecutableHttpRequest {
  private static final int OK = 200;

  @Override
  public HttpExecuteResponse call() throws IOException {
    HttpExecuteResponse reply = exchange.call();
    SdkHttpResponse head = reply.httpResponse();
    if (head.statusCode() != OK || has(head, "Transfer-Encoding")) {
      return reply;
    }
    boolean whole =
        switch (request.method()) {
          case HEAD -> has(head, "Content-Length");
          // A copy has its tag in the body.
          case PUT -> has(head, "ETag") || (has(head, "Content-Length") && !sendsPart());
          case DELETE -> true;
          default -> has(head, "Content-Length") || endsWithConnection(head);
        };
    if (!whole) {
      reply.responseBody().ifPresent(AbortableInputStream::abort);
      throw new EOFException("the reply ended in its headers");
    }
    return reply;
  }

  private static boolean endsWithConnection(SdkHttpResponse head) {
    return head.firstMatchingHeader("Connection").filter("close"::equalsIgnoreCase).isPresent();
  }

  private boolean sendsPart() {
    return request.rawQueryParameters().containsKey("partNumber")
        && request.firstMatchingHeader("x-amz-copy-source").isEmpty();
  }

  private static boolean has(SdkHttpResponse head, String header) {
    return head.firstMatchingHeader(header).isPresent();
  }

  @Override
  public void abort() {
    exchange.abort();
  }
}
