package io.coppice.parts.table;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.parts.compress.CodecChain;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The settings of a MergeTree table that decide what a part looks like, under ClickHouse's names. A
 * setting that has a say in that and is not supported with the value given is an error, and so is
 * an unknown name. {@link SettingsRegistry} judges the others.
 *
 * <p>Immutable; any thread may use it.
 */
public record TableSettings(
    long indexGranularity,
    long indexGranularityBytes,
    long minIndexGranularityBytes,
    boolean constAdaptiveGranularity,
    long minBytesForWidePart,
    long minRowsForWidePart,
    long minCompressBlockSize,
    long maxCompressBlockSize,
    boolean compressMarks,
    CodecChain marksCodec,
    int marksBlockSize,
    boolean compressPrimaryKey,
    CodecChain primaryKeyCodec,
    int primaryKeyBlockSize,
    double sparseRatio,
    boolean exactDefaultCounts,
    boolean serializationWithTypes,
    boolean stringsWithSizes,
    boolean typesForNested,
    boolean sparseNullable,
    boolean marksForSubstreams,
    boolean framePerColumnInCompact,
    long packedSkipIndexMaxBytes,
    boolean escapeIndexFileNames,
    boolean hashLongFileNames,
    int maxFileNameLength,
    long adaptiveWriteBufferFromColumns,
    int adaptiveWriteBufferInitialBytes,
    boolean allowNullableKey,
    boolean allowFloatPartitionKey,
    boolean minMaxForBlockNumbers,
    boolean assignPartUuids,
    boolean fsyncAfterInsert,
    boolean fsyncPartDirectory,
    boolean shareNestedOffsets,
    CodecChain defaultCodec,
    Profile profile) {

  /** Which engine's defaults hold. */
  public enum Profile {
    /** What ClickHouse 26.7 writes. */
    MODERN,
    /**
     * What ClickHouse 18.16 reads: Wide, marks of fixed granularity, nothing compressed but data.
     */
    CLASSIC
  }

  private static final List<String> MERGE_SELECTORS =
      List.of("Manual", "Trivial", "StochasticSimple", "Simple");

  /** Whether ClickHouse has a setting of tables of that name. */
  public static boolean known(String name) {
    return SettingsRegistry.inTable(name).isPresent();
  }

  /**
   * The settings of a stored table without those for which {@link #of} would refuse it. Its parts
   * can be read all the same, and new ones are written without them.
   */
  public static Map<String, Literal> usable(Map<String, Literal> stored, Profile profile) {
    Map<String, Literal> usable = new LinkedHashMap<>(stored);
    usable
        .entrySet()
        .removeIf(
            one ->
                SettingsRegistry.inTable(one.getKey())
                    .map(setting -> changesParts(setting) && setting.refuses(one.getValue()))
                    // An unknown setting of a newer release may change the form of parts.
                    .orElse(profile == Profile.CLASSIC));
    return usable;
  }

  private static boolean changesParts(RegisteredSetting setting) {
    return setting.group().equals("parts");
  }

  /** The defaults of an engine. */
  public static TableSettings defaults(Profile profile) {
    return of(Map.of(), profile);
  }

  /**
   * The settings of a CREATE TABLE over the defaults of a profile.
   *
   * @throws EngineException UNKNOWN_SETTING, or NOT_IMPLEMENTED for a value that would change parts
   *     in a way that is not written
   */
  public static TableSettings of(Map<String, Literal> given, Profile profile) {
    Reader in = new Reader(given);
    boolean modern = profile == Profile.MODERN;
    // Forms of types that the part cannot tell are not written.
    boolean withTypes = in.oneOf("serialization_info_version", "with_types", "basic") && modern;
    TableSettings settings =
        new TableSettings(
            in.number("index_granularity", 8192),
            in.number("index_granularity_bytes", modern ? 10L << 20 : 0),
            in.number("min_index_granularity_bytes", 1024),
            in.flag("use_const_adaptive_granularity", false),
            in.number("min_bytes_for_wide_part", modern ? 10L << 20 : 0),
            in.number("min_rows_for_wide_part", 0),
            orDefault(in.number("min_compress_block_size", 0), 64L << 10),
            orDefault(in.number("max_compress_block_size", 0), 1L << 20),
            in.flag("compress_marks", modern),
            in.codec("marks_compression_codec", CodecChain.ZSTD_3),
            (int) in.bounded("marks_compress_block_size", 64 << 10, 1, 1 << 30),
            in.flag("compress_primary_key", modern),
            in.codec("primary_key_compression_codec", CodecChain.ZSTD_3),
            (int) in.bounded("primary_key_compress_block_size", 64 << 10, 1, 1 << 30),
            modern ? in.decimal("ratio_of_defaults_for_sparse_serialization", 0.9375) : in.only1(),
            in.flag("compute_exact_num_defaults_for_sparse_columns", false),
            withTypes,
            in.oneOf("string_serialization_version", "with_size_stream", "single_stream")
                && withTypes,
            in.flag("propagate_types_serialization_versions_to_nested_types", true),
            in.oneOf("nullable_serialization_version", "allow_sparse", "basic", false) && withTypes,
            in.flag("write_marks_for_substreams_in_compact_parts", true),
            in.flag("compress_per_column_in_compact_parts", true),
            in.number("packed_skip_index_max_bytes", 0),
            in.flag("escape_index_filenames", true),
            in.flag("replace_long_file_name_to_hash", modern),
            (int) in.bounded("max_file_name_length", 127, 0, 255),
            in.number("min_columns_to_activate_adaptive_write_buffer", modern ? 500 : 0),
            (int) in.bounded("adaptive_write_buffer_initial_size", 16384, 1, 1 << 30),
            in.flag("allow_nullable_key", false),
            in.flag("allow_floating_point_partition_key", false),
            in.oneOf(
                "part_minmax_index_columns",
                "with_block_number_offset",
                "partition_key_only",
                false),
            in.flag("assign_part_uuids", false),
            in.flag("fsync_after_insert", false),
            in.flag("fsync_part_directory", false),
            in.flag("share_nested_offsets", true),
            in.codec("default_compression_codec", CodecChain.LZ4),
            profile);
    in.checkTheRest();
    given.forEach(
        (name, value) ->
            SettingsRegistry.inTable(name)
                .filter(TableSettings::changesParts)
                .ifPresent(setting -> setting.check(value)));
    if (settings.indexGranularityBytes > 0
        && settings.indexGranularityBytes < settings.minIndexGranularityBytes) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "index_granularity_bytes = %d, expected min_index_granularity_bytes = %d or more, or 0",
          settings.indexGranularityBytes,
          settings.minIndexGranularityBytes);
    }
    if (settings.indexGranularity <= 0) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "index_granularity = %d, expected a positive number",
          settings.indexGranularity);
    }
    return settings;
  }

  private static long orDefault(long value, long whenZero) {
    return value == 0 ? whenZero : value;
  }

  /**
   * The same with files of marks of another form, as a part may have that was written with other
   * settings.
   *
   * @param compressed whether they are in frames
   * @param rows whether they tell the rows of granules
   * @param perStream whether those of Compact parts are of streams, not of columns
   */
  public TableSettings withMarks(boolean compressed, boolean rows, boolean perStream) {
    long granuleBytes = indexGranularityBytes > 0 ? indexGranularityBytes : 10L << 20;
    return with(
        indexGranularity,
        rows ? granuleBytes : 0,
        compressed,
        perStream,
        allowNullableKey,
        defaultCodec);
  }

  /** The same with another codec for columns that name none. */
  public TableSettings withDefaultCodec(CodecChain codec) {
    return with(
        indexGranularity,
        indexGranularityBytes,
        compressMarks,
        marksForSubstreams,
        allowNullableKey,
        codec);
  }

  /** The same for the parts of a projection, whose keys may always be NULL. */
  public TableSettings forProjection(long granuleRows, long granuleBytes) {
    return with(granuleRows, granuleBytes, compressMarks, marksForSubstreams, true, defaultCodec);
  }

  private TableSettings with(
      long granuleRows,
      long granuleBytes,
      boolean compressedMarks,
      boolean perStream,
      boolean nullableKey,
      CodecChain codec) {
    return new TableSettings(
        granuleRows,
        granuleBytes,
        minIndexGranularityBytes,
        constAdaptiveGranularity,
        minBytesForWidePart,
        minRowsForWidePart,
        minCompressBlockSize,
        maxCompressBlockSize,
        compressedMarks,
        marksCodec,
        marksBlockSize,
        compressPrimaryKey,
        primaryKeyCodec,
        primaryKeyBlockSize,
        sparseRatio,
        exactDefaultCounts,
        serializationWithTypes,
        stringsWithSizes,
        typesForNested,
        sparseNullable,
        perStream,
        framePerColumnInCompact,
        packedSkipIndexMaxBytes,
        escapeIndexFileNames,
        hashLongFileNames,
        maxFileNameLength,
        adaptiveWriteBufferFromColumns,
        adaptiveWriteBufferInitialBytes,
        nullableKey,
        allowFloatPartitionKey,
        minMaxForBlockNumbers,
        assignPartUuids,
        fsyncAfterInsert,
        fsyncPartDirectory,
        shareNestedOffsets,
        codec,
        profile);
  }

  /** Whether granules are sized by their bytes, which marks then tell. */
  public boolean adaptive() {
    return indexGranularityBytes > 0;
  }

  /** Longest name of a stream's file; longer ones are hashed. */
  public int fileNameLimit() {
    return hashLongFileNames ? maxFileNameLength : Integer.MAX_VALUE;
  }

  /** Takes settings one by one, so that what is left at the end is unknown. */
  private static final class Reader {
    private final Map<String, Literal> left;

    Reader(Map<String, Literal> given) {
      this.left = new TreeMap<>(given);
    }

    private Optional<SettingValue> value(String name) {
      return Optional.ofNullable(left.remove(name)).map(literal -> new SettingValue(name, literal));
    }

    private Optional<String> text(String name) {
      return value(name).map(SettingValue::text);
    }

    long number(String name, long fallback) {
      return bounded(name, fallback, 0, Long.MAX_VALUE);
    }

    long bounded(String name, long fallback, long least, long most) {
      Optional<SettingValue> given = value(name);
      if (given.isEmpty()) {
        return fallback;
      }
      long value = given.get().whole();
      if (value < least || value > most) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "setting %s = %s, expected a whole number from %d to %d",
            name,
            given.get().text(),
            least,
            most);
      }
      return value;
    }

    boolean flag(String name, boolean fallback) {
      return value(name).map(SettingValue::flag).orElse(fallback);
    }

    double decimal(String name, double fallback) {
      return value(name).map(SettingValue::decimal).orElse(fallback);
    }

    /** No column is sparse in the classic profile, whatever the ratio. */
    double only1() {
      text("ratio_of_defaults_for_sparse_serialization");
      return 1.0;
    }

    CodecChain codec(String name, CodecChain fallback) {
      return text(name).filter(t -> !t.isEmpty()).map(CodecChain::parse).orElse(fallback);
    }

    boolean oneOf(String name, String whenTrue, String whenFalse) {
      return oneOf(name, whenTrue, whenFalse, true);
    }

    boolean oneOf(String name, String whenTrue, String whenFalse, boolean fallback) {
      Optional<String> text = text(name);
      if (text.isEmpty()) {
        return fallback;
      }
      if (!text.get().equals(whenTrue) && !text.get().equals(whenFalse)) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "setting %s = %s is not written; %s and %s are",
            name,
            text.get(),
            whenTrue,
            whenFalse);
      }
      return text.get().equals(whenTrue);
    }

    void checkTheRest() {
      left.forEach(
          (name, value) -> {
            RegisteredSetting setting =
                SettingsRegistry.inTable(name)
                    .orElseThrow(
                        () ->
                            EngineException.of(
                                ErrorCode.UNKNOWN_SETTING,
                                "unknown setting %s of a MergeTree table",
                                name));
            checkValue(name, setting.type(), value);
          });
    }

    /** Refuses values that a setting without effect on parts could not have. */
    private void checkValue(String name, String type, Literal literal) {
      SettingValue value = new SettingValue(name, literal);
      switch (type) {
        case "Bool" -> value.flag();
        case "UInt64", "UInt32", "Seconds", "Milliseconds" -> value.whole();
        case "NonZeroUInt64" -> {
          if (value.whole() == 0) {
            throw EngineException.of(
                ErrorCode.BAD_ARGUMENTS, "setting %s = 0, expected more", name);
          }
        }
        case "Int64" -> value.signed();
        case "Float" -> value.decimal();
        case "MergeSelectorAlgorithm" -> {
          if (!MERGE_SELECTORS.contains(value.text())) {
            throw EngineException.of(
                ErrorCode.BAD_ARGUMENTS,
                "setting %s = %s, expected one of %s",
                name,
                value.text(),
                MERGE_SELECTORS);
          }
        }
        default -> {
          // Texts, lists of names and settings of the query: nothing is known of their values.
        }
      }
    }
  }
}
