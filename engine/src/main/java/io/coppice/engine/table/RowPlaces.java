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
import io.coppice.parts.expression.Aliases;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.set.Part;
import io.coppice.parts.table.TableDefinition;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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
    return mutation.commands().orElse(List.of()).stream()
        .anyMatch(one -> uses(one, table.definition(), places(table)));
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
            "a replica may rewrite parts after the subquery",
            "Choose the rows by their keys");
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

  /** Patches are written first, into a part with a new name. */
  private void requireUnpatched(List<Part> parts) {
    List<Part> patches = Patches.among(parts);
    if (reached(parts, NAMES).stream()
        .anyMatch(part -> !Patches.of(part, patches, Long.MAX_VALUE).isEmpty())) {
      throw refusal(
          ErrorCode.NOT_IMPLEMENTED,
          "a part has yet to be rewritten for a lightweight UPDATE",
          "Run ALTER TABLE … APPLY PATCHES first");
    }
  }

  /**
   * Stores the mutation, unless a part could be rewritten before it. Later merges leave its parts
   * alone. The caller has the table exclusively.
   */
  public <T> T storing(PartReservations inUse, Supplier<T> store) {
    List<Part> active = table.partSet().active();
    requireUnpatched(active);
    if (!settings.containsKey(SEEN)) {
      if (!inUse.among(behind(active)).isEmpty()) {
        throw notFirst();
      }
      return store.get();
    }
    List<PartName> parts = reached(active, places());
    if (parts.stream().anyMatch(part -> !table.mutations().pending(part).isEmpty())
        || !inUse.take(parts)) {
      throw overtaken();
    }
    try {
      requireSameParts();
      return store.get();
    } finally {
      inUse.free(parts);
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
    requireUnpatched(parts);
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
          "a transaction rewrites parts for each command",
          "Use them only in the first command");
    }
    if (movedAdded && !settings.containsKey(SEEN) && !using(IDS).isEmpty()) {
      throw refusal(
          ErrorCode.NOT_IMPLEMENTED,
          "the transaction has rewritten rows that it added",
          "Choose the rows by their keys");
    }
  }

  private EngineException notFirst() {
    return refusal(
        ErrorCode.NOT_IMPLEMENTED,
        "an earlier mutation would rewrite the parts first",
        "Look the values up again when it has ended");
  }

  private EngineException overtaken() {
    return refusal(
        ErrorCode.ABORTED,
        "an insert, a merge or a mutation changes the parts after the subquery",
        "Run the statement again when that has ended");
  }

  private EngineException refusal(ErrorCode code, String why, String advice) {
    return EngineException.of(
        code,
        "table %s: %s, so the statement's virtual columns could name other rows. %s, or set %s = 1",
        table.name().text(),
        why,
        advice,
        ChangeKeys.ALLOW_NONDETERMINISTIC_MUTATIONS);
  }
}
