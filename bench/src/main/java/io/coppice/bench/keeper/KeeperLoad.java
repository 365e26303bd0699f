package io.coppice.bench.keeper;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.IntFunction;

/**
 * A minimal ZooKeeper client for {@link Keepers}. ZooKeeper's own would take as much of the
 * processor as the servers. Confined to one thread.
 */
public final class KeeperLoad implements Closeable {
  static final int CREATE = 1;
  static final int GET_DATA = 4;
  static final int SET_DATA = 5;
  static final int MULTI = 14;

  private final Socket socket;
  private final DataInputStream in;
  private final DataOutputStream out;
  private final byte[] answer = new byte[1 << 20];
  private int xid;

  KeeperLoad(int port) throws IOException {
    socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(60_000);
    in = new DataInputStream(new BufferedInputStream(socket.getInputStream(), 1 << 16));
    out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream(), 1 << 16));
    out.write(
        ByteBuffer.allocate(48)
            .putInt(44)
            .putInt(0)
            .putLong(0)
            .putInt(40_000)
            .putLong(0)
            .putInt(16)
            .array());
    out.flush();
    in.readFully(answer, 0, in.readInt());
  }

  public static String word(int port, String word) {
    try (Socket asking = new Socket(InetAddress.getLoopbackAddress(), port)) {
      asking.setSoTimeout(5000);
      asking.getOutputStream().write(word.getBytes(UTF_8));
      return new String(asking.getInputStream().readAllBytes(), UTF_8);
    } catch (IOException e) {
      return e.toString();
    }
  }

  private static ByteBuffer body(String path, int moreBytes) {
    byte[] name = path.getBytes(UTF_8);
    return ByteBuffer.allocate(4 + name.length + moreBytes).putInt(name.length).put(name);
  }

  static byte[] create(String path, byte[] data) {
    return body(path, data.length + 35)
        .putInt(data.length)
        .put(data)
        .putInt(1)
        .putInt(31)
        .putInt(5)
        .put("world".getBytes(UTF_8))
        .putInt(6)
        .put("anyone".getBytes(UTF_8))
        .putInt(0)
        .array();
  }

  static byte[] set(String path, byte[] data) {
    return body(path, data.length + 8).putInt(data.length).put(data).putInt(-1).array();
  }

  static byte[] get(String path) {
    return body(path, 1).array();
  }

  static byte[] createAll(List<byte[]> creates) {
    ByteBuffer multi =
        ByteBuffer.allocate(creates.stream().mapToInt(create -> create.length + 9).sum() + 9);
    creates.forEach(create -> multi.putInt(CREATE).put((byte) 0).putInt(-1).put(create));
    return multi.putInt(-1).put((byte) 1).putInt(-1).array();
  }

  /**
   * Keeps {@code window} requests outstanding until {@code bodies} gives null; returns how many
   * were answered.
   */
  long run(int opCode, int window, IntFunction<byte[]> bodies) throws IOException {
    int sent = 0;
    int answered = 0;
    boolean more = true;
    while (more || answered < sent) {
      while (more && sent - answered < window) {
        byte[] body = bodies.apply(sent);
        more = body != null;
        if (more) {
          out.write(
              ByteBuffer.allocate(12).putInt(8 + body.length).putInt(++xid).putInt(opCode).array());
          out.write(body);
          sent++;
        }
      }
      out.flush();
      for (boolean first = true; answered < sent && (first || in.available() > 0); first = false) {
        in.readFully(answer, 0, in.readInt());
        int status = ByteBuffer.wrap(answer).getInt(12);
        if (status != 0) {
          throw new IOException("request " + opCode + " was answered with the error " + status);
        }
        answered++;
      }
    }
    return answered;
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
