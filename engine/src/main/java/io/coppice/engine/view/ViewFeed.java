package io.coppice.engine.view;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.insert.InsertOptions;
import io.coppice.distributed.send.SendErrors;
import io.coppice.engine.DistributedTable;
import io.coppice.engine.FeedingInsert;
import io.coppice.engine.InsertResult;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.ViewQueries;
import io.coppice.engine.insert.EvenBatches;
import io.coppice.engine.insert.FormerOrigin;
import io.coppice.engine.insert.JointCommits;
import io.coppice.engine.insert.PlainCommit;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.resources.RunningEntry;
import io.coppice.engine.resources.ViewCommitGate;
import io.coppice.engine.runtime.BatchCopy;
import io.coppice.engine.runtime.IoAction;
import io.coppice.engine.version.JointPublications;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.TableReferences;
import io.coppice.language.statement.TableName;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.sent.Variation;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.GatheredBlock;
import io.coppice.parts.write.PassedRows;
import io.coppice.parts.write.Workers;
import io.coppice.replicated.producer.PositionChange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Runs the materialized views of a table over each block of one insert, and inserts their results.
 * Those inserts have feeds of their own, so the inserts of a statement form a tree.
 *
 * <p>Source and views agree after a retry in one of two ways. If the source drops a repeated block,
 * each target knows its rows by the {@link ViewInputs} that they have come from, the parts that
 * hold these, and the path of views; a retry then gives each table just what it lacks. Otherwise
 * nothing deduplicates, and the plain tables commit together through {@link JointCommits}.
 *
 * <p>The insert of a producer has a third way: see {@code ProducerInsert}. In all three, readers
 * see the rows in the plain tables at once, through {@link JointPublications}.
 *
 * <p>A view that reads a table which the rows have passed must find them there. Its blocks are held
 * in memory, and it runs when those tables have committed.
 *
 * <p>The views of a large block run side by side, and so are their targets prepared. The order of
 * the commits is that of the views in any case.
 *
 * <p>Confined to one thread at a time; its insert closes it.
 */
public final class ViewFeed implements GatheredBlock.Observer {
  /** Stands in the error of a view that may quote values which the inserting user cannot read. */
  public static final String WITH_OTHER_TABLES = ", with values of other tables";

  private static final System.Logger LOG = System.getLogger(ViewFeed.class.getName());

  /** The settings of a statement that count for the targets. */
  private static final Pattern FOR_TARGETS =
      Pattern.compile(
          "distributed_(foreground|background)_insert.*|insert_distributed_.*|max_distributed_depth"
              + "|deduplicate_insert_select"
              + "|prefer_localhost_replica|use_compact_format_in_distributed_parts_names");

  /** A view runs beside another only if so many times the size of the block are free for each. */
  private static final int MIN_FREE_BLOCKS = 16;

  private final FeedingInsert source;
  private final InsertRoute table;
  private final List<Branch> branches;
  private final InsertSettings settings;
  private final Cancellation cancellation = Cancellation.current();
  private final List<Delivery> deliveries = new ArrayList<>();

  /** Copies of the blocks, if a view runs after the commit. */
  private final List<Block> held = new ArrayList<>();

  /** The tables and views that the rows have passed, the source last. */
  private final List<TableVersion> path;

  /** Of the largest block so far. */
  private long blockValues;

  private long blockBytes;

  /** Present once this insert, or one that feeds it, has begun to commit. */
  private Optional<JointPublications.Publication> committing = Optional.empty();

  /** The holders of the blocks of the tree, by the token of their inserts and their number. */
  private final Map<String, Map<String, String>> holders = new HashMap<>();

  private ViewInputs.Feeding feeding = ViewInputs.Feeding.DIRECT;
  private boolean isEnding;
  private boolean targetsFirst;
  private boolean anyCommitted;
  private InsertOptions options;
  private UnaryOperator<String> origins = UnaryOperator.identity();

  /** A view, and what it names as its source: the table, or a view that leads to it. */
  private static final class Branch {
    final InsertRoute view;
    final TableVersion named;

    /** The name of the view in deduplication tokens. */
    String label;

    /** The tables and views that its rows have passed. */
    List<TableVersion> path = List.of();

    /** Whether it runs after the commit. */
    boolean late;

    /** The insert that takes the results of all blocks, if they need no tokens. */
    Optional<FeedingInsert> shared = Optional.empty();

    /** The deliveries that it has begun for the present block. */
    final List<Delivery> begun = new ArrayList<>();

    boolean failed;

    Branch(InsertRoute view, TableVersion named) {
      this.view = view;
      this.named = named;
    }

    /** Whether its results may come in other batches, or in another order, than its input. */
    boolean rearranges() {
      ViewShape shape = ViewShape.of(links().query());
      return shape.needsBlock || shape.groups || shape.sorts || shape.joins;
    }

    ViewStorage.Links links() {
      return view.version().view().orElseThrow();
    }
  }

  /**
   * Rows of the source, and how each view gets them.
   *
   * @param fresh the rows that stand for the whole block, if views have the others already
   */
  private record Block(
      VectorSchemaRoot rows,
      long number,
      Map<Branch, List<ViewInputs.Input>> inputs,
      Optional<int[]> fresh) {}

  /** An insert into the target of a view, begun for a block of this feed's source. */
  private record Delivery(
      ViewFeed feed, Branch branch, long block, ViewInputs.Input input, FeedingInsert insert) {}

  private ViewFeed(
      FeedingInsert source,
      InsertRoute table,
      List<Branch> branches,
      List<TableVersion> path,
      InsertSettings settings,
      InsertOptions options) {
    this.source = source;
    this.table = table;
    this.branches = branches;
    this.path = path;
    this.settings = settings;
    this.options = options;
  }

  /** Begins an insert into a table or a materialized view, and into the views that it feeds. */
  public static FeedingInsert begin(InsertRoute table, InsertSettings settings) {
    return begin(table, List.of(), settings, InsertOptions.of(Map.of()));
  }

  private static FeedingInsert begin(
      InsertRoute named,
      List<TableVersion> before,
      InsertSettings settings,
      InsertOptions options) {
    List<TableVersion> path = new ArrayList<>(before);
    List<Branch> branches = new ArrayList<>();
    InsertRoute table = resolve(named, path, branches, settings);
    List<PassedRows> buffers = buffers(path.subList(before.size(), path.size()), table, settings);
    ManagedStorage storage = table.version().storage();
    RunningInserts.Entry counted = table.context().running().enter(storage, table.routes());
    FeedingInsert insert;
    try {
      insert = table.beginAlone(settings, options);
    } catch (RuntimeException | Error e) {
      counted.close();
      throw e;
    }
    insert.counted(counted);
    buffers.forEach(insert::through);
    if (!branches.isEmpty()) {
      insert.feed(new ViewFeed(insert, table, branches, path, settings, options));
    }
    return insert;
  }

  /** The Buffer tables on a path that have defaults or constraints of their own. */
  private static List<PassedRows> buffers(
      List<TableVersion> path, InsertRoute table, InsertSettings settings) {
    EngineResources resources = table.context().resources();
    List<PassedRows> buffers = new ArrayList<>();
    for (int i = 0; i < path.size() - 1; i++) {
      if (path.get(i).storage() instanceof BufferStorage) {
        Surroundings now = Surroundings.on(resources.config().time()).atThisMoment();
        PassedRows.of(
                path.get(i).definition(),
                path.get(i + 1).definition(),
                settings.with(now),
                resources.allocator())
            .ifPresent(buffers::add);
      }
    }
    return buffers;
  }

  /** The table that stores the rows of a name. Adds the views that these rows feed. */
  private static InsertRoute resolve(
      InsertRoute named, List<TableVersion> path, List<Branch> branches, InsertSettings settings) {
    InsertRoute table = named;
    enter(table, path, branches, settings);
    while (table.version().target().isPresent()) {
      table = table.target();
      enter(table, path, branches, settings);
    }
    plan(table, branches, path);
    return table;
  }

  /**
   * The table and the views that an insert would feed.
   *
   * @param path what the rows have passed then
   */
  public record Outline(ManagedStorage table, List<TableVersion> path, List<View> views) {
    public record View(InsertRoute route, String label, boolean late) {}
  }

  public static Outline outline(InsertRoute named, List<TableVersion> before) {
    List<TableVersion> path = new ArrayList<>(before);
    List<Branch> branches = new ArrayList<>();
    InsertRoute table = resolve(named, path, branches, InsertSettings.DEFAULT.withoutViews(true));
    return new Outline(
        table.version().storage(),
        path,
        branches.stream().map(one -> new Outline.View(one.view, one.label, one.late)).toList());
  }

  /**
   * Begins the one insert that takes all results of a view, and commits before the source. Before
   * the first block.
   *
   * @param wanted false to leave the view out
   */
  public Optional<FeedingInsert> lead(ManagedStorage view, boolean wanted) throws IOException {
    targetsFirst = true;
    Branch branch =
        branches.stream().filter(one -> one.view.table().equals(view)).findFirst().orElseThrow();
    branch.failed = !wanted;
    attempt(
        branch,
        () -> {
          branch.shared = Optional.of(begin(branch.view, path, settings, options));
          deliveries.add(new Delivery(this, branch, 0, ViewInputs.UNKNOWN, branch.shared.get()));
        });
    return branch.shared;
  }

  /** Makes an insert into a Distributed table that has no batch yet feed the table's views. */
  public static void attach(FeedingInsert insert, InsertRoute table, InsertSettings settings) {
    List<Branch> branches = branches(table);
    List<TableVersion> path = List.of(table.version());
    plan(table, branches, path);
    insert.feed(new ViewFeed(insert, table, branches, path, settings, InsertOptions.of(Map.of())));
  }

  private static void enter(
      InsertRoute route, List<TableVersion> path, List<Branch> branches, InsertSettings settings) {
    TableVersion table = route.version();
    boolean again = path.stream().anyMatch(one -> one.storage().equals(table.storage()));
    path.add(table);
    if (again) {
      throw EngineException.of(
          ErrorCode.INFINITE_LOOP,
          "materialized views form a cycle: %s; drop or change one of them",
          path.stream().map(one -> one.name().text()).collect(Collectors.joining(" -> ")));
    }
    if (!settings.withoutViews() && table.present().isEmpty()) { // MergeTree tables check it
      route.context().tables().requireViewsRun(table.name(), table.storage().uuid());
    }
    branches.addAll(branches(route));
  }

  private static List<Branch> branches(InsertRoute table) {
    List<TableVersion> views = table.routes().viewsOf(table.version());
    return views.isEmpty() || !table.context().views().runnable()
        ? List.of()
        : views.stream().map(view -> new Branch(table.to(view), table.version())).toList();
  }

  /** Decides when each view runs, and what it is called in tokens. */
  private static void plan(InsertRoute table, List<Branch> branches, List<TableVersion> path) {
    for (Branch branch : branches) {
      List<TableName> others =
          branch.links().reads().stream()
              .filter(name -> !name.equals(branch.named.name()))
              .toList();
      branch.late = table.routes().reads(others, name -> storesRows(path, name));
      branch.label = label(table.version(), branch);
      branch.path = path;
    }
  }

  private static boolean storesRows(List<TableVersion> path, TableName name) {
    return path.stream()
        .anyMatch(
            one ->
                one.name().equals(name)
                    && one.view().isEmpty()
                    && !(one.storage() instanceof NullStorage));
  }

  /**
   * A renamed view keeps its label, so that a retry has the same token. If the retry can come to
   * another server, the name counts instead: there the view may never have had another.
   */
  private static String label(TableVersion source, Branch branch) {
    String name = branch.view.version().name().text();
    String label = branch.links().label();
    boolean shared =
        !label.equals(name)
            && branch
                .links()
                .target()
                .flatMap(branch.view.routes()::find)
                .filter(target -> target.storage().sharesInserts())
                .isPresent()
            && source.storage().sharesInserts();
    return shared ? name : label;
  }

  /** Takes what a statement asks of Distributed tables. */
  public void options(InsertOptions given) {
    Map<String, Literal> kept = new HashMap<>(given.settings());
    kept.keySet().removeIf(name -> !FOR_TARGETS.matcher(name).matches());
    options = new InsertOptions(kept, given.user(), given.depth());
  }

  @Override
  public void observe(GatheredBlock gathered) throws IOException {
    ViewInputs divided = new ViewInputs(source, table.definition(), gathered, feeding);
    Map<Branch, List<ViewInputs.Input>> inputs = new HashMap<>();
    VectorSchemaRoot rows = gathered.rows();
    blockValues = Math.max(blockValues, (long) rows.getRowCount() * rows.getFieldVectors().size());
    blockBytes = Math.max(blockBytes, BatchCopy.sizeBytes(rows));
    Optional<int[]> fresh;
    try (Cancellation.Binding bound = cancellation.bind()) {
      if (gathered.number() == 0) {
        source.settleToken(gathered);
      }
      for (Branch branch : branches) {
        inputs.put(branch, divided.of(branch.view));
      }
      Set<String> known = source.leaveOutKnown(gathered);
      inputs.replaceAll((branch, all) -> ViewInputs.without(known, all));
      fresh = divided.rowsWithout(known);
      if (source.token().isPresent()
          && options.checksBlocks()
          && inputs.values().stream().anyMatch(some -> !some.contains(ViewInputs.UNKNOWN))) {
        source.noteNumbered(gathered, table.definition());
      }
      run(new Block(rows, gathered.number(), inputs, fresh), false);
    }
    if (branches.stream().anyMatch(branch -> branch.late)) {
      held.add(
          new Block(
              BatchCopy.of(gathered.rows(), table.context().resources().allocator()),
              gathered.number(),
              inputs,
              fresh));
    }
  }

  /** The target of a view can then be prepared while the other views still run. */
  @Override
  public void expectEnd() {
    isEnding = true;
  }

  private void run(Block block, boolean late) throws IOException {
    committing = committing.or(table.context().publications()::current);
    try {
      forEachBranch(
          branch -> {
            if (branch.late == late) {
              attempt(branch, () -> run(branch, block));
            } else if (branch.late) {
              refuseIfAwaitingRestore(branch);
            }
          });
    } finally {
      for (Branch branch : branches) {
        deliveries.addAll(branch.begun);
        branch.begun.clear();
      }
    }
  }

  /** A late view would fail after the commit, so each retry would add the source's rows again. */
  private void refuseIfAwaitingRestore(Branch branch) {
    if (branch.view.mayAwaitRestore() && !settings.withoutViews() && !mayFail(branch)) {
      throw EngineException.of(
          ErrorCode.CANNOT_RESTORE_TABLE,
          "materialized view %s may need a table whose RESTORE is unfinished. Try again after the RESTORE, or after SYSTEM ABANDON RESTORE",
          branch.view.version().name().text());
    }
  }

  private interface BranchStep {
    void run(Branch branch) throws IOException;
  }

  /** Runs a step for all views, side by side if the blocks are large and memory is ample. */
  private void forEachBranch(BranchStep step) throws IOException {
    EngineResources resources = table.context().resources();
    Cancellation present = Cancellation.current();
    // An entry of a DDL log is bound to its thread.
    int threads = RunningEntry.current().isPresent() ? 1 : resources.config().threads();
    new Workers(resources.workers(), threads)
        .forValues(blockValues)
        .atMost(Reserved.headroom(resources.allocator()) / MIN_FREE_BLOCKS / (blockBytes + 1))
        .each(
            branches.size(),
            i -> {
              try (Cancellation.Binding bound = present.bind()) {
                step.run(branches.get(i));
              }
            });
  }

  private void run(Branch branch, Block block) throws IOException {
    for (ViewInputs.Input input : block.inputs().get(branch)) {
      Optional<int[]> chosen = input.rows().or(block::fresh);
      if (chosen.isEmpty()) {
        run(branch, block.rows(), block.number(), input);
        continue;
      }
      try (VectorSchemaRoot some =
          BatchCopy.of(block.rows(), chosen.get(), table.context().resources().allocator())) {
        run(branch, some, block.number(), input);
      }
    }
  }

  private void run(Branch branch, VectorSchemaRoot rows, long block, ViewInputs.Input input)
      throws IOException {
    int place = branch.begun.size();
    ViewDefinitions views = table.context().views();
    views.requireColumnsKept(
        branch.view.version(), branch.named, branch.view.target().definition());
    boolean recuts = !input.token().isEmpty() && branch.rearranges();
    ViewQueries.Receiver target =
        batch -> {
          if (branch.shared.isEmpty() && branch.begun.size() == place) {
            deliver(branch, block, input);
          }
          // Slices of one batch depend on the free heap, so no block that has an id ends between
          // them.
          boolean ends =
              recuts || branch.shared.isPresent() || batch.getRowCount() == rows.getRowCount();
          branch.shared.orElseGet(() -> branch.begun.get(place).insert()).add(batch, ends);
        };

    try (EvenBatches even =
        new EvenBatches(EvenBatches.USUAL_ROWS, table.context().resources().allocator(), target)) {
      views.run(
          branch.view.table(),
          branch.links().query(),
          new ViewQueries.NewRows(
              branch.named.name(),
              branch.named.definition().columns(),
              table.definition().columns(),
              List.of(rows),
              committing,
              table.transaction()),
          branch.view.target().definition(),
          recuts ? even::add : target);
      even.flush();
    }
    if (branch.shared.isEmpty() && branch.begun.size() > place) {
      branch.begun.get(place).insert().prepare();
    } else if (isEnding && !branch.late && branch.shared.isPresent()) {
      branch.shared.get().prepare();
    }
  }

  private void deliver(Branch branch, long block, ViewInputs.Input input) {
    FeedingInsert insert = begin(branch.view, path, settings, options);
    boolean follows = source.repeat() == FeedingInsert.Repeat.DROPPED;
    boolean known =
        follows || (!input.token().isEmpty() && insert.repeat() != FeedingInsert.Repeat.TAKEN);
    branch.begun.add(
        new Delivery(this, branch, block, known ? input.done() : ViewInputs.UNKNOWN, insert));
    insert
        .views()
        .ifPresent(
            next -> {
              next.committing = committing;
              next.feeding = feeding.next(input, follows);
            });
    if (!known) {
      insert.withoutDeduplication();
      branch.shared = Optional.of(insert);
      return;
    }
    if (branch.rearranges()) {
      insert.ofUnorderedView();
    }
    insert.vary(VaryingResults.of(branch.links().query(), input.varying()));
    input.identity().ifPresent(identity -> insert.withIdentity(token(branch, identity)));
    if (follows) {
      insert.identify(token(branch, input.token()));
    } else {
      insert.withToken(token(branch, input.token()));
      insert.ofSourceWithoutIds(source);
      descend(branch.begun.get(branch.begun.size() - 1)); // these keys name no parts
    }
  }

  /** Names count and not UUIDs, so that a retry on another replica has the same token. */
  private static String token(Branch branch, String input) {
    return input + ":view-" + branch.label;
  }

  /**
   * Runs a step of a view. Its error ends the insert, unless the settings say to go on, or the view
   * and its rows are gone.
   */
  private void attempt(Branch branch, IoAction step) throws IOException {
    if (branch.failed) {
      return;
    }
    String view = "materialized view " + branch.view.version().name().text();
    try {
      step.run();
    } catch (PositionChange.Overtaken e) {
      throw e;
    } catch (EngineException e) {
      boolean gone = ((ViewStorage) branch.view.table()).goneWithInner();
      if (!(settings.withoutViews() || gone || mayFail(branch)) || cancellation.ended()) {
        throw e.within(seesOtherTables(branch) ? view + WITH_OTHER_TABLES : view);
      }
      branch.failed = true;
      if (!gone) {
        LOG.log(System.Logger.Level.WARNING, "{0} misses rows: {1}", view, e.getMessage());
      }
    }
  }

  /** Whether a view's rows may have values that the insert did not bring. */
  private static boolean seesOtherTables(Branch branch) {
    return Stream.concat(branch.path.stream(), Stream.of(branch.view.version()))
        .anyMatch(ViewFeed::readsOtherTables);
  }

  /** Whether a table or view may add values of other tables to inserted rows. */
  public static boolean readsOtherTables(TableVersion table) {
    return TableReferences.mayLookUp(table.create().text())
        || table
            .view()
            .filter(
                links -> {
                  ViewShape shape = ViewShape.of(links.query());
                  return links.reads().size() > 1 || shape.joins || shape.readsFunction;
                })
            .isPresent();
  }

  private boolean mayFail(Branch branch) {
    return Stream.concat(branch.path.stream().skip(1), Stream.of(branch.view.version()))
        .anyMatch(table.context().views()::mayFail);
  }

  /** Prepares the inserts into the targets, after the last block. */
  public void prepare() throws IOException {
    if (source.repeat() == FeedingInsert.Repeat.DROPPED) {
      origins = table.version().storage().partOrigins();
    }
    prepareDeliveries();
  }

  private void prepareDeliveries() throws IOException {
    forEachBranch(
        branch -> {
          for (Delivery delivery : deliveries) {
            if (delivery.branch().equals(branch)) {
              attempt(branch, delivery.insert()::prepare);
            }
          }
        });
  }

  /** The deliveries of the tree, each before those that it feeds. */
  private List<Delivery> tree() {
    List<Delivery> all = new ArrayList<>();
    for (Delivery delivery : deliveries) {
      if (!delivery.branch().failed) {
        all.add(delivery);
        delivery.insert().views().ifPresent(next -> all.addAll(next.tree()));
      }
    }
    return all;
  }

  /** Commits the whole tree, and then the views that had to wait for that. */
  public InsertResult commit() throws IOException {
    Set<FeedingInsert> committed = new HashSet<>(List.of(source));
    List<Runnable> reserved = new ArrayList<>();
    try (ViewCommitGate.Pass pass = table.context().resources().viewCommits().enter();
        JointPublications.Publication publication = table.context().publications().begin()) {
      reserveKeys(reserved);
      if (targetsFirst) {
        for (Delivery delivery : deliveries) {
          attempt(delivery.branch(), delivery.insert()::commit);
        }
        return source.commitOwn();
      }
      InsertResult result = commit(Optional.of(source), committed).orElseThrow();
      while (runLate(committed)) {
        commit(Optional.empty(), committed);
      }
      return result;
    } catch (EngineException e) {
      throw anyCommitted ? SendErrors.afterStoring(e) : e;
    } finally {
      reserved.forEach(Runnable::run);
    }
  }

  /** Where the tables commit one by one, none may get the rows that a unique key will refuse. */
  private void reserveKeys(List<Runnable> reserved) throws IOException {
    if (!targetsFirst && source.local() && tree().stream().allMatch(one -> one.insert().local())) {
      return;
    }
    reserved.add(source.reserveKeys());
    for (Delivery delivery : tree()) {
      attempt(delivery.branch(), () -> reserved.add(delivery.insert().reserveKeys()));
    }
  }

  /** Runs the views whose sources have committed by now; false if there is none. */
  private boolean runLate(Set<FeedingInsert> committed) throws IOException {
    committed.forEach(FeedingInsert::noteCommitted);
    List<ViewFeed> due =
        Stream.concat(
                Stream.of(this), tree().stream().flatMap(one -> one.insert().views().stream()))
            .filter(feed -> !feed.held.isEmpty() && committed.contains(feed.source))
            .toList();
    for (ViewFeed feed : due) {
      while (!feed.held.isEmpty()) {
        feed.run(feed.held.get(0), true);
        feed.held.remove(0).rows().close();
      }
      feed.prepareDeliveries();
    }
    return !due.isEmpty();
  }

  /**
   * Commits what is prepared. What depends on other servers or deduplicates comes first, so that
   * its failure leaves nothing in the tables that a retry would fill twice.
   *
   * @param root the source, unless it has committed
   */
  private Optional<InsertResult> commit(Optional<FeedingInsert> root, Set<FeedingInsert> committed)
      throws IOException {
    Optional<FeedingInsert> localRoot = root.filter(FeedingInsert::local);
    Optional<InsertResult> result = Optional.empty();
    if (root.isPresent() && localRoot.isEmpty()) {
      result = Optional.of(root.get().commitOwn());
      anyCommitted = true;
    }
    List<Delivery> local = new ArrayList<>();
    for (Delivery delivery : inCommitOrder()) {
      FeedingInsert from = delivery.feed().source;
      if (committed.contains(delivery.insert())) {
        continue;
      }
      if (delivery.insert().local()) {
        local.add(delivery);
      } else if (from.repeat() != FeedingInsert.Repeat.DROPPED) {
        commit(delivery, committed);
      } else if (committed.contains(from)) {
        delivery.insert().identify(holders(delivery.feed(), delivery.block(), false));
        addFormerOrigin(delivery);
        commit(delivery, committed);
      }
    }
    List<PlainCommit> staged =
        Stream.concat(localRoot.stream(), local.stream().map(Delivery::insert))
            .flatMap(insert -> insert.staged().stream())
            .toList();
    try (JointCommits.Intent intent = table.context().jointCommits().begin(staged)) {
      try {
        if (localRoot.isPresent()) {
          result = Optional.of(localRoot.get().commitOwn());
          anyCommitted = true;
        }
        for (Delivery delivery : local) {
          commit(delivery, committed);
        }
      } catch (OutOfMemoryError e) {
        intent.keepAllOrNone();
        throw e;
      }
      intent.fulfilled();
      return result;
    }
  }

  /** All results of a divided block commit before those that they feed, for {@link #holders}. */
  private List<Delivery> inCommitOrder() {
    List<Delivery> all = tree();
    if (all.stream().anyMatch(one -> one.input().rows().isPresent())) {
      all.sort(Comparator.comparingInt(one -> one.feed().path.size()));
    }
    return all;
  }

  /**
   * The parts that have a block of a feed's source, by partition. Earlier releases have made one
   * insert of all that share its token.
   *
   * @param former whether they are for a {@link FormerOrigin}
   */
  private Map<String, String> holders(ViewFeed feed, long block, boolean former) {
    Function<FeedingInsert, Map<String, String>> own =
        insert -> former ? insert.formerHolders(block) : insert.holders(block);
    return holders.computeIfAbsent(
        feed.source.token() + " " + block + " " + former,
        any -> {
          Map<String, String> parts = new TreeMap<>(own.apply(feed.source));
          if (feed.source.isOfSomeRows()) {
            tree().stream()
                .map(Delivery::insert)
                .filter(insert -> insert.token().equals(feed.source.token()))
                .forEach(insert -> parts.putAll(own.apply(insert)));
          }
          parts.replaceAll((partition, part) -> feed.origins.apply(part));
          return parts;
        });
  }

  /**
   * Whether a target would count a whole block again if the source took only some of its parts
   * anew. False if the statement skips such checks.
   */
  public boolean repeatsWhole(long block) {
    return options.checksBlocks()
        && (deliveries.stream().filter(one -> one.block() == block).anyMatch(this::repeatsWhole)
            || held.stream()
                .filter(one -> one.number() == block)
                .anyMatch(this::repeatsWholeLater));
  }

  /** A target that shares the source's partitions knows each of them by its own part. */
  private boolean repeatsWhole(Delivery delivery) {
    Branch branch = delivery.branch();
    if (branch.failed || !delivery.input().partitions().isEmpty()) {
      return false;
    }
    Optional<ViewFeed> next = delivery.insert().views();
    InsertRoute target = storing(branch);
    if (target.table() instanceof NullStorage || target.table() instanceof DistributedTable) {
      return next.isPresent();
    }
    Set<String> derived =
        VaryingResults.of(
            branch.links().query(), partitionColumns(table.definition()), any -> false);
    return Collections.disjoint(derived, partitionColumns(target.definition()))
        || !source.partitions().containsAll(delivery.insert().partitions())
        || next.filter(feed -> delivery.insert().partitions().size() > 1 && feed.repeatsWhole(0))
            .isPresent();
  }

  private boolean repeatsWholeLater(Block block) {
    return branches.stream()
        .filter(branch -> branch.late && block.inputs().get(branch).get(0).partitions().isEmpty())
        .anyMatch(
            branch ->
                !storing(branch)
                    .definition()
                    .partitionKey()
                    .equals(table.definition().partitionKey()));
  }

  private static InsertRoute storing(Branch branch) {
    InsertRoute target = branch.view;
    while (target.version().target().isPresent()) {
      target = target.target();
    }
    return target;
  }

  private static Set<String> partitionColumns(TableDefinition table) {
    return Variation.of(table, any -> false, table.partitionKey()).columns();
  }

  /** Tells the insert of one of this feed's deliveries where its rows have come from. */
  private void descend(Delivery delivery) {
    ViewInputs.Input input = delivery.input();
    delivery
        .insert()
        .descend(keys(delivery, false), input.rows().isPresent() || source.isOfSomeRows());
  }

  private List<String> keys(Delivery delivery, boolean former) {
    String name = delivery.input().name();
    return delivery.input().partitions().stream()
        .map(
            partition ->
                former
                    ? source.formerKeys(delivery.block(), partition, name, origins)
                    : source.keys(delivery.block(), partition, name, origins))
        .flatMap(List::stream)
        .map(key -> token(delivery.branch(), key))
        .distinct()
        .toList();
  }

  private void addFormerOrigin(Delivery delivery) {
    ViewFeed feed = delivery.feed();
    if (feed.source.hasEmptyParts() || delivery.input().wholeToken().isPresent()) {
      List<String> keys = feed.keys(delivery, false);
      ViewInputs.Input input = delivery.input();
      List<String> former = input.wholeToken().isPresent() ? List.of() : feed.keys(delivery, true);
      Optional<FormerOrigin.Whole> whole =
          input
              .wholeToken()
              .map(token -> new FormerOrigin.Whole(input.token(), token))
              .or(() -> feed.source.formerOrigin().flatMap(FormerOrigin::whole));
      // The key of folded rows must not drop the results of other partitions with them.
      delivery
          .insert()
          .orFrom(
              new FormerOrigin(
                  Collections.disjoint(keys, former) ? former : keys,
                  holders(feed, delivery.block(), true),
                  whole.isEmpty() && feed.source.needsFormerOrigin(),
                  whole));
    }
  }

  private void commit(Delivery delivery, Set<FeedingInsert> committed) throws IOException {
    delivery.feed().descend(delivery);
    delivery
        .insert()
        .claim(
            delivery.feed().source.uncheckedClaims().stream()
                .map(claim -> claim.through(delivery.branch().label))
                .toList());
    attempt(
        delivery.branch(),
        () -> {
          delivery.insert().commitOwn();
          committed.add(delivery.insert());
          anyCommitted = true;
        });
  }

  /** Deletes what is not committed. */
  public void close() throws IOException {
    List<FeedingInsert> inserts = deliveries.stream().map(Delivery::insert).toList();
    deliveries.clear();
    held.forEach(block -> block.rows().close());
    held.clear();
    Closing.all(inserts);
  }
}
