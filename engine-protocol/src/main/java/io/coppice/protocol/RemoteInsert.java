package io.coppice.protocol;

import io.coppice.base.check.Check;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * An INSERT under way on a server. The rows count as inserted only when {@link #finish} returns;
 * closing it before cuts the connection. Errors are as for {@link NativeClient}. Confined to one
 * thread.
 */
public final class RemoteInsert implements AutoCloseable {
  private static final int COPY_BYTES = 1 << 16;

  private final RemoteResult replies;
  private final Connection connection;
  private final BlockChannel blocks;
  private final Schema header;

  RemoteInsert(RemoteResult replies, Connection connection) throws IOException {
    this.replies = replies;
    this.connection = connection;
    this.blocks = replies.blocks();
    this.header =
        replies
            .schema()
            .orElseThrow(() -> new ProtocolException("the server did not ask for rows to insert"));
  }

  /** The columns that the server expects, with their types. */
  public Schema header() {
    return header;
  }

  /** Sends a batch, which is borrowed. */
  public void write(VectorSchemaRoot batch) throws IOException {
    if (batch.getRowCount() > 0) {
      send(() -> blocks.write(ClientPacket.DATA.number(), "", batch));
    }
  }

  /**
   * Sends one block as it is: compressed frames that hold a {@link BlockFormat block} in the form
   * of the connection's revision. The statement must have asked for compression.
   *
   * @param frames the pieces of the block, in order; their positions stay
   */
  public void writeFrames(ByteBuffer... frames) throws IOException {
    Check.argument(blocks.compressed(), "frames for a statement without compression");
    send(
        () -> {
          blocks.begin(ClientPacket.DATA.number(), "");
          for (ByteBuffer piece : frames) {
            if (piece.hasArray()) {
              int offset = piece.arrayOffset() + piece.position();
              connection.output().write(piece.array(), offset, piece.remaining());
            } else {
              copy(piece.duplicate());
            }
          }
        });
  }

  /** Sends one more frame of the block that {@link #writeFrames} has begun. */
  public void continueFrames(ByteBuffer frame) throws IOException {
    send(() -> copy(frame.duplicate()));
  }

  private void copy(ByteBuffer from) throws IOException {
    byte[] step = new byte[Math.min(COPY_BYTES, from.remaining())];
    while (from.hasRemaining()) {
      int size = Math.min(step.length, from.remaining());
      from.get(step, 0, size);
      connection.output().write(step, 0, size);
    }
  }

  /** Ends the rows and returns when the server has confirmed them. */
  public void finish() throws IOException {
    send(
        () -> {
          blocks.writeHeader(ClientPacket.DATA.number(), "", BlockChannel.END);
          connection.flush();
        });
    replies.skipRest();
  }

  @FunctionalInterface
  private interface Writing {
    void write() throws IOException;
  }

  private void send(Writing packet) throws IOException {
    if (replies.poll()) {
      throw new ProtocolException("the server ended the INSERT before its last row was sent");
    }
    try {
      packet.write();
    } catch (IOException e) {
      try {
        replies.poll(); // a server that closed the connection may have said why
      } catch (IOException also) {
        e.addSuppressed(also);
      }
      throw e;
    }
  }

  @Override
  public void close() {
    // No Cancel packet: ClickHouse 18.16 takes it for the end of the rows, and commits them.
    replies.abandon();
    replies.close();
  }
}
