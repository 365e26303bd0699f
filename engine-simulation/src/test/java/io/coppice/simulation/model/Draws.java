package io.coppice.simulation.model;

import io.coppice.coordination.sim.Fault;
import io.coppice.engine.Table;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.simulation.model.Schema.Field;
import io.coppice.simulation.model.Schema.Kind;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Fills the placeholders of templates with values that suit the tables as they are. */
final class Draws {
  /** The time at which every world begins. A column of times has the seconds since then. */
  private static final long START_SECONDS = 1_800_000_000;

  private static final List<String> VALUE_NAMES = List.of("a", "b", "c", "e", "m", "n");
  private static final List<String> TIME_NAMES = List.of("d", "g");

  /** Nothing fits a placeholder. */
  static final class NothingFits extends RuntimeException {
    NothingFits() {
      super(null, null, false, false);
    }
  }

  private final SplittableRandom random;
  private final ModelRun run;
  private int keyCount;

  /** The rows that the producer has numbered. */
  private final List<String> produced = new ArrayList<>();

  private final List<String> tokens = new ArrayList<>();
  private int lastSerial;
  private int lastName;
  private boolean killable;

  // The line that is being drawn
  private String machine = "a";
  private int session;
  private String table = "t";
  private Schema schema;
  private String column = "";
  private String previous = "";
  private boolean renaming;
  private boolean inBlocks;
  private boolean expired;
  private List<String> insertColumns = List.of();
  private String backup = "";
  private int sequence;

  /** The partition that the line must be about; empty for any. */
  private String onlyPartition = "";

  Draws(SplittableRandom random, ModelRun run, int keyCount) {
    this.random = random;
    this.run = run;
    this.keyCount = keyCount;
  }

  /** Begins a line. */
  void at(String machineName, int sessionBit, String tableName) {
    machine = machineName;
    session = sessionBit;
    table = tableName;
    onlyPartition = "";
    schema = state().tables.getOrDefault(table, state().tables.get("t")).schema;
  }

  /** Keeps the rows and the partitions of the line that has begun to one partition. */
  void within(String partition) {
    onlyPartition = partition;
  }

  /** Lets many rows have equal keys. */
  void useFewKeys() {
    keyCount = 6;
  }

  String table() {
    return table;
  }

  /** Lets the next command of an ALTER see the columns as the last one leaves them. */
  void after(Line line) {
    State copy = state().copy();
    try {
      Step step = new Step(line, 0, 0, false, Optional.empty(), List.of(), OptionalInt.empty());
      Change.apply(step, copy, copy, 0, true, 0, () -> false);
      schema = copy.table(table).schema;
    } catch (Impossible e) {
      throw new NothingFits();
    }
  }

  String fill(String template) {
    renaming = template.contains("RENAME COLUMN");
    inBlocks = template.contains("{blockRows}");
    if (template.contains("{keyedRows}")) {
      // Standard SQL needs a value for a column that has neither a default nor NULL.
      insertColumns =
          variable(field -> field.kind() == Kind.DEFAULT)
              .filter(field -> (field.formula().isEmpty() && !field.nullable()) || chance(0.6))
              .map(Field::name)
              .toList();
    }
    return Action.PLACEHOLDER
        .matcher(template)
        .replaceAll(name -> Matcher.quoteReplacement(draw(name.group(1))));
  }

  // Situations

  private State state() {
    return run.model.states().get(0);
  }

  private Stream<ModelTable> versions() {
    return run.model.states().stream()
        .map(state -> state.tables.get(table))
        .filter(one -> one != null);
  }

  boolean replicated() {
    return run.machines.kind.replicated();
  }

  /** Whether each replica has detached parts of its own. */
  boolean hasOwnCopies() {
    return run.machines.kind.storage() == Script.Storage.REPLICATED;
  }

  boolean inTransaction() {
    return run.transactions.containsKey(session);
  }

  boolean mayBegin() {
    return session != 0 && !inTransaction();
  }

  boolean stalled() {
    return run.machines.stalled();
  }

  boolean expires() {
    return schema.expires();
  }

  boolean cancels() {
    return schema.fold().cancels();
  }

  private boolean varies() {
    return state().tables.values().stream().anyMatch(one -> one.varies);
  }

  boolean hasUniqueKey() {
    return versions().anyMatch(one -> one.uniqueKey);
  }

  boolean hasTtl() {
    return schema.ttl().isPresent();
  }

  boolean hasKillableMutation() {
    return killable;
  }

  boolean hasRowsIn(String place) {
    return versions().flatMap(ModelTable::rows).anyMatch(row -> row.place().startsWith(place));
  }

  /** Whether the table that a line copies from may have no rows for it. */
  boolean lacksSource(Line copy) {
    ModelTable source = state().tables.get(copy.get("otherTable"));
    String partition = copy.calls().get(0).partition();
    return source != null
        && source.mayLack(
            row -> row.active() && Integer.toString(row.partition()).contains(partition));
  }

  boolean wantsBackup() {
    return state().backups.isEmpty() || chance(0.3);
  }

  boolean isRestoring() {
    return versions().anyMatch(one -> !one.restores.isEmpty());
  }

  boolean hasTiers() {
    return definition()
        .filter(create -> create.settings().containsKey("storage_policy"))
        .isPresent();
  }

  private Optional<CreateTable> definition() {
    return run.machines
        .find(machine)
        .filter(one -> one.up())
        .flatMap(one -> one.engine().findTable(TableName.of("default", table)))
        .map(Table::create);
  }

  // Placeholders

  private String draw(String placeholder) {
    boolean onlyTimes = schema != null && schema.expires() && chance(0.3);
    return switch (placeholder) {
      case "table", "sameTable" -> table;
      case "otherTable" -> other();
      case "otherPath" ->
          Optional.ofNullable(state().tables.get(other())).orElseThrow(NothingFits::new).path;
      case "spareTable" -> replicated() ? Reads.COPY : any("u", "u", Reads.COPY);
      case "detachedTable" ->
          any(
              run.machines.detachedTables.stream()
                  .filter(one -> one.get(0).equals(machine))
                  .map(one -> one.get(1))
                  .toList());
      case "partition" -> any(varies() ? List.of() : List.of(partition()));
      case "anyPartition" -> varies() || chance(0.3) ? "ALL" : partition();
      case "inPartition" -> !varies() && chance(0.2) ? " IN PARTITION " + partition() : "";
      case "rowNumber" ->
          any(versions()
                  .flatMap(ModelTable::rows)
                  .filter(Row::active)
                  .map(Row::serial)
                  .distinct()
                  .toList())
              .toString();
      case "volumeName" -> any("cold", "cold", "hot");

      case "columns" -> insertColumns();
      case "rows" -> rows(inBlocks ? 3 + random.nextInt(2) : 1 + random.nextInt(4));
      case "neededColumns" -> listedColumns();
      case "keyedRows" ->
          Stream.generate(this::key)
              .limit(1 + random.nextInt(4))
              .distinct()
              .map(key -> row(key, summand()))
              .collect(Collectors.joining(", "));
      case "tokenName" -> token();
      case "andToken" -> chance(0.65) ? ", insert_deduplication_token = '" + token() + "'" : "";
      case "sequenceNumber" -> sequence();
      case "producedRows" -> producedRows();

      case "column" -> column(field -> true);
      case "storedColumn" -> column(field -> field.kind() != Kind.ALIAS);
      case "aliasColumn" -> column(field -> field.kind() == Kind.ALIAS);
      case "computedColumn" ->
          column(field -> field.kind() != Kind.ALIAS && field.formula().isPresent());
      case "expiringColumn" -> column(field -> field.ttl().isPresent());
      case "valueColumn" -> column(field -> field.kind() != Kind.ALIAS && !isTime(field.name()));
      case "setColumn" ->
          schema.fold() == Fold.SUMMING && chance(0.3)
              ? summedColumn()
              : column(
                  field -> field.kind() == Kind.DEFAULT && (!onlyTimes || isTime(field.name())));
      case "newColumn" -> newColumn();
      case "itsKindName" -> schema.field(column).kind().name();
      case "kindName" -> any("DEFAULT", "DEFAULT", "MATERIALIZED", "MATERIALIZED", "ALIAS");
      case "typeName" -> any("Int32", "Int64");
      case "type" -> type();
      case "formula" -> formula();
      case "value" -> value();
      case "where" -> where(false);
      case "fewWhere" -> where(true);
      case "keyCondition" -> any("1", "k % 2 = 0", "k % 2 = 1", "k < " + keyCount / 2);
      case "time" -> time();
      case "rule" -> rule();

      case "newIndexName" -> unused(List.of("i1", "i2"), indexes());
      case "indexName" -> any(indexes());
      case "indexType" -> any("minmax", "set(0)", "bloom_filter");
      case "newProjectionName" -> unused(List.of("p1", "p2"), projections());
      case "projectionName" -> any(projections());
      case "projection" -> projection(column(field -> field.kind() != Kind.ALIAS));
      case "wideRowsNumber" -> any("0", "3", "1000");
      case "viewQuery" -> viewQuery();

      case "newFreezeName" -> "f" + ++lastName;
      case "freezeName" ->
          any(
              run.lines.stream()
                  .filter(line -> line.machine().equals(machine) && line.get("table").equals(table))
                  .map(line -> line.get("newFreezeName"))
                  .filter(run.machines.knownFreezes::contains)
                  .toList());
      case "newBackupName" -> "b" + ++lastName;
      case "base" ->
          state().backups.isEmpty() || chance(0.7)
              ? ""
              : " SETTINGS base_backup = Disk('b', '"
                  + any(state().backups.keySet()).split(" ")[0]
                  + "')";
      case "backedUpTable" -> {
        backup = any(state().backups.keySet());
        yield backup.split(" ")[1];
      }
      case "backupName" -> backup.split(" ")[0];
      case "wholeBackupName" ->
          any(
              state().backups.keySet().stream()
                  .map(key -> key.split(" ")[0])
                  .filter(
                      name ->
                          state().backups.keySet().containsAll(List.of(name + " t", name + " u")))
                  .toList());
      case "partitions" -> !varies() && chance(0.15) ? " PARTITIONS " + partition() : "";
      case "besideRows" ->
          chance(versions().allMatch(one -> one.mayLack(Row::active)) ? 0.5 : 0.8)
              ? " SETTINGS allow_non_empty_tables = 1"
              : "";

      case "millisNumber" -> any("1", "10", "300", "5000");
      case "secondsNumber" -> any("40", "150");
      case "requestNumber" -> Integer.toString(1 + random.nextInt(any(2, 4, 8)));
      case "laterRequestNumber" -> Integer.toString(1 + random.nextInt(any(2, 4, 10, 16)));
      case "timeColumn" -> column(field -> isTime(field.name()) && field.kind() == Kind.DEFAULT);
      case "blockRows" ->
          any("1", "1", "2").replaceFirst("(.)", "$1, min_insert_block_size_rows = $1");
      case "andDeduplication" -> chance(0.6) ? ", async_insert_deduplicate = 1" : "";
      case "idScheme" -> any("new_unified_hash", "compatible_double_hashes");
      case "middleOperationNumber" -> Integer.toString(10 + random.nextInt(110));
      case "operationNumber" -> Integer.toString(random.nextInt(any(12, 50, 120, 300)));
      case "faultName" -> any(Fault.values()).name();
      case "stoppedWork" -> any(run.machines.stopped.stream().sorted().toList());
      default -> throw new IllegalArgumentException("Draws has no case for {" + placeholder + "}");
    };
  }

  private String other() {
    return table.equals("t") ? "u" : "t";
  }

  private String partition() {
    return !onlyPartition.isEmpty() ? onlyPartition : chance(0.65) ? "0" : "1";
  }

  // Rows

  private String insertColumns() {
    insertColumns =
        variable(field -> field.kind() == Kind.DEFAULT)
            .filter(field -> chance(isTime(field.name()) ? 0.95 : 0.75))
            .map(Field::name)
            .toList();
    return listedColumns();
  }

  private String listedColumns() {
    return Stream.concat(Stream.of("k", "v", "s"), insertColumns.stream())
        .collect(Collectors.joining(", "));
  }

  /** A new row with the columns of an earlier insert. */
  String rowLike(Line insert, int partition) {
    useColumnsOf(insert);
    return row(key() / Row.PARTITIONS * Row.PARTITIONS + partition, summand());
  }

  /** A new row with the key of a row of an earlier insert, which it cancels if it can. */
  String rowAgainst(Line insert, Map<String, Long> row) {
    useColumnsOf(insert);
    return row(row.get("k").intValue(), cancels() ? -row.get("s").intValue() : summand());
  }

  private void useColumnsOf(Line insert) {
    insertColumns = Inserts.columns(insert.calls().get(0)).stream().skip(3).toList();
    if (!schema.fields().keySet().containsAll(insertColumns)) {
      throw new NothingFits();
    }
  }

  /** Some rows of an insert cancel each other, or form a group that a TTL rolls up. */
  private String rows(int count) {
    List<String> rows = new ArrayList<>();
    int only =
        !onlyPartition.isEmpty() || chance(inBlocks ? 0.7 : 0.45)
            ? Integer.parseInt(partition())
            : -1;
    while (rows.size() < count) {
      int key = only < 0 ? key() : key() / Row.PARTITIONS * Row.PARTITIONS + only;
      int summand = summand();
      if (schema.fold() == Fold.NONE
          && schema.ttl().filter(Schema.Ttl::rollsUp).isPresent()
          && rows.isEmpty()
          && chance(0.4)) {
        expired = true;
        rows.add(row(key, summand()));
        rows.add(row(key, summand()));
        expired = false;
      }
      rows.add(row(key, summand));
      if (schema.fold() != Fold.NONE && chance(0.2)) {
        rows.add(row(key, schema.fold() == Fold.REPLACING ? 1 : -summand));
      }
    }
    return String.join(", ", rows);
  }

  private int key() {
    return random.nextInt(keyCount);
  }

  private int summand() {
    return switch (schema.fold()) {
      case NONE -> 2 + random.nextInt(3);
      case REPLACING -> 1;
      case SUMMING -> any(1, 1, -1, 2);
      case COLLAPSING -> any(1, 1, -1);
    };
  }

  private String row(int key, int summand) {
    StringBuilder row = new StringBuilder("(" + key + ", " + ++lastSerial + ", " + summand);
    insertColumns.forEach(name -> row.append(", ").append(constant(schema.field(name))));
    return row + ")";
  }

  private String constant(Field field) {
    if (isTime(field.name())) {
      long now = run.machines.nowSeconds() - START_SECONDS;
      return Long.toString(
          chance(0.03)
              ? -START_SECONDS
              : now + (expired ? -500 : any(-500, -30, 30, 100, 9000, 9000)));
    }
    if (field.nullable() && chance(0.2)) {
      return "NULL";
    }
    return Integer.toString(
        chance(0.04) && !field.type().contains("16") ? 70_000 : random.nextInt(8));
  }

  private String token() {
    tokens.add("x" + tokens.size());
    return tokens.get(tokens.size() - 1);
  }

  private String sequence() {
    long position =
        versions()
            .mapToLong(one -> one.positions.getOrDefault(InsertActions.PRODUCER, -1L))
            .min()
            .orElse(-1);
    int next = position < 0 ? produced.size() : (int) Math.min(position, produced.size());
    sequence = Math.max(0, next - any(0, 0, 0, 1, 2, 3));
    return Integer.toString(sequence);
  }

  private String producedRows() {
    int end = sequence + 1 + random.nextInt(3);
    insertColumns = List.of();
    while (produced.size() < end) {
      produced.add(row(key(), summand()));
    }
    return String.join(", ", produced.subList(sequence, end));
  }

  // Columns

  private static boolean isTime(String name) {
    return TIME_NAMES.contains(name);
  }

  private static boolean mayBeNull(String name) {
    return name.equals("m") || name.equals("n");
  }

  private Stream<Field> variable(Predicate<Field> which) {
    return schema.fields().values().stream()
        .filter(field -> !field.name().matches("[kvs]"))
        .filter(which);
  }

  /** Lines about the same column are more likely to get in each other's way. */
  private String pick(Predicate<Field> which) {
    List<String> names = variable(which).map(Field::name).toList();
    return names.contains(column) && chance(0.5) ? column : any(names);
  }

  private String summedColumn() {
    column = "s";
    return column;
  }

  private String column(Predicate<Field> which) {
    previous = column;
    column = pick(which);
    return column;
  }

  /** A renamed column keeps its kind of name. A name often returns. */
  private String newColumn() {
    List<String> names =
        Stream.concat(VALUE_NAMES.stream(), TIME_NAMES.stream())
            .filter(name -> !schema.fields().containsKey(name))
            .filter(
                name ->
                    renaming
                        ? isTime(name) == isTime(column) && mayBeNull(name) == mayBeNull(column)
                        : !isTime(name) || chance(0.3))
            .toList();
    String name =
        names.contains(previous) && chance(0.6)
            ? previous
            : names.contains(column) && chance(0.6) ? column : any(names);
    previous = column;
    column = name;
    return name;
  }

  private String type() {
    if (isTime(column)) {
      return any("Int32", "Int64");
    }
    String type = any("Int16", "Int32", "Int64");
    return mayBeNull(column) && chance(0.7) ? "Nullable(" + type + ")" : type;
  }

  private static String operand(String name) {
    return mayBeNull(name) ? "ifNull(" + name + ", 0)" : name;
  }

  /** A column of the same kind as the present one, preferably the one before it. */
  private Optional<String> input(Predicate<Field> which) {
    List<String> names =
        variable(which).map(Field::name).filter(name -> isTime(name) == isTime(column)).toList();
    return names.isEmpty()
        ? Optional.empty()
        : Optional.of(names.contains(previous) && chance(0.6) ? previous : any(names));
  }

  private String formula() {
    Optional<String> input =
        input(field -> !field.name().equals(column) && !schema.reads(field.name(), column));
    String constant = Integer.toString(1 + random.nextInt(7));
    return chance(0.25) ? constant : operand(input.orElse("v")) + " + " + constant;
  }

  private String value() {
    if (column.equals("s")) {
      return any("0", "1", "3");
    }
    return chance(0.5)
        ? constant(schema.field(column))
        : operand(input(field -> true).orElse("v"))
            + " + "
            + (isTime(column) ? any(-1000, 1000) : 1 + random.nextInt(7));
  }

  private String where(boolean few) {
    String where =
        chance(0.12) && state().tables.containsKey("u")
            ? subquery(chance(0.6) ? table : other())
            : condition(few);
    if (session == 0 && chance(0.06)) {
      killable = true;
      return where + RowActions.KILLABLE;
    }
    return where;
  }

  private String subquery(String source) {
    Schema own = schema;
    schema = state().tables.getOrDefault(source, state().tables.get("t")).schema;
    String condition = condition(false);
    schema = own;
    return "k IN (SELECT k FROM " + source + " WHERE " + condition + ")";
  }

  private String condition(boolean few) {
    List<String> names = variable(field -> !isTime(field.name())).map(Field::name).toList();
    if (names.isEmpty() || chance(0.55)) {
      return chance(few ? 0.12 : 0.3)
          ? "1"
          : any(
              "k = " + key(),
              "k % 2 = " + partition(),
              "v % 2 = " + partition(),
              "v < " + (1 + random.nextInt(lastSerial + 1)));
    }
    String name = names.contains(previous) && chance(0.5) ? previous : any(names);
    return name
        + any(" = " + random.nextInt(8), " < " + random.nextInt(9), " % 2 = " + partition());
  }

  private String time() {
    String name = any(variable(field -> isTime(field.name())).map(Field::name).toList());
    return "toDateTime(" + name + " + " + (START_SECONDS + any(0, 0, 60, 600, 20_000)) + ")";
  }

  private String rule() {
    String time = time();
    if (chance(0.2)) {
      return time + " WHERE " + condition(false).replaceFirst("^1$", "s < 3");
    }
    return schema.fold() != Fold.COLLAPSING && chance(0.2)
        ? time + " GROUP BY k SET s = sum(s)"
        : time;
  }

  // Indexes, projections and the view

  private List<String> indexes() {
    return definition().stream()
        .flatMap(create -> create.indexes().stream())
        .map(CreateTable.Index::name)
        .toList();
  }

  private List<String> projections() {
    return definition().stream()
        .flatMap(create -> create.projections().stream())
        .map(CreateTable.Projection::name)
        .toList();
  }

  private String unused(List<String> names, List<String> used) {
    return names.stream()
        .filter(name -> !used.contains(name))
        .findFirst()
        .orElseThrow(NothingFits::new);
  }

  String projection(String name) {
    return any("SELECT v, %s ORDER BY %1$s", "SELECT %s, sum(v) GROUP BY %1$s").formatted(name);
  }

  /** All give the same rows. A view with LIMIT needs whole blocks. */
  private String viewQuery() {
    return any("SELECT k, v, s FROM t", "SELECT k, v, s FROM t", "SELECT k, v, s FROM t LIMIT 100");
  }

  // Chance

  boolean chance(double probability) {
    return random.nextDouble() < probability;
  }

  <T> T any(Collection<T> choices) {
    if (choices.isEmpty()) {
      throw new NothingFits();
    }
    return List.copyOf(choices).get(random.nextInt(choices.size()));
  }

  @SafeVarargs
  final <T> T any(T... choices) {
    return choices[random.nextInt(choices.length)];
  }
}
