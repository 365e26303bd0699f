package io.coppice.replicated.replica;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.parts.format.MetadataVersionFile;
import io.coppice.parts.write.PartChange;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.queue.MutationList;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The version of a replica's schema, and what the ALTERs up to it did to columns. A part says in
 * {@code metadata_version.txt} which version it was written with; the later changes are what it has
 * yet to go through, whatever its block numbers are.
 *
 * <p>It is kept beside the parts, so that they read right while there is no coordinator: {@code
 * schema_history.txt} has a line {@code version: N}, then for each change its version, a tab and
 * its command. Without the file the version is 0. Immutable.
 *
 * @param changes commands that rename, convert or drop, by the version that they led to
 */
public record SchemaHistory(int version, NavigableMap<Integer, List<Command>> changes) {
  /** The name of the file. */
  public static final String FILE = "schema_history.txt";

  /** That of a table that was never altered. */
  public static final SchemaHistory NONE = new SchemaHistory(0, new TreeMap<>());

  private static final String HEAD = "version: ";
  private static final int LIMIT_BYTES = 64 << 20;

  public SchemaHistory {
    changes = Collections.unmodifiableNavigableMap(new TreeMap<>(changes));
  }

  /** Whether a command is one of those that are kept here. */
  public static boolean keeps(Command command) {
    return PartChange.serves(command)
        && !(command instanceof Alter.MaterializeTtl || command instanceof Alter.ClearElement);
  }

  /**
   * Reads that of a table's directory.
   *
   * @throws EngineException CORRUPTED_DATA
   */
  public static SchemaHistory read(Disk directory) throws IOException {
    if (!directory.exists(FILE)) {
      return NONE;
    }
    String[] lines =
        new String(directory.readAll(FILE, LIMIT_BYTES), StandardCharsets.UTF_8).split("\n");
    try {
      NavigableMap<Integer, List<Command>> changes = new TreeMap<>();
      for (int i = 1; i < lines.length; i++) {
        String[] fields = lines[i].split("\t", 2);
        changes
            .computeIfAbsent(Integer.parseInt(fields[0]), version -> new ArrayList<>())
            .addAll(Parser.alterCommands(fields[1]));
      }
      return new SchemaHistory(Integer.parseInt(lines[0].substring(HEAD.length())), changes);
    } catch (EngineException | NumberFormatException | IndexOutOfBoundsException e) {
      throw new EngineException(
          ErrorCode.CORRUPTED_DATA,
          directory.describe(FILE)
              + " is damaged; copy that file from another replica: "
              + e.getMessage(),
          e);
    }
  }

  /** The content of the file. */
  public String text() {
    StringBuilder out = new StringBuilder(HEAD).append(version).append('\n');
    changes.forEach(
        (led, commands) ->
            commands.forEach(
                command ->
                    out.append(led)
                        .append('\t')
                        .append(command.text().replace('\n', ' '))
                        .append('\n')));
    return out.toString();
  }

  /** This, continued to a later version by the mutations that its ALTERs began. */
  public SchemaHistory continued(int later, MutationList mutations) {
    NavigableMap<Integer, List<Command>> all = new TreeMap<>(changes);
    for (MutationEntry mutation : mutations.entries().values()) {
      if (version < mutation.alterVersion() && mutation.alterVersion() <= later) {
        mutation
            .parsedCommands()
            .map(commands -> commands.stream().filter(SchemaHistory::keeps).toList())
            .filter(kept -> !kept.isEmpty())
            .ifPresent(kept -> all.put(mutation.alterVersion(), kept));
      }
    }
    return new SchemaHistory(later, all);
  }

  /** This as it was at an earlier version. */
  public SchemaHistory until(int earlier) {
    return new SchemaHistory(earlier, changes.headMap(earlier, true));
  }

  /** What a part of a version has yet to go through. */
  public List<Command> since(int partVersion) {
    return changes.tailMap(partVersion, false).values().stream().flatMap(List::stream).toList();
  }

  /** Says in a part that is not yet among the table's that it is of this version. */
  public void stamp(Disk part) throws IOException {
    boolean matters = !changes.isEmpty() || part.exists(MetadataVersionFile.NAME);
    if (matters && MetadataVersionFile.of(part) != version) {
      AtomicFile.write(part, MetadataVersionFile.NAME, new MetadataVersionFile(version).write());
    }
  }
}
