package io.coppice.language.setting;

import static io.coppice.language.setting.SettingKey.Trait.ANY_CASE;
import static io.coppice.language.setting.SettingKey.Trait.CHANGES_VALUES;
import static io.coppice.language.setting.SettingKey.Trait.DIFFERS_IF_STATED;
import static io.coppice.language.setting.SettingKey.Trait.NOT_SENT_WITH_QUERY;
import static io.coppice.language.setting.SettingKey.Trait.READONLY_MAY_CHANGE;

import java.util.OptionalLong;

/** The query settings of input and output formats. */
public final class FormatKeys {
  static final SettingTopic KEYS =
      new SettingTopic("Formats", READONLY_MAY_CHANGE, NOT_SENT_WITH_QUERY);

  public static final SettingKey<String> OUTPUT_FORMAT_PARQUET_COMPRESSION_METHOD =
      KEYS.choice(
              "output_format_parquet_compression_method",
              "ParquetCompression",
              "zstd|none|snappy|lz4|gzip|brotli",
              "The compression of Parquet files that are written. Writing with brotli is refused.")
          .with(ANY_CASE);
  public static final SettingKey<Long> OUTPUT_FORMAT_PARQUET_ROW_GROUP_SIZE =
      KEYS.count(
          "output_format_parquet_row_group_size",
          1_000_000,
          "The number of rows in a row group of Parquet. Larger groups give smaller"
              + " files, and need more memory.");
  public static final SettingKey<Boolean> INPUT_FORMAT_SKIP_UNKNOWN_FIELDS =
      KEYS.flag(
          "input_format_skip_unknown_fields",
          true,
          "Columns of the input that the table does not have are skipped. With 0, they"
              + " are an error.");
  public static final SettingKey<Boolean> INPUT_FORMAT_NULL_AS_DEFAULT =
      KEYS.flag(
              "input_format_null_as_default",
              true,
              "NULL for a column that is not Nullable stands for its default. With 0, it is"
                  + " an error.")
          .with(CHANGES_VALUES);
  public static final SettingKey<Boolean> INPUT_FORMAT_DEFAULTS_FOR_OMITTED_FIELDS =
      KEYS.flag(
          "input_format_defaults_for_omitted_fields",
          true,
          "Missing values are filled by DEFAULT expressions; with 0, by the default of"
              + " the type.");
  public static final SettingKey<Boolean> INPUT_FORMAT_VALUES_INTERPRET_EXPRESSIONS =
      KEYS.flag(
          "input_format_values_interpret_expressions",
          true,
          "What is not a literal in VALUES is read as an expression. With 0, it is an error.");
  public static final SettingKey<Boolean> INPUT_FORMAT_CSV_EMPTY_AS_DEFAULT =
      KEYS.flag(
          "input_format_csv_empty_as_default",
          true,
          "An empty field of CSV stands for the column's default.");
  public static final SettingKey<Long> INPUT_FORMAT_CSV_SKIP_FIRST_LINES =
      KEYS.count(
          "input_format_csv_skip_first_lines",
          0,
          "This many lines at the start of CSV are skipped.");
  public static final SettingKey<Boolean> INPUT_FORMAT_CSV_DETECT_HEADER =
      KEYS.flag(
          "input_format_csv_detect_header",
          true,
          "If the first line of CSV holds names of columns, it is read as a header and"
              + " not as a row.");
  public static final SettingKey<Long> INPUT_FORMAT_TSV_SKIP_FIRST_LINES =
      KEYS.count(
          "input_format_tsv_skip_first_lines",
          0,
          "This many lines at the start of TSV are skipped.");
  public static final SettingKey<Boolean> INPUT_FORMAT_TSV_DETECT_HEADER =
      KEYS.flag(
          "input_format_tsv_detect_header",
          true,
          "If the first line of TSV holds names of columns, it is read as a header and"
              + " not as a row.");
  public static final SettingKey<Long> INPUT_FORMAT_ALLOW_ERRORS_NUM =
      KEYS.count(
          "input_format_allow_errors_num",
          0,
          "This many bad rows of CSV, TSV and JSON lines are skipped; their count is reported.");
  public static final SettingKey<Double> INPUT_FORMAT_ALLOW_ERRORS_RATIO =
      KEYS.float32(
          "input_format_allow_errors_ratio",
          0,
          "Bad rows beyond input_format_allow_errors_num are still skipped, as long as"
              + " they are at most this share of the rows read so far.");
  public static final SettingKey<Boolean> INPUT_FORMAT_CSV_SKIP_TRAILING_EMPTY_LINES =
      KEYS.flag(
          "input_format_csv_skip_trailing_empty_lines",
          false,
          "Empty lines at the end of CSV with one column are skipped. With several"
              + " columns they are always skipped.");
  public static final SettingKey<Boolean> INPUT_FORMAT_TSV_SKIP_TRAILING_EMPTY_LINES =
      KEYS.flag(
          "input_format_tsv_skip_trailing_empty_lines",
          false,
          "Empty lines at the end of TSV with one column are skipped. With several"
              + " columns they are always skipped.");
  public static final SettingKey<Boolean> INPUT_FORMAT_CSV_ALLOW_VARIABLE_NUMBER_OF_COLUMNS =
      KEYS.flag(
          "input_format_csv_allow_variable_number_of_columns",
          false,
          "Extra fields of a line of CSV are skipped, and missing ones are defaults.");
  public static final SettingKey<Boolean> INPUT_FORMAT_TSV_ALLOW_VARIABLE_NUMBER_OF_COLUMNS =
      KEYS.flag(
          "input_format_tsv_allow_variable_number_of_columns",
          false,
          "Extra fields of a line of TSV are skipped, and missing ones are defaults.");
  public static final SettingKey<Boolean> INPUT_FORMAT_TSV_CRLF_END_OF_LINE =
      KEYS.flag(
          "input_format_tsv_crlf_end_of_line",
          false,
          "Lines of TSV may end with carriage return and line feed. The listed default is ClickHouse's, and Coppice acts otherwise until you set a value: Coppice"
              + " detects the line ending from the first lines.");
  public static final SettingKey<Boolean> INPUT_FORMAT_TSV_EMPTY_AS_DEFAULT =
      KEYS.flag(
          "input_format_tsv_empty_as_default",
          false,
          "An empty field of TSV stands for the column's default.");

  public static final SettingKey<String> SCHEMA_INFERENCE_HINTS =
      KEYS.text(
          "schema_inference_hints",
          "",
          "Gives the types of some columns, which are then not inferred. Write them as"
              + " in CREATE TABLE, for example: zip String, n UInt8.");
  public static final SettingKey<Boolean> INPUT_FORMAT_TRY_INFER_INTEGERS =
      KEYS.flag(
              "input_format_try_infer_integers",
              true,
              "Numbers without a fraction are inferred as integers; with 0, as Float64.")
          .with(CHANGES_VALUES);
  public static final SettingKey<Boolean> INPUT_FORMAT_TRY_INFER_DATES =
      KEYS.flag(
              "input_format_try_infer_dates",
              true,
              "Dates are inferred as Date or Date32; with 0, as String.")
          .with(CHANGES_VALUES);
  public static final SettingKey<Boolean> INPUT_FORMAT_TRY_INFER_DATETIMES =
      KEYS.flag(
              "input_format_try_infer_datetimes",
              true,
              "Times are inferred as DateTime or DateTime64; with 0, as String.")
          .with(CHANGES_VALUES);
  public static final SettingKey<Boolean> INPUT_FORMAT_TRY_INFER_DATETIMES_ONLY_DATETIME64 =
      KEYS.flag(
              "input_format_try_infer_datetimes_only_datetime64",
              false,
              "Times are never inferred as DateTime.")
          .with(CHANGES_VALUES);
  public static final SettingKey<Boolean> INPUT_FORMAT_TRY_INFER_EXPONENT_FLOATS =
      KEYS.flag(
              "input_format_try_infer_exponent_floats",
              false,
              "With 1, a text such as 12E3 in CSV and TSV is inferred as a number. If you"
                  + " explicitly set 0, no text with an exponent is inferred as a number. While"
                  + " the setting is unset, 1.2e3 and 1e-3 are inferred as numbers, but 12E3 is"
                  + " not.")
          .with(CHANGES_VALUES, DIFFERS_IF_STATED);
  public static final SettingKey<Boolean> INPUT_FORMAT_CSV_TRY_INFER_NUMBERS_FROM_STRINGS =
      KEYS.flag(
          "input_format_csv_try_infer_numbers_from_strings",
          false,
          "With 1, numbers in quotes in CSV are inferred as numbers. If you explicitly"
              + " set 0, they are not. While the setting is unset, they are inferred as"
              + " numbers only if every field is in quotes.");
  public static final SettingKey<Boolean> INPUT_FORMAT_JSON_TRY_INFER_NUMBERS_FROM_STRINGS =
      KEYS.flag(
              "input_format_json_try_infer_numbers_from_strings",
              false,
              "Numbers in quotes in JSON are inferred as numbers.")
          .with(CHANGES_VALUES);
  public static final SettingKey<Boolean> INPUT_FORMAT_JSON_TRY_INFER_NAMED_TUPLES_FROM_OBJECTS =
      KEYS.flag(
              "input_format_json_try_infer_named_tuples_from_objects",
              true,
              "Objects in rows of JSON are inferred as named tuples; with 0, as String.")
          .with(CHANGES_VALUES);
  public static final SettingKey<String> FORMAT_CSV_DELIMITER =
      KEYS.character(
          "format_csv_delimiter",
          ",",
          "The character between the fields of CSV. If the setting is not given, a"
              + " semicolon, tab or vertical bar is also detected.");
  public static final SettingKey<String> FORMAT_CSV_NULL_REPRESENTATION =
      KEYS.text("format_csv_null_representation", "\\N", "The text for NULL in CSV.");
  public static final SettingKey<String> FORMAT_TSV_NULL_REPRESENTATION =
      KEYS.text("format_tsv_null_representation", "\\N", "The text for NULL in TSV.");
  public static final SettingKey<Boolean> OUTPUT_FORMAT_CSV_CRLF_END_OF_LINE =
      KEYS.flag(
          "output_format_csv_crlf_end_of_line",
          false,
          "Lines of CSV end with carriage return and line feed.");
  public static final SettingKey<Boolean> OUTPUT_FORMAT_TSV_CRLF_END_OF_LINE =
      KEYS.flag(
          "output_format_tsv_crlf_end_of_line",
          false,
          "Lines of TSV end with carriage return and line feed.");
  public static final SettingKey<Boolean> OUTPUT_FORMAT_JSON_QUOTE_64BIT_INTEGERS =
      KEYS.flag(
          "output_format_json_quote_64bit_integers",
          false,
          "Integers of 64 bits and more are quoted in JSON.");
  public static final SettingKey<Boolean> OUTPUT_FORMAT_JSON_QUOTE_64BIT_FLOATS =
      KEYS.flag("output_format_json_quote_64bit_floats", false, "Float64 is quoted in JSON.");
  public static final SettingKey<Boolean> OUTPUT_FORMAT_JSON_QUOTE_DENORMALS =
      KEYS.flag(
          "output_format_json_quote_denormals",
          false,
          "nan and inf are written in quotes in JSON; with 0, as null.");
  public static final SettingKey<Boolean> OUTPUT_FORMAT_JSON_QUOTE_DECIMALS =
      KEYS.flag("output_format_json_quote_decimals", false, "Decimals are quoted in JSON.");
  public static final SettingKey<Boolean> OUTPUT_FORMAT_JSON_ESCAPE_FORWARD_SLASHES =
      KEYS.flag(
          "output_format_json_escape_forward_slashes",
          true,
          "Slashes in strings of JSON have a backslash before them.");
  public static final SettingKey<Boolean> OUTPUT_FORMAT_JSON_NAMED_TUPLES_AS_OBJECTS =
      KEYS.flag(
          "output_format_json_named_tuples_as_objects",
          true,
          "Tuples whose elements have names are objects in JSON; with 0, arrays.");
  public static final SettingKey<Boolean> OUTPUT_FORMAT_JSON_ARRAY_OF_ROWS =
      KEYS.flag(
          "output_format_json_array_of_rows",
          false,
          "The rows of JSONEachRow are the elements of one array.");
  public static final SettingKey<Boolean> OUTPUT_FORMAT_WRITE_STATISTICS =
      KEYS.flag(
          "output_format_write_statistics",
          true,
          "Time, rows and bytes read are printed at the end of JSON.");
  public static final SettingKey<String> DATE_TIME_INPUT_FORMAT =
      KEYS.choice(
              "date_time_input_format",
              "DateTimeInputFormat",
              "best_effort|basic|best_effort_us",
              "How an ambiguous date such as 03/04/2024 is read: best_effort takes the day"
                  + " first, best_effort_us takes the month first, and basic refuses it. The listed default is ClickHouse's, and Coppice acts otherwise until you set a value: an ambiguous date is refused. A date that is not ambiguous is read"
                  + " with any of the three values.")
          .with(CHANGES_VALUES, DIFFERS_IF_STATED);
  public static final SettingKey<String> DATE_TIME_OUTPUT_FORMAT =
      KEYS.choice(
          "date_time_output_format",
          "DateTimeOutputFormat",
          "simple|iso|unix_timestamp",
          "How times are written: 2024-01-02 03:04:05, 2024-01-02T03:04:05Z or seconds since"
              + " 1970.");
  public static final SettingKey<String> BOOL_TRUE_REPRESENTATION =
      KEYS.text("bool_true_representation", "true", "The text for true in TSV and CSV.");
  public static final SettingKey<String> BOOL_FALSE_REPRESENTATION =
      KEYS.text("bool_false_representation", "false", "The text for false in TSV and CSV.");
  public static final SettingKey<Long> OUTPUT_FORMAT_PRETTY_MAX_ROWS =
      KEYS.count("output_format_pretty_max_rows", 1000, "The most rows that Pretty formats print.");
  public static final SettingKey<Boolean> OUTPUT_FORMAT_PRETTY_ROW_NUMBERS =
      KEYS.flag("output_format_pretty_row_numbers", true, "Rows have numbers in Pretty formats.");
  public static final SettingKey<Long> OUTPUT_FORMAT_PRETTY_MAX_COLUMN_PAD_WIDTH =
      KEYS.count(
          "output_format_pretty_max_column_pad_width",
          250,
          "The width up to which Pretty formats pad values.");
  public static final SettingKey<Long> OUTPUT_FORMAT_PRETTY_MAX_VALUE_WIDTH =
      KEYS.count(
          "output_format_pretty_max_value_width",
          10_000,
          "Longer values are cut in Pretty formats.");
  public static final SettingKey<OptionalLong> OUTPUT_FORMAT_PRETTY_COLOR =
      KEYS.countOrAuto(
          "output_format_pretty_color",
          "auto",
          "Names are bold in Pretty formats: 1, 0, or auto for terminals only.");
  public static final SettingKey<String> OUTPUT_FORMAT_PRETTY_GRID_CHARSET =
      KEYS.text(
          "output_format_pretty_grid_charset",
          "UTF-8",
          "The characters of the grid in Pretty formats: UTF-8 or ASCII.");
  public static final SettingKey<Boolean> OUTPUT_FORMAT_PRETTY_FALLBACK_TO_VERTICAL =
      KEYS.flag(
          "output_format_pretty_fallback_to_vertical",
          true,
          "Pretty formats print a result of few rows and wide columns as Vertical, with"
              + " one column on each line.");
  public static final SettingKey<Long> OUTPUT_FORMAT_PRETTY_SINGLE_LARGE_NUMBER_TIP_THRESHOLD =
      KEYS.count(
          "output_format_pretty_single_large_number_tip_threshold",
          1_000_000,
          "In Pretty and Vertical formats, a number above this gets a readable hint"
              + " beside it, such as 1.50 million. 0 means never.");
  public static final SettingKey<String> OUTPUT_FORMAT_SQL_INSERT_TABLE_NAME =
      KEYS.text(
          "output_format_sql_insert_table_name",
          "table",
          "The table named by the statements of SQLInsert.");
  public static final SettingKey<Long> OUTPUT_FORMAT_SQL_INSERT_MAX_BATCH_SIZE =
      KEYS.count(
          "output_format_sql_insert_max_batch_size",
          65_409,
          "The most rows in one SQLInsert statement.");
  public static final SettingKey<Boolean> OUTPUT_FORMAT_SQL_INSERT_INCLUDE_COLUMN_NAMES =
      KEYS.flag(
          "output_format_sql_insert_include_column_names",
          true,
          "The statements of SQLInsert list the columns.");
  public static final SettingKey<Boolean> OUTPUT_FORMAT_SQL_INSERT_USE_REPLACE =
      KEYS.flag(
          "output_format_sql_insert_use_replace",
          false,
          "The statements of SQLInsert are REPLACE INTO.");
  public static final SettingKey<Boolean> OUTPUT_FORMAT_SQL_INSERT_QUOTE_NAMES =
      KEYS.flag(
          "output_format_sql_insert_quote_names",
          true,
          "Names of columns are backquoted in SQLInsert.");
  public static final SettingKey<Boolean> TYPE_JSON_SKIP_DUPLICATED_PATHS =
      KEYS.flag(
              "type_json_skip_duplicated_paths",
              false,
              "If a JSON value has a path twice, the first occurrence is kept. With 0, that"
                  + " is an error.")
          .with(CHANGES_VALUES);
  public static final SettingKey<Boolean>
      TYPE_JSON_ALLOW_DUPLICATED_KEY_WITH_LITERAL_AND_NESTED_OBJECT =
          KEYS.flag(
                  "type_json_allow_duplicated_key_with_literal_and_nested_object",
                  true,
                  "A key of a JSON value may occur once with an object and once with another"
                      + " value.")
              .with(CHANGES_VALUES);
  public static final SettingKey<Boolean> TYPE_JSON_USE_PARTIAL_MATCH_TO_SKIP_PATHS_BY_REGEXP =
      KEYS.flag(
              "type_json_use_partial_match_to_skip_paths_by_regexp",
              true,
              "SKIP REGEXP of a JSON type drops each path that contains a match. With 0, the"
                  + " whole path must match.")
          .with(CHANGES_VALUES);
  public static final SettingKey<Boolean> TYPE_JSON_SKIP_INVALID_TYPED_PATHS =
      KEYS.flag(
              "type_json_skip_invalid_typed_paths",
              false,
              "If a JSON value does not fit the type that is declared for its path, the"
                  + " type's default is stored. With 0, that is an error.")
          .with(CHANGES_VALUES);
  public static final SettingKey<Boolean> JSON_TYPE_ESCAPE_DOTS_IN_KEYS =
      KEYS.flag(
              "json_type_escape_dots_in_keys",
              false,
              "A dot inside a JSON key is stored as %2E in the path, and printed as a dot"
                  + " again. With 0, the dot separates nested keys.")
          .with(CHANGES_VALUES);
  public static final SettingKey<Boolean> INPUT_FORMAT_BINARY_READ_JSON_AS_STRING =
      KEYS.flag(
          "input_format_binary_read_json_as_string",
          false,
          "RowBinary input holds a JSON value as a string of JSON text.");
  public static final SettingKey<Boolean> OUTPUT_FORMAT_NATIVE_WRITE_JSON_AS_STRING =
      KEYS.flag(
          "output_format_native_write_json_as_string",
          false,
          "Native output holds a JSON value as a string of JSON text.");
  public static final SettingKey<Boolean>
      OUTPUT_FORMAT_NATIVE_USE_FLATTENED_DYNAMIC_AND_JSON_SERIALIZATION =
          KEYS.flag(
              "output_format_native_use_flattened_dynamic_and_json_serialization",
              false,
              "The format Native writes a separate column for every path of a JSON value"
                  + " and every type of a Dynamic value. With 0, the paths and types beyond the"
                  + " column's limit are written together, in one shared structure.");
  public static final SettingKey<Boolean> OUTPUT_FORMAT_BINARY_WRITE_JSON_AS_STRING =
      KEYS.flag(
          "output_format_binary_write_json_as_string",
          false,
          "RowBinary output holds a JSON value as a string of JSON text.");
  public static final SettingKey<Boolean> INPUT_FORMAT_BINARY_DECODE_TYPES_IN_BINARY_FORMAT =
      KEYS.flag(
          "input_format_binary_decode_types_in_binary_format",
          false,
          "The header of RowBinaryWithNamesAndTypes input has its types in binary"
              + " encoding. With 0, it has them as text.");
  public static final SettingKey<Boolean> OUTPUT_FORMAT_BINARY_ENCODE_TYPES_IN_BINARY_FORMAT =
      KEYS.flag(
          "output_format_binary_encode_types_in_binary_format",
          false,
          "The header of RowBinaryWithNamesAndTypes output has its types in binary"
              + " encoding. With 0, it has them as text.");
  public static final SettingKey<Boolean> INPUT_FORMAT_IMPORT_NESTED_JSON =
      KEYS.flag(
          "input_format_import_nested_json",
          false,
          "In rows of JSON, the member b of an object a fills the column a.b.");
  public static final SettingKey<String> INPUT_FORMAT_DECIMAL_SEPARATOR =
      KEYS.text(
              "input_format_decimal_separator",
              "",
              "The decimal separator of numbers in CSV and TSV: a comma or a point. The"
                  + " other character may then separate thousands. If empty, decimal commas are"
                  + " detected.")
          .with(SettingKey.Trait.OWN);

  public static final SettingKey<Boolean> OUTPUT_FORMAT_ARROW_STRING_AS_STRING =
      KEYS.flag(
          "output_format_arrow_string_as_string",
          true,
          "The formats of Arrow write a String as Utf8; with 0, as Binary.");

  public static final SettingKey<String> FORMAT_CUSTOM_ESCAPING_RULE =
      KEYS.choice(
              "format_custom_escaping_rule",
              "EscapingRule",
              "Escaped|Quoted|CSV|JSON|Raw|XML|None",
              "How the format CustomSeparated escapes its fields. Escaped follows the"
                  + " format TSV, and Quoted follows the format Values. CSV and JSON follow the"
                  + " formats with these names. Raw escapes nothing. XML and None are refused.")
          .with(ANY_CASE);

  public static final SettingKey<String> FORMAT_CUSTOM_FIELD_DELIMITER =
      KEYS.text(
          "format_custom_field_delimiter", "\t", "The text between fields of CustomSeparated.");

  public static final SettingKey<String> FORMAT_CUSTOM_ROW_BEFORE_DELIMITER =
      KEYS.text(
          "format_custom_row_before_delimiter", "", "The text before each row of CustomSeparated.");

  public static final SettingKey<String> FORMAT_CUSTOM_ROW_AFTER_DELIMITER =
      KEYS.text(
          "format_custom_row_after_delimiter", "\n", "The text after each row of CustomSeparated.");

  public static final SettingKey<String> FORMAT_CUSTOM_ROW_BETWEEN_DELIMITER =
      KEYS.text(
          "format_custom_row_between_delimiter", "", "The text between rows of CustomSeparated.");

  public static final SettingKey<String> FORMAT_CUSTOM_RESULT_BEFORE_DELIMITER =
      KEYS.text(
          "format_custom_result_before_delimiter",
          "",
          "The text before all rows of CustomSeparated.");

  public static final SettingKey<String> FORMAT_CUSTOM_RESULT_AFTER_DELIMITER =
      KEYS.text(
          "format_custom_result_after_delimiter",
          "",
          "The text after all rows of CustomSeparated.");

  public static final SettingKey<Long> INPUT_FORMAT_MAX_ROWS_TO_READ_FOR_SCHEMA_INFERENCE =
      KEYS.count(
          "input_format_max_rows_to_read_for_schema_inference",
          25000,
          "The number of lines from which the types of text input are inferred. The listed default is ClickHouse's, and Coppice acts otherwise until you set a value: the sample is the first 1 MiB of the input. If you set it, the sample"
              + " grows until it has this many lines, or reaches"
              + " input_format_max_bytes_to_read_for_schema_inference.");

  public static final SettingKey<Long> INPUT_FORMAT_MAX_BYTES_TO_READ_FOR_SCHEMA_INFERENCE =
      KEYS.count(
          "input_format_max_bytes_to_read_for_schema_inference",
          33554432,
          "The most bytes to which the sample for inferring the types of text input may"
              + " grow. The sample grows only if you explicitly set this setting or"
              + " input_format_max_rows_to_read_for_schema_inference. Otherwise it is the"
              + " first 1 MiB of the input. Values above 128 MiB count as 128 MiB.");

  public static final SettingKey<Boolean> COPPICE_FORMER_SCHEMA_INFERENCE =
      KEYS.flag(
              "coppice_former_schema_inference",
              false,
              "Chooses the rules by which the columns of files are inferred: 1 means the"
                  + " former rules, and 0 the present ones. Leaving it unset is not the same as"
                  + " setting it to 0. If it is unset, a SELECT normally uses the present rules,"
                  + " but stored views and most INSERTs use the former rules. That keeps their"
                  + " values the same after an upgrade. The former rules guess headers from the"
                  + " first file alone, and parse later files with the first file's types. They"
                  + " read Parquet's type TIME as a number, and the texts NaN and 15.03.2024 as"
                  + " strings. A directory named id=007 gives its files a column id, which the"
                  + " former rules read as the number 7.")
          .with(SettingKey.Trait.OWN, SettingKey.Trait.CHANGES_CLAUSES);

  public static final SettingKey<Boolean> COPPICE_INFER_STANDARD_TIMES =
      KEYS.flag(
              "coppice_infer_standard_times",
              false,
              "Applies when the types of a file or of Arrow data are inferred. A time"
                  + " without a zone or offset, such as 2024-01-02 10:00:00, gets the standard"
                  + " SQL type TIMESTAMP. A time that is given in UTC is shown in the session's"
                  + " time zone. standard_sql turns this on.")
          .with(SettingKey.Trait.OWN, SettingKey.Trait.CHANGES_CLAUSES);

  public static final SettingKey<Boolean> COPPICE_REQUIRE_VALUES =
      KEYS.flag(
              "coppice_require_values",
              false,
              "Input that lacks a value for a NOT NULL column without a DEFAULT is an"
                  + " error. The input may still omit an Array, Map or Tuple column. But it may"
                  + " not omit an array that was declared in the syntax of standard SQL, such as"
                  + " TEXT[]. standard_sql turns this on for INSERT.")
          .with(SettingKey.Trait.OWN);

  public static final SettingKey<Long> OUTPUT_FORMAT_PARQUET_DATA_PAGE_SIZE =
      KEYS.count(
          "output_format_parquet_data_page_size",
          1048576,
          "About how many bytes a page of Parquet has before compression. It has at most 20,000 rows.");

  public static final SettingKey<Boolean> OUTPUT_FORMAT_PARQUET_WRITE_PAGE_INDEX =
      KEYS.flag("output_format_parquet_write_page_index", true, "Parquet files get a page index.");

  public static final SettingKey<Boolean> OUTPUT_FORMAT_PARQUET_WRITE_BLOOM_FILTER =
      KEYS.flag(
          "output_format_parquet_write_bloom_filter",
          true,
          "Parquet files get Bloom filters, of up to 1 MiB for each column of a row"
              + " group. The listed default is ClickHouse's, and Coppice acts otherwise until you set a value: no Bloom filters are written.");

  public static final SettingKey<Boolean> INPUT_FORMAT_CUSTOM_DETECT_HEADER =
      KEYS.flag(
          "input_format_custom_detect_header",
          true,
          "If the first row of CustomSeparated holds names of columns, it is read as a"
              + " header and not as data.");

  public static final SettingKey<Boolean> INPUT_FORMAT_CUSTOM_ALLOW_VARIABLE_NUMBER_OF_COLUMNS =
      KEYS.flag(
          "input_format_custom_allow_variable_number_of_columns",
          false,
          "A row of CustomSeparated may have more fields, which are skipped, or fewer.");

  public static final SettingKey<Boolean> INPUT_FORMAT_CUSTOM_SKIP_TRAILING_EMPTY_LINES =
      KEYS.flag(
          "input_format_custom_skip_trailing_empty_lines",
          false,
          "Empty rows at the end of CustomSeparated are skipped.");

  public static final SettingKey<String> FORMAT_JSON_OBJECT_EACH_ROW_COLUMN_FOR_OBJECT_NAME =
      KEYS.text(
          "format_json_object_each_row_column_for_object_name",
          "",
          "The String column that holds the name of each object of JSONObjectEachRow.");

  public static final SettingKey<Boolean> FORMAT_CSV_ALLOW_DOUBLE_QUOTES =
      KEYS.flag(
          "format_csv_allow_double_quotes",
          true,
          "A field of CSV input may be in double quotes. With 0, double quotes are"
              + " ordinary characters of the field.");

  public static final SettingKey<Boolean> FORMAT_CSV_ALLOW_SINGLE_QUOTES =
      KEYS.flag(
          "format_csv_allow_single_quotes",
          false,
          "A field of CSV input may be in single quotes. With 0, single quotes are"
              + " ordinary characters of the field.");

  public static final SettingKey<Boolean> INPUT_FORMAT_CSV_TRIM_WHITESPACES =
      KEYS.flag(
          "input_format_csv_trim_whitespaces",
          true,
          "Spaces and tabs around a text of CSV without quotes are dropped.");

  public static final SettingKey<Boolean> INPUT_FORMAT_WITH_NAMES_USE_HEADER =
      KEYS.flag(
          "input_format_with_names_use_header",
          true,
          "In a format such as CSVWithNames, the header's names decide which column each"
              + " field goes to. With 0, the order of the fields decides.");

  public static final SettingKey<Boolean> INPUT_FORMAT_WITH_TYPES_USE_HEADER =
      KEYS.flag(
          "input_format_with_types_use_header",
          true,
          "In a format such as CSVWithNamesAndTypes, the types in the header must be"
              + " those of the table's columns. With 0, the header's types are ignored.");

  public static final SettingKey<Boolean> INPUT_FORMAT_JSON_VALIDATE_TYPES_FROM_METADATA =
      KEYS.flag(
          "input_format_json_validate_types_from_metadata",
          true,
          "In the formats JSON and JSONCompact, the types listed under the key meta"
              + " must be those of the table's columns. With 0, the listed types are ignored.");

  public static final SettingKey<Boolean> INPUT_FORMAT_JSON_READ_NUMBERS_AS_STRINGS =
      KEYS.flag(
          "input_format_json_read_numbers_as_strings",
          true,
          "A String column takes a number of JSON as its text. With 0, that is an error.");

  public static final SettingKey<Boolean> INPUT_FORMAT_JSON_READ_BOOLS_AS_STRINGS =
      KEYS.flag(
          "input_format_json_read_bools_as_strings",
          true,
          "A String column takes true or false of JSON as its text. With 0, that is an error.");

  public static final SettingKey<Boolean> INPUT_FORMAT_JSON_READ_ARRAYS_AS_STRINGS =
      KEYS.flag(
          "input_format_json_read_arrays_as_strings",
          true,
          "A String column takes an array of JSON as its text. With 0, that is an error.");

  public static final SettingKey<Boolean> INPUT_FORMAT_JSON_READ_OBJECTS_AS_STRINGS =
      KEYS.flag(
          "input_format_json_read_objects_as_strings",
          true,
          "A String column takes an object of JSON as its text. With 0, that is an error.");

  public static final SettingKey<Boolean> INPUT_FORMAT_JSON_READ_BOOLS_AS_NUMBERS =
      KEYS.flag(
          "input_format_json_read_bools_as_numbers",
          true,
          "A numeric column takes true and false of JSON. With 0, only Int8 and UInt8 do.");

  public static final SettingKey<Boolean> INPUT_FORMAT_JSON_NAMED_TUPLES_AS_OBJECTS =
      KEYS.flag(
          "input_format_json_named_tuples_as_objects",
          true,
          "A tuple with names is read from an object of JSON; with 0, from an array.");

  public static final SettingKey<Boolean> INPUT_FORMAT_JSON_IGNORE_UNKNOWN_KEYS_IN_NAMED_TUPLE =
      KEYS.flag(
          "input_format_json_ignore_unknown_keys_in_named_tuple",
          true,
          "Members of an object that its tuple lacks are skipped. With 0, they are an error.");

  public static final SettingKey<Boolean>
      INPUT_FORMAT_JSON_DEFAULTS_FOR_MISSING_ELEMENTS_IN_NAMED_TUPLE =
          KEYS.flag(
              "input_format_json_defaults_for_missing_elements_in_named_tuple",
              true,
              "Elements of a tuple that its object lacks are defaults. With 0, they are an error.");

  public static final SettingKey<Boolean> INPUT_FORMAT_JSON_EMPTY_AS_DEFAULT =
      KEYS.flag(
          "input_format_json_empty_as_default",
          false,
          "An empty string of JSON stands for the default of its column or element.");

  public static final SettingKey<Boolean>
      INPUT_FORMAT_JSON_COMPACT_ALLOW_VARIABLE_NUMBER_OF_COLUMNS =
          KEYS.flag(
              "input_format_json_compact_allow_variable_number_of_columns",
              false,
              "Extra values of a row of JSONCompact are skipped, and missing ones are defaults.");

  public static final SettingKey<Boolean> OUTPUT_FORMAT_JSON_VALIDATE_UTF8 =
      KEYS.flag(
          "output_format_json_validate_utf8",
          false,
          "JSONEachRow and similar formats replace invalid UTF-8 in strings. The format"
              + " JSON always does.");

  public static final SettingKey<Boolean> OUTPUT_FORMAT_DECIMAL_TRAILING_ZEROS =
      KEYS.flag(
          "output_format_decimal_trailing_zeros",
          false,
          "A Decimal is written with all digits of its scale.");

  public static final SettingKey<Boolean> OUTPUT_FORMAT_PARQUET_STRING_AS_STRING =
      KEYS.flag(
          "output_format_parquet_string_as_string",
          true,
          "Parquet marks a String as text; with 0, as bytes.");

  public static final SettingKey<Long> OUTPUT_FORMAT_PARQUET_ROW_GROUP_SIZE_BYTES =
      KEYS.count(
          "output_format_parquet_row_group_size_bytes",
          536_870_912,
          "A row group of Parquet ends at about this many encoded bytes. Values above 64"
              + " MiB count as 64 MiB.");

  public static final SettingKey<Boolean> LOW_CARDINALITY_ALLOW_IN_NATIVE_FORMAT =
      KEYS.flag(
          "low_cardinality_allow_in_native_format",
          true,
          "With 0, a client of the native protocol gets and sends LowCardinality columns as plain ones.");

  public static final SettingKey<Long> OUTPUT_FORMAT_PRETTY_DISPLAY_FOOTER_COLUMN_NAMES =
      KEYS.count(
          "output_format_pretty_display_footer_column_names",
          1,
          "Pretty formats repeat the names below a long table.");

  public static final SettingKey<Long> OUTPUT_FORMAT_PRETTY_DISPLAY_FOOTER_COLUMN_NAMES_MIN_ROWS =
      KEYS.count(
          "output_format_pretty_display_footer_column_names_min_rows",
          50,
          "Pretty formats repeat the column names below a table of at least this many rows.");

  public static final SettingKey<Long>
      OUTPUT_FORMAT_PRETTY_FALLBACK_TO_VERTICAL_MAX_ROWS_PER_CHUNK =
          KEYS.count(
              "output_format_pretty_fallback_to_vertical_max_rows_per_chunk",
              10,
              "The most rows that Pretty formats print as Vertical.");

  public static final SettingKey<Long> OUTPUT_FORMAT_PRETTY_FALLBACK_TO_VERTICAL_MIN_COLUMNS =
      KEYS.count(
          "output_format_pretty_fallback_to_vertical_min_columns",
          5,
          "The fewest columns that Pretty formats print as Vertical.");

  public static final SettingKey<Long> OUTPUT_FORMAT_PRETTY_FALLBACK_TO_VERTICAL_MIN_TABLE_WIDTH =
      KEYS.count(
          "output_format_pretty_fallback_to_vertical_min_table_width",
          250,
          "The width from which Pretty formats print a table as Vertical.");

  private FormatKeys() {}
}
