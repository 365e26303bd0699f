package io.coppice.replicated.execute;

import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Scheduler.Lane;
import io.coppice.base.duty.Turn;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartState;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.queue.ReplicationQueue;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.replica.FormerSchema;
import io.coppice.replicated.replica.LocalTable;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.RecomputingAlters;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.SchemaHistory;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.znode.TableSchema;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Keeps a replica's definition as the table's znodes say it.
 *
 * <p>Since 20.3 an ALTER is an entry of the log, and a mutation where parts change. 18.16 only sets
 * the znodes, and each replica rewrites its parts under the names that they have. So it is done
 * here as long as any replica of the table keeps to that way. Thread-safe.
 */
public final class SchemaFollower {
  private static final Duration READ_MEANWHILE = Duration.ofMillis(200);

  private final Tenure tenure;
  private final Replica replica;
  private final LocalTable local;
  private final Turn turn;
  private final Duty following;
  private final Duty reshaping;
  private final Runnable watch = this::noticed;

  /** The texts that the local definition is known to agree with. */
  private volatile Optional<TableSchema> adopted = Optional.empty();

  private volatile Optional<TableSchema> announced = Optional.empty();
  private volatile boolean inPlace;
  private volatile boolean started;
  private volatile boolean everNoticed;

  /** The schema of a table, and the versions of its two nodes. */
  public record Versioned(TableSchema schema, int metadataVersion, int columnsVersion) {}

  public SchemaFollower(Tenure tenure) {
    this.tenure = tenure;
    this.replica = tenure.replica();
    this.local = replica.local();
    this.turn = new Turn(replica.services().scheduler(), "follow an ALTER");
    this.following = tenure.duty("follow an ALTER", Lane.COORDINATION, this::follow);
    this.reshaping = tenure.duty("rewrite parts after an ALTER", Lane.MERGE, this::reshape);
  }

  /** Follows by itself from now on. A call of {@link #follow()} has come before. */
  public void start() {
    started = true;
    tenure.onChange(
        () -> {
          if (inPlace) {
            reshaping.wake();
          }
        });
    if (everNoticed) {
      following.wake();
    }
  }

  private void noticed() {
    everNoticed = true;
    if (started) {
      following.wake();
    }
  }

  /** Makes the local definition what the table's is now, and tells that. */
  public Versioned follow() {
    return turn.take(
        () -> {
          Versioned now = read();
          if (now.metadataVersion() >= local.history().version()) {
            adopt(now.schema(), now.metadataVersion(), now.columnsVersion() > 0);
          }
          return now;
        });
  }

  /** Carries out ALTER_METADATA. */
  void follow(Action.AlterMetadata alter) {
    follow();
    turn.take(
        () -> {
          if (alter.alterVersion() > local.history().version()) {
            adopt(new TableSchema(alter.metadata(), alter.columns()), alter.alterVersion(), true);
          }
          return alter;
        });
  }

  /** Before a part of a version is taken: it must not be newer than the definition. */
  void require(int version) {
    if (version > local.history().version()) {
      tenure.session().sync();
      follow();
    }
  }

  private Versioned read() {
    Read metadata = Read.data(tenure.paths().metadata()).watched(watch);
    Read ofColumns = Read.data(tenure.paths().columns()).watched(watch);
    while (true) {
      List<Znode> nodes = tenure.requireAll(List.of(metadata, ofColumns, metadata));
      Znode before = nodes.get(0);
      Znode columns = nodes.get(1);
      Znode after = nodes.get(2);
      if (after.version() == before.version()) {
        replica.shard().noteSchema(after);
        return new Versioned(
            new TableSchema(after.text(), columns.text()), after.version(), columns.version());
      }
    }
  }

  private void adopt(TableSchema schema, int version, boolean altered) {
    SchemaHistory history = local.history();
    if (adopted.equals(Optional.of(schema)) && version == history.version()) {
      return;
    }
    boolean same = replica.schema().same(schema);
    if (!same && !altered && version == 0) {
      replica.schema().requireSame(schema); // no ALTER explains it: this is another table
    }
    if (!same || version > history.version()) {
      tenure.log().pull(); // for the mutations of these ALTERs
      FormerSchema.download(tenure);
      local.adopt(
          create -> schema.commenting(same ? create : schema.appliedTo(create)),
          history.continued(version, tenure.log().mutations()),
          // A new replica has the last definition, although its history begins at version 0.
          same ? List.of() : RecomputingAlters.between(tenure, history.version(), version));
    }
    inPlace = altered && tenure.peers().stream().anyMatch(Peer::classic);
    adopted = Optional.of(schema);
    if (!inPlace) {
      announce(schema);
    }
    tenure.changed();
  }

  /** Says in the replica's znodes that it is through with an ALTER. */
  private void announce(TableSchema schema) {
    TablePaths.OfReplica own = replica.own();
    List<Op> ops =
        new ArrayList<>(
            List.of(
                Op.set(own.of("metadata"), schema.metadata()),
                Op.set(own.of("columns"), schema.columns())));
    List<Optional<Znode>> nodes =
        tenure
            .session()
            .read(
                Stream.of(own.of("metadata"), own.of("columns"), own.metadataVersion())
                    .map(Read::data)
                    .toList());
    if (nodes.get(2).isPresent()) {
      ops.add(Op.set(own.metadataVersion(), Integer.toString(local.history().version())));
    }
    // An ALTER in 18.16's way waits for a write, even of the same texts.
    if (inPlace
        || IntStream.range(0, ops.size())
            .anyMatch(
                i ->
                    nodes
                        .get(i)
                        .filter(node -> Arrays.equals(node.data(), ops.get(i).data()))
                        .isEmpty())) {
      tenure.commit(ops);
    }
    announced = Optional.of(schema);
  }

  private void reshape() throws IOException {
    Optional<TableSchema> schema = adopted;
    boolean all = true;
    for (Part part : replica.parts().active()) {
      if (!local.outOfShape(part)) {
        continue;
      }
      all = false;
      if (tenure.queue().idle(part.name()) && !replica.parts().held(part)) {
        try (ReplicationQueue.Claim claim = tenure.queue().claim(List.of(part.name()))) {
          if (tenure.queue().idle(part.name()) && part.state() == PartState.ACTIVE) {
            rewrite(part.name(), List.of());
          }
        }
      }
    }
    if (!all) {
      reshaping.wakeIn(READ_MEANWHILE);
    } else if (!schema.equals(announced)) {
      turn.take(
          () -> {
            schema.filter(known -> schema.equals(adopted)).ifPresent(this::announce);
            return schema;
          });
    }
  }

  /**
   * Carries out CLEAR_COLUMN and CLEAR_INDEX. A fetch may have brought the result of a later merge
   * or mutation, which stays as it is.
   */
  void clear(PartName range, Alter.Element element, String name) throws IOException {
    List<PartName> later =
        tenure.queue().openIn(range.partition()).stream()
            .filter(entry -> !entry.sources().isEmpty())
            .map(entry -> entry.produces().get(0))
            .toList();
    for (Part part : replica.parts().active()) {
      boolean has = element == Alter.Element.INDEX || part.loaded().orElseThrow().holds(name);
      if (has
          && VirtualParts.holds(range, part.name())
          && !later.contains(part.name())
          && !rewrite(
              part.name(),
              List.of(new Alter.ClearElement(element, name, true, Optional.empty())))) {
        throw replica.error(
            ErrorCode.PART_IS_TEMPORARILY_LOCKED,
            "part %s is being read, so it cannot be cleared yet by CLEAR COLUMN or CLEAR INDEX; this is retried automatically",
            part.name());
      }
    }
  }

  private boolean rewrite(PartName part, List<Command> commands) throws IOException {
    replica.registry().noteRewriting(part);
    String directory =
        local.mutate(part, part, commands, replica.nowSeconds(), tenure::requireGoing);
    try {
      boolean rewritten = replica.parts().rewrite(part, directory);
      replica.registry().refresh(tenure, part);
      return rewritten;
    } finally {
      replica.registry().deleteTemporary(directory);
    }
  }
}
