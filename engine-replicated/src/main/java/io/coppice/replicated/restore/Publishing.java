package io.coppice.replicated.restore;

import io.coppice.base.duty.Signal;
import io.coppice.coordination.Op;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.insert.InsertCommit;
import io.coppice.replicated.insert.NewPart;
import io.coppice.replicated.insert.ReplicatedInsert;
import io.coppice.replicated.producer.HeldPositions;
import io.coppice.replicated.producer.Position;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.RestoreReservation;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Tenures;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Predicate;

/**
 * Adds the saved parts of the replica that holds the {@link RestoreClaim} to the table, as inserts
 * with new block numbers, and the producers' positions that describe them. Confined to one thread.
 */
final class Publishing implements Tenures {
  private static final int PARTS_AT_ONCE = 100;

  private final Tenure tenure;
  private final Replica replica;
  private final SavedParts saved;
  private final HeldPositions positions;

  Publishing(Tenure tenure, SavedParts saved, HeldPositions positions) {
    this.positions = positions;
    this.tenure = tenure;
    this.replica = tenure.replica();
    this.saved = saved;
  }

  /** Adds the parts that an earlier attempt has not, and finishes the claim. */
  void run(RestoreClaim claim) throws IOException {
    Set<String> added = RestoreClaim.added(tenure.session(), replica.paths()).keySet();
    List<SavedParts.Saved> all = saved.list();
    SortedMap<String, Position> held =
        positions.ofParts(all.stream().map(SavedParts.Saved::name).toList());
    // The positions stay unknown if this replica is dropped before it has added all parts.
    publish(Position.unknown(held));
    List<SavedParts.Saved> left =
        all.stream().filter(part -> !added.contains(RestoreClaim.id(part))).toList();
    for (int from = 0; from < left.size(); from += PARTS_AT_ONCE) {
      tenure.requireGoing();
      add(left.subList(from, Math.min(left.size(), from + PARTS_AT_ONCE)), claim.schemaVersion());
    }
    publish(held);
    List<Op> ops = new ArrayList<>(List.of(claim.finishing(replica.paths())));
    RestoreReservation.heldBy(tenure.session(), replica).ifPresent(one -> ops.add(one.deleting()));
    tenure.commit(ops);
  }

  private void publish(SortedMap<String, Position> held) {
    if (!held.isEmpty()) {
      positions.znodes().edit(tenure, held.keySet()::contains, there -> there.putAll(held));
    }
  }

  private void add(List<SavedParts.Saved> batch, int schemaVersion) throws IOException {
    List<NewPart> parts = new ArrayList<>();
    try {
      for (SavedParts.Saved part : batch) {
        String directory = replica.registry().temporary("tmp_restore", part.name());
        // Level 1 says that rows with equal keys have been combined.
        PartName like =
            new PartName(part.name().partition(), 0, 0, Math.min(1, part.name().level()));
        parts.add(
            new NewPart(
                directory,
                like,
                saved.compact(part),
                part.header(),
                List.of(RestoreClaim.id(part)),
                true));
        saved.copy(part, directory, schemaVersion);
      }
      new InsertCommit(this, ReplicatedInsert.DEFAULT).run(parts);
    } finally {
      for (NewPart part : parts) {
        replica.registry().deleteTemporary(part.directory());
      }
    }
  }

  @Override
  public Replica replica() {
    return replica;
  }

  @Override
  public <T> T during(Work<T> work) {
    try {
      return work.run(tenure);
    } catch (IOException e) {
      throw replica.typed(e);
    }
  }

  /** No later tenure can begin while this one is restoring. */
  @Override
  public boolean await(Signal signal, Duration limit, Predicate<Tenure> condition) {
    return !tenure.ended() && condition.test(tenure);
  }
}
