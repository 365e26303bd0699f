package io.coppice.replicated.restore;

import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Znode;
import io.coppice.language.parse.Parser;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.replica.DetachedNotes;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.SchemaHistory;
import io.coppice.replicated.replica.Znodes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The columns that were dropped or renamed while a replica was away, as its restore learns of them.
 * Its detached parts have not followed those ALTERs. Stateless.
 *
 * <pre>
 *   temp/coppice_restore/removed_columns_v1     version of the lost schema TAB command
 * </pre>
 */
public final class MissedAlters {
  private static final String NODE = RestoreClaim.NODE + "/removed_columns_v1";
  private static final int MAX_COMMANDS = 1000;

  private MissedAlters() {}

  /** The operations by which the first replica tells the others of the ALTERs that it knows. */
  static List<Op> telling(Replica replica, Coordinator session) {
    String text =
        replica.local().history().changes().descendingMap().entrySet().stream()
            .flatMap(
                one ->
                    one.getValue().stream()
                        .filter(command -> removed(command).isPresent())
                        .map(command -> one.getKey() + "\t" + command.text() + "\n"))
            .limit(MAX_COMMANDS)
            .collect(Collectors.joining());
    String path = replica.paths().of(NODE);
    return text.isEmpty() || session.get(path).isPresent()
        ? List.of()
        : List.of(Op.create(path, text));
  }

  /** Notes what the parts have missed. The replica still has its old definition and version. */
  static void note(Replica replica, Coordinator session, List<DetachedNotes.Copy> saved)
      throws IOException {
    int version = replica.local().history().version();
    boolean renumbered = isRenumbered(replica, session);
    List<Command> missed = new ArrayList<>();
    if (renumbered) {
      Znodes.text(session.get(replica.paths().of(NODE)))
          .lines()
          .map(line -> line.split("\t", 2))
          .filter(fields -> Integer.parseInt(fields[0]) > version)
          .forEach(fields -> missed.addAll(Parser.alterCommands(fields[1])));
      add(replica, replica.registry().notes().detached(), missed);
    }
    // The replica follows the table's present mutations before it detaches the saved parts.
    changes(replica, session)
        .tailMap(renumbered ? 0 : version, false)
        .values()
        .forEach(missed::addAll);
    add(replica, saved, missed);
  }

  /**
   * Whether the table still lists ALTERs that the replica has followed, because only the replica's
   * znodes were lost. It must then keep its history, or its detached parts would follow them twice.
   */
  static boolean sharesHistory(Replica replica, Coordinator session) {
    SchemaHistory own = replica.local().history();
    if (own.changes().isEmpty() || isRenumbered(replica, session)) {
      return false;
    }
    Map<Integer, List<Command>> listed = changes(replica, session).headMap(own.version(), true);
    return !listed.isEmpty()
        && own.changes().entrySet().containsAll(listed.entrySet())
        && session.get(replica.paths().metadata()).map(Znode::version).orElse(0) >= own.version();
  }

  /** Whether the table was restored since the replica was last active. */
  private static boolean isRenumbered(Replica replica, Coordinator session) {
    return RestoreClaim.read(session, replica.paths()).isPresent()
        && session.get(RestoreClaim.member(replica)).isEmpty();
  }

  /** The history that the table's mutations tell. */
  private static NavigableMap<Integer, List<Command>> changes(
      Replica replica, Coordinator session) {
    NavigableMap<Integer, List<Command>> changes = new TreeMap<>();
    for (Znode node : Znodes.data(session, replica.paths().mutations()).values()) {
      MutationEntry mutation = MutationEntry.parse(node.text());
      List<Command> kept =
          mutation.parsedCommands().orElse(List.of()).stream()
              .filter(SchemaHistory::keeps)
              .toList();
      if (mutation.alterVersion() > 0 && !kept.isEmpty()) {
        changes.put(mutation.alterVersion(), kept);
      }
    }
    return changes;
  }

  private static void add(Replica replica, List<DetachedNotes.Copy> copies, List<Command> missed)
      throws IOException {
    String text =
        missed.stream()
            .filter(
                command -> removed(command).filter(name -> hasColumn(replica, name)).isPresent())
            .map(Command::text)
            .distinct()
            .collect(Collectors.joining(", "));
    if (!text.isEmpty()) {
      replica
          .registry()
          .notes()
          .edit(
              copies,
              old ->
                  new DetachedNotes.Note(
                      old.origin(),
                      old.missed().isEmpty() || old.missed().equals(text)
                          ? text
                          : old.missed() + ", " + text));
    }
  }

  /**
   * Refuses a detached part that would lose the values of a renamed column, or show those of a
   * dropped one.
   */
  public static void requireHarmless(Replica replica, String detached, DetachedNotes.Note note) {
    if (note.missed().isEmpty()) {
      return;
    }
    for (Command command : Parser.alterCommands(note.missed())) {
      String name = removed(command).orElseThrow();
      if (command instanceof Alter.RenameColumn
          || hasColumn(replica, name)
          || replica.local().history().since(0).stream()
              .anyMatch(
                  later ->
                      later instanceof Alter.RenameColumn rename && isOf(rename.from(), name))) {
        throw replica.error(
            ErrorCode.INCOMPATIBLE_COLUMNS,
            "can't attach detached/%s, and nothing was attached: the command %s was never"
                + " applied to this part, and can no longer be, because this replica was restored"
                + " since. Attach it on another replica, or set %s = 1 to take its columns as"
                + " they are, which can lose or mix up values",
            detached,
            command.text(),
            ChangeKeys.COPPICE_ALLOW_VALUE_LOSS);
      }
    }
  }

  private static boolean hasColumn(Replica replica, String name) {
    return replica.local().create().columns().stream()
        .anyMatch(column -> isOf(column.name(), name));
  }

  /** A name may stand for all columns of a Nested one. */
  private static boolean isOf(String column, String name) {
    return column.equals(name) || column.startsWith(name + ".");
  }

  private static Optional<String> removed(Command command) {
    if (command instanceof Alter.DropElement drop && drop.element() == Alter.Element.COLUMN) {
      return Optional.of(drop.name());
    }
    return command instanceof Alter.RenameColumn rename
        ? Optional.of(rename.from())
        : Optional.empty();
  }
}
