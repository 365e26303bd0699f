package io.coppice.simulation.model;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The states in which the tables can be. Each statement applies at once, however late the engine
 * does its work. A statement without an answer adds states, and reads take them away.
 */
final class Model {
  private static final int MAX_STATES = 800;

  private List<State> states = List.of(new State());

  /** The changes since {@link #record}; empty while none are recorded. */
  private Optional<List<Entry>> journal = Optional.empty();

  private record Entry(List<State> before, BiConsumer<State, BooleanSupplier> change) {}

  /** The change of a statement, which the journal finds by its step. */
  private record Statement(Step step, BiConsumer<State, BooleanSupplier> change)
      implements BiConsumer<State, BooleanSupplier> {
    @Override
    public void accept(State state, BooleanSupplier choices) {
      change.accept(state, choices);
    }
  }

  /** What a client knows of its statement. */
  enum Outcome {
    ACKNOWLEDGED,
    REFUSED,
    UNKNOWN
  }

  List<State> states() {
    return states;
  }

  /** Applies a statement outside a transaction, or a COMMIT. */
  void apply(Step step, Outcome outcome, long nowSeconds) {
    branch(
        new Statement(
            step,
            (state, choices) -> {
              if (outcome == Outcome.ACKNOWLEDGED
                  || (outcome == Outcome.UNKNOWN && choices.getAsBoolean())) {
                Change.apply(
                    step, state, state, 0, outcome == Outcome.ACKNOWLEDGED, nowSeconds, choices);
              }
            }));
  }

  /** Applies a statement to the view of its transaction, and keeps it for the COMMIT. */
  void applyInTransaction(Step step, int bit, long nowSeconds) {
    branch(
        (state, choices) -> {
          if (Inserts.mayRepeatLaterInsert(state, step.line(), bit) && choices.getAsBoolean()) {
            return; // it is dropped now, also if that insert's rows leave before the COMMIT
          }
          State.Transaction before = state.transactions.get(bit);
          State view = before.view().copy();
          view.runBackgroundWork(nowSeconds);
          Inserts.readPositions(state, view, before.advanced());
          Inserts.forgetFeedsOfDroppedRows(state, view, step.line(), choices);
          State source = view.copy();
          Change.apply(step, view, source, bit, true, nowSeconds, choices);
          List<State.Write> writes =
              Stream.concat(before.writes().stream(), Stream.of(new State.Write(step, source)))
                  .toList();
          Set<String> advanced = new HashSet<>(before.advanced());
          source.tables.forEach(
              (name, table) -> {
                if (Inserts.hasMovedPosition(step, table, view.table(name))) {
                  advanced.add(name);
                }
              });
          state.transactions.put(bit, new State.Transaction(view, writes, advanced));
        });
  }

  /**
   * Notes a statement that takes effect at some moment before {@link #resume}.
   *
   * @param done the pieces that are known to have taken effect
   */
  void pause(List<Step> pieces, List<Step> done, long nowSeconds) {
    branch(
        (state, choices) -> {
          if (PausedStatement.isMutation(pieces.get(0).line())) {
            state.beforePause = Optional.of(state.copy());
          }
          state.paused.addAll(pieces);
          state.isPaused = true;
          state.tables.values().forEach(ModelTable::forgetChanges);
          applyPaused(state, done::contains, nowSeconds, choices);
        });
  }

  /** Lets each piece of the paused statement take effect now or later, unless it must wait. */
  void advancePaused(List<Step> waiting, long nowSeconds) {
    if (states.stream().anyMatch(state -> !state.paused.isEmpty())) {
      branch(
          (state, choices) ->
              applyPaused(
                  state,
                  piece -> !waiting.contains(piece) && choices.getAsBoolean(),
                  nowSeconds,
                  choices));
    }
  }

  void resume(Outcome outcome, int pieceCount, long nowSeconds) {
    branch(
        (state, choices) -> {
          Impossible.unless(
              outcome != Outcome.REFUSED || state.paused.size() == pieceCount,
              "the paused statement was refused, but has taken effect");
          if (outcome == Outcome.ACKNOWLEDGED) {
            applyPaused(state, piece -> true, nowSeconds, choices);
          }
          for (Step piece : List.copyOf(state.paused)) {
            if (outcome == Outcome.UNKNOWN && choices.getAsBoolean()) {
              state.paused.remove(piece);
              Change.apply(piece, state, source(state, choices), 0, false, nowSeconds, choices);
            }
          }
          state.paused.clear();
          state.isPaused = false;
          state.beforePause = Optional.empty();
          state.tables.values().forEach(table -> table.arriving.clear());
        });
  }

  private static void applyPaused(
      State state, Predicate<Step> which, long nowSeconds, BooleanSupplier choices) {
    for (Step piece : List.copyOf(state.paused)) {
      if (which.test(piece)) {
        state.paused.remove(piece);
        Change.apply(piece, state, source(state, choices), 0, true, nowSeconds, choices);
      }
    }
  }

  /** The tables that the paused statement reads: those before its stall, or those after it. */
  private static State source(State state, BooleanSupplier choices) {
    return state.beforePause.isPresent() && choices.getAsBoolean()
        ? state.beforePause.orElseThrow()
        : state;
  }

  /** Records the changes from now on. */
  void record() {
    journal = journal.or(() -> Optional.of(new ArrayList<>()));
  }

  void stopRecording() {
    journal = Optional.empty();
  }

  /**
   * Takes back a recorded insert, and repeats the later changes. Each partition of the insert may
   * take effect between any two of them, or stay late.
   */
  void postpone(Step insert, long nowSeconds) {
    List<Entry> tail = journal.orElseThrow();
    while (!(tail.get(0).change() instanceof Statement first && first.step().equals(insert))) {
      tail = tail.subList(1, tail.size());
    }
    List<Entry> entries = List.copyOf(tail);
    tail.clear();
    states = entries.get(0).before();
    List<Step> pieces = IntStream.range(0, Row.PARTITIONS).mapToObj(insert::only).toList();
    change(state -> state.late.addAll(pieces));
    advanceLate(any -> false, nowSeconds);
    for (Entry entry : entries.subList(1, entries.size())) {
      branch(entry.change());
      advanceLate(any -> false, nowSeconds);
    }
  }

  /** Lets each late piece take effect now or later. The pieces of a written insert do so now. */
  void advanceLate(Predicate<Line> written, long nowSeconds) {
    branch(
        (state, choices) -> {
          for (Step piece : List.copyOf(state.late)) {
            if (written.test(piece.line()) || choices.getAsBoolean()) {
              state.late.remove(piece);
              Change.apply(piece, state, state, 0, true, nowSeconds, choices);
            }
          }
        });
  }

  /**
   * Changes each state, and gives up those for which that is {@link Impossible}.
   *
   * @throws Impossible if none is left
   */
  void change(Consumer<State> change) {
    branch((state, choices) -> change.accept(state));
  }

  private void branch(BiConsumer<State, BooleanSupplier> change) {
    Set<State> results = new LinkedHashSet<>();
    Set<String> reasons = new LinkedHashSet<>();
    for (State state : states) {
      Choices choices = new Choices();
      do {
        State copy = state.copy();
        try {
          change.accept(copy, choices);
          results.add(copy);
        } catch (Impossible e) {
          reasons.add(e.getMessage());
        }
        if (results.size() > MAX_STATES) {
          throw new Abandoned("too many outcomes are open");
        }
      } while (choices.advance());
    }
    Impossible.unless(!results.isEmpty(), String.join("; or ", reasons.stream().limit(4).toList()));
    journal.ifPresent(entries -> entries.add(new Entry(states, change)));
    states = List.copyOf(results);
  }

  /** Gives each sequence of answers in turn. */
  private static final class Choices implements BooleanSupplier {
    private final List<Boolean> answers = new ArrayList<>();
    private int asked;

    @Override
    public boolean getAsBoolean() {
      if (asked == answers.size()) {
        answers.add(true);
      }
      return answers.get(asked++);
    }

    boolean advance() {
      int last = answers.lastIndexOf(true);
      if (last >= 0) {
        answers.subList(last, answers.size()).clear();
        answers.add(false);
      }
      asked = 0;
      return last >= 0;
    }
  }
}
