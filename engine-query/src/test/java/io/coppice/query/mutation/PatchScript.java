package io.coppice.query.mutation;

import static io.coppice.query.mutation.TwinTables.LATER;

import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDependencies;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Random steps for {@link TwinTables}. The numbers of the table are called {@code c1}, {@code c2}
 * and so on, and the arrays belong to the Nested columns {@code n} and {@code m}.
 */
final class PatchScript {
  private static final List<String> ENGINES =
      List.of(
          "MergeTree",
          "MergeTree",
          "MergeTree",
          "MergeTree",
          "ReplacingMergeTree(id)",
          "SummingMergeTree(c1)",
          "CoalescingMergeTree(c2)",
          "CollapsingMergeTree(sign)");

  private final SplittableRandom random;
  private final TwinTables tables;
  private final Path directory;
  private final String engine;
  private final List<Step> steps = new ArrayList<>();
  private String lastColumn = "";
  private int names = 10;
  private int rowCount;

  /** Whether a stored column has become an ALIAS. */
  private boolean hasFormerValues;

  PatchScript(long seed, TwinTables tables, Path directory) {
    this.random = new SplittableRandom(seed).split();
    this.tables = tables;
    this.directory = directory;
    this.engine = any(ENGINES);
  }

  void begin() throws IOException {
    tables.create(
        "CREATE TABLE t (id Int32, p Int32, k Int32, sign Int8, c1 Int64, c2 Nullable(Int64), c3 Int64 DEFAULT 7, c4 Int64 MATERIALIZED %s + 1, c5 Int64 ALIAS %s + 2, n Nested(a1 Int64, a2 Int64)%s) ENGINE = %s PARTITION BY p ORDER BY k SETTINGS index_granularity = %s, min_bytes_for_wide_part = 0, min_rows_for_wide_part = %s, lightweight_mutation_projection_mode = 'rebuild', deduplicate_merge_projection_mode = 'rebuild'%s"
            .formatted(
                numberOf("c3"),
                numberOf("c1"),
                any("", ", INDEX i1 c1 TYPE minmax", ", INDEX i1 c4 TYPE set(0)"),
                engine,
                any(1, 2, 100),
                any(0, 0, 4, 1000),
                any(
                    "",
                    ", vertical_merge_algorithm_min_rows_to_activate = 1, vertical_merge_algorithm_min_columns_to_activate = 1")));
    tables.run(insert(), insert());
    chooseSteps();
  }

  private interface Step {
    void run() throws IOException;
  }

  /** A script has only some kinds of steps, so that patches and mutations can pile up. */
  private void chooseSteps() {
    steps.addAll(Collections.nCopies(4, () -> tables.run(lightweight())));
    for (Step step : List.<Step>of(this::mutate, this::addColumn)) {
      steps.addAll(Collections.nCopies(any(0, 2, 3), step));
    }
    for (Step step :
        List.<Step>of(
            () -> tables.run(insert()),
            this::dropColumn,
            this::renameColumn,
            this::modifyType,
            this::modifyDefault,
            this::clearColumn,
            this::materializeColumn,
            this::alterAids,
            this::expire,
            () -> alter("APPLY " + any("PATCHES", "PATCHES", "DELETED MASK") + inPartition()))) {
      steps.addAll(Collections.nCopies(any(0, 0, 1, 2), step));
    }
    for (Step step :
        List.<Step>of(
            this::optimize,
            this::background,
            this::alterPartition,
            this::transaction,
            this::restart,
            this::updateDuringMerge,
            this::copy)) {
      steps.addAll(Collections.nCopies(any(0, 0, 1), step));
    }
  }

  void step() throws IOException {
    any(steps).run();
    check();
  }

  /** Writes all patches into the parts. */
  void end() throws IOException {
    if (random.nextBoolean()) {
      tables.run("ALTER TABLE t APPLY PATCHES");
      check();
    }
    tables.finishMutations();
    tables.run("OPTIMIZE TABLE t FINAL");
    tables.restart(true);
    check();
  }

  private void check() throws IOException {
    tables.compareRows();
    if (!tables.isCurrent() || random.nextBoolean()) {
      return;
    }
    if (folds()) {
      tables.compare("SELECT * FROM t FINAL");
    }
    String column = quoted(any(columns(one -> true)));
    tables.compare(
        any(
                "SELECT count() FROM t",
                "SELECT %1$s FROM t",
                "SELECT %1$s, count() FROM t GROUP BY %1$s",
                "SELECT p, min(k), max(k), count() FROM t GROUP BY p",
                "SELECT id, %s.size0 FROM t".formatted(anyOr(columns(this::isArray), "[1]")))
            .replace("[1].size0", "1")
            .formatted(column));
    for (ColumnDefinition number : columns(one -> isNumber(one) && isAided(one))) {
      tables.compare(
          "SELECT id, %s FROM t WHERE %1$s %s '%s'"
              .formatted(number.name(), any("=", ">", "<"), random.nextInt(12)));
    }
  }

  // Rows

  private String insert() {
    List<ColumnDefinition> given =
        columns(one -> isAssignable(one) && (isArray(one) || random.nextInt(4) > 0));
    StringBuilder values = new StringBuilder();
    for (ColumnDefinition column : given) {
      values.append(
          isArray(column)
              ? ", range(number % 2, number % 4 + 1)"
              : ", (number * %s) %% 12".formatted(1 + random.nextInt(7)));
    }
    int count = 1 + random.nextInt(6);
    rowCount += count;
    return "INSERT INTO t (id, p, k, sign%s) SELECT number, number %% %s, (number * 7) %% 5, if(number %% 3 = 2, -1, 1)%s FROM numbers(%s, %s)"
        .formatted(
            given.stream().map(one -> ", " + quoted(one)).collect(Collectors.joining()),
            any(1, 2, 2),
            values,
            rowCount - count,
            count);
  }

  /** A number that is computed from a column of any type, and cannot overflow. */
  private String valueOf(ColumnDefinition column) {
    return isArray(column)
        ? "toInt64(%s(%s))".formatted(any("length", "arraySum"), quoted(column))
        : numberOf(column.name());
  }

  private static String numberOf(String column) {
    return "ifNull(toInt64OrZero(toString(%s)), 0)".formatted(column);
  }

  private String value() {
    return switch (random.nextInt(4)) {
      case 0 -> "" + any(0, 3, 9, 1000);
      case 1 -> "id + " + random.nextInt(5);
      default -> valueOf(pick(columns(one -> true))) + " + " + random.nextInt(4);
    };
  }

  private String where(boolean few) {
    String condition =
        switch (random.nextInt(4)) {
          case 0 -> "id = " + random.nextInt(rowCount);
          case 1 -> few ? "k = " + random.nextInt(5) : "1";
          case 2 -> "id %% %s = 1".formatted(few ? 5 : 2);
          default -> "%s %% %s = 1".formatted(valueOf(any(columns(one -> true))), few ? 5 : 2);
        };
    return inPartition() + " WHERE " + condition;
  }

  private record Assignments(Set<String> columns, String text) {}

  private Optional<Assignments> assignments() {
    List<ColumnDefinition> free = columns(one -> isAssignable(one) && mayChange(one));
    if (free.isEmpty()) {
      return Optional.empty();
    }
    ColumnDefinition first = pick(free);
    List<ColumnDefinition> chosen = List.of(first);
    List<String> texts = new ArrayList<>();
    if (isArray(first) && free.containsAll(nestedOf(first)) && random.nextInt(3) > 0) {
      chosen = nestedOf(first);
      String length = "(%s) %% 4".formatted(value());
      for (ColumnDefinition array : chosen) {
        texts.add(
            "%s = arrayMap(e -> e + %s, range(toUInt8(%s)))"
                .formatted(quoted(array), random.nextInt(9), length));
      }
    } else if (isArray(first)) {
      texts.add(
          "%s = arrayMap(e -> e + 1, %s)".formatted(quoted(first), quoted(any(nestedOf(first)))));
    } else {
      chosen =
          free.stream().filter(one -> one.equals(first) || (isNumber(one) && rarely())).toList();
      for (ColumnDefinition column : chosen) {
        texts.add(
            column.name() + " = " + (column.type().nullable() && rarely() ? "NULL" : value()));
      }
    }
    return Optional.of(new Assignments(names(chosen), String.join(", ", texts)));
  }

  private String lightweight() {
    return assignments()
        .filter(any -> random.nextInt(6) > 0)
        .map(set -> "UPDATE t SET " + set.text() + where(false))
        .orElseGet(() -> "DELETE FROM t" + where(true));
  }

  private void mutate() throws IOException {
    Optional<Assignments> set = assignments();
    if (set.isPresent() && random.nextInt(3) > 0) {
      alter("UPDATE " + set.get().text() + where(false));
      tables.lag(set.get().columns());
      lagNested(set.get().columns());
      return;
    }
    if (random.nextBoolean()) {
      alter("DELETE" + where(true));
    } else {
      tables.run(
          "SET lightweight_delete_mode = 'alter_update'",
          "DELETE FROM t" + where(true) + any("", LATER));
    }
    tables.lagDeletes();
  }

  /** An array that is not stored has the lengths of the others. */
  private void lagNested(Set<String> changed) {
    columns(one -> isArray(one) && changed.contains(one.name()))
        .forEach(one -> tables.lag(names(nestedOf(one))));
  }

  private void transaction() throws IOException {
    tables.finishMutations();
    tables.run(
        "BEGIN",
        lightweight(),
        rarely() ? insert() : lightweight(),
        rarely() ? "ROLLBACK" : "COMMIT");
  }

  // Columns

  private boolean alter(String commands) throws IOException {
    return tables.alter("ALTER TABLE t " + commands + any("", LATER, LATER));
  }

  private void addColumn() throws IOException {
    if (random.nextInt(3) > 0) {
      String defaults = defaults();
      finishBeforeDefault(defaults);
      alter("ADD COLUMN " + freeName("c") + " " + any("Int64", "Nullable(Int64)") + defaults);
      return;
    }
    String nested = any("n.", "n.", "m.");
    String name = freeName(nested + "a");
    List<ColumnDefinition> others = columns(one -> one.name().startsWith(nested));
    String defaults =
        others.isEmpty() || !rarely()
            ? ""
            : " DEFAULT arrayMap(e -> e + 5, %s)".formatted(quoted(any(others)));
    finishBeforeDefault(defaults);
    alter("ADD COLUMN `%s` Array(Int64)%s".formatted(name, defaults));
    if (others.stream().anyMatch(one -> tables.lags(one.name()))) {
      tables.lag(Set.of(name));
    }
  }

  /** As in ClickHouse, a pending mutation may store a new DEFAULT from the values before it. */
  private void finishBeforeDefault(String defaults) throws IOException {
    if (defaults.contains("DEFAULT") && !tables.isCurrent()) {
      tables.finishMutations();
    }
  }

  private String defaults() {
    return random.nextInt(3) == 0 ? "" : any(" DEFAULT ", " MATERIALIZED ", " ALIAS ") + value();
  }

  /** Often a name that an earlier column has had. */
  private String freeName(String prefix) {
    String name = prefix + (1 + random.nextInt(8));
    lastColumn = tables.definition().column(name).isEmpty() ? name : prefix + names++;
    return lastColumn;
  }

  private void dropColumn() throws IOException {
    ColumnDefinition column = pick(columns(one -> true));
    if (columns(this::isNumber).size() > 2 && !givesLengths(column)) {
      alter("DROP COLUMN " + quoted(column));
    }
  }

  private void renameColumn() throws IOException {
    ColumnDefinition column = pick(columns(one -> true));
    String name = freeName(column.name().replaceAll("\\d", ""));
    boolean lags = tables.lags(column.name());
    if (alter("RENAME COLUMN %s TO `%s`".formatted(quoted(column), name)) && lags) {
      tables.lag(Set.of(name));
    }
  }

  private void modifyType() throws IOException {
    ColumnDefinition column = pick(columns(this::isNumber));
    // Nothing checks the values of an ALIAS, so it is not narrowed.
    String type =
        any("Int64", "Int32", column.stored() ? "Int8" : "Int64", "Nullable(Int64)", "String");
    // An unstored 0 becomes the default of the new type, and the engines store at different times.
    if (column.stored() && column.expression().isEmpty() && tables.isUnstored(column.name())) {
      type = column.type().text().replaceAll("Int\\d+", any("Int64", "Int32"));
    }
    if (type.equals("String") && engine.contains(column.name() + ")")) {
      return;
    }
    String modify = "MODIFY COLUMN " + column.name() + " " + type;
    if (column.type().nullable() && !type.startsWith("Nullable")) {
      return;
    }
    tables.narrow("ALTER TABLE t " + modify + any("", LATER, LATER));
    if (type.equals("Int8")
        && tables.definition().column(column.name()).orElseThrow().type().text().equals(type)) {
      // Later values would not fit.
      alter("MODIFY COLUMN " + column.name() + " Int64");
    }
  }

  private void modifyDefault() throws IOException {
    ColumnDefinition column = pick(columns(this::isNumber));
    String defaults = defaults();
    // Only the rows that do not store a column take its new default.
    boolean keepsValues = column.stored() && !defaults.contains("ALIAS");
    if (engine.contains(column.name() + ")")
        || !mayChange(column)
        || (keepsValues && tables.isUnstored(column.name()))) {
      return;
    }
    // As in ClickHouse, the values of a former stored column return unless its part was rewritten.
    if (!column.stored() && hasFormerValues && !defaults.contains("ALIAS")) {
      return;
    }
    hasFormerValues |= column.stored() && !keepsValues;
    finishBeforeDefault(defaults);
    Set<String> dependents = names(dependencies().materializedFrom(Set.of(column.name())));
    boolean lags = tables.lags(column.name());
    String change =
        defaults.isEmpty() && column.expression().isPresent()
            ? " REMOVE " + column.defaultKind()
            : " " + column.type().text() + defaults;
    if (!alter("MODIFY COLUMN " + column.name() + change)) {
      return;
    }
    if (lags) {
      tables.lag(Set.of(column.name()));
    }
    tables.lag(dependents);
    // A mutation renews a MATERIALIZED column in whole parts, and a patch only in its rows.
    if (defaults.contains("MATERIALIZED")) {
      alter("MATERIALIZE COLUMN " + column.name());
      tables.lag(Set.of(column.name()));
    }
  }

  private void clearColumn() throws IOException {
    ColumnDefinition column = pick(columns(ColumnDefinition::stored));
    if (mayChange(column) && !givesLengths(column)) {
      alter("CLEAR COLUMN " + quoted(column) + inPartition());
      tables.lag(names(dependencies().materializedFrom(Set.of(column.name()))));
    }
  }

  private void materializeColumn() throws IOException {
    List<ColumnDefinition> computed =
        columns(one -> one.stored() && one.expression().isPresent() && mayChange(one));
    if (!computed.isEmpty()) {
      ColumnDefinition column = pick(computed);
      alter("MATERIALIZE COLUMN " + quoted(column) + inPartition());
      tables.lag(Set.of(column.name()));
    }
  }

  private void alterAids() throws IOException {
    String column = pick(columns(this::isNumber)).name();
    String kind = any("INDEX", "PROJECTION");
    String name = kind + (kind.equals("INDEX") ? " i" : " p") + any(1, 2);
    String definition =
        kind.equals("INDEX")
            ? column + " TYPE " + any("minmax", "set(0)", "bloom_filter")
            : any("(SELECT id, %1$s ORDER BY %1$s)", "(SELECT %1$s, count() GROUP BY %1$s)")
                .formatted(column);
    if (alter("ADD " + name + " " + definition)) {
      if (!rarely()) {
        alter("MATERIALIZE " + name);
      }
    } else {
      alter(any("DROP ", "CLEAR ", "MATERIALIZE ") + name);
    }
  }

  /** The rule is removed again, because the engines would carry it out at different times. */
  private void expire() throws IOException {
    String time =
        "toDateTime(if(%s %% 5 = 1, 1, 4000000000))".formatted(valueOf(pick(columns(one -> true))));
    if (tables.alter("ALTER TABLE t MODIFY TTL " + time)) {
      tables.run("ALTER TABLE t REMOVE TTL");
    }
  }

  // Parts

  private boolean folds() {
    return !engine.equals("MergeTree");
  }

  /** A merge that overtakes a pending mutation folds the rows from before it. */
  private void finishBeforeFolding() throws IOException {
    if (folds()) {
      tables.finishMutations();
    }
  }

  private void optimize() throws IOException {
    if (folds() || random.nextBoolean()) {
      finishBeforeFolding();
      tables.run("OPTIMIZE TABLE t" + any("", " PARTITION 0") + " FINAL");
    } else {
      tables.run("OPTIMIZE TABLE t");
    }
  }

  /** The engines would choose different parts to fold, so no rows are left to be folded. */
  private void foldAll() throws IOException {
    if (folds()) {
      tables.finishMutations();
      tables.run("OPTIMIZE TABLE t FINAL");
    }
  }

  private void background() throws IOException {
    foldAll();
    if (rarely()) {
      tables.interruptBackgroundWork(random.nextInt(150));
    } else {
      tables.runBackgroundWork(Duration.ofHours(any(0, 1)));
    }
  }

  private void updateDuringMerge() throws IOException {
    tables.during("OPTIMIZE TABLE t PARTITION %s FINAL".formatted(any(0, 1)), lightweight());
  }

  private void restart() throws IOException {
    if (random.nextBoolean()) {
      tables.restart(random.nextBoolean());
    } else {
      tables.interrupt(lightweight(), random.nextInt(120));
    }
  }

  private void alterPartition() throws IOException {
    String partition = " PARTITION " + any(0, 1);
    switch (random.nextInt(6)) {
      case 0 -> tables.run("ALTER TABLE t DROP" + partition);
      case 1 -> tables.run("ALTER TABLE t DETACH" + partition, "ALTER TABLE t ATTACH" + partition);
      case 2 ->
          tables.run(
              "CREATE TABLE u AS t",
              "ALTER TABLE t MOVE" + partition + " TO TABLE u",
              "ALTER TABLE t ATTACH" + partition + " FROM u",
              "DROP TABLE u");
      case 3 ->
          tables.run(
              "CREATE TABLE u CLONE AS t",
              lightweight(),
              "ALTER TABLE t "
                  + any("REPLACE PARTITION 0", "ATTACH" + partition)
                  + " FROM u SETTINGS allow_replace_partition_from_empty_source = 1",
              "DROP TABLE u");
      case 4 -> tables.run("DETACH TABLE t", "ATTACH TABLE t");
      default -> tables.run("RENAME TABLE t TO u", "RENAME TABLE u TO t");
    }
  }

  private void copy() throws IOException {
    if (random.nextBoolean()) {
      tables.compareFiles(directory);
      return;
    }
    String backup = " Disk('backups', 'b%s')".formatted(names++);
    tables.backUp("BACKUP TABLE t TO" + backup);
    if (rarely()) {
      tables.run(
          lightweight(), "RESTORE TABLE t FROM" + backup + " SETTINGS allow_non_empty_tables = 1");
    } else {
      tables.run("DROP TABLE t SYNC", "RESTORE TABLE t FROM" + backup);
    }
  }

  // The definition

  private TableDependencies dependencies() {
    return TableDependencies.of(tables.definition());
  }

  /** Those that the script may alter. */
  private List<ColumnDefinition> columns(Predicate<ColumnDefinition> wanted) {
    return tables.definition().columns().stream()
        .filter(one -> isNumber(one) || isArray(one))
        .filter(wanted)
        .toList();
  }

  private boolean isNumber(ColumnDefinition column) {
    return column.name().startsWith("c");
  }

  private boolean isArray(ColumnDefinition column) {
    return column.type().isArray();
  }

  private static boolean isAssignable(ColumnDefinition column) {
    return column.stored() && column.defaultKind() != DefaultKind.MATERIALIZED;
  }

  private boolean isAided(ColumnDefinition column) {
    return tables.definition().indexes().stream()
            .anyMatch(one -> dependencies().named(one.expression()).contains(column.name()))
        || column.name().equals(lastColumn);
  }

  private Set<String> inputs(ColumnDefinition column) {
    return column
        .expression()
        .map(value -> dependencies().closure(dependencies().named(value), any -> true))
        .orElse(Set.of());
  }

  private List<ColumnDefinition> nestedOf(ColumnDefinition array) {
    return columns(one -> isArray(one) && one.name().charAt(0) == array.name().charAt(0));
  }

  /**
   * A DEFAULT follows the columns that it reads until a part stores it. Patches and mutations store
   * it at different times.
   */
  private boolean mayChange(ColumnDefinition column) {
    return columns(
            one ->
                one.defaultKind() == DefaultKind.DEFAULT
                    && inputs(one).contains(column.name())
                    && tables.isUnstored(one.name()))
        .isEmpty();
  }

  /** An unstored array is empty once its part has no other array of the Nested. */
  private boolean givesLengths(ColumnDefinition column) {
    return isArray(column)
        && nestedOf(column).stream()
            .filter(one -> !one.equals(column))
            .allMatch(one -> tables.isUnstored(one.name()));
  }

  private static Set<String> names(List<ColumnDefinition> columns) {
    return columns.stream().map(ColumnDefinition::name).collect(Collectors.toSet());
  }

  private static String quoted(ColumnDefinition column) {
    return "`" + column.name() + "`";
  }

  // Draws

  private String inPartition() {
    return rarely() ? " IN PARTITION " + any(0, 1) : "";
  }

  private boolean rarely() {
    return random.nextInt(4) == 0;
  }

  /** Steps about the same column are more likely to get in each other's way. */
  private ColumnDefinition pick(List<ColumnDefinition> columns) {
    ColumnDefinition column =
        columns.stream()
            .filter(one -> one.name().equals(lastColumn) && random.nextBoolean())
            .findFirst()
            .orElseGet(() -> any(columns));
    lastColumn = column.name();
    return column;
  }

  private String anyOr(List<ColumnDefinition> columns, String otherwise) {
    return columns.isEmpty() ? otherwise : quoted(any(columns));
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private String any(String... choices) {
    return any(List.of(choices));
  }

  private int any(int... choices) {
    return choices[random.nextInt(choices.length)];
  }
}
