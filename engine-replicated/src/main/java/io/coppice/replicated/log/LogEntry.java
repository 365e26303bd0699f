package io.coppice.replicated.log;

import io.coppice.base.check.Check;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.replicated.znode.ZnodeText;
import java.util.Optional;

/**
 * The value of {@code log/log-N} and of its copies {@code queue/queue-N}. Immutable.
 *
 * <pre>
 * format version: 4
 * create_time: 2026-11-30 16:06:48     from version 2
 * source replica: r1
 * block_id: ID                         from version 3
 * log_entry_id: ID                     from version 7
 * get                                  the action, see {@link ActionText}
 * 201801_0_0_0
 * part_type: Compact                   if it is
 * quorum: 2                            if there is one
 * </pre>
 *
 * <p>Version 4 as server 18.16.1 writes it has golden files. All that is newer is unproven: it
 * follows ClickHouse's sources. These end at version 7; 8 is read as 7.
 *
 * @param createTimeSeconds since 1970; 0 if the text does not say. Servers write their own zone's
 *     time without naming the zone; the text is read and written as if that were UTC
 * @param blockId of an insert, or empty
 * @param quorum replicas that an insert waits for, or 0
 * @param compact whether the new part is Compact
 * @param spelling the text that was read, if it would be written otherwise here
 */
public record LogEntry(
    long createTimeSeconds,
    String sourceReplica,
    String blockId,
    int quorum,
    boolean compact,
    Action action,
    Optional<String> spelling) {
  /** The newest version that is read; as a pin, it allows everything. */
  public static final int NEWEST_VERSION = 8;

  /** The first version that has the field {@code log_entry_id}. */
  public static final int WITH_ENTRY_ID = 7;

  private static final String ENTRY_ID = "log_entry_id: ";

  /** An entry without block id and quorum. */
  public static LogEntry of(long seconds, String sourceReplica, Action action) {
    return new LogEntry(seconds, sourceReplica, "", 0, false, action, Optional.empty());
  }

  /** With the id of the inserted block. */
  public LogEntry withBlockId(String id) {
    return new LogEntry(
        createTimeSeconds, sourceReplica, id, quorum, compact, action, Optional.empty());
  }

  /** With the number of replicas that the insert waits for. */
  public LogEntry withQuorum(int replicas) {
    return new LogEntry(
        createTimeSeconds, sourceReplica, blockId, replicas, compact, action, Optional.empty());
  }

  /** With the form of the new part. */
  public LogEntry withCompact(boolean isCompact) {
    return new LogEntry(
        createTimeSeconds, sourceReplica, blockId, quorum, isCompact, action, Optional.empty());
  }

  /**
   * With another time; {@link #text()} of an entry that was read no longer returns what was read.
   */
  public LogEntry withCreateTime(long seconds) {
    return seconds == createTimeSeconds
        ? this
        : new LogEntry(
            seconds,
            sourceReplica,
            blockId,
            quorum,
            compact,
            action,
            spelling.filter(text -> action instanceof Action.Unknown));
  }

  private LogEntry spelled(String text) {
    return new LogEntry(
        createTimeSeconds, sourceReplica, blockId, quorum, compact, action, Optional.of(text));
  }

  /** Never fails: what cannot be understood has an {@link Action.Unknown} that says why. */
  public static LogEntry parse(String text) {
    ZnodeText in = new ZnodeText(text, "replication log entry");
    long seconds = 0;
    String source = "";
    try {
      long version = in.expect("format version: ").count();
      Check.argument(
          1 <= version && version <= NEWEST_VERSION,
          "log entry of format version %d, expected 1 to %d; upgrade this replica",
          version,
          NEWEST_VERSION);
      seconds = version >= 2 ? in.expect("create_time: ").seconds() : 0;
      source = in.expect("source replica: ").line();
      String blockId = version >= 3 ? ZnodeText.unescape(in.expect("block_id: ").line()) : "";
      if (version >= WITH_ENTRY_ID) {
        in.expect(ENTRY_ID).line();
      }
      Action action = ActionText.read(in);
      if (action instanceof Action.Unknown) {
        return of(seconds, source, action).spelled(text);
      }
      int quorum = 0;
      boolean compact = false;
      while (!in.atEnd()) {
        if (in.skip("quorum: ")) {
          quorum = in.count();
        } else if (in.skip("part_type: ")) {
          compact = in.line().equals("Compact");
        } else {
          action = ActionText.readOptional(in, action);
        }
      }
      // A name that is cut short may be another part's.
      Check.argument(text.endsWith("\n"), "log entry that ends in the middle of a line");
      LogEntry entry =
          new LogEntry(seconds, source, blockId, quorum, compact, action, Optional.empty());
      return entry.text().equals(text) ? entry : entry.spelled(text);
    } catch (EngineException | IllegalArgumentException e) {
      return of(seconds, source, new Action.Unknown("UNKNOWN", e.getMessage())).spelled(text);
    }
  }

  /** The field {@code log_entry_id} of an entry's text; empty text if it has none. */
  public static String entryIdIn(String text) {
    int at = text.indexOf("\n" + ENTRY_ID);
    int end = at < 0 ? -1 : text.indexOf('\n', at + 1);
    return end < 0 ? "" : ZnodeText.unescape(text.substring(at + 1 + ENTRY_ID.length(), end));
  }

  /** The text as it was read; of a new entry, the oldest form that says all of it. */
  public String text() {
    return spelling.orElseGet(() -> text(NEWEST_VERSION));
  }

  /**
   * The oldest form that says it. Version 4 as a pin means what 18.16.1 reads: the types of part
   * and merge are left out, and a part to attach is one to get.
   *
   * @throws EngineException SUPPORT_IS_DISABLED if the pinned version cannot say it
   */
  public String text(int pinnedVersion) {
    return text(pinnedVersion, "");
  }

  /** As {@link #text(int)}, with the field {@code log_entry_id} unless it is empty. */
  public String text(int pinnedVersion, String entryId) {
    if (action instanceof Action.Unknown && spelling.isPresent()) {
      return spelling.get();
    }
    int idVersion = entryId.isEmpty() ? 0 : WITH_ENTRY_ID;
    int leastPin = Math.max(idVersion, ActionText.leastPin(action));
    if (leastPin > pinnedVersion) {
      throw EngineException.of(
          ErrorCode.SUPPORT_IS_DISABLED,
          "this %s entry of the replication log needs replicated_format_version %d, and"
              + " the table has %d; raise that table setting once every replica supports the newer format",
          action.type(),
          leastPin,
          pinnedVersion);
    }
    boolean classic = pinnedVersion <= ZnodeText.CLASSIC_VERSION;
    return "format version: "
        + Math.max(idVersion, ActionText.version(action))
        + "\ncreate_time: "
        + ZnodeText.time(createTimeSeconds)
        + "\nsource replica: "
        + sourceReplica
        + "\nblock_id: "
        + ZnodeText.escape(blockId)
        + "\n"
        + (entryId.isEmpty() ? "" : ENTRY_ID + ZnodeText.escape(entryId) + "\n")
        + ActionText.write(action, classic)
        + (compact && !classic ? "part_type: Compact\n" : "")
        + (quorum > 0 ? "quorum: " + quorum + "\n" : "");
  }
}
