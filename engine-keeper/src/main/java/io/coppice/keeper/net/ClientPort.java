package io.coppice.keeper.net;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.coppice.keeper.session.Clients;
import io.coppice.keeper.session.Connection;
import io.coppice.keeper.session.Link;
import io.coppice.keeper.session.Monitoring;
import io.coppice.keeper.wire.PacketWriter;
import io.netty.buffer.ByteBuf;
import java.net.InetSocketAddress;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Set;

/** Connects client sockets to {@link Clients}, and limits their number and their buffers. */
final class ClientPort {
  private static final System.Logger LOG = System.getLogger(ClientPort.class.getName());
  private static final int CONGESTED_BYTES = 1 << 20;
  private static final int MAX_SKIPPED_BYTES = 1 << 30;
  private static final int HANDSHAKE_BYTES = 2048;

  private final NetworkConfig config;
  private final Clients clients;
  private final Monitoring monitoring;
  private final Set<ClientChannel> channels = new HashSet<>();
  private long bufferedBytes;
  private boolean full;

  ClientPort(NetworkConfig config, Clients clients, Monitoring monitoring) {
    this.config = config;
    this.clients = clients;
    this.monitoring = monitoring;
  }

  FramedChannel newChannel() {
    return new ClientChannel();
  }

  private void closeLargest() {
    channels.stream()
        .max(Comparator.comparingLong(FramedChannel::bufferedBytes))
        .filter(largest -> largest.channel().isOpen())
        .ifPresent(
            largest -> {
              LOG.log(
                  System.Logger.Level.WARNING,
                  "closing the connection with "
                      + largest.channel().remoteAddress()
                      + ", which buffers "
                      + largest.bufferedBytes()
                      + " bytes: all clients together may buffer "
                      + config.bufferBytes());
              largest.abort();
            });
  }

  private final class ClientChannel extends FramedChannel implements Link {
    private Connection connection;
    private boolean greeted;
    private boolean paused;
    private boolean loggedOversized;
    private OversizedRequest oversized;

    @Override
    void opened() {
      if (channels.size() >= config.mostConnections()) {
        if (!full) {
          LOG.log(
              System.Logger.Level.WARNING,
              "refusing connections: max_connections is " + config.mostConnections());
        }
        full = true;
        abort();
        return;
      }
      full = false;
      channels.add(this);
      String address =
          ((InetSocketAddress) channel().remoteAddress()).getAddress().getHostAddress();
      connection = clients.accept(this, address.split("%", 2)[0]);
    }

    @Override
    void closed() {
      if (channels.remove(this)) {
        connection.close();
      }
    }

    @Override
    void buffered(long deltaBytes) {
      bufferedBytes += deltaBytes;
      if (deltaBytes > 0 && bufferedBytes > config.bufferBytes()) {
        closeLargest();
      }
    }

    @Override
    void consume(ByteBuf bytes) {
      boolean progress = true;
      while (progress && !isClosing() && bytes.isReadable()) {
        if (!connection.isReady()) {
          paused = true;
          channel().config().setAutoRead(false);
          return;
        }
        progress = oversized != null ? skip(bytes) : bytes.readableBytes() >= 4 && packet(bytes);
      }
    }

    private boolean skip(ByteBuf bytes) {
      boolean progress = oversized.skip(bytes);
      if (oversized.isSkipped()) {
        oversized.refuse(connection);
        oversized = null;
      }
      return progress;
    }

    private boolean packet(ByteBuf bytes) {
      int length = bytes.getInt(bytes.readerIndex());
      if (!greeted && (length < 0 || length > HANDSHAKE_BYTES)) {
        String word = bytes.readCharSequence(4, UTF_8).toString();
        if (word.matches("[a-z]{4}")) {
          sendText(monitoring.answer(word));
        }
        connection.close();
      } else if (length < 0 || length > MAX_SKIPPED_BYTES) {
        connection.close();
      } else if (length <= config.requestBytes()) {
        byte[] packet = nextPacket(bytes);
        if (packet == null) {
          return false;
        }
        greeted = true;
        connection.receive(packet);
      } else if (bytes.readableBytes() < 12) {
        return false;
      } else {
        LOG.log(
            loggedOversized ? System.Logger.Level.DEBUG : System.Logger.Level.WARNING,
            "refusing a request of %s bytes from %s: max_request_size is %s"
                .formatted(length, connection.address(), config.requestBytes()));
        loggedOversized = true;
        oversized =
            new OversizedRequest(
                bytes.skipBytes(4).readInt(),
                bytes.readInt(),
                length - 8,
                length - config.requestBytes());
      }
      return true;
    }

    @Override
    public void send(PacketWriter packet) {
      sendPacket(packet.array(), packet.sizeBytes());
    }

    @Override
    public boolean isCongested() {
      return unwrittenBytes() > CONGESTED_BYTES;
    }

    @Override
    void drained() {
      resume();
    }

    @Override
    public void resume() {
      if (paused) {
        paused = false;
        channel()
            .eventLoop()
            .execute(
                () -> {
                  channel().config().setAutoRead(true);
                  consumeInput();
                });
      }
    }

    @Override
    public void close() {
      closeAfterOutput();
    }
  }
}
