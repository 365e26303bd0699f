package io.coppice.keeper;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.coppice.keeper.wire.PacketReader;
import io.coppice.keeper.wire.PacketWriter;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;

/** A client on a plain socket, which sends whatever a test gives it. */
final class RawClient implements Closeable {
  /** An answer without its xid and zxid. */
  record Answer(int status, PacketReader body) {}

  final Socket socket;
  private final DataInputStream in;
  private int xid;

  RawClient(int port) throws IOException {
    socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(60_000);
    socket.setTcpNoDelay(true);
    in = new DataInputStream(socket.getInputStream());
  }

  static RawClient withSession(int port) throws IOException {
    RawClient client = new RawClient(port);
    client.send(Requests.handshake(0, 100_000, 0, new byte[16]));
    client.receive();
    return client;
  }

  static String word(int port, String word) throws IOException {
    try (RawClient client = new RawClient(port)) {
      client.socket.getOutputStream().write(word.getBytes(UTF_8));
      return new String(client.in.readAllBytes(), UTF_8);
    }
  }

  /** One figure of {@code mntr}. */
  static String figure(int port, String name) throws IOException {
    return word(port, "mntr")
        .lines()
        .filter(line -> line.startsWith(name + "\t"))
        .map(line -> line.split("\t")[1])
        .findFirst()
        .orElse("");
  }

  void send(byte[] packet) throws IOException {
    socket.getOutputStream().write(new PacketWriter().buffer(packet).toByteArray());
  }

  PacketReader receive() throws IOException {
    return new PacketReader(in.readNBytes(in.readInt()));
  }

  /** Sends a request and waits for its answer, passing over events. */
  Answer call(int opCode, PacketWriter body) throws IOException {
    send(Requests.packet(++xid, opCode, body));
    while (true) {
      PacketReader answer = receive();
      if (answer.int32() == xid) {
        answer.skip(8);
        return new Answer(answer.int32(), answer);
      }
    }
  }

  /** Reads until the server closes the connection, and returns how many bytes came. */
  long awaitClose() throws IOException {
    try {
      return in.transferTo(OutputStream.nullOutputStream());
    } catch (SocketException reset) {
      return 0;
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
