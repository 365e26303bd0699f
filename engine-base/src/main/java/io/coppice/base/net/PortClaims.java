package io.coppice.base.net;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * Loopback ports for servers that must know their port before they start, or that restart.
 *
 * <p>The ports lie below the range from which systems take the ports of outgoing connections and of
 * servers that ask for port 0. A UDP socket of the same number claims each one against other users
 * of this class, also in other JVMs, until this is closed. Thread-safe.
 */
public final class PortClaims implements AutoCloseable {
  private static final int FIRST = 20_000;
  private static final int COUNT = 12_000;

  /** A port is not given again soon, because clients may still try to reach its last server. */
  private static final AtomicInteger NEXT =
      new AtomicInteger((int) (ProcessHandle.current().pid() * 101 % COUNT));

  private final List<DatagramSocket> claims = new ArrayList<>();

  /** Claims a port on which nothing listens. */
  public synchronized int next() {
    for (int tried = 0; tried < COUNT; tried++) {
      int port = FIRST + Math.floorMod(NEXT.getAndIncrement(), COUNT);
      try {
        claim(port);
        return port;
      } catch (SocketException taken) {
        // It is in use, claimed by another JVM, or reserved by Windows.
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    throw EngineException.of(
        ErrorCode.NETWORK_ERROR,
        "no loopback port from %s to %s is free; stop the local servers that are no longer needed",
        FIRST,
        FIRST + COUNT - 1);
  }

  /** The claim comes first, so that the trial never takes a port from the server that owns it. */
  private void claim(int port) throws IOException {
    InetAddress loopback = InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
    DatagramSocket claim = new DatagramSocket(port, loopback);
    try {
      new ServerSocket(port, 1, loopback).close();
      claims.add(claim);
    } catch (IOException e) {
      claim.close();
      throw e;
    }
  }

  /** Claims that many ports. */
  public List<Integer> next(int count) {
    return IntStream.range(0, count).mapToObj(i -> next()).toList();
  }

  @Override
  public synchronized void close() {
    claims.forEach(DatagramSocket::close);
    claims.clear();
  }
}
