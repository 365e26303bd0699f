package io.coppice.engine;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.replicated.producer.Mark;
import io.coppice.replicated.producer.MarkChange;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The marks of one producer in the tables of a {@link ProducerTree}, and what follows from them for
 * an insert. Confined to one thread.
 */
final class ProducerPosition {
  private final ProducerTree tree;
  private final ProducerSequence sequence;
  private final Map<ProducerTree, String> keys;
  private final Map<ProducerTree, Optional<Mark>> marks = new HashMap<>();

  /** Empty for a new producer. Marks in the targets are then those of an earlier source. */
  private final Optional<Mark> common;

  /**
   * Reads the marks.
   *
   * @param fresh false to trust remembered marks at which the insert continues
   */
  ProducerPosition(InsertRoute route, ProducerTree tree, ProducerSequence sequence, boolean fresh) {
    this.keys = ProducerKeys.of(route, tree, sequence.producer());
    this.tree = tree;
    this.sequence = sequence;
    // Targets first: a mark that is read later is then not behind them by mistake.
    for (ProducerTree node : tree.storing()) {
      MarkStore store = node.marks().orElseThrow();
      String key = keys.get(node);
      marks.put(
          node,
          store
              .remembered(key)
              .filter(mark -> !fresh && continues(mark))
              .or(() -> store.read(key)));
    }
    List<Mark> tops = tree.tops().stream().flatMap(top -> marks.get(top).stream()).toList();
    common = tops.isEmpty() ? Optional.empty() : Optional.of(ProducerTree.common(tops));
  }

  private boolean continues(Mark mark) {
    return mark.epoch() == sequence.epoch() && mark.next() == sequence.first();
  }

  private Optional<Mark> started() {
    return common.filter(mark -> mark.next() > 0);
  }

  private Optional<Mark> valid(ProducerTree node) {
    return common.flatMap(any -> marks.getOrDefault(node, Optional.empty()));
  }

  /** The highest epoch that any table has seen; -1 for a new producer. */
  long epoch() {
    return tree.storing().stream()
        .flatMap(node -> valid(node).stream())
        .mapToLong(Mark::epoch)
        .max()
        .orElse(-1);
  }

  /** The number at which the producer began. */
  long first() {
    return started().map(Mark::first).orElse(sequence.first());
  }

  /** Every table has the rows below this number. */
  long from() {
    return started().map(Mark::next).orElse(sequence.first());
  }

  /** From this number on, more tables lack the rows. */
  long until() {
    long from = from();
    return tree.storing().stream()
        .flatMap(node -> valid(node).stream())
        .mapToLong(Mark::next)
        .filter(next -> next > from)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /** Whether a table has the rows up to {@link #until} already. */
  boolean isAhead(ProducerTree node) {
    return valid(node).filter(mark -> mark.next() > from()).isPresent();
  }

  /**
   * @throws EngineException INVALID_TRANSACTION for a fenced writer; ARGUMENT_OUT_OF_BOUND for a
   *     gap
   */
  void requireInOrder() {
    if (epoch() > sequence.epoch()) {
      throw error(
          ErrorCode.INVALID_TRANSACTION,
          "the epoch %d is fenced by the epoch %d; this writer must stop"
              .formatted(sequence.epoch(), epoch()));
    }
    if (sequence.first() > from()) {
      throw error(
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          "the insert continues at %d, and %s lacks the rows from %d on; send those first"
              .formatted(sequence.first(), last().table().name().text(), from()));
    }
  }

  private ProducerTree last() {
    return tree.tops().stream()
        .min(Comparator.comparingLong(top -> valid(top).map(Mark::next).orElse(Long.MAX_VALUE)))
        .orElseThrow();
  }

  /** Refuses a row that would count as stored, and never was. */
  void requireNotBeforeFirst(long number) {
    if (number < first()) {
      throw error(
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          "the row %d comes before %d, where this producer began; send it under another name"
              .formatted(number, first()));
    }
  }

  private EngineException error(ErrorCode code, String what) {
    return EngineException.of(
        code, "producer '%s' of %s: %s", sequence.producer(), tree.table().name().text(), what);
  }

  /** A retry is answered only when the rows that it repeats have their quorum. */
  void awaitRepeated(InsertSettings settings) {
    for (ProducerTree node : tree.storing()) {
      if (valid(node).filter(mark -> mark.next() > sequence.first()).isPresent()) {
        node.marks().orElseThrow().awaitQuorum(keys.get(node), settings);
      }
    }
  }

  /** The change by which a table says that it has the rows below a number. */
  MarkChange change(ProducerTree node, long epoch, long next) {
    long own = valid(node).map(Mark::next).orElse(0L);
    return new MarkChange(
        keys.get(node), marks.get(node), new Mark(epoch, first(), Math.max(own, next)));
  }

  /**
   * Whether the marks must be stored before any row is. Otherwise a crash between two tables would
   * leave a producer that looks new, or a top that looks like a new view.
   */
  boolean needsStart() {
    return marks.size() > 1
        && tree.tops().stream()
            .anyMatch(top -> valid(top).filter(mark -> mark.next() >= from()).isEmpty());
  }

  /** Stores the marks as they are, with an epoch. */
  void store(long epoch) throws IOException {
    for (ProducerTree node : tree.storing()) {
      MarkChange change = change(node, epoch, from());
      if (!change.before().equals(Optional.of(change.after()))) {
        node.marks().orElseThrow().change(change);
      }
    }
  }
}
