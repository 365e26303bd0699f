package io.coppice.engine.producer;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.ProducerSequence;
import io.coppice.language.statement.SetProducer;
import io.coppice.replicated.producer.Position;
import io.coppice.replicated.producer.PositionChange;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * The positions of one producer in the tables of a {@link ProducerTree}, and what follows from them
 * for an insert. Confined to one thread.
 */
public final class ProducerState {
  private final InsertRoute route;
  private final ProducerTree tree;
  private final ProducerSequence sequence;
  private final ProducerKeys keys;

  /** Empty for a new producer. Positions in the targets are then those of an earlier source. */
  private final Optional<Position> common;

  private final Map<ProducerTree, Long> attempted;

  /** Reads the present positions. */
  public ProducerState(InsertRoute route, ProducerTree tree, ProducerSequence sequence)
      throws IOException {
    this(route, tree, sequence, true, Map.of());
  }

  /**
   * Reads the positions.
   *
   * @param fresh false to trust remembered positions at which the insert continues
   * @param attempted the positions to which this insert has tried to move some tables. A table that
   *     is there has the rows, even if the source turns out to have forgotten the producer
   * @throws EngineException UNKNOWN_STATUS_OF_TRANSACTION if a position is unknown
   */
  ProducerState(
      InsertRoute route,
      ProducerTree tree,
      ProducerSequence sequence,
      boolean fresh,
      Map<ProducerTree, Long> attempted)
      throws IOException {
    this.attempted = Map.copyOf(attempted);
    this.route = route;
    this.tree = tree;
    this.sequence = sequence;
    this.keys =
        new ProducerKeys(
            new ProducerSource(route, tree),
            sequence.producer(),
            position -> !fresh && continues(position));
    List<Position> tops = keys.tops();
    common = tops.isEmpty() ? Optional.empty() : Optional.of(ProducerTree.common(tops));
    requireKnown();
  }

  private void requireKnown() {
    for (ProducerTree node : tree.storing()) {
      Optional<Position> unknown = valid(node).filter(position -> !position.isKnown());
      if (unknown.isPresent()) {
        throw unknown(
            "it is unknown which of the producer's rows table "
                + node.table().name().text()
                + " has",
            unknown.get());
      }
    }
    // An insert that continues exactly there is right, whoever the position belongs to.
    for (Position position : keys.doubtful()) {
      if (position.sequence() != sequence.first()) {
        throw unknown(
            "a position that an earlier release wrote for a former view may belong to this"
                + " table or to another",
            position);
      }
    }
  }

  private EngineException unknown(String why, Position position) {
    return error(
        ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION,
        ("%s. The last known position is %s, but after a RESTORE or lost rows the right"
                + " one may be lower. Find the sequence number of the first row that the table"
                + " lacks, and put that number into %s")
            .formatted(
                why,
                position.sequence(),
                new SetProducer(sequence.producer(), position.sequence(), tree.table().name())
                    .text()));
  }

  private boolean continues(Position position) {
    return position.isKnown()
        && position.epoch() == sequence.epoch()
        && position.next() == sequence.first();
  }

  private Optional<Position> started() {
    return common.filter(position -> position.next() > 0);
  }

  private Optional<Position> valid(ProducerTree node) {
    return keys.position(node)
        .filter(own -> common.isPresent() || Objects.equals(attempted.get(node), own.next()));
  }

  /** The highest epoch that any table has seen; -1 for a new producer. */
  long epoch() {
    return tree.storing().stream()
        .flatMap(node -> valid(node).stream())
        .mapToLong(Position::epoch)
        .max()
        .orElse(-1);
  }

  /** The number at which the producer began. */
  long first() {
    return started().map(Position::first).orElse(sequence.first());
  }

  /** Every table has the rows below this number. */
  public long from() {
    return started().map(Position::next).orElse(sequence.first());
  }

  /** From this number on, more tables lack the rows. */
  long until() {
    long from = from();
    return tree.storing().stream()
        .flatMap(node -> valid(node).stream())
        .mapToLong(Position::next)
        .filter(next -> next > from)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /** Whether a table has the rows up to {@link #until} already. */
  boolean isAhead(ProducerTree node) {
    return valid(node).filter(position -> position.next() > from()).isPresent();
  }

  /**
   * Refuses an insert that does not follow the producer's position.
   *
   * @throws EngineException INVALID_TRANSACTION for a fenced writer; ARGUMENT_OUT_OF_BOUND for a
   *     gap
   */
  public void requireInOrder() {
    if (epoch() > sequence.epoch()) {
      throw error(
          ErrorCode.INVALID_TRANSACTION,
          ("this writer, with the epoch %s, is fenced: a newer writer with the epoch %s"
                  + " has taken over the producer's name, so this writer must stop")
              .formatted(sequence.epoch(), epoch()));
    }
    requireNoRowsSkipped();
    if (sequence.first() > from()) {
      throw error(
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          ("the insert begins at sequence number %s, and %s lacks the rows from %s on; send"
                  + " those first")
              .formatted(sequence.first(), last().table().name().text(), from()));
    }
  }

  /** A producer whose rows a RESTORE has taken away must not pass for a new one. */
  private void requireNoRowsSkipped() {
    long latest =
        keys.tops().stream().mapToLong(Position::latestBeginning).min().orElse(Long.MAX_VALUE);
    if (started().isEmpty() && sequence.first() > latest) {
      throw error(
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          ("the insert begins at sequence number %s, and %s no longer has the rows from %s"
                  + " on; send those first")
              .formatted(sequence.first(), last().table().name().text(), latest));
    }
  }

  private ProducerTree last() {
    return tree.tops().stream()
        .min(Comparator.comparingLong(top -> valid(top).map(Position::next).orElse(Long.MAX_VALUE)))
        .orElseThrow();
  }

  /** Refuses a row that would count as stored, and never was. */
  public void requireNotBeforeFirst(long number) {
    if (number < first()) {
      throw error(
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          ("sequence number %s is before %s, where this producer began, so the row would be"
                  + " skipped as a duplicate; send such rows under another producer name")
              .formatted(number, first()));
    }
  }

  private EngineException error(ErrorCode code, String what) {
    return EngineException.of(
        code, "producer '%s' of %s: %s", sequence.producer(), tree.table().name().text(), what);
  }

  /** A retry is answered only when the rows that it repeats are visible and have their quorum. */
  public void awaitRepeated(InsertSettings settings) {
    for (ProducerTree node : tree.storing()) {
      Optional<Long> next = valid(node).map(Position::next).filter(one -> one > sequence.first());
      if (next.isPresent()) {
        route.positions(node.table()).awaitQuorum(keys.key(node), next.get(), settings);
        node.table()
            .table()
            .orElseThrow()
            .storage()
            .context()
            .publications()
            .await(node.table().uuid());
      }
    }
  }

  /** The change by which a table says that it has the rows below a number. */
  public PositionChange change(ProducerTree node, long epoch, long next) {
    long own = valid(node).map(Position::next).orElse(0L);
    long after = Math.max(own, next);
    long first = after == 0 ? valid(node).map(Position::first).orElse(0L) : first();
    return new PositionChange(
        keys.key(node), keys.position(node), new Position(epoch, first, after), keys.rivals(node));
  }

  /**
   * Whether the positions must be stored before any row is. Otherwise a crash between two tables
   * would leave a producer that looks new, or a top that looks like a new view.
   */
  boolean needsStart() {
    return tree.storing().size() > 1
        && tree.tops().stream()
            .anyMatch(top -> valid(top).filter(position -> position.next() >= from()).isEmpty());
  }

  /** Stores the positions as they are, with an epoch. */
  void store(long epoch) throws IOException {
    for (ProducerTree node : tree.storing()) {
      PositionChange change = change(node, epoch, from());
      if (!change.before().equals(Optional.of(change.after()))) {
        route.positions(node.table()).change(change);
      }
    }
  }
}
