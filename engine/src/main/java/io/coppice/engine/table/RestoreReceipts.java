package io.coppice.engine.table;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.language.text.ByteText;
import io.coppice.parts.name.PartName;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Records the restored parts of a plain table, which gets them all in one step. The file {@code
 * restore_KEY_BLOCK.txt} in its directory has the line {@code version: 1}, and then a line for each
 * part: its name in the backup, a space, and its name here.
 */
public record RestoreReceipts(TableState table, PartitionCommands commands, String key)
    implements RestoredParts {
  private static final String PREFIX = "restore_";
  private static final String HEADER = "version: 1";
  private static final int LIMIT_BYTES = 1 << 28;

  private static List<String> files(TableState table, String prefix) throws IOException {
    return table
        .directory()
        .list("", name -> name.startsWith(prefix) && name.endsWith(".txt"))
        .stream()
        .map(Disk.Entry::name)
        .toList();
  }

  @Override
  public Map<String, PartName> added() throws IOException {
    return recorded(true);
  }

  @Override
  public Set<String> removed() throws IOException {
    Set<String> removed = new HashSet<>(recorded(false).keySet());
    removed.removeAll(added().keySet());
    return removed;
  }

  /** The receipts of the parts that the table has, or of those that it lacks. */
  private Map<String, PartName> recorded(boolean held) throws IOException {
    Map<String, PartName> added = new HashMap<>();
    for (String file : files(table, PREFIX + key)) {
      List<String> lines =
          ByteText.of(table.directory().readAll(file, LIMIT_BYTES)).lines().toList();
      if (lines.indexOf(HEADER) != 0 || !lines.stream().allMatch(line -> line.contains(" "))) {
        throw EngineException.of(
            ErrorCode.UNKNOWN_FORMAT_VERSION,
            "the RESTORE record %s is damaged, or a newer release wrote it: expected '%s';"
                + " use the release that began the RESTORE, or restore AS another table",
            table.directory().describe(file),
            HEADER);
      }
      Predicate<String> present = RestoredParts.present(table);
      lines.stream()
          .skip(1)
          .map(line -> line.split(" ", 2))
          .filter(names -> present.test(names[1]) == held)
          .forEach(names -> added.put(names[0], PartName.parse(names[1])));
    }
    return added;
  }

  @Override
  public void add(Map<PartName, String> parts, Admission admission) throws IOException {
    table.exclusively(
        () -> {
          Set<String> added = added().keySet();
          boolean unique = admission.check(!added.isEmpty());
          Map<PartName, String> missing = new LinkedHashMap<>(parts);
          missing.keySet().removeIf(part -> added.contains(part.text()));
          if (!missing.isEmpty()) {

            commands.adopt(
                table,
                missing,
                unique,
                names -> {
                  // The rows of a transaction that reloads these partitions would stay beside them.
                  names.values().forEach(table.refills()::note);
                  return receipt(names);
                });
          }
        });
  }

  private Map<String, String> receipt(Map<PartName, PartName> names) {
    StringBuilder text = new StringBuilder(HEADER + "\n");
    names.forEach((old, now) -> text.append(old).append(' ').append(now).append('\n'));
    String file = PREFIX + key + "_" + names.values().iterator().next().minBlock() + ".txt";
    return Map.of(Layout.store(table.uuid()) + "/" + file, text.toString());
  }

  @Override
  public void forget() throws IOException {
    for (String file : files(table, PREFIX + key)) {
      table.directory().delete(file);
      Cleanup.run("sync the deletion of " + file, () -> table.directory().syncDirectory(""));
    }
  }

  /** Keeps new parts from getting the name of a dropped part that has a receipt. */
  public static void reserveBlocks(TableState table) throws IOException {
    for (String file : files(table, PREFIX)) {
      ByteText.of(table.directory().readAll(file, LIMIT_BYTES))
          .lines()
          .flatMap(line -> PartName.tryParse(line.substring(line.indexOf(' ') + 1)).stream())
          .forEach(part -> table.skipBlocksUpTo(part.maxBlock()));
    }
  }
}
