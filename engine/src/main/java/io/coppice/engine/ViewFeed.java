package io.coppice.engine;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.insert.InsertOptions;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.TableName;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.write.GatheredBlock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs the materialized views of a table over each block of one insert, and inserts their results.
 * Those inserts have feeds of their own, so the inserts of a statement form a tree.
 *
 * <p>Source and views agree after a retry in one of two ways. If the source drops a repeated block,
 * each target gets a token made of the block's id, the parts that hold it, and the path of views; a
 * retry then gives each table just what it lacks. Otherwise nothing deduplicates, and the plain
 * tables commit together through {@link JointCommits}.
 *
 * <p>Confined to one thread at a time; its insert closes it.
 */
final class ViewFeed implements GatheredBlock.Observer {
  private static final System.Logger LOG = System.getLogger(ViewFeed.class.getName());

  /** The settings of a statement that count for a Distributed target. */
  private static final Pattern FOR_TARGETS =
      Pattern.compile(
          "distributed_(foreground|background)_insert.*|insert_distributed_.*|max_distributed_depth"
              + "|prefer_localhost_replica|use_compact_format_in_distributed_parts_names");

  private final FeedingInsert source;
  private final List<ColumnDefinition> held;
  private final List<Branch> branches;
  private final InsertSettings settings;
  private final StorageContext context;
  private final Cancellation cancellation = Cancellation.current();
  private final List<Delivery> deliveries = new ArrayList<>();

  /** The tables and views that the rows have passed, the source last. */
  private final List<TableName> path;

  private InsertOptions options;

  /** A view, and what it names as its source: the table, or a view that leads to it. */
  private static final class Branch {
    final ViewStorage view;
    final Storage named;

    /** The insert that takes the results of all blocks, if they need no tokens. */
    Optional<FeedingInsert> shared = Optional.empty();

    boolean failed;

    Branch(ViewStorage view, Storage named) {
      this.view = view;
      this.named = named;
    }
  }

  /** An insert into the target of a view, begun for a block of this feed's source. */
  private record Delivery(ViewFeed feed, Branch branch, long block, FeedingInsert insert) {}

  private ViewFeed(
      FeedingInsert source,
      Storage table,
      List<Branch> branches,
      List<TableName> path,
      InsertSettings settings,
      InsertOptions options,
      StorageContext context) {
    this.source = source;
    this.held = table.columns();
    this.branches = branches;
    this.path = path;
    this.settings = settings;
    this.options = options;
    this.context = context;
  }

  /** Begins an insert into a table or a materialized view, and into the views that it feeds. */
  static FeedingInsert begin(
      ManagedStorage table, InsertSettings settings, StorageContext context) {
    return begin(table, List.of(), settings, InsertOptions.of(Map.of()), context);
  }

  private static FeedingInsert begin(
      ManagedStorage named,
      List<TableName> before,
      InsertSettings settings,
      InsertOptions options,
      StorageContext context) {
    List<TableName> path = new ArrayList<>(before);
    List<Branch> branches = new ArrayList<>();
    ManagedStorage table = named;
    enter(table, path, branches, settings, context);
    while (table instanceof ViewStorage view && view.target().isPresent()) {
      table = context.tables().storage(view.target().get());
      enter(table, path, branches, settings, context);
    }
    FeedingInsert insert = table.insertAlone(settings, options);
    if (!branches.isEmpty()) {
      insert.feed(new ViewFeed(insert, table, branches, path, settings, options, context));
    }
    return insert;
  }

  /** Makes an insert that has no batch yet feed the views of its table. */
  static void attach(
      FeedingInsert insert, Storage table, InsertSettings settings, StorageContext context) {
    List<Branch> branches = branches(table, context);
    if (!branches.isEmpty() && context.tables().views().runnable()) {
      insert.feed(
          new ViewFeed(
              insert,
              table,
              branches,
              List.of(table.name()),
              settings,
              InsertOptions.of(Map.of()),
              context));
    }
  }

  private static void enter(
      Storage table,
      List<TableName> path,
      List<Branch> branches,
      InsertSettings settings,
      StorageContext context) {
    boolean again = path.contains(table.name());
    path.add(table.name());
    if (again) {
      throw EngineException.of(
          ErrorCode.INFINITE_LOOP,
          "materialized views form a cycle: %s",
          path.stream().map(TableName::text).collect(Collectors.joining(" -> ")));
    }
    if (!settings.withoutViews()) {
      InsertPipeline.refuseViews(table.name(), context.tables());
    }
    branches.addAll(branches(table, context));
  }

  private static List<Branch> branches(Storage table, StorageContext context) {
    return context.tables().materializedViewsOf(table.name()).stream()
        .map(view -> new Branch(view, table))
        .toList();
  }

  /** Takes what a statement asks of Distributed tables. */
  void options(InsertOptions given) {
    Map<String, Literal> kept = new HashMap<>(given.settings());
    kept.keySet().removeIf(name -> !FOR_TARGETS.matcher(name).matches());
    options = new InsertOptions(kept, given.user(), given.depth());
  }

  @Override
  public void observe(GatheredBlock block) throws IOException {
    try (Cancellation.Binding bound = cancellation.bind()) {
      for (Branch branch : branches) {
        attempt(branch, () -> run(branch, block));
      }
    }
  }

  private void run(Branch branch, GatheredBlock block) throws IOException {
    int before = deliveries.size();
    context
        .tables()
        .views()
        .run(
            branch.view,
            new ViewQueries.NewRows(
                branch.named.name(),
                branch.named instanceof ViewTable ? branch.named.columns() : held,
                held,
                List.of(block.rows())),
            context.tables().storage(branch.view.target().orElseThrow()),
            batch -> {
              if (branch.shared.isEmpty() && deliveries.size() == before) {
                deliver(branch, block);
              }
              branch.shared.orElseGet(() -> deliveries.get(before).insert()).add(batch);
            });
    if (branch.shared.isEmpty() && deliveries.size() > before) {
      deliveries.get(before).insert().prepare();
    }
  }

  private void deliver(Branch branch, GatheredBlock block) throws IOException {
    FeedingInsert insert = begin(branch.view, path, settings, options, context);
    deliveries.add(new Delivery(this, branch, block.number(), insert));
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
  private String token(Branch branch, GatheredBlock block) throws IOException {
    Optional<String> given = source.token();
    return (given.isPresent() ? "token-" + given.get() : "hash-" + block.hash().get().numberHex())
        + ":block-"
        + block.number()
        + ":view-"
        + branch.view.name().text();
  }

  /** Runs a step of a view. Its error ends the insert, unless the settings say to go on. */
  private void attempt(Branch branch, IoAction step) throws IOException {
    if (branch.failed) {
      return;
    }
    String view = "materialized view " + branch.view.name().text();
    try {
      step.run();
    } catch (EngineException e) {
      if (!settings.withoutViews() || cancellation.ended()) {
        throw e.within(view);
      }
      branch.failed = true;
      LOG.log(System.Logger.Level.WARNING, "{0} misses rows: {1}", view, e.getMessage());
    }
  }

  /** Prepares the inserts into the targets, after the last block. */
  void prepare() throws IOException {
    for (Delivery delivery : deliveries) {
      attempt(delivery.branch(), delivery.insert()::prepare);
    }
  }

  /** Adds the deliveries of the tree, each before those that it feeds. */
  private void collect(List<Delivery> all) {
    for (Delivery delivery : deliveries) {
      if (!delivery.branch().failed) {
        all.add(delivery);
        delivery.insert().views().ifPresent(next -> next.collect(all));
      }
    }
  }

  /**
   * Commits the whole tree. What depends on other servers or deduplicates comes first, so that its
   * failure leaves nothing in the tables that a retry would fill twice.
   */
  InsertResult commit() throws IOException {
    List<Delivery> all = new ArrayList<>();
    collect(all);
    Optional<InsertResult> early =
        source.local() ? Optional.empty() : Optional.of(source.commitOwn());
    Set<FeedingInsert> committed = new HashSet<>(List.of(source));
    List<Delivery> local = new ArrayList<>();
    for (Delivery delivery : all) {
      FeedingInsert from = delivery.feed().source;
      if (delivery.insert().local()) {
        local.add(delivery);
      } else if (from.repeat() != FeedingInsert.Repeat.DROPPED) {
        commit(delivery, committed);
      } else if (committed.contains(from)) {
        delivery.insert().identify(from.holders(delivery.block()));
        commit(delivery, committed);
      }
    }
    List<PlainCommit> staged =
        Stream.concat(Stream.of(source), local.stream().map(Delivery::insert))
            .filter(FeedingInsert::local)
            .flatMap(insert -> insert.staged().stream())
            .toList();
    try (JointCommits.Intent intent = context.tables().jointCommits().begin(staged)) {
      InsertResult result = early.isPresent() ? early.get() : source.commitOwn();
      for (Delivery delivery : local) {
        commit(delivery, committed);
      }
      intent.fulfilled();
      return result;
    }
  }

  private void commit(Delivery delivery, Set<FeedingInsert> committed) throws IOException {
    attempt(
        delivery.branch(),
        () -> {
          delivery.insert().commitOwn();
          committed.add(delivery.insert());
        });
  }

  /** Deletes what is not committed. */
  void close() throws IOException {
    List<FeedingInsert> inserts = deliveries.stream().map(Delivery::insert).toList();
    deliveries.clear();
    Closing.all(inserts);
  }
}
