package io.coppice.backup.run;

import io.coppice.backup.manifest.Content;
import io.coppice.backup.manifest.FileInfo;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Alter;
import io.coppice.language.text.ByteText;
import io.coppice.parts.format.MutationFile;
import io.coppice.parts.name.PartName;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A mutation that some parts of a backup have not applied: the file {@code mutations/N.txt}.
 *
 * <pre>
 * block number: 2                  or, of a replicated table, a line for each partition:
 * commands: (DELETE WHERE k = 3)       block numbers count: 1
 *                                      202001 TAB 5
 * </pre>
 *
 * @param number orders the mutations of a table
 * @param blocks by partition, or under the empty name for all: older parts apply the commands
 * @param commands as in ALTER TABLE
 */
public record PendingMutation(long number, SortedMap<String, Long> blocks, String commands) {
  private static final Pattern TEXT =
      Pattern.compile(
          "(?:block number: (?<block>\\d{1,18})\n|block numbers count: \\d+\n(?<blocks>(?:[^\t\n]+\t\\d{1,18}\n)*+))commands: (?<commands>[^\n]*)\n?");

  String file() {
    return String.format(Locale.ROOT, "%010d.txt", number);
  }

  byte[] bytes() {
    StringBuilder out = new StringBuilder();
    if (blocks.containsKey("")) {
      out.append("block number: ").append(blocks.get("")).append('\n');
    } else {
      out.append("block numbers count: ").append(blocks.size()).append('\n');
      blocks.forEach((partition, block) -> out.append(partition + "\t" + block + "\n"));
    }
    return ByteText.bytes(out + "commands: " + MutationFile.escape(commands) + "\n");
  }

  /** Reads the file at a path of a backup. Throws BACKUP_DAMAGED if it is no mutation. */
  public static PendingMutation parse(String path, byte[] bytes) {
    return parse(FileInfo.of(DiskPath.parent(path), DiskPath.name(path), Content.EMPTY), bytes);
  }

  static PendingMutation parse(FileInfo file, byte[] bytes) {
    Matcher text = TEXT.matcher(ByteText.of(bytes));
    if (!file.file().matches("\\d{1,18}\\.txt") || !text.matches()) {
      throw EngineException.of(
          ErrorCode.BACKUP_DAMAGED,
          "the backup is damaged: %s is not a valid mutation file; restore another backup",
          file.name());
    }
    SortedMap<String, Long> blocks = new TreeMap<>();
    if (text.group("block") != null) {
      blocks.put("", Long.parseLong(text.group("block")));
    } else {
      text.group("blocks")
          .lines()
          .map(line -> line.split("\t"))
          .forEach(fields -> blocks.put(fields[0], Long.parseLong(fields[1])));
    }
    return new PendingMutation(
        Long.parseLong(file.file().replace(".txt", "")),
        blocks,
        MutationFile.unescape(text.group("commands"), file.name()));
  }

  /** Whether a part has yet to apply it. */
  public boolean concerns(PartName part) {
    return blocks.getOrDefault(part.partition(), blocks.getOrDefault("", 0L)) > part.dataVersion();
  }

  /** Its commands. Throws if they cannot be parsed. */
  public List<Alter.Command> parsed() {
    return Parser.alterCommands(commands);
  }
}
