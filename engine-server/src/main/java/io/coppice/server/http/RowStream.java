package io.coppice.server.http;

import io.coppice.base.error.EngineException;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.text.BatchWriter;
import io.coppice.server.listen.Listener;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.eclipse.jetty.server.Response;

/**
 * The rows of an answer on their way through a format and a compression into its body. The
 * statement's thread writes them, and any thread may have them sent when they have waited.
 *
 * <p>An error after the first bytes were sent follows the rows, as ClickHouse sends it. The tag is
 * that of the header {@code X-ClickHouse-Exception-Tag}, so that no value can pass for an error:
 *
 * <pre>
 *   \r\n__exception__\r\nTAG\r\nMESSAGE\nBYTES_OF_THAT_LINE TAG\r\n__exception__\r\n
 * </pre>
 */
final class RowStream {
  /** Until the first rows are sent, an error can have its status, so those wait longer. */
  private static final long FIRST_WAIT_NANOS = Duration.ofMillis(500).toNanos();

  private static final long WAIT_NANOS = Duration.ofMillis(100).toNanos();
  private static final long NEVER = Long.MAX_VALUE;

  /** Clients look for the error in the last 16 KiB. */
  private static final int MAX_MESSAGE_CHARS = 4000;

  private static final int TAG_LETTERS = 16;

  private final Response response;
  private final HeldBody body;
  private final OutputStream out;
  private final LongSupplier elapsedNanos;
  private final ReentrantLock writing = new ReentrantLock();

  /** The time at which the rows that wait are to be sent. */
  private final AtomicLong dueNanos = new AtomicLong(NEVER);

  /** These are guarded by {@link #writing}, once the first rows are written. */
  private BatchWriter writer;

  private boolean ended;
  private boolean failed;
  private Exception unsent;

  RowStream(Response response, HeldBody body, AnswerEncoding encoding, LongSupplier elapsedNanos)
      throws IOException {
    this.response = response;
    this.body = body;
    this.elapsedNanos = elapsedNanos;
    this.out = encoding.open(response, body);
  }

  /** Gives an answer a tag for errors, before its first bytes are sent. */
  static void tag(Response response) {
    StringBuilder tag = new StringBuilder();
    ThreadLocalRandom.current().ints(TAG_LETTERS, 'a', 'z' + 1).forEach(tag::appendCodePoint);
    response.getHeaders().put("X-ClickHouse-Exception-Tag", tag.toString());
  }

  void open(BatchWriter.Opener format) throws IOException {
    writer =
        format.open(
            new OutputStream() {
              @Override
              public void write(int one) throws IOException {
                write(new byte[] {(byte) one}, 0, 1);
              }

              @Override
              public void write(byte[] bytes, int from, int count) throws IOException {
                if (!failed) {
                  out.write(bytes, from, count);
                }
              }
            });
  }

  void write(ColumnBatch batch) throws IOException {
    writing.lock();
    try {
      requireSent();
      writer.writeColumns(batch);
      if (body.streams()) {
        dueNanos.compareAndSet(
            NEVER,
            elapsedNanos.getAsLong() + (response.isCommitted() ? WAIT_NANOS : FIRST_WAIT_NANOS));
      }
    } finally {
      writing.unlock();
    }
  }

  /** Has the rows sent if they are due. Never waits, because a worker of the engine may call it. */
  void sendIfDue() {
    long due = dueNanos.get();
    if (due != NEVER && due <= elapsedNanos.getAsLong() && dueNanos.compareAndSet(due, NEVER)) {
      response.getRequest().getComponents().getExecutor().execute(this::sendWaiting);
    }
  }

  private void sendWaiting() {
    writing.lock();
    try {
      if (!ended && unsent == null) {
        send();
      }
    } catch (IOException | RuntimeException e) {
      unsent = e;
    } finally {
      writing.unlock();
    }
  }

  private void send() throws IOException {
    writer.flushRows();
    out.flush();
    body.sendHeld();
  }

  private void requireSent() throws IOException {
    if (unsent != null) {
      throw new IOException("can't send the answer to the client: " + unsent, unsent);
    }
  }

  /** From here on only the statement's thread touches the answer. */
  private void end() {
    writing.lock();
    try {
      ended = true;
    } finally {
      writing.unlock();
    }
  }

  /** Lets the format write what follows the rows. The body is left to be finished. */
  void finish(Consumer<BatchWriter> last) throws IOException {
    end();
    requireSent();
    last.accept(writer);
    BatchWriter closing = writer;
    writer = null;
    closing.close();
    out.close();
  }

  /** Ends with an error instead, which follows the rows if any were sent. Throws nothing. */
  void fail(EngineException error) {
    end();
    boolean sends = body.continues();
    try (out;
        BatchWriter open = writer) {
      try {
        if (sends && open != null) {
          send();
        }
      } finally {
        failed = true; // the end of the format would make the rows look complete
      }
      if (sends) {
        out.write(trailer(error));
      }
    } catch (IOException | RuntimeException e) {
      error.addSuppressed(e);
      return;
    }
    try {
      if (sends) {
        body.sendHeld();
        body.endChunk();
      }
    } catch (IOException e) {
      error.addSuppressed(e);
    }
  }

  private byte[] trailer(EngineException error) {
    String message = String.valueOf(error.getMessage());
    String text =
        Listener.errorText(
            error.code(), message.substring(0, Math.min(message.length(), MAX_MESSAGE_CHARS)));
    String tag = response.getHeaders().get("X-ClickHouse-Exception-Tag");
    return ("\r\n__exception__\r\n"
            + tag
            + "\r\n"
            + text
            + text.getBytes(StandardCharsets.UTF_8).length
            + " "
            + tag
            + "\r\n__exception__\r\n")
        .getBytes(StandardCharsets.UTF_8);
  }
}
