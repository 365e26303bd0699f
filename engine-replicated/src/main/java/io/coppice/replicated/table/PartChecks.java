package io.coppice.replicated.table;

import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Scheduler.Lane;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.MissingObject;
import io.coppice.coordination.SessionLostException;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.exchange.PartSource;
import io.coppice.replicated.queue.Activity;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.SharedHolds;
import io.coppice.replicated.replica.SharedParts;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.shared.ListedPart;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;

/**
 * Lends parts to who fetches them, and looks through those that anybody suspects. A broken one ends
 * the tenure: recovery then sets it aside and asks for it, with nothing else at work. Thread-safe.
 */
final class PartChecks implements PartSource {
  private final ReplicaRestarter restarter;
  private final Replica replica;
  private final Duty checking;
  private final NavigableSet<PartName> suspected = new ConcurrentSkipListSet<>();
  private final Set<PartName> broken = new ConcurrentSkipListSet<>();

  PartChecks(ReplicaRestarter restarter) {
    this.restarter = restarter;
    this.replica = restarter.replica();
    this.checking =
        new Duty(replica.services().scheduler(), replica.time(), Lane.MERGE, this::check);
  }

  @Override
  public Optional<PartSource.Lent> lend(PartName part) {
    if (replica.stopped().contains(Activity.REPLICATED_SENDS)) {
      throw replica.error(
          ErrorCode.ABORTED,
          "this replica's sends of parts are stopped; run SYSTEM START REPLICATED SENDS on it");
    }
    return replica
        .parts()
        .lend(part)
        .map(
            held ->
                new PartSource.Lent(replica.local().directory().within(part.text()), held::close));
  }

  @Override
  public void damaged(PartName part) {
    suspected.add(part);
    wake();
  }

  /** Goes on with those that wait. */
  void wake() {
    if (!suspected.isEmpty()) {
      checking.wake();
    }
  }

  int waiting() {
    return suspected.size();
  }

  /** Those that recovery has yet to deal with. */
  Set<PartName> broken() {
    return broken;
  }

  /** Fetching a shared part again only helps if its local files are not those of its manifest. */
  private boolean isRepairable(Tenure tenure, PartName part) {
    if (replica.shared().isEmpty()) {
      return true;
    }
    SharedParts shared = replica.shared().get();
    try {
      List<ListedPart> held = SharedHolds.held(tenure, List.of(part), false);
      return held.isEmpty() || !shared.isIntact(part, shared.manifest(held.get(0)));
    } catch (IOException | EngineException e) {
      tenure.requireGoing();
      return false; // the bucket gives no manifest to fetch
    }
  }

  /** A lost object is left to the status, since no fetch brings it back. */
  private Optional<String> damage(Tenure tenure, PartName part) {
    return replica
        .parts()
        .lend(part)
        .flatMap(
            lent -> {
              try (lent) {
                return replica.local().damage(part.text(), part, tenure::requireGoing);
              } catch (EngineException e) {
                if (!MissingObject.caused(e)) {
                  throw e;
                }
                replica.log(Level.ERROR, "part %s has lost an object: %s", part, e.getMessage());
                return Optional.empty();
              }
            });
  }

  private void check() {
    Optional<Tenure> tenure = restarter.enter();
    try {
      while (tenure.isPresent() && !tenure.get().ended() && !suspected.isEmpty()) {
        PartName part = suspected.first();
        Optional<String> damage = damage(tenure.get(), part);
        if (damage.isPresent() && !isRepairable(tenure.get(), part)) {
          replica.log(
              Level.ERROR,
              "part %s is broken in the bucket, and no replica has another copy; detach its partition and attach the other parts, or restore a backup: %s",
              part,
              damage.get());
        } else if (damage.isPresent()) {
          replica.log(Level.ERROR, "part %s is broken: %s", part, damage.get());
          broken.add(part);
          tenure.get().end("part " + part + " is broken");
        }
        suspected.remove(part);
      }
    } catch (SessionLostException e) {
      replica.log(Level.DEBUG, "a part stays suspected until the next epoch: %s", e.getMessage());
    } catch (EngineException e) {
      if (e.code() != ErrorCode.S3_ERROR) {
        throw e;
      }
      replica.log(Level.WARNING, "a suspected part is checked later: %s", e.getMessage());
      checking.wakeIn(Duration.ofSeconds(30));
    } finally {
      tenure.ifPresent(Tenure::leave);
      replica.progress().raise();
    }
  }
}
