package io.coppice.engine.view;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.insert.InsertOptions;
import io.coppice.distributed.send.SendErrors;
import io.coppice.engine.FeedingInsert;
import io.coppice.engine.InsertResult;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.ViewQueries;
import io.coppice.engine.insert.JointCommits;
import io.coppice.engine.insert.PlainCommit;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.resources.RunningEntry;
import io.coppice.engine.resources.ViewCommitGate;
import io.coppice.engine.runtime.BatchCopy;
import io.coppice.engine.runtime.IoAction;
import io.coppice.engine.version.JointPublications;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.TableName;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.write.GatheredBlock;
import io.coppice.parts.write.PassedRows;
import io.coppice.parts.write.Workers;
import io.coppice.replicated.producer.PositionChange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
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
 * each target gets a token made of the block's id, the parts that hold it, and the path of views; a
 * retry then gives each table just what it lacks. Otherwise nothing deduplicates, and the plain
 * tables commit together through {@link JointCommits}.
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
  private static final System.Logger LOG = System.getLogger(ViewFeed.class.getName());

  /** The settings of a statement that count for a Distributed target. */
  private static final Pattern FOR_TARGETS =
      Pattern.compile(
          "distributed_(foreground|background)_insert.*|insert_distributed_.*|max_distributed_depth"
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

    /** The delivery that it has begun for the present block. */
    Optional<Delivery> begun = Optional.empty();

    boolean failed;

    Branch(InsertRoute view, TableVersion named) {
      this.view = view;
      this.named = named;
    }

    ViewStorage.Links links() {
      return view.version().view().orElseThrow();
    }
  }

  /** Rows of the source, and what identifies them; that is empty if they never come again. */
  private record Block(VectorSchemaRoot rows, long number, Id id) {}

  private interface Id {
    String get() throws IOException;
  }

  /** An insert into the target of a view, begun for a block of this feed's source. */
  private record Delivery(ViewFeed feed, Branch branch, long block, FeedingInsert insert) {}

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
    RunningInserts.Entry counted = table.context().running().enter(storage);
    FeedingInsert insert;
    try {
      insert = storage.insertAlone(table.version(), settings, options);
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
          deliveries.add(new Delivery(this, branch, 0, branch.shared.get()));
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
          "materialized views form a cycle: %s",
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
    Id id =
        new Id() {
          @Override
          public synchronized String get() throws IOException {
            Optional<String> given = source.token();
            return given.isPresent()
                ? "token-" + given.get()
                : "hash-" + gathered.hash().get().numberHex();
          }
        };
    VectorSchemaRoot rows = gathered.rows();
    blockValues = Math.max(blockValues, (long) rows.getRowCount() * rows.getFieldVectors().size());
    blockBytes = Math.max(blockBytes, BatchCopy.sizeBytes(rows));
    try (Cancellation.Binding bound = cancellation.bind()) {
      run(new Block(rows, gathered.number(), id), false);
    }
    if (branches.stream().anyMatch(branch -> branch.late)) {
      String known = source.repeat() == FeedingInsert.Repeat.TAKEN ? "" : id.get();
      held.add(
          new Block(
              BatchCopy.of(gathered.rows(), table.context().resources().allocator()),
              gathered.number(),
              () -> known));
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
            }
          });
    } finally {
      for (Branch branch : branches) {
        branch.begun.ifPresent(deliveries::add);
        branch.begun = Optional.empty();
      }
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
    ViewDefinitions views = table.context().views();
    views.requireColumnsKept(
        branch.view.version(), branch.named, branch.view.target().definition());
    views.run(
        branch.view.table(),
        branch.links().query(),
        new ViewQueries.NewRows(
            branch.named.name(),
            branch.named.definition().columns(),
            table.definition().columns(),
            List.of(block.rows()),
            committing),
        branch.view.target().definition(),
        batch -> {
          if (branch.shared.isEmpty() && branch.begun.isEmpty()) {
            deliver(branch, block);
          }
          branch.shared.orElseGet(() -> branch.begun.orElseThrow().insert()).add(batch);
        });
    if (branch.shared.isEmpty() && branch.begun.isPresent()) {
      branch.begun.orElseThrow().insert().prepare();
    } else if (isEnding && !branch.late && branch.shared.isPresent()) {
      branch.shared.get().prepare();
    }
  }

  private void deliver(Branch branch, Block block) throws IOException {
    FeedingInsert insert = begin(branch.view, path, settings, options);
    branch.begun = Optional.of(new Delivery(this, branch, block.number(), insert));
    insert.views().ifPresent(next -> next.committing = committing);
    insert.ofColumns(List.of()); // its rows are never known by their hash
    if (source.repeat() == FeedingInsert.Repeat.DROPPED) {
      insert.identify(token(branch, block));
    } else if (source.repeat() == FeedingInsert.Repeat.UNKNOWN
        && insert.repeat() != FeedingInsert.Repeat.TAKEN) {
      insert.withToken(token(branch, block));
    } else {
      insert.withoutDeduplication();
      branch.shared = Optional.of(insert);
    }
  }

  /** Names count and not UUIDs, so that a retry on another replica has the same token. */
  private static String token(Branch branch, Block block) throws IOException {
    return block.id().get() + ":block-" + block.number() + ":view-" + branch.label;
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
        throw e.within(view);
      }
      branch.failed = true;
      if (!gone) {
        LOG.log(System.Logger.Level.WARNING, "{0} misses rows: {1}", view, e.getMessage());
      }
    }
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
    try (ViewCommitGate.Pass pass = table.context().resources().viewCommits().enter();
        JointPublications.Publication publication = table.context().publications().begin()) {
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
    }
  }

  /** Runs the views whose sources have committed by now; false if there is none. */
  private boolean runLate(Set<FeedingInsert> committed) throws IOException {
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
    for (Delivery delivery : tree()) {
      FeedingInsert from = delivery.feed().source;
      if (committed.contains(delivery.insert())) {
        continue;
      }
      if (delivery.insert().local()) {
        local.add(delivery);
      } else if (from.repeat() != FeedingInsert.Repeat.DROPPED) {
        commit(delivery, committed);
      } else if (committed.contains(from)) {
        delivery.insert().identify(delivery.feed().holders(delivery.block()));
        commit(delivery, committed);
      }
    }
    List<PlainCommit> staged =
        Stream.concat(localRoot.stream(), local.stream().map(Delivery::insert))
            .flatMap(insert -> insert.staged().stream())
            .toList();
    try (JointCommits.Intent intent = table.context().jointCommits().begin(staged)) {
      if (localRoot.isPresent()) {
        result = Optional.of(localRoot.get().commitOwn());
        anyCommitted = true;
      }
      for (Delivery delivery : local) {
        commit(delivery, committed);
      }
      intent.fulfilled();
      return result;
    }
  }

  /** The parts that have a block of the source, by partition. */
  private Map<String, String> holders(long block) {
    Map<String, String> parts = new TreeMap<>(source.holders(block));
    parts.replaceAll((partition, part) -> origins.apply(part));
    return parts;
  }

  private void commit(Delivery delivery, Set<FeedingInsert> committed) throws IOException {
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
