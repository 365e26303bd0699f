package io.coppice.server.ui;

import io.coppice.coordination.zookeeper.ZooKeeperEnsemble;
import io.coppice.engine.Engine;
import io.coppice.query.status.Fact;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Asks the members of the configured keepers for their state, with ZooKeeper's four-letter words.
 */
final class KeeperReport {
  private static final int TIMEOUT_MILLIS = 1000;
  private static final int MOST_BYTES = 1 << 18;
  private static final Pattern ADDRESS = Pattern.compile("\\[?(.*?)]?(?::(\\d{1,5}))?");

  private KeeperReport() {}

  static List<Fact> of(Engine engine) {
    List<Fact> facts = new ArrayList<>();
    engine.replication().stream()
        .flatMap(replication -> replication.config().ensembles().values().stream())
        .filter(ZooKeeperEnsemble.class::isInstance)
        .map(ensemble -> ((ZooKeeperEnsemble) ensemble).settings())
        .forEach(
            settings -> {
              for (String member : settings.hosts().split(",", -1)) {
                if (settings.tls().isPresent()) {
                  facts.add(Fact.of("keeper", "address", member, "mode", "not asked over TLS"));
                } else {
                  ask(member.strip(), facts);
                }
              }
            });
    return facts;
  }

  private static void ask(String member, List<Fact> facts) {
    try {
      String state = send(member, "srvr");
      if (state.contains("not currently serving")) {
        facts.add(Fact.of("keeper", "address", member, "mode", "no leader"));
        facts.add(
            Fact.error(
                "Keeper " + member + " serves no requests.",
                "Start a majority of its members, and read this member's log."));
        return;
      }
      String mode = field(state, "Mode: ");
      facts.add(
          Fact.of("keeper", "address", member, "mode", mode.isEmpty() ? "not told" : mode)
              .with("zxid", field(state, "Zxid: "))
              .with("znodes", field(state, "Node count: "))
              // ZooKeeper logs a warning for each word that is not on its allow list.
              .with("digest", state.contains("-coppice") ? digest(member) : ""));
    } catch (IOException e) {
      facts.add(Fact.of("keeper", "address", member, "mode", "no answer"));
      facts.add(
          Fact.warning(
              "Keeper " + member + " does not answer: " + e.getMessage() + ".",
              "Start it. Replicated tables are read-only while no majority runs."));
    }
  }

  private static String field(String answer, String prefix) {
    return answer
        .lines()
        .filter(line -> line.startsWith(prefix))
        .map(line -> line.substring(prefix.length()))
        .findFirst()
        .orElse("");
  }

  private static String send(String member, String word) throws IOException {
    Matcher address = ADDRESS.matcher(member);
    if (!address.matches()) {
      throw new IOException("this is not an address");
    }
    int port = address.group(2) == null ? 2181 : Integer.parseInt(address.group(2));
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(address.group(1), port), TIMEOUT_MILLIS);
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket.getOutputStream().write(word.getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readNBytes(MOST_BYTES), StandardCharsets.UTF_8);
    }
  }

  /** In hexadecimal, as the keeper's log has it. */
  private static String digest(String member) throws IOException {
    String decimal = field(send(member, "mntr"), "zk_digest\t");
    return decimal.matches("\\d{1,20}") ? "%016x".formatted(new BigInteger(decimal)) : "";
  }
}
