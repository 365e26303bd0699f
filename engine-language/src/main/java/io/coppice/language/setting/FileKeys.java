package io.coppice.language.setting;

/** The query settings of the table functions {@code file}, {@code s3} and {@code url}. */
public final class FileKeys {
  static final SettingTopic KEYS = new SettingTopic("Files, buckets and URLs");

  public static final SettingKey<Boolean> USE_HIVE_PARTITIONING =
      KEYS.flag(
          "use_hive_partitioning",
          true,
          "Directories named key=value give columns to file(), s3() and url().");
  public static final SettingKey<String> SCHEMA_INFERENCE_MODE =
      KEYS.choice(
          "schema_inference_mode",
          "SchemaInferenceMode",
          "default|union",
          "How the columns of several files are inferred: default reads a sample of the"
              + " files, and union reads all of them.");
  public static final SettingKey<Boolean> INPUT_FORMAT_PARQUET_FILTER_PUSH_DOWN =
      KEYS.flag(
          "input_format_parquet_filter_push_down",
          true,
          "Row groups of Parquet are skipped by their statistics.");
  public static final SettingKey<Boolean> INPUT_FORMAT_PARQUET_PAGE_FILTER_PUSH_DOWN =
      KEYS.flag(
          "input_format_parquet_page_filter_push_down",
          true,
          "Pages of Parquet are skipped by their page index.");

  public static final SettingKey<Boolean> INPUT_FORMAT_PARQUET_BLOOM_FILTER_PUSH_DOWN =
      KEYS.flag(
          "input_format_parquet_bloom_filter_push_down",
          true,
          "Row groups of Parquet are skipped by their Bloom filters.");

  public static final SettingKey<Boolean> INPUT_FORMAT_PARQUET_USE_OFFSET_INDEX =
      KEYS.flag(
          "input_format_parquet_use_offset_index",
          true,
          "The Parquet reader uses the offset index to jump over skipped pages, so that"
              + " they are not fetched.");

  public static final SettingKey<Boolean> ENGINE_FILE_EMPTY_IF_NOT_EXISTS =
      KEYS.flag(
          "engine_file_empty_if_not_exists",
          false,
          "file() with a structure has no rows if its file does not exist.");
  public static final SettingKey<Boolean> ENGINE_FILE_SKIP_EMPTY_FILES =
      KEYS.flag(
          "engine_file_skip_empty_files",
          false,
          "file() skips empty files. With 0, an empty Parquet or Arrow file is an error.");
  public static final SettingKey<Boolean> ENGINE_FILE_TRUNCATE_ON_INSERT =
      KEYS.flag(
          "engine_file_truncate_on_insert",
          false,
          "An INSERT into file() replaces a file that exists.");
  public static final SettingKey<Boolean> ENGINE_FILE_ALLOW_CREATE_MULTIPLE_FILES =
      KEYS.flag(
          "engine_file_allow_create_multiple_files",
          false,
          "An INSERT into file() that cannot append writes name.1.ext, name.2.ext and so on.");
  public static final SettingKey<Boolean> S3_SKIP_EMPTY_FILES =
      KEYS.flag("s3_skip_empty_files", true, "s3() skips empty objects.");
  public static final SettingKey<Boolean> S3_IGNORE_FILE_DOESNT_EXIST =
      KEYS.flag(
          "s3_ignore_file_doesnt_exist", false, "s3() skips a named object that does not exist.");
  public static final SettingKey<Boolean> S3_THROW_ON_ZERO_FILES_MATCH =
      KEYS.flag(
          "s3_throw_on_zero_files_match",
          false,
          "A pattern of s3() that matches no object is an error.");
  public static final SettingKey<Boolean> S3_TRUNCATE_ON_INSERT =
      KEYS.flag(
          "s3_truncate_on_insert", false, "An INSERT into s3() replaces an object that exists.");
  public static final SettingKey<Boolean> S3_CREATE_NEW_FILE_ON_INSERT =
      KEYS.flag(
          "s3_create_new_file_on_insert",
          false,
          "An INSERT into s3() whose object exists writes name.1.ext, name.2.ext and so on.");
  public static final SettingKey<String> FILE_LIKE_ENGINE_DEFAULT_PARTITION_STRATEGY =
      KEYS.choice(
          "file_like_engine_default_partition_strategy",
          "FileLikeEngineDefaultPartitionStrategy",
          "hive|wildcard",
          "How INSERT INTO FUNCTION s3() with PARTITION BY names its files if the URL"
              + " lacks the placeholder {_partition_id}. hive writes a directory for each"
              + " partition, such as year=2024. wildcard needs the placeholder, so without it all"
              + " rows go into one file.");
  public static final SettingKey<Boolean> ENGINE_URL_SKIP_EMPTY_FILES =
      KEYS.flag("engine_url_skip_empty_files", false, "url() skips empty responses.");
  public static final SettingKey<Boolean> HTTP_SKIP_NOT_FOUND_URL_FOR_GLOBS =
      KEYS.flag(
          "http_skip_not_found_url_for_globs",
          true,
          "url() skips the addresses of a pattern that answer with HTTP status 404.");
  public static final SettingKey<Boolean> ENABLE_URL_ENCODING =
      KEYS.flag(
              "enable_url_encoding",
              false,
              "With 1, url() refuses a path that contains %2F. ClickHouse would decode that"
                  + " to a slash, which Coppice does not implement.")
          .with(SettingKey.Trait.READONLY_MAY_CHANGE);
  public static final SettingKey<Long> MAX_HTTP_GET_REDIRECTS =
      KEYS.count("max_http_get_redirects", 0, "How many redirects a request of url() follows.");
  public static final SettingKey<Long> GLOB_EXPANSION_MAX_ELEMENTS =
      KEYS.count(
          "glob_expansion_max_elements",
          1000,
          "The most addresses that a pattern of url() may stand for.");

  private FileKeys() {}
}
