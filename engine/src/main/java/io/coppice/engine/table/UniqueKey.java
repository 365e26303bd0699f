package io.coppice.engine.table;

import io.coppice.base.check.Check;
import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.name.PartName;
import io.coppice.parts.row.RowCursor;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.set.Part;
import io.coppice.parts.table.ColumnDefinition;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The check of a primary key that is unique. A MergeTree table has one if it has the constraint
 * {@link #MARK}, which asks nothing of ClickHouse. Each commit of new parts looks for their keys
 * through the primary index, while it has the table alone. Stateless.
 */
public final class UniqueKey {
  public static final String ENGINE = "MergeTree";
  public static final CreateTable.Constraint MARK =
      new CreateTable.Constraint("coppice_unique_primary_key", true, Literal.IntegerLiteral.of(1));

  /** The words that tell its error from that of a CHECK, which has the same code. */
  public static final String DUPLICATE = "would have two rows with the primary key";

  /** The keys that one scan looks for. */
  private static final int KEYS_AT_ONCE = 8192;

  /** Integers are sought as a range if that has at most so many values for each. */
  private static final int DENSITY = 4;

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSSSSSSSS", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private UniqueKey() {}

  /** Whether a table's primary key is unique. */
  public static boolean holds(CreateTable table) {
    return !table.constraints().isEmpty()
        && table.constraints().stream().anyMatch(UniqueKey::isMark)
        && table.engineName().equals(ENGINE);
  }

  /** Whether a constraint is {@link #MARK}. */
  public static boolean isMark(CreateTable.Constraint constraint) {
    return constraint.name().equals(MARK.name());
  }

  /** Whether a column of a unique key can have a type. */
  public static boolean takes(DataType column) {
    DataType type = column.bare();
    return !column.nullable()
        && (type.isIntegerOrBool()
            || type.isDecimal()
            || type.isStringOrFixedString()
            || type.isDateOrInstant()
            || type.isEnum()
            || type == PlainType.UUID);
  }

  /** Refuses an UPDATE that may bring deleted rows back, because others may have their keys. */
  public static void checkUpdate(TableState table, Alter.Update update) {
    for (CreateTable.Assignment set : update.assignments()) {
      if (set.column().equals(VirtualColumns.ROW_EXISTS)
          && !set.expression().equals(Literal.IntegerLiteral.of(0))
          && holds(table.create())) {
        throw EngineException.of(
            ErrorCode.CANNOT_UPDATE_COLUMN,
            "%s can only be set to 0 in table %s, whose primary key is unique",
            set.column(),
            table.name().text());
      }
    }
  }

  /** Refuses a TTL that sets a column of a unique key, because a merge checks no keys. */
  public static void checkTtl(CreateTable table, List<CreateTable.TtlElement> rules) {
    if (!holds(table)) {
      return;
    }
    Set<String> key = new HashSet<>();
    table.primaryKey().ifPresent(columns -> columns.collectNames(key));
    for (CreateTable.TtlElement rule : rules) {
      if (rule.action() instanceof CreateTable.TtlAction.GroupBy group
          && group.assignments().stream().anyMatch(set -> key.contains(set.column()))) {
        throw EngineException.of(
            ErrorCode.BAD_TTL_EXPRESSION,
            "a TTL cannot set a key column of table %s, whose primary key is unique",
            table.name().text());
      }
    }
  }

  /** Refuses an ALTER that would call a key unique without a check. */
  public static void checkAlter(List<Alter.Command> commands) {
    for (Alter.Command command : commands) {
      if (command instanceof Alter.AddConstraint add && isMark(add.constraint())) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "only CREATE TABLE can make a primary key unique, so %s cannot be added",
            MARK.name());
      }
    }
  }

  /**
   * Throws if a key of some new parts would be in the table twice.
   *
   * @param rows the table without the new parts
   * @param added the directories of the new parts, by names that the table's parts lack
   * @param successors likewise for parts that take the place of some of the table's
   * @param replaced the parts that those take the place of
   */
  public static void check(
      TableState table,
      HeldTable rows,
      Map<PartName, String> added,
      Map<PartName, String> successors,
      Set<PartName> replaced)
      throws IOException {
    List<Part> opened = new ArrayList<>();
    try {
      for (Map<PartName, String> directories : List.of(added, successors)) {
        for (Map.Entry<PartName, String> part : directories.entrySet()) {
          Disk directory = table.directory().beside(part.getValue()).within(part.getValue());
          opened.add(
              Part.outsideSet(part.getKey(), table.partSet().open(directory, part.getKey())));
        }
      }
      List<Part> all =
          Stream.concat(
                  rows.storedParts().stream().filter(part -> !replaced.contains(part.name())),
                  opened.stream())
              .sorted(Comparator.comparing(Part::name))
              .toList();
      try (HeldTable after = rows.with(all, () -> {})) {
        check(table, after, added.keySet());
      }
    } finally {
      opened.forEach(Part::leaveCache);
    }
  }

  /** As {@link #check}, beside the parts that the table has now. */
  public static void checkNow(
      TableState table,
      Map<PartName, String> added,
      Map<PartName, String> successors,
      Set<PartName> replaced)
      throws IOException {
    try (HeldTable rows = table.publisher().hold(true)) {
      check(table, rows, added, successors, replaced);
    }
  }

  private static void check(TableState table, HeldTable rows, Set<PartName> added)
      throws IOException {
    List<String> columns = new ArrayList<>();
    for (Expression element : rows.definition().primaryKey()) {
      if (!(element.bare() instanceof Identifier name)
          || rows.definition()
              .column(name.name())
              .filter(column -> takes(column.type()))
              .isEmpty()) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "table %s: %s cannot be in a unique key; drop the constraint %s",
            table.name().text(),
            element.text(),
            MARK.name());
      }
      columns.add(name.name());
    }
    for (PartName part : added) {
      checkPart(table, rows, columns, part);
    }
  }

  /** The part is sorted, so its own equal keys are neighbours. */
  private static void checkPart(
      TableState table, HeldTable rows, List<String> columns, PartName part) throws IOException {
    List<List<Object>> keys = new ArrayList<>();
    List<Object> last = List.of();
    try (RowCursor fresh = open(table, rows.scan(part::equals).columns(columns))) {
      while (fresh.next()) {
        List<Object> key = key(fresh, columns.size());
        if (key.equals(last)) {
          throw duplicate(table, columns, fresh);
        }
        last = key;
        keys.add(key);
        if (keys.size() == KEYS_AT_ONCE) {
          Cancellation.current().check();
          if (overlaps(table, rows, columns.get(0), part, keys)) {
            requireOnce(table, rows, columns, new HashSet<>(keys));
          }
          keys.clear();
        }
      }
    }
    if (!keys.isEmpty()) {
      requireOnce(table, rows, columns, new HashSet<>(keys));
    }
  }

  /** Whether another part has a row between the first and the last of some keys, by one column. */
  private static boolean overlaps(
      TableState table, HeldTable rows, String column, PartName part, List<List<Object>> keys)
      throws IOException {
    DataType type = rows.definition().column(column).orElseThrow().type().bare();
    Identifier name = Identifier.of(column);
    Expression first = constant(keys.get(0).get(0), type);
    Expression last = constant(keys.get(keys.size() - 1).get(0), type);
    // A key may be sorted downwards.
    Expression range =
        FunctionCall.operator("or", between(name, first, last), between(name, last, first));
    try (RowCursor found =
        open(
            table, rows.scan(other -> !other.equals(part)).columns(column).where(range).limit(1))) {
      return found.next();
    }
  }

  private static Expression between(Expression value, Expression low, Expression high) {
    return FunctionCall.operator(
        "and",
        FunctionCall.operator("greaterOrEquals", value, low),
        FunctionCall.operator("lessOrEquals", value, high));
  }

  private static RowCursor open(TableState table, Scan scan) throws IOException {
    return RowCursor.of(
        scan.usingColumnCache(false)
            .usingConditionCache(false)
            .batchRows(KEYS_AT_ONCE)
            .open(table.allocator()));
  }

  /** The scan finds each of the keys once, in its new part. */
  private static void requireOnce(
      TableState table, HeldTable rows, List<String> columns, Set<List<Object>> keys)
      throws IOException {
    List<Expression> conditions = new ArrayList<>(List.of(Literal.IntegerLiteral.of(1)));
    for (int i = 0; i < columns.size(); i++) {
      int place = i;
      ColumnDefinition column = rows.definition().column(columns.get(i)).orElseThrow();
      conditions.add(among(column, keys.stream().map(key -> key.get(place)).distinct().toList()));
    }
    Set<List<Object>> seen = new HashSet<>();
    try (RowCursor found =
        open(
            table,
            rows.scan(any -> true)
                .columns(columns)
                .where(new FunctionCall("and", List.of(), conditions, true)))) {
      while (found.next()) {
        List<Object> key = key(found, columns.size());
        if (keys.contains(key) && !seen.add(key)) {
          throw duplicate(table, columns, found);
        }
      }
    }
    Check.invariant(
        seen.size() == keys.size(), "the index finds %d of %d new keys", seen.size(), keys.size());
  }

  private static List<Object> key(RowCursor row, int size) {
    List<Object> key = new ArrayList<>(size);
    for (int i = 0; i < size; i++) {
      key.add(
          row.type(i).bare().isStringOrFixedString()
              ? ByteText.of(row.get(i, byte[].class))
              : row.get(i));
    }
    return key;
  }

  private static Expression among(ColumnDefinition column, List<Object> values) {
    Identifier name = Identifier.of(column.name());
    DataType type = column.type().bare();
    if (type.isNativeInteger()) {
      TreeSet<BigInteger> numbers =
          values.stream().map(UniqueKey::integer).collect(Collectors.toCollection(TreeSet::new));
      if (numbers
              .last()
              .subtract(numbers.first())
              .compareTo(BigInteger.valueOf((long) DENSITY * numbers.size()))
          < 0) {
        return between(
            name,
            new Literal.IntegerLiteral(numbers.first()),
            new Literal.IntegerLiteral(numbers.last()));
      }
    }
    return FunctionCall.operator(
        "in",
        name,
        new FunctionCall(
            "tuple",
            List.of(),
            values.stream().map(value -> constant(value, type)).toList(),
            false));
  }

  private static BigInteger integer(Object value) {
    return value instanceof BigInteger whole
        ? whole
        : BigInteger.valueOf(((Number) value).longValue());
  }

  private static Expression constant(Object value, DataType type) {
    if (type.isNativeInteger()) {
      return new Literal.IntegerLiteral(integer(value));
    } else if (value instanceof Boolean truth) {
      return new Literal.BoolLiteral(truth);
    } else if (value instanceof LocalDateTime time) {
      return constant(time.toInstant(ZoneOffset.UTC), type);
    } else if (value instanceof Instant time) {
      DataType inUtc = new DataType.DateTime64Type(type.scale(), Optional.of("UTC"));
      return FunctionCall.of(
          "CAST",
          new Literal.StringLiteral(TIME.format(time)),
          new Literal.StringLiteral(inUtc.text()));
    }
    Literal text =
        new Literal.StringLiteral(
            value instanceof BigDecimal number ? number.toPlainString() : value.toString());
    return type == PlainType.STRING
        ? text
        : FunctionCall.of("CAST", text, new Literal.StringLiteral(type.text()));
  }

  private static EngineException duplicate(TableState table, List<String> columns, RowCursor row) {
    return EngineException.of(
        ErrorCode.VIOLATED_CONSTRAINT,
        "table %s " + DUPLICATE + " %s",
        table.name().text(),
        IntStream.range(0, columns.size())
            .mapToObj(i -> columns.get(i) + " = " + row.getString(i))
            .collect(Collectors.joining(", ")));
  }
}
