package io.coppice.simulation.model;

import static io.coppice.simulation.model.InsertActions.PRODUCER;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The model of an insert: its rows, its deduplication ids, its producer and the view. */
final class Inserts {
  /** Begins the identity of an id that a different insert has passed. */
  private static final String PASSED = "passed ";

  /** A position that the model takes from the engine, because it follows rules of its own. */
  private static final long OPEN_POSITION = -1;

  private static final Pattern TUPLE = Pattern.compile("\\(([^)]*)\\)");
  private static final Pattern KEY = Pattern.compile("\\bk=(-?[0-9]+)");
  private static final List<String> VIEW_COLUMNS = List.of("k", "v", "s");

  private Inserts() {}

  static List<String> columns(Line.Call call) {
    String listed = call.get("columns") + call.get("neededColumns");
    return listed.isEmpty() ? VIEW_COLUMNS : List.of(listed.split(", "));
  }

  /** The rows after VALUES; none for another statement. */
  static List<Map<String, Long>> sent(Line.Call call) {
    List<String> columns = columns(call);
    List<Map<String, Long>> rows = new ArrayList<>();
    for (MatchResult tuple :
        TUPLE
            .matcher(call.get("rows") + call.get("producedRows") + call.get("keyedRows"))
            .results()
            .toList()) {
      String[] values = tuple.group(1).split(", ");
      Map<String, Long> row = new TreeMap<>();
      for (int i = 0; i < values.length; i++) {
        row.put(columns.get(i), Formula.number(values[i]));
      }
      rows.add(row);
    }
    return rows;
  }

  static String token(Line.Call call) {
    return call.get("tokenName") + call.get("andToken").replaceAll(".*= |'", "");
  }

  static boolean feedsView(State state, String table) {
    return state.hasView && table.equals("t");
  }

  // Without deduplication

  static void always(Change change) {
    always(change, sent(change.call()));
  }

  static void always(Change change, List<Map<String, Long>> rows) {
    boolean atomic = !change.table().replicated() && !change.table().deduplicates;
    for (List<Map<String, Long>> piece : pieces(change, rows)) {
      if (atomic || change.completes()) {
        store(change, piece);
      }
      if (feedsView(change.state(), change.get("table")) && (atomic || change.completes())) {
        feed(change, piece);
      }
    }
  }

  /** Stores rows and feeds the view, in one commit. */
  static void atomically(Change change, List<Map<String, Long>> rows) {
    store(change, rows);
    if (feedsView(change.state(), change.get("table"))) {
      feed(change, rows);
    }
  }

  static void replacing(Change change, boolean all) {
    List<Map<String, Long>> rows = sent(change.call());
    // The clock gives the rows a partition that the table does not have yet.
    Set<Integer> partitions =
        change.table().varies
            ? Set.of()
            : rows.stream().map(row -> Row.partitionOf(row.get("k"))).collect(Collectors.toSet());
    change.table().remove(row -> row.active() && (all || partitions.contains(row.partition())));
    change.table().ids.keySet().removeIf(id -> all || partitions.contains(id.partition()));
    store(change, rows);
  }

  /** The rows of each partition, as far as the step is about it. */
  private static List<List<Map<String, Long>>> pieces(Change change, List<Map<String, Long>> rows) {
    List<List<Map<String, Long>>> pieces = new ArrayList<>();
    for (int partition = 0; partition < Row.PARTITIONS; partition++) {
      int wanted = partition;
      List<Map<String, Long>> piece =
          rows.stream()
              .filter(row -> Row.partitionOf(row.get("k")) == wanted && isInStep(change, row))
              .toList();
      if (!piece.isEmpty()) {
        pieces.add(piece);
      }
    }
    return pieces;
  }

  /** The pieces of a paused insert are numbered by block, and then by partition. */
  private static boolean isInStep(Change change, Map<String, Long> row) {
    int block = Math.max(0, sent(change.call()).indexOf(row)) / blockRows(change.call());
    int piece = block * Row.PARTITIONS + Row.partitionOf(row.get("k"));
    return change.step().piece().orElse(piece) == piece;
  }

  private static int blockRows(Line.Call call) {
    return call.get("blockRows").isEmpty()
        ? Math.max(1, sent(call).size())
        : call.get("blockRows").charAt(0) - '0';
  }

  static int blockCount(Line.Call call) {
    return Math.max(0, sent(call).size() - 1) / blockRows(call) + 1;
  }

  private static void store(Change change, List<Map<String, Long>> rows) {
    ModelTable table = change.table();
    // An insert that an ALTER has overtaken may count as the earlier of the two.
    // A replica that lags may follow some ALTERs between the statement's start and its first row.
    Optional<Schema> former =
        change.step().schema().filter(table::hasHad).stream()
            .flatMap(
                first ->
                    table.schemasFrom(first).stream()
                        .limit(table.replicated() ? Long.MAX_VALUE : 1))
            .filter(any -> change.either())
            .findFirst();
    for (Map<String, Long> row : rows) {
      if (former.isPresent()) {
        table.addLate(former.get().inserted(row).withSnapshots(change.scope()), former.get());
      } else {
        table.add(table.schema.inserted(row).withSnapshots(change.scope()));
      }
    }
    if (table.uniqueKey) {
      table.require(key -> true, state -> KeyRows.active(state).size() < 2);
    }
  }

  private static void feed(Change change, List<Map<String, Long>> rows) {
    for (Map<String, Long> row : rows) {
      Map<String, Long> cells = new TreeMap<>(row);
      cells.keySet().retainAll(VIEW_COLUMNS);
      change.state().table(State.TARGET).add(Row.of(cells).withSnapshots(change.scope()));
    }
  }

  /** A unique key refuses an insert when it is written, and its client is not told. */
  static void queued(Change change) {
    ModelTable table = change.table();
    List<Long> keys = sent(change.call()).stream().map(row -> row.get("k")).toList();
    boolean mayClash =
        !change.step().observed().isEmpty()
            || Set.copyOf(keys).size() < keys.size()
            || table.rows().anyMatch(row -> row.active() && keys.contains(row.key()));
    if (table.uniqueKey && mayClash && change.either()) {
      return;
    }
    if (change.sets("async_insert_deduplicate")) {
      deduplicated(change);
    } else {
      always(change);
    }
  }

  /** Lets a state lack the rows of an insert that was acknowledged before it was written. */
  static void mayLose(State state, Line insert) {
    Set<Long> serials =
        sent(insert.calls().get(0)).stream().map(row -> row.get("v")).collect(Collectors.toSet());
    for (ModelTable table : state.tables.values()) {
      table.move(row -> serials.contains(row.serial()), row -> List.of(row, Row.GONE));
      table.changeIds(
          id -> true, use -> serials.containsAll(use.serials()) ? use.uncertain() : use);
    }
  }

  // With deduplication

  /** On a replica that lags, a name may mean another column. Equal values are then other rows. */
  static void deduplicated(Change change) {
    ModelTable table = change.table();
    List<String> named = columns(change.call());
    Predicate<Schema> hasAll = schema -> schema.fields().keySet().containsAll(named);
    boolean meansOthers =
        change
            .step()
            .schema()
            .filter(table::hasHad)
            .filter(hasAll)
            .filter(former -> !table.schemasFrom(former).stream().allMatch(hasAll))
            .isPresent();
    Predicate<InsertId> doubtful = id -> meansOthers && !id.identity().contains("#");
    table.changeIds(doubtful, InsertId.Use::uncertain);
    storeNewRows(change);
    table.changeIds(doubtful, InsertId.Use::uncertain);
  }

  private static void storeNewRows(Change change) {
    ModelTable table = change.table();
    List<Map<String, Long>> rows = sent(change.call());
    if (!table.deduplicates) {
      always(change, rows);
      return;
    }
    String token = token(change.call());
    // A replica that lags can learn of a column within the statement.
    Schema written =
        change
            .step()
            .schema()
            .filter(one -> one.fields().keySet().containsAll(columns(change.call())))
            .orElse(table.schema);
    String form =
        change.call().action().name
            + columns(change.call()).stream().map(column -> written.field(column).type()).toList();
    String insert = token.isEmpty() ? form + rows : rows.toString();
    if (table.detachedIds.entrySet().stream().anyMatch(id -> mayRepeat(change.call(), id))) {
      table.mayForgetDetachedIds();
    }
    Map<InsertId, InsertId.Use> others = new LinkedHashMap<>(table.ids);
    others.keySet().removeIf(id -> token.isEmpty() || !id.identity().startsWith(token + "#"));
    others.values().removeIf(use -> use.insert().equals(insert));
    if (others.values().removeIf(use -> use.writer() != 0) && change.either()) {
      return; // its own transaction has used the token
    }
    boolean byPlaces =
        others.values().stream().anyMatch(use -> continues(change, insert, use.insert()));
    if (!byPlaces && isDroppedWhole(change, others, rows)) {
      feedWithoutId(change, others, rows);
      return;
    }
    int blockRows = blockRows(change.call());
    boolean repeated = table.ids.values().stream().anyMatch(use -> use.insert().equals(insert));
    // An asynchronous insert is known by its whole block, unless its first attempt has fed a view.
    boolean gathered =
        change.sets("async_insert")
            && (repeated
                ? table.ids.keySet().stream().anyMatch(id -> id.identity().equals(insert))
                : !feedsView(change.state(), change.get("table")));
    // Such a target knows a whole block, also after a drop of some of its partitions in the source.
    boolean mayHaveBlock =
        change.state().hadWholeBlocks
            && !change.state().targetHasPartitions
            && table.ids.values().stream()
                .filter(
                    use -> use.insert().equals(insert) || (byPlaces && others.containsValue(use)))
                .anyMatch(InsertId.Use::fed);
    boolean byPartition = table.replicated() && !gathered;
    for (int from = 0; from < rows.size(); from += blockRows) {
      List<Map<String, Long>> block = rows.subList(from, Math.min(rows.size(), from + blockRows));
      for (List<Map<String, Long>> piece : pieces(change, block)) {
        if (byPlaces && change.either()) {
          feedWithoutId(change, others, piece);
          continue;
        }
        if (byPlaces) {
          piece.stream()
              .map(row -> new InsertId(token + "#" + row.get("v"), Row.partitionOf(row.get("k"))))
              .filter(others::containsKey)
              .forEach(table.ids::remove);
        }
        // A token stands for its rows, however they are divided into blocks.
        Function<Map<String, Long>, InsertId> idOf =
            row ->
                new InsertId(
                    token.isEmpty()
                        ? form + (byPartition ? piece : block)
                        : token + "#" + row.get("v"),
                    Row.partitionOf(row.get("k")));
        piece.stream()
            .collect(
                Collectors.groupingBy(
                    row -> Optional.ofNullable(table.ids.get(idOf.apply(row))),
                    LinkedHashMap::new,
                    Collectors.toList()))
            .forEach(
                (known, some) ->
                    storeOnce(change, known, insert, repeated, mayHaveBlock, some)
                        .map(use -> mayLeaveNoId(change, known, piece) ? use.uncertain() : use)
                        .ifPresent(use -> some.forEach(row -> take(table, idOf.apply(row), use))));
      }
    }
  }

  /** An id of deleted rows that another insert has passed still knows its own insert's retry. */
  private static void take(ModelTable table, InsertId id, InsertId.Use use) {
    InsertId.Use before = table.ids.put(id, use);
    if (before != null && before.disturbed() && !before.insert().equals(use.insert())) {
      table.ids.put(new InsertId(PASSED + before.insert(), id.partition()), before.uncertain());
    }
  }

  /**
   * The source takes other rows with a known token for a retry, and a view's target then stores
   * those for which it has no id. It has none in a partition where the first rows have summed to
   * zero. If the clock chooses the source's partition, the other rows may also reach a new one.
   */
  private static void feedWithoutId(
      Change change, Map<InsertId, InsertId.Use> ofToken, List<Map<String, Long>> rows) {
    boolean mayLackId =
        (change.table().varies && change.state().targetHasPartitions)
            || (change.table().schema.fold().cancels()
                && ofToken.values().stream().anyMatch(use -> !use.certain()));
    if (mayLackId && feedsView(change.state(), change.get("table"))) {
      pieces(change, rows).stream()
          .filter(any -> change.either())
          .forEach(one -> feed(change, one));
    }
  }

  /** Whether an insert has the token of an id, or one of its rows. */
  private static boolean mayRepeat(Line.Call insert, Map.Entry<InsertId, InsertId.Use> id) {
    return id.getKey().identity().startsWith(token(insert) + "#")
        || sent(insert).stream().anyMatch(row -> id.getValue().serials().contains(row.get("v")));
  }

  /** Whether a statement of a transaction may repeat an insert that came after its snapshot. */
  static boolean mayRepeatLaterInsert(State state, Line line, int scope) {
    ModelTable table = state.tables.get(line.get("table"));
    return table != null
        && table.ids.entrySet().stream()
            .anyMatch(id -> !id.getValue().isIn(scope) && mayRepeat(line.calls().get(0), id));
  }

  /**
   * A transaction stores rows again that another writer has dropped since its snapshot. It cannot
   * read them twice in the source, but the view's target gets them again.
   */
  static void forgetFeedsOfDroppedRows(
      State state, State view, Line line, BooleanSupplier choices) {
    String name = line.get("table");
    if (!feedsView(view, name) || !state.tables.containsKey(name)) {
      return;
    }
    Set<InsertId> dropped =
        view.table(name).ids.entrySet().stream()
            .filter(id -> id.getValue().writer() == 0 && mayRepeat(line.calls().get(0), id))
            .map(Map.Entry::getKey)
            .filter(id -> !state.table(name).ids.containsKey(id))
            .collect(Collectors.toSet());
    if (!dropped.isEmpty() && choices.getAsBoolean()) {
      view.table(name).changeIds(dropped::contains, InsertId.Use::asUnfed);
    }
  }

  /**
   * Whether the rows of a token pass for a retry with other values, because each partition has as
   * many as before. Further blocks may follow. The table then knows each piece by its place.
   */
  private static boolean continues(Change change, String insert, String earlier) {
    List<Integer> own = partitionsOf(change, insert);
    List<Integer> other = partitionsOf(change, earlier);
    int count = Math.min(own.size(), other.size());
    return (own.size() == other.size() || !change.get("blockRows").isEmpty())
        && own.stream()
            .limit(count)
            .sorted()
            .toList()
            .equals(other.stream().limit(count).sorted().toList());
  }

  private static List<Integer> partitionsOf(Change change, String rows) {
    return KEY.matcher(rows)
        .results()
        .map(key -> change.table().varies ? 0 : Row.partitionOf(Long.parseLong(key.group(1))))
        .toList();
  }

  /**
   * A token that returns with other rows is stored whole or not at all. Other partitions may have
   * the same token, and rows that cancel each other may leave no id.
   */
  private static boolean isDroppedWhole(
      Change change, Map<InsertId, InsertId.Use> others, List<Map<String, Long>> rows) {
    ModelTable table = change.table();
    List<InsertId> met =
        others.keySet().stream()
            .filter(
                id ->
                    table.varies
                        || rows.stream()
                            .anyMatch(row -> Row.partitionOf(row.get("k")) == id.partition()))
            .toList();
    if (met.isEmpty()) {
      return false;
    }
    if ((!table.schema.fold().cancels()
            && met.stream().anyMatch(id -> isCertain(table, others.get(id))))
        || change.either()) {
      return true;
    }
    met.forEach(table.ids::remove);
    return false;
  }

  /** Sums of zero leave no part and no id. In other blocks, the same rows are then stored. */
  private static boolean mayLeaveNoId(
      Change change, Optional<InsertId.Use> known, List<Map<String, Long>> piece) {
    return known.filter(InsertId.Use::certain).isEmpty()
        && change.table().schema.fold().cancels()
        && piece.stream().mapToLong(row -> row.get("s")).sum() == 0;
  }

  /** Returns what is known of the rows' id afterwards; nothing if the insert has ended before. */
  private static Optional<InsertId.Use> storeOnce(
      Change change,
      Optional<InsertId.Use> known,
      String insert,
      boolean repeated,
      boolean mayHaveBlock,
      List<Map<String, Long>> rows) {
    InsertId.Use use;
    if (known.isPresent() && isRetry(change, known.get(), insert, repeated, rows)) {
      use = known.get().confirmed();
    } else if (change.completes()) {
      boolean overtaken = mayPrecedeMutations(change, rows) && change.either();
      if (overtaken) {
        rows.forEach(change.table()::addOvertaken);
      } else {
        store(change, rows);
      }
      Set<Long> serials = rows.stream().map(row -> row.get("v")).collect(Collectors.toSet());
      use =
          new InsertId.Use(insert, serials, true, overtaken, false, change.scope(), change.scope());
    } else {
      return Optional.empty();
    }
    if (feedsView(change.state(), change.get("table")) && !use.fed() && change.completes()) {
      if (!(mayHaveBlock && change.either())) {
        feed(change, rows);
      }
      use = use.asFed();
    }
    return Optional.of(use);
  }

  /**
   * A paused insert precedes the mutations that follow its block number, but is deduplicated only
   * at its commit. That differs from any single moment if the part of a retry has come and gone.
   */
  private static boolean mayPrecedeMutations(Change change, List<Map<String, Long>> rows) {
    ModelTable table = change.table();
    return change.step().piece().isPresent()
        && change.step().line().is(Action.Trait.PAUSES)
        && table.replicated()
        && table.hasChangedSincePause()
        && rows.stream().anyMatch(row -> table.additions.containsKey(row.get("v")));
  }

  /**
   * @param repeated whether the table has other ids from an earlier attempt of the insert
   */
  private static boolean isRetry(
      Change change,
      InsertId.Use use,
      String insert,
      boolean repeated,
      List<Map<String, Long>> rows) {
    ModelTable table = change.table();
    if (use.writer() != 0) {
      // Equal inserts of one transaction all count. The manual leaves open what a token does there.
      return !token(change.call()).isEmpty() && change.either();
    }
    if (use.disturbed() && !use.insert().equals(insert)) {
      // The id of rows that have been deleted must not drop those of a different insert.
      // Rows that a TTL has deleted would expire again, and a merge may have cancelled rows.
      return (repeated
              || table.schema.fold().cancels()
              || rows.stream()
                  .allMatch(
                      row -> table.schema.isDue(table.schema.inserted(row), change.nowSeconds()))
              || table.rows().anyMatch(row -> row.active() && use.serials().contains(row.serial())))
          && change.either();
    }
    boolean byWholeBlocks =
        !table.replicated()
            || change.sets("async_insert")
            || table.varies
            || change.state().hasOtherIds
            || mayLackPassedId(table, rows);
    return (isCertain(table, use) && (use.insert().equals(insert) || !byWholeBlocks))
        || change.either();
  }

  /** A different insert finds the id of some rows only behind the older id that it has passed. */
  private static boolean mayLackPassedId(ModelTable table, List<Map<String, Long>> rows) {
    return table.hasDropped
        && table.ids.entrySet().stream()
            .filter(id -> id.getKey().identity().startsWith(PASSED))
            .anyMatch(
                id ->
                    rows.stream().anyMatch(row -> id.getValue().serials().contains(row.get("v"))));
  }

  /** A part that a DELETE or a TTL has emptied may lose its ids, although its rows are back. */
  private static boolean isCertain(ModelTable table, InsertId.Use use) {
    return use.certain()
        && !(use.disturbed()
            && ((!table.replicated() && table.hasCopies())
                || table.mayLack(row -> row.active() && use.serials().contains(row.serial()))));
  }

  // Producers

  static void ofProducer(Change change) {
    if (hasOpenPosition(change.table())) {
      change.table().positions.clear();
      change.table().positions.putAll(observedPositions(change.step()));
    }
    if (feedsView(change.state(), change.get("table")) && change.completes()) {
      ModelTable target = change.state().table(State.TARGET);
      if (!target.positions.containsKey(PRODUCER)) {
        target.positions.putAll(change.table().positions);
      }
      feed(change, advance(change, target));
    }
    if (change.completes()) {
      store(change, advance(change, change.table()));
    }
  }

  private static Map<String, Long> observedPositions(Step step) {
    Map<String, Long> positions = new TreeMap<>();
    step.observed().forEach(row -> positions.put(PRODUCER, row.get("n")));
    positions.remove(PRODUCER, 0L); // a producer without rows may begin at any number
    return positions;
  }

  /** A statement that only learns an open position has not moved it. */
  static boolean hasMovedPosition(Step step, ModelTable before, ModelTable after) {
    return !before.positions.equals(after.positions)
        && !(hasOpenPosition(before) && after.positions.equals(observedPositions(step)));
  }

  /** Moves a table's position behind the rows, and returns those that are new to it. */
  private static List<Map<String, Long>> advance(Change change, ModelTable table) {
    List<Map<String, Long>> rows = sent(change.call());
    long first = Long.parseLong(change.get("sequenceNumber"));
    long position = table.positions.getOrDefault(PRODUCER, first);
    Impossible.unless(first <= position, "the producer has left a gap");
    table.positions.put(PRODUCER, Math.max(position, first + rows.size()));
    return rows.stream().skip(position - first).toList();
  }

  /** A statement of a transaction reads the present positions, except those that it has moved. */
  static void readPositions(State state, State view, Set<String> advanced) {
    view.tables.forEach(
        (name, table) -> {
          for (ModelTable present : state.tables.values()) {
            if (table.replicated() && table.path.equals(present.path) && !advanced.contains(name)) {
              table.positions.clear();
              table.positions.putAll(present.positions);
            }
          }
        });
  }

  static void setPosition(Change change, Map<String, Long> positions) {
    List<ModelTable> tables = new ArrayList<>(List.of(change.table()));
    if (feedsView(change.state(), change.get("table"))) {
      tables.add(change.state().table(State.TARGET));
    }
    for (ModelTable table : tables) {
      if (!hasOpenPosition(table) && change.completes()) {
        table.positions.clear();
        table.positions.putAll(positions);
      }
    }
  }

  static void openPosition(ModelTable table) {
    table.positions.put(PRODUCER, OPEN_POSITION);
  }

  static boolean hasOpenPosition(ModelTable table) {
    return table != null && table.positions.containsValue(OPEN_POSITION);
  }
}
