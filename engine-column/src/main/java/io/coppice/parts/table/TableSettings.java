package io.coppice.parts.table;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.MergeKeys;
import io.coppice.language.setting.PartKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.setting.SettingType;
import io.coppice.language.setting.TableKeys;
import io.coppice.parts.compress.CodecChain;
import java.util.LinkedHashMap;
import java.util.Map;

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
    Profile profile,
    SemiStructuredSettings semiStructured,
    TextIndexLayout textIndexLayout,
    boolean allowWrappedAverages) {
  /** For a table whose merges refuse to wrap the sum of an average. */
  public TableSettings(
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
      Profile profile,
      SemiStructuredSettings semiStructured,
      TextIndexLayout textIndexLayout) {
    this(
        indexGranularity,
        indexGranularityBytes,
        minIndexGranularityBytes,
        constAdaptiveGranularity,
        minBytesForWidePart,
        minRowsForWidePart,
        minCompressBlockSize,
        maxCompressBlockSize,
        compressMarks,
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
        marksForSubstreams,
        framePerColumnInCompact,
        packedSkipIndexMaxBytes,
        escapeIndexFileNames,
        hashLongFileNames,
        maxFileNameLength,
        adaptiveWriteBufferFromColumns,
        adaptiveWriteBufferInitialBytes,
        allowNullableKey,
        allowFloatPartitionKey,
        minMaxForBlockNumbers,
        assignPartUuids,
        fsyncAfterInsert,
        fsyncPartDirectory,
        shareNestedOffsets,
        defaultCodec,
        profile,
        semiStructured,
        textIndexLayout,
        false);
  }

  /** With the default settings of Variant, Dynamic, JSON and text indexes. */
  public TableSettings(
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
    this(
        indexGranularity,
        indexGranularityBytes,
        minIndexGranularityBytes,
        constAdaptiveGranularity,
        minBytesForWidePart,
        minRowsForWidePart,
        minCompressBlockSize,
        maxCompressBlockSize,
        compressMarks,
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
        marksForSubstreams,
        framePerColumnInCompact,
        packedSkipIndexMaxBytes,
        escapeIndexFileNames,
        hashLongFileNames,
        maxFileNameLength,
        adaptiveWriteBufferFromColumns,
        adaptiveWriteBufferInitialBytes,
        allowNullableKey,
        allowFloatPartitionKey,
        minMaxForBlockNumbers,
        assignPartUuids,
        fsyncAfterInsert,
        fsyncPartDirectory,
        shareNestedOffsets,
        defaultCodec,
        profile,
        SemiStructuredSettings.of(Map.of()),
        textIndexLayout(Map.of()));
  }

  /** Which engine's defaults hold. */
  public enum Profile {
    /** What ClickHouse 26.7 writes. */
    MODERN,
    /**
     * What ClickHouse 18.16 reads: Wide, marks of fixed granularity, nothing compressed but data.
     */
    CLASSIC
  }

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
    given.forEach(TableSettings::checkValue);
    boolean modern = profile == Profile.MODERN;
    // Forms of types that the part cannot tell are not written.
    boolean withTypes =
        PartKeys.SERIALIZATION_INFO_VERSION.in(given).equals("with_types") && modern;
    TableSettings settings =
        new TableSettings(
            PartKeys.INDEX_GRANULARITY.in(given),
            modern
                ? PartKeys.INDEX_GRANULARITY_BYTES.in(given)
                : PartKeys.INDEX_GRANULARITY_BYTES.given(given).orElse(0L),
            PartKeys.MIN_INDEX_GRANULARITY_BYTES.in(given),
            PartKeys.USE_CONST_ADAPTIVE_GRANULARITY.in(given),
            modern
                ? PartKeys.MIN_BYTES_FOR_WIDE_PART.in(given)
                : PartKeys.MIN_BYTES_FOR_WIDE_PART.given(given).orElse(0L),
            PartKeys.MIN_ROWS_FOR_WIDE_PART.in(given),
            orDefault(PartKeys.MIN_COMPRESS_BLOCK_SIZE.in(given), 64L << 10),
            orDefault(PartKeys.MAX_COMPRESS_BLOCK_SIZE.in(given), 1L << 20),
            PartKeys.COMPRESS_MARKS.given(given).orElse(modern),
            codec(PartKeys.MARKS_COMPRESSION_CODEC, given, CodecChain.ZSTD_3),
            atMost(1 << 30, PartKeys.MARKS_COMPRESS_BLOCK_SIZE, given),
            PartKeys.COMPRESS_PRIMARY_KEY.given(given).orElse(modern),
            codec(PartKeys.PRIMARY_KEY_COMPRESSION_CODEC, given, CodecChain.ZSTD_3),
            atMost(1 << 30, PartKeys.PRIMARY_KEY_COMPRESS_BLOCK_SIZE, given),
            modern ? PartKeys.RATIO_OF_DEFAULTS_FOR_SPARSE_SERIALIZATION.in(given) : 1.0,
            PartKeys.COMPUTE_EXACT_NUM_DEFAULTS_FOR_SPARSE_COLUMNS.in(given),
            withTypes,
            PartKeys.STRING_SERIALIZATION_VERSION.in(given).equals("with_size_stream") && withTypes,
            PartKeys.PROPAGATE_TYPES_SERIALIZATION_VERSIONS_TO_NESTED_TYPES.in(given),
            PartKeys.NULLABLE_SERIALIZATION_VERSION.in(given).equals("allow_sparse") && withTypes,
            PartKeys.WRITE_MARKS_FOR_SUBSTREAMS_IN_COMPACT_PARTS.in(given),
            PartKeys.COMPRESS_PER_COLUMN_IN_COMPACT_PARTS.in(given),
            PartKeys.PACKED_SKIP_INDEX_MAX_BYTES.in(given),
            PartKeys.ESCAPE_INDEX_FILENAMES.in(given),
            PartKeys.REPLACE_LONG_FILE_NAME_TO_HASH.given(given).orElse(modern),
            (int)
                Math.min(
                    255,
                    PartKeys.MAX_FILE_NAME_LENGTH.in(given)), // no file system has longer names
            modern
                ? PartKeys.MIN_COLUMNS_TO_ACTIVATE_ADAPTIVE_WRITE_BUFFER.in(given)
                : PartKeys.MIN_COLUMNS_TO_ACTIVATE_ADAPTIVE_WRITE_BUFFER.given(given).orElse(0L),
            atMost(1 << 30, PartKeys.ADAPTIVE_WRITE_BUFFER_INITIAL_SIZE, given),
            TableKeys.ALLOW_NULLABLE_KEY.in(given),
            TableKeys.ALLOW_FLOATING_POINT_PARTITION_KEY.in(given),
            is(given, "part_minmax_index_columns", "with_block_number_offset"),
            is(given, "assign_part_uuids", "1"),
            PartKeys.FSYNC_AFTER_INSERT.in(given),
            PartKeys.FSYNC_PART_DIRECTORY.in(given),
            !is(given, "share_nested_offsets", "0"),
            codec(PartKeys.DEFAULT_COMPRESSION_CODEC, given, CodecChain.LZ4),
            profile,
            SemiStructuredSettings.of(given),
            textIndexLayout(given),
            MergeKeys.ALLOW_WRAPPED_AVERAGES.in(given));

    if (settings.indexGranularityBytes > 0
        && settings.indexGranularityBytes < settings.minIndexGranularityBytes) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "index_granularity_bytes = %s is below min_index_granularity_bytes = %s; raise"
              + " index_granularity_bytes, or set it to 0",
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

  /**
   * Refuses an unknown name, a value that its type does not have, and a form of parts that is not
   * written.
   */
  private static void checkValue(String name, Literal value) {
    RegisteredSetting setting =
        SettingsRegistry.inTable(name)
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.UNKNOWN_SETTING,
                        "unknown setting %s of a MergeTree table",
                        name));
    SettingType type = SettingType.named(setting.type());
    if (type == SettingType.BOOL) {
      new SettingValue(name, value).flag();
    } else {
      SettingsRegistry.tableKey(name)
          .ifPresentOrElse(key -> key.canonical(value), () -> type.parse(name, value));
    }
    if (changesParts(setting)) {
      setting.check(value);
    }
  }

  /** Whether a setting that is not honoured, but that a stored table may have, has a value. */
  private static boolean is(Map<String, Literal> given, String name, String value) {
    return given.containsKey(name)
        && SettingsRegistry.ofTables().get(name).text(given.get(name)).equals(value);
  }

  private static int atMost(int max, SettingKey<Long> key, Map<String, Literal> given) {
    long value = key.in(given);
    if (value > max) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "setting %s = %d, expected at most %d", key, value, max);
    }
    return (int) value;
  }

  private static CodecChain codec(
      SettingKey<String> key, Map<String, Literal> given, CodecChain otherwise) {
    return key.given(given)
        .filter(text -> !text.isEmpty())
        .map(CodecChain::parse)
        .orElse(otherwise);
  }

  private static TextIndexLayout textIndexLayout(Map<String, Literal> given) {
    return new TextIndexLayout(
        blockSize(PartKeys.TEXT_INDEX_DICTIONARY_BLOCK_SIZE.in(given)),
        PartKeys.TEXT_INDEX_DICTIONARY_BLOCK_FRONTCODING_COMPRESSION.in(given),
        blockSize(PartKeys.TEXT_INDEX_POSTING_LIST_BLOCK_SIZE.in(given)),
        PartKeys.TEXT_INDEX_POSTING_LIST_CODEC.in(given).equals("bitpacking"));
  }

  private static int blockSize(long unsigned) {
    return unsigned < 0 || unsigned > Integer.MAX_VALUE ? Integer.MAX_VALUE : (int) unsigned;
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
        profile,
        semiStructured,
        textIndexLayout,
        true); // queries check the table's rows before they use such averages
  }

  /** Whether granules are sized by their bytes, which marks then tell. */
  public boolean adaptive() {
    return indexGranularityBytes > 0;
  }

  /** Longest name of a stream's file; longer ones are hashed. */
  public int fileNameLimit() {
    return hashLongFileNames ? maxFileNameLength : Integer.MAX_VALUE;
  }
}
