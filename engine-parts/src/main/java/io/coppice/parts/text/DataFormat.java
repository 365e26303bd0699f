package io.coppice.parts.text;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.NearNames;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The forms in which rows come in and go out, by ClickHouse's names. {@link BatchWriter} writes
 * them, {@link BatchReader} reads them.
 */
public enum DataFormat {
  /** A line a row, fields between tabs, control characters escaped by backslash. */
  TSV(Family.TABS, Head.NONE, Use.BOTH, "TSV", "TabSeparated"),
  /** TSV below a line of column names. */
  TSV_WITH_NAMES(Family.TABS, Head.NAMES, Use.BOTH, "TSVWithNames", "TabSeparatedWithNames"),
  /** TSV below a line of column names and one of types. */
  TSV_WITH_NAMES_AND_TYPES(
      Family.TABS, Head.TYPES, Use.BOTH, "TSVWithNamesAndTypes", "TabSeparatedWithNamesAndTypes"),
  /** TSV in which nothing is escaped. */
  TSV_RAW(Family.RAW, Head.NONE, Use.BOTH, "TSVRaw", "TabSeparatedRaw", "Raw"),
  /** TSVRaw below a line of column names. */
  TSV_RAW_WITH_NAMES(
      Family.RAW,
      Head.NAMES,
      Use.BOTH,
      "TSVRawWithNames",
      "TabSeparatedRawWithNames",
      "RawWithNames"),
  /** TSVRaw below a line of column names and one of types. */
  TSV_RAW_WITH_NAMES_AND_TYPES(
      Family.RAW,
      Head.TYPES,
      Use.BOTH,
      "TSVRawWithNamesAndTypes",
      "TabSeparatedRawWithNamesAndTypes",
      "RawWithNamesAndTypes"),
  /** Fields between commas, texts in double quotes; the elements of a tuple are fields. */
  CSV(Family.COMMAS, Head.NONE, Use.BOTH, "CSV"),
  /** CSV below a line of column names. */
  CSV_WITH_NAMES(Family.COMMAS, Head.NAMES, Use.BOTH, "CSVWithNames"),
  /** CSV below a line of column names and one of types. */
  CSV_WITH_NAMES_AND_TYPES(Family.COMMAS, Head.TYPES, Use.BOTH, "CSVWithNamesAndTypes"),
  /** A line a row of fields as in TSV, each behind its name. */
  TSKV(Family.OTHER, Head.NONE, Use.OUT, "TSKV"),
  /** A JSON object a row. */
  JSON_EACH_ROW(
      Family.JSON_ROWS, Head.NONE, Use.BOTH, "JSONEachRow", "JSONLines", "JSONL", "NDJSON"),
  /** A JSON object a row, over many lines. */
  PRETTY_JSON_EACH_ROW(
      Family.JSON_ROWS, Head.NONE, Use.OUT, "PrettyJSONEachRow", "PrettyJSONLines", "PrettyNDJSON"),
  /** A JSON object a row, whose values are texts. */
  JSON_STRINGS_EACH_ROW(Family.JSON_ROWS, Head.NONE, Use.BOTH, "JSONStringsEachRow"),
  /** A JSON array a row. */
  JSON_COMPACT_EACH_ROW(Family.JSON_ROWS, Head.NONE, Use.BOTH, "JSONCompactEachRow"),
  /** A JSON array a row, below one of names. */
  JSON_COMPACT_EACH_ROW_WITH_NAMES(
      Family.JSON_ROWS, Head.NAMES, Use.BOTH, "JSONCompactEachRowWithNames"),
  /** A JSON array a row, below one of names and one of types. */
  JSON_COMPACT_EACH_ROW_WITH_NAMES_AND_TYPES(
      Family.JSON_ROWS, Head.TYPES, Use.BOTH, "JSONCompactEachRowWithNamesAndTypes"),
  /** A JSON array a row, whose values are texts. */
  JSON_COMPACT_STRINGS_EACH_ROW(Family.JSON_ROWS, Head.NONE, Use.BOTH, "JSONCompactStringsEachRow"),
  /** One JSON object with columns, rows as objects, and statistics. */
  JSON(Family.JSON_WHOLE, Head.NONE, Use.BOTH, "JSON"),
  /** As JSON, with rows as arrays. */
  JSON_COMPACT(Family.JSON_WHOLE, Head.NONE, Use.BOTH, "JSONCompact"),
  /** As JSON, with values as texts. */
  JSON_STRINGS(Family.JSON_WHOLE, Head.NONE, Use.OUT, "JSONStrings"),
  /** As JSONCompact, with values as texts. */
  JSON_COMPACT_STRINGS(Family.JSON_WHOLE, Head.NONE, Use.OUT, "JSONCompactStrings"),
  /** Rows in round brackets, as an INSERT has them. */
  VALUES(Family.OTHER, Head.NONE, Use.BOTH, "Values"),
  /** INSERT statements. */
  SQL_INSERT(Family.OTHER, Head.NONE, Use.OUT, "SQLInsert"),
  /** A table of Markdown. */
  MARKDOWN(Family.OTHER, Head.NONE, Use.OUT, "Markdown", "MD"),
  /** A line a value. */
  VERTICAL(Family.OTHER, Head.NONE, Use.OUT, "Vertical"),
  /** A table drawn with lines. */
  PRETTY(Family.PRETTY, Head.NONE, Use.OUT, "Pretty", "PrettyNoEscapes"),
  /** Pretty, all rows in one table. */
  PRETTY_MONO_BLOCK(
      Family.PRETTY, Head.NONE, Use.OUT, "PrettyMonoBlock", "PrettyNoEscapesMonoBlock"),
  /** A table drawn with few lines. */
  PRETTY_COMPACT(Family.PRETTY, Head.NONE, Use.OUT, "PrettyCompact", "PrettyCompactNoEscapes"),
  /** PrettyCompact, all rows in one table. */
  PRETTY_COMPACT_MONO_BLOCK(
      Family.PRETTY,
      Head.NONE,
      Use.OUT,
      "PrettyCompactMonoBlock",
      "PrettyCompactNoEscapesMonoBlock"),
  /** A table without lines. */
  PRETTY_SPACE(Family.PRETTY, Head.NONE, Use.OUT, "PrettySpace", "PrettySpaceNoEscapes"),
  /** PrettySpace, all rows in one table. */
  PRETTY_SPACE_MONO_BLOCK(
      Family.PRETTY, Head.NONE, Use.OUT, "PrettySpaceMonoBlock", "PrettySpaceNoEscapesMonoBlock"),
  /** Nothing at all. */
  NULL(Family.OTHER, Head.NONE, Use.OUT, "Null"),
  /** ClickHouse's own binary columns, block by block. */
  NATIVE(Family.BINARY, Head.TYPES, Use.BOTH, "Native"),
  /** Values one behind the other in binary form. */
  ROW_BINARY(Family.BINARY, Head.NONE, Use.BOTH, "RowBinary"),
  /** RowBinary behind the names of the columns. */
  ROW_BINARY_WITH_NAMES(Family.BINARY, Head.NAMES, Use.BOTH, "RowBinaryWithNames"),
  /** RowBinary behind the names and types of the columns. */
  ROW_BINARY_WITH_NAMES_AND_TYPES(
      Family.BINARY, Head.TYPES, Use.BOTH, "RowBinaryWithNamesAndTypes"),
  /** Arrow's IPC file; each field names its ClickHouse type in its metadata. */
  ARROW(Family.BINARY, Head.TYPES, Use.BOTH, "Arrow"),
  /** Arrow's IPC stream; each field names its ClickHouse type in its metadata. */
  ARROW_STREAM(Family.BINARY, Head.TYPES, Use.BOTH, "ArrowStream"),
  /** Parquet files; served by the module {@code engine-parquet}. */
  PARQUET(Family.BINARY, Head.TYPES, Use.BOTH, "Parquet"),
  /** Each JSON object is the value of a row's one column of the type JSON. */
  JSON_AS_OBJECT(Family.JSON_ROWS, Head.NONE, Use.IN, "JSONAsObject"),
  /** The text of each JSON object is the value of a row's one column of the type String. */
  JSON_AS_STRING(Family.JSON_ROWS, Head.NONE, Use.IN, "JSONAsString"),
  /** RowBinary with a byte before each value: 1 stands for the default, and no value follows. */
  ROW_BINARY_WITH_DEFAULTS(Family.BINARY, Head.NONE, Use.IN, "RowBinaryWithDefaults"),
  /** A JSON array of texts a row, below one of names. */
  JSON_COMPACT_STRINGS_EACH_ROW_WITH_NAMES(
      Family.JSON_ROWS, Head.NAMES, Use.BOTH, "JSONCompactStringsEachRowWithNames"),
  /** A JSON array of texts a row, below one of names and one of types. */
  JSON_COMPACT_STRINGS_EACH_ROW_WITH_NAMES_AND_TYPES(
      Family.JSON_ROWS, Head.TYPES, Use.BOTH, "JSONCompactStringsEachRowWithNamesAndTypes"),
  /** One JSON object with a member for each row. */
  JSON_OBJECT_EACH_ROW(Family.JSON_WHOLE, Head.NONE, Use.BOTH, "JSONObjectEachRow"),
  /** One JSON object with an array for each column. */
  JSON_COLUMNS(Family.JSON_WHOLE, Head.NONE, Use.BOTH, "JSONColumns"),
  /** One JSON array with an array for each column. */
  JSON_COMPACT_COLUMNS(Family.JSON_WHOLE, Head.NONE, Use.BOTH, "JSONCompactColumns"),
  /** As JSON, with an array for each column in place of the rows. */
  JSON_COLUMNS_WITH_METADATA(Family.JSON_WHOLE, Head.NONE, Use.BOTH, "JSONColumnsWithMetadata"),
  /** A JSON object a line: the columns, each row, the totals, and what was read. */
  JSON_EACH_ROW_WITH_PROGRESS(Family.JSON_ROWS, Head.NONE, Use.OUT, "JSONEachRowWithProgress"),
  /** As JSONEachRowWithProgress, with values as texts. */
  JSON_STRINGS_EACH_ROW_WITH_PROGRESS(
      Family.JSON_ROWS, Head.NONE, Use.OUT, "JSONStringsEachRowWithProgress"),
  /** As JSONEachRowWithProgress, with rows as arrays. */
  JSON_COMPACT_EACH_ROW_WITH_PROGRESS(
      Family.JSON_ROWS, Head.NONE, Use.OUT, "JSONCompactEachRowWithProgress"),
  /** As JSONEachRowWithProgress, with rows as arrays of texts. */
  JSON_COMPACT_STRINGS_EACH_ROW_WITH_PROGRESS(
      Family.JSON_ROWS, Head.NONE, Use.OUT, "JSONCompactStringsEachRowWithProgress"),
  /** Fields and rows between the delimiters of the settings {@code format_custom_…}. */
  CUSTOM_SEPARATED(Family.OTHER, Head.NONE, Use.BOTH, "CustomSeparated"),
  /** CustomSeparated behind a row of column names. */
  CUSTOM_SEPARATED_WITH_NAMES(Family.OTHER, Head.NAMES, Use.BOTH, "CustomSeparatedWithNames"),
  /** CustomSeparated behind a row of column names and one of types. */
  CUSTOM_SEPARATED_WITH_NAMES_AND_TYPES(
      Family.OTHER, Head.TYPES, Use.BOTH, "CustomSeparatedWithNamesAndTypes"),
  /** Each line is the value of a row's one column of the type String. */
  LINE_AS_STRING(Family.OTHER, Head.NONE, Use.IN, "LineAsString"),
  /** The bytes of one column of the type String, with nothing between the rows. */
  RAW_BLOB(Family.BINARY, Head.NONE, Use.OUT, "RawBLOB");

  /** Formats that are handled alike. */
  @Internal
  public enum Family {
    TABS,
    RAW,
    COMMAS,
    JSON_ROWS,
    JSON_WHOLE,
    PRETTY,
    BINARY,
    OTHER
  }

  /** What stands before the rows. */
  enum Head {
    NONE,
    NAMES,
    TYPES
  }

  private enum Use {
    BOTH,
    IN,
    OUT
  }

  private final Family family;
  private final Head head;
  private final Use use;
  private final String text;

  @SuppressWarnings("ImmutableEnumChecker") // an immutable list
  private final List<String> aliases;

  DataFormat(Family family, Head head, Use use, String text, String... aliases) {
    this.family = family;
    this.head = head;
    this.use = use;
    this.text = text;
    this.aliases = List.of(aliases);
  }

  /** ClickHouse's name. */
  public String text() {
    return text;
  }

  /** Other names of it. */
  public List<String> aliases() {
    return aliases;
  }

  /** Whether the format is text, for a person to read. */
  public boolean readable() {
    return family != Family.BINARY;
  }

  /** Whether {@link BatchReader} reads it. */
  public boolean input() {
    return use != Use.OUT;
  }

  /** Whether {@link BatchWriter} writes it. */
  public boolean output() {
    return use != Use.IN;
  }

  /** Whether an input in this format tells the names and types of its columns. */
  public boolean describesItself() {
    return head == Head.TYPES;
  }

  /** Whether several threads can parse one input. */
  @Internal
  public boolean parsesOnThreads() {
    return switch (this) {
      case TSV,
          TSV_WITH_NAMES,
          TSV_WITH_NAMES_AND_TYPES,
          TSV_RAW,
          TSV_RAW_WITH_NAMES,
          TSV_RAW_WITH_NAMES_AND_TYPES,
          CSV,
          CSV_WITH_NAMES,
          CSV_WITH_NAMES_AND_TYPES,
          JSON_EACH_ROW,
          JSON_STRINGS_EACH_ROW,
          JSON_AS_OBJECT,
          JSON_AS_STRING,
          JSON_OBJECT_EACH_ROW,
          JSON_COLUMNS ->
          true;
      default -> false;
    };
  }

  /** Whether several threads can print one result. */
  @Internal
  public boolean printsOnThreads() {
    return switch (this) {
      case NULL,
          NATIVE,
          ARROW,
          ARROW_STREAM,
          PARQUET,
          JSON_COLUMNS,
          JSON_COMPACT_COLUMNS,
          JSON_COLUMNS_WITH_METADATA,
          VERTICAL ->
          false;
      default -> output() && family != Family.PRETTY;
    };
  }

  /** Whether the columns of an input can be found from its content. */
  @Internal
  public boolean hasStructure() {
    return switch (this) {
      case ROW_BINARY, ROW_BINARY_WITH_NAMES, ROW_BINARY_WITH_DEFAULTS, VALUES -> false;
      default -> input();
    };
  }

  /** Whether some columns of an input can be picked by their names. */
  @Internal
  public boolean namesItsColumns() {
    return switch (this) {
      case JSON_EACH_ROW,
          JSON_STRINGS_EACH_ROW,
          JSON,
          JSON_COMPACT,
          JSON_OBJECT_EACH_ROW,
          JSON_COLUMNS,
          JSON_COLUMNS_WITH_METADATA,
          NATIVE,
          ARROW,
          ARROW_STREAM,
          PARQUET ->
          true;
      default -> input() && names() && readable();
    };
  }

  /** Whether it is read by jumping in a file, by a {@link WholeFileFormat}. */
  public boolean wholeFile() {
    return this == PARQUET;
  }

  /** Whether ClickHouse reads it in segments, on several threads. */
  boolean segmented() {
    return separated() || family == Family.JSON_ROWS;
  }

  /** Whether an input is rows without blocks. */
  boolean rows() {
    return segmented()
        || custom()
        || this == VALUES
        || this == LINE_AS_STRING
        || this == ROW_BINARY_WITH_DEFAULTS
        || this == ROW_BINARY
        || this == ROW_BINARY_WITH_NAMES
        || this == ROW_BINARY_WITH_NAMES_AND_TYPES;
  }

  /** Whether it is one of the formats CustomSeparated. */
  boolean custom() {
    return text.startsWith("CustomSeparated");
  }

  /** Whether it is JSON with an array a row. */
  @Internal
  public boolean compact() {
    return text.startsWith("JSONCompact");
  }

  /** Whether it is JSON whose values are texts. */
  @Internal
  public boolean strings() {
    return text.contains("Strings");
  }

  @Internal
  public Family family() {
    return family;
  }

  @Internal
  public boolean separated() {
    return family == Family.COMMAS || tabs();
  }

  @Internal
  public boolean tabs() {
    return family == Family.TABS || family == Family.RAW;
  }

  @Internal
  public boolean names() {
    return head != Head.NONE;
  }

  @Internal
  public boolean types() {
    return head == Head.TYPES;
  }

  /** This format with a line of names before the rows, if there is one. */
  static Optional<DataFormat> find(Family family, Head head) {
    return Arrays.stream(values())
        .filter(format -> format.family == family && format.head == head)
        .findFirst();
  }

  /** The names of all formats, aliases among them. */
  public static List<String> names(boolean inputs) {
    List<String> names = new ArrayList<>();
    for (DataFormat format : values()) {
      if (!inputs || format.input()) {
        names.add(format.text);
        names.addAll(format.aliases);
      }
    }
    return names;
  }

  /**
   * The format of that name, whatever its case.
   *
   * @throws EngineException UNKNOWN_FORMAT
   */
  public static DataFormat named(String name) {
    String wanted = name.toLowerCase(Locale.ROOT);
    for (DataFormat format : values()) {
      if (format.text.toLowerCase(Locale.ROOT).equals(wanted)
          || format.aliases.stream().anyMatch(a -> a.toLowerCase(Locale.ROOT).equals(wanted))) {
        return format;
      }
    }
    String near = NearNames.hint(name, names(false));
    throw EngineException.of(
        ErrorCode.UNKNOWN_FORMAT,
        "unknown format %s%s",
        name,
        near.isEmpty()
            ? "; there are "
                + String.join(", ", Arrays.stream(values()).map(DataFormat::text).toList())
            : near);
  }

  /**
   * The format of that name to read from.
   *
   * @throws EngineException UNKNOWN_FORMAT, FORMAT_IS_NOT_SUITABLE_FOR_INPUT
   */
  public static DataFormat inputNamed(String name) {
    DataFormat format = named(name);
    if (!format.input()) {
      throw outputOnly(format);
    }
    return format;
  }

  /** The error for reading what is written only. */
  static EngineException outputOnly(DataFormat format) {
    return EngineException.of(
        ErrorCode.FORMAT_IS_NOT_SUITABLE_FOR_INPUT,
        "format %s can only be written; the formats that can be read are %s",
        format.text,
        String.join(
            ", ",
            Arrays.stream(values()).filter(DataFormat::input).map(DataFormat::text).toList()));
  }

  /**
   * The format that a file of this name most likely has: by its extension, as ClickHouse guesses.
   *
   * @throws EngineException UNKNOWN_FORMAT when the extension tells nothing
   */
  public static DataFormat ofFileName(String name) {
    String bare = FileCompression.withoutEnding(name);
    String file = bare.substring(bare.lastIndexOf('/') + 1);
    int dot = file.lastIndexOf('.');
    String extension = dot < 0 ? "" : file.substring(dot + 1).toLowerCase(Locale.ROOT);
    return switch (extension) {
      case "tsv", "tab" -> TSV;
      case "csv" -> CSV;
      case "jsonl", "ndjson", "json" -> JSON_EACH_ROW;
      case "native" -> NATIVE;
      case "arrow", "feather" -> ARROW;
      case "arrows", "arrowstream" -> ARROW_STREAM;
      case "parquet", "pq" -> PARQUET;
      case "bin", "rowbinary" -> ROW_BINARY;
      case "md" -> MARKDOWN;
      default -> {
        Optional<DataFormat> same =
            Arrays.stream(values())
                .filter(format -> format.text.toLowerCase(Locale.ROOT).equals(extension))
                .findFirst();
        yield same.orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.UNKNOWN_FORMAT,
                    "the file name %s does not indicate a format; name the format",
                    name));
      }
    };
  }

  /** The media type of an HTTP answer. */
  @Internal
  public String contentType() {
    String name = text();
    if (name.matches("(Native|RowBinary|Arrow|Parquet).*")) {
      return "application/octet-stream";
    }
    String type =
        name.startsWith("JSON")
            ? name.contains("EachRow") && this != JSON_OBJECT_EACH_ROW
                ? "application/x-ndjson"
                : "application/json"
            : name.startsWith("CSV")
                ? "text/csv"
                : name.matches("(TSV|TabSeparated).*") ? "text/tab-separated-values" : "text/plain";
    String header = names() ? "; header=present" : "; header=absent";
    return type + "; charset=UTF-8" + (name.startsWith("CSV") ? header : "");
  }

  /** Whether the bytes of one file may follow those of another. */
  @Internal
  public boolean canAppend() {
    return !wholeFile() && family() != Family.JSON_WHOLE && this != ARROW && this != ARROW_STREAM;
  }

  @Override
  public String toString() {
    return text;
  }
}
