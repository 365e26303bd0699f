package io.coppice.parts.set;

import io.coppice.base.error.EngineException;
import io.coppice.base.setting.Setting;
import io.coppice.base.setting.Setting.Unit;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.TableKeys;
import io.coppice.parts.format.FormatVersionFile;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.table.TableDefinition;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;

/**
 * What a {@link PartSet} goes by. Immutable.
 *
 * @param formatVersion how parts are named
 * @param hints what parts of old form do not say
 * @param oldPartsLifetime how long an outdated part stays before it may be deleted
 * @param maxSuspiciousBrokenParts most broken parts with which a directory still loads
 * @param maxSuspiciousBrokenPartsBytes most bytes in broken parts with which a directory still
 *     loads
 * @param fsyncPartDirectory whether a part that was added is there after a crash
 * @param readOnly whether nothing is changed: what a crash left stays, broken parts stay where they
 *     are and do not count
 */
public record PartSetSettings(
    FormatVersionFile formatVersion,
    LoadedPart.Hints hints,
    Duration oldPartsLifetime,
    long maxSuspiciousBrokenParts,
    long maxSuspiciousBrokenPartsBytes,
    boolean fsyncPartDirectory,
    boolean readOnly) {

  public static final Setting OLD_PARTS_LIFETIME =
      new Setting(
          TableKeys.OLD_PARTS_LIFETIME.name(),
          TableKeys.OLD_PARTS_LIFETIME.defaultValue().toSeconds(),
          Unit.SECONDS,
          0,
          1L << 32,
          TableKeys.OLD_PARTS_LIFETIME.description());

  public static final Setting MAX_SUSPICIOUS_BROKEN_PARTS =
      TableKeys.MAX_SUSPICIOUS_BROKEN_PARTS.asSetting(Unit.COUNT);

  public static final Setting MAX_SUSPICIOUS_BROKEN_PARTS_BYTES =
      TableKeys.MAX_SUSPICIOUS_BROKEN_PARTS_BYTES.asSetting(Unit.BYTES);

  /** ClickHouse's defaults, for tables whose parts are named by partition. */
  public static final PartSetSettings DEFAULTS =
      new PartSetSettings(
          FormatVersionFile.CUSTOM_PARTITIONING,
          LoadedPart.Hints.NONE,
          Duration.ofSeconds(OLD_PARTS_LIFETIME.defaultValue()),
          MAX_SUSPICIOUS_BROKEN_PARTS.defaultValue(),
          MAX_SUSPICIOUS_BROKEN_PARTS_BYTES.defaultValue(),
          false,
          false);

  public PartSetSettings {
    OLD_PARTS_LIFETIME.check(oldPartsLifetime.toSeconds());
    MAX_SUSPICIOUS_BROKEN_PARTS.check(maxSuspiciousBrokenParts);
    MAX_SUSPICIOUS_BROKEN_PARTS_BYTES.check(maxSuspiciousBrokenPartsBytes);
  }

  /** The defaults, with what a table's definition says. */
  public static PartSetSettings of(TableDefinition table) {
    return new PartSetSettings(
        table.oldSyntax() ? FormatVersionFile.MONTHLY : FormatVersionFile.CUSTOM_PARTITIONING,
        new LoadedPart.Hints(OptionalLong.of(table.settings().indexGranularity())),
        DEFAULTS.oldPartsLifetime,
        DEFAULTS.maxSuspiciousBrokenParts,
        DEFAULTS.maxSuspiciousBrokenPartsBytes,
        table.settings().fsyncPartDirectory(),
        false);
  }

  /**
   * These with what the settings of a CREATE TABLE say of them.
   *
   * @throws EngineException for a value that ClickHouse would refuse, with its code
   */
  public PartSetSettings with(Map<String, Literal> given) {
    return oldPartsLifetime(TableKeys.OLD_PARTS_LIFETIME.given(given).orElse(oldPartsLifetime))
        .brokenParts(
            TableKeys.MAX_SUSPICIOUS_BROKEN_PARTS.given(given).orElse(maxSuspiciousBrokenParts),
            TableKeys.MAX_SUSPICIOUS_BROKEN_PARTS_BYTES
                .given(given)
                .orElse(maxSuspiciousBrokenPartsBytes));
  }

  /** These with another lifetime of outdated parts. */
  public PartSetSettings oldPartsLifetime(Duration lifetime) {
    return new PartSetSettings(
        formatVersion,
        hints,
        lifetime,
        maxSuspiciousBrokenParts,
        maxSuspiciousBrokenPartsBytes,
        fsyncPartDirectory,
        readOnly);
  }

  /** These with other limits of broken parts. */
  public PartSetSettings brokenParts(long most, long mostBytes) {
    return new PartSetSettings(
        formatVersion, hints, oldPartsLifetime, most, mostBytes, fsyncPartDirectory, readOnly);
  }

  /** These with parts that are there after a crash once they were added, or without. */
  public PartSetSettings fsyncPartDirectory(boolean sync) {
    return new PartSetSettings(
        formatVersion,
        hints,
        oldPartsLifetime,
        maxSuspiciousBrokenParts,
        maxSuspiciousBrokenPartsBytes,
        sync,
        readOnly);
  }

  /** These with a directory of which nothing is changed, or one that is written. */
  public PartSetSettings readOnly(boolean only) {
    return new PartSetSettings(
        formatVersion,
        hints,
        oldPartsLifetime,
        maxSuspiciousBrokenParts,
        maxSuspiciousBrokenPartsBytes,
        fsyncPartDirectory,
        only);
  }
}
