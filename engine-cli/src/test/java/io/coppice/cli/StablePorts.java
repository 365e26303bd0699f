package io.coppice.cli;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Free ports below the range of outgoing connections, which could take a stopped server's port. */
final class StablePorts {
  private StablePorts() {}

  static List<Integer> find(int count) throws IOException {
    List<Integer> ports = new ArrayList<>();
    for (int port = 10_000 + new Random().nextInt(10_000); ports.size() < count; port++) {
      try (ServerSocket free = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
        ports.add(free.getLocalPort());
      } catch (BindException inUse) {
        port += 10;
      }
    }
    return ports;
  }
}
