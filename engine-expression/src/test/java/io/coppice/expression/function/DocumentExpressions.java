package io.coppice.expression.function;

import io.coppice.language.text.Identifiers;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Expressions for {@link FunctionPeerTest} on JSON, URLs, addresses, maps and timestamps. */
final class DocumentExpressions {
  private final List<String> all = new ArrayList<>();

  private DocumentExpressions() {}

  static List<String> all() {
    DocumentExpressions expressions = new DocumentExpressions();
    expressions.json();
    expressions.urls();
    expressions.addresses();
    expressions.times();
    expressions.collections();
    expressions.others();
    return expressions.all;
  }

  /**
   * Each call, in which {@code $} stands for each argument in turn. Lines and bars separate calls.
   */
  private void add(List<String> arguments, String calls) {
    for (String call : calls.strip().split("\\s*[|\n]\\s*", -1)) {
      String whole = call.contains("(") ? call : call + "($)";
      arguments.forEach(argument -> all.add(whole.replace("$", argument)));
    }
  }

  /** Columns of eight rows that hold the lines of a text. */
  private static List<String> columns(String lines) {
    List<String> values = lines.lines().map(Identifiers::quoteString).toList();
    List<String> columns = new ArrayList<>();
    for (int i = 0; i < values.size(); i += 8) {
      columns.add(
          values.subList(i, Math.min(values.size(), i + 8)).stream()
              .collect(Collectors.joining(", ", "[", "][row + 1]")));
    }
    return columns;
  }

  private void json() {
    List<String> documents =
        columns(
            """
            {"a":1}
            {"a":-7,"a":2}
            {"a":1.75}
            {"a":"12"}
            {"a":"x\\n\\"\\u00e9\\ud83d\\ude00/\\u0001"}
            {"a":true}
            {"a":null}
            {"b":{"a":3}}
            {"a":18446744073709551615}
            {"a":-9223372036854775808}
            {"a":300}
            {"a":-1.5e2}
            {"a":"1.5"}
            {"a":""}
            {"a":false}
            {"a":123456789012345678901234567890}
            { "a" : [1, 2.50, "3", null] }
            {"a":[]}
            {"a":{"x":1,"y":"two","z":null}}
            {"a":{}}
            {"a":[[1],[2,3]],"ü":1}
            {"a":["p,}","q"],"b":2}
            [10,{"a":5},30]
            "text"
            {"a":1
            {"a":1} x
            {'a':1}
            {"a":01}
            {"a":1,}
            42

            null
            {"a":"2024-03-31"}
            {"a":"2024-03-31 01:02:03.456"}
            {"a":1700000000}
            {"a":"61f0c404-5cb3-11e7-907b-a6006ad3dba0"}
            {"a":"1.2.3.4"}
            {"a":0}
            {"a":1e30}
            {"a":0.1}
            """);
    add(
        documents,
        """
        isValidJSON | JSONType | JSONLength | JSONExtractRaw | JSONExtractKeys | JSONExtractString
        JSONHas($, 'a') | JSONType($, 'a') | JSONLength($, 'a') | JSONExtractRaw($, 'a')
        JSONExtractInt($, 'a') | JSONExtractUInt($, 'a') | JSONExtractFloat($, 'a')
        JSONExtractBool($, 'a') | JSONExtractString($, 'a') | JSONExtractArrayRaw($, 'a')
        JSONExtractKeysAndValuesRaw($, 'a') | JSONExtractKeysAndValues($, 'String')
        JSONExtractKeysAndValues($, 'a', 'Int8') | JSONExtractKeysAndValues($, 'a', 'Nullable(String)')
        JSONExtractRaw($, 1) | JSONExtractRaw($, -1) | JSONExtractRaw($, 0) | JSONHas($, 'ü')
        JSONExtractRaw($, 'a', 2) | JSONExtractRaw($, 2, 'a') | JSONExtractInt($, 'b', 'a')
        simpleJSONHas($, 'a') | simpleJSONExtractInt($, 'a') | simpleJSONExtractUInt($, 'a')
        simpleJSONExtractFloat($, 'a') | simpleJSONExtractBool($, 'a')
        visitParamExtractRaw($, 'a') | simpleJSONExtractString($, 'a')
        """);
    for (String type :
        List.of(
            "UInt8",
            "Nullable(Int32)",
            "Float32",
            "Bool",
            "Nullable(String)",
            "Decimal(9, 1)",
            "Nullable(UUID)",
            "Array(Int8)",
            "Array(Nullable(String))",
            "Array(Array(UInt8))",
            "Map(String, String)",
            "Tuple(Int8, String)")) {
      add(documents, "JSONExtract($, 'a', '" + type + "')");
    }
    add(documents, "toString(JSONExtract($, 'a', 'Tuple(y String, x Int8)'))");
    add(
        documents.subList(4, 5),
        "JSONExtract($, 'a', 'Nullable(DateTime64(3))') | JSONExtract($, 'a', 'Nullable(IPv4)')");
    add(List.of("n_s", "u8"), "JSONExtractString($, 'a') | JSONHas('{}', $)");
  }

  private void urls() {
    add(
        columns(
            """
            https://www.example.com/a/b.html?x=1&y=two%20words&x=3#top
            http://user:secret@sub.example.co.uk:8123/path
            //cdn.example.org/lib.js?v=
            example.com/no/scheme?flag&x=5
            ftp://10.0.0.1:21
            /only/path#frag?x=9
            http://localhost/?x=a+b&&z=%zz%4

            mailto:someone@example.com
            svn+ssh://me@www.host.net/repo/?
            www.example.com
            http://example.com./#
            http://exa mple.com/é?é=ü
            HTTP://WWW.EXAMPLE.COM:99999/x?y=1&x=2
            http://example.com?x=/a/b#x=4
            not a url
            www.example.com/x
            http://a.b/p?x
            http://a.b/p?y=1&x=2&z=3#f
            """),
        """
        protocol | domain | domainWithoutWWW | topLevelDomain | port | port($, toUInt16(80))
        path | pathFull | queryString | fragment | queryStringAndFragment | cutWWW
        cutQueryString | cutFragment | cutQueryStringAndFragment | extractURLParameters
        extractURLParameterNames | extractURLParameter($, 'x') | cutURLParameter($, 'x')
        decodeURLComponent | decodeURLFormComponent | encodeURLComponent | encodeURLFormComponent
        """);
  }

  private void addresses() {
    add(
        List.of("u32", "ip4", "n_ip4"),
        """
        IPv4NumToString | IPv4NumToStringClassC | IPv4ToIPv6 | IPv4CIDRToRange($, 20)
        IPv4CIDRToRange($, u8)
        """);
    add(List.of("ip4", "n_ip6"), "isIPAddressInRange($, '10.0.0.0/7')");
    add(
        List.of("ip6", "n_ip6"),
        "IPv6NumToString | IPv6CIDRToRange($, 52) | IPv6CIDRToRange($, u8)");
    add(
        List.of("toString(ip4)", "toString(ip6)", "toString(n_ip4)", "s"),
        """
        IPv4StringToNum | IPv4StringToNumOrDefault | IPv4StringToNumOrNull | IPv6StringToNum
        IPv6StringToNumOrDefault | IPv6StringToNumOrNull | isIPv4String | isIPv6String
        isIPAddressInRange($, '10.0.0.0/7') | isIPAddressInRange($, '2001::/17')
        """);
  }

  private void times() {
    for (String unit : List.of("Second", "Milli", "Micro", "Nano")) {
      add(List.of("t3", "t6", "n_t3", "t"), "toUnixTimestamp64" + unit);
      add(List.of("i32", "u32", "n_u8", "s"), "fromUnixTimestamp64" + unit + "($, 'Asia/Tokyo')");
    }
    List<String> moments = List.of("d", "t", "tb", "t6", "toDate('2014-12-28') + row");
    for (int mode = 0; mode < 10; mode++) {
      add(moments, "toWeek($, %s) | toYearWeek($, %1$s)".formatted(mode));
    }
    add(
        moments,
        """
        toWeek | toRelativeSecondNum | toRelativeMinuteNum
        formatDateTime($, '%a %b %c %C %d %D %e %F %g %G %h %H %i %I %j %k %l %m %M é')
        formatDateTime($, '%n%p %Q %r %R %s %S %t %T %u %V %w %W %y %Y %z %% %f', 'Asia/Kolkata')
        formatDateTime($, '%') | formatDateTime($, '%U')
        """);
    add(List.of("u32", "n_u16"), "fromUnixTimestamp | fromUnixTimestamp($, '%F %T', 'Asia/Tokyo')");
  }

  private void collections() {
    add(
        List.of("map(s, u8, 'k', 2)", "map(u16, [s, 'x'])", "map('a', map(s, f64))"),
        """
        cityHash64 | sipHash64 | xxHash64 | murmurHash3_32 | farmHash64 | cityHash64(u8, $)
        mapSort | mapConcat($, $) | mapUpdate($, $) | mapFilter((k, v) -> toString(k) != 'k', $)
        mapApply((k, v) -> (toString(k), [v]), $) | mapExists((k, v) -> toString(k) = '', $)
        """);
    add(
        List.of("[(s, u8), ('k', 2)]", "[[u8], [], [1, 2]]", "[s]"),
        "xxHash32 | cityHash64 | sipHash64 | xxh3");
    add(
        List.of("map(s, u8)", "[(s, u8)]", "([s, 'k'], [u8, 2])", "[]"),
        "CAST($, 'Map(String, String)')");
    add(List.of("map(s, u8)"), "CAST($, 'Array(Tuple(String, String))') | mapContainsValue($, 7)");
    add(
        List.of("range(row)", "[i8, i16, 5]", "[n_u8, 1]", "splitByChar(',', s)"),
        """
        arrayEnumerate | arrayPopBack | arrayPopFront | arraySlice($, 2) | arraySlice($, -2, 1)
        arraySlice($, i8, 2) | arraySlice($, 2, -1) | arraySlice($, 0) | arraySlice($, -4, 2)
        arrayFlatten([$, $]) | arrayFlatten | arrayZip($, $) | arrayZip($, [1]) | emptyArrayToSingle
        arrayPushBack($, NULL) | arrayPushFront($, $[1]) | hasAny($, $) | hasAll($, [$[2]])
        """);
    add(
        List.of("range(row)", "[i8, i16, 5]", "[f64, 1]"),
        "arrayMin | arrayMax | arrayAvg | arrayMax(x -> -x, $) | hasAny($, [1, 5]) | hasAll($, [])");
    add(List.of("UInt8", "Int64", "Float32", "Date", "DateTime", "String"), "emptyArray$()");
  }

  private void others() {
    for (String variant : List.of("", "CaseInsensitive", "UTF8", "CaseInsensitiveUTF8")) {
      for (String what : List.of("Any", "FirstIndex", "FirstPosition", "AllPositions")) {
        add(
            List.of("['a', 'WORLD', 'Ö', 'dé']", "[sn, '']", "['']", "[]"),
            "multiSearch" + what + variant + "(s, $)");
      }
    }
    add(List.of("s", "fs", "n_s"), "MD5 | SHA1 | SHA256 | SHA512 | ignore | ignore($, NULL)");
    add(List.of("1 / f64", "f32", "u8", "n_f64"), "ifNotFinite($, 7) | throwIf($ > 1e30, 'no')");
    add(List.of("u8", "i16", "u64"), "bitTest($, 1) | bitTest($, row)");
    add(List.of("0", "0.001", "4", "-1", "u8"), "sleep | sleepEachRow");
  }
}
