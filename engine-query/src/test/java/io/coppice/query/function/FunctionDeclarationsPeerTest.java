package io.coppice.query.function;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.fixtures.SampleColumns.Call;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.function.FunctionDeclaration;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the example and the signatures of each function beside ClickHouse 26.7. */
@Tag("peer")
class FunctionDeclarationsPeerTest {
  /** The calls that differ, as regular expressions. */
  private static final List<String> KNOWN =
      List.of(
          // ClickHouse computes the value that happens to lie under NULL; here that is 0.
          "(gcd|lcm)\\(.*NULL.*",
          "moduloLegacy\\(\\w+, if.*",
          "assumeNotNull\\(.*",
          // ClickHouse also computes the empty string of a dictionary, and fails.
          "(IPv[46]StringToNum|isIPAddressInRange|parseDateTime(InJodaSyntax)?)\\(toLowCardinality.*",
          // ClickHouse gives a LowCardinality(Time).
          "toTime(OrNull|OrZero)?\\(toLowCardinality.*",
          // The last digit; MathPeerTest bounds it.
          "(sinh|cosh)\\(.*",
          // ClickHouse refuses NULL; here it gives an empty array.
          "(range|JSONExtract(ArrayRaw\\w*|Keys\\w*)?)\\(.*NULL.*",
          // ClickHouse gives a Nullable(Tuple), which is not supported.
          "(IPv[46]CIDRToRange|mortonDecode|simpleLinearRegression)\\(.*NULL.*",
          // FunctionEdgesPeerTest has the causes of these.
          "(atanh|erfc?|netloc|greatCircle\\w+)\\(.*",
          // ClickHouse refuses a Nullable without a default.
          "transform\\(if.*'rot']\\)",
          // ClickHouse counts bytes if the other string is empty, and the bytes under NULL.
          "editDistanceUTF8\\(.*",
          "byteSize\\(if.*String.*",
          // ClickHouse keeps LowCardinality in the elements.
          "replicate\\(toLowCardinality.*",
          // ClickHouse names the code that lies under NULL.
          "errorCodeToName\\(.*NULL.*",
          // The same integers; ClickHouse keeps the runs of a container where a list is shorter.
          "bitmapAnd\\(.*",
          // The order of equal counts, and ClickHouse's rotation; AggregatesPeerTest sorts them.
          "topK\\(c_small0\\)",
          "groupArrayLast\\(3\\)\\(if.*",
          // The last digit, other random numbers, and rows out of the order of time.
          // functionsThatDifferAgreeWithoutTheCause compares the rest.
          "([tl]gamma|groupArraySample|deltaSumTimestamp)\\(.*",
          // The last digits; AggregatesPeerTest rounds them.
          "(entropy|skew(Pop|Samp)|kurt(Pop|Samp))\\(.*",
          // ClickHouse drops the fractions of values whose weights are integers.
          "avgWeighted\\(.*");

  private static final List<String> KNOWN_OF_SEMI_STRUCTURED =
      List.of(
          // As with plain arguments.
          "(sinh|cosh)\\(.*",
          "(atanh|erfc?|netloc|greatCircle\\w+)\\(.*",
          "([tl]gamma|groupArraySample)\\(.*",
          "bitmapAnd\\(.*Dynamic.*",
          // A state cannot be NULL, so here these are refused.
          "bitmap(Build|And|Or|Xor|Andnot)\\(.*Variant.*",
          // ClickHouse drops the LowCardinality of the result.
          "errorCodeToName\\(.*Variant.*",
          // As with plain arguments.
          "(IPv[46]CIDRToRange|mortonDecode|tupleConcat)\\(.*Variant.*",
          // Here these are refused.
          "(byteSize|arrayElementOrNull|partitionId|sipHash64Keyed)\\(.*",
          // ClickHouse refuses these; here they take what other functions take.
          "(caseWithExpression|transform|tupleNames|JSONArrayLength|JSONKey)\\(.*",
          "(normalizedQueryHash\\w*|map(Reverse)?Sort|URLHash|SHA512_256|jumpConsistentHash)\\(.*Variant.*",
          // ClickHouse takes NULL for 0.
          "bitPositionsToArray\\(.*Dynamic.*",
          // ClickHouse hashes NULL; here it gives NULL.
          "hiveHash\\(.*Variant.*|hiveHash\\(c_JSON0\\)",
          // ClickHouse gives the default for a type that has no such conversion; here it is
          // refused.
          "to(Decimal\\d+|DateTime64)OrDefault\\(c_JSON0.*",
          // ClickHouse refuses these; here they run for each type, as other functions do.
          "(arrayPush(Back|Front)|map(ContainsValue|Filter|Apply|Exists|All))\\(.*(Variant|Dynamic).*",
          // ClickHouse refuses these or finds nothing; here they read the document's text.
          "(isValidJSON|JSONExtract(ArrayRaw\\w*|Keys\\w*)?)\\(c_JSON0.*",
          "JSONExtractString\\(c_JSON0, 'tags', 2\\)",
          // Other bytes are hashed, which shows in the order and in an estimate.
          "(groupUniqArray|uniqHLL12)\\(.*",
          // ClickHouse cannot make these types Nullable; here they hold NULL themselves.
          "singleValueOrNull\\(.*",
          // ClickHouse keeps their NULLs; here they are skipped, as those of a Nullable are.
          "groupArraySorted\\(3\\)\\(if.*",
          // Here their NULL is the empty text that toString gives for it.
          "groupConcat(\\(','\\))?\\(if.*",
          // The choice among documents with equal counts.
          "(topK(Weighted)?|approx_top_(k|sum))(\\(3\\))?\\(c_JSON0.*");

  private static DeclaredCalls calls;
  private static ChdbPeer peer;

  @BeforeAll
  static void open(@TempDir Path directory) throws IOException {
    calls = new DeclaredCalls();
    Path config =
        Files.writeString(
            directory.resolve("config.xml"),
            "<clickhouse><macros><shard>01</shard></macros></clickhouse>");
    peer = ChdbPeer.start(directory.resolve("data"), config);
    peer.run(
        "SET allow_deprecated_error_prone_window_functions = 1, session_timezone = 'UTC', print_pretty_type_names = 0");
    DeclaredCalls.TABLE.forEach(peer::run);
  }

  @AfterAll
  static void close() throws IOException {
    peer.close();
    calls.close();
  }

  private static String theirs(String query, String format) {
    ChdbPeer.Answer answer = peer.ask(query, format);
    return answer.ok()
        ? new String(answer.bytes(), UTF_8).replaceFirst("\n$", "")
        : "error: " + answer.error();
  }

  @Test
  void examplesGiveTheirResults() {
    List<String> faults = new ArrayList<>();
    for (FunctionDeclaration function : Functions.all()) {
      String result = DeclaredCalls.asExample(theirs(function.exampleQuery(), "Values"));
      if (!result.equals(function.exampleResult())) {
        faults.add(function.exampleQuery() + " gives " + result);
      }
    }
    assertThat(String.join("\n", faults)).isEmpty();
  }

  @Test
  void functionsThatDifferAgreeWithoutTheCause() {
    for (String items :
        List.of(
            "toFloat32(tgamma(number / 7 - 33 AS x)), toFloat32(lgamma(x))",
            "toTypeName(tgamma(CAST(number, 'Dynamic') AS x)), toTypeName(lgamma(x))",
            "groupArraySample(999)(toString(nullIf(number, 3)))",
            "deltaSumTimestamp(toInt64(intHash32(number)) - 9999999 AS x, number), hex(deltaSumTimestampIfState(toNullable(x / 4), toDateTime(number), number > 2))")) {
      String query = "SELECT " + items + " FROM numbers(460)";
      assertThat(calls.answer(query)).doesNotStartWith("error").isEqualTo(theirs(query, "TSV"));
    }
  }

  @Test
  void signaturesGiveTheSameValuesAndTypes() {
    Map<String, String> differences = new LinkedHashMap<>();
    for (FunctionDeclaration function : Functions.all()) {
      for (Call plain : DeclaredCalls.of(function)) {
        List<Call> forms = new ArrayList<>(List.of(plain));
        IntStream.of(DeclaredCalls.scalarColumns(plain))
            .forEach(i -> forms.add(DeclaredCalls.withNulls(plain, i)));
        IntStream.of(DeclaredCalls.scalarColumns(plain))
            .filter(i -> plain.arguments().get(i).kind().orElseThrow().type().equals("String"))
            .forEach(
                i ->
                    forms.add(
                        plain.with(i, "toLowCardinality(" + plain.arguments().get(i).sql() + ")")));
        for (Call call : forms) {
          String query = DeclaredCalls.query(function, call, true);
          if (!function.deterministic()) {
            query = "SELECT count(), any(toTypeName(v)) FROM (" + query + ")";
          }

          String ours = calls.answer(query);
          String theirs = theirs(query, "TSV");
          boolean bothRefuse =
              !call.equals(plain) && ours.startsWith("error") && theirs.startsWith("error");
          if (!ours.equals(theirs) && !bothRefuse) {
            differences.put(call.sql(), firstDifference(ours, theirs));
          }
        }
      }
    }
    requireKnown(differences, KNOWN);
  }

  private static void requireKnown(Map<String, String> differences, List<String> allKnown) {
    for (String known : allKnown) {
      assertThat(differences.keySet().removeIf(call -> call.matches(known)))
          .as("%s still differs", known)
          .isTrue();
    }
    assertThat(
            differences.entrySet().stream().map(Object::toString).collect(Collectors.joining("\n")))
        .isEmpty();
  }

  /** Each column of each signature in turn is Dynamic, a Variant, or a document. */
  @Test
  void argumentsOfVariantDynamicAndJsonGiveTheSameValuesAndTypes() {
    Map<String, String> differences = new LinkedHashMap<>();
    for (FunctionDeclaration function : Functions.all()) {
      for (Call plain : function.deterministic() ? DeclaredCalls.of(function) : List.<Call>of()) {
        for (Call call : DeclaredCalls.semiStructured(plain)) {
          String query = DeclaredCalls.query(function, call, true);
          // 26.7 aggregates these NULLs, as stored definitions do. variant-nulls.sql has the
          // current rules.
          boolean aggregates =
              AggregateFunctions.known(function.name())
                  || function.name().matches("arrayReduce|initializeAggregation");
          String ours =
              calls.answer(
                  aggregates ? query + " SETTINGS coppice_function_rules = 'former'" : query);
          String theirs = theirs(query, "TSV");
          if (ours.contains("LOGICAL_ERROR")
              || !(ours.equals(theirs)
                  || (ours.startsWith("error") && theirs.startsWith("error")))) {
            differences.put(call.sql(), firstDifference(ours, theirs));
          }
        }
      }
    }
    requireKnown(differences, KNOWN_OF_SEMI_STRUCTURED);
  }

  private static String firstDifference(String ours, String theirs) {
    List<String> a = ours.lines().toList();
    List<String> b = theirs.lines().toList();
    int row = 0;
    while (row < Math.min(a.size(), b.size()) - 1 && a.get(row).equals(b.get(row))) {
      row++;
    }
    return "row " + row + ": " + a.get(row) + ", in ClickHouse " + b.get(row);
  }

  @Test
  void systemFunctionsHasClickHousesFacts() {
    String query =
        "SELECT name, is_aggregate, case_insensitive, alias_to, deterministic, higher_order FROM system.functions";
    List<String> ours = new ArrayList<>(calls.answer(query).lines().toList());
    assertThat(ours).hasSizeGreaterThan(700);
    ours.removeAll(theirs(query, "TSV").lines().toList());
    assertThat(ours)
        .extracting(row -> row.substring(0, row.indexOf('\t')))
        .containsExactlyInAnyOrder(
            // ClickHouse does not list these, and lists DATE as a function of its own.
            "grouping",
            "sumMap",
            "minMap",
            "maxMap",
            "DATE",
            // ClickHouse's parser takes it in any case, but its list does not say so.
            "extract",
            // ClickHouse does not list their lambda.
            "arrayPartialSort",
            "arrayPartialReverseSort",
            // Here a side effect counts as not deterministic.
            "throwIf",
            "sleep",
            "sleepEachRow");
  }
}
