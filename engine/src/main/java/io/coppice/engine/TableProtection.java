package io.coppice.engine;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.store.PartitionIds;
import io.coppice.engine.table.TableState;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.LimitKeys;
import io.coppice.language.setting.PartKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.setting.TableKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.PartitionId;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.table.SettingsRegistry;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** The settings that protect a table from changes. Stateless. */
public final class TableProtection {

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
  @Internal
  public static boolean readOnly(TableState table) {
    return TableKeys.TABLE_READONLY.in(table.create().settings());
  }

  /** Refuses a change of the data of a table that is {@link #readOnly}. */
  @Internal
  public static void requireWritable(TableState table, String what) {
    if (readOnly(table)) {
      throw EngineException.of(
          ErrorCode.TABLE_IS_PERMANENTLY_READ_ONLY,
          "can't %s %s: it has %s = 1; ALTER TABLE … RESET SETTING %s makes the table"
              + " writable again",
          what,
          table.name().text(),
          TableKeys.TABLE_READONLY,
          TableKeys.TABLE_READONLY);
    }
  }

  /** Checks an ALTER before any of its commands is carried out. */
  @Internal
  public static void checkAlter(TableState table, Alter alter) {
    for (Alter.Command command : alter.commands()) {
      if (!LEAVING_DATA.contains(command.getClass())) {
        requireWritable(table, "alter");
      }
      if (disturbsRestore(command)) {
        // A code that is retried would hold up the DDL queue, which a cluster's RESTORE needs.
        table.refuseIfClosedByRestore(ErrorCode.CANNOT_RESTORE_TABLE, "change the parts of");
      }
      if (command instanceof Alter.ModifySetting modify) {
        checkSettings(modify.settings(), Replication.of(table.create()));
        requireCompactParts(table, modify.settings());
      } else if (command instanceof Alter.DropPartition drop && !drop.detached()) {
        requireSmallPartition(table, drop.partition(), alter.settings());
      }
    }
  }

  /** A resumed RESTORE adds a dropped partition again, but a merge can hide the gap of one part. */
  private static boolean disturbsRestore(Alter.Command command) {
    return command instanceof Alter.AttachPartition
        || command instanceof Alter.DetachPartition
        || command instanceof Alter.ReplacePartition
        || command instanceof Alter.MovePartitionToTable
        || command instanceof Alter.MovePartitionToShard
        || (command instanceof Alter.DropPartition drop
            && !drop.detached()
            && drop.partition() instanceof PartitionId.Part);
  }

  /** With granules of a fixed number of rows all parts are Wide, so thresholds would do nothing. */
  private static void requireCompactParts(TableState table, Map<String, Literal> settings) {
    for (SettingKey<Long> name :
        List.of(PartKeys.MIN_ROWS_FOR_WIDE_PART, PartKeys.MIN_BYTES_FOR_WIDE_PART)) {
      if (!table.definition().settings().adaptive() && name.given(settings).orElse(0L) > 0) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "setting %s would have no effect: table %s has index_granularity_bytes = 0, so"
                + " it cannot have Compact parts; leave the setting out",
            name,
            table.name().text());
      }
    }
  }

  /**
   * Checks the settings that a CREATE TABLE or an ALTER names.
   *
   * @throws EngineException NOT_IMPLEMENTED
   */
  public static void checkSettings(Map<String, Literal> settings, boolean replicated) {
    SettingsRegistry.checkTable(replicated ? Replication.judged(settings) : settings);
    if (replicated && TableKeys.TABLE_READONLY.in(settings)) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "setting %s is not supported for replicated tables, because other replicas could"
              + " still change the table; revoke the users' rights to write instead",
          TableKeys.TABLE_READONLY);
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
        table.storage().state(),
        "it has",
        part -> true,
        LimitKeys.MAX_TABLE_SIZE_TO_DROP,
        settings);
  }

  private static void requireSmallPartition(
      TableState table, PartitionId partition, Map<String, Literal> settings) {
    requireSmall(
        table,
        partition.text() + " has",
        PartitionIds.meant(table.definition(), partition, table.allocator()),
        LimitKeys.MAX_PARTITION_SIZE_TO_DROP,
        settings);
  }

  private static void requireSmall(
      TableState table,
      String subject,
      Predicate<PartName> dropped,
      SettingKey<Long> setting,
      Map<String, Literal> settings) {
    long most = setting.in(settings);
    long sizeBytes =
        table.partSet().active().stream()
            .filter(part -> dropped.test(part.name()))
            .flatMap(part -> part.loaded().stream())
            .mapToLong(LoadedPart::sizeBytes)
            .sum();
    if (most > 0 && sizeBytes > most) {
      throw EngineException.of(
          ErrorCode.TABLE_SIZE_EXCEEDS_MAX_DROP_SIZE_LIMIT,
          "nothing of table %s was dropped: %s %d bytes, more than %s = %d; if you mean to"
              + " delete that much, raise the setting, or set it to 0 for no limit",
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
    requireFreeSpace(
        table.storage().state(), LimitKeys.MIN_FREE_DISK_BYTES_TO_PERFORM_INSERT.in(settings));
  }

  @Internal
  public static void requireFreeSpace(TableState table, long least) {
    try {
      long freeBytes = least == 0 ? 0 : table.disks().freeBytes();
      if (freeBytes < least) {
        throw EngineException.of(
            ErrorCode.NOT_ENOUGH_SPACE,
            "can't insert into %s: the disk has %d free bytes, fewer than %s = %d; free some"
                + " space, and insert again",
            table.name().text(),
            freeBytes,
            LimitKeys.MIN_FREE_DISK_BYTES_TO_PERFORM_INSERT,
            least);
      }
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.NOT_ENOUGH_SPACE,
          "the insert is refused, because the free disk space could not be measured for the setting "
              + LimitKeys.MIN_FREE_DISK_BYTES_TO_PERFORM_INSERT
              + ": "
              + IoFailures.describe(e)
              + "; check the disk, and retry",
          e);
    }
  }

  /** Refuses another mutation when {@code number_of_mutations_to_throw} are unfinished. */
  @Internal
  public static void requireFewMutations(
      AbstractMergeTreeStorage table, Map<String, Literal> settings) {
    long most = LimitKeys.NUMBER_OF_MUTATIONS_TO_THROW.in(settings);
    if (most == 0) {
      most = TableKeys.NUMBER_OF_MUTATIONS_TO_THROW.in(table.create().settings());
    }
    long unfinished = table.mutations().stream().filter(one -> !one.toDo().isEmpty()).count();
    if (most > 0 && unfinished >= most) {
      throw EngineException.of(
          ErrorCode.TOO_MANY_MUTATIONS,
          "table %s has %d unfinished mutations, and %s = %d; wait for them, or see in"
              + " system.mutations why they are stuck",
          table.name().text(),
          unfinished,
          LimitKeys.NUMBER_OF_MUTATIONS_TO_THROW,
          most);
    }
  }
}
