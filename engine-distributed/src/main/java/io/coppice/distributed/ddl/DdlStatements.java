package io.coppice.distributed.ddl;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.QueryTables;
import io.coppice.language.rewrite.StatementRewriter;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.setting.PartKeys;
import io.coppice.language.setting.ReplicaKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.Drop;
import io.coppice.language.statement.DropReplica;
import io.coppice.language.statement.ExchangeTables;
import io.coppice.language.statement.Kill;
import io.coppice.language.statement.OptimizeTable;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Rename;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.SyncDatabaseReplica;
import io.coppice.language.statement.SyncReplica;
import io.coppice.language.statement.SystemCommand;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.TruncateTable;
import io.coppice.language.statement.UpdateRows;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** What the queue needs to know about the statements that it carries. Stateless. */
public final class DdlStatements {
  private static final Set<Class<? extends Alter.Command>> ON_PARTS =
      Set.of(
          Alter.DropPartition.class,
          Alter.DetachPartition.class,
          Alter.AttachPartition.class,
          Alter.ReplacePartition.class,
          Alter.MovePartitionToTable.class,
          Alter.MovePartitionToDisk.class,
          Alter.FetchPartition.class,
          Alter.ForgetPartition.class,
          Alter.FreezePartition.class,
          Alter.UnfreezePartition.class);

  private static final Set<Class<? extends Alter.Command>> PER_REPLICA =
      Set.of(
          Alter.ModifySetting.class,
          Alter.ResetSetting.class,
          Alter.ModifyComment.class,
          Alter.ModifyQuery.class,
          Alter.MovePartitionToDisk.class,
          Alter.FreezePartition.class,
          Alter.UnfreezePartition.class);

  private DdlStatements() {}

  /** The statement with a database in every name of a table. */
  public static Statement qualified(Statement statement, String database) {
    return statement instanceof Backup backup
        ? backup.in(database)
        : renamed(statement, name -> name.in(database));
  }

  /** The statement of a database's log, whose subjects are in that database whatever its name. */
  static Statement movedTo(Statement statement, String database) {
    return statement instanceof Rename || statement instanceof ExchangeTables
        ? renamed(statement, name -> TableName.of(database, name.table()))
        : qualified(statement, database);
  }

  /** The statement as a database's log has it: without the database of its subject. */
  static Statement forLog(Statement statement) {
    if (statement instanceof CreateTable create) {
      return create.withoutDatabase();
    }
    if (statement instanceof Alter alter) {
      return new Alter(TableName.of(alter.table().table()), alter.commands(), alter.settings());
    }
    return statement instanceof Rename || statement instanceof ExchangeTables
        ? statement
        : renamed(statement, name -> TableName.of(name.table()));
  }

  /**
   * The tables that a statement names, its subject first. Of queries, only those of a view count.
   */
  public static List<TableName> tables(Statement statement) {
    List<TableName> names = new ArrayList<>();
    renamed(
        statement,
        name -> {
          names.add(name);
          return name;
        });
    return names;
  }

  /** Whether a statement can change or remove rows of a table, or change its columns. */
  static boolean changes(Statement statement, TableName table) {
    return changesInPlace(statement)
        && tables(statement).stream()
            .anyMatch(name -> name.in(table.database().orElseThrow()).equals(table));
  }

  /** Whether a statement changes the rows or the definition of a table that it leaves in place. */
  static boolean changesInPlace(Statement statement) {
    return statement instanceof Alter
        || statement instanceof DeleteRows
        || statement instanceof UpdateRows
        || statement instanceof TruncateTable;
  }

  /**
   * Whether a statement can remove or overwrite stored values of a table that it leaves in place.
   */
  static boolean losesValues(Statement statement) {
    return statement instanceof Alter alter
        ? alter.commands().stream()
            .anyMatch(
                command ->
                    removesRows(command)
                        || isMutation(command)
                        || (command instanceof Alter.DropElement drop
                            && drop.element() == Alter.Element.COLUMN))
        : changesInPlace(statement);
  }

  /** Whether a change of the definition can leave other values behind when it is taken back. */
  static boolean redefinesValues(Statement statement) {
    return statement instanceof Alter alter
        && alter.commands().stream()
            .anyMatch(
                command ->
                    command instanceof Alter.ModifyTtl
                        || command instanceof Alter.ModifyColumn
                        || command instanceof Alter.RenameColumn);
  }

  /** Whether a statement drops or replaces a table. */
  static boolean endsTable(Statement statement) {
    return statement instanceof Drop
        || (statement instanceof CreateTable create && create.orReplace());
  }

  /** Whether an ALTER command takes rows out of its table. */
  public static boolean removesRows(Alter.Command command) {
    return command instanceof Alter.Delete
        || (command instanceof Alter.DropPartition drop && !drop.detached())
        || command instanceof Alter.DetachPartition
        || (command instanceof Alter.ReplacePartition copy && copy.replace())
        || command instanceof Alter.MovePartitionToTable;
  }

  /** Whether an insert can have another effect before a statement than after it. */
  static boolean affectsInserts(Statement statement) {
    return !(statement instanceof OptimizeTable
        || statement instanceof SystemCommand
        || statement instanceof SyncReplica
        || statement instanceof SyncDatabaseReplica
        || statement instanceof DropReplica
        || statement instanceof Kill
        || statement instanceof Backup);
  }

  private static Statement renamed(Statement statement, UnaryOperator<TableName> to) {
    if (statement instanceof CreateTable create
        && create.source().orElse(null) instanceof CreateTable.Source.Like like
        && like.withRows()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "CLONE AS is not supported ON CLUSTER; create the table with AS, and then run"
              + " ATTACH PARTITION ALL FROM on one replica of each shard");
    }
    return new StatementRewriter() {
      @Override
      protected TableName table(TableName name) {
        return to.apply(name);
      }

      @Override
      protected Query.Body viewQuery(Query.Body body) {
        return QueryTables.of(body).renamed(to);
      }
    }.statement(statement);
  }

  /**
   * Splits a statement into steps that each take effect atomically. They give the result of its
   * commands in their written order.
   *
   * @param replicated whether the statement's table is
   * @param onRows tells the ALTER commands that change rows
   */
  public static List<Statement> steps(
      Statement statement, boolean replicated, Predicate<Alter.Command> onRows) {
    List<Statement> steps = new ArrayList<>();
    if (statement instanceof Rename s) {
      s.pairs().forEach(pair -> steps.add(new Rename(s.database(), List.of(pair))));
    } else if (statement instanceof Drop s) {
      s.names().forEach(name -> steps.add(s.of(List.of(name))));
    } else if (statement instanceof Alter s) {
      groups(s.commands(), replicated, onRows).stream()
          .filter(group -> !group.isEmpty())
          .forEach(group -> steps.add(new Alter(s.table(), group, s.settings())));
    } else {
      steps.add(statement);
    }
    return steps;
  }

  /** Divides a step before each subquery of its own table, which must see the commands ahead. */
  static List<Statement> beforeSubqueries(Statement step) {
    if (!(step instanceof Alter alter)) {
      return List.of(step);
    }
    List<Statement> steps = new ArrayList<>();
    List<Alter.Command> commands = new ArrayList<>();
    for (Alter.Command command : alter.commands()) {
      if (!commands.isEmpty() && expressions(command).anyMatch(one -> reads(one, alter.table()))) {
        steps.add(new Alter(alter.table(), List.copyOf(commands), alter.settings()));
        commands.clear();
      }
      commands.add(command);
    }
    steps.add(new Alter(alter.table(), commands, alter.settings()));
    return steps;
  }

  private static Stream<Expression> expressions(Alter.Command command) {
    if (command instanceof Alter.Update update) {
      return Stream.concat(
          Stream.of(update.where()),
          update.assignments().stream().map(CreateTable.Assignment::expression));
    }
    return command instanceof Alter.Delete delete ? Stream.of(delete.where()) : Stream.empty();
  }

  private static boolean reads(Expression expression, TableName table) {
    return expression instanceof Expression.Subquery subquery
            && subquery.body() instanceof Query.Body body
        ? QueryTables.of(body).all().stream().anyMatch(name -> name.table().equals(table.table()))
        : expression.children().stream().anyMatch(child -> reads(child, table));
  }

  /**
   * The commands from the first {@linkplain #isOrderedPartCommand command about parts} that follows
   * a change of values. They run as a statement of their own, because commands about parts
   * otherwise run first.
   */
  public static List<Alter.Command> afterMutation(List<Alter.Command> commands) {
    return commands.stream()
        .skip(firstMutation(commands))
        .dropWhile(one -> !isOrderedPartCommand(one))
        .toList();
  }

  /**
   * Whether a command cannot share a step with earlier ones, because a column would be renamed and
   * also modified or renamed again.
   */
  @Internal
  public static boolean followsRename(List<Alter.Command> earlier, Alter.Command command) {
    return earlier.stream()
        .anyMatch(
            other ->
                renamesModified(other, command)
                    || renamesModified(command, other)
                    || (other instanceof Alter.RenameColumn first
                        && command instanceof Alter.RenameColumn second
                        && List.of(first.from(), first.to()).contains(second.from())));
  }

  private static boolean renamesModified(Alter.Command one, Alter.Command other) {
    return one instanceof Alter.RenameColumn rename
        && other instanceof Alter.ModifyColumn modify
        && List.of(rename.from(), rename.to()).contains(modify.column().name());
  }

  /** A column's name has other values too when it is given up and then used again. */
  private static int firstMutation(List<Alter.Command> commands) {
    Set<String> freed = new HashSet<>();
    for (int i = 0; i < commands.size(); i++) {
      Alter.Command command = commands.get(i);
      if (isMutation(command)
          || (command instanceof Alter.AddColumn add && reuses(freed, add.column().name()))
          || (command instanceof Alter.RenameColumn rename && reuses(freed, rename.to()))) {
        return i;
      }
      if (command instanceof Alter.RenameColumn rename) {
        freed.add(rename.from());
      } else if (command instanceof Alter.DropElement drop
          && drop.element() == Alter.Element.COLUMN) {
        freed.add(drop.name());
      }
    }
    return commands.size();
  }

  /** The name of a Nested column stands for those of its arrays. */
  private static boolean reuses(Set<String> freed, String name) {
    return freed.stream()
        .anyMatch(
            one -> one.equals(name) || one.startsWith(name + ".") || name.startsWith(one + "."));
  }

  /** FREEZE ignores pending mutations, and a part's name changes when they end. */
  private static boolean needsMutatedParts(Alter.Command command) {
    return command instanceof Alter.FreezePartition
        || (command instanceof Alter.DetachPartition detach
            && detach.partition() instanceof PartitionId.Part)
        || (command instanceof Alter.DropPartition drop
            && drop.partition() instanceof PartitionId.Part);
  }

  /** Lets the mutations of an ALTER end on the active replicas, if a later step needs that. */
  @Internal
  public static Alter awaitingMutations(Alter alter, Map<String, Literal> ofEntry) {
    Map<String, Literal> settings = new LinkedHashMap<>(alter.settings());
    Map<String, Literal> all = new LinkedHashMap<>(ofEntry);
    all.putAll(settings);
    Set<SettingKey<Long>> waits = new HashSet<>(waitsBefore(afterMutation(alter.commands())));
    // DROP and RENAME of a column are refused while a mutation needs it.
    if (alter.commands().stream()
        .dropWhile(one -> !isMutation(one) || one instanceof Alter.ClearElement)
        .anyMatch(one -> one instanceof Alter.RenameColumn || one instanceof Alter.DropElement)) {
      waits.add(ChangeKeys.MUTATIONS_SYNC);
    }
    for (SettingKey<Long> sync : waits) {
      if (sync.in(all) < 2) {
        sync.names().forEach(name -> settings.put(name, Literal.IntegerLiteral.of(3)));
      }
    }
    // Each replica catches up by itself before it runs the commands about its own files.
    return awaitingRemovals(
        new Alter(alter.table(), alter.commands(), settings), ofEntry, one -> !perReplica(one));
  }

  /** Lets parts leave this replica before a later command of their ALTER uses its files. */
  public static Alter awaitingRemovals(Alter alter) {
    return awaitingRemovals(alter, Map.of(), any -> true);
  }

  /**
   * The same for some of the later commands.
   *
   * @param ofEntry the settings that hold unless the statement has its own
   */
  private static Alter awaitingRemovals(
      Alter alter, Map<String, Literal> ofEntry, Predicate<Alter.Command> counts) {
    Map<String, Literal> all = new LinkedHashMap<>(ofEntry);
    all.putAll(alter.settings());
    List<Alter.Command> commands = alter.commands();
    if (ChangeKeys.ALTER_SYNC.in(all) != 0
        || IntStream.range(0, commands.size())
            .filter(i -> counts.test(commands.get(i)))
            .noneMatch(i -> seesRemoval(commands.get(i), commands.subList(0, i)))) {
      return alter;
    }
    Map<String, Literal> settings = new LinkedHashMap<>(alter.settings());
    ChangeKeys.ALTER_SYNC.names().forEach(name -> settings.put(name, Literal.IntegerLiteral.of(1)));
    return new Alter(alter.table(), commands, settings);
  }

  /**
   * Whether a command finds other files once the replica has run some earlier ones. The log orders
   * the other commands, so they need not wait for a replica that is behind.
   */
  private static boolean seesRemoval(Alter.Command command, List<Alter.Command> earlier) {
    if (command instanceof Alter.FreezePartition) {
      return earlier.stream().anyMatch(one -> changesParts(one) && removesRows(one));
    }
    return (command instanceof Alter.AttachPartition
            || command instanceof Alter.FetchPartition
            || dropsDetached(command))
        && earlier.stream().anyMatch(Alter.DetachPartition.class::isInstance);
  }

  /** The settings that must wait for the mutations ahead of some commands. */
  public static List<SettingKey<Long>> waitsBefore(List<Alter.Command> commands) {
    return commands.stream().anyMatch(DdlStatements::needsMutatedParts)
        ? List.of(ChangeKeys.MUTATIONS_SYNC, ChangeKeys.ALTER_SYNC)
        : List.of();
  }

  /**
   * Checks an ALTER of a replicated table. Each replica runs the commands about its own files after
   * the steps of its shard, which must not change the rows for FREEZE or bring any to DROP
   * DETACHED.
   */
  static void requireFilesLast(Alter alter, DdlHost host) {
    List<Alter.Command> all = alter.commands();
    for (int i = 0; i < all.size() - 1; i++) {
      Alter.Command own = all.get(i);
      if (all.subList(i + 1, all.size()).stream()
          .filter(later -> spoils(alter.table(), later, own))
          .anyMatch(later -> mayOverlap(host, alter.table(), later, own))) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "ON CLUSTER would run %s after the commands that follow it in this ALTER; send"
                + " it first, in a statement of its own. With %s = 1 the ALTER is accepted, but"
                + " that command runs last, and can miss or delete rows that the other commands"
                + " have changed",
            own.text(),
            ChangeKeys.COPPICE_ALLOW_ROW_LOSS);
      }
    }
  }

  /** Whether two commands may be about the same partition. */
  static boolean mayOverlap(DdlHost host, TableName table, Alter.Command one, Alter.Command other) {
    return host.partitionOf(table, one)
        .flatMap(id -> host.partitionOf(table, other).map(id::equals))
        .orElse(true);
  }

  private static boolean spoils(TableName table, Alter.Command later, Alter.Command own) {
    Alter alone = new Alter(table, List.of(later), Map.of());
    return own instanceof Alter.FreezePartition
        ? losesValues(alone)
            || redefinesValues(alone)
            || later instanceof Alter.AttachPartition
            || later instanceof Alter.ReplacePartition
        : dropsDetached(own) && usesDetached(later);
  }

  static boolean dropsDetached(Alter.Command command) {
    return command instanceof Alter.DropPartition drop && drop.detached();
  }

  /** Whether a command adds parts to a table or takes some away. */
  static boolean changesParts(Alter.Command command) {
    return ON_PARTS.contains(command.getClass()) && !perReplica(command);
  }

  /** Whether a command rewrites the rows or values that a table has, and leaves its columns. */
  static boolean isMutation(Alter.Command command) {
    return command instanceof Alter.Delete
        || command instanceof Alter.Update
        || command instanceof Alter.MaterializeTtl
        || (command instanceof Alter.MaterializeElement fill
            && fill.element() == Alter.Element.COLUMN)
        || (command instanceof Alter.ClearElement clear && clear.element() == Alter.Element.COLUMN);
  }

  /** What a command drops, brings or copies; ALL for other commands. */
  public static PartitionId partition(Alter.Command command) {
    if (command instanceof Alter.DropPartition drop) {
      return drop.partition();
    }
    if (command instanceof Alter.DetachPartition detach) {
      return detach.partition();
    }
    if (command instanceof Alter.AttachPartition attach) {
      return attach.partition();
    }
    if (command instanceof Alter.ReplacePartition copy) {
      return copy.partition();
    }
    if (command instanceof Alter.MovePartitionToTable move) {
      return move.partition();
    }
    if (command instanceof Alter.FetchPartition fetch) {
      return fetch.partition();
    }
    return command instanceof Alter.FreezePartition freeze
        ? freeze.partition().orElseGet(PartitionId.All::new)
        : new PartitionId.All();
  }

  private static boolean usesDetached(Alter.Command command) {
    return command instanceof Alter.DetachPartition
        || command instanceof Alter.AttachPartition
        || command instanceof Alter.FetchPartition;
  }

  /**
   * A step with the numbers of its receipt or marks.
   *
   * @param whole the number of the step that has its commands if the ALTER is not divided. A record
   *     with either number shows that this step has taken effect
   */
  record Step(Statement statement, int number, int whole) {}

  /**
   * Numbers steps as the releases do that divide no ALTER at {@link #afterMutation}. They have a
   * step for each command about parts, and then one for each other kind. The last piece of such a
   * step has its number, and the other pieces have numbers that those releases do not use.
   */
  static List<Step> numbered(
      List<Statement> steps, boolean replicated, Predicate<Alter.Command> onRows) {
    List<Integer> ranks = new ArrayList<>();
    for (Statement step : steps) {
      int rank = ranks.size();
      if (step instanceof Alter alter && !ON_PARTS.contains(alter.commands().get(0).getClass())) {
        Alter.Command first = alter.commands().get(0);
        rank = steps.size() + (onRows.test(first) ? 2 : replicated && perReplica(first) ? 0 : 1);
      }
      ranks.add(rank);
    }
    List<Integer> undivided = ranks.stream().distinct().sorted().toList();
    List<Step> numbered = new ArrayList<>();
    for (int i = 0; i < steps.size(); i++) {
      int whole = undivided.indexOf(ranks.get(i));
      boolean last = ranks.lastIndexOf(ranks.get(i)) == i;
      numbered.add(new Step(steps.get(i), last ? whole : steps.size() + i, whole));
    }
    return numbered;
  }

  /**
   * Whether a command is about parts, and must not run before the commands ahead of it. Only a move
   * between disks may, because it changes no row.
   */
  @Internal
  public static boolean isOrderedPartCommand(Alter.Command command) {
    return command instanceof Alter.MovePartitionToShard
        || (ON_PARTS.contains(command.getClass())
            && !(command instanceof Alter.MovePartitionToDisk));
  }

  private static List<List<Alter.Command>> groups(
      List<Alter.Command> commands, boolean replicated, Predicate<Alter.Command> onRows) {
    List<List<Alter.Command>> groups = new ArrayList<>();
    List<Alter.Command> local = new ArrayList<>();
    List<Alter.Command> definition = new ArrayList<>();
    List<Alter.Command> rows = new ArrayList<>();
    int count = 0;
    for (Alter.Command command :
        commands.subList(0, commands.size() - afterMutation(commands).size())) {
      if (command instanceof Alter.MovePartitionToShard) {
        throw new EngineException(
            ErrorCode.BAD_ARGUMENTS,
            "MOVE PARTITION TO SHARD takes no ON CLUSTER; send it to one replica of the shard that"
                + " has the rows");
      }
      if (ON_PARTS.contains(command.getClass())) {
        if (isOrderedPartCommand(command) && !definition.isEmpty()) {
          break;
        }
        groups.add(List.of(command));
      } else if (onRows.test(command)) {
        rows.add(command);
      } else if (!rows.isEmpty() || followsRename(definition, command)) {
        break;
      } else {
        (replicated && perReplica(command) ? local : definition).add(command);
      }
      count++;
    }
    groups.addAll(List.of(local, definition, rows));
    if (count < commands.size()) {
      groups.addAll(groups(commands.subList(count, commands.size()), replicated, onRows));
    }
    return groups;
  }

  /** Whether an ALTER is about more than rows and partitions. */
  static boolean redefines(Alter alter, Predicate<Alter.Command> onRows) {
    return alter.commands().stream()
        .filter(command -> !(command instanceof Alter.ClearElement))
        .anyMatch(command -> !ON_PARTS.contains(command.getClass()) && !onRows.test(command));
  }

  private static boolean perReplica(Alter.Command command) {
    return PER_REPLICA.contains(command.getClass()) || dropsDetached(command);
  }

  /** Whether replication carries a step from one replica of its table to the others. */
  static boolean isReplicated(Statement step) {
    return step instanceof Alter alter
        ? !perReplica(alter.commands().get(0))
        : step instanceof DeleteRows
            || step instanceof UpdateRows
            || step instanceof TruncateTable
            || step instanceof OptimizeTable;
  }

  /** Whether a step changes which parts there are, which only the leader of 18.16 may do. */
  static boolean needsLeader(Statement step) {
    return step instanceof Alter alter
        ? alter.commands().get(0) instanceof Alter.DropPartition
            || alter.commands().get(0) instanceof Alter.DetachPartition
        : step instanceof TruncateTable || step instanceof OptimizeTable;
  }

  /**
   * Whether a step is a CREATE whose rows reach nobody before the catalog's journal names the
   * table.
   */
  static boolean keepsRowsStaged(Statement step) {
    return step instanceof CreateTable create
        && create
            .engine()
            .filter(engine -> engine.name().matches("Replicated.*|Distributed"))
            .isEmpty();
  }

  /** Whether a step can write rows outside the catalog's journal. */
  public static boolean writesRows(Statement step, Map<String, Literal> settings) {
    if (step instanceof DeleteRows delete) {
      String name = ChangeKeys.LIGHTWEIGHT_DELETE_MODE.name();
      Literal mode = delete.settings().getOrDefault(name, settings.get(name));
      return mode != null && mode.text().contains("lightweight_update");
    }
    return step instanceof UpdateRows
        || hasQuery(step)
        || (step instanceof CreateTable create
            && create.view().filter(CreateTable.Source.View::populate).isPresent());
  }

  /**
   * A statement of a version 1 entry, which servers of 18.16 run too. A replicated table gets the
   * formats that they read, because this host may be the first to create it.
   */
  static Statement classic(Statement statement) {
    if (!(statement instanceof CreateTable create)
        || create.attach()
        || create.engine().filter(engine -> engine.name().startsWith("Replicated")).isEmpty()
        || create.settings().containsKey(PartKeys.INDEX_GRANULARITY_BYTES.name())) {
      return statement;
    }
    Map<String, Literal> settings = new LinkedHashMap<>(create.settings());
    settings.put(PartKeys.INDEX_GRANULARITY_BYTES.name(), Literal.IntegerLiteral.of(0));
    settings.putIfAbsent(
        ReplicaKeys.REPLICATED_FORMAT_VERSION.name(), Literal.IntegerLiteral.of(4));
    return create.with(settings);
  }

  /** Whether a statement is CREATE TABLE AS SELECT. */
  public static boolean hasQuery(Statement statement) {
    return statement instanceof CreateTable create
        && create.source().orElse(null) instanceof CreateTable.Source.Rows;
  }
}
