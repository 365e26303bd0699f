package io.coppice.language.setting;

import java.util.OptionalLong;

/** The table settings that decide the form of a part. */
public final class PartKeys {
  static final SettingTopic KEYS = new SettingTopic("Parts");

  public static final SettingKey<Long> INDEX_GRANULARITY =
      KEYS.count("index_granularity", 8192, "The most rows of a granule.");
  public static final SettingKey<Long> INDEX_GRANULARITY_BYTES =
      KEYS.count(
          "index_granularity_bytes",
          10_485_760,
          "The most bytes of a granule. 0 means granules of a fixed number of rows, as"
              + " in ClickHouse 18.16.");
  public static final SettingKey<Long> MIN_INDEX_GRANULARITY_BYTES =
      KEYS.count(
          "min_index_granularity_bytes",
          1024,
          "The lowest allowed index_granularity_bytes other than 0.");
  public static final SettingKey<Boolean> USE_CONST_ADAPTIVE_GRANULARITY =
      KEYS.flag(
          "use_const_adaptive_granularity",
          false,
          "All granules of a part have the same number of rows.");
  public static final SettingKey<Long> MIN_BYTES_FOR_WIDE_PART =
      KEYS.count(
          "min_bytes_for_wide_part",
          10_485_760,
          "A part with fewer bytes than this is stored as Compact, with all columns in"
              + " one file. A larger part is Wide, with files for each column, unless it has"
              + " fewer rows than min_rows_for_wide_part.");
  public static final SettingKey<Long> MIN_ROWS_FOR_WIDE_PART =
      KEYS.count(
          "min_rows_for_wide_part",
          0,
          "A part with fewer rows is stored as Compact, with all columns in one file.");
  public static final SettingKey<Long> MIN_COMPRESS_BLOCK_SIZE =
      KEYS.count(
          "min_compress_block_size",
          0,
          "A compressed block ends at the next granule boundary once it has this many"
              + " bytes. 0 means 64 KiB.");
  public static final SettingKey<Long> MAX_COMPRESS_BLOCK_SIZE =
      KEYS.count(
          "max_compress_block_size",
          0,
          "A column's data is compressed in blocks. This is the most bytes of a block"
              + " before compression. 0 means 1 MiB.");
  public static final SettingKey<String> DEFAULT_COMPRESSION_CODEC =
      KEYS.text(
          "default_compression_codec", "", "The codec of columns that name none. Empty means LZ4.");
  public static final SettingKey<Boolean> COMPRESS_MARKS =
      KEYS.flag(
          "compress_marks",
          true,
          "The marks files, which locate each granule in a column's data, are compressed.");
  public static final SettingKey<String> MARKS_COMPRESSION_CODEC =
      KEYS.text("marks_compression_codec", "ZSTD(3)", "The codec of the files of marks.");
  public static final SettingKey<Long> MARKS_COMPRESS_BLOCK_SIZE =
      KEYS.positive(
          "marks_compress_block_size",
          65_536,
          "The number of bytes of marks in a compressed frame.");
  public static final SettingKey<Boolean> COMPRESS_PRIMARY_KEY =
      KEYS.flag("compress_primary_key", true, "The primary index is compressed.");
  public static final SettingKey<String> PRIMARY_KEY_COMPRESSION_CODEC =
      KEYS.text("primary_key_compression_codec", "ZSTD(3)", "The codec of the primary index.");
  public static final SettingKey<Long> PRIMARY_KEY_COMPRESS_BLOCK_SIZE =
      KEYS.positive(
          "primary_key_compress_block_size",
          65_536,
          "The primary index is compressed in blocks. This is the number of bytes of a"
              + " block before compression.");
  public static final SettingKey<Double> RATIO_OF_DEFAULTS_FOR_SPARSE_SERIALIZATION =
      KEYS.float32(
          "ratio_of_defaults_for_sparse_serialization",
          0.9375,
          "If more than this share of a column's values are the type's default, such as"
              + " 0, the column is stored sparse: only its other values are written. 1 means"
              + " never.");
  public static final SettingKey<Boolean> COMPUTE_EXACT_NUM_DEFAULTS_FOR_SPARSE_COLUMNS =
      KEYS.flag(
          "compute_exact_num_defaults_for_sparse_columns",
          false,
          "The share of default values that ratio_of_defaults_for_sparse_serialization"
              + " tests is counted exactly. With 0, it is estimated from a sample.");
  public static final SettingKey<String> SERIALIZATION_INFO_VERSION =
      KEYS.choice(
          "serialization_info_version",
          "MergeTreeSerializationInfoVersion",
          "with_types|basic",
          "With with_types, a part's file serialization.json records how each type is"
              + " stored. With basic, it does not, so string_serialization_version and"
              + " nullable_serialization_version have no effect. Each string is then stored"
              + " together with its length, and no Nullable column is stored sparse.");
  public static final SettingKey<String> STRING_SERIALIZATION_VERSION =
      KEYS.choice(
          "string_serialization_version",
          "MergeTreeStringSerializationVersion",
          "with_size_stream|single_stream",
          "With with_size_stream, the lengths of a column's strings are stored apart"
              + " from their bytes. With single_stream, each length is stored together with"
              + " its string.");
  public static final SettingKey<String> NULLABLE_SERIALIZATION_VERSION =
      KEYS.choice(
          "nullable_serialization_version",
          "MergeTreeNullableSerializationVersion",
          "basic|allow_sparse",
          "With allow_sparse, a Nullable column may be stored sparse, as"
              + " ratio_of_defaults_for_sparse_serialization describes. With basic, it never"
              + " is.");
  public static final SettingKey<Boolean> PROPAGATE_TYPES_SERIALIZATION_VERSIONS_TO_NESTED_TYPES =
      KEYS.flag(
          "propagate_types_serialization_versions_to_nested_types",
          true,
          "string_serialization_version also applies to strings inside arrays, maps and"
              + " Nullable.");
  public static final SettingKey<String> DYNAMIC_SERIALIZATION_VERSION =
      KEYS.choice(
          "dynamic_serialization_version",
          "MergeTreeDynamicSerializationVersion",
          "v3|v1|v2",
          "The version of the format in which a Dynamic column stores its list of types.");
  public static final SettingKey<String> OBJECT_SERIALIZATION_VERSION =
      KEYS.choice(
          "object_serialization_version",
          "MergeTreeObjectSerializationVersion",
          "v3|v1|v2",
          "The version of the format in which a part stores a JSON column. Up to"
              + " max_dynamic_paths paths of the documents get files of their own. v1 and v2"
              + " store all other paths in one map. With v3,"
              + " object_shared_data_serialization_version chooses how the other paths are"
              + " stored.");
  public static final SettingKey<String> OBJECT_SHARED_DATA_SERIALIZATION_VERSION =
      KEYS.choice(
          "object_shared_data_serialization_version",
          "MergeTreeObjectSharedDataSerializationVersion",
          "advanced|map|map_with_buckets",
          "How merged parts store the JSON paths that have no column of their own. map"
              + " stores them all in one map. map_with_buckets spreads them over several maps,"
              + " called buckets. advanced lets a query read one path alone, but stores the data"
              + " twice.");
  public static final SettingKey<String>
      OBJECT_SHARED_DATA_SERIALIZATION_VERSION_FOR_ZERO_LEVEL_PARTS =
          KEYS.choice(
              "object_shared_data_serialization_version_for_zero_level_parts",
              "MergeTreeObjectSharedDataSerializationVersion",
              "map_with_buckets|map|advanced",
              "How newly inserted parts store the JSON paths that have no column of their own.");
  public static final SettingKey<Long> OBJECT_SHARED_DATA_BUCKETS_FOR_WIDE_PART =
      KEYS.positive(
          "object_shared_data_buckets_for_wide_part",
          32,
          "The number of buckets over which a Wide part spreads the JSON paths that have"
              + " no column of their own, at most 256.");
  public static final SettingKey<Long> OBJECT_SHARED_DATA_BUCKETS_FOR_COMPACT_PART =
      KEYS.positive(
          "object_shared_data_buckets_for_compact_part",
          8,
          "The number of buckets over which a Compact part spreads the JSON paths that"
              + " have no column of their own, at most 256.");
  public static final SettingKey<OptionalLong> MERGE_MAX_DYNAMIC_SUBCOLUMNS_IN_WIDE_PART =
      KEYS.countOrAuto(
          "merge_max_dynamic_subcolumns_in_wide_part",
          "auto",
          "The most JSON paths or Dynamic types that get their own column in a merged"
              + " Wide part. It can only lower the limit of the column's type.");
  public static final SettingKey<OptionalLong> MERGE_MAX_DYNAMIC_SUBCOLUMNS_IN_COMPACT_PART =
      KEYS.countOrAuto(
          "merge_max_dynamic_subcolumns_in_compact_part",
          "auto",
          "The most JSON paths or Dynamic types that get their own column in a merged"
              + " Compact part. It can only lower the limit of the column's type.");
  public static final SettingKey<Boolean> USE_COMPACT_VARIANT_DISCRIMINATORS_SERIALIZATION =
      KEYS.flag(
          "use_compact_variant_discriminators_serialization",
          true,
          "If all rows of a granule of a Variant column have the same type, that type is"
              + " stored only once.");
  public static final SettingKey<Boolean> ESCAPE_VARIANT_SUBCOLUMN_FILENAMES =
      KEYS.flag(
          "escape_variant_subcolumn_filenames",
          true,
          "A Variant or Dynamic column has files for each of its types, which are named"
              + " after the type. With 1, special characters in these names, such as parentheses,"
              + " are escaped.");
  public static final SettingKey<Boolean> WRITE_MARKS_FOR_SUBSTREAMS_IN_COMPACT_PARTS =
      KEYS.flag(
          "write_marks_for_substreams_in_compact_parts",
          true,
          "A Compact part has a mark for each component of a column, such as an array's"
              + " sizes or a tuple's element. With 0, it has a mark only for the whole column.");
  public static final SettingKey<Boolean> COMPRESS_PER_COLUMN_IN_COMPACT_PARTS =
      KEYS.flag(
          "compress_per_column_in_compact_parts",
          true,
          "In a Compact part, each column of a granule is compressed separately. With 0,"
              + " several columns can share a compressed block.");
  public static final SettingKey<Long> TEXT_INDEX_DICTIONARY_BLOCK_SIZE =
      KEYS.positive(
          "text_index_dictionary_block_size",
          512,
          "The number of tokens in a block of a text index's dictionary.");
  public static final SettingKey<Boolean> TEXT_INDEX_DICTIONARY_BLOCK_FRONTCODING_COMPRESSION =
      KEYS.flag(
          "text_index_dictionary_block_frontcoding_compression",
          true,
          "A text index stores each word of its dictionary without the prefix that the"
              + " word shares with the previous word.");
  public static final SettingKey<Long> TEXT_INDEX_POSTING_LIST_BLOCK_SIZE =
      KEYS.positive(
          "text_index_posting_list_block_size",
          1 << 20,
          "The number of rows in a block of a posting list, which is a text index's"
              + " list of the rows that contain one word.");
  public static final SettingKey<String> TEXT_INDEX_POSTING_LIST_CODEC =
      KEYS.choice(
          "text_index_posting_list_codec",
          "TextIndexPostingListCodec",
          "none|bitpacking",
          "How a text index stores the list of rows that contain a word. `none` means"
              + " Roaring bitmaps.");
  public static final SettingKey<Long> PACKED_SKIP_INDEX_MAX_BYTES =
      KEYS.count(
          "packed_skip_index_max_bytes",
          0,
          "If the files of a skip index have at most this many bytes, they are packed into"
              + " one file that the part's small indexes share. 0 means never.");
  public static final SettingKey<Boolean> ESCAPE_INDEX_FILENAMES =
      KEYS.flag(
          "escape_index_filenames",
          true,
          "The names of skip indexes are escaped in their files' names.");
  public static final SettingKey<Boolean> REPLACE_LONG_FILE_NAME_TO_HASH =
      KEYS.flag(
          "replace_long_file_name_to_hash",
          true,
          "A file whose name would be too long is named by a hash.");
  public static final SettingKey<Long> MAX_FILE_NAME_LENGTH =
      KEYS.count(
          "max_file_name_length",
          127,
          "The longest name of a file in a part. With replace_long_file_name_to_hash, a"
              + " longer name is replaced by its hash.");
  public static final SettingKey<Long> MIN_COLUMNS_TO_ACTIVATE_ADAPTIVE_WRITE_BUFFER =
      KEYS.count(
          "min_columns_to_activate_adaptive_write_buffer",
          500,
          "In a table with at least this many columns, write buffers start small and"
              + " grow, which saves memory. 0 means never.");
  public static final SettingKey<Long> ADAPTIVE_WRITE_BUFFER_INITIAL_SIZE =
      KEYS.positive(
          "adaptive_write_buffer_initial_size",
          16_384,
          "The first size in bytes of the write buffers that"
              + " min_columns_to_activate_adaptive_write_buffer lets grow.");
  public static final SettingKey<Boolean> FSYNC_AFTER_INSERT =
      KEYS.flag(
          "fsync_after_insert",
          false,
          "The files of an inserted part are synced to disk. The listed default applies"
              + " only with durability: fast, or Durability.FAST in Java. Otherwise the default"
              + " is 1.");
  public static final SettingKey<Boolean> FSYNC_PART_DIRECTORY =
      KEYS.flag(
          "fsync_part_directory",
          false,
          "The directory of a part is synced to disk. The listed default applies only with"
              + " durability: fast, or Durability.FAST in Java. Otherwise the default is 1.");
  public static final SettingKey<Boolean> ENABLE_BLOCK_NUMBER_COLUMN =
      KEYS.flag(
          "enable_block_number_column",
          false,
          "Merged and mutated parts store _block_number, the block that each row came in.");
  public static final SettingKey<Boolean> ENABLE_BLOCK_OFFSET_COLUMN =
      KEYS.flag(
          "enable_block_offset_column",
          false,
          "Merged and mutated parts store _block_offset, the position of each row in its block.");

  private PartKeys() {}
}
