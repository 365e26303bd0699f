package io.coppice.engine;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.store.PartitionIds;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.PartitionId;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.table.SettingValue;
import io.coppice.parts.table.SettingsRegistry;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** The settings that protect a table from changes. Stateless. */
public final class TableProtection {
  private static final String READ_ONLY = "table_readonly";
  private static final String FREE_BYTES = "min_free_disk_bytes_to_perform_insert";
  private static final String MUTATIONS = "number_of_mutations_to_throw";

  /** The commands that change no row and no part. */
  private static final Set<Class<? extends Alter.Command>> LEAVING_DATA =
      Set.of(
          Alter.ModifySetting.class,
          Alter.ResetSetting.class,
          Alter.ModifyComment.class,
          Alter.CommentColumn.class,
          Alter.AddColumn.class,
          Alter.AddIndex.class,
          Alter.AddConstraint.class,
          Alter.FreezePartition.class,
          Alter.UnfreezePartition.class,
          Alter.ForgetPartition.class);

  private TableProtection() {}

  /** Whether a table has {@code table_readonly = 1}. */
  static boolean readOnly(TableState table) {
    Literal value = table.create().settings().get(READ_ONLY);
    return value != null && new SettingValue(READ_ONLY, value).flag();
  }

  /** Refuses a change of the data of a table that is {@link #readOnly}. */
  static void requireWritable(TableState table, String what) {
    if (readOnly(table)) {
      throw EngineException.of(
          ErrorCode.TABLE_IS_PERMANENTLY_READ_ONLY,
          "can't %s %s: it has %s = 1; ALTER TABLE … RESET SETTING %s allows changes again",
          what,
          table.name().text(),
          READ_ONLY,
          READ_ONLY);
    }
  }

  /** Checks an ALTER before any of its commands is carried out. */
  static void checkAlter(TableState table, Alter alter) {
    for (Alter.Command command : alter.commands()) {
      if (!LEAVING_DATA.contains(command.getClass())) {
        requireWritable(table, "alter");
      }
      if (command instanceof Alter.ModifySetting modify) {
        checkSettings(modify.settings(), Replication.of(table.create()));
        requireCompactParts(table, modify.settings());
      } else if (command instanceof Alter.DropPartition drop && !drop.detached()) {
        requireSmallPartition(table, drop.partition(), alter.settings());
      }
    }
  }

  /** With granules of a fixed number of rows all parts are Wide, so thresholds would do nothing. */
  private static void requireCompactParts(TableState table, Map<String, Literal> settings) {
    for (String name : List.of("min_rows_for_wide_part", "min_bytes_for_wide_part")) {
      if (!table.definition().settings().adaptive() && number(name, settings, "0") > 0) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "setting %s: table %s can have no Compact parts, since its index_granularity_bytes is 0",
            name,
            table.name().text());
      }
    }
  }

  /**
   * Checks the settings that a CREATE TABLE or an ALTER names.
   *
   * @throws EngineException NOT_IMPLEMENTED, UNKNOWN_POLICY or UNKNOWN_DISK
   */
  public static void checkSettings(Map<String, Literal> settings, boolean replicated) {
    SettingsRegistry.checkTable(replicated ? Replication.judged(settings) : settings);
    if (replicated
        && settings.containsKey(READ_ONLY)
        && new SettingValue(READ_ONLY, settings.get(READ_ONLY)).flag()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "setting %s is not supported for replicated tables, which other replicas change",
          READ_ONLY);
    }
  }

  /**
   * Refuses to drop or truncate a table that is larger than {@code max_table_size_to_drop}.
   *
   * @param settings of the statement
   * @throws EngineException TABLE_SIZE_EXCEEDS_MAX_DROP_SIZE_LIMIT
   */
  public static void requireSmall(Table table, Map<String, Literal> settings) {
    requireSmall(
        table.storage().state(), "it has", part -> true, "max_table_size_to_drop", settings);
  }

  private static void requireSmallPartition(
      TableState table, PartitionId partition, Map<String, Literal> settings) {
    requireSmall(
        table,
        partition.text() + " has",
        PartitionIds.meant(table.definition(), partition, table.allocator()),
        "max_partition_size_to_drop",
        settings);
  }

  private static void requireSmall(
      TableState table,
      String subject,
      Predicate<PartName> dropped,
      String setting,
      Map<String, Literal> settings) {
    long most = number(setting, settings, SettingsRegistry.ofQueries().get(setting).defaultValue());
    long sizeBytes =
        table.partSet().active().stream()
            .filter(part -> dropped.test(part.name()))
            .flatMap(part -> part.loaded().stream())
            .mapToLong(LoadedPart::sizeBytes)
            .sum();
    if (most > 0 && sizeBytes > most) {
      throw EngineException.of(
          ErrorCode.TABLE_SIZE_EXCEEDS_MAX_DROP_SIZE_LIMIT,
          "nothing of table %s was dropped: %s %d bytes, more than %s = %d; 0 lifts the limit",
          table.name().text(),
          subject,
          sizeBytes,
          setting,
          most);
    }
  }

  /**
   * Refuses an insert when the disk has less room than {@code
   * min_free_disk_bytes_to_perform_insert}.
   *
   * @param settings of the statement, or of the table
   * @throws EngineException NOT_ENOUGH_SPACE
   */
  public static void requireFreeSpace(Table table, Map<String, Literal> settings) {
    requireFreeSpace(table.storage().state(), settings);
  }

  static void requireFreeSpace(TableState table, Map<String, Literal> settings) {
    long least = number(FREE_BYTES, settings, "0");
    try {
      long freeBytes = least == 0 ? 0 : table.directory().freeBytes();
      if (freeBytes < least) {
        throw EngineException.of(
            ErrorCode.NOT_ENOUGH_SPACE,
            "can't insert into %s: the disk has %d free bytes, fewer than %s = %d",
            table.name().text(),
            freeBytes,
            FREE_BYTES,
            least);
      }
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.NOT_ENOUGH_SPACE,
          "can't find the free space for " + FREE_BYTES + ": " + IoFailures.describe(e),
          e);
    }
  }

  /** Refuses another mutation when {@code number_of_mutations_to_throw} are unfinished. */
  static void requireFewMutations(AbstractMergeTreeStorage table, Map<String, Literal> settings) {
    long most = number(MUTATIONS, settings, "0");
    if (most == 0) {
      String standard = SettingsRegistry.ofTables().get(MUTATIONS).defaultValue();
      most = number(MUTATIONS, table.create().settings(), standard);
    }
    long unfinished = table.mutations().stream().filter(one -> !one.toDo().isEmpty()).count();
    if (most > 0 && unfinished >= most) {
      throw EngineException.of(
          ErrorCode.TOO_MANY_MUTATIONS,
          "table %s has %d unfinished mutations, and %s = %d; see system.mutations",
          table.name().text(),
          unfinished,
          MUTATIONS,
          most);
    }
  }

  private static long number(String name, Map<String, Literal> settings, String otherwise) {
    return new SettingValue(name, settings.getOrDefault(name, new Literal.StringLiteral(otherwise)))
        .whole();
  }
}
