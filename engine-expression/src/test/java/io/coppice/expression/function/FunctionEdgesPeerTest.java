package io.coppice.expression.function;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.fixtures.SampleColumns;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.function.FunctionDeclaration;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Walks the signatures of all deterministic functions, with each argument in turn replaced by the
 * edge values of related types, and then the calls of {@code edge-calls.txt}. Wherever both Coppice
 * and ClickHouse 26.7 answer, the types and values must be equal. {@code -Dcoppice.only=REGEX}
 * selects calls, and {@code -Dcoppice.refusals=true} also prints those that only one refuses.
 */
@Tag("peer")
class FunctionEdgesPeerTest {
  private static final Pattern CHOICE = Pattern.compile("«([^«»]*)»");
  private static final String NUMBERS = "u8 u64 i8 i32 i64 f32 f64 d9 i256 n_i32";
  private static final String TEXTS = "s sn fs n_s url";
  private static final String TIMES = "t tb tk t3 t6 d d32 n_t";

  private final EdgeRows rows = new EdgeRows();
  private final Map<String, String> differences = new LinkedHashMap<>();
  private int compared;
  private int refused;

  /** The edge columns for a kind of argument or a literal, the most usual first. */
  static List<String> columns(SampleColumns.Argument argument) {
    String kind = argument.kind().map(SampleColumns.Kind::name).orElse("");
    String names =
        switch (kind) {
          case "" ->
              argument.mustBeConstant()
                  ? ""
                  : argument.sql().matches("-?\\d+")
                      ? "0 -1 row toInt8(row-4)"
                      : argument.sql().startsWith("'") ? "'' s" : "";
          case "small", "condition" -> "row toInt8(row-4) n_u8%9";
          case "Int32", "Int64", "UInt32", "UInt64", "Decimal", "Nullable(Int32)" -> NUMBERS;
          case "Float64", "fraction" -> "f64 " + NUMBERS;
          case "String", "word", "hexadecimal", "base64", "json" -> TEXTS;
          case "url" -> "url " + TEXTS;
          case "Date", "DateTime", "Time" -> TIMES;
          case "DateTime64" -> "t3 " + TIMES;
          case "UUID" -> "id n_id";
          case "IPv4" -> "ip4 n_ip4";
          case "IPv6" -> "ip6 n_ip6";
          case "Array(Int32)" -> "a32 au af an ad at";
          case "Array(String)" -> "at an";
          case "Array(Array(Int32))" -> "[a32,[],a32]";
          case "Map(String, Int32)" -> "m";
          case "Map(String, String)" -> "map(s,sn)";
          case "Tuple(Int32, String)" -> "(i32,s)";
          default -> kind.startsWith("Text(") ? TEXTS : "";
        };
    List<String> all = new ArrayList<>(kind.isEmpty() ? List.of(argument.sql()) : List.of());
    all.addAll(names.isEmpty() ? List.of() : List.of(names.split(" ")));
    return all;
  }

  private static void addVariants(SampleColumns.Call call, Set<String> to) {
    List<List<String>> choices =
        call.arguments().stream().map(FunctionEdgesPeerTest::columns).toList();
    if (choices.stream().anyMatch(List::isEmpty)) {
      return; // Variant, Dynamic, JSON and states have tests of their own
    }
    SampleColumns.Call usual = call;
    for (int i = 0; i < choices.size(); i++) {
      usual = usual.with(i, choices.get(i).get(0));
    }
    for (int i = 0; i < choices.size(); i++) {
      for (String column : choices.get(i)) {
        to.add(usual.with(i, column).sql());
      }
    }
  }

  /** Adds a line with each of its choices, which are written as «one¦other». */
  private static void expand(String line, Set<String> to) {
    Matcher choice = CHOICE.matcher(line);
    if (!choice.find()) {
      to.add(line);
      return;
    }
    for (String one : choice.group(1).split("¦", -1)) {
      expand(line.substring(0, choice.start()) + one + line.substring(choice.end()), to);
    }
  }

  private static List<String> lines(String resource) throws IOException {
    try (InputStream in = FunctionEdgesPeerTest.class.getResourceAsStream(resource)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> !line.isEmpty() && !line.startsWith("#"))
          .toList();
    }
  }

  /** The calls of all deterministic functions. */
  static Set<String> calls() throws IOException {
    Set<String> calls = new LinkedHashSet<>();
    Set<String> evaluated = ExpressionCompiler.functions();
    for (FunctionDeclaration function : Functions.all()) {
      if (evaluated.contains(function.name()) && function.deterministic()) {
        function
            .signatures()
            .forEach(signature -> addVariants(SampleColumns.call(signature), calls));
      }
    }
    lines("edge-calls.txt").forEach(line -> expand(line, calls));
    return calls;
  }

  @Test
  void whereBothAnswerTheTypesAndValuesAreEqual() throws IOException {
    Set<String> calls = calls();
    String only = System.getProperty("coppice.only", "");
    calls.removeIf(Pattern.compile(only).asPredicate().negate());
    try (ChdbPeer peer = ChdbPeer.start()) {
      rows.create(peer);
      peer.run("SET print_pretty_type_names = 0");
      calls.forEach(call -> compare(peer, call));
    }
    System.out.printf(
        "%s calls; %s answers compared, %s refused by one engine%n",
        calls.size(), compared, refused);
    for (String known : lines("edge-differences.txt")) {
      boolean found = differences.keySet().removeIf(call -> call.matches(known));
      if (!found && only.isEmpty()) {
        differences.put("(stale) " + known, "no longer differs");
      }
    }
    differences.forEach((call, how) -> System.out.println("DIFFERS " + call + " " + how));
    assertThat(differences.size()).as("unexplained differences, printed above").isZero();
    assertThat(compared).isPositive();
  }

  private void compare(ChdbPeer peer, String call) {
    try {
      String ours = rows.ours(call, EdgeRows.ALL);
      if (ours.startsWith("error") && rows.compiles(call)) {
        // One row that fails must not hide the others.
        for (int row = 0; row < EdgeRows.ROWS; row++) {
          compare(call, row, rows.ours(call, row), EdgeRows.theirs(peer, call, row));
        }
        return;
      }
      compare(call, 0, ours, EdgeRows.theirs(peer, call, EdgeRows.ALL));
      List<String> lines = ours.lines().map(String::strip).toList();
      for (int row = 0; lines.size() == EdgeRows.ROWS && row < EdgeRows.ROWS; row++) {
        String constant = rows.ours(call, row);
        if (!constant.equals(lines.get(row))) {
          differences.putIfAbsent(
              call,
              "row "
                  + row
                  + " as constants: "
                  + shown(constant)
                  + ", as columns "
                  + shown(lines.get(row)));
        }
      }
    } catch (AssertionError e) {
      differences.put(
          call,
          e.getCause() == null
              ? e.getMessage()
              : e.getCause() + " " + List.of(e.getCause().getStackTrace()).subList(0, 2));
    }
  }

  private void compare(String call, int firstRow, String ours, String theirs) {
    List<String> a = ours.lines().map(String::strip).toList();
    List<String> b = theirs.lines().map(String::strip).toList();
    if (ours.startsWith("error") || theirs.startsWith("error")) {
      if (ours.startsWith("error") != theirs.startsWith("error")) {
        refused++;
        if (Boolean.getBoolean("coppice.refusals")) {
          System.out.println(
              "REFUSED "
                  + call
                  + " row "
                  + firstRow
                  + ": "
                  + shown(a.get(0))
                  + " | "
                  + shown(b.get(0)));
        }
      }
      return;
    }
    compared++;
    for (int i = 0; i < a.size(); i++) {
      if (!a.get(i).equals(b.get(i))) {
        differences.putIfAbsent(
            call, "row " + (firstRow + i) + ": " + shown(a.get(i)) + " | " + shown(b.get(i)));
      }
    }
  }

  private static String shown(String line) {
    int tab = line.indexOf('\t');
    String text =
        tab < 0 || line.endsWith("NULL")
            ? line
            : line.substring(0, tab)
                + " "
                + new String(
                    HexFormat.of().parseHex(line.substring(tab + 1)), StandardCharsets.UTF_8);
    return text.substring(0, Math.min(200, text.length())).replaceAll("\\p{Cntrl}", "·");
  }
}
