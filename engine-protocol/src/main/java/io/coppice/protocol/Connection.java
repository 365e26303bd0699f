package io.coppice.protocol;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Memory;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.compress.DirectBytes;
import io.coppice.parts.stream.Sink;
import io.coppice.parts.stream.Source;
import java.io.EOFException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.StandardSocketOptions;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.channels.CancelledKeyException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.apache.arrow.memory.BufferAllocator;

/**
 * One side of a TCP connection, with buffers in both directions. Every wait has a timeout and can
 * be ended: see {@link #whileWaiting}.
 *
 * <p>Used by one thread at a time, but for {@link #abort}. The owner closes it.
 */
public final class Connection implements AutoCloseable {
  private static final int BUFFER_BYTES = 1 << 16;

  /** Waits are counted in these, so no clock is needed. */
  private static final long SLICE_MILLIS = 50;

  private final SocketChannel channel;
  private final Selector selector;
  private final SelectionKey key;
  private final String peer;
  private final DirectBytes buffer;
  private final Input input = new Input();
  private final WireReader reader = WireReader.of(input);
  private final Output output = new Output();
  private Transport transport;
  private Timeouts timeouts;
  private Runnable whileWaiting = () -> Cancellation.current().check();
  private long receivedBytes;
  private long receiveLimit = Long.MAX_VALUE;
  private boolean closed;

  private Connection(
      SocketChannel channel, String peer, Timeouts timeouts, BufferAllocator allocator)
      throws IOException {
    this.channel = channel;
    this.peer = peer;
    this.timeouts = timeouts;
    this.transport = Transport.plain(channel);
    this.buffer = new DirectBytes(allocator);
    Selector opened = null;
    try {
      channel.configureBlocking(false);
      channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
      channel.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
      opened = Selector.open();
      key = channel.register(opened, 0);
      buffer.reserve(BUFFER_BYTES);
    } catch (IOException | RuntimeException e) {
      Closing.all(opened == null ? List.of(channel, output) : List.of(opened, channel, output));
      throw e;
    }
    selector = opened;
  }

  /** Takes over a socket that a server has accepted. */
  public static Connection accepted(
      SocketChannel channel, Optional<SSLContext> tls, Timeouts timeouts, BufferAllocator allocator)
      throws IOException {
    Connection connection = new Connection(channel, "the client", timeouts, allocator);
    try {
      if (tls.isPresent()) {
        SSLEngine engine = tls.get().createSSLEngine();
        engine.setUseClientMode(false);
        connection.transport = new TlsTransport(channel, engine);
      }
      return connection;
    } catch (IOException | RuntimeException e) {
      connection.close();
      throw e;
    }
  }

  /** Connects to a server. */
  public static Connection to(Endpoint server, Timeouts timeouts, BufferAllocator allocator)
      throws IOException {
    InetSocketAddress address = new InetSocketAddress(server.host(), server.port());
    if (address.isUnresolved()) {
      throw new UnknownHostException("unknown host " + server.host());
    }
    Connection connection =
        new Connection(SocketChannel.open(), server.toString(), timeouts, allocator);
    try {
      connection.channel.connect(address);
      while (!connection.channel.finishConnect()) {
        connection.await(SelectionKey.OP_CONNECT, timeouts.connect(), "accept the connection");
      }
      if (server.tls().isPresent()) {
        SSLEngine engine = server.tls().get().createSSLEngine(server.host(), server.port());
        engine.setUseClientMode(true);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        engine.setSSLParameters(parameters);
        connection.transport = new TlsTransport(connection.channel, engine);
      }
      return connection;
    } catch (IOException | RuntimeException e) {
      connection.close();
      throw e;
    }
  }

  /** Changes the timeouts. */
  public void timeouts(Timeouts others) {
    timeouts = others;
  }

  /**
   * Sets what is run every 50 ms of a wait; what it throws ends the wait. At first it checks the
   * thread's {@link Cancellation}.
   */
  public void whileWaiting(Runnable check) {
    whileWaiting = check;
  }

  /** Lets the peer send this many bytes from now on; more is refused by TOO_MANY_BYTES. */
  public void allowBytes(long mostBytes) {
    receivedBytes = 0;
    receiveLimit = mostBytes;
  }

  /** Reads the fields of packets. The end of the stream is an {@link EOFException}. */
  public WireReader reader() {
    return reader;
  }

  Source input() {
    return input;
  }

  Sink output() {
    return output;
  }

  /**
   * Whether a byte can be read at once. Never waits.
   *
   * @throws EOFException when the peer has closed the connection
   */
  public boolean hasInput() throws IOException {
    return input.buffered() || input.fill();
  }

  /** The next byte, which stays unread; -1 if it has not arrived. As {@link #hasInput}. */
  public int peek() throws IOException {
    return hasInput() ? input.first() : -1;
  }

  /**
   * Waits for the peer's next byte without the check of {@link #whileWaiting}, so that an idle
   * connection costs nothing; false if the time passes first.
   */
  public boolean awaitInput(Duration limit) throws IOException {
    while (!hasInput()) {
      if (!ready(SelectionKey.OP_READ, Math.max(1, limit.toMillis()))) {
        return false;
      }
    }
    return true;
  }

  /** Sends a small packet if that needs no wait; says whether it was sent. */
  public boolean offer(ByteWriter packet) throws IOException {
    boolean room = output.pending() == 0 && ready(SelectionKey.OP_WRITE, 0);
    if (room) {
      send(packet);
    }
    return room;
  }

  /** Appends a packet to what {@link #flush} will send. */
  public void write(ByteWriter packet) throws IOException {
    output.write(packet.array(), 0, packet.size());
  }

  /** Sends what was written. */
  public void flush() throws IOException {
    output.flush();
  }

  /** Writes a packet and sends it. */
  public void send(ByteWriter packet) throws IOException {
    write(packet);
    flush();
  }

  private void await(int operation, Duration limit, String action) throws IOException {
    for (long waited = SLICE_MILLIS; !ready(operation, SLICE_MILLIS); waited += SLICE_MILLIS) {
      whileWaiting.run();
      if (Duration.ofMillis(waited).compareTo(limit) >= 0) {
        throw new SocketTimeoutException(
            "%s did not %s within %s ms".formatted(peer, action, limit.toMillis()));
      }
    }
  }

  private boolean ready(int operation, long millis) throws IOException {
    try {
      key.interestOps(operation);
      if ((millis == 0 ? selector.selectNow(one -> {}) : selector.select(one -> {}, millis)) > 0) {
        return true;
      }
    } catch (CancelledKeyException e) {
      throw new IOException("the connection to " + peer + " was closed", e);
    }
    if (!channel.isOpen()) {
      throw new ClosedChannelException();
    }
    if (Thread.currentThread().isInterrupted()) {
      throw new InterruptedIOException("interrupted while waiting for " + peer);
    }
    return false;
  }

  private final class Input extends Source {
    boolean buffered() {
      return position < limit;
    }

    int first() {
      return Memory.getByte(position) & 0xff;
    }

    /** Moves the window to what has arrived, if anything has. */
    boolean fill() throws IOException {
      if (closed) {
        throw new ClosedChannelException();
      }
      int count = transport.read(buffer.viewOfCapacity());
      if (count < 0) {
        throw new EOFException(peer + " closed the connection");
      }
      position = buffer.address();
      limit = position + count;
      receivedBytes += count;
      if (receivedBytes > receiveLimit) {
        throw EngineException.of(
            ErrorCode.TOO_MANY_BYTES,
            "%s sent more than %s bytes, which is the limit for one login or request; send less at once",
            peer,
            receiveLimit);
      }
      return count > 0;
    }

    @Override
    protected boolean refill() throws IOException {
      while (!fill()) {
        await(
            SelectionKey.OP_READ | (transport.holdsOutput() ? SelectionKey.OP_WRITE : 0),
            timeouts.receive(),
            "send anything");
      }
      return true;
    }

    @Override
    public String place() {
      return "a packet from " + peer;
    }

    @Override
    public void close() {
      limit = position;
    }
  }

  private final class Output extends Sink {
    Output() {
      super(4 * BUFFER_BYTES);
    }

    @Override
    protected void drain(ByteBuffer bytes, long address, int size) throws IOException {
      ByteBuffer left = bytes.slice(0, size);
      transport.write(left);
      while (left.hasRemaining() || transport.holdsOutput()) {
        if (transport.needsInput()) {
          await(SelectionKey.OP_READ, timeouts.receive(), "finish the TLS handshake");
        } else {
          await(SelectionKey.OP_WRITE, timeouts.send(), "take any data");
        }
        transport.write(left);
      }
    }
  }

  /**
   * Ends the output and drops what the peer still sends, until it closes or is silent for a second.
   * Closing with unread bytes resets a connection, and the peer may then miss the last packet.
   */
  public void linger(int mostReads) {
    try {
      transport.shutdownOutput();
      for (int i = 0; i < mostReads; i++) {
        await(SelectionKey.OP_READ, Duration.ofSeconds(1), "close the connection");
        if (channel.read(buffer.viewOfCapacity()) < 0) {
          return;
        }
      }
    } catch (IOException | EngineException e) {
      // The peer has gone or is silent: there is nothing to wait for.
    }
  }

  /** Cuts the connection from any thread; its user fails with an {@link IOException}. */
  public void abort() {
    try {
      channel.close();
    } catch (IOException e) {
      // The socket is released all the same.
    }
    selector.wakeup();
  }

  /** Closes the socket and gives the buffers back. Never waits; twice is harmless. */
  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    input.close();
    try (buffer;
        output;
        channel;
        selector) {
      if (channel.isConnected()) {
        transport.shutdownOutput();
      }
    } catch (IOException e) {
      // The peer has gone first.
    }
  }
}
