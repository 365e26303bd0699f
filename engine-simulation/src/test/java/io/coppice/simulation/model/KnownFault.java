package io.coppice.simulation.model;

import io.coppice.simulation.model.Schema.Kind;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The expected failures. Each has a cause, which says whether a line can meet the fault. A failure
 * is put down to a fault only if its script passes without those lines. Each also has a script in
 * {@code known-faults/}, which must still fail.
 */
enum KnownFault {
  /** A pending mutation runs under a later definition, whose defaults it stores or renews. */
  MUTATION_UNDER_A_LATER_DEFAULT(
      at ->
          at.line.has(
                  "ADD COLUMN with a default|MODIFY (a default|to MATERIALIZED|an ALIAS)|REMOVE a default")
              && (at.hasPending(
                      "ALTER UPDATE|ALTER DELETE|UPDATE|DELETE FROM|CLEAR COLUMN|MATERIALIZE COLUMN|MODIFY an ALIAS")
                  || (at.line.calls().size() > 1 && at.line.has("MODIFY an ALIAS")))),

  /** A mutation changes a default that is not stored, but no MATERIALIZED column that reads it. */
  INPUT_OF_AN_UNSTORED_DEFAULT(
      at ->
          at.line.has("ALTER UPDATE|UPDATE|CLEAR COLUMN|MATERIALIZE COLUMN|MODIFY an ALIAS")
              && at.tables().anyMatch(Situation::materializesUnstoredDefault)),

  /** A target has other ids for a view that needs whole blocks, so it misses the retry. */
  RETRY_AFTER_MODIFY_QUERY(
      at ->
          at.earlier("MODIFY QUERY").findAny().isPresent()
              && !at.line.get("rows").isEmpty()
              && at.earlier(".*")
                  .anyMatch(
                      past ->
                          past.line().get("rows").equals(at.line.get("rows"))
                              || at.sharesRowsWith(past.line()))),

  /**
   * A replica removes its TTL, changes rows and sets the new TTL in steps, which a crash can cut.
   */
  TTL_LOST_BETWEEN_STEPS(
      at ->
          at.replicated()
              && at.line.has("MODIFY.* TTL")
              && at.line.calls().stream()
                  .anyMatch(call -> !SchemaActions.ALL.contains(call.action())));

  static final Set<KnownFault> ALL = EnumSet.allOf(KnownFault.class);

  @SuppressWarnings("ImmutableEnumChecker") // a cause has no state
  private final Predicate<Situation> cause;

  KnownFault(Predicate<Situation> cause) {
    this.cause = cause;
  }

  boolean isMetBy(ModelRun run, Line line) {
    return cause.test(new Situation(run, line));
  }

  /** A line that is about to run. */
  private record Situation(ModelRun run, Line line) {
    boolean replicated() {
      return run.machines.kind.replicated();
    }

    Stream<ModelTable> tables() {
      return run.model.states().stream().flatMap(state -> state.tables.values().stream());
    }

    /** Whether such an action has run since the machines last had no work. */
    boolean hasPending(String actions) {
      return run.pendingLines().stream().anyMatch(past -> past.has(actions));
    }

    static boolean materializesUnstoredDefault(ModelTable table) {
      Collection<Schema.Field> fields = table.schema.fields().values();
      return fields.stream()
          .filter(field -> field.kind() == Kind.DEFAULT && field.formula().isPresent())
          .map(Schema.Field::name)
          .filter(
              name ->
                  fields.stream()
                      .anyMatch(
                          field ->
                              field.kind() == Kind.MATERIALIZED
                                  && table.schema.reads(field.name(), name)))
          .anyMatch(name -> table.rows().anyMatch(row -> !row.cells().containsKey(name)));
    }

    Stream<ModelRun.Past> earlier(String actions) {
      return run.history.stream().filter(past -> past.line().has(actions));
    }

    boolean sharesRowsWith(Line other) {
      List<Map<String, Long>> own = Inserts.sent(line.calls().get(0));
      List<Map<String, Long>> others = Inserts.sent(other.calls().get(0));
      return !line.get("rows").isEmpty()
          && !own.equals(others)
          && !Collections.disjoint(own, others);
    }
  }
}
