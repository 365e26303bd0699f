package io.coppice.simulation;

import io.coppice.base.check.Check;
import io.coppice.base.disk.Disk;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.MultiResult.Committed;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.engine.PartInfo;
import io.coppice.engine.Table;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a ClickHouse server of one release relies on, according to its sources. These rules watch
 * the other replicas, and share no code with them.
 */
final class ServerRules implements SimKeeper.Observer {
  private static final Pattern MERGE =
      Pattern.compile("\nmerge\n.*\ninto\n(\\S+)\n", Pattern.DOTALL);

  private final SimWorld world;
  private final String server;
  private final int release;

  /** Whether the result of each merge is Compact, by the table's path and the part's name. */
  private final Map<String, Boolean> compact = new HashMap<>();

  private final Set<String> mutationLocks = new HashSet<>();
  private final List<String> violations = new ArrayList<>();

  ServerRules(SimWorld world, String server, String release) {
    this.world = world;
    this.server = server;
    int dot = release.indexOf('.');
    this.release =
        100 * Integer.parseInt(release.substring(0, dot))
            + Integer.parseInt(release.substring(dot + 1));
  }

  @Override
  public void applied(long sessionId, List<Op> ops, MultiResult result) {
    if (!(result instanceof Committed committed)) {
      return;
    }
    String machine = world.machineOf(sessionId);
    for (int i = 0; i < ops.size(); i++) {
      String path = committed.paths().get(i);
      String text = new String(ops.get(i).data(), StandardCharsets.UTF_8);
      Matcher merge = MERGE.matcher(text);
      if (path.contains("/log/log-") && merge.find()) {
        // An entry without a type means Wide.
        compact.put(
            path.substring(0, path.indexOf("/log/log-") + 1) + merge.group(1),
            text.contains("\npart_type: Compact\n"));
      } else if (text.equals(ServerDialect.MUTATION)) {
        mutationLocks.add(path);
      } else if (ops.get(i).kind() == Op.Kind.DELETE
          && mutationLocks.remove(path)
          && !machine.isEmpty()
          && !machine.equals(server)) {
        violations.add(machine + " has deleted " + path + ", which no insert holds");
      }
    }
  }

  /** Requires that the server can read every part, and would have given it the same type. */
  void check() {
    try {
      for (SimReplica machine : world.running()) {
        for (Table table : machine.engine().tables()) {
          for (PartInfo part : table.replica().isPresent() ? table.parts() : List.<PartInfo>of()) {
            check(table, part);
          }
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Check.invariant(violations.isEmpty(), "the server is harmed: %s", violations);
  }

  private void check(Table table, PartInfo part) throws IOException {
    Disk files = table.directory().within(part.name().text());
    String serialization =
        files.exists("serialization.json")
            ? new String(
                files.readAll("serialization.json", Integer.MAX_VALUE), StandardCharsets.UTF_8)
            : "";
    if (release < 2508 && files.exists("data.cmrk4")
        || release < 2510 && serialization.contains("\"version\":1")
        || release < 2603 && serialization.contains("propagate_types")) {
      violations.add("it cannot read part " + part.name());
    }
    if (compact.getOrDefault(
            table.replica().orElseThrow().path() + "/" + part.name(), part.compact())
        != part.compact()) {
      violations.add("part " + part.name() + " has another type than its entry says");
    }
  }
}
