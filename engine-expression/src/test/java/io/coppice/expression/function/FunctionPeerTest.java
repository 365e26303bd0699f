package io.coppice.expression.function;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.fixtures.peer.ChdbPeer;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Every function on edge values of every type it may take, beside ClickHouse 26.7: the type of the
 * result, each value as text, or the number of the error.
 */
@Tag("peer")
class FunctionPeerTest {
  private static final String DIFFERENCES = "function-differences.txt";

  private final EdgeRows rows = new EdgeRows();

  private static List<String> expressions() {
    List<String> all = new ArrayList<>();
    List<String> numbers =
        List.of(
            "u8", "u16", "u32", "u64", "i8", "i16", "i32", "i64", "u128", "i256", "f32", "f64",
            "d9", "d18", "d38", "b", "n_i32", "n_u8");
    for (String op : List.of("+", "-", "*", "/", "=", "!=", "<", "<=", ">", ">=")) {
      for (String a : numbers) {
        for (String b : numbers) {
          all.add(a + " " + op + " " + b);
        }
      }
    }
    for (String f :
        List.of(
            "intDivOrZero",
            "moduloOrZero",
            "positiveModulo",
            "bitAnd",
            "bitOr",
            "bitXor",
            "least",
            "greatest",
            "modulo",
            "intDiv",
            "moduloLegacy",
            "lcm",
            "gcd")) {
      for (String a : numbers) {
        for (String b :
            List.of("u16", "i8", "u64", "i64", "f64", "d9", "n_u16", "3", "-2", "300")) {
          all.add(f + "(" + a + ", " + b + ")");
        }
      }
    }
    for (String a : numbers) {
      for (String text : List.of("= '5'", "= '05'", "< '300'", "!= '300'", "= 'abc'", "= ''")) {
        all.add(a + " " + text);
      }
      all.add("'1' < " + a);
      all.add("sn = " + a);
    }
    for (String a : numbers) {
      all.add("-" + a);
      for (String f :
          List.of(
              "abs",
              "sign",
              "bitNot",
              "not",
              "sqrt",
              "round",
              "floor",
              "ceil",
              "trunc",
              "toString",
              "toUInt8",
              "toInt16",
              "toUInt32",
              "toInt64",
              "toUInt64",
              "toInt128",
              "toUInt256",
              "toFloat32",
              "toFloat64",
              "toBool",
              "toDate",
              "toDateTime",
              "hex",
              "intHash32",
              "intHash64",
              "isNull",
              "toNullable",
              "assumeNotNull",
              "toTypeName",
              "cityHash64",
              "sipHash64",
              "xxHash64",
              "xxHash32",
              "murmurHash3_64",
              "farmHash64",
              "metroHash64",
              "halfMD5",
              "murmurHash2_32",
              "xxh3",
              "javaHash",
              "reinterpretAsInt64",
              "reinterpretAsString",
              "identity",
              "hex(sipHash128",
              "roundBankers")) {
        all.add(f + "(" + a + (f.contains("(") ? "))" : ")"));
      }
      for (String f : List.of("round", "floor", "ceil", "trunc")) {
        all.add(f + "(" + a + ", 1)");
        all.add(f + "(" + a + ", -1)");
      }
      all.add("toDecimal64(" + a + ", 2)");
      all.add("toDecimal32(" + a + ", 1)");
      all.add("toDecimal128(" + a + ", 5)");
      all.add("toDateTime64(" + a + ", 3)");
      all.add("bitShiftLeft(" + a + ", 1)");
      all.add("bitShiftRight(" + a + ", 1)");
      all.add("CAST(" + a + ", 'Nullable(Int64)')");
      all.add("CAST(" + a + ", 'String')");
      all.add(a + " IN (1, 2, -1, 1.5, 255, 300)");
      all.add(a + " NOT IN (1, 2, NULL)");
      all.add(a + " BETWEEN 1 AND 100");
      all.add("if(" + a + " > 1, " + a + ", 0)");
      all.add("if(" + a + " > 1, " + a + ", NULL)");
      all.add("multiIf(" + a + " = 1, 'one', " + a + " = 2, 'two', 'more')");
      all.add("ifNull(" + a + ", 5)");
      all.add("coalesce(NULL, " + a + ", 5)");
      all.add("nullIf(" + a + ", 1)");
      all.add(a + " = 1.5");
      all.add(a + " < 100");
      all.add(a + " > -1");
      all.add(a + " + 1");
      all.add(a + " * 2");
      all.add(a + " - 300");
      all.add(a + " % 3");
      all.add(a + " AND u8");
      all.add(a + " OR n_u8");
      all.add("xor(" + a + ", u8)");
      all.add("(" + a + ", s)");
      all.add("[" + a + ", " + a + "]");
    }
    List<String> times = List.of("d", "d32", "t", "tb", "tk", "t3", "t6", "n_d", "n_t", "n_t3");
    for (String a : times) {
      for (String f :
          List.of(
              "toYear",
              "toQuarter",
              "toMonth",
              "toDayOfMonth",
              "toDayOfWeek",
              "toDayOfYear",
              "toHour",
              "toMinute",
              "toSecond",
              "toStartOfYear",
              "toStartOfQuarter",
              "toStartOfMonth",
              "toStartOfWeek",
              "toMonday",
              "toStartOfDay",
              "toStartOfHour",
              "toStartOfMinute",
              "toStartOfFiveMinutes",
              "toStartOfTenMinutes",
              "toStartOfFifteenMinutes",
              "toStartOfSecond",
              "toStartOfISOYear",
              "toLastDayOfMonth",
              "toYYYYMM",
              "toYYYYMMDD",
              "toYYYYMMDDhhmmss",
              "toUnixTimestamp",
              "toISOWeek",
              "toISOYear",
              "toRelativeYearNum",
              "toRelativeQuarterNum",
              "toRelativeMonthNum",
              "toRelativeWeekNum",
              "toRelativeDayNum",
              "toDate",
              "toDate32",
              "toDateTime",
              "toString",
              "toInt32",
              "toUInt64",
              "toFloat64",
              "cityHash64",
              "sipHash64",
              "hex",
              "toTypeName",
              "intHash64",
              "toUInt16",
              "toUInt8")) {
        all.add(f + "(" + a + ")");
      }
      all.add("toStartOfWeek(" + a + ", 1)");
      all.add("toDayOfWeek(" + a + ", 1)");
      all.add("toHour(" + a + ", 'Asia/Tokyo')");
      all.add("toDate(" + a + ", 'Asia/Tokyo')");
      all.add("toYYYYMM(" + a + ", 'America/New_York')");
      all.add("toDateTime(" + a + ", 'Asia/Tokyo')");
      all.add("toDateTime64(" + a + ", 3)");
      all.add("toDateTime64(" + a + ", 6)");
      all.add("toTimeZone(" + a + ", 'Asia/Tokyo')");
      for (String unit :
          List.of("SECOND", "MINUTE", "HOUR", "DAY", "WEEK", "MONTH", "QUARTER", "YEAR")) {
        all.add(a + " + INTERVAL 3 " + unit);
        all.add(a + " - INTERVAL 1 " + unit);
        all.add(
            "dateDiff('"
                + unit.toLowerCase(java.util.Locale.ROOT)
                + "', "
                + a
                + ", toDateTime('2020-06-15 12:00:00'))");
        all.add("toStartOfInterval(" + a + ", INTERVAL 1 " + unit + ")");
        all.add("toStartOfInterval(" + a + ", INTERVAL 5 " + unit + ")");
        all.add("dateTrunc('" + unit.toLowerCase(java.util.Locale.ROOT) + "', " + a + ")");
        all.add(
            "add"
                + unit.charAt(0)
                + unit.substring(1).toLowerCase(java.util.Locale.ROOT)
                + "s("
                + a
                + ", 2)");
        all.add(
            "subtract"
                + unit.charAt(0)
                + unit.substring(1).toLowerCase(java.util.Locale.ROOT)
                + "s("
                + a
                + ", i8)");
      }
      all.add(a + " + 1");
      all.add(a + " - 1");
      all.add(a + " + u8");
      all.add(a + " - d");
      all.add(a + " - t");
      all.add(a + " % 7");
      for (String b : times) {
        all.add(a + " = " + b);
        all.add(a + " < " + b);
        all.add("if(row % 2, " + a + ", " + b + ")");
      }
      all.add(a + " >= '2020-01-01'");
      all.add(a + " = '2000-02-29 12:34:56'");
      all.add(a + " IN ('2020-01-01', '2019-12-31')");
      all.add(a + " > toDate('2020-01-01')");
    }
    for (String a :
        List.of("s", "sn", "fs", "n_s", "n_fs", "e", "n_e", "id", "ip4", "ip6", "n_sn")) {
      for (String f :
          List.of(
              "length",
              "lengthUTF8",
              "empty",
              "notEmpty",
              "lower",
              "upper",
              "reverse",
              "hex",
              "unhex",
              "trimLeft",
              "trimRight",
              "trimBoth",
              "toString",
              "cityHash64",
              "sipHash64",
              "xxHash32",
              "xxHash64",
              "xxh3",
              "farmHash64",
              "metroHash64",
              "murmurHash2_32",
              "murmurHash2_64",
              "murmurHash3_32",
              "murmurHash3_64",
              "halfMD5",
              "javaHash",
              "hex(sipHash128",
              "toTypeName",
              "isNull",
              "toInt32",
              "toUInt8",
              "toUUID",
              "toIPv4",
              "toIPv6",
              "assumeNotNull",
              "identity",
              "reinterpretAsUInt64",
              "toFloat64",
              "toInt8")) {
        all.add(f + "(" + a + (f.contains("(") ? "))" : ")"));
      }
      for (String b : List.of("s", "fs", "sn", "'abc'", "n_s", "e", "id")) {
        all.add(a + " = " + b);
        all.add(a + " < " + b);
        all.add("concat(" + a + ", " + b + ")");
        all.add("if(row < 3, " + a + ", " + b + ")");
      }
      all.add(a + " || '-' || u8");
      all.add("substring(" + a + ", 2)");
      all.add("substring(" + a + ", 2, 2)");
      all.add("substring(" + a + ", -2, 1)");
      all.add("substring(" + a + ", 1, row)");
      all.add("substring(" + a + ", i8, i16)");
      all.add("left(" + a + ", 2)");
      all.add("right(" + a + ", 2)");
      all.add("left(" + a + ", -1)");
      all.add("right(" + a + ", -1)");
      all.add("startsWith(" + a + ", 'a')");
      all.add("endsWith(" + a + ", 'c')");
      all.add("position(" + a + ", 'a')");
      all.add("position(" + a + ", 'l', 4)");
      all.add("replaceAll(" + a + ", 'a', 'xy')");
      all.add("replaceOne(" + a + ", 'a', '')");
      all.add("splitByChar(',', " + a + ")");
      all.add("repeat(" + a + ", 3)");
      all.add("format('{}-{0}', " + a + ")");
      all.add("format('{}-{}', " + a + ", s)");
      all.add(a + " LIKE '%a%'");
      all.add(a + " LIKE 'a_c'");
      all.add(a + " NOT LIKE '%\\\\%\\\\_'");
      all.add(a + " ILIKE 'ÜN%'");
      all.add("match(" + a + ", '^[a-z]+$')");
      all.add(a + " IN ('abc', 'aaa', '')");
      all.add(a + " IN ('1', '12')");
      all.add("toFixedString(" + a + ", 16)");
      all.add("CAST(" + a + ", 'FixedString(20)')");
      all.add("toDecimal64(" + a + ", 2)");
      all.add("toIntervalDay(" + a + ")");
      all.add("[" + a + "]");
      all.add("(" + a + ", 1)");
      all.add("least(" + a + ", " + a + ")");
      all.add("nullIf(" + a + ", 'abc')");
      all.add("ifNull(" + a + ", 'zz')");
    }
    for (String a : List.of("(u8, s)", "(i8, d)")) {
      all.add(a + " = (1, 'abc')");
      all.add(a + " < (7, 'b')");
      all.add(a + " IN ((1, 'abc'), (2, 'Hello World'))");
      all.add("tupleElement(" + a + ", 1)");
      all.add(a + ".2");
      all.add("toString(" + a + ")");
      all.add("cityHash64(" + a + ")");
      all.add("sipHash64(" + a + ")");
      all.add("if(row > 3, " + a + ", (1, s))");
    }
    for (String a :
        List.of(
            "[u8, u16]", "[s, 'x']", "[n_i32, 1]", "splitByChar(',', s)", "[[u8], [1, 2]]", "[]")) {
      all.add(a + "[1]");
      all.add(a + "[-1]");
      all.add(a + "[row]");
      all.add("length(" + a + ")");
      all.add("has(" + a + ", 1)");
      all.add("has(" + a + ", 'x')");
      all.add("empty(" + a + ")");
      all.add("toString(" + a + ")");
      all.add("cityHash64(" + a + ")");
      all.add("xxHash64(" + a + ")");
      all.add(a + " = " + a);
      for (String function :
          List.of("arraySort", "arrayReverseSort", "arrayReverse", "arrayDistinct", "arrayUniq")) {
        all.add(function + "(" + a + ")");
      }
      all.add("arrayConcat(" + a + ", " + a + ")");
      all.add("arrayConcat(" + a + ", [u8])");
      all.add("arrayConcat([NULL, 'q'], " + a + ")");
      all.add("indexOf(" + a + ", 1)");
      all.add("indexOf(" + a + ", 'x')");
      all.add("countEqual(" + a + ", u8)");
      all.add("countEqual(" + a + ", NULL)");
    }
    for (String a : List.of("[f64, f32, 1, nan]", "[n_f64, NULL, 0]", "[d, d + 3]", "[(u8, s)]")) {
      all.add("arraySort(" + a + ")");
      all.add("arrayReverseSort(" + a + ")");
      all.add("arrayDistinct(" + a + ")");
      all.add("arrayUniq(" + a + ")");
      all.add("arrayConcat(" + a + ", " + a + ")");
      all.add("indexOf(" + a + ", f64)");
    }
    moreFunctions(all);
    all.addAll(DocumentExpressions.all());
    all.add("map()");
    all.add("length(map())");
    all.add("CAST([u8], 'Array(Variant(UInt8, String))')");
    all.add("map('a', u8, 'b', 1)['a']");
    all.add("map('a', u8)['z']");
    all.add("toString(map('a', u8, 'b', 1))");
    all.add("mapKeys(map('a', u8))");
    all.add("mapContains(map('a', u8), 'a')");
    all.add("cityHash64(u8, s)");
    all.add("cityHash64(u8, u16, s, f64)");
    all.add("sipHash64(u8, s)");
    all.add("xxHash64(u8, s)");
    all.add("murmurHash3_32(u8, s)");
    all.add("halfMD5(u8, s)");
    all.add("isNull(n_s)");
    all.add("n_u8 IS NOT NULL AND n_u8 > 1");
    all.add("NULL = 1");
    all.add("NULL IN (1)");
    all.add("n_u8 <=> NULL");
    all.add("n_u8 <=> u8");
    all.add("u8 = NULL");
    all.add("tuple()");
    all.add("if(NULL, 1, 2)");
    all.add("1 + 1");
    all.add("-1");
    all.add("toYYYYMM(toDate('2020-02-03'))");
    all.add("nosuch(u8)");
    all.add("toUInt8('x')");
    all.add("intDiv(u8, 0)");
    all.add("nocolumn + 1");
    all.add("TOYEAR(d)");
    all.add("YEAR(d)");
    all.add("DATE(t)");
    all.add("SUBSTR(s, 2)");
    all.add("POW(2, 3)");
    all.add("toUInt8OrNull(s)");
    return all;
  }

  private static void moreFunctions(List<String> all) {
    for (String a : List.of("u8", "i16", "u64", "i256", "f32", "f64", "d9", "d38", "b", "n_i32")) {
      for (String f :
          List.of(
              "sin",
              "cos",
              "tan",
              "asin",
              "acos",
              "atan",
              "sinh",
              "cosh",
              "exp",
              "exp2",
              "exp10",
              "log",
              "log2",
              "log10",
              "log1p",
              "cbrt",
              "degrees",
              "radians",
              "isNaN",
              "isFinite",
              "isInfinite",
              "range",
              "toTime",
              "defaultValueOfArgumentType")) {
        all.add(f + "(" + a + ")");
      }
      for (String f : List.of("atan2", "hypot", "pow")) {
        all.add(f + "(" + a + ", f64)");
        all.add(f + "(2, " + a + ")");
      }
    }
    all.add("range(u8 % 5)");
    all.add("range(i8, i8 + 3)");
    all.add("range(i16, i16 - 7, -2)");
    all.add("range(n_u8 % 3, 4)");
    all.add("range(1, 2, 0)");
    all.add("pi()");
    all.add("e()");
    all.add("toTime(t)");
    all.add("toTime(tb)");
    all.add("toTime('12:00:01') + u8");
    all.add("toTime('12:00:01') - i16");
    all.add("toTime64('12:00:00.5', 3)");
    for (String type :
        List.of(
            "UInt8",
            "UInt16",
            "UInt32",
            "UInt64",
            "UInt128",
            "UInt256",
            "Int8",
            "Int16",
            "Int32",
            "Int64",
            "Int128",
            "Int256",
            "Float32",
            "Float64",
            "Date",
            "Date32",
            "DateTime",
            "DateTime64",
            "UUID",
            "IPv4",
            "IPv6")) {
      for (String a :
          List.of(
              "s",
              "sn",
              "fs",
              "n_s",
              "u8",
              "toString(f64)",
              "toString(i64)",
              "toString(t3)",
              "toString(d)",
              "toString(id)",
              "toString(ip4)",
              "toString(ip6)",
              "' 1'",
              "NULL")) {
        for (String end : List.of("OrNull", "OrZero", "OrDefault")) {
          all.add("to" + type + end + "(" + a + ")");
        }
      }
    }
    for (String bits : List.of("32", "64", "128", "256")) {
      for (String a : List.of("sn", "s", "toString(f64)", "toString(d38)", "n_sn")) {
        for (String end : List.of("OrNull", "OrZero", "OrDefault")) {
          all.add("toDecimal" + bits + end + "(" + a + ", 2)");
        }
        all.add("toDecimal" + bits + "OrDefault(" + a + ", 2, toDecimal" + bits + "(7, 2))");
      }
    }
    all.add("toUInt8OrDefault(u16)");
    all.add("toInt8OrDefault(i64, toInt8(-3))");
    all.add("toInt32OrDefault(sn, toInt32(9))");
    all.add("toDateTimeOrNull(s, 'Asia/Tokyo')");
    all.add("toDateTime64OrZero(toString(t6), 4, 'UTC')");
    for (String a :
        List.of("[u8, 2, 3]", "[i8, i16]", "[n_i32, 1]", "[f64, f32]", "[d9]", "[u64, 1]", "[]")) {
      all.add("arrayMap(x -> x + 1, " + a + ")");
      all.add("arrayMap(x -> (x, u8), " + a + ")");
      all.add("arrayMap(x -> u16, " + a + ")");
      all.add("arrayMap((x, y) -> x * y, " + a + ", " + a + ")");
      all.add("arrayMap((x, y) -> x, " + a + ", [1, 2])");
      all.add("arrayMap(x -> arrayMap(y -> y + x, [1, x]), " + a + ")");
      all.add("arrayFilter(x -> x > 1, " + a + ")");
      all.add("arrayFilter(x -> u8 > 2, " + a + ")");
      all.add("arrayFilter((x, y) -> y > x, " + a + ", " + a + ")");
      for (String f :
          List.of(
              "arrayExists",
              "arrayAll",
              "arrayCount",
              "arrayFirst",
              "arrayLast",
              "arrayFirstIndex",
              "arrayLastIndex")) {
        all.add(f + "(x -> x > 1, " + a + ")");
        all.add(f + "(x -> x, " + a + ")");
        all.add(f + "(" + a + ")");
      }
      all.add("arraySum(" + a + ")");
      all.add("arraySum(x -> x * 2, " + a + ")");
      all.add("arraySort(x -> -x, " + a + ")");
      all.add("arrayReverseSort((x, y) -> y, " + a + ", " + a + ")");
      all.add("mapFromArrays(" + a + ", " + a + ")");
      all.add("arrayStringConcat(" + a + ", '-')");
    }
    all.add("arrayMap(x -> upper(x), splitByChar(',', s))");
    all.add("arraySort(x -> length(x), splitByChar(',', s))");
    all.add("arrayMap(x -> x.1, [(u8, s), (1, 'a')])");
    all.add("arrayMap(u8 -> u8 + 1, [u16])");
    all.add("arrayMap(x -> 1)");
    all.add("arrayMap(x -> x, 5)");
    all.add("arrayMap((x, y) -> x, [1])");
    all.add("arrayMap([1])");
    all.add("arrayFilter(x -> 'a', [1])");
    all.add("arrayMap(x -> nosuch, [1])");
    for (String a : List.of("s", "fs", "n_s", "sn", "u8", "e")) {
      all.add("base64Encode(" + a + ")");
      all.add("base64Decode(base64Encode(" + a + "))");
      all.add("base64Decode(" + a + ")");
      all.add("splitByString(',', " + a + ")");
      all.add("splitByString('', " + a + ")");
      all.add("splitByString(', ', " + a + ", 2)");
      all.add("leftPad(" + a + ", 5)");
      all.add("rightPad(" + a + ", row, 'xy')");
      all.add("leftPad(" + a + ", row, '')");
      all.add("countSubstrings(" + a + ", 'a')");
      all.add("countSubstrings(" + a + ", 'aa')");
      all.add("countSubstringsCaseInsensitive(" + a + ", 'A')");
      all.add("positionCaseInsensitive(" + a + ", 'L')");
      all.add("positionCaseInsensitive(" + a + ", 'A', 2)");
      all.add("extract(" + a + ", '[a-z]+')");
      all.add("extractAll(" + a + ", '[a-z](.)')");
      all.add("replaceRegexpOne(" + a + ", '^([a-z])(x)?(.*)$', '\\\\3\\\\2-\\\\1')");
      all.add("replaceRegexpAll(" + a + ", '[a-l]+|$', '<\\\\0>')");
      all.add("like(" + a + ", 'a%b%c')");
      all.add("ilike(" + a + ", '%L%o%')");
      all.add("arrayStringConcat([" + a + ", 'x'], '+')");
    }
    for (String text :
        List.of(
            "[1,2]",
            "[]",
            "[ 1 , 300 ]",
            "[1",
            "",
            "[NULL]",
            "[''a'']",
            "[''a\\\\''b'',''c'']",
            "[1] ",
            "[[1],[]]")) {
      for (String type :
          List.of(
              "Array(UInt8)",
              "Array(Nullable(Int32))",
              "Array(String)",
              "Array(Array(UInt8))",
              "Array(Float64)")) {
        all.add("CAST('" + text + "', '" + type + "')");
      }
    }
    all.add("CAST('(1,''a'')', 'Tuple(UInt8, String)')");
    all.add("CAST('(1,2', 'Tuple(UInt8, String)')");
    all.add("CAST('[(1,[2])]', 'Array(Tuple(UInt8, Array(Int8)))')");
    all.add("CAST(toString([u8, 1]), 'Array(UInt16)')");
    all.add("CAST(toString([s, 'x']), 'Array(String)')");
    all.add("CAST(toString([(t, d9)]), 'Array(Tuple(DateTime, Decimal(9, 2)))')");
    all.add("CAST('{}', 'Map(String, UInt8)')");
    for (String type :
        List.of("UInt8", "String", "Array(String)", "Nullable(Int8)", "Date", "Decimal(9, 2)")) {
      all.add("defaultValueOfTypeName('" + type + "')");
    }
  }

  @Test
  void functionsGiveWhat26Gives() throws IOException {
    String only = System.getProperty("coppice.only", "");
    Set<String> expressions = new LinkedHashSet<>(expressions());
    Map<String, String> known = knownDifferences();
    assertThat(expressions).as("expressions of " + DIFFERENCES).containsAll(known.keySet());
    expressions.removeIf(text -> !text.matches(".*(" + only + ").*"));
    List<String> problems = new ArrayList<>();
    try (ChdbPeer peer = ChdbPeer.start()) {
      rows.create(peer);
      for (String text : expressions) {
        String theirs = EdgeRows.theirs(peer, text, EdgeRows.ALL);
        String ours = rows.ours(text, EdgeRows.ALL);
        if (ours.equals(theirs)) {
          if (known.containsKey(text)) {
            problems.add(text + " no longer differs; remove it from " + DIFFERENCES);
          }
        } else if (!digest(ours, theirs).equals(known.get(text))) {
          problems.add(
              digest(ours, theirs)
                  + " "
                  + text
                  + "\n    ours   "
                  + ours
                  + "\n    theirs "
                  + theirs);
        }
      }
    }
    System.out.printf(
        "%s expressions compared with 26.7; %s are known to differ%n",
        expressions.size(), known.size());
    problems.forEach(System.out::println);
    assertThat(problems.size()).as("unexplained differences, printed above").isZero();
  }

  /** For each expression that is known to differ, the digest of the two answers. */
  private static Map<String, String> knownDifferences() throws IOException {
    Map<String, String> known = new LinkedHashMap<>();
    try (InputStream in = FunctionPeerTest.class.getResourceAsStream(DIFFERENCES)) {
      boolean explained = false;
      for (String line : new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList()) {
        if (line.isEmpty() || line.startsWith("#")) {
          explained = !line.isEmpty();
        } else {
          assertThat(explained).as("a reason above %s", line).isTrue();
          known.put(line.substring(line.indexOf(' ') + 1), line.substring(0, line.indexOf(' ')));
        }
      }
    }
    return known;
  }

  private static String digest(String ours, String theirs) {
    return "%08x".formatted((ours + "\n" + theirs).hashCode());
  }
}
