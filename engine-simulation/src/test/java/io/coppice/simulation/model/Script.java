package io.coppice.simulation.model;

import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A history in text. Its first line describes the world, and each further one is a {@link Line}.
 * The same text always gives the same run.
 */
record Script(World world, List<Line> lines) {
  private static final Pattern HEADER =
      Pattern.compile("(\\w+) tables on (\\d) machines?, seed (-?\\d+)");

  enum Storage {
    PLAIN,
    REPLICATED,
    SHARED
  }

  /**
   * The machines of a script.
   *
   * @param seed decides the delays, and what a power cut loses
   */
  record World(Storage storage, int machineCount, long seed) {
    boolean replicated() {
      return storage != Storage.PLAIN;
    }
  }

  Script {
    lines = List.copyOf(lines);
  }

  static Script parse(String text) {
    List<String> lines = text.strip().lines().toList();
    Matcher header = HEADER.matcher(lines.get(0).strip());
    if (!header.matches()) {
      throw new IllegalArgumentException("a script cannot begin with " + lines.get(0));
    }
    return new Script(
        new World(
            Storage.valueOf(header.group(1).toUpperCase(Locale.ROOT)),
            Integer.parseInt(header.group(2)),
            Long.parseLong(header.group(3))),
        lines.stream().skip(1).map(Line::parse).toList());
  }

  @Override
  public String toString() {
    return world.storage().name().toLowerCase(Locale.ROOT)
        + " tables on "
        + world.machineCount()
        + (world.machineCount() == 1 ? " machine" : " machines")
        + ", seed "
        + world.seed()
        + lines.stream().map(line -> "\n" + line).collect(Collectors.joining());
  }
}
