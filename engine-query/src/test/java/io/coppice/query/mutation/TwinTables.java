package io.coppice.query.mutation;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.scan.ScanCatalog;
import io.coppice.engine.scan.ScanPlan;
import io.coppice.engine.table.UnstoredColumns;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import io.coppice.query.fixture.TieredWorld;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;

/**
 * A table {@code t} in two engines. In one, UPDATE and DELETE write patches and mutations may stay
 * pending. In the other, each statement is a mutation that finishes at once.
 */
final class TwinTables implements AutoCloseable {
  static final String LATER =
      " SETTINGS alter_sync = 0, mutations_sync = 0, lightweight_deletes_sync = 0";

  private final TieredWorld patched;
  private final TieredWorld mutated;
  private final List<String> history;

  /** Reads do not see a pending mutation, so these columns cannot be compared yet. */
  private final Set<String> lagging = new HashSet<>();

  private boolean deletesLag;

  TwinTables(long seed, List<String> history) {
    this.patched = new TieredWorld(seed);
    this.mutated = new TieredWorld(seed);
    this.history = history;
  }

  /** The statement must end with a SETTINGS clause. */
  void create(String create) throws IOException {
    history.add(create);
    patched.sql(create + ", enable_block_number_column = 1, enable_block_offset_column = 1");
    mutated.sql(create);
  }

  TableDefinition definition() {
    return mutated.engine.table("t").definition();
  }

  /** Whether a part in one of the engines computes a column when it is read. */
  boolean isUnstored(String column) {
    return List.of(patched, mutated).stream()
        .anyMatch(
            world -> UnstoredColumns.isLacking(world.engine.table("t").storage().state(), column));
  }

  private boolean hasPending() {
    return patched.engine.table("t").mutations().stream().anyMatch(one -> !one.toDo().isEmpty());
  }

  void lag(Collection<String> columns) {
    lagging.addAll(columns);
  }

  void lagDeletes() {
    deletesLag = true;
  }

  boolean lags(String column) {
    return !Collections.disjoint(
        lagging, TableDependencies.of(definition()).closure(Set.of(column), any -> true));
  }

  /** Runs statements in one session of each engine. */
  void run(String... statements) throws IOException {
    history.addAll(List.of(statements));
    run(patched, statements);
    runMutated(statements);
  }

  private void runMutated(String... statements) throws IOException {
    for (int i = 0; i < statements.length; i++) {
      statements[i] = statements[i].replace(LATER, "");
    }
    run(mutated, statements);
  }

  private static void run(TieredWorld world, String... statements) throws IOException {
    Session session = new Session(world.engine);
    try {
      session.execute("SET lightweight_delete_mode = 'lightweight_update'").close();
      for (String statement : statements) {
        session.execute(statement).close();
      }
    } finally {
      session.end();
    }
  }

  private static Optional<EngineException> refusal(TieredWorld world, String statement)
      throws IOException {
    try {
      run(world, statement);
      return Optional.empty();
    } catch (EngineException e) {
      assertThat(e.code())
          .as(e.getMessage())
          .isNotIn(ErrorCode.LOGICAL_ERROR, ErrorCode.UNFINISHED, ErrorCode.CORRUPTED_DATA);
      return Optional.of(e);
    }
  }

  /** An ALTER may be refused until the mutations that use its column have finished. */
  private Optional<EngineException> alterPatched(String statement) throws IOException {
    history.add(statement);
    Optional<EngineException> refusal = refusal(patched, statement);
    if (refusal.isPresent() && hasPending()) {
      finishMutations();
      history.add(statement);
      return refusal(patched, statement);
    }
    return refusal;
  }

  /** Both engines must accept the statement, or both refuse it. Returns whether it has run. */
  boolean alter(String statement) throws IOException {
    Optional<EngineException> refusal = alterPatched(statement);
    Optional<EngineException> expected = refusal(mutated, statement.replace(LATER, ""));
    assertThat(refusal.map(EngineException::code))
        .as("refusals %s and %s", refusal, expected)
        .isEqualTo(expected.map(EngineException::code));
    refusal.ifPresent(e -> history.add("-- refused: " + e.getMessage()));
    return refusal.isEmpty();
  }

  /**
   * Narrows a type. The check also reads overwritten and deleted values, of which the engines keep
   * different ones. So either may refuse alone, but an accepted change must keep the values.
   */
  void narrow(String statement) throws IOException {
    String query = select(definition().columns().stream().map(ColumnDefinition::name).toList());
    List<String> before = rows(mutated, query);
    Optional<EngineException> refusal = alterPatched(statement);
    if (refusal.isPresent()) {
      history.add("-- refused: " + refusal.get().getMessage());
      return;
    }
    run(mutated, statement.replace(LATER, "") + " SETTINGS coppice_allow_value_loss = 1");
    assertThat(rows(mutated, query)).as("values after narrowing").isEqualTo(before);
  }

  void backUp(String statement) throws IOException {
    history.add(statement);
    run(patched, statement);
    runMutated(statement);
  }

  /** Whoever waits for a mutation also waits for the earlier ones. */
  void finishMutations() throws IOException {
    if (hasPending()) {
      history.add("ALTER TABLE t DELETE WHERE 0");
      run(patched, "ALTER TABLE t DELETE WHERE 0");
    }
  }

  void runBackgroundWork(Duration after) {
    history.add("-- background work after " + after);
    patched.time.advance(after);
    patched.engine.runBackgroundWork();
  }

  void restart(boolean powerCut) {
    history.add(powerCut ? "-- power cut" : "-- restart");
    if (powerCut) {
      patched.restart();
    } else {
      patched.reopen();
    }
  }

  /** Cuts the power within a statement. It must have had all its effect, or none. */
  void interrupt(String statement, int operations) throws IOException {
    finishMutations();
    String query = select(definition().columns().stream().map(ColumnDefinition::name).toList());
    List<String> before = rows(patched, query);
    history.add(statement + " -- power cut after " + operations);
    patched.faultyData.powerCutAt(patched.faultyData.operationCount() + operations);
    boolean acknowledged = true;
    try {
      run(patched, statement);
    } catch (EngineException | IOException e) {
      acknowledged = false;
    }
    patched.restart();
    if (!acknowledged && rows(patched, query).equals(before)) {
      run(patched, statement);
    }
    runMutated(statement);
  }

  /** Cuts the power within merges and mutations. */
  void interruptBackgroundWork(int operations) {
    history.add("-- background work with a power cut after " + operations);
    patched.faultyData.powerCutAt(patched.faultyData.operationCount() + operations);
    patched.engine.runBackgroundWork();
    patched.restart();
  }

  /** Runs an update after a merge or mutation has taken its parts, and before it ends. */
  void during(String rewriting, String update) throws IOException {
    finishMutations();
    history.add(rewriting + " -- meanwhile: " + update);
    AtomicBoolean ran = new AtomicBoolean();
    Thread own = Thread.currentThread(); // the engine's cleanup also uses the disk
    patched.faultyData.runAt(
        patched.faultyData.operationCount() + 3,
        () -> {
          try {
            if (Thread.currentThread().equals(own)
                && !patched.engine.table("t").merges().isEmpty()) {
              run(patched, update);
              ran.set(true);
            }
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
    run(patched, rewriting);
    patched.faultyData.heal();
    if (ran.get()) {
      runMutated(update);
    }
    runMutated(rewriting);
  }

  private static String select(List<String> columns) {
    return columns.stream().collect(Collectors.joining("`, `", "SELECT `", "` FROM t"));
  }

  private static List<String> rows(TieredWorld world, String query) throws IOException {
    return Texts.tsv(new Session(world.engine), world.engine.allocator(), query)
        .lines()
        .sorted()
        .toList();
  }

  /** The columns that can be compared now. */
  List<String> current() {
    if (!hasPending()) {
      lagging.clear();
      deletesLag = false;
    }
    return definition().columns().stream()
        .map(ColumnDefinition::name)
        .filter(name -> !lags(name))
        .toList();
  }

  /** Whether reads see the effect of all statements. */
  boolean isCurrent() {
    return current().size() == definition().columns().size() && !deletesLag;
  }

  void compareRows() throws IOException {
    String query = select(current());
    if (deletesLag) {
      assertThat(rows(patched, query)).as(query).containsAll(rows(mutated, query));
    } else {
      compare(query);
    }
  }

  /** The expected answer uses no index or projection. */
  void compare(String query) throws IOException {
    assertThat(rows(patched, query))
        .as(query)
        .isEqualTo(
            rows(mutated, query + " SETTINGS use_skip_indexes = 0, optimize_use_projections = 0"));
  }

  /** Copies the files to a new directory. It begins again if the engine's cleanup changes them. */
  private Path copyFiles(Path parent) throws IOException {
    while (true) {
      Path directory = Files.createTempDirectory(parent, "copy");
      try {
        List<String> files = TieredWorld.files(patched.data, "");
        for (String file : files) {
          if (!file.endsWith("coppice.reserve")) {
            Files.createDirectories(directory.resolve(file).getParent());
            Files.write(directory.resolve(file), patched.data.readAll(file, 1 << 20));
          }
        }
        if (files.equals(TieredWorld.files(patched.data, ""))) {
          return directory;
        }
      } catch (NoSuchFileException e) {
        history.add("-- deleted meanwhile: " + e.getFile());
      }
    }
  }

  /** Reads a copy of the files without an engine. */
  void compareFiles(Path parent) throws IOException {
    history.add("-- scan of the directory");
    Path directory = copyFiles(parent);
    List<String> columns = definition().storedColumns().stream().map(one -> one.name()).toList();
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    try (ScanPlan plan =
            ScanCatalog.ofDirectoryWithoutLease(directory)
                .newScan("default", "t")
                .select(columns)
                .plan();
        BatchStream stream = plan.open(patched.engine.allocator());
        BatchWriter writer =
            BatchWriter.open(
                DataFormat.TSV, text, plan.schema(), ZoneOffset.UTC, patched.engine.allocator())) {
      while (stream.next()) {
        writer.write(stream.batch());
      }
    }
    assertThat(text.toString(StandardCharsets.UTF_8).lines().sorted().toList())
        .as("scan of %s", columns)
        .isEqualTo(rows(patched, select(columns)));
  }

  @Override
  public void close() {
    try (mutated) {
      patched.close();
    }
  }
}
