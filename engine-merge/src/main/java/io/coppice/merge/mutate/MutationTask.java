package io.coppice.merge.mutate;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.type.DataType;
import io.coppice.merge.run.MergeOptions;
import io.coppice.merge.run.MergeTask;
import io.coppice.merge.run.ProjectionTask;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.format.TtlFile;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.stream.DirectMemory;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import io.coppice.parts.write.CompactMask;
import io.coppice.parts.write.EmptyPart;
import io.coppice.parts.write.PartChange;
import io.coppice.parts.write.PartRewriter;
import io.coppice.parts.write.TtlExpression;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.util.OversizedAllocationException;

/**
 * What the commands of mutations make of one part, in a directory {@code tmp_mut_<name>} beside it.
 * It has no thread of its own: {@link #advance} does one bounded step (about a block of rows), and
 * who does not call it pauses the mutation.
 *
 * <pre>{@code
 * try (MutationTask task = MutationTask.of(source, "all_1_1_0_2", commands, table, options, disk, surroundings, allocator)) {
 *   while (task.advance()) {}
 *   String directory = task.take();           // now the caller's, to be put among the parts
 * }
 * }</pre>
 *
 * <p>First it is found out whether the part has a row of interest: if not, all files get second
 * names. Of a Wide part only the columns that change are written; when rows go, and of a Compact
 * part, all are. The same part and settings make the same bytes, those of ClickHouse. Statistics of
 * a part that changes are left out: they only help to read less.
 *
 * <p>Confined to one thread but for {@link #cancel} and {@link #progress}. The owner closes it,
 * which removes the directory unless it was taken. The part is borrowed: a lease on it is the
 * caller's.
 */
public final class MutationTask implements AutoCloseable {
  private final TableDefinition table;
  private final Disk disk;
  private final String directory;
  private final Surroundings surroundings;
  private final BufferAllocator allocator;
  private final Optional<PartChange> change;
  private final Optional<MutationPlan> plan;
  private final MutatedProjections projections;
  private final MutationOptions options;
  private Source source;
  private Optional<BatchStream> search = Optional.empty();
  private Optional<PartMaker> maker = Optional.empty();
  private Optional<ProjectionTask> projecting = Optional.empty();
  private State state = State.NEW;
  private boolean untouched;
  private boolean copiesFrames;
  private boolean matches;
  private Optional<Executor> syncing = Optional.empty();
  private volatile boolean cancelled;
  private volatile Cancellation ofStep = new Cancellation();
  private volatile Progress progress;
  private volatile MergeTask.Usage usage = MergeTask.Usage.NONE;

  /**
   * How far a mutation is.
   *
   * <pre>
   *   NEW -> COLUMNS -> SEARCH -> ROWS -> DONE -> TAKEN   (with PROJECTIONS before DONE, if there are any)
   *    |       |          |        |       |
   *    +-------+----------+--------+-------+--> CLOSED
   * </pre>
   */
  private enum State {
    /** Nothing is on disk. */
    NEW,
    /** Columns are dropped, renamed and converted, if any are. */
    COLUMNS,
    /** A row is looked for that a command is about. */
    SEARCH,
    /** Rows are read, changed and written. */
    ROWS,
    /** The part gets its projections. */
    PROJECTIONS,
    /** The part is whole. */
    DONE,
    /** The directory is the caller's. */
    TAKEN,
    /** Nothing is left. */
    CLOSED
  }

  /**
   * A part and where it lies.
   *
   * @param directory in the table's
   */
  public record Source(LoadedPart part, String directory) {}

  /**
   * What has been done.
   *
   * @param rowsRead of the part
   * @param rowsWritten that remained
   * @param share of all the work, 0 to 1
   */
  public record Progress(long rowsRead, long rowsWritten, double share) {}

  /** Whether a command can be carried out here. */
  public static boolean serves(Command command) {
    return PartChange.serves(command)
        || MutationPlan.serves(command)
        || MutatedProjections.materializes(command);
  }

  /**
   * Finds out whether commands can be carried out, before there is a part.
   *
   * @param commands about rows, with columns that the table has
   * @throws EngineException for what does not compile, or whose type does not fit
   */
  public static void check(
      TableDefinition table, List<Command> commands, Surroundings surroundings) {
    MutationPlan.check(
        table,
        commands.stream().filter(command -> !MutatedProjections.materializes(command)).toList(),
        surroundings.atThisMoment());
  }

  /**
   * Prepares a mutation; nothing is read or written yet.
   *
   * @param name of the part to be
   * @param source patches that it has are written into it
   * @param commands that {@link #serves} knows and that are for the part's partition
   * @param disk of the table's directory
   * @param allocator for rows; a child of it is used
   * @throws EngineException for a command that does not compile
   */
  public static MutationTask of(
      Source source,
      String name,
      List<Command> commands,
      TableDefinition table,
      MutationOptions options,
      Disk disk,
      Surroundings surroundings,
      BufferAllocator allocator) {
    Surroundings now = surroundings.atThisMoment();
    PartChange change = PartChange.none(source.part().columns());
    List<Command> aboutRows = new ArrayList<>();
    boolean changes = false;
    for (int i = 0; i < commands.size(); i++) {
      Command command = commands.get(i);
      if (PartChange.serves(command) && !expires(command, table, options)) {
        change = change.then(command);
        changes = true;
        aboutRows.addAll(afterClearing(commands, i, table));
      } else if (!MutatedProjections.materializes(command)) {
        aboutRows.add(command);
      }
    }
    // An empty part that 26.7 has left may be behind mutations whose columns are long gone.
    Optional<MutationPlan> plan =
        source.part().rowCount() == 0 || aboutRows.isEmpty() && source.part().patches().isEmpty()
            ? Optional.empty()
            : Optional.of(
                MutationPlan.of(change.seen(source.part(), table), table, aboutRows, options, now));
    return new MutationTask(
        source,
        name,
        changes ? Optional.of(change) : Optional.empty(),
        plan,
        MutatedProjections.of(
            source,
            changes && !source.part().projections().isEmpty()
                ? change.seen(source.part(), table)
                : source.part(),
            commands),
        options,
        table,
        disk,
        now,
        allocator.newChildAllocator("mutation " + name, 0, Long.MAX_VALUE));
  }

  /** What computes the MATERIALIZED columns of a column again that a command clears. */
  static List<Command> afterClearing(List<Command> commands, int index, TableDefinition table) {
    if (!(commands.get(index) instanceof Alter.ClearElement clear)
        || clear.element() != Alter.Element.COLUMN) {
      return List.of();
    }
    String name = clear.name(); // the table has it as the later commands leave it
    for (Command later : commands.subList(index + 1, commands.size())) {
      if (later instanceof Alter.RenameColumn rename && rename.from().equals(name)) {
        name = rename.to();
      } else if (later instanceof Alter.DropElement drop
          && drop.element() == Alter.Element.COLUMN
          && drop.name().equals(name)) {
        return List.of();
      }
    }
    TableDependencies dependencies = TableDependencies.of(table);
    return dependencies.toMaterializeAfter(dependencies.columnsNamed(name)).stream()
        .<Command>map(
            column ->
                new Alter.MaterializeElement(
                    Alter.Element.COLUMN, column.name(), true, Optional.empty()))
        .toList();
  }

  /**
   * Refuses commands for which a part would need a column or a skip index written that is not
   * supported. No data is read.
   *
   * @param part as it reads under {@code table}
   * @throws EngineException NOT_IMPLEMENTED naming the column or index
   */
  public static void checkSupported(
      LoadedPart part, List<Command> commands, TableDefinition table, MutationOptions options)
      throws IOException {
    List<Command> aboutRows = new ArrayList<>();
    boolean rewritesCompact = false;
    for (Command command : commands) {
      if (PartChange.serves(command) && !expires(command, table, options)) {
        aboutRows.addAll(afterClearing(List.of(command), 0, table));
        rewritesCompact |= part.compact() && SupportCheck.rewritesColumns(command, part);
      } else if (!MutatedProjections.materializes(command)) {
        aboutRows.add(command);
      }
    }
    if (rewritesCompact) {
      SupportCheck.columns(
          part,
          part.columns().keySet().stream().filter(name -> table.column(name).isPresent()).toList(),
          table);
    }
    if (!aboutRows.isEmpty()) {
      SupportCheck.plan(
          part, MutationPlan.of(part, table, aboutRows, options, Surroundings.system()), table);
    }
  }

  /** Whether a command is to carry out the TTL that the table has. */
  private static boolean expires(Command command, TableDefinition table, MutationOptions options) {
    return command instanceof Alter.MaterializeTtl
        && !table.ttl().isEmpty()
        && !options.recalculateOnly()
        && !(options.onlyDropParts()
            && table.ttl().stream().allMatch(rule -> rule.kind() == TableDefinition.TtlKind.ROWS));
  }

  /** Whether all rows of a part that only tells its times anew have expired. */
  private boolean expired(String path) throws IOException {
    if (!change.orElseThrow().ttl() || options.recalculateOnly()) {
      return false;
    }
    long now =
        Math.min(options.dueBySeconds(), Math.floorDiv(surroundings.time().wallMillis(), 1000));
    LoadedPart written =
        LoadedPart.open(disk.within(path), source.part().name(), LoadedPart.Hints.NONE, allocator);
    return written
            .ttl()
            .flatMap(TtlFile::table)
            .filter(times -> times.maxSeconds() != 0 && times.maxSeconds() <= now)
            .isPresent()
        && !hasLastingRow(written);
  }

  /** Whether a row has a time of 0. It never expires, which ttl.txt does not tell. */
  private boolean hasLastingRow(LoadedPart part) throws IOException {
    Map<String, DataType> schema = new LinkedHashMap<>();
    table.columns().forEach(column -> schema.put(column.name(), column.type()));
    TtlExpression expression =
        TtlExpression.of(
            table,
            table.ttl().stream()
                .filter(rule -> rule.kind() == TableDefinition.TtlKind.ROWS)
                .findFirst()
                .orElseThrow(),
            ExpressionCompiler.of(schema).in(surroundings).forKeys());
    try (BatchStream rows =
        Scan.of(part)
            .table(table)
            .in(surroundings)
            .columns(List.copyOf(expression.columns()))
            .open(allocator)) {
      while (rows.next()) {
        requireGoing();
        if (Arrays.stream(expression.seconds(rows.batch(), allocator))
            .anyMatch(time -> time == 0)) {
          return true;
        }
      }
    }
    return false;
  }

  private MutationTask(
      Source source,
      String name,
      Optional<PartChange> change,
      Optional<MutationPlan> plan,
      MutatedProjections projections,
      MutationOptions options,
      TableDefinition table,
      Disk disk,
      Surroundings surroundings,
      BufferAllocator allocator) {
    this.source = source;
    this.change = change;
    this.plan = plan;
    this.projections = projections;
    this.options = options;
    this.table = table;
    this.disk = disk;
    this.directory = "tmp_mut_" + name;
    this.surroundings = surroundings;
    this.allocator = allocator;
    this.progress = new Progress(0, 0, 0);
  }

  /**
   * Lets a lightweight DELETE copy the frames of a Compact part, although ClickHouse writes other
   * bytes. Before the first step.
   */
  @Internal
  public MutationTask copyingFrames() {
    copiesFrames = true;
    return this;
  }

  /** Says that the part has a row that a command is about, so none is looked for. */
  @Internal
  public MutationTask knownToMatch() {
    matches = true;
    return this;
  }

  /** Has the files of a Compact part synced side by side. Before the first step. */
  @Internal
  public MutationTask syncingOn(Executor executor) {
    syncing = Optional.of(executor);
    return this;
  }

  /** Whether the finished part has only links to the files of its source. */
  @Internal
  public boolean isUntouched() {
    return untouched;
  }

  /** How far it is. Any thread may ask. */
  public Progress progress() {
    return progress;
  }

  /** What it uses. Any thread may ask. */
  public MergeTask.Usage usage() {
    return usage;
  }

  /** Ends the mutation, whose present or next step throws ABORTED. Any thread may call it. */
  public void cancel() {
    cancelled = true;
    ofStep.cancel("the mutation was cancelled");
  }

  /**
   * Does one step; whether there is more to do.
   *
   * @throws EngineException ABORTED when cancelled; what is wrong with the part or with a value,
   *     naming it; MEMORY_LIMIT_EXCEEDED. The mutation cannot go on after any, and is to be closed
   */
  public boolean advance() throws IOException {
    usage = MergeTask.Usage.of(allocator).at(0, projecting);
    ofStep = Cancellation.current().child();
    requireGoing();
    try (Cancellation.Binding bound = ofStep.bind()) {
      step();
    } catch (EngineException e) {
      requireGoing();
      throw e;
    } catch (OutOfMemoryException | OversizedAllocationException e) {
      throw DirectMemory.lacking(e, "mutating part " + source.part().name());
    }
    return state != State.DONE;
  }

  private void requireGoing() {
    if (cancelled) {
      throw EngineException.of(
          ErrorCode.ABORTED,
          "table %s: the mutation that was writing %s was cancelled; system.mutations shows whether it is still to be done",
          table.name(),
          directory);
    }
  }

  private void step() throws IOException {
    switch (state) {
      case NEW -> begin();
      case COLUMNS -> changeColumns();
      case SEARCH -> search();
      case ROWS -> writeRows();
      case PROJECTIONS -> state = projecting.orElseThrow().advance() ? state : State.DONE;
      case DONE, TAKEN, CLOSED -> throw new IllegalStateException("the mutation is " + state);
    }
  }

  private void begin() throws IOException {
    disk.deleteRecursively(directory);
    disk.deleteRecursively(between());
    state = State.COLUMNS;
  }

  /** Where the part lies whose columns are changed, but not its rows. */
  private String between() {
    return directory + ".columns";
  }

  private void changeColumns() throws IOException {
    if (change.isPresent()) {
      String to = plan.isPresent() ? between() : directory;
      try (PartRewriter rewriter = new PartRewriter(disk, table, allocator, this::requireGoing)) {
        rewriter.write(source.part(), source.directory(), to, change.get());
      }
      if (plan.isEmpty()) {
        if (expired(to)) {
          EmptyPart.write(disk, to, table, source.part(), allocator);
        }
        end();
        return;
      }
      LoadedPart changed =
          LoadedPart.open(
              disk.within(to),
              source.part().name(),
              new LoadedPart.Hints(OptionalLong.of(table.settings().indexGranularity())),
              allocator);
      source = new Source(changed, to);
    }
    state = State.SEARCH;
    if (source.part().rowCount() == 0 || plan.isEmpty()) {
      leave();
    } else if (matches || plan.orElseThrow().touched().isEmpty()) {
      beginRows();
    } else {
      search =
          Optional.of(
              Scan.of(source.part())
                  .table(table)
                  .in(surroundings)
                  .columns(List.of())
                  .where(plan.orElseThrow().touched().get())
                  .asWritten(true)
                  .batchBytes(Heap.batchBytes(ChangedColumns.BATCH_BYTES))
                  .stepping(true)
                  .open(allocator));
    }
  }

  private void search() throws IOException {
    BatchStream rows = search.orElseThrow();
    if (!rows.next()) {
      closeSearch();
      leave();
    } else if (rows.batch().getRowCount() > 0) {
      closeSearch();
      beginRows();
    }
  }

  private void closeSearch() throws IOException {
    if (search.isPresent()) {
      search.get().close();
      search = Optional.empty();
    }
  }

  /** The part stays as it is. */
  private void leave() throws IOException {
    SecondNames.ofDirectory(disk, source.directory(), directory);
    end();
  }

  private void end() throws IOException {
    disk.deleteRecursively(between());
    if (table.settings().fsyncPartDirectory()) {
      disk.syncDirectory(directory);
    }
    progress = new Progress(source.part().rowCount(), progress.rowsWritten(), 1);
    boolean rowsChanged = state == State.ROWS;
    List<ProjectionTask.Job> jobs =
        rowsChanged || change.isPresent() || projections.changeAnyway()
            ? projections.jobs(plan.filter(rows -> rowsChanged), change.isEmpty(), table, allocator)
            : List.of();
    if (!jobs.isEmpty()) {
      projecting =
          Optional.of(
              new ProjectionTask(
                  new ProjectionTask.Target(disk, directory, source.part().name()),
                  jobs,
                  table,
                  MergeOptions.DEFAULTS,
                  surroundings,
                  allocator,
                  this::requireGoing));
    }
    untouched = !rowsChanged && change.isEmpty() && jobs.isEmpty();
    state = jobs.isEmpty() ? State.DONE : State.PROJECTIONS;
  }

  private void beginRows() throws IOException {
    disk.createDirectories(directory);
    state = State.ROWS;
    MutationPlan rows = plan.orElseThrow();
    if (copiesFrames) {
      CompactMask.Place place = new CompactMask.Place(disk, source.directory(), directory, syncing);
      maker = ChangedMask.open(source.part(), place, rows, table, surroundings, allocator);
      if (maker.isPresent()) {
        return;
      }
    }
    maker =
        Optional.of(
            rows.whole(source.part())
                ? WholePart.open(
                    source, directory, rows, table, disk, syncing, surroundings, allocator)
                : ChangedColumns.open(
                    source, directory, rows, table, disk, surroundings, allocator));
  }

  private void writeRows() throws IOException {
    PartMaker to = maker.orElseThrow();
    if (to.advance()) {
      double all = Math.max(1, source.part().rowCount());
      progress = new Progress(to.rowsRead(), to.rowsWritten(), to.rowsRead() / all);
      return;
    }
    progress = new Progress(to.rowsRead(), to.rowsWritten(), 1);
    maker = Optional.empty();
    to.close();
    end();
  }

  /**
   * The directory of the whole part, in the table's; it belongs to the caller from now on.
   *
   * @throws IllegalStateException when the mutation is not done
   */
  public String take() {
    if (state != State.DONE) {
      throw new IllegalStateException("the mutation is " + state);
    }
    state = State.TAKEN;
    return directory;
  }

  @Override
  public void close() throws IOException {
    if (state == State.CLOSED) {
      return;
    }
    boolean remove = state != State.TAKEN && state != State.NEW;
    state = State.CLOSED;
    List<AutoCloseable> all = new ArrayList<>();
    search.ifPresent(all::add);
    maker.ifPresent(all::add);
    projecting.ifPresent(all::add);
    all.add(allocator);
    if (remove) {
      all.add(() -> disk.deleteRecursively(directory));
      all.add(() -> disk.deleteRecursively(between()));
    }
    Closing.all(all);
  }
}
