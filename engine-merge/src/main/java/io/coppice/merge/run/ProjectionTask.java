package io.coppice.merge.run;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.format.ChecksumsFile;
import io.coppice.parts.projection.Projection;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.ProjectionList;
import io.coppice.parts.write.ProjectionPieces;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.arrow.memory.BufferAllocator;

/**
 * The last stage of a merge or mutation: gives the part that was written its projections, in
 * bounded steps. Each is hard-linked, merged from those of the sources, or built from the new
 * part's rows.
 *
 * <p>Confined to one thread; the owner closes it, and deletes the part after an error.
 */
public final class ProjectionTask implements AutoCloseable {
  /** In the new part, for pieces and merges. */
  private static final String WORK = "tmp_projection";

  /** Each source of a merge has open files and buffers. */
  private static final int MAX_MERGED = 16;

  private static final System.Logger LOG = System.getLogger(ProjectionTask.class.getName());

  /** How the part gets one projection. */
  public sealed interface Job {
    Projection projection();

    /** As it is in another part, whose directory is in the table's. */
    record Link(Projection projection, String from) implements Job {}

    /** From those of the sources, whose rows are all in the part. */
    record Merge(Projection projection, List<LoadedPart> sources) implements Job {}

    /**
     * From the rows of the part.
     *
     * @param asked whether a statement asked for it; if not, it is left out when an expression
     *     fails
     */
    record Build(Projection projection, boolean asked) implements Job {}
  }

  private final Disk disk;
  private final String directory;
  private final Disk part;
  private final String name;
  private final TableDefinition table;
  private final MergeOptions options;
  private final Surroundings surroundings;
  private final BufferAllocator allocator;
  private final Runnable check;
  private final Deque<Job> jobs;

  private Optional<LoadedPart> written = Optional.empty();
  private Optional<Job> job = Optional.empty();
  private Optional<BatchStream> rows = Optional.empty();
  private Optional<ProjectionPieces> pieces = Optional.empty();
  private Optional<MergeTask> merge = Optional.empty();

  /** The directories in {@link #WORK} that this round of merges has left to read, and has made. */
  private final Deque<String> unmerged = new ArrayDeque<>();

  private final List<String> merged = new ArrayList<>();
  private int mergeCount;
  private final List<String> names;

  /**
   * How far the task is.
   *
   * @param mergedShare of the running merge of the current projection's parts
   */
  public record Status(
      List<String> completed,
      Optional<String> current,
      List<String> remaining,
      double mergedShare,
      int mergingParts,
      int waitingParts) {}

  /**
   * The part that was written.
   *
   * @param disk of the table's directory
   * @param directory of the part, in the table's
   * @param name that it is going to have
   */
  public record Target(Disk disk, String directory, String name) {}

  /**
   * Prepares the jobs. The part ends up with these projections and no others.
   *
   * @param check what it throws ends the task
   */
  public ProjectionTask(
      Target target,
      List<Job> jobs,
      TableDefinition table,
      MergeOptions options,
      Surroundings surroundings,
      BufferAllocator allocator,
      Runnable check) {
    this.disk = target.disk();
    this.directory = target.directory();
    this.part = disk.within(directory);
    this.name = target.name();
    this.jobs = new ArrayDeque<>(jobs);
    this.table = table;
    this.options = options.forProjection(table.settings().fsyncAfterInsert());
    this.surroundings = surroundings;
    this.allocator = allocator;
    this.check = check;
    this.names = jobs.stream().map(one -> one.projection().name()).toList();
  }

  Status status() {
    int begun = Math.max(0, names.size() - jobs.size());
    return new Status(
        names.subList(0, job.isPresent() ? Math.max(0, begun - 1) : begun),
        job.map(one -> one.projection().name()),
        names.subList(begun, names.size()),
        merge.map(one -> one.progress().share()).orElse(0.0),
        merge.map(MergeTask::sourceCount).orElse(0),
        unmerged.size());
  }

  /** Does one step; whether there is more to do. */
  public boolean advance() throws IOException {
    if (written.isEmpty()) {
      return begin();
    }
    if (job.isEmpty() && jobs.isEmpty()) {
      ProjectionList.renew(part, options.minRowsToSync() > 0, allocator);
      if (syncsDirectories()) {
        disk.syncDirectory(directory);
      }
      return false;
    }
    try {
      step();
    } catch (EngineException e) {
      recover(e);
    }
    return true;
  }

  private boolean syncsDirectories() {
    return options.minRowsToSync() > 0 || table.settings().fsyncPartDirectory();
  }

  private boolean begin() throws IOException {
    if (!part.exists(ChecksumsFile.NAME)) {
      return false; // there is nowhere to list them
    }
    for (Disk.Entry linked : part.list("", LoadedPart::isProjectionDirectory)) {
      part.deleteRecursively(linked.name());
    }
    written = Optional.of(open(part, name, table));
    if (written.get().rowCount() == 0) {
      jobs.clear();
    }
    return true;
  }

  private LoadedPart open(Disk of, String as, TableDefinition definition) throws IOException {
    long granularity = definition.settings().indexGranularity();
    return LoadedPart.open(of, as, new LoadedPart.Hints(OptionalLong.of(granularity)), allocator);
  }

  private void step() throws IOException {
    if (job.isEmpty()) {
      job = Optional.of(jobs.remove());
      start(job.get());
    } else if (rows.isPresent()) {
      readRows();
    } else if (!merge.orElseThrow().advance()) {
      merged.add(merge.get().take());
      close();
      mergeNext();
    }
  }

  private void start(Job next) throws IOException {
    Projection projection = next.projection();
    if (next instanceof Job.Link link) {
      String own = "/" + projection.directory();
      SecondNames.ofDirectory(disk, link.from() + own, directory + own);
      job = Optional.empty();
      return;
    }
    part.createDirectories(WORK);
    if (next instanceof Job.Merge all) {
      merge(all.sources());
      return;
    }
    pieces = Optional.of(new ProjectionPieces(projection, part.within(WORK), allocator));
    rows =
        Optional.of(
            Scan.of(written.orElseThrow())
                .table(table)
                .in(surroundings)
                .stepping(true)
                .batchRows(1) // a granule
                .columns(projection.inputs())
                .open(allocator));
  }

  private void readRows() throws IOException {
    if (rows.orElseThrow().next()) {
      pieces.orElseThrow().add(rows.get().batch());
      return;
    }
    merged.addAll(pieces.orElseThrow().finish());
    close();
    mergeNext();
  }

  /** Merges neighbours only, so that rows with equal keys keep their order. */
  private void mergeNext() throws IOException {
    Projection projection = job.orElseThrow().projection();
    if (unmerged.isEmpty() && merged.size() <= 1) {
      if (!merged.isEmpty()) {
        part.rename(WORK + "/" + merged.get(0), projection.directory());
        if (syncsDirectories()) {
          part.syncDirectory(WORK);
        }
      }
      endJob();
      return;
    }
    if (unmerged.isEmpty()) {
      unmerged.addAll(merged);
      merged.clear();
    }
    List<LoadedPart> sources = new ArrayList<>();
    while (sources.size() < MAX_MERGED && !unmerged.isEmpty()) {
      sources.add(open(part.within(WORK + "/" + unmerged.remove()), name, projection.table()));
    }
    merge(sources);
  }

  private void merge(List<LoadedPart> sources) {
    merge =
        Optional.of(
            MergeTask.of(
                sources,
                Integer.toString(++mergeCount),
                job.orElseThrow().projection().table(),
                options,
                part.within(WORK),
                surroundings,
                allocator));
    merge.get().checkBy(check);
  }

  private void endJob() throws IOException {
    close();
    part.deleteRecursively(WORK);
    unmerged.clear();
    merged.clear();
    job = Optional.empty();
  }

  /** A projection only helps to read less, so it must not keep a table from merging for ever. */
  private void recover(EngineException failure) throws IOException {
    check.run();
    Job failed = job.orElseThrow();
    ErrorCode.Kind kind = failure.code().kind();
    boolean damaged = failed instanceof Job.Merge && kind == ErrorCode.Kind.CORRUPTION;
    boolean refused =
        failed instanceof Job.Build build && !build.asked() && kind == ErrorCode.Kind.USAGE;
    if (!damaged && !refused) {
      throw failure;
    }
    LOG.log(
        System.Logger.Level.WARNING,
        "table {0}, part {1}: projection {2} is {3}: {4}",
        table.name(),
        name,
        failed.projection().name(),
        damaged ? "built again" : "left out",
        failure.getMessage());
    endJob();
    if (damaged) {
      jobs.addFirst(new Job.Build(failed.projection(), false));
    }
  }

  /** Lets go of what is open; what is on disk stays. */
  @Override
  public void close() throws IOException {
    List<AutoCloseable> all = new ArrayList<>();
    rows.ifPresent(all::add);
    pieces.ifPresent(all::add);
    merge.ifPresent(all::add);
    rows = Optional.empty();
    pieces = Optional.empty();
    merge = Optional.empty();
    Closing.all(all);
  }
}
