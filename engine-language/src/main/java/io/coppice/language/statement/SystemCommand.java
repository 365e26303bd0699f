package io.coppice.language.statement;

import io.coppice.base.check.Internal;
import io.coppice.language.expression.Literal;
import io.coppice.language.text.Identifiers;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * {@code SYSTEM …}.
 *
 * @param command its words in capitals, as {@code STOP MERGES}
 * @param table that it is about, if it names one
 */
public record SystemCommand(
    String command, Optional<TableName> table, Map<String, Literal> settings) implements Statement {
  /** The command whose {@link #table} is the name of a local backup. */
  public static final String UNFREEZE = "UNFREEZE";

  /** Whether the words of a command may be followed by a name. */
  private enum Argument {
    NONE,
    NAME
  }

  /**
   * The known commands. A constant's name is the command's words, and the parser needs nothing
   * else. {@code SystemCommands} in engine-query declares what each one needs and does.
   */
  @Internal
  public enum Kind {
    STOP_MERGES(Argument.NAME),
    START_MERGES(Argument.NAME),
    STOP_TTL_MERGES(Argument.NAME),
    START_TTL_MERGES(Argument.NAME),
    STOP_MOVES(Argument.NAME),
    START_MOVES(Argument.NAME),
    STOP_FETCHES(Argument.NAME),
    START_FETCHES(Argument.NAME),
    STOP_REPLICATED_SENDS(Argument.NAME),
    START_REPLICATED_SENDS(Argument.NAME),
    STOP_REPLICATION_QUEUES(Argument.NAME),
    START_REPLICATION_QUEUES(Argument.NAME),
    STOP_PULLING_REPLICATION_LOG(Argument.NAME),
    START_PULLING_REPLICATION_LOG(Argument.NAME),
    STOP_CLEANUP(Argument.NAME),
    START_CLEANUP(Argument.NAME),
    RESTART_REPLICA(Argument.NAME),
    RESTART_REPLICAS(Argument.NONE),
    RESTORE_REPLICA(Argument.NAME),
    SYNC_REPLICA(Argument.NONE),
    ACKNOWLEDGE_LOST_ROWS(Argument.NAME),
    ABANDON_RESTORE(Argument.NAME),
    STOP_DISTRIBUTED_SENDS(Argument.NAME),
    START_DISTRIBUTED_SENDS(Argument.NAME),
    FLUSH_DISTRIBUTED(Argument.NAME),
    DROP_BROKEN_ROWS(Argument.NAME),
    STOP_SHARD_INSERTS(Argument.NAME),
    START_SHARD_INSERTS(Argument.NAME),
    WAIT_DDL(Argument.NAME),
    FLUSH_ASYNC_INSERT_QUEUE(Argument.NAME),
    FLUSH_LOGS(Argument.NONE),
    RELOAD_DICTIONARY(Argument.NAME),
    RELOAD_DICTIONARIES(Argument.NONE),
    RELOAD_CONFIG(Argument.NONE),
    RELOAD_USERS(Argument.NONE),
    REFRESH_VIEW(Argument.NAME),
    WAIT_VIEW(Argument.NAME),
    CANCEL_VIEW(Argument.NAME),
    STOP_VIEW(Argument.NAME),
    START_VIEW(Argument.NAME),
    STOP_VIEWS(Argument.NONE),
    START_VIEWS(Argument.NONE),
    UNFREEZE(Argument.NONE),
    DROP_ORPHANED_OBJECTS(Argument.NAME),
    DROP_FOREIGN_ORPHANED_OBJECTS(Argument.NAME),
    CLEAR_MARK_CACHE(Argument.NONE),
    CLEAR_INDEX_MARK_CACHE(Argument.NONE),
    CLEAR_PRIMARY_INDEX_CACHE(Argument.NONE),
    CLEAR_UNCOMPRESSED_CACHE(Argument.NONE),
    CLEAR_INDEX_UNCOMPRESSED_CACHE(Argument.NONE),
    CLEAR_QUERY_CONDITION_CACHE(Argument.NONE),
    CLEAR_COLUMNS_CACHE(Argument.NONE),
    CLEAR_FILESYSTEM_CACHE(Argument.NONE),
    CLEAR_COMPILED_EXPRESSION_CACHE(Argument.NONE),
    CLEAR_FORMAT_SCHEMA_CACHE(Argument.NONE),
    CLEAR_MMAP_CACHE(Argument.NONE),
    CLEAR_PAGE_CACHE(Argument.NONE),
    CLEAR_PARQUET_METADATA_CACHE(Argument.NONE),
    CLEAR_QUERY_CACHE(Argument.NONE),
    CLEAR_SCHEMA_CACHE(Argument.NONE),
    CLEAR_VECTOR_SIMILARITY_INDEX_CACHE(Argument.NONE),
    STOP_MUTATIONS(Argument.NAME),
    START_MUTATIONS(Argument.NAME),
    LOAD_PRIMARY_KEY(Argument.NAME),
    UNLOAD_PRIMARY_KEY(Argument.NAME),
    WAIT_LOADING_PARTS(Argument.NAME);

    private final String words = name().replace('_', ' ');
    private final Argument argument;

    Kind(Argument argument) {
      this.argument = argument;
    }

    /** The command with these words, which are in capitals. */
    public static Optional<Kind> of(String words) {
      return Stream.of(values()).filter(kind -> kind.words.equals(words)).findFirst();
    }

    /** The command as it follows SYSTEM. */
    public String words() {
      return words;
    }

    /** Whether the name of a table, or of another object, may follow the words. */
    public boolean takesName() {
      return argument == Argument.NAME;
    }

    /** Whether it is the STOP of a pair of STOP and START. */
    public boolean stops() {
      return words.startsWith("STOP ");
    }
  }

  public SystemCommand {
    settings = StatementText.ordered(settings);
    command = command.toUpperCase(Locale.ROOT);
    // ClickHouse has both words for emptying a cache, and prints this one.
    if (command.startsWith("DROP ") && command.endsWith(" CACHE")) {
      command = "CLEAR " + command.substring("DROP ".length());
    }
  }

  /** A command without settings. */
  public SystemCommand(String command, Optional<TableName> table) {
    this(command, table, Map.of());
  }

  /** The kind of this command; empty if its words are unknown. */
  @Internal
  public Optional<Kind> kind() {
    return Kind.of(command);
  }

  @Override
  public String text() {
    return text("");
  }

  @Internal
  @Override
  public String text(String onCluster) {
    if (command.equals(UNFREEZE) && table.isPresent()) {
      return "SYSTEM UNFREEZE"
          + onCluster
          + " WITH NAME "
          + Identifiers.quoteString(table.get().table());
    }
    return "SYSTEM "
        + command
        + onCluster
        + table.map(t -> " " + t.text()).orElse("")
        + StatementText.settings(" SETTINGS ", settings);
  }
}
