package io.coppice.replicated.insert;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.SessionLostException;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.producer.PositionChange;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.transaction.LoggedTransaction;
import io.coppice.replicated.transaction.PendingTransactions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The commit of a transaction: the parts, ids and positions of several tables in one multi. The
 * tables have one ZooKeeper, and this server has one name in all. Confined to one thread; it
 * commits once.
 */
public final class JointCommit {
  private final List<InsertCommit> tables;
  private final Replica first;
  private Optional<PendingTransactions.Commit> announced = Optional.empty();
  private boolean committed;
  private List<Op> premises = List.of();
  private boolean premiseFailed;

  /** Only parts tell afterwards whether a request has arrived, and a commit may have none. */
  private Optional<SessionLostException> unresolved = Optional.empty();

  /**
   * @param tables each has been given its parts with {@link InsertCommit#adding}
   */
  public JointCommit(List<InsertCommit> tables) {
    this.tables = List.copyOf(tables);
    this.first = tables.get(0).tenures.replica();
  }

  /**
   * Commits all or nothing, and waits until this server shows it.
   *
   * @throws EngineException UNKNOWN_STATUS_OF_TRANSACTION if it is or may be committed;
   *     SERIALIZATION_ERROR if another writer has brought an id or moved a position. After any
   *     other error nothing is committed
   */
  public void run() throws IOException {
    runIf(List.of());
  }

  /**
   * As {@link #run}, with further checks in the multi.
   *
   * @return false if one of them has failed. Nothing is committed then, and it may be called again
   */
  public boolean runIf(List<Op> checks) {
    premises = List.copyOf(checks);
    premiseFailed = false;
    try {
      for (int attempt = 0; !isCommitted(); attempt++) {
        if (attempt == Znodes.MOST_ATTEMPTS) {
          throw Znodes.overtaken("commit a transaction of " + first);
        }
        attemptOrResolve();
        if (premiseFailed) {
          if (unresolved.isPresent()) {
            throw unresolved.get(); // the earlier request may have arrived
          }
          return false;
        }
      }
      awaitShown();
      tables.forEach(InsertCommit::awaitQuorum);
      return true;
    } catch (PositionChange.Overtaken e) {
      throw unresolved
          .map(this::unknown)
          .orElseGet(() -> conflict("another insert of the same producer came first", e));
    } catch (RuntimeException e) {
      if (!isCommitted() && !isInDoubt() && unresolved.isEmpty()) {
        throw e;
      }
      throw unknown(e);
    }
  }

  private EngineException unknown(Exception cause) {
    return new EngineException(
        ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION,
        ("%s: the transaction %s; run it again: its inserts are not stored twice, unless"
                + " SYSTEM RESTORE REPLICA has run since. The cause: %s")
            .formatted(
                first,
                isCommitted() ? "is committed, but not confirmed" : "may have been committed",
                cause.getMessage()),
        cause);
  }

  private Stream<PartCommit> parts() {
    return tables.stream().flatMap(table -> table.parts().stream());
  }

  private boolean isCommitted() {
    return committed || parts().anyMatch(part -> part.taken().isPresent());
  }

  private boolean isInDoubt() {
    return parts().anyMatch(PartCommit::inDoubt);
  }

  private void attemptOrResolve() {
    try {
      tables.forEach(InsertCommit::prepareQuorum);
      enter(new ArrayList<>());
    } catch (SessionLostException e) {
      if (parts().findAny().isEmpty()) {
        unresolved = Optional.of(e);
      }
      // The new tenure of a table fences the request, and decides on its parts.
      boolean back = tables.stream().allMatch(InsertCommit::awaitTenure);
      if (!isCommitted() && (!back || isInDoubt())) {
        throw e;
      }
    }
  }

  private Void enter(List<Tenure> entered) {
    return tables
        .get(entered.size())
        .tenures
        .during(
            tenure -> {
              entered.add(tenure);
              return entered.size() < tables.size() ? enter(entered) : attempt(entered);
            });
  }

  private Void attempt(List<Tenure> tenures) throws IOException {
    tenures.forEach(Tenure::requireGoing); // so all have the same session
    List<Op> checks = new ArrayList<>(premises);
    for (Tenure tenure : tenures) {
      checks.addAll(tenure.guards().checks());
      tenures.forEach(other -> tenure.guards().requireSameShard(other.guards()));
    }
    tenures.forEach(tenure -> tenure.guards().link(tenures.stream().map(Tenure::guards).toList()));
    // Beginning may wait, so no table holds a block number yet.
    List<CommitAttempt> attempts = new ArrayList<>();
    for (int i = 0; i < tables.size(); i++) {
      attempts.add(tables.get(i).begin(tenures.get(i), tables.get(i).parts()));
    }
    announced = Optional.empty();
    try {
      closing(attempts, 0, () -> send(tenures, attempts, checks));
    } finally {
      if (!isCommitted() && !isInDoubt()) {
        announced.ifPresent(PendingTransactions.Commit::withdraw);
      } else {
        announced.ifPresent(PendingTransactions.Commit::end);
      }
    }
    for (int i = 0; i < tables.size(); i++) {
      tables.get(i).conclude(tenures.get(i), attempts.get(i));
    }
    if (parts().anyMatch(part -> !part.known.isEmpty())) {
      throw conflict("another insert has stored the same rows meanwhile", null);
    }
    return null;
  }

  private static void closing(List<CommitAttempt> attempts, int from, Tenure.Work work)
      throws IOException {
    if (from == attempts.size()) {
      work.run();
      return;
    }
    try (CommitAttempt attempt = attempts.get(from)) {
      closing(attempts, from + 1, work);
    }
  }

  private void send(List<Tenure> tenures, List<CommitAttempt> attempts, List<Op> checks)
      throws IOException {
    attempts.forEach(CommitAttempt::number);
    if (attempts.stream().anyMatch(attempt -> !attempt.unnumbered().isEmpty())) {
      return;
    }
    SortedMap<String, List<PartName>> names = new TreeMap<>();
    for (int i = 0; i < tables.size(); i++) {
      names.put(tenures.get(i).paths().root(), attempts.get(i).names());
    }
    names.values().removeIf(List::isEmpty);
    LoggedTransaction logged = new LoggedTransaction(names);
    if (logged.hasSeveralParts()) {
      announced =
          Optional.of(first.transactions().orElseThrow().announce(logged, first.nowSeconds()));
    }
    for (CommitAttempt attempt : attempts) {
      if (!attempt.place(logged.hasSeveralParts() ? logged.text() : "")) {
        return;
      }
    }
    MultiResult result = CommitAttempt.sendTogether(attempts, checks);
    committed = result instanceof MultiResult.Committed;
    if (result instanceof MultiResult.Refused refused && refused.index() < checks.size()) {
      premiseFailed = refused.index() >= 0 && refused.index() < premises.size();
      tenures.forEach(tenure -> tenure.guards().refused());
    }
  }

  /** The next statement of the client must find the rows, also after a power cut. */
  private void awaitShown() {
    if (announced.isEmpty()) {
      return;
    }
    PendingTransactions.Commit own = announced.get();
    if (!own.isShown() && !tables.get(0).await(own::isShown)) {
      throw first.error(
          ErrorCode.TIMEOUT_EXCEEDED,
          "the transaction is committed, but its rows are not yet visible on this server; do not run it again. SYSTEM SYNC REPLICA waits until the rows are visible");
    }
  }

  private EngineException conflict(String what, Throwable cause) {
    return new EngineException(
        ErrorCode.SERIALIZATION_ERROR,
        "%s: %s; run the transaction again".formatted(first, what),
        cause);
  }
}
