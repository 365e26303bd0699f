package io.coppice.expression.function;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.compile.FunctionRegistry;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.convert.VariantValues;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.language.parse.Parser;
import io.coppice.language.text.Identifiers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Edge values of each type, and what an expression gives for them here and in ClickHouse. */
final class EdgeRows {
  static final int ROWS = 8;

  /** In place of the number of a row. */
  static final int ALL = -1;

  /** Column to type and values. */
  private static final Map<String, String[]> COLUMNS = new LinkedHashMap<>();

  static {
    column("u8", "UInt8", "0", "1", "2", "7", "127", "128", "254", "255");
    column("u16", "UInt16", "1", "2", "255", "256", "1000", "32767", "32768", "65535");
    column(
        "u32",
        "UInt32",
        "1",
        "3",
        "65536",
        "1000000",
        "2147483647",
        "2147483648",
        "77",
        "4294967295");
    column(
        "u64",
        "UInt64",
        "1",
        "5",
        "4294967296",
        "9223372036854775807",
        "9223372036854775808",
        "18446744073709551615",
        "12",
        "99");
    column("i8", "Int8", "1", "-1", "2", "-7", "127", "-128", "100", "-100");
    column("i16", "Int16", "1", "-1", "300", "-300", "32767", "-32768", "5", "-5");
    column("i32", "Int32", "1", "-1", "70000", "-70000", "2147483647", "-2147483648", "9", "-9");
    column(
        "i64",
        "Int64",
        "1",
        "-1",
        "5000000000",
        "-5000000000",
        "9223372036854775807",
        "-9223372036854775808",
        "8",
        "-8");
    column(
        "u128",
        "UInt128",
        "1",
        "2",
        "18446744073709551616",
        "340282366920938463463374607431768211455",
        "3",
        "4",
        "5",
        "6");
    column(
        "i256",
        "Int256",
        "1",
        "-1",
        "170141183460469231731687303715884105728",
        "-5",
        "6",
        "7",
        "8",
        "57896044618658097711785492504343953926634992332820282019728792003956564819967");
    column("f32", "Float32", "0", "1.5", "-1.5", "0.1", "1e10", "-2.5", "3.7", "100000.25");
    column("f64", "Float64", "0", "1.5", "-1.5", "0.1", "1e15", "-2.5", "2.5", "1e-9");
    column("d9", "Decimal(9, 2)", "0.01", "1.5", "-1.55", "99.99", "-0.5", "1234567.89", "2", "3");
    column(
        "d18",
        "Decimal(18, 4)",
        "0.0001",
        "1.5",
        "-1.5555",
        "99.99",
        "-0.5",
        "12345678.9",
        "2",
        "3");
    column(
        "d38", "Decimal(38, 3)", "0.001", "1.5", "-1.555", "99.99", "-0.5", "12345678.9", "2", "3");
    column("b", "Bool", "true", "false", "true", "false", "true", "true", "false", "false");
    column("s", "String", "", "abc", "Hello World", "aaa", "  x y  ", "Ünïcödé", "a,b,,c", "100%_");
    column("sn", "String", "0", "1", "12", "-5", "007", "42", "99", "3");
    column("fs", "FixedString(4)", "abcd", "ab", "", "x", "zzzz", "AbC", "12", "a b");
    column(
        "d",
        "Date",
        "1970-01-01",
        "1970-01-02",
        "2000-02-29",
        "2019-12-31",
        "2020-01-01",
        "2024-06-15",
        "2149-06-06",
        "1999-03-31");
    column(
        "d32",
        "Date32",
        "1900-01-01",
        "1969-12-31",
        "1970-01-01",
        "2000-02-29",
        "2020-12-31",
        "2150-01-01",
        "2283-11-11",
        "2299-12-31");
    column(
        "t",
        "DateTime",
        "1970-01-01 00:00:00",
        "1970-01-01 23:59:59",
        "2000-02-29 12:34:56",
        "2019-12-31 23:59:59",
        "2020-01-01 00:00:00",
        "2024-03-31 01:30:00",
        "2106-02-07 06:28:15",
        "2021-07-04 17:05:09");
    column(
        "tb",
        "DateTime('Europe/Berlin')",
        "1970-01-02 00:00:00",
        "2024-03-31 01:59:59",
        "2024-03-31 03:00:00",
        "2024-10-27 01:30:00",
        "2024-10-27 03:30:00",
        "2020-01-01 00:00:00",
        "1999-12-31 23:59:59",
        "2021-07-04 17:05:09");
    column(
        "tk",
        "DateTime('Asia/Kolkata')",
        "1970-01-02 00:00:00",
        "2024-03-31 01:59:59",
        "2024-03-31 03:00:00",
        "2024-10-27 01:30:00",
        "2024-10-27 03:30:00",
        "2020-01-01 00:00:00",
        "1999-12-31 23:59:59",
        "2021-07-04 17:05:09");
    column(
        "t3",
        "DateTime64(3)",
        "1970-01-01 00:00:00.000",
        "1969-12-31 23:59:59.999",
        "2000-02-29 12:34:56.789",
        "2019-12-31 23:59:59.999",
        "1925-01-01 00:00:00.001",
        "2024-03-31 01:30:00.500",
        "2200-02-07 06:28:15.123",
        "2021-07-04 17:05:09.001");
    column(
        "t6",
        "DateTime64(6, 'America/New_York')",
        "1971-01-01 00:00:00.000001",
        "2000-02-29 12:34:56.789012",
        "2019-12-31 23:59:59.999999",
        "2024-03-10 03:30:00.500000",
        "2100-02-07 06:28:15.123456",
        "2021-07-04 17:05:09.001000",
        "1999-01-01 00:00:00.000000",
        "2010-10-10 10:10:10.101010");
    column(
        "id",
        "UUID",
        "00000000-0000-0000-0000-000000000000",
        "61f0c404-5cb3-11e7-907b-a6006ad3dba0",
        "ffffffff-ffff-ffff-ffff-ffffffffffff",
        "00000000-0000-0000-0000-000000000001",
        "10000000-0000-0000-0000-000000000000",
        "12345678-9abc-def0-1234-56789abcdef0",
        "a1b2c3d4-0000-4000-8000-000000000000",
        "00000000-0000-0001-0000-000000000000");
    column(
        "ip4",
        "IPv4",
        "0.0.0.0",
        "127.0.0.1",
        "255.255.255.255",
        "10.0.0.1",
        "192.168.1.1",
        "1.2.3.4",
        "8.8.8.8",
        "100.64.0.1");
    column(
        "ip6",
        "IPv6",
        "::",
        "::1",
        "2001:db8::1",
        "fe80::1:0:0:1",
        "::ffff:1.2.3.4",
        "1:2:3:4:5:6:7:8",
        "ff02::2",
        "2001:0:0:1::");
    column("e", "Enum8('a' = -1, 'b' = 0, 'c' = 5)", "a", "b", "c", "a", "b", "c", "a", "b");
    column(
        "url",
        "String",
        "",
        "http://www.a.b.co.uk/x//y?z=1#w",
        "https://u:p@example.com:80",
        "//a.org/",
        "www.com",
        "mailto:a@b.c/d",
        "/x/y/",
        "http://1.2.3.4/?#");
    column(
        "a32",
        "Array(Int32)",
        "[]",
        "[1]",
        "[1,1,2,1]",
        "[2147483647,2147483647,-2147483648]",
        "[0,0]",
        "[3,-7,2,100,60,7]",
        "[7]",
        "[9,8,7]");
    column(
        "au",
        "Array(UInt8)",
        "[]",
        "[0]",
        "[255,255,0,1]",
        "[1,2,3]",
        "[7,7]",
        "[3,7,2,100,60,7]",
        "[1]",
        "[0,0,0]");
    column(
        "af",
        "Array(Float64)",
        "[]",
        "[0.1]",
        "[0.1,0.2,-0.7,1e300]",
        "[inf,-inf,1]",
        "[0,-0.]",
        "[3,-7,2.5,100,60,7]",
        "[nan]",
        "[1e-9,8,7]");
    column(
        "an",
        "Array(Nullable(Int8))",
        "[]",
        "[NULL]",
        "[1,NULL,NULL,1]",
        "[127,-128,0]",
        "[0,NULL]",
        "[3,-7,2,100,60,7]",
        "[7]",
        "[NULL,8,7]");
    column(
        "ad",
        "Array(Decimal(9, 2))",
        "[]",
        "[0.01]",
        "[1,1,2.5,1]",
        "[9999.99,-5,0]",
        "[0,0]",
        "[3,-7,2,100,60,7]",
        "[7]",
        "[9,8,7]");
    column(
        "at",
        "Array(String)",
        "[]",
        "['']",
        "['a','a','b','a']",
        "['ä','B','']",
        "['x','x']",
        "['1','2','3','4','5','6']",
        "['abc']",
        "['c','b','a']");
    column(
        "m",
        "Map(String, Int32)",
        "{}",
        "{'':0}",
        "{'k1':1,'b':2}",
        "{'b':2147483647,'a':-1}",
        "{'a':1,'a':2}",
        "{'z':60,'k1':70,'c':5}",
        "{'ä':7}",
        "{'b':0}");
  }

  private static void column(String name, String type, String... values) {
    String[] row = new String[ROWS + 1];
    row[0] = type;
    System.arraycopy(values, 0, row, 1, ROWS);
    COLUMNS.put(name, row);
  }

  private final Map<String, DataType> schema = new LinkedHashMap<>();
  private final Map<String, Values> batch = new LinkedHashMap<>();

  private final String definition = prepare();

  /** Gives a peer the same rows, as the table {@code t}. */
  void create(ChdbPeer peer) {
    peer.run("SET session_timezone = 'UTC'");
    peer.run(definition);
    peer.run(insert());
  }

  boolean compiles(String text) {
    return compile(text).isPresent();
  }

  /** An expression of the columns; empty if it is refused. */
  Optional<TypedExpression> compile(String text) {
    try {
      return Optional.of(ExpressionCompiler.of(schema).compile(Parser.expression(text)));
    } catch (EngineException e) {
      return Optional.empty();
    }
  }

  DataType type(String column) {
    return schema.get(column);
  }

  Values values(String column) {
    return batch.get(column);
  }

  private String prepare() {
    List<String> columns = new ArrayList<>();
    Call call = FunctionRegistry.instance().call("test", "UTC");
    COLUMNS.forEach(
        (name, row) -> {
          DataType type = Parser.type(row[0]);
          columns.add(name + " " + row[0]);
          schema.put(name, type);
          Values.StringsBuilder texts = new Values.StringsBuilder(ROWS);
          for (int i = 1; i <= ROWS; i++) {
            texts.add(row[i].getBytes(StandardCharsets.UTF_8));
          }
          Values values =
              Conversions.convert(texts.build(null), PlainType.STRING, type, call, ROWS);
          batch.put(name, values);
          if (type.isContainer()) {
            return;
          }
          columns.add("n_" + name + " Nullable(" + row[0] + ")");
          schema.put("n_" + name, new NullableType(type));
          boolean[] nulls = new boolean[ROWS];
          nulls[1] = true;
          nulls[4] = true;
          // Behind a NULL lies the default, as INSERT stores it.
          Values defaults = DefaultValues.inPlaceOfNulls(values.withNulls(nulls), type);
          batch.put("n_" + name, defaults.withNulls(nulls));
        });
    schema.put("row", PlainType.UINT8);
    long[] numbers = new long[ROWS];
    for (int i = 0; i < ROWS; i++) {
      numbers[i] = i;
    }
    batch.put("row", new Values.Longs(numbers));
    return "CREATE TABLE t (row UInt8, " + String.join(", ", columns) + ") ENGINE = Memory";
  }

  private String insert() {
    List<String> rows = new ArrayList<>();
    for (int i = 1; i <= ROWS; i++) {
      List<String> values = new ArrayList<>();
      values.add(Integer.toString(i - 1));
      for (String[] column : COLUMNS.values()) {
        String value = Identifiers.quoteString(column[i]);
        values.add(value);
        if (!Parser.type(column[0]).isContainer()) {
          values.add(i == 2 || i == 5 ? "NULL" : value);
        }
      }
      rows.add("(" + String.join(", ", values) + ")");
    }
    return "INSERT INTO t VALUES " + String.join(", ", rows);
  }

  /** The type and the text in hexadecimal for a row or all, a line each; or the error. */
  static String theirs(ChdbPeer peer, String text, int only) {
    ChdbPeer.Answer answer =
        peer.ask(
            "SELECT toTypeName("
                + text
                + "), if(isNull("
                + text
                + "), 'NULL', hex(ifNull(toString("
                + text
                + "), ''))) FROM t"
                + (only == ALL ? "" : " WHERE row = " + only)
                + " ORDER BY row",
            "TSVRaw");
    return answer.ok()
        ? new String(answer.bytes(), StandardCharsets.UTF_8).strip()
        : "error " + answer.code();
  }

  /** As {@link #theirs}. A single row is given to the function as constants. */
  String ours(String text, int only) {
    try {
      TypedExpression expression = ExpressionCompiler.of(schema).compile(Parser.expression(text));
      Map<String, Values> given = new LinkedHashMap<>(batch);
      given.replaceAll((name, column) -> only == ALL ? column : column.constantAt(only));
      int count = only == ALL ? ROWS : 1;
      Values values = expression.values(new TypedExpression.Batch(given, count));
      List<String> lines = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        StringBuilder out = new StringBuilder();
        String shown = "NULL";
        if (!VariantValues.withNullFlags(values, expression.type()).isNull(i)) {
          DataType type = expression.type().bare();
          Values row = values.pick(new int[] {i}, 1);
          byte[] bytes = Conversions.toText(row, type, "UTC").get(0);
          if (type.isVariantOrDynamic()) {
            Call call = FunctionRegistry.instance().call("toString", "UTC");
            bytes =
                ((Values.Strings) Conversions.convert(row, type, PlainType.STRING, call, 1)).get(0);
          }
          if (type == PlainType.STRING) {
            bytes = ((Values.Strings) row).get(0);
          }
          for (byte b : bytes) {
            out.append(String.format("%02X", b));
          }
          shown = out.toString();
        }
        lines.add(expression.declaredType().text() + "\t" + shown);
      }
      return String.join("\n", lines).strip();
    } catch (EngineException e) {
      assertThat(e.code()).as("%s: %s", text, e.getMessage()).isNotEqualTo(ErrorCode.LOGICAL_ERROR);
      return "error " + e.code().number();
    } catch (RuntimeException e) {
      throw new AssertionError(text + " ends in an internal exception", e);
    }
  }
}
