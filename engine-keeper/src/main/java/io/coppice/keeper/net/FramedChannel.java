package io.coppice.keeper.net;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/**
 * A socket that carries packets with a four-byte length before each. Output is collected and
 * written once for each turn of the event loop. Confined to the event loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write closes the channel
abstract class FramedChannel extends ChannelInboundHandlerAdapter {
  private static final System.Logger LOG = System.getLogger(FramedChannel.class.getName());
  private static final int LINGER_SECONDS = 5;

  private Channel channel;
  private ByteBuf input = Unpooled.EMPTY_BUFFER;
  private ByteBuf output;
  private long unwrittenBytes;
  private boolean closing;

  /** Consumes what it can of the bytes that have arrived. */
  abstract void consume(ByteBuf bytes);

  abstract void opened();

  abstract void closed();

  /** Told how the buffered bytes change. */
  void buffered(long deltaBytes) {}

  final Channel channel() {
    return channel;
  }

  final boolean isClosing() {
    return closing;
  }

  final long unwrittenBytes() {
    return unwrittenBytes;
  }

  final long bufferedBytes() {
    return unwrittenBytes + input.capacity();
  }

  /** The next packet, or null if it is incomplete. The caller has checked its length. */
  static byte[] nextPacket(ByteBuf bytes) {
    int length = bytes.getInt(bytes.readerIndex());
    if (bytes.readableBytes() - 4 < length) {
      return null;
    }
    byte[] packet = new byte[length];
    bytes.skipBytes(4).readBytes(packet);
    return packet;
  }

  @Override
  public final void channelActive(ChannelHandlerContext context) {
    channel = context.channel();
    opened();
  }

  @Override
  public final void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf arrived = (ByteBuf) message;
    try {
      if (!closing) {
        int before = input.capacity();
        input =
            before == 0 ? Unpooled.buffer(arrived.readableBytes()) : input.discardSomeReadBytes();
        input.writeBytes(arrived);
        buffered((long) input.capacity() - before);
      }
    } finally {
      arrived.release();
    }
    consumeInput();
  }

  final void consumeInput() {
    if (!closing) {
      consume(input);
    }
    if (closing || !input.isReadable()) {
      int capacity = input.capacity();
      input = Unpooled.EMPTY_BUFFER;
      buffered(-capacity);
    }
  }

  final void sendPacket(byte[] bytes, int length) {
    if (!closing) {
      output(4 + length).writeInt(length).writeBytes(bytes, 0, length);
      buffered(4L + length);
    }
  }

  final void sendText(String text) {
    byte[] bytes = text.getBytes(UTF_8);
    output(bytes.length).writeBytes(bytes);
    buffered(bytes.length);
  }

  private ByteBuf output(int sizeBytes) {
    if (output == null) {
      output = channel.alloc().ioBuffer(Math.max(256, sizeBytes));
      channel.eventLoop().execute(this::flush);
    }
    unwrittenBytes += sizeBytes;
    return output;
  }

  private void flush() {
    if (output == null) {
      return;
    }
    ByteBuf bytes = output;
    int sizeBytes = bytes.readableBytes();
    output = null;
    channel
        .writeAndFlush(bytes)
        .addListener(
            written -> {
              unwrittenBytes -= sizeBytes;
              buffered(-sizeBytes);
              if (!written.isSuccess() || closing && unwrittenBytes == 0) {
                channel.close();
              } else {
                drained();
              }
            });
  }

  /** Some output has been written. */
  void drained() {}

  /** Closes when the output is written, or after a few seconds. */
  final void closeAfterOutput() {
    if (!closing) {
      closing = true;
      if (unwrittenBytes == 0) {
        channel.close();
      } else {
        channel.eventLoop().schedule(this::abort, LINGER_SECONDS, TimeUnit.SECONDS);
      }
    }
  }

  final void abort() {
    closing = true;
    channel.close();
  }

  @Override
  public final void channelInactive(ChannelHandlerContext context) {
    closing = true;
    consumeInput();
    closed();
  }

  @Override
  public final void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    boolean routine = cause instanceof IOException || cause.getCause() instanceof IOException;
    LOG.log(
        routine ? System.Logger.Level.DEBUG : System.Logger.Level.WARNING,
        "closing the connection with " + context.channel().remoteAddress() + ": " + cause);
    closing = true;
    context.close();
  }
}
