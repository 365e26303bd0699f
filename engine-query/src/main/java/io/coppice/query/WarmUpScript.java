package io.coppice.query;

import io.coppice.engine.Engine;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/** The statements of {@code warm-up.sql}, and how often they run. Confined to one thread. */
final class WarmUpScript {
  /**
   * Enough rows for functions to get their own loops compiled. Many more rounds would make the JIT
   * compile the planner, for which the loops would then have to wait.
   */
  private static final int ROUNDS = 3;

  private static final String TEXT_LOAD = "INSERT INTO loaded ";

  private final Engine engine;

  private final List<String> statements;
  private final int rounds;
  private Session session;

  /** Work that can be repeated after it was cancelled. */
  interface Step {
    void run() throws IOException;
  }

  /** Runs steps. */
  interface Steps {
    /** Returns false if no further step is wanted. */
    boolean run(Step step) throws IOException;
  }

  static WarmUpScript whole(Engine engine) throws IOException {
    return new WarmUpScript(engine, statements(), ROUNDS);
  }

  /** One round, on a hundredth of the rows. */
  static WarmUpScript brief(Engine engine) throws IOException {
    return new WarmUpScript(
        engine,
        statements().stream().map(sql -> sql.replaceAll("(numbers\\(\\d+)00\\)", "$1)")).toList(),
        1);
  }

  private WarmUpScript(Engine engine, List<String> statements, int rounds) {
    this.statements = statements;
    this.rounds = rounds;
    this.engine = engine;
  }

  private static List<String> statements() throws IOException {
    try (InputStream in = WarmUpScript.class.getResourceAsStream("warm-up.sql")) {
      String text = new String(in.readAllBytes(), StandardCharsets.UTF_8);
      return Arrays.stream(text.replaceAll("(?m)^--.*$", "").split(";\\s*\n", -1))
          .map(String::strip)
          .filter(statement -> !statement.isEmpty())
          .toList();
    }
  }

  /**
   * Runs the statements that are due in each round. Returns whether all have run. Only the first
   * and the last round use the cache of columns, because a first real query reads the files. The
   * rounds between have small batches, so that these few rows give states to merge.
   */
  boolean run(Steps steps) throws IOException {
    for (int round = 0; round < rounds; round++) {
      engine.columnCache().clear(); // the last round fills it once more
      session = new Session(engine);
      if (round > 0 && round < rounds - 1) {
        execute("SET use_columns_cache = 0, max_block_size = 4096");
      }
      for (String sql : statements) {
        if (isDue(sql, round) && !steps.run(() -> execute(sql))) {
          return false;
        }
      }
    }
    return true;
  }

  /** Queries run in each round, the load of text in the last, and other statements in the first. */
  private boolean isDue(String sql, int round) {
    return sql.startsWith("SELECT") || round == (sql.startsWith(TEXT_LOAD) ? rounds - 1 : 0);
  }

  private void execute(String sql) throws IOException {
    try (QueryResult result = session.execute(sql)) {
      if (result.givesRows()) {
        try (BatchWriter writer =
            BatchWriter.open(
                DataFormat.named(result.format().orElse("TSV")),
                OutputStream.nullOutputStream(),
                result.schema(),
                result.zone(),
                engine.allocator())) {
          for (ColumnBatch batch; (batch = result.nextColumns()) != null; ) {
            writer.writeColumns(batch);
          }
        }
      }
    }
  }
}
