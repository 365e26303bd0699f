package io.coppice.engine.table;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.background.PartReservations;
import io.coppice.engine.store.Mutations.Mutation;
import io.coppice.engine.store.Patches;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.setting.PartKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.parts.expression.Aliases;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.set.Part;
import io.coppice.parts.table.TableDefinition;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Guards one statement that chooses rows by virtual columns whose values change when a part is
 * rewritten. It must see the values that its subqueries have seen. Confined to one thread.
 */
public final class RowPlaces {
  /** Carries the parts that the subqueries have seen. It never leaves the process. */
  private static final String SEEN = "coppice_parts_of_subqueries";

  private static final Set<String> NAMES = Set.of("_part", "_part_data_version");
  private static final Set<String> PLACES =
      Set.of("_part", "_part_data_version", "_part_offset", "_part_granule_offset");
  private static final Set<String> IDS =
      Set.of(VirtualColumns.BLOCK_NUMBER, VirtualColumns.BLOCK_OFFSET);

  private final TableState table;
  private final List<Alter.Command> commands;
  private final Map<String, Literal> settings;

  public RowPlaces(TableState table, List<Alter.Command> commands, Map<String, Literal> settings) {
    this.table = table;
    this.commands = ChangeKeys.ALLOW_NONDETERMINISTIC_MUTATIONS.in(settings) ? List.of() : commands;
    this.settings = settings;
  }

  /** Whether a mutation would find other rows after a merge. */
  static boolean areIn(Mutation mutation, TableState.Present table) {
    return areIn(mutation.commands().orElse(List.of()), table);
  }

  /** Whether some commands would find other rows after a merge. */
  public static boolean areIn(List<Alter.Command> commands, TableState.Present table) {
    Set<String> columns = new HashSet<>(places(table));
    if (table.history().isPresent()) { // the replica that merges may store no ids
      columns.addAll(IDS);
    }
    return commands.stream().anyMatch(one -> uses(one, table.definition(), columns));
  }

  /** The virtual columns that a merge changes. Row ids are among them unless they are stored. */
  private static Set<String> places(TableState.Present table) {
    Map<String, Literal> ofTable = table.entry().create().settings();
    Set<String> all = new HashSet<>(PLACES);
    if (!PartKeys.ENABLE_BLOCK_OFFSET_COLUMN.in(ofTable)) { // it stores both
      all.add(VirtualColumns.BLOCK_OFFSET);
      if (!PartKeys.ENABLE_BLOCK_NUMBER_COLUMN.in(ofTable)) {
        all.add(VirtualColumns.BLOCK_NUMBER);
      }
    }
    return all;
  }

  private Set<String> places() {
    return places(table.present());
  }

  private static boolean uses(
      Alter.Command command, TableDefinition definition, Set<String> columns) {
    return isOfRows(command)
        && TranslationBasis.translated(command).stream()
            .flatMap(one -> ExpressionRewriter.freeNames(Aliases.expand(definition, one)).stream())
            .map(Expression.Identifier::name)
            .anyMatch(name -> columns.contains(name) && definition.column(name).isEmpty());
  }

  private static boolean isOfRows(Alter.Command command) {
    return command instanceof Alter.Delete || command instanceof Alter.Update;
  }

  private List<Alter.Command> using(Set<String> columns) {
    return commands.stream().filter(one -> uses(one, table.definition(), columns)).toList();
  }

  /** Those of some parts in which the statement reads one of some columns. */
  private List<PartName> reached(List<Part> parts, Set<String> columns) {
    Predicate<PartName> meant =
        using(columns).stream()
            .map(one -> ChangedRows.parts(table, one))
            .reduce(any -> false, Predicate::or);
    return parts.stream()
        .filter(part -> !part.name().patch() && meant.test(part.name()))
        .filter(part -> part.loaded().orElseThrow().rowCount() > 0)
        .map(Part::name)
        .sorted()
        .toList();
  }

  /** The settings for a statement whose subqueries have run on a snapshot. */
  public Map<String, Literal> afterSubqueries(Supplier<HeldTable> snapshot) {
    if (table.present().history().isPresent()) {
      if (!using(places()).isEmpty()) {
        throw refusal(
            ErrorCode.NOT_IMPLEMENTED,
            "another replica may merge or mutate parts after the subquery has read them",
            "Select the rows by their key columns instead");
      }
      return settings;
    }
    if (!areUsed()) {
      return settings;
    }
    Map<String, Literal> all = new LinkedHashMap<>(settings);
    all.put(SEEN, hash(reached(snapshot.get().storedParts(), places())));
    return all;
  }

  private static Literal hash(List<PartName> parts) {
    return new Literal.StringLiteral(TranslationBasis.hashOf(parts.toString()));
  }

  /** Throws unless the table has the parts that the subqueries have seen. */
  void requireSameParts() {
    if (settings.containsKey(SEEN)
        && !settings.get(SEEN).equals(hash(reached(table.partSet().active(), places())))) {
      throw overtaken();
    }
  }

  /** Checks a statement that is about to finish the earlier mutations. */
  public void checkBeforeWaiting() {
    requireFirst(table.partSet().active());
  }

  private void requireFirst(List<Part> parts) {
    if (!settings.containsKey(SEEN) && areUsed() && !behind(parts).isEmpty()) {
      throw notFirst();
    }
  }

  /** The parts in which an earlier mutation could change what the statement reads. */
  private List<PartName> behind(List<Part> parts) {
    Set<String> columns = new HashSet<>(places());
    columns.remove(VirtualColumns.BLOCK_NUMBER); // only a merge changes it
    return reached(parts, columns).stream()
        .filter(part -> !table.mutations().pending(part).isEmpty())
        .toList();
  }

  /** Checks a statement with a step that first writes the patches, into parts with new names. */
  public void requireUnpatched(List<Part> parts) {
    List<Part> patches = Patches.among(parts);
    if (reached(parts, NAMES).stream()
        .anyMatch(part -> !Patches.of(part, patches, Long.MAX_VALUE).isEmpty())) {
      throw refusal(
          ErrorCode.NOT_IMPLEMENTED,
          "a part must first be rewritten for an earlier lightweight UPDATE",
          "Run ALTER TABLE … APPLY PATCHES first");
    }
  }

  /**
   * Throws if a part could be rewritten before the mutation that is about to be stored. Merges
   * yield to it. The caller has the table exclusively.
   */
  public void checkBeforeStoring(PartReservations inUse) {
    List<Part> active = table.partSet().active();
    if (settings.containsKey(SEEN)) {
      if (reached(active, places()).stream()
          .anyMatch(part -> !table.mutations().pending(part).isEmpty())) {
        throw overtaken();
      }
      requireSameParts();
      return;
    }
    // Earlier mutations run in one pass with this one, unless they have begun or a patch follows.
    List<PartName> behind = behind(active);
    List<Part> patches = Patches.among(active);
    if (!inUse.among(behind).isEmpty()
        || behind.stream().anyMatch(part -> !Patches.of(part, patches, Long.MAX_VALUE).isEmpty())) {
      throw notFirst();
    }
  }

  /** The parts that nothing may rewrite before the mutation; empty if it reads no places. */
  public Optional<Predicate<PartName>> needed() {
    return using(places()).stream().map(this::allowedBy).reduce(Predicate::or);
  }

  /** The parts in which a pending mutation would find other rows after a merge. */
  static Predicate<PartName> neededBy(Mutation mutation, TableState table) {
    return new RowPlaces(table, mutation.commands().orElse(List.of()), Map.of())
        .needed()
        .orElse(any -> false)
        .and(mutation::awaits);
  }

  private Predicate<PartName> allowedBy(Alter.Command command) {
    return ChangedRows.parts(table, command)
        .and(part -> !excludes(ChangedRows.where(command), part));
  }

  /** Whether a condition demands other values of {@code _part}. */
  private boolean excludes(Expression where, PartName part) {
    if (!(where.bare() instanceof Expression.FunctionCall call)) {
      return false;
    }
    List<Expression> arguments = call.arguments();
    if (call.name().equals("and")) {
      return arguments.stream().anyMatch(one -> excludes(one, part));
    }
    return Set.of("equals", "in").contains(call.name())
        && arguments.size() == 2
        && arguments.get(0).equals(Expression.Identifier.of("_part"))
        && table.definition().column("_part").isEmpty()
        && arguments.get(1).keyElements().stream()
            .allMatch(
                one ->
                    one instanceof Literal.StringLiteral name && !name.value().equals(part.text()));
  }

  /** Checks commands that follow a step of their statement which gives the parts new names. */
  public void checkBeforeRenaming() {
    requireUnused(NAMES);
  }

  /** Checks commands that follow another mutation of their statement. */
  public void checkBeforeRewriting() {
    requireUnused(places());
  }

  /** Checks the steps of an ALTER ON CLUSTER, which reach each table as separate statements. */
  public static void checkSteps(List<Alter> steps, Map<String, Literal> settings) {
    if (!ChangeKeys.ALLOW_NONDETERMINISTIC_MUTATIONS.in(settings)
        && steps.stream()
            .map(Alter::commands)
            .dropWhile(step -> step.stream().allMatch(Alter.AddColumn.class::isInstance))
            .skip(1)
            .flatMap(List::stream)
            .filter(RowPlaces::isOfRows)
            .flatMap(one -> TranslationBasis.translated(one).stream())
            .flatMap(one -> ExpressionRewriter.freeNames(one).stream())
            .anyMatch(one -> isPlace(one.name()))) {
      throw refusal(
          steps.get(0).table(),
          ErrorCode.NOT_IMPLEMENTED,
          "an earlier command of this ALTER may rewrite the parts first",
          "Send the commands as two statements");
    }
  }

  /** Throws if the statement also brings the table's own parts back with new block numbers. */
  public void requireSameBlocks() {
    boolean detaches = commands.stream().anyMatch(Alter.DetachPartition.class::isInstance);
    for (Alter.Command command : commands) {
      if ((detaches && command instanceof Alter.AttachPartition)
          || (command instanceof Alter.ReplacePartition copy && copy.from().equals(table.name()))) {
        requireUnused(NAMES);
        requireUnused(Set.of(VirtualColumns.BLOCK_NUMBER));
      }
    }
  }

  private void requireUnused(Set<String> columns) {
    if (!using(columns).isEmpty()) {
      throw refusal(
          ErrorCode.NOT_IMPLEMENTED,
          "another command of this statement would rewrite the parts first",
          "Send the commands as two statements");
    }
  }

  /** Whether the statement has anything to guard. */
  public boolean areUsed() {
    return !using(PLACES).isEmpty() || !using(IDS).isEmpty();
  }

  /**
   * Checks a statement of a transaction, which rewrites the parts for each command.
   *
   * @param hasAdded whether the transaction has added rows, whose ids are not stored
   * @param movedAdded whether those ids have changed
   */
  public void checkInTransaction(List<Part> parts, boolean hasAdded, boolean movedAdded) {
    requireSameBlocks();
    requireFirst(parts); // a conflict would be retried with the same values
    boolean keepsIds = !hasAdded && RowIds.of(table).stored();
    if (commands.stream()
        .filter(RowPlaces::isOfRows)
        .skip(1)
        .anyMatch(
            one ->
                uses(one, table.definition(), PLACES)
                    || (!keepsIds && uses(one, table.definition(), IDS)))) {
      throw refusal(
          ErrorCode.NOT_IMPLEMENTED,
          "in a transaction, each DELETE or UPDATE command rewrites the parts",
          "Use virtual columns only in the first such command");
    }
    if (movedAdded && !settings.containsKey(SEEN) && !using(IDS).isEmpty()) {
      throw refusal(
          ErrorCode.NOT_IMPLEMENTED,
          "an earlier DELETE or UPDATE of this transaction has moved rows that the"
              + " transaction inserted",
          "Select the rows by their key columns instead");
    }
  }

  /** The refusal of a statement whose parts are to be rewritten before it. */
  public EngineException notFirst() {
    return refusal(
        ErrorCode.NOT_IMPLEMENTED,
        "an earlier mutation or merge would rewrite the parts first",
        "Wait until it has ended, and read the virtual columns again");
  }

  private EngineException overtaken() {
    return new Overtaken(
        refusal(
            ErrorCode.ABORTED,
            "an insert, a merge or a mutation changes the parts after the subquery has read them",
            "Run the statement again when that has ended"));
  }

  /** The parts have changed after the subqueries. The mutation has changed no row. */
  public static final class Overtaken extends EngineException {
    private static final long serialVersionUID = 1;

    private Overtaken(EngineException refusal) {
      super(refusal.code(), refusal.getMessage());
    }
  }

  /**
   * Whether a command has the virtual columns only in {@code x [NOT] IN (SELECT x FROM its table
   * …)}, so that it can be repeated. Values that are literals, or come from another table, would be
   * stale.
   */
  public static boolean areLookedUp(Alter.Command written, Predicate<TableName> isOwn) {
    if (!isOfRows(written)) {
      return false;
    }
    List<String> words = List.of(written.text().split("\\W+", -1));
    long mentions = words.stream().filter(RowPlaces::isPlace).count();
    return Collections.frequency(words, "SELECT") == 1
        && ExpressionRewriter.any(
            ChangedRows.where(written),
            one ->
                one instanceof Expression.FunctionCall call
                    && Set.of("in", "notIn").contains(call.name())
                    && call.arguments().get(1).bare() instanceof Expression.Subquery set
                    && set.body() instanceof Select select
                    && select.joins().isEmpty()
                    && select.from().orElse(null) instanceof Select.Source.Table from
                    && isOwn.test(from.name())
                    && select.items().equals(call.arguments().get(0).keyElements())
                    && select.items().stream().map(Expression::text).allMatch(RowPlaces::isPlace)
                    && mentions == 2L * select.items().size());
  }

  private static boolean isPlace(String name) {
    return PLACES.contains(name) || IDS.contains(name);
  }

  private EngineException refusal(ErrorCode code, String why, String advice) {
    return refusal(table.name(), code, why, advice);
  }

  private static EngineException refusal(
      TableName name, ErrorCode code, String why, String advice) {
    return EngineException.of(
        code,
        "table %s: %s, so virtual columns such as _part could select other rows than you"
            + " meant. %s, or set %s = 1 to accept that risk",
        name.text(),
        why,
        advice,
        ChangeKeys.ALLOW_NONDETERMINISTIC_MUTATIONS);
  }
}
