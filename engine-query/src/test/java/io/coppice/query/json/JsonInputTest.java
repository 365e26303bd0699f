package io.coppice.query.json;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.language.text.Identifiers;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.Session;
import io.coppice.query.fixture.RandomDocuments;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Text becomes JSON, Dynamic and Variant faithfully, or is refused with its reason. */
class JsonInputTest {
  @TempDir static Path directory;
  private static Engine engine;
  private static int files;

  @BeforeAll
  static void open() {
    engine = Engine.open(directory.resolve("data"));
  }

  @AfterAll
  static void close() {
    engine.close();
  }

  private static String raw(String sql) throws IOException {
    return Texts.text(new Session(engine), engine.allocator(), sql, DataFormat.TSV_RAW);
  }

  private static String file(byte[] text, String arguments) throws IOException {
    return "file('%s'%s)"
        .formatted(Files.write(directory.resolve(files++ + ".ndjson"), text), arguments);
  }

  private static String objects(String text) throws IOException {
    return file(text.getBytes(UTF_8), ", JSONAsObject");
  }

  private static String cast(String text, String type) {
    return "SELECT CAST(" + Identifiers.quoteString(text) + " AS " + type + ") AS j";
  }

  private static void refused(String sql, String message) {
    assertThatExceptionOfType(EngineException.class)
        .isThrownBy(() -> raw(sql))
        .withMessageContaining(message)
        .extracting(EngineException::code)
        .isEqualTo(ErrorCode.INCORRECT_DATA);
  }

  private static String joined(int count, String between, IntFunction<String> piece) {
    return IntStream.range(0, count).mapToObj(piece).collect(Collectors.joining(between));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          -9223372036854775808        | Int64                    |
          18446744073709551615        | UInt64                   |
          1e3                         | Float64                  | 1000
          "7"                         | String                   |
          "2031/2/3"                  | Date                     | "2031-02-03"
          "2031-02-03T04:05:06+01:00" | DateTime                 | "2031-02-03 03:05:06"
          "1969-12-31"                | DateTime64(9)            | "1969-12-31 00:00:00.000000000"
          "2031-02-30"                | String                   |
          "2031-02-03 25:00:00"       | String                   |
          "12-11-10"                  | String                   |
          "2031-02-03 04:05:06.1234567891" | String              |
          [1,null]                    | Array(Nullable(Int64))   |
          [1,true]                    | Array(Nullable(Int64))   | [1,1]
          [[1],[2.5]]                 | Array(Array(Nullable(Float64))) |
          []                          | Array(Nullable(String))  |
          [1,"a",{"b":[]}]            | Array(Dynamic)           |
          [1.5,9007199254740993]      | Array(Dynamic)           |
          [{"b":1},null]              | Array(Nullable(JSON(max_dynamic_types=16, max_dynamic_paths=256))) |
          """)
  void aValueGetsATypeThatKeepsIt(String value, String type, String printed) throws IOException {
    assertThat(raw(cast("{\"a\":" + value + "}", "JSON") + ", JSONAllPathsWithTypes(j)['a']"))
        .isEqualTo("{\"a\":" + (printed == null ? value : printed) + "}\t" + type);
  }

  @Test
  void anEarlierTypeOfThePathIsTakenOnlyIfItKeepsTheValue() throws IOException {
    String values =
        """
        {"a":"x","t":"2031-02-03 04:05:06","l":[1.5],"o":[{}]}
        {"a":"2031-02-03","t":"2031-02-03","l":[1],"o":[]}
        {"a":1,"t":"1969-12-31","l":[9007199254740993],"o":[null]}
        {"t":"7"}""";
    assertThat(
            raw(
                "SELECT dynamicType(json.a), dynamicType(json.t), dynamicType(json.l), json.o FROM "
                    + objects(values)))
        .isEqualTo(
            """
            String\tDateTime\tArray(Nullable(Float64))\t['{}']
            String\tDateTime\tArray(Nullable(Float64))\t[]
            Int64\tDateTime64(9)\tArray(Nullable(Int64))\t[NULL]
            None\tString\tNone\t\\N""");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          ``                          | expected an object in braces, found the end
          [1]                         | expected an object in braces
          {"a":1} x                   | expected the end after the value
          {"a":1,}                    | expected a key in double quotes
          {"a" 1}                     | expected a colon
          {"a":01}                    | expected a value
          {"a":1.}                    | expected a number
          {"a":nul}                   | expected a value
          {"a":[1                     | expected a comma or ']'
          {"a":"x                     | expected a closing quote
          {"a":"\\q"}                 | expected a valid escape
          {"a":"\\ud800"}             | both halves of a surrogate pair
          {"a":18446744073709551616}  | an integer of at most 64 bits
          {"a":1e400}                 | a number that a Float64 holds
          {"a":null,"a":1}            | the path 'a' twice
          {"a":{"b":1},"a":{"c":1}}   | the path 'a' twice
          {"a.b":1,"a":{"b":2}}       | the path 'a.b' twice
          {"skipped":[1,}             | expected a value
          {"n":300}                   | the path 'n' is of type UInt8, which does not hold '300'
          {"n":1.7}                   | which does not hold '1.7'
          """)
  void aBadDocumentIsRefused(String text, String message) {
    refused(cast(text, "JSON(n UInt8, SKIP skipped)"), message);
  }

  @Test
  void anErrorNamesItsLineAndBadRowsCanBeSkipped() throws IOException {
    String rows =
        file("{\"a\":1}\n{\"a\":\"\u00ff\"}\n{\"a\":3}".getBytes(ISO_8859_1), ", JSONAsObject");
    refused("SELECT * FROM " + rows, "line 2, column 7: invalid JSON: expected valid UTF-8");
    assertThat(raw("SELECT json.a FROM " + rows + " SETTINGS input_format_allow_errors_num = 1"))
        .isEqualTo("1\n3");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"a.b":1,"a":2,"":{"":3}}  | {"":{"":3},"a":2,"a":{"b":1},"n":0} | max_threads = 1
          {"a":1,"a":2,"n":1,"n":2}  | {"a":1,"n":1}                | type_json_skip_duplicated_paths = 1
          {"n":"x"}                  | {"n":0}                      | type_json_skip_invalid_typed_paths = 1
          {"a.b":1}                  | {"a%2Eb":1,"n":0}            | json_type_escape_dots_in_keys = 1
          {"s":{"t":1},"st":2,"axb":3} | {"n":0,"st":2}             | max_threads = 1
          {"x":1,"axb":3}            | {"axb":3,"n":0}              | type_json_use_partial_match_to_skip_paths_by_regexp = 0
          {"a":"2031-2-3"}           | {"a":"2031-2-3","n":0}       | input_format_try_infer_dates = 0, input_format_try_infer_datetimes = 0
          {"a":"03-04-2031"}         | {"a":"2031-03-04 00:00:00","n":0} | date_time_input_format = 'best_effort_us'
          {"a":"7","b":["1","x"]}    | {"a":7,"b":["1","x"],"n":0}  | input_format_json_try_infer_numbers_from_strings = 1
          """)
  void theTypeAndTheSettingsDecideThePaths(String text, String stored, String settings)
      throws IOException {
    String type = "JSON(n UInt8, SKIP s, SKIP REGEXP 'x')";
    String rows =
        file(text.getBytes(UTF_8), ", JSONAsObject, " + Identifiers.quoteString("j " + type));
    assertThat(raw(cast(text, type) + " SETTINGS " + settings)).isEqualTo(stored);
    assertThat(raw("SELECT * FROM " + rows + " SETTINGS " + settings)).isEqualTo(stored);
  }

  @Test
  @Tag("extended")
  void nestingHasLimits() throws IOException {
    String objects = "{\"a\":".repeat(1000) + "1" + "}".repeat(1000);
    String arrays = "{\"a\":[".repeat(32) + "1" + "]}".repeat(32);
    assertThat(raw(cast(objects, "JSON"))).isEqualTo(objects);
    assertThat(raw(cast(arrays, "JSON"))).isEqualTo(arrays);
    refused(cast("{\"a\":" + objects + "}", "JSON"), "deeper than 1000 levels");
    refused(cast("{\"a\":[" + arrays + "]}", "JSON"), "deeper than 32 levels");
    refused(cast("{\"a\":" + "[".repeat(100_000), "JSON"), "deeper than 32 levels");
    assertThat(
            raw(
                "SELECT toTypeName(a) FROM "
                    + file(objects.substring(5 * 800, objects.length() - 800).getBytes(UTF_8), "")))
        .isEqualTo("JSON");
  }

  private static void distinctKeys(int count) throws IOException {
    long reserved = Heap.reservedBytes();
    String one = "{" + joined(count, ",", i -> "\"k" + i + "\":" + i) + "}";
    String rows = joined(count, "\n", i -> "{\"z\":1,\"k" + i + "\":" + i + "}");
    assertThat(
            raw(
                "SELECT sum(length(JSONAllPaths(json))), sum(json.k7.:Int64), sum(json.z.:Int64) FROM "
                    + objects(one + "\n" + rows)))
        .isEqualTo(3L * count + "\t14\t" + count);
    assertThat(Heap.reservedBytes()).isEqualTo(reserved);
  }

  @Test
  @Tag("extended")
  void moreKeysThanTheParserRemembersAreAllKept() throws IOException {
    distinctKeys(40_000);
  }

  @Test
  @Tag("slow")
  void aMillionKeysAreAllKept() throws IOException {
    distinctKeys(1_000_000);
  }

  @Test
  @Tag("extended")
  void damagedDocumentsAreReadOrRefused() throws IOException {
    long seed = Seeds.seed();
    Random random = new Random(seed);
    RandomDocuments documents = new RandomDocuments(seed);
    String rows =
        joined(
            3000,
            "\n",
            i -> {
              StringBuilder text = new StringBuilder(documents.document());
              text.setCharAt(
                  random.nextInt(text.length()), "{}[]\",:\\0-.en".charAt(random.nextInt(13)));
              return text.toString();
            });
    String type = "'JSON(a Variant(Int8, Array(Date), Tuple(b String)), c Dynamic)'";
    // The text of an object in a typed path, beside a path below that, has one key twice.
    refused(
        "SELECT CAST(toString(CAST('{\"a.x\":1,\"a\":{\"b\":\"y\"}}', %s)), %<s)".formatted(type),
        "has the path 'a' twice");
    // What is not JSON for the functions is none for the type, and all else can be read back.
    assertThat(
            raw(
                "WITH accurateCastOrNull(s, %s) AS j SELECT countIf(j IS NOT NULL AND NOT (isValidJSON(s) AND (accurateCastOrNull(toString(j), %<s) IS NOT NULL OR arrayExists(path -> match(path, '^[ac][.]'), JSONAllPaths(assumeNotNull(j)))))), count(j) > 100 FROM %s"
                    .formatted(type, file(rows.getBytes(UTF_8), ", TSVRaw, 's String'"))))
        .isEqualTo("0\t1");
  }

  @Test
  @Tag("extended")
  void severalThreadsGiveTheRowsAndErrorsOfOne() throws IOException {
    String rows =
        Stream.generate(new RandomDocuments(Seeds.seed())::document)
            .limit(2000)
            .map(document -> "{\"j\":" + document + ",\n \"other\":\"}\\\"\"}\n")
            .collect(Collectors.joining());
    String arguments = ", JSONEachRow, 'j JSON, n UInt8 DEFAULT 7'";
    String settings = " SETTINGS min_chunk_bytes_for_parallel_parsing = 3000, max_threads = ";
    String sql =
        "SELECT j, n, JSONAllPathsWithTypes(j) FROM " + file(rows.getBytes(UTF_8), arguments);
    assertThat(raw(sql + settings + 4)).hasLineCount(2000).isEqualTo(raw(sql + settings + 1));
    String bad =
        file((rows + "{\"j\":{\"a\":x}}\n" + rows.substring(0, 4000)).getBytes(UTF_8), arguments);
    String cut = file((rows + "{\"j\":").getBytes(UTF_8), arguments);
    for (int threads : new int[] {1, 4}) {
      refused("SELECT j FROM " + bad + settings + threads, "line 4001, column 11, j: invalid JSON");
      refused("SELECT j FROM " + cut + settings + threads, "line 4001, column 1: expected the end");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          JSONEachRow | {"v":[{"a":1},{"b":2}]} | Dynamic | Array(Tuple(a Nullable(Int64), b Nullable(Int64))) | [(1,NULL),(NULL,2)]
          JSONEachRow | {"v":[1,[2,"a"]]}       | Dynamic | Array(Dynamic)      | [1,[2,'a']]
          TSV         | [1,NULL]                | Dynamic | Array(Nullable(Int64)) | [1,NULL]
          TSV         | [1,'a']                 | Dynamic | String              | [1,'a']
          CSV         | 007                     | Dynamic | String              | 007
          CSV         | "1"                     | Dynamic | String              | 1
          Values      | (1+1)                   | Dynamic | UInt16              | 2
          JSONEachRow | {"v":1}                 | Variant(Bool, UInt8)   | UInt8  | 1
          JSONEachRow | {"v":""}                | Variant(String, UInt8) | String | ``
          CSV         | 1                       | Variant(Array(UInt8), UInt8) | UInt8 | 1
          TSV         | 300                     | Variant(String, UInt8) | String | 300
          """)
  void aDynamicOrVariantChoosesATypeThatKeepsTheText(
      String format, String text, String type, String chosen, String printed) throws IOException {
    String function = type.equals("Dynamic") ? "dynamicType" : "variantType";
    String rows = file(text.getBytes(UTF_8), ", " + format + ", 'v " + type + "'");
    assertThat(raw("SELECT " + function + "(v), v FROM " + rows))
        .isEqualTo(chosen + "\t" + printed);
  }

  @Test
  void aCastReadsThemInsideContainers() throws IOException {
    assertThat(raw(cast("[1,'1',NULL]", "Array(Variant(String, UInt8))")))
        .isEqualTo("[1,'1',NULL]");
    assertThat(raw(cast("{'k':[1]}", "Map(String, Dynamic)"))).isEqualTo("{'k':[1]}");
    assertThat(raw(cast("['{\"a\": 1}']", "Array(JSON)"))).isEqualTo("['{\"a\":1}']");
  }

  @Test
  void aHintMakesJsonOfObjectsWhoseKeysVary() throws IOException {
    String rows =
        file(
            joined(
                    12_000,
                    "\n",
                    i -> "{\"o\":{\"k%s\":\"%s\"}}".formatted(i / 11_000, "x".repeat(100)))
                .getBytes(UTF_8),
            "");
    refused(
        "SELECT max(o) FROM " + rows,
        "the JSON has the name 'k1', which is not among the inferred columns (FORMAT JSONAsObject takes any names");
    assertThat(
            raw(
                "SELECT count(o.k1.:String) FROM "
                    + rows
                    + " SETTINGS schema_inference_hints = 'o JSON'"))
        .isEqualTo("1000");
  }

  @ParameterizedTest
  @CsvSource({
    "JSONEachRow",
    "JSONCompact",
    "JSONColumns",
    "TSV",
    "CSV",
    "Values",
    "Parquet",
    "Arrow"
  })
  void largeFloatsAreReadBackFromAnExport(String format) throws IOException {
    String document =
        "CAST('{\"x\":1e20,\"y\":-1.2345e19,\"a\":[1e20,1],\"f\":3e20,\"h\":3.3e20,\"w\":\"123456789012345678901234567\"}', 'JSON(f Float64, h Float32, w Int128)')";
    String file =
        "file('%s', %s, 'j JSON(f Float64, h Float32, w Int128)')"
            .formatted(directory.resolve(format), format);
    raw("INSERT INTO FUNCTION " + file + " SELECT " + document);
    assertThat(raw("SELECT j = " + document + " FROM " + file)).isEqualTo("1");
  }

  @Test
  void aStringPathTakesTheDigitsOfALargeFloat() throws IOException {
    assertThat(raw("SELECT CAST('{\"a\": [100000000000000000000, 1]}', 'JSON(a String)').a"))
        .isEqualTo("[100000000000000000000,1]");
  }
}
