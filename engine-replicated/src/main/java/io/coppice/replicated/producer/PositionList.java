package io.coppice.replicated.producer;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The text of a table's positions. A plain table has it as {@code coppice_producers.txt} in its
 * directory, and a backup has it for any MergeTree table. Stateless.
 *
 * <pre>
 * format version: 1
 * KEY \t EPOCH FIRST NEXT     for each position
 * end
 * </pre>
 */
public final class PositionList {

  private static final String HEAD = "format version: 1";
  private static final String END = "end";
  private static final int LIMIT_BYTES = 1 << 28;

  private PositionList() {}

  public static String text(SortedMap<String, Position> positions) {
    StringBuilder text = new StringBuilder(HEAD + "\n");
    positions.forEach(
        (key, position) -> text.append(key).append('\t').append(position.text()).append('\n'));
    return text.append(END + "\n").toString();
  }

  /**
   * Reads the text.
   *
   * @param where names the file in errors
   */
  public static SortedMap<String, Position> parse(String text, String where) {
    List<String> lines = text.lines().toList();
    if (lines.size() < 2 || !lines.get(0).equals(HEAD) || !text.endsWith("\n" + END + "\n")) {
      throw damaged(where);
    }
    SortedMap<String, Position> positions = new TreeMap<>();
    for (String line : lines.subList(1, lines.size() - 1)) {
      String[] fields = line.split("\t", -1);
      Optional<Position> position =
          fields.length == 2 && fields[0].matches("[\\w%@]+")
              ? Position.parse(fields[1])
              : Optional.empty();
      positions.put(fields[0], position.orElseThrow(() -> damaged(where)));
    }
    return positions;
  }

  private static EngineException damaged(String where) {
    return EngineException.of(
        ErrorCode.CORRUPTED_DATA,
        "%s is damaged, or a newer release wrote it: expected a list of producers in"
            + " format version 1. Use that release, or restore the file. If you delete it,"
            + " producers begin anew and can double rows",
        where);
  }

  public static SortedMap<String, Position> read(Disk table, String file) throws IOException {
    return table.exists(file)
        ? parse(
            new String(table.readAll(file, LIMIT_BYTES), StandardCharsets.UTF_8),
            table.describe(file))
        : new TreeMap<>();
  }

  public static void write(Disk table, String file, SortedMap<String, Position> positions)
      throws IOException {
    AtomicFile.write(table, file, text(positions).getBytes(StandardCharsets.UTF_8));
  }
}
