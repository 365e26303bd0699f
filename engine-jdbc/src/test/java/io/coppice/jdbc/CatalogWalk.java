package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.jdbc.AwkwardValues.Sample;
import io.coppice.query.Session;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Walks the live catalogs of DuckDB and, if it is there, PostgreSQL. What Coppice accepts with
 * {@code standard_sql} has DuckDB's result, or else PostgreSQL's. The peers get only statements
 * that Coppice has answered, so none of their functions for files or administration runs.
 */
abstract class CatalogWalk {
  private static final String ZONE = "America/New_York";
  private static final int MAX_SHOWN_PER_NAME = Integer.getInteger("coppice.shown", 3);

  /** Their results are those of a moment, a server or chance. */
  private static final Pattern UNSTEADY =
      Pattern.compile(
          "now|today|version|user|random|.*uuid.*|.*current_.*|session_user|localtime.*|(transaction|statement)_timestamp");

  /** The errors that no value causes. TRY_CAST has one more, for months as microseconds. */
  private static final Set<Integer> OF_TYPES =
      Set.of(
          ErrorCode.NOT_IMPLEMENTED.number(),
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT.number(),
          ErrorCode.TYPE_MISMATCH.number());

  /** A large number would make them fill the memory. */
  private static final Pattern SIZED = Pattern.compile("repeat|[lr]pad|range|bar");

  /** Texts that only some functions understand, by a pattern of their names. */
  private static final Map<String, List<String>> WORDS =
      Map.of(
          "date_?(part|trunc|diff)",
          List.of(
              "year",
              "quarter",
              "month",
              "week",
              "day",
              "hour",
              "minute",
              "second",
              "millisecond",
              "microseconds",
              "decade",
              "century",
              "millennium",
              "dow",
              "isodow",
              "doy",
              "epoch",
              "isoyear",
              "m",
              "DAYS"),
          "timezone|date_?trunc",
          List.of("UTC", "Asia/Kathmandu"),
          "str[fp]time",
          List.of(
              "%Y-%m-%d",
              "%Y-%m-%d %H:%M:%S.%f",
              "%y %j %I %p %g",
              "%a %A %b %B %%",
              "%-d.%-m. %-H",
              "%u %w %V %G",
              "%x %X"),
          "to_(char|date|timestamp)",
          List.of(
              "YYYY-MM-DD",
              "yyyy-mm-dd hh24:mi:ss.us",
              "YY DDD HH12 AM pm MS",
              "Dy DAY Mon month%",
              "FMDD FMMonth \"of\" Q",
              "IYYY IW ID"),
          "regexp_.*",
          List.of("i", "g", "s", "[a-c]", "(l)(o)", "\\1-\\0"),
          "json_.*|->>?",
          List.of("$.a", "$[1]", "$.b"),
          "format|printf",
          List.of("<{}>", "<%s>", "%d", "%5.2f"));

  private static final List<String> INTERVALS =
      List.of(
          "INTERVAL '7' DAY",
          "INTERVAL '5' MONTH",
          "INTERVAL '90' MINUTE",
          "INTERVAL '1' YEAR",
          "INTERVAL '-1' HOUR");

  /** The queries whose answers a peer has confirmed, by the name that they are about. */
  final Map<String, List<String>> compared = new TreeMap<>();

  private final Set<String> answered = new HashSet<>();
  private final Map<String, Integer> refused = new TreeMap<>();
  private final Map<String, List<String>> differences = new TreeMap<>();
  private final Random random = new Random(Seeds.seed());
  private final Pattern chosen = Pattern.compile(System.getProperty("coppice.case", ".*"));
  private List<Pattern> choices;

  /** Whether a value is wrong where the peers fail for the values. */
  private boolean errorsCount = true;

  ComparedDatabase coppice;
  private ComparedDatabase duckDb;
  private Optional<ComparedDatabase> postgres;

  abstract Optional<ComparedDatabase> postgres() throws SQLException;

  /** Whether it draws many calls of each form, or a few. */
  abstract boolean isFull();

  @BeforeEach
  void open() throws SQLException, IOException {
    coppice = ComparedDatabase.coppice();
    duckDb = ComparedDatabase.duckDb();
    postgres = postgres();
    for (ComparedDatabase database : all()) {
      database.setZone(ZONE);
      AwkwardValues.createTables(database);
    }
    choices =
        lines(getClass().getResourceAsStream("standard-choices.txt"))
            .filter(line -> !line.isEmpty() && !line.startsWith("#"))
            .map(line -> Pattern.compile(line, Pattern.DOTALL))
            .toList();
  }

  private static Stream<String> lines(InputStream resource) throws IOException {
    try (resource) {
      return new String(resource.readAllBytes(), StandardCharsets.UTF_8).lines();
    }
  }

  private List<ComparedDatabase> all() {
    return Stream.concat(Stream.of(coppice, duckDb), postgres.stream()).toList();
  }

  @AfterEach
  void close() throws SQLException {
    for (ComparedDatabase database : all()) {
      database.close();
    }
  }

  /** The rows of the peers' catalogs, each with its columns as texts. */
  private Set<List<String>> catalog(String ofDuckDb, String ofPostgres) throws SQLException {
    Set<List<String>> rows = new TreeSet<>((a, b) -> a.toString().compareTo(b.toString()));
    read(duckDb, ofDuckDb, rows);
    if (postgres.isPresent()) {
      read(postgres.get(), ofPostgres, rows);
    }
    return rows;
  }

  private static void read(ComparedDatabase database, String query, Set<List<String>> rows)
      throws SQLException {
    try (Statement statement = database.connection.createStatement();
        ResultSet result = statement.executeQuery(query)) {
      while (result.next()) {
        List<String> row = new ArrayList<>();
        for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
          row.add(result.getString(i));
        }
        rows.add(row);
      }
    }
  }

  /** The names with the types of their parameters. */
  private Set<List<String>> functions(String kindsOfDuckDb, String kindOfPostgres)
      throws SQLException {
    return catalog(
        """
        SELECT lower(function_name), array_to_string(list_transform(parameter_types, lambda t: coalesce(t, 'any'))
          || CASE WHEN varargs IS NULL THEN [] ELSE [varargs] END, ';')
        FROM duckdb_functions() WHERE function_type IN (%s)
        """
            .formatted(kindsOfDuckDb),
        """
        SELECT lower(proname), replace(oidvectortypes(proargtypes), ', ', ';')
        FROM pg_proc LEFT JOIN pg_aggregate ON aggfnoid = oid WHERE prokind = '%s' AND coalesce(aggkind, 'n') = 'n'
        """
            .formatted(kindOfPostgres));
  }

  private static List<String> parameters(List<String> function) {
    return function.get(1) == null || function.get(1).isEmpty()
        ? List.of()
        : List.of(function.get(1).split(";", -1));
  }

  private boolean isKnown(String name, String query) {
    return chosen.matcher(name).matches()
        && name.matches("\\w+")
        && !(coppice.answer(query).equals(ComparedDatabase.ERROR)
            && coppice.lastError().getErrorCode() == ErrorCode.UNKNOWN_FUNCTION.number());
  }

  // The judgement

  private void check(String name, String query) {
    check(name, query, query);
  }

  /**
   * @param shown the query with literals in the place of columns
   */
  private void check(String name, String query, String shown) {
    String found = coppice.answer(query);
    if (found.equals(ComparedDatabase.ERROR)) {
      refused.merge(name, 1, Integer::sum);
      int code = coppice.lastError().getErrorCode();
      if (code == ErrorCode.LOGICAL_ERROR.number()
          || query.startsWith("SELECT TRY_CAST(")
              && !OF_TYPES.contains(code)
              && !coppice.lastError().getMessage().contains("months differ in length")) {
        differ(name, shown + "\n  " + coppice.lastError());
      }
      return;
    }
    answered.add(name);
    String ofDuckDb = answer(duckDb, query);
    if (agree(found, ofDuckDb)) {
      agreed(name, query);
      return;
    }
    String wrapped = " FROM (" + query + ") AS t (c)";
    if (duckDb.answer("SELECT typeof(c)" + wrapped).equals("'INTERVAL'")
        || postgres
            .filter(peer -> peer.answer("SELECT pg_typeof(c)::text" + wrapped).equals("'interval'"))
            .isPresent()) {
      // Each driver has another class for an interval.
      check(
          name,
          "SELECT TIMESTAMP '2000-01-31 00:00:00' + c" + wrapped,
          "a timestamp plus " + shown);
      return;
    }
    String ofPostgres = postgres.map(database -> answer(database, query)).orElse("unknown");
    boolean lacksValue = ofDuckDb.matches("unknown|error");
    if (lacksValue && agree(found, ofPostgres)) {
      agreed(name, query);
    } else if (!lacksValue
        || !ofPostgres.matches("unknown|error")
        || errorsCount
            && postgres.isPresent()
            && !(ofDuckDb + ofPostgres).equals("unknownunknown")) {
      String difference =
          "%s\n  Coppice %s\n  DuckDB %s\n  PostgreSQL %s"
              .formatted(shown, found, ofDuckDb, ofPostgres);
      boolean standard = ofPostgres.equals("unknown") || agree(found, ofPostgres);
      String judged = (standard ? "as PostgreSQL: " : "") + difference;
      if (choices.stream().noneMatch(choice -> choice.matcher(judged).find())) {
        differ(name, (query.equals(shown) ? "" : "with columns: ") + difference);
      }
    }
  }

  /** A DOUBLE has 12 digits in an answer, and a decimal all of its own. */
  private static boolean agree(String found, String expected) {
    if (found.equals(expected)) {
      return true;
    }
    String[] ours = found.split("[,;] ", -1);
    String[] theirs = expected.split("[,;] ", -1);
    boolean same = ours.length == theirs.length;
    for (int i = 0; same && i < ours.length; i++) {
      same = ours[i].equals(theirs[i]) || isNear(ours[i], theirs[i]);
    }
    return same;
  }

  private static boolean isNear(String rounded, String exact) {
    if (!rounded.matches("-?[0-9.]+") || !exact.matches("-?[0-9.]+")) {
      return false;
    }
    double value = Double.parseDouble(rounded);
    return new BigDecimal(rounded).stripTrailingZeros().precision() <= 12
        && Math.abs(value - Double.parseDouble(exact)) <= 2e-11 * Math.abs(value);
  }

  /**
   * The answer of a peer; "unknown" if it lacks the syntax, the function or the types. PostgreSQL
   * also reads fewer forms of a number than DuckDB, and takes a SELECT without columns.
   */
  private static String answer(ComparedDatabase peer, String query) {
    String answer = peer.answer(query);
    boolean unknown =
        answer.equals(ComparedDatabase.ERROR)
            && (String.valueOf(peer.lastError().getSQLState()).matches("42.*|0A000|22P02")
                || peer.lastError()
                    .getMessage()
                    .matches(
                        "(?s).*(Binder|Catalog|Parser|Not implemented) Error.*|.*Unimplemented type.*"));
    return unknown || answer.isEmpty() ? "unknown" : answer;
  }

  private void agreed(String name, String query) {
    compared.computeIfAbsent(name, any -> new ArrayList<>()).add(query);
  }

  private void differ(String name, String difference) {
    differences.computeIfAbsent(name, any -> new ArrayList<>()).add(difference);
  }

  /** Checks more about the queries of a walk, and gives the differences. */
  abstract List<String> differencesElsewhere() throws SQLException;

  private void assertNoDifferenceAnywhere(int minNames) throws SQLException {
    differencesElsewhere().forEach(difference -> differ(difference, difference));
    assertNoDifference(minNames);
  }

  /** A refusal is no difference, so a translation that always fails would pass without this. */
  private void requireAnswers() throws IOException {
    for (String line : declared().filter(one -> !one.matches(".*\\) = (own|refused).*")).toList()) {
      for (String name : names(line).filter(refused::containsKey).toList()) {
        if (!answered.contains(name) && isFull()) {
          check(name, "SELECT " + plainCall(name, line));
          if (!answered.contains(name)) {
            differ(name, name + " has a translation, but each call failed: " + coppice.lastError());
          }
        }
      }
    }
  }

  /** A call of a line of functions.txt with arguments that are not awkward. */
  private static String plainCall(String name, String line) {
    String word =
        WORDS.entrySet().stream()
            .filter(words -> name.matches(words.getKey()))
            .map(words -> words.getValue().get(0))
            .min(String::compareTo)
            .orElse("a");
    return Stream.of(line.substring(line.indexOf('(') + 1, line.indexOf(") =")).split(", ", -1))
        .map(
            parameter ->
                switch (parameter.substring(parameter.indexOf(' ') + 1)) {
                  case "array" -> "ARRAY[1]";
                  case "literal" -> "'" + word + "'";
                  case "text", "timestamp" -> "'2024-02-29'";
                  default -> "1";
                })
        .collect(Collectors.joining(", ", name + "(", ")"));
  }

  private static Stream<String> declared() throws IOException {
    return lines(Session.class.getResourceAsStream("standard/functions.txt"))
        .filter(line -> line.contains(") =") && !line.startsWith(" "));
  }

  private static Stream<String> names(String line) {
    return Stream.of(line.substring(0, line.indexOf('(')).split(" ", -1));
  }

  private void assertNoDifference(int minNames) {
    System.out.printf(
        "seed %s: %s answers of %s names compared, %s statements refused%n",
        Seeds.seed(),
        compared.values().stream().mapToInt(List::size).sum(),
        compared.size(),
        refused.values().stream().mapToInt(count -> count).sum());
    assertThat(
            differences.values().stream()
                .flatMap(all -> all.stream().distinct().limit(MAX_SHOWN_PER_NAME))
                .collect(Collectors.joining("\n")))
        .isEmpty();
    assertThat(compared.size())
        .isGreaterThanOrEqualTo(
            !chosen.pattern().equals(".*") ? 0 : isFull() ? minNames : minNames / 2);
  }

  // The arguments

  private <T> T any(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  private static List<Sample> constants(List<String> literals) {
    return literals.stream().map(literal -> new Sample(literal, literal)).toList();
  }

  /** Groups of values for a parameter. Each group is drawn from equally often. */
  private static List<List<Sample>> candidates(String name, String parameter) {
    if (parameter.equalsIgnoreCase("interval")) {
      return List.of(constants(INTERVALS));
    }
    List<List<Sample>> groups = new ArrayList<>();
    for (AwkwardValues kind : AwkwardValues.taken(parameter)) {
      groups.add(
          kind.samples().stream()
              .filter(
                  one ->
                      !SIZED.matcher(name).matches()
                          || !one.literal().matches("(?s).*(\\d{5}|e\\d|Inf|NaN).*"))
              .toList());
    }
    if (groups.size() == 1 && AwkwardValues.taken(parameter).contains(AwkwardValues.TEXT)) {
      new TreeMap<>(WORDS)
          .forEach(
              (names, words) -> {
                if (name.matches(names)) {
                  groups.add(constants(words.stream().map(word -> "'" + word + "'").toList()));
                }
              });
    }
    groups.removeIf(List::isEmpty);
    return groups;
  }

  /**
   * Checks a form such as {@code f(%s, %s)}. In a full run each value is taken for each parameter,
   * beside random others.
   */
  private void checkForm(String name, String form, List<String> parameters) {
    List<List<List<Sample>>> candidates =
        parameters.stream().map(one -> candidates(name, one)).toList();
    if (candidates.stream().anyMatch(List::isEmpty)) {
      return;
    }
    List<List<Sample>> calls = new ArrayList<>();
    for (int place = 0; place < candidates.size(); place++) {
      for (Sample value : candidates.get(place).stream().flatMap(List::stream).toList()) {
        List<Sample> call = new ArrayList<>();
        for (List<List<Sample>> groups : candidates) {
          // Parameters of any type mostly want the same.
          boolean alike = groups.equals(candidates.get(place)) && random.nextBoolean();
          call.add(
              any(
                  alike
                      ? groups.stream().filter(one -> one.contains(value)).findFirst().orElseThrow()
                      : any(groups)));
        }
        call.set(place, value);
        calls.add(call);
      }
    }
    if (parameters.isEmpty()) {
      calls.add(List.of());
    }
    Collections.shuffle(calls, random);
    for (List<Sample> call :
        calls.subList(0, Math.min(calls.size(), Seeds.count(isFull() ? 60 : 2)))) {
      String literals = "SELECT " + form.formatted(call.stream().map(Sample::literal).toArray());
      int style = random.nextInt(3);
      Object[] columns =
          call.stream()
              .map(one -> style == 1 || one.equals(call.get(0)) ? one.column() : one.literal())
              .toArray();
      check(
          name,
          style == 0 ? literals : "SELECT " + form.formatted(columns) + " FROM awkward",
          literals);
    }
  }

  private static String call(String name, int count) {
    return name + "(" + String.join(", ", Collections.nCopies(count, "%s")) + ")";
  }

  // The catalogs

  @Test
  void eachNameThatClickHouseSharesIsDeclared() throws SQLException, IOException {
    Set<String> declared = declared().flatMap(CatalogWalk::names).collect(Collectors.toSet());
    Set<List<String>> shared =
        catalog(
            "SELECT lower(function_name) FROM duckdb_functions() WHERE function_type IN ('scalar', 'macro', 'aggregate', 'window')",
            "SELECT lower(proname) FROM pg_proc");
    Set<List<String>> own = new HashSet<>();
    read(coppice, "SELECT lower(name) FROM system.functions", own);
    shared.retainAll(own);
    assertThat(shared).hasSizeGreaterThan(150);
    assertThat(shared.stream().map(row -> row.get(0)).filter(name -> !declared.contains(name)))
        .isEmpty();
  }

  @Test
  void scalarFunctionsAgree() throws SQLException, IOException {
    Map<String, Boolean> known = new TreeMap<>();
    for (List<String> function : functions("'scalar', 'macro'", "f")) {
      String name = function.get(0);
      if (!UNSTEADY.matcher(name).matches()
          && !name.equals("row") // each driver has another class for it
          && known.computeIfAbsent(name, any -> isKnown(name, "SELECT " + name + "(1)"))) {
        checkForm(name, call(name, parameters(function).size()), parameters(function));
      }
    }
    requireAnswers();
    assertNoDifferenceAnywhere(180);
  }

  @Test
  void aggregateAndWindowFunctionsAgree() throws SQLException, IOException {
    Set<List<String>> functions = functions("'aggregate', 'window'", "a");
    functions.addAll(functions("'window'", "w"));
    Set<String> calls = new TreeSet<>();
    for (List<String> function : functions) {
      String name = function.get(0);
      List<List<AwkwardValues>> kinds =
          parameters(function).stream().map(AwkwardValues::taken).toList();
      if (kinds.stream().noneMatch(List::isEmpty)
          && isKnown(name, "SELECT " + name + "(1) OVER ()")) {
        for (int i = 0; i < (kinds.isEmpty() ? 1 : kinds.get(0).size()); i++) {
          List<String> arguments =
              new ArrayList<>(kinds.stream().map(one -> any(one).column()).toList());
          if (!kinds.isEmpty()) {
            arguments.set(0, kinds.get(0).get(i).column());
          }
          if (name.matches("lag|lead|nth_value|ntile|quantile.*|string_agg|listagg|group_concat")) {
            int place = name.equals("ntile") ? 0 : 1;
            if (place < arguments.size()) {
              arguments.set(
                  place,
                  any(
                      name.startsWith("q")
                          ? List.of("0", "0.3", "0.5", "1")
                          : name.matches(".*agg|group.*")
                              ? List.of("'-'", "''")
                              : List.of("0", "1", "3", "-1", "NULL")));
            }
          }
          calls.add(name + "(" + String.join(", ", arguments) + ")");
        }
      }
    }
    List<String> drawn = new ArrayList<>(calls);
    Collections.shuffle(drawn, random);
    Set<String> called = new HashSet<>();
    for (String call : drawn) {
      String name = call.substring(0, call.indexOf('('));
      if (!called.add(name) && !isFull()) {
        continue;
      }
      int first = random.nextInt(28);
      for (String rows :
          List.of("id < 0", "id = " + first, "id BETWEEN %s AND %s".formatted(first, first + 2))) {
        check(name, "SELECT %s FROM many WHERE %s".formatted(call, rows));
      }
      check(
          name,
          "SELECT %s FILTER (WHERE id IN (1, 2, 4)) FROM many WHERE id < 6 GROUP BY id %% 3"
              .formatted(call));
      check(
          name,
          "SELECT id, %s OVER (PARTITION BY id %% 2 ORDER BY id) FROM many WHERE id < 7"
              .formatted(call));
      check(
          name,
          "SELECT id, %s OVER (ORDER BY id ROWS BETWEEN 2 PRECEDING AND 1 PRECEDING) FROM many WHERE id < 5"
              .formatted(call));
    }
    // All its drawn arguments may be invalid, and it has no plain call without a window.
    check("ntile", "SELECT id, ntile(3) OVER (ORDER BY id) FROM many WHERE id < 7");
    requireAnswers();
    assertNoDifferenceAnywhere(50);
  }

  private static final List<String> WORD_OPERATORS =
      List.of(
          "LIKE",
          "NOT ILIKE",
          "GLOB",
          "SIMILAR TO",
          "NOT SIMILAR TO",
          "IS DISTINCT FROM",
          "AND",
          "OR");

  private Set<List<String>> operators() throws SQLException {
    return catalog(
        "SELECT function_name, array_to_string(parameter_types, ';') FROM duckdb_functions() WHERE NOT regexp_matches(function_name, '\\w')",
        "SELECT oprname, concat_ws(';', nullif(oprleft, 0)::regtype, oprright::regtype) FROM pg_operator");
  }

  /** The form of an operator with its right operand. A number sign and a space begin a comment. */
  private static String beforeOperand(String sign) {
    return sign.equals("#") ? "#(%s)" : sign + " %s";
  }

  @Test
  void operatorsAgree() throws SQLException {
    Set<List<String>> operators = operators();
    WORD_OPERATORS.forEach(
        word ->
            operators.add(List.of(word, word.matches("AND|OR|IS.*") ? "any;any" : "text;text")));
    for (List<String> operator : operators) {
      String sign = operator.get(0).replace("%", "%%");
      List<String> parameters = parameters(operator);
      // The driver takes a question mark for a parameter.
      if (chosen.matcher(sign).matches()
          && !sign.contains("?")
          && !parameters.isEmpty()
          && parameters.size() <= 2) {
        checkForm(
            sign,
            parameters.size() == 1 ? beforeOperand(sign) : "%s " + beforeOperand(sign),
            parameters);
      }
    }
    for (String test : List.of("IS TRUE", "IS NOT FALSE", "IS UNKNOWN", "ISNULL", "NOTNULL")) {
      checkForm(test, "%s " + test, List.of("any"));
    }
    checkForm("[]", "(%s)[%s]", List.of("any[]", "integer"));
    for (String whole : List.of("any[]", "text")) {
      checkForm("[:]", "(%s)[%s : %s]", List.of(whole, "integer", "bigint"));
      checkForm("[:]", "(%s)[%s :]", List.of(whole, "integer"));
      checkForm("[:]", "(%s)[: %s]", List.of(whole, "integer"));
    }
    assertNoDifferenceAnywhere(35);
  }

  @Test
  void operatorsHaveTheirPrecedence() throws SQLException {
    errorsCount = false; // most chains mix types, and each product computes other parts of them
    Set<String> signs = new TreeSet<>(WORD_OPERATORS);
    operators().forEach(operator -> signs.add(operator.get(0)));
    List<List<String>> operands =
        List.of(
            List.of("7", "2", "3", "1"),
            List.of("true", "false"),
            List.of("'a'", "'ab'", "'true'"));
    List<String> steps =
        new ArrayList<>(
            List.of(
                "IN (%s, %s)",
                "NOT IN (%s)",
                "BETWEEN %s AND %s",
                "IS NULL",
                "IS NOT TRUE",
                "NOTNULL",
                ":: INTEGER"));
    for (String sign : signs) {
      if (!sign.contains("?")
          && operands.stream()
              .anyMatch(
                  kind ->
                      !coppice
                          .answer(
                              "SELECT "
                                  + kind.get(0)
                                  + " "
                                  + beforeOperand(sign.replace("%", "%%")).formatted(kind.get(1)))
                          .equals(ComparedDatabase.ERROR))) {
        steps.add(beforeOperand(sign.replace("%", "%%")));
      }
    }
    for (String first : steps) {
      for (String second : steps) {
        for (int i = 0; i < (isFull() ? 8 : random.nextInt(2)); i++) {
          String form = any(List.of("", "", "", "- ", "NOT ", "~ ")) + "%s " + first + " " + second;
          List<String> usual = any(operands);
          Object[] values =
              Stream.generate(() -> any(random.nextInt(4) == 0 ? any(operands) : usual))
                  .limit(5)
                  .toArray();
          check(first, "SELECT " + form.formatted(values));
        }
      }
    }
    assertNoDifference(30);
  }

  private Set<String> types() throws SQLException {
    return catalog(
            "SELECT upper(type_name) FROM duckdb_types()",
            "SELECT upper(unnest(ARRAY[typname::text, oid::regtype::text])) FROM pg_type WHERE typtype = 'b' AND typcategory <> 'A'")
        .stream()
        .map(row -> row.get(0))
        .filter(type -> chosen.matcher(type).matches())
        .filter(this::isType)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private boolean isType(String type) {
    return !coppice
        .answer("SELECT CAST(NULL AS " + type + ") IS NULL")
        .equals(ComparedDatabase.ERROR);
  }

  @Test
  void typesAndTheirCastsAgree() throws SQLException {
    for (String type : types()) {
      for (int i = 0; i < 2; i++) {
        checkForm(type, "CAST(%s AS " + type + ")", List.of("any"));
      }
      checkForm(type, "TRY_CAST(%s AS " + type + ")", List.of("any"));
      checkForm(type, "TRY_CAST(%s AS " + type + ")", List.of("text"));
    }
    for (List<String> cast :
        catalog(
            "SELECT 'any', unnest(['DECIMAL(4, 1)', 'DECIMAL(38, 10)', 'INTEGER[]', 'TEXT[]', 'TINYINT[]', 'DECIMAL(4, 1)[]', 'DATE[]'])",
            "SELECT castsource::regtype::text, casttarget::regtype::text FROM pg_cast")) {
      if (chosen.matcher(cast.get(1)).matches()) {
        checkForm(cast.get(1), "CAST(%s AS " + cast.get(1) + ")", cast.subList(0, 1));
        String type = cast.get(1).toUpperCase(Locale.ROOT);
        if (isType(type)) {
          checkForm(type, "TRY_CAST(%s AS " + type + ")", cast.subList(0, 1));
        }
        if (cast.get(0).equals("any")) {
          checkForm(cast.get(1), "CAST(%s AS " + cast.get(1) + ")", List.of("text"));
        }
      }
    }
    assertNoDifferenceAnywhere(40);
  }

  @Test
  void keywordsAreNamesOrMeanTheSame() throws SQLException {
    Set<String> words = new TreeSet<>(List.of("inf", "infinity", "nan"));
    catalog("SELECT keyword_name FROM duckdb_keywords()", "SELECT word FROM pg_get_keywords()")
        .forEach(row -> words.add(row.get(0)));
    // ClickHouse's keywords are the words of the grammar.
    Class<?> lexer = lexer();
    Stream.of(lexer.getFields())
        .filter(field -> field.getType() == int.class && field.getDeclaringClass() == lexer)
        .forEach(field -> words.add(field.getName().toLowerCase(Locale.ROOT)));
    List<String> forms =
        List.of(
            "SELECT # FROM (SELECT 3 AS \"#\") AS t",
            "SELECT count(*) FROM (SELECT 3 AS \"#\") AS t WHERE # > 5 OR 0 = #",
            "SELECT 10 - # + 1 FROM (SELECT 3 AS \"#\") AS t",
            "SELECT a FROM (VALUES (1, 2), (2, 1)) AS t (a, \"#\") ORDER BY #",
            "SELECT id # FROM many WHERE id = 2",
            "SELECT # id FROM many WHERE id = 2",
            "SELECT count(*) FROM many #",
            "SELECT count(*) FROM many # JOIN many AS b ON b.id < 2");
    for (String word : words) {
      if (chosen.matcher(word).matches() && !UNSTEADY.matcher(word).matches()) {
        for (String form : isFull() ? forms : List.of(forms.get(0), any(forms))) {
          check(word, form.replace("#", word));
        }
      }
    }
    assertNoDifference(400);
  }

  private static Class<?> lexer() {
    try {
      return Class.forName("io.coppice.language.parse.ClickHouseLexer");
    } catch (ClassNotFoundException e) {
      throw new AssertionError(e);
    }
  }
}
