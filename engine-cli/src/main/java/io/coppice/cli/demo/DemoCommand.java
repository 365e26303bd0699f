package io.coppice.cli.demo;

import com.google.errorprone.annotations.FormatMethod;
import io.coppice.cli.local.ScriptRunner;
import io.coppice.cli.part.PartsPicture;
import io.coppice.cli.part.PictureCommand;
import io.coppice.cli.shell.Amounts;
import io.coppice.cli.shell.ProgressBar;
import io.coppice.cli.shell.Shell;
import io.coppice.engine.Engine;
import io.coppice.engine.Table;
import io.coppice.engine.runtime.Temporary;
import io.coppice.fixtures.ArrowBatches;
import io.coppice.fixtures.Flights;
import io.coppice.language.parse.Script;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.scan.ScanReport;
import io.coppice.query.Session;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.apache.arrow.memory.BufferAllocator;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

@Command(
    name = "demo",
    description =
        "Makes a table of 3,000,000 real flights in SQL, loads it in many small batches, merges"
            + " them, asks five questions, updates and deletes rows, lets a month expire, and draws"
            + " the parts before and after. Then it loads JSON logs without a schema and searches"
            + " them, two replicas share a table through an embedded keeper,"
            + " and two shards split one while the second is stopped for a while."
            + " Leaves the picture behind, nothing else.",
    mixinStandardHelpOptions = true)
public final class DemoCommand implements Callable<Integer> {
  /** Rows of an insert: small, so that there is something to merge. */
  private static final int BATCH_ROWS = 20_000;

  /**
   * A question.
   *
   * @param condition what of its WHERE the keys can tell about; empty for all rows
   */
  private record Question(String asked, String sql, String condition) {}

  private static final List<Question> QUESTIONS =
      List.of(
          new Question(
              "How many flights, from how many airports, how late on average?",
              "SELECT count() AS flights, uniqExact(origin) AS airports, round(avg(delay), 2) AS"
                  + " minutes_late FROM flights",
              ""),
          new Question(
              "How late did flights leave San Francisco in January 2001?",
              "SELECT count() AS flights, round(avg(delay), 2) AS minutes_late FROM flights WHERE"
                  + " origin = 'SFO' AND date < '2001-02-01 00:00:00'",
              "origin = 'SFO' AND date < '2001-02-01 00:00:00'"),
          new Question(
              "Where did they go from there on one day?",
              "SELECT destination, count() AS flights FROM flights WHERE origin = 'SFO' AND date >="
                  + " '2001-03-15 00:00:00' AND date < '2001-03-16 00:00:00' GROUP BY destination"
                  + " ORDER BY flights DESC, destination LIMIT 5",
              "origin = 'SFO' AND date >= '2001-03-15 00:00:00' AND date < '2001-03-16 00:00:00'"),
          new Question(
              "Which airports had the most flights an hour late?",
              "SELECT origin, count() AS late FROM flights WHERE delay > 60 GROUP BY origin ORDER"
                  + " BY late DESC, origin LIMIT 5",
              "delay > 60"),
          new Question(
              "Which flights from New York were the latest?",
              "SELECT date, origin, destination, delay FROM flights WHERE origin IN ('JFK', 'LGA')"
                  + " ORDER BY delay DESC, date LIMIT 3",
              "origin IN ('JFK', 'LGA')"));

  private final Shell shell;

  @Option(
      names = "--rows",
      paramLabel = "N",
      description = "Number of flights to load. Default: all 3,000,000.")
  private long rows = Flights.ROW_COUNT;

  @Option(
      names = "--picture",
      paramLabel = "FILE",
      description = "The SVG file with the parts. Default: flights.svg.")
  private Path picture = Path.of("flights.svg");

  @Spec private CommandSpec spec;

  public DemoCommand(Shell shell) {
    this.shell = shell;
  }

  @FormatMethod
  private void say(String format, Object... values) {
    shell.line(String.format(Locale.ROOT, format, values));
    shell.flush();
  }

  @Override
  public Integer call() throws Exception {
    if (rows < 1) {
      throw new ParameterException(spec.commandLine(), "--rows " + rows + ", expected 1 or more");
    }
    long started = System.nanoTime();
    try (Temporary temporary = new Temporary("coppice-demo");
        Engine engine = Engine.open(temporary.directory())) {
      Session session = new Session(engine);
      ScriptRunner statements =
          new ScriptRunner(shell, engine, session, Optional.of("PrettyCompact"), false, false);
      String create = Flights.createSql("flights");
      create.lines().forEach(line -> say("%s", line));
      say("");
      session.execute(create).close();
      Table table = engine.table("flights");
      List<PartsPicture.Moment> moments = new ArrayList<>();
      table.stopMerges(true); // so that the parts can be seen as they came
      load(table, engine.allocator());
      moments.add(moment("flights, as they came", table));
      merge(engine, table);
      moments.add(moment("merged", table));
      for (Question question : QUESTIONS) {
        ask(question, table, statements, engine.allocator());
      }
      change(engine, table, statements);
      moments.add(moment("January expired, rows updated and deleted", table));
      Files.writeString(picture, PartsPicture.of(moments));
      say("");
      say("Drawn     %s: open it in a browser", picture);
    }
    new LogsDemo(shell).run();
    new ReplicasDemo(shell).run();
    new ShardsDemo(shell).run();
    say("");
    say("Done in %.1f s; all but the picture is deleted again.", Amounts.secondsSince(started));
    return 0;
  }

  private static PartsPicture.Moment moment(String title, Table table) {
    return new PartsPicture.Moment(title, PictureCommand.of(table));
  }

  private void load(Table table, BufferAllocator allocator) throws Exception {
    long started = System.nanoTime();
    long done = 0;
    int inserts = 0;
    try (ArrowBatches flights = Flights.open(allocator, BATCH_ROWS);
        ProgressBar progress = new ProgressBar(shell, "loading", "rows", rows)) {
      while (done < rows && flights.next()) {
        table.insert(flights.batch());
        done += flights.batch().getRowCount();
        inserts++;
        progress.at(done);
      }
    }
    double seconds = Amounts.secondsSince(started);
    say(
        "Loaded    %s by %s in %.1f s, each durable when it returns: %s",
        Amounts.count(done, "flight"),
        Amounts.count(inserts, "insert"),
        seconds,
        Amounts.count(table.parts().size(), "part"));
  }

  private void merge(Engine engine, Table table) {
    long started = System.nanoTime();
    int before = table.parts().size();
    table.stopMerges(false);
    engine.runBackgroundWork();
    say(
        "Merged    %s to %d in %.1f s, as a table does by itself",
        Amounts.count(before, "part"), table.parts().size(), Amounts.secondsSince(started));
  }

  /** Changes rows, and lets those of the first month grow too old. */
  private void change(Engine engine, Table table, ScriptRunner statements) throws IOException {
    run(
        statements,
        "ALTER TABLE flights UPDATE delay = 0 WHERE delay < 0 SETTINGS mutations_sync = 1");
    run(statements, "SELECT min(delay) AS earliest FROM flights");
    long before = table.rowCount();
    run(statements, "BEGIN");
    run(statements, "TRUNCATE TABLE flights");
    run(statements, "SELECT count() AS flights FROM flights");
    run(statements, "ROLLBACK");
    run(statements, "DELETE FROM flights WHERE origin = 'SFO'");
    run(statements, "SELECT count() AS flights, countIf(origin = 'SFO') AS from_sfo FROM flights");
    long days = ChronoUnit.DAYS.between(LocalDate.of(2001, 2, 1), LocalDate.now(ZoneOffset.UTC));
    run(
        statements,
        "ALTER TABLE flights MODIFY TTL date + INTERVAL "
            + days
            + " DAY SETTINGS mutations_sync = 1");
    engine.runBackgroundWork();
    run(statements, "SELECT toYYYYMM(min(date)) AS first_month, count() AS flights FROM flights");
    say("%s of %s are left", Amounts.count(table.rowCount()), Amounts.count(before, "row"));
  }

  private void run(ScriptRunner statements, String sql) throws IOException {
    say("");
    say("%s", sql);
    statements.run(Script.one(sql), InputStream.nullInputStream());
  }

  private void ask(
      Question question, Table table, ScriptRunner statements, BufferAllocator allocator)
      throws IOException {
    say("");
    say("-- %s", question.asked());
    say("%s", question.sql());
    long started = System.nanoTime();
    statements.run(Script.one(question.sql()), InputStream.nullInputStream());
    double seconds = Amounts.secondsSince(started);
    ScanReport report = report(question, table, allocator);
    long skipped = table.rowCount() - report.rowsRead();
    say(
        "%.0f ms; %s of %s skipped by keys: %s of %s read",
        seconds * 1000,
        Amounts.count(skipped),
        Amounts.count(table.rowCount(), "row"),
        Amounts.count(report.granulesAfterIndexes()),
        Amounts.count(report.granules(), "granule"));
  }

  /** Reports how much of the table the question's condition has to read. */
  private static ScanReport report(Question question, Table table, BufferAllocator allocator)
      throws IOException {
    Scan scan = table.scan().columns("delay");
    if (!question.condition().isEmpty()) {
      scan = scan.where(question.condition());
    }
    try (BatchStream stream = scan.open(allocator)) {
      boolean more = true;
      while (more) {
        more = stream.next();
      }
      return stream.report();
    }
  }
}
