package io.coppice.backup.run;

import io.coppice.backup.cluster.Participant;
import io.coppice.backup.store.S3Retries;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.Backoff;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ServerKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.setting.SettingType;
import io.coppice.language.setting.TableKeys;
import io.coppice.language.statement.Backup;
import io.coppice.parts.table.SettingValue;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;

/** The SETTINGS of a BACKUP or RESTORE, checked and typed. Immutable. */
public final class BackupSettings {
  /** The settings of a session that a statement honours. */
  public static final Set<String> OF_SESSION =
      Set.of(
          ServerKeys.MAX_BACKUP_BANDWIDTH.name(),
          ServerKeys.BACKUP_RESTORE_FAILURE_AFTER_HOST_DISCONNECTED_FOR_SECONDS.name(),
          ServerKeys.BACKUP_RESTORE_S3_RETRY_ATTEMPTS.name(),
          ServerKeys.BACKUP_RESTORE_S3_RETRY_INITIAL_BACKOFF_MS.name(),
          ServerKeys.BACKUP_RESTORE_S3_RETRY_MAX_BACKOFF_MS.name(),
          ServerKeys.RESTORE_REPLACE_EXTERNAL_DICTIONARY_SOURCE_TO_NULL.name(),
          ServerKeys.S3_REQUEST_TIMEOUT_MS.name());

  /** Carries the operation's UUID to the hosts of a cluster. */
  static final String OPERATION = "coppice_operation";

  /** Asks a host only to send its spools. */
  static final String SPOOLS_ONLY = "coppice_spools_only";

  static final String ALLOW_INCOMPLETE = "coppice_allow_incomplete";

  /** Lists what the user of a RESTORE may not create: {@link #ACCESS} and {@link #FUNCTION}. */
  public static final String WITHHELD = "coppice_withheld";

  /** The setting for users, roles, row policies, profiles and quotas. */
  public static final String ACCESS = "create_access";

  /** The setting for SQL functions. */
  public static final String FUNCTION = "create_function";

  /** Lets a restored table or database not be a replica of the one that other servers have. */
  public static final String ALLOW_SEPARATE = "coppice_allow_separate_replica";

  /** Refuses rows that have not passed each CHECK of the table that gets them. */
  public static final String REQUIRE_CHECKS = "coppice_require_checks";

  /** Lets a table keep the ids of rows that it has yet to delete. */
  public static final String ALLOW_LAGGING = "coppice_allow_lagging_tables";

  /** Lets a resumed RESTORE add parts again that were removed from a table in use. */
  public static final String ALLOW_REMOVED_PARTS = "coppice_allow_removed_parts";

  /** Accepts a pending CLEAR of a column that the table of the backup lacks. */
  public static final String SKIP_UNKNOWN_CLEARS = "coppice_skip_unknown_clears";

  /** Accepts new names under which a view filters other reads. */
  static final String ALLOW_CHANGED_FILTERS = "coppice_allow_changed_filters";

  private static final String RESUMABLE = "coppice_resumable";
  private static final String TAKE_OVER = "coppice_take_over";
  private static final String NAME_GENERATOR = "data_file_name_generator";
  private static final String PREFIX_LENGTH = "data_file_name_prefix_length";
  private static final long DEFAULT_PREFIX_LENGTH = 3;

  private static final Set<String> COMMON =
      Set.of(
          "id",
          "async",
          "structure_only",
          "shard_num",
          "replica_num",
          "coppice_fsync",
          RESUMABLE,
          ALLOW_CHANGED_FILTERS,
          NAME_GENERATOR,
          PREFIX_LENGTH,
          "allow_s3_native_copy");
  private static final Set<String> OF_BACKUP =
      Set.of(
          "deduplicate_files",
          "compression_method",
          "compression_level",
          "coppice_wait_for_rows",
          TAKE_OVER,
          ALLOW_INCOMPLETE);
  private static final Set<String> OF_RESTORE =
      Set.of(
          "allow_non_empty_tables",
          "create_table",
          "create_database",
          ACCESS,
          FUNCTION,
          WITHHELD,
          REQUIRE_CHECKS,
          "shard_num_in_backup",
          "replica_num_in_backup",
          ALLOW_LAGGING,
          ALLOW_REMOVED_PARTS,
          SKIP_UNKNOWN_CLEARS,
          ALLOW_SEPARATE,
          "coppice_keep_replica_path",
          "coppice_skip_mutations",
          TableKeys.STORAGE_POLICY.name());

  /** They choose how ClickHouse copies or checks. Coppice checks each byte that it reads. */
  private static final Set<String> HARMLESS =
      Set.of(
          "allow_azure_native_copy",
          "allow_checksums_from_remote_paths",
          "allow_different_database_def",
          "check_parts",
          "check_projection_parts",
          "read_from_filesystem_cache",
          "use_same_s3_credentials_for_base_backup");

  /** Accepted only when they are off or empty. */
  private static final Set<String> REFUSED =
      Set.of(
          "allow_backup_broken_projections",
          "allow_different_table_def",
          "password",
          "restore_broken_parts_as_detached",
          "s3_storage_class");

  private final Map<String, Literal> values;

  /** Whether RESTORE creates a table or database. */
  enum Creation {
    ALWAYS,
    NEVER,
    IF_MISSING
  }

  /**
   * @throws EngineException UNKNOWN_SETTING; NOT_IMPLEMENTED; WRONG_BACKUP_SETTINGS
   */
  BackupSettings(Backup statement) {
    values = statement.settings();
    values.forEach(
        (name, value) -> {
          if (REFUSED.contains(name) && !SettingType.text(value).matches("(?i)0|false|")) {
            throw EngineException.of(
                ErrorCode.NOT_IMPLEMENTED,
                "the setting %s is not supported for backups; leave it out",
                name);
          }
          if (!OF_SESSION.contains(name) && !isOwn(name, statement.restore())) {
            throw EngineException.of(
                ErrorCode.UNKNOWN_SETTING,
                "%s has no setting %s",
                statement.restore() ? "RESTORE" : "BACKUP",
                name);
          }
        });
    if (!deduplicate() && statement.base().isPresent()) {
      throw wrong("an incremental backup needs deduplicate_files = 1");
    }
    if (!text(NAME_GENERATOR).orElse("").matches("(?i)|0|false|checksum")) {
      throw wrong("the setting " + NAME_GENERATOR + " must be 'checksum' or ''");
    }
    if (takeOver() && !resumable()) {
      throw wrong(
          "the setting "
              + TAKE_OVER
              + " works only together with "
              + RESUMABLE
              + " = 1 and coppice_fsync = 1");
    }
    if (!text("compression_method").orElse("").matches("|deflate|store")) {
      throw wrong(
          "compression_method applies only to zip archives, and must be 'deflate' or 'store'");
    }
    if (id().filter(
            id ->
                id.codePoints()
                    .anyMatch(c -> c < ' ' || Character.getType(c) == Character.SURROGATE))
        .isPresent()) {
      throw wrong("the setting id must be UTF-8 without control characters");
    }
  }

  /** Whether a setting belongs to the statement, and not to the session. */
  public static boolean isOwn(String name, boolean restore) {
    return Stream.of(COMMON, restore ? OF_RESTORE : OF_BACKUP, HARMLESS, REFUSED)
        .anyMatch(names -> names.contains(name));
  }

  /** Whether a statement returns before its work is done. */
  public static boolean isAsync(Backup statement) {
    Literal value = statement.settings().get("async");
    return statement.async() || (value != null && new SettingValue("async", value).flag());
  }

  private static EngineException wrong(String message) {
    return new EngineException(ErrorCode.WRONG_BACKUP_SETTINGS, message);
  }

  private Optional<SettingValue> value(String name) {
    return Optional.ofNullable(values.get(name)).map(literal -> new SettingValue(name, literal));
  }

  private Optional<String> text(String name) {
    return Optional.ofNullable(values.get(name))
        .map(value -> value instanceof Literal.StringLiteral text ? text.value() : value.text());
  }

  private boolean flag(String name, boolean otherwise) {
    return value(name).map(SettingValue::flag).orElse(otherwise);
  }

  /** A number, which is 0 if it is not given. */
  private long number(String name) {
    return value(name).map(SettingValue::whole).orElse(0L);
  }

  Optional<String> id() {
    return text("id").filter(id -> !id.isEmpty());
  }

  boolean withData() {
    return !flag("structure_only", false);
  }

  boolean durable() {
    return flag("coppice_fsync", true);
  }

  /** Files that were not synced could be lost after a later attempt has compared them. */
  boolean resumable() {
    return flag(RESUMABLE, true) && durable();
  }

  boolean takeOver() {
    return flag(TAKE_OVER, false);
  }

  /**
   * The settings that the hosts of a cluster get. Earlier releases refuse those that are left out.
   */
  Map<String, Literal> ofHosts(boolean restore) {
    Map<String, Literal> kept = new LinkedHashMap<>(values);
    kept.remove(TAKE_OVER);
    kept.remove(WITHHELD);
    if (!restore) {
      kept.remove(RESUMABLE);
    }
    return kept;
  }

  /** How many digits name a directory, if files are named by their checksums. */
  OptionalLong checksumPrefixLength() {
    return deduplicate() && text(NAME_GENERATOR).orElse("").equalsIgnoreCase("checksum")
        ? OptionalLong.of(
            value(PREFIX_LENGTH).map(SettingValue::whole).orElse(DEFAULT_PREFIX_LENGTH))
        : OptionalLong.empty();
  }

  boolean copyInside() {
    return flag("allow_s3_native_copy", true);
  }

  /** The policy of the tables that a RESTORE creates, in place of their own; '' for none. */
  Optional<String> storagePolicy() {
    return text(TableKeys.STORAGE_POLICY.name());
  }

  boolean deduplicate() {
    return flag("deduplicate_files", true);
  }

  boolean waitForRows() {
    return withData() && flag("coppice_wait_for_rows", true);
  }

  boolean allowIncomplete() {
    return flag(ALLOW_INCOMPLETE, false);
  }

  int compressionLevel() {
    return text("compression_method").equals(Optional.of("store"))
        ? 0
        : (int)
            Math.max(
                -1, Math.min(99, value("compression_level").map(SettingValue::signed).orElse(-1L)));
  }

  long bytesPerSecond() {
    return ServerKeys.MAX_BACKUP_BANDWIDTH.in(values);
  }

  /** The setting's 0 means no limit. */
  Duration hostTimeout() {
    long seconds = ServerKeys.BACKUP_RESTORE_FAILURE_AFTER_HOST_DISCONNECTED_FOR_SECONDS.in(values);
    return Duration.ofSeconds(
        seconds == 0 ? Integer.MAX_VALUE : Math.min(seconds, Integer.MAX_VALUE));
  }

  S3Retries s3Retries() {
    return new S3Retries(
        ServerKeys.BACKUP_RESTORE_S3_RETRY_ATTEMPTS.in(values),
        new Backoff(
            millis(ServerKeys.BACKUP_RESTORE_S3_RETRY_INITIAL_BACKOFF_MS),
            millis(ServerKeys.BACKUP_RESTORE_S3_RETRY_MAX_BACKOFF_MS)),
        millis(ServerKeys.S3_REQUEST_TIMEOUT_MS));
  }

  private Duration millis(SettingKey<Long> key) {
    return Duration.ofMillis(Math.min(key.in(values), Integer.MAX_VALUE));
  }

  /** Whether a host takes part, by {@code shard_num} and {@code replica_num}. */
  boolean includes(Participant host) {
    long shard = number("shard_num");
    long replica = number("replica_num");
    return (shard == 0 || shard == host.shard()) && (replica == 0 || replica == host.replica());
  }

  boolean oneShard() {
    return number("shard_num") > 0;
  }

  long shardInBackup() {
    return number("shard_num_in_backup");
  }

  long replicaInBackup() {
    return number("replica_num_in_backup");
  }

  boolean requiresChecks() {
    return flag(REQUIRE_CHECKS, false);
  }

  boolean allowNonEmpty() {
    return flag("allow_non_empty_tables", false);
  }

  boolean allowLagging() {
    return flag(ALLOW_LAGGING, false);
  }

  boolean allowRemovedParts() {
    return flag(ALLOW_REMOVED_PARTS, false);
  }

  boolean skipUnknownClears() {
    return flag(SKIP_UNKNOWN_CLEARS, false);
  }

  boolean allowChangedFilters() {
    return flag(ALLOW_CHANGED_FILTERS, false);
  }

  boolean allowSeparate() {
    return flag(ALLOW_SEPARATE, false);
  }

  boolean refusesExternalSources() {
    return ServerKeys.RESTORE_REPLACE_EXTERNAL_DICTIONARY_SOURCE_TO_NULL.in(values);
  }

  boolean oneReplica() {
    return number("replica_num") > 0;
  }

  boolean keepReplicaPath() {
    return flag("coppice_keep_replica_path", false);
  }

  boolean skipMutations() {
    return flag("coppice_skip_mutations", false);
  }

  String withheld() {
    return text(WITHHELD).orElse("");
  }

  RestoreTarget.Existing existing(String name) {
    String text = text(name).orElse("if not exists").toLowerCase(Locale.ROOT).replace('-', ' ');
    return switch (text) {
      case "1", "true", "create" -> RestoreTarget.Existing.REFUSE;
      case "if not exists", "create if not exists" -> RestoreTarget.Existing.KEEP;
      case "replace", "create or replace", "or replace" -> RestoreTarget.Existing.REPLACE;
      default -> throw wrong(name + " must be 'create', 'if not exists' or 'replace'");
    };
  }

  Creation creation(String name) {
    String text = text(name).orElse("if not exists").toLowerCase(Locale.ROOT).replace('-', ' ');
    return switch (text) {
      case "1", "true", "create" -> Creation.ALWAYS;
      case "0", "false", "must exist" -> Creation.NEVER;
      case "if not exists", "create if not exists" -> Creation.IF_MISSING;
      default -> throw wrong(name + " must be 'create', 'must exist' or 'if not exists'");
    };
  }
}
