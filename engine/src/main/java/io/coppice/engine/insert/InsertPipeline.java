package io.coppice.engine.insert;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.EngineStatistics;
import io.coppice.engine.Event;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.Replication;
import io.coppice.engine.TableInsert;
import io.coppice.engine.TableProtection;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.table.CheckedDefaults;
import io.coppice.engine.table.PartCounts;
import io.coppice.engine.table.TableMerges;
import io.coppice.engine.table.TableState;
import io.coppice.language.setting.TableKeys;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.PartBuilder;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/** Admits and throttles inserts into a MergeTree table, and builds their parts. Thread-safe. */
public final class InsertPipeline {
  private final TableState table;
  private final TableMerges merges;
  private final Runnable requireViewsRun;
  private final Target target;
  private final EngineStatistics statistics;
  private final TimeSource time;
  private final AtomicInteger underWay = new AtomicInteger();

  /** Where the parts of an insert are committed. */
  public interface Target {
    /** How many blocks are remembered for deduplication. */
    long deduplicationWindow();

    /** Why parts are not being merged, for the error about too many parts. */
    String explainMerges();

    /**
     * The builder for an insert.
     *
     * @param in opens a builder in a directory of the table
     */
    PartBuilder builder(Function<String, PartBuilder> in, String temporary);

    /** Commits parts that were built with the definition of {@code begun}. */
    TableInsert.Commit commit(String temporary, TableState.Present begun, InsertSettings settings);
  }

  /**
   * @param requireViewsRun throws if the table has materialized views that cannot run here
   */
  public InsertPipeline(
      TableState table, TableMerges merges, Runnable requireViewsRun, Target target) {
    this.table = table;
    this.merges = merges;
    this.requireViewsRun = requireViewsRun;
    this.target = target;
    this.statistics = table.resources().statistics();
    this.time = table.resources().config().time();
  }

  /** Begins an insert of rows with the columns of a definition, which later ALTERs change. */
  public TableInsert begin(TableState.Present present, InsertSettings settings) {
    return begin(present, settings, temporary -> target.commit(temporary, present, settings));
  }

  /** The same with another commit, which is made for the insert's temporary name. */
  public TableInsert begin(
      TableState.Present present,
      InsertSettings settings,
      Function<String, TableInsert.Commit> commit) {
    admit(settings);
    waitForParts(settings);
    table.begin();
    underWay.incrementAndGet();
    boolean begun = false;
    try {

      TableInsert insert = open(present, settings, target.deduplicationWindow(), commit, this::end);
      begun = true;
      return insert;
    } finally {
      if (!begun) {
        end();
      }
    }
  }

  /** Begins the insert that writes the rows of others, which are admitted and under way. */
  public TableInsert beginGroup(
      TableState.Present present, Function<String, TableInsert.Commit> commit) {
    return open(present, InsertSettings.DEFAULT, 0, commit, () -> {});
  }

  private TableInsert open(
      TableState.Present present,
      InsertSettings settings,
      long window,
      Function<String, TableInsert.Commit> commit,
      Runnable release) {
    String temporary = table.temporary();
    TableInsert.Commit last = commit.apply(temporary);
    return new TableInsert(
        table.directory(),
        temporary,
        last,
        target.builder(
            in ->
                builder(
                    present.definition(),
                    in,
                    window,
                    settings,
                    last.surroundings(Surroundings.on(time))),
            temporary),
        release,
        statistics,
        window > 0);
  }

  private void end() {
    underWay.decrementAndGet();
    table.end();
  }

  /** How many inserts are begun and not closed. */
  public int underWay() {
    return underWay.get();
  }

  /** Throws if the table takes no inserts now. */
  public void admit(InsertSettings settings) {
    table.refuseIfReadOnly("insert into");
    table.refuseRowsIfClosedByRestore("insert into");
    table.resources().space().admit(table.name());
    TableProtection.requireFreeSpace(
        table, TableKeys.MIN_FREE_DISK_BYTES_TO_PERFORM_INSERT.in(table.create().settings()));
    if (!settings.withoutViews()) {
      requireViewsRun.run();
    }
  }

  /** Throws what would refuse an insert with default settings. */
  public void probe() {
    admit(InsertSettings.DEFAULT);
    delay(InsertSettings.DEFAULT);
  }

  private Duration delay(InsertSettings settings) {
    TableEntry now = table.entry();
    return new PartCounts(
            now.name().text(),
            now.create().settings(),
            table.profile(),
            settings,
            table.partSet(),
            target::explainMerges)
        .delay();
  }

  public void waitForParts(InsertSettings settings) {
    Duration delay;
    try {
      delay = delay(settings);
    } catch (EngineException e) {
      if (e.code().equals(ErrorCode.TOO_MANY_PARTS)) {
        statistics.count(Event.REJECTED_INSERTS, 1);
      }
      throw e;
    }
    if (!delay.isZero()) {
      statistics.count(Event.DELAYED_INSERTS, 1);
      statistics.count(Event.DELAYED_INSERTS_MILLISECONDS, delay.toMillis());
      time.pause(delay);
    }
  }

  public PartBuilder builder(
      TableDefinition now,
      String temporary,
      long window,
      InsertSettings settings,
      Surroundings surroundings) {
    PartBuilder builder =
        PartBuilder.open(
                table
                    .hooks()
                    .forWriting(
                        Replication.of(table.entry().create())
                            ? CheckedDefaults.of(now, settings.conversions())
                            : now),
                table.directory().within(temporary),
                settings.with(surroundings),
                table.allocator())
            .on(table.resources().workers(), table.resources().config().threads())
            .syncingOn(table.resources().syncs())
            .blockLimits(settings.blocks())
            .partitionLimit(settings.partitions());
    if (temporary.isEmpty()) {
      builder.placing(table.smallParts().placement(table.disks().placement(now)));
    }
    List<String> given =
        now.storedColumns().stream()
            .filter(c -> c.defaultKind() != DefaultKind.MATERIALIZED)
            .map(c -> c.name())
            .toList();
    if (settings.folding()) {
      merges.insertFold(now).ifPresent(builder::folding);
    }
    return window > 0 ? builder.hashingBlocks(given) : builder;
  }
}
