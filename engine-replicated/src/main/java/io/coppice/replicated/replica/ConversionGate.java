package io.coppice.replicated.replica;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.replicated.log.MutationEntry;
import java.time.Duration;
import java.util.List;

/**
 * Holds new parts back between an ALTER's last check of the stored values and its commit.
 * Thread-safe.
 *
 * <p>The ALTER creates the ephemeral znode {@code coppice_v1_converting-N} below {@code
 * nonincrement_block_numbers}, which every table has and nothing else uses, and raises the version
 * of that parent. The commit of a part requires a version at which there was no such znode. So
 * either the ALTER sees the part, or its writer sees the new types.
 */
public final class ConversionGate {
  private static final String PARENT = "nonincrement_block_numbers";
  private static final String PREFIX = "coppice_v1_converting-";
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final Tenure tenure;

  /** The local definition has all conversions and recomputations up to this version. */
  private volatile int openVersion;

  ConversionGate(Tenure tenure) {
    this.tenure = tenure;
  }

  private String parent() {
    return tenure.paths().of(PARENT);
  }

  /** Closes the gate, and returns the operation that opens it. */
  public Op close() {
    return Op.delete(
        tenure
            .commit(
                List.of(
                    Op.create(Op.Kind.CREATE_EPHEMERAL_SEQUENTIAL, parent() + "/" + PREFIX, ""),
                    Op.set(parent(), "")))
            .get(0));
  }

  /** The check for the commit of a part that fits the local definition after this call. */
  public Op unchanged() {
    return Op.check(parent(), openVersion);
  }

  /** Whether an operation is from {@link #unchanged}. */
  public boolean isCheck(Op op) {
    return op.path().equals(parent());
  }

  /**
   * Waits until the gate is open and the local definition has the new types.
   *
   * @return as {@link #unchanged}
   * @throws EngineException TIMEOUT_EXCEEDED
   */
  public Op await(Tenures tenures) {
    tenure.session().sync();
    if (!Cancellation.current().await(tenure.replica().news(), TIMEOUT, () -> pass(tenures))) {
      throw tenure
          .replica()
          .error(
              ErrorCode.TIMEOUT_EXCEEDED,
              "the insert has waited %d s for a MODIFY COLUMN, which is checking the stored"
                  + " values; try again",
              TIMEOUT.toSeconds());
    }
    return unchanged();
  }

  private boolean pass(Tenures tenures) {
    tenure.requireGoing();
    Znode node = tenure.require(tenure.watched(Read.children(parent())));
    if (node.children().stream().anyMatch(name -> name.startsWith(PREFIX))) {
      return false;
    }
    if (node.version() != openVersion && mayLackConversion()) {
      tenures.followSchema();
    }
    openVersion = node.version();
    return true;
  }

  /** Following other ALTERs is left to the replica, because that can wait for this insert. */
  private boolean mayLackConversion() {
    if (!tenure.replica().allCurrent()) {
      return true;
    }
    SchemaHistory own = tenure.replica().local().history();
    if (tenure.require(Read.data(tenure.paths().metadata())).version() == own.version()) {
      return false;
    }
    tenure.log().pull();
    return tenure.log().mutations().entries().values().stream()
        .filter(mutation -> mutation.alterVersion() > own.version())
        .flatMap(mutation -> mutation.parsedCommands().orElse(List.of()).stream())
        .anyMatch(command -> SchemaHistory.keeps(command) || MutationEntry.computesColumn(command));
  }
}
