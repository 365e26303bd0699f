package io.coppice.replicated.log;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.parse.Parser;
import io.coppice.language.parse.StoredSets;
import io.coppice.language.statement.Alter;
import io.coppice.replicated.znode.ZnodeText;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The value of {@code mutations/N}. Immutable. No line feed ends it.
 *
 * <pre>
 * format version: 1
 * create time: 2026-11-30 16:07:04
 * source replica: r1
 * block numbers count: 1
 * 201801 TAB 5
 * commands: DELETE WHERE s = \'x\'
 * alter version: 3                     may be absent; 18.16.1 does not know it
 * </pre>
 *
 * @param blockNumbers by partition: parts whose data is older go through the commands
 * @param commands SQL, without the escapes
 * @param alterVersion the version of the metadata whose ALTER this carries out, or -1
 */
public record MutationEntry(
    long createTimeSeconds,
    String sourceReplica,
    SortedMap<String, Long> blockNumbers,
    String commands,
    int alterVersion) {
  public MutationEntry {
    blockNumbers = Collections.unmodifiableSortedMap(new TreeMap<>(blockNumbers));
  }

  /** Skips unknown lines at the end; other faults are CANNOT_PARSE_INPUT_ASSERTION_FAILED. */
  public static MutationEntry parse(String text) {
    ZnodeText in = new ZnodeText(text, "mutation entry");
    long seconds = in.expect("format version: 1\ncreate time: ").seconds();
    String source = in.expect("source replica: ").line();
    SortedMap<String, Long> numbers = new TreeMap<>();
    for (int left = in.expect("block numbers count: ").count(); left > 0; left--) {
      numbers.put(in.until('\t'), in.number(0, Long.MAX_VALUE));
    }
    String commands = ZnodeText.unescape(in.expect("commands: ").line());
    return new MutationEntry(
        seconds, source, numbers, commands, in.skip("alter version: ") ? in.version() : -1);
  }

  public MutationEntry withCommands(String text) {
    return new MutationEntry(createTimeSeconds, sourceReplica, blockNumbers, text, alterVersion);
  }

  /** The oldest form that says it. */
  public String text() {
    StringBuilder out = new StringBuilder("format version: 1\ncreate time: ");
    out.append(ZnodeText.time(createTimeSeconds))
        .append("\nsource replica: ")
        .append(sourceReplica);
    out.append("\nblock numbers count: ").append(blockNumbers.size()).append('\n');
    blockNumbers.forEach((partition, number) -> out.append(partition + "\t" + number + "\n"));
    out.append("commands: ").append(ZnodeText.escape(commands));
    return out + (alterVersion < 0 ? "" : "\nalter version: " + alterVersion);
  }

  /** As {@link #text()}, but SUPPORT_IS_DISABLED if the pinned version cannot say it. */
  public String text(int pinned) {
    if (pinned <= ZnodeText.CLASSIC_VERSION && alterVersion >= 0) {
      throw tooNew(commands);
    }
    return text();
  }

  /**
   * Commands as servers of the pinned version spell them.
   *
   * @throws EngineException SUPPORT_IS_DISABLED under version 4 for all but DELETE and UPDATE of
   *     the whole table: 18.16.1 would stop at such an entry for ever
   */
  public static String commandsText(List<Alter.Command> commands, int pinned) {
    if (pinned > ZnodeText.CLASSIC_VERSION) {
      return StoredSets.text(commands);
    }
    for (Alter.Command command : commands) {
      boolean known =
          (command instanceof Alter.Delete delete && delete.partition().isEmpty())
              || (command instanceof Alter.Update update
                  && update.partition().isEmpty()
                  && update.assignments().stream()
                      .noneMatch(a -> a.column().equals("_row_exists")));
      if (!known || StoredSets.hasMembers(StoredSets.text(List.of(command)))) {
        throw tooNew(command.text());
      }
    }
    return commands.stream().map(Alter.Command::text).collect(Collectors.joining(", ", "", " "));
  }

  private static EngineException tooNew(String commands) {
    return EngineException.of(
        ErrorCode.SUPPORT_IS_DISABLED,
        "the mutation %s needs replicated_format_version 5, and the table has 4; raise"
            + " that table setting once every replica supports the newer format",
        commands);
  }

  /** The commands, if they are understood here. */
  public Optional<List<Alter.Command>> parsedCommands() {
    try {
      return Optional.of(Parser.alterCommands(commands));
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty();
    }
  }

  /** Whether it deletes rows or gives them other values; true if that is unknown. */
  public boolean changesRows() {
    return parsedCommands()
        .map(all -> all.stream().anyMatch(MutationEntry::changesRows))
        .orElse(true);
  }

  private static boolean changesRows(Alter.Command command) {
    return command instanceof Alter.Delete
        || command instanceof Alter.Update
        || (command instanceof Alter.ClearElement clear && clear.element() == Alter.Element.COLUMN)
        || computesColumn(command);
  }

  /** Whether a command is MATERIALIZE COLUMN. */
  public static boolean computesColumn(Alter.Command command) {
    return command instanceof Alter.MaterializeElement materialize
        && materialize.element() == Alter.Element.COLUMN;
  }
}
