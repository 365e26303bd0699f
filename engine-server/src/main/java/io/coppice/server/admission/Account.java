package io.coppice.server.admission;

import java.net.InetAddress;
import java.util.Map;

/** A user of a server. */
public interface Account {
  String name();

  /** Whether the user may connect only from the server's own machine. */
  boolean local();

  /** The settings that the user's sessions begin with, as text. */
  Map<String, String> settings();

  /** Whether this password, from this address, is the user's. */
  boolean admits(String password, InetAddress from);
}
