package io.coppice.query.format;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.engine.Engine;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.FileCompression;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Text files as spreadsheets, Windows and other tools save them, with stated and inferred types.
 */
class OrdinaryFilesTest {
  private static final String CLEAN = "id,name,born\n1,Zoë,1990-01-02\n2,\"Bo\nBi\",2001-02-03\n";
  private static final String ROWS = "1\tZoë\t1990-01-02\n2\tBo\\nBi\t2001-02-03\n";

  /** More rows than inference looks at. */
  private static final int MANY = 300_000;

  @TempDir Path directory;

  private final List<String> notes = new ArrayList<>();
  private Engine engine;
  private Session session;

  @BeforeEach
  void open() throws IOException {
    engine = Engine.open(directory.resolve("data"));
    session = new Session(engine);
    session.onNote(notes::add);
    sql("CREATE TABLE t (id UInt32, name String, born Date) ENGINE = MergeTree ORDER BY id");
  }

  @AfterEach
  void close() throws IOException {
    engine.close();
  }

  private String sql(String statement) throws IOException {
    if (!statement.startsWith("SELECT")) {
      session.execute(statement).close();
      return "";
    }
    DataFormat format =
        statement.endsWith("Markdown")
            ? DataFormat.MARKDOWN
            : statement.endsWith("TSKV") ? DataFormat.TSKV : DataFormat.TSV;
    return Texts.text(session, engine.allocator(), statement, format) + "\n";
  }

  private String file(String name, byte[] bytes) throws IOException {
    return Files.write(directory.resolve(name), bytes).toString();
  }

  private String file(String name, String text) throws IOException {
    return file(name, text.getBytes(UTF_8));
  }

  private String inserted(String file, String rest) throws IOException {
    sql("TRUNCATE TABLE t");
    sql("INSERT INTO t FROM INFILE '" + file + "' " + rest);
    return sql("SELECT * FROM t");
  }

  private String inferred(String file, String settings) throws IOException {
    return sql(
        "SELECT * FROM file('" + file + "')" + (settings.isEmpty() ? "" : " SETTINGS " + settings));
  }

  @Test
  void decimalCommasAreReadWhereNothingIsAmbiguous() throws IOException {
    sql(
        "CREATE TABLE prices (code String, price Decimal(9, 3), n Nullable(Int32)) ENGINE ="
            + " MergeTree ORDER BY code");
    String rows = "007\t12.5\t1\n008\t1234.56\t\\N\n009\t-1.234\t3\n";
    String text = "code;price;n\n007;12,50;1\n008;1.234,56;\n009;-1,234;3\n";
    String quoted = text.replaceAll("(?m)(^|;)([^;\n]*)", "$1\"$2\"");
    for (String saved :
        List.of(text, quoted, quoted.replace(';', ','), text.replace("1.234", "1\u00A0234"))) {
      sql("TRUNCATE TABLE prices");
      sql("INSERT INTO prices FROM INFILE '" + file("p.csv", saved) + "'");
      assertThat(sql("SELECT * FROM prices")).as(saved).isEqualTo(rows);
    }
    assertThat(notes).anyMatch(note -> note.endsWith("numbers have decimal commas"));
    assertThat(inferred(file("p.csv", text), "")).isEqualTo(rows);
    assertThat(inferred(file("p.csv", quoted), "")).isEqualTo(rows);
    assertThat(
            inferred(
                file("p.csv", quoted.replace(';', ',')), "input_format_decimal_separator = ','"))
        .isEqualTo(rows);
    assertThat(inferred(file("p.csv", "tea;12,50\n"), "")).isEqualTo("tea\t12.5\n");
    assertThat(inferred(file("list.tsv", "a\t1,2\nb\t3,4\n"), "")).isEqualTo("a\t1,2\nb\t3,4\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {",", ";", "\t"})
  void aTableTakesNumbersWhoseMeaningIsClear(String separator) throws IOException {
    sql("CREATE TABLE n (k Int32, w Int128, d Decimal(12, 2)) ENGINE = MergeTree ORDER BY k");
    String text = "1.0|2.00|12.50\n-3.0|4|\"1,200.00\"\n\"1,000,000\"|5|\"-1,234,567.5\"\n";
    String saved = (separator.equals(",") ? text : text.replace("\"", "")).replace("|", separator);

    sql(
        "INSERT INTO n FROM INFILE '"
            + file(separator.equals("\t") ? "n.tsv" : "n.csv", saved)
            + "'");

    assertThat(sql("SELECT * FROM n"))
        .isEqualTo("-3\t4\t1200\n1\t2\t12.5\n1000000\t5\t-1234567.5\n");
    assertThat(sql("SELECT * FROM format(JSONEachRow, 'k Int8', '{\"k\": 7.0}')")).isEqualTo("7\n");
    for (String other : List.of("1.5", "1.000", "1.", ".0", "\"1,200\"", "\"1,20.5\"")) {
      String path = file("other.csv", other + ",1,1\n");
      assertThatThrownBy(() -> sql("INSERT INTO n FROM INFILE '" + path + "'"))
          .hasMessageContaining("expected a whole number");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          12.50 "1,200.00" 99.90 | true
          1/5/2026 2/13/2026     | true
          $5.00 $12.00           | true
          9% 10%                 | true
          9 NA 10                | true
          007 008                | false
          tea 10                 | false
          9 10                   | false
          """)
  void numbersAndDatesThatStayTextAreNoted(String values, boolean noted) throws IOException {
    String path = file("v.csv", "k,v\nx," + values.replace(" ", "\nx,") + "\n");

    sql("SELECT max(v) FROM file('" + path + "', CSVWithNames)");

    assertThat(notes.stream().anyMatch(note -> note.contains("sorts as text"))).isEqualTo(noted);
  }

  @ParameterizedTest
  @CsvSource({"1.csv, 2.csv", "2.csv, 1.csv"})
  void aPointBesideAFileWithDecimalCommasIsAmbiguous(String commas, String points)
      throws IOException {
    file(commas, "k;m\nx;1.002,5\n");
    file(points, "k;m\ny;3.000\n");

    for (String structure : List.of("", ", CSVWithNames, 'k String, m Float64'")) {
      String sum = "SELECT sum(m) FROM file('" + directory + "/*.csv'" + structure + ")";
      assertThatThrownBy(() -> sql(sum))
          .hasMessageContainingAll("3.000", "input_format_decimal_separator");
      assertThat(sql(sum + " SETTINGS input_format_decimal_separator = ','")).isEqualTo("4002.5\n");
    }
  }

  @Test
  void infinityAndNanOfJsonAreNumbers() throws IOException {
    String path = file("x.jsonl", "{\"x\":80.5}\n{\"x\":Infinity}\n{\"x\":700.5}\n{\"x\":NaN}\n");

    assertThat(sql("SELECT min(x), max(x), countIf(isNaN(x)) FROM file('" + path + "')"))
        .isEqualTo("80.5\tinf\t1\n");
  }

  @Test
  void aRowWithAGapIsNoHeaderBelowATitle() throws IOException {
    String path = file("parts.csv", "part,,\nbolt,steel,none\nnut,brass,6\n");

    assertThat(sql("SELECT part FROM file('" + path + "', CSVWithNames)")).isEqualTo("bolt\nnut\n");
  }

  @Test
  void anAmbiguousNumberNamesTheSettingThatDecides() throws IOException {
    sql("CREATE TABLE prices (k UInt8, price Float64) ENGINE = MergeTree ORDER BY k");
    for (String text : List.of("1;1,234\n", "1;1.234\n2;2,5\n", "1;1.5\n2;2,5\n")) {
      String path = file("p.csv", text);
      assertThatThrownBy(() -> sql("INSERT INTO prices FROM INFILE '" + path + "'"))
          .hasMessageContaining("input_format_decimal_separator");
    }
    String path = file("p.csv", "1;1,234\n2;1.234\n");
    assertThat(inferred(path, "input_format_decimal_separator = ','"))
        .isEqualTo("1\t1.234\n2\t1234\n");
    assertThat(inferred(path, "input_format_decimal_separator = '.'"))
        .isEqualTo("1\t1234\n2\t1.234\n");
    assertThat(inferred(file("p.csv", "1;2,5\n2;1.234\n"), "")).isEqualTo("1\t2,5\n2\t1.234\n");
    assertThat(notes).anyMatch(note -> note.contains("1.234 is kept as text"));
  }

  @Test
  void quotesAroundEveryFieldDoNotMakeTexts() throws IOException {
    String types = "SELECT toTypeName(a), toTypeName(b) FROM file('%s') LIMIT 1";
    String all = file("q.csv", "\"a\",\"b\"\n\"1\",\"007\"\n\"\",\"8\"\n");
    assertThat(sql(types.formatted(all))).isEqualTo("Nullable(Int64)\tNullable(String)\n");
    assertThat(inferred(all, "")).isEqualTo("1\t007\n\\N\t8\n");
    assertThat(
            sql(
                types.formatted(all)
                    + " SETTINGS input_format_csv_try_infer_numbers_from_strings = 0"))
        .isEqualTo("Nullable(String)\tNullable(String)\n");
    assertThat(sql(types.formatted(file("q.csv", "\"a\",\"b\"\n\"1\",2\n"))))
        .isEqualTo("Nullable(String)\tNullable(Int64)\n");
  }

  private static byte[] compressed(FileCompression compression, String text) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    int half = text.indexOf('\n');
    for (String piece : List.of(text.substring(0, half), text.substring(half))) {
      try (OutputStream out = compression.open(bytes, 0)) {
        out.write(piece.getBytes(UTF_8));
      }
    }
    return bytes.toByteArray();
  }

  private static List<byte[]> savedAgain() throws IOException {
    List<byte[]> all = new ArrayList<>();
    Stream.of(
            CLEAN,
            "\uFEFF" + CLEAN,
            CLEAN.replace("\n", "\r\n").replace("Bo\r", "Bo"),
            CLEAN.replace("\n", "\r\r\n").replace("Bo\r\r", "Bo"),
            CLEAN.replace("\n", "\r").replace("Bo\r", "Bo\n"),
            CLEAN.replace(',', ';'),
            CLEAN.replace(',', '\t'),
            CLEAN.replace(',', '|'),
            "sep=:\n" + CLEAN.replace(',', ':'),
            CLEAN.replace(",", ", "),
            CLEAN.replace("id,name,born", "ID, Name ,BORN"),
            CLEAN.replace("born\n", "born,,\n").replaceAll("(-0[23])\n", "$1,,\n"),
            "\n" + CLEAN.replace("02\n", "02\n\n \n") + "\n\u001a",
            "Members\n\n" + CLEAN,
            "Members,,\n,,\n" + CLEAN,
            "Members in March;;\r\n" + CLEAN.replace(',', ';'))
        .forEach(text -> all.add(text.getBytes(UTF_8)));
    for (String wide : List.of("UTF-16LE", "UTF-16BE", "UTF-32LE")) {
      all.add(CLEAN.getBytes(Charset.forName(wide)));
      all.add(("\uFEFF" + CLEAN).getBytes(Charset.forName(wide)));
    }
    for (FileCompression compression : EnumSet.complementOf(EnumSet.of(FileCompression.DEFLATE))) {
      all.add(compressed(compression, CLEAN));
    }
    return all;
  }

  @Test
  @Tag("extended")
  void csvSavedAgainGivesTheSameRows() throws IOException {
    for (byte[] bytes : savedAgain()) {
      String file = file("a.csv", bytes);
      String shown = new String(bytes, UTF_8);
      assertThat(inserted(file, "FORMAT CSVWithNames")).as(shown).isEqualTo(ROWS);
      assertThat(inserted(file, "FORMAT CSV")).as(shown).isEqualTo(ROWS);
      assertThat(inferred(file, "")).as(shown).isEqualTo(ROWS);
    }
  }

  @Test
  @Tag("extended")
  void tsvAndJsonSavedAgainGiveTheSameRows() throws IOException {
    String tsv = "id\tname\tborn\n" + ROWS;
    String json =
        """
        {"ID":1,"Name":"Zoë","born":"1990-01-02"}

        {"ID":2,"Name":"Bo\\nBi","born":"2001-02-03"}
        """;
    for (Map.Entry<String, String> clean : Map.of("a.tsv", tsv, "a.jsonl", json).entrySet()) {
      String text = clean.getValue();
      for (byte[] bytes :
          List.of(
              text.replace("\n", "\r\n").getBytes(UTF_8),
              text.replace("\n", "\r").getBytes(UTF_8),
              ("\uFEFF" + text + "\n").getBytes(StandardCharsets.UTF_16LE),
              compressed(FileCompression.XZ, "\uFEFF" + text))) {
        String file = file(clean.getKey(), bytes);
        assertThat(inserted(file, "")).isEqualTo(ROWS);
        assertThat(inferred(file, "")).isEqualTo(ROWS);
      }
    }
  }

  @Test
  void whatIsStatedWins() throws IOException {
    String semicolons = file("a.csv", "a;1\nb;2\n");
    assertThat(inferred(semicolons, "format_csv_delimiter = ','")).isEqualTo("a;1\nb;2\n");
    assertThat(sql("SELECT * FROM file('" + semicolons + "', CSV, 's String')"))
        .isEqualTo("a;1\nb;2\n");
    assertThat(inferred(file("a.csv", "tags\na|b\nc|d\n"), "")).isEqualTo("tags\na|b\nc|d\n");
    assertThat(inferred(file("a.tsv", "a\r\n"), "input_format_tsv_crlf_end_of_line = 0"))
        .isEqualTo("a\\r\n");
    String magic = file("a.tsv", new byte[] {0x28, (byte) 0xB5, 0x2F, (byte) 0xFD, '\n'});
    assertThat(sql("SELECT hex(s) FROM file('" + magic + "', TSV, 's String', 'none')"))
        .isEqualTo("28B52FFD\n");
    String mark = file("a.tsv", new byte[] {(byte) 0xFF, (byte) 0xFE, 'a', '\n'});
    assertThat(sql("SELECT hex(s) FROM file('" + mark + "', TSV, 's String')"))
        .isEqualTo("FFFE61\n");
  }

  @Test
  void theErrorOfAMisspeltHeaderNamesTheWrongName() throws IOException {
    String misspelt = file("a.csv", "id,nmae,born\n1,Ann,1990-01-02\n");
    assertThatThrownBy(() -> inserted(misspelt, "")).hasMessageContaining("the name 'nmae'");
    String laterError = file("b.csv", "1,name,1990-01-02\nx,Ann,1990-01-02\n");
    assertThatThrownBy(() -> inserted(laterError, "")).hasMessageNotContaining("header");
  }

  @Test
  void rowsWithGapsAreNoTitle() throws IOException {
    assertThat(inferred(file("a.csv", "a,,\n,b,\nc,d,e\n1,2,3\n"), "")).hasLineCount(4);
  }

  @Test
  void aHeaderIsNotGuessedFromOneLine() throws IOException {
    String file = file("a.csv", "a,b\n1," + "x".repeat(2 << 20) + "\n");
    assertThatThrownBy(() -> inferred(file, "")).hasMessageContaining("only one whole line");
  }

  @Test
  void anEmptyLineIsAValueOfTheOnlyColumn() throws IOException {
    String file = file("a.csv", "a\n\nb\n\n\n");
    assertThat(inferred(file, "")).isEqualTo("a\n\\N\nb\n\\N\n\\N\n");
    assertThat(inferred(file, "input_format_csv_skip_trailing_empty_lines = 1"))
        .isEqualTo("a\n\\N\nb\n");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"\n", "\r\n"})
  void aSpreadsheetsTsvMayHaveQuotesAndLinesOfTabs(String end) throws IOException {
    String quoted = "\"1\"\t\"Zoë\"\t\"1990-01-02\"\n\"2\"\t\"a\\b\t\"\"c\"\"\"\t\"2001-02-03\"\n";
    String header = "\"id\"\t\"name\"\t\"born\"\n";
    String rows = "1\tZoë\t1990-01-02\n2\ta\\\\b\\t\"c\"\t2001-02-03\n";
    String onlyTexts = header + quoted.replaceAll("\"([0-9-]+)\"", "$1");
    String gaps = "id\tname\tborn\n\t\t\n" + rows.replace("02\n", "02\n\t\t\n\t\n") + "\t\t\n\t\t";
    for (String saved : List.of(header + quoted, onlyTexts, header + quoted + "\t\t\n", gaps)) {
      String path = file("a.tsv", saved.replace("\n", end));
      notes.clear();
      assertThat(inserted(path, "")).as(saved).isEqualTo(rows);
      assertThat(notes).as(saved).isNotEmpty();
      assertThat(inserted(path, "FORMAT TSVWithNames")).as(saved).isEqualTo(rows);
      assertThat(inferred(path, "")).as(saved).isEqualTo(rows);
      assertThat(sql("SELECT sum(id) FROM file('" + path + "')")).isEqualTo("3\n");
    }
    assertThat(inserted(file("a.tsv", quoted.replace("\n", end)), "")).isEqualTo(rows);
  }

  @Test
  void aLineOfTabsIsSkippedAmongManyPlainLines() throws IOException {
    String some = "1\ta\t2000-01-01\n".repeat(1000);
    inserted(file("a.tsv", (some + "\t\t\n").repeat(3) + some), "");
    assertThat(sql("SELECT count(), sum(id) FROM t")).isEqualTo("4000\t4000\n");
    assertThat(notes).singleElement().asString().endsWith("tabs alone were skipped: 3");
  }

  @Test
  void quotesAndEmptyFieldsOfAWellFormedTsvAreValues() throws IOException {
    String rows = "1\t\"Zoë\"\t1990-01-02\n";
    assertThat(inserted(file("a.tsv", rows), "")).isEqualTo(rows);
    String texts = "\"x\"\t\"1\"\n\t\n\"y\"\t\"2\"\n";
    assertThat(sql("SELECT * FROM file('" + file("a.tsv", texts) + "', TSV, 'a String, b String')"))
        .isEqualTo(texts);
    assertThat(inferred(file("a.tsv", texts), "")).isEqualTo(texts);
    String named = file("a.tsv", "\"a\"\t\"b\"\n" + texts);
    assertThat(sql("SELECT * FROM file('" + named + "', TSVRawWithNames)")).isEqualTo(texts);
    assertThat(
            sql(
                "SELECT * FROM file('"
                    + named
                    + "', TSVWithNames, '`\"a\"` String, `\"b\"` String')"))
        .isEqualTo(texts);
  }

  @Test
  void whatMayBeMeantOtherwiseIsNoted() throws IOException {
    assertThat(inferred(file("a.csv", "1,2\n,\n"), "")).isEqualTo("1\t2\n\\N\t\\N\n");
    inferred(file("a.tsv", "\t\n".repeat(100)), "");
    inferred(file("a.tsv", "a;b\n1;2\n"), "");
    inferred(file("a.tsv", "\"a\"\t\"b\"\n"), "");
    assertThat(notes)
        .satisfiesExactly(
            note -> assertThat(note).endsWith("rows without values: 1"),
            note -> assertThat(note).endsWith("rows without values: 100"),
            note -> assertThat(note).contains("there is one column"),
            note -> assertThat(note).contains("keeps the quotes"));
  }

  @Test
  void namesThatMatchNothingAreShown() throws IOException {
    assertThatThrownBy(() -> inserted(file("a.csv", "a,b,c\n" + CLEAN), "FORMAT CSVWithNames"))
        .hasMessageContainingAll("found 'a', 'b', 'c'", "input_format_csv_skip_first_lines");
    assertThatThrownBy(() -> inserted(file("a.jsonl", "{\"key\":1}"), ""))
        .hasMessageContaining("found 'key'");
    assertThatThrownBy(() -> inserted(file("a.csv", "ID,Id\n1,2\n"), "FORMAT CSVWithNames"))
        .hasMessageContaining("both mean column id");
    assertThat(inserted(file("a.jsonl", "{\"ID\":7,\"id\":1}"), "")).isEqualTo("1\t\t1970-01-01\n");
    assertThat(notes)
        .singleElement()
        .asString()
        .endsWith("skipped input columns 'ID'; filled columns name, born with their defaults");
  }

  @Test
  void otherFilesAndCutOnesAreNamed() throws IOException {
    assertThatThrownBy(() -> inserted(file("a.csv", "PK\3\4abc"), ""))
        .hasMessageContaining("ZIP archive");
    assertThatThrownBy(() -> inserted(file("a.csv", "id;name;born\n1,5;a;2020-01-01"), ""))
        .hasMessageContaining("decimal or a thousands separator");
    for (FileCompression compression :
        List.of(
            FileCompression.GZIP, FileCompression.XZ, FileCompression.BZIP2, FileCompression.LZ4)) {
      byte[] whole = compressed(compression, CLEAN);
      String cut = file("a.csv", Arrays.copyOf(whole, whole.length - 7));
      assertThatThrownBy(() -> inserted(cut, ""))
          .as(compression.text())
          .hasMessageContaining("cut or damaged");
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          1 -2                                     | Int64
          1 12345678901234567890                   | UInt64
          -1 12345678901234567890                  | Int128
          1 007                                    | String
          +4712345678                              | String
          1 0.5 1.5e-7 0.30000000000000004         | Float64
          0.5 9007199254740993                     | String
          12345678901234567.89                     | String
          12E3 45e10                               | String
          1965-07-01 1990-01-01                    | Date32
          1990-01-01 9999-12-31                    | String
          2024-15-03                               | String
          2024-02-30                               | String
          2024-03-04T10:15:00                      | DateTime
          2024-03-04T10:15:00Z                     | DateTime64(9)
          1965-07-01 2024-03-04T10:15:00           | DateTime64(9)
          2290-01-01 2024-03-04T10:15:00           | String
          03/04/2024                               | String
          """)
  void inferenceKeepsEveryValue(String values, String type) throws IOException {
    String file = file("a.csv", "v\n" + values.replace(' ', '\n'));
    assertThat(sql("SELECT DISTINCT toTypeName(v) FROM file('" + file + "', CSVWithNames)"))
        .isEqualTo("Nullable(" + type + ")\n");
    if (!type.startsWith("DateTime")) {
      assertThat(sql("SELECT v FROM file('" + file + "', CSVWithNames)"))
          .isEqualTo(values.replace(' ', '\n') + "\n");
    }
  }

  @Test
  void objectsBecomeNamedTuples() throws IOException {
    String file =
        file(
            "a.jsonl",
            """
            {"u":{"name":"Ada","tags":[]},"m":1}
            {"u":{"age":36,"tags":[{"k":1}]},"m":[2]}
            """);
    assertThat(inferred(file, "")).isEqualTo("(NULL,'Ada',[])\t1\n(36,NULL,[(1)])\t[2]\n");
    assertThat(inferred(file, "input_format_json_try_infer_named_tuples_from_objects = 0"))
        .startsWith("{\"name\":\"Ada\"");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          csv   | 1000                 | 007                     | c1 String
          tsv   | 1000                 | 007                     | c1 String
          csv   | 1000                 | n/a                     | c1 String
          csv   | 0.25                 | 9007199254740993        | c1 String
          csv   | 2024-03-04           | 2024-03-04 10:15:00     | c1 DateTime
          tsv   | 2024-03-04 10:15:00  | 2024-03-04 10:15:00.5   | c1 DateTime64(3)
          jsonl | {"a":1}              | {"b":2}                 | b Nullable(Int8)
          jsonl | {"a":{"x":1}}        | {"a":{"y":2}}           | a String
          jsonl | {"a":[0.5]}          | {"a":[9007199254740993]}| a Array(String)
          """)
  @Tag("slow")
  void aLaterRowThatContradictsTheSampleIsAnError(
      String ending, String row, String later, String hint) throws IOException {
    String count =
        "SELECT countIf(toString(tuple(*)) != '') FROM file('"
            + file(
                "a." + ending, (row + "\n").repeat(MANY) + later + "\n" + (row + "\n").repeat(50))
            + "')";
    assertThatThrownBy(() -> sql(count))
        .hasMessageContainingAll("line " + (MANY + 1), "schema_inference_hints");
    assertThat(sql(count + " SETTINGS schema_inference_hints = '" + hint + "'"))
        .isEqualTo(MANY + 51 + "\n");
  }

  @Test
  void badRowsAreSkippedAndCounted() throws IOException {
    String csv =
        file(
            "a.csv", CLEAN.replace("2,\"Bo", "3,half,never\n4,short\n5,\"a\"b,2000-01-01\n2,\"Bo"));
    String json =
        file(
            "a.jsonl",
            """
            {"id":1,"name":"Zoë","born":"1990-01-02"}
            {"id":3,"name":"half","born":"never"}
            {"id":4,"name":"cu
            no object
            {"id":2,"name":"Bo\\nBi","born":"2001-02-03"}
            """);
    for (String file : List.of(csv, json)) {
      notes.clear();
      assertThat(inserted(file, "SETTINGS input_format_allow_errors_num = 3")).isEqualTo(ROWS);
      assertThat(notes).singleElement().asString().contains("skipped 3 of 5 rows");
      assertThat(inserted(file, "SETTINGS input_format_allow_errors_ratio = 0.75")).isEqualTo(ROWS);
      assertThatThrownBy(() -> inserted(file, "SETTINGS input_format_allow_errors_num = 2"))
          .hasMessageContaining("3 of 4 rows so far are bad");
      assertThat(sql("SELECT count() FROM t")).isEqualTo("0\n");
    }
  }

  @Test
  void settingsForRaggedAndEmptyFields() throws IOException {
    String ragged = file("a.csv", "1,a\n2,b,2000-01-01,more\n");
    assertThatThrownBy(() -> inserted(ragged, ""))
        .hasMessageContaining("input_format_csv_allow_variable_number_of_columns");
    assertThat(inserted(ragged, "SETTINGS input_format_csv_allow_variable_number_of_columns = 1"))
        .isEqualTo("1\ta\t1970-01-01\n2\tb\t2000-01-01\n");
    assertThat(
            inserted(file("a.tsv", "1\ta\t\n"), "SETTINGS input_format_tsv_empty_as_default = 1"))
        .isEqualTo("1\ta\t1970-01-01\n");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          input_format_try_infer_integers = 0                   | 1                    | Float64
          input_format_try_infer_dates = 0                      | 2024-03-04           | String
          input_format_try_infer_datetimes = 0                  | 2024-03-04 10:15:00  | String
          input_format_try_infer_datetimes_only_datetime64 = 1  | 2024-03-04 10:15:00  | DateTime64(9)
          input_format_try_infer_exponent_floats = 1            | 12E3                 | Float64
          input_format_try_infer_exponent_floats = 0            | 1.5e3                | String
          input_format_csv_try_infer_numbers_from_strings = 1   | "1"                  | Int64
          """)
  void settingsOfInference(String setting, String value, String type) throws IOException {
    assertThat(
            sql(
                "SELECT toTypeName(c1) FROM file('"
                    + file("a.csv", value)
                    + "') SETTINGS "
                    + setting))
        .isEqualTo("Nullable(" + type + ")\n");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "Native",
        "RowBinaryWithNamesAndTypes",
        "JSONCompactEachRowWithNames",
        "JSONCompact",
        "JSON",
        "Arrow",
        "Parquet"
      })
  void namesMatchInEveryFormat(String format) throws IOException {
    String file = directory.resolve("rows").toString();
    sql(
        "INSERT INTO FUNCTION file('"
            + file
            + "', "
            + format
            + ") SELECT toUInt32(1) AS ID, 'a' AS ` Name`, 2 AS other");
    assertThat(inserted(file, "FORMAT " + format)).isEqualTo("1\ta\t1970-01-01\n");
    assertThat(notes)
        .singleElement()
        .asString()
        .endsWith("skipped input columns 'other'; filled columns born with their defaults");
  }

  @Test
  void tskvEscapesQuotesInValuesOnly() throws IOException {
    assertThat(sql("SELECT 'x''y' AS `a'b=c\\td` FORMAT TSKV")).isEqualTo("a'b\\=c\\td=x\\'y\n");
  }

  @Test
  void markdownEscapesBars() throws IOException {
    assertThat(sql("SELECT 'a|b' AS `x|y` FORMAT Markdown"))
        .isEqualTo("| x\\|y |\n|:-|\n| a\\|b |\n");
  }

  @Test
  void aTablesNameNeedsNoQuotesForItsLetters() throws IOException {
    sql("CREATE TABLE `Zoë` (a UInt8) ENGINE = MergeTree ORDER BY a");
    assertThat(engine.table("Zoë")).isSameAs(engine.table("default.`Zoë`"));
  }
}
