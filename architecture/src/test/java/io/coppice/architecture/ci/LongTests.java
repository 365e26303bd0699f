package io.coppice.architecture.ci;

import io.coppice.architecture.ci.TestRun.Job;
import io.coppice.base.seed.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Chooses and runs the long tests. The arguments are {@code round SECONDS}, {@code full
 * PROGRESS_FILE COMMIT}, {@code explore MINUTES} or {@code platform NAME}. The tests get the system
 * properties {@code coppice.*}. The property {@code test} selects classes by simple names with
 * commas and asterisks, {@code forkCount} is the number of JVMs, and {@code list} prints the choice
 * without running it.
 */
final class LongTests {
  private static final Duration NO_TIMEOUT = Duration.ofDays(365);

  /** A random seed may find a hang, and an exploration must still end. */
  private static final Duration EXPLORE_TIMEOUT = Duration.ofMinutes(15);

  /** Tests read their seed once, so each seed needs a new JVM. It serves this many classes. */
  private static final int CLASSES_PER_SEED = 8;

  private final Checkout checkout = Checkout.current();
  private final Durations durations =
      new Durations(Checkout.text(checkout.root().resolve(".ci/durations.tsv")));
  private final int jvms = Integer.getInteger("forkCount", 2);
  private final List<TestClass> classes = new ArrayList<>();

  private LongTests() throws IOException {
    for (Path module : checkout.modules()) {
      classes.addAll(TestClass.discover(checkout, module));
    }
  }

  public static void main(String[] arguments) throws Exception {
    boolean passed =
        switch (arguments[0]) {
          case "round" -> new LongTests().round(Duration.ofSeconds(Long.parseLong(arguments[1])));
          case "full" ->
              new LongTests()
                  .full(
                      new FullProgress(
                          Path.of(arguments[1]), Runtime.version().feature(), arguments[2]));
          case "explore" ->
              new LongTests().explore(Duration.ofMinutes(Long.parseLong(arguments[1])));
          case "platform" -> new LongTests().platform(Platform.named(arguments[1]));
          default ->
              throw new IllegalArgumentException("expected round, full, explore or platform");
        };
    System.exit(passed ? 0 : 1);
  }

  /** Runs a round. After {@code budget}, only the tests that always run are started. */
  private boolean round(Duration budget)
      throws IOException, InterruptedException, ExecutionException {
    long endNanos = System.nanoTime() + budget.toNanos();
    Optional<String> baseline = checkout.baseline();
    if (baseline.isEmpty()) {
      System.out.println("Note: git lacks the baseline commit, so no test class counts as changed");
    }
    List<String> changed =
        baseline.map(checkout::changedSince).orElse(List.of()).stream()
            .map(TestClass::nameOf)
            .toList();
    List<String> all = classes.stream().filter(TestClass::isLong).map(TestClass::name).toList();
    double changedSeconds = budget.toSeconds() * jvms / 2.0;
    Round round = Round.of(Seeds.round(), all, changed, changedSeconds, durations);
    System.out.printf(
        "Note: round %s: %s long classes, of which %s have changed, get %s s%n",
        Seeds.round(),
        all.size(),
        all.stream().filter(changed::contains).count(),
        budget.toSeconds());
    List<String> deferred = new ArrayList<>();
    TestRun run =
        run(
            batches(round, "long"),
            batch -> System.nanoTime() - endNanos < 0 ? batch : withoutTime(batch, deferred),
            job -> {});
    if (!deferred.isEmpty()) {
      System.out.printf(
          "Note: %s classes are deferred, of which those with * have changed: %s%n",
          deferred.size(),
          deferred.stream()
              .map(name -> name.replaceAll(".*\\.", "") + (changed.contains(name) ? "*" : ""))
              .collect(Collectors.joining(" ")));
    }
    run.results()
        .forEach(
            (job, result) -> {
              if (!deferred.contains(job.test().name())
                  && result.failed() + result.skipped() == 0) {
                durations.record(job.test().name(), result.seconds());
              }
            });
    Path directory = Files.createDirectories(checkout.root().resolve("target/ci"));
    Files.writeString(directory.resolve("durations.tsv"), durations.text(all));
    return Boolean.getBoolean("list") || run.report();
  }

  /**
   * The jobs of a batch that run although the time is used up. Adds the rest to {@code deferred}.
   */
  private List<Job> withoutTime(List<Job> batch, List<String> deferred) {
    List<Job> jobs = new ArrayList<>();
    for (Job job : batch) {
      if (durations.runsAlways(job.test().name())) {
        jobs.add(job);
        continue;
      }
      deferred.add(job.test().name());
      if (job.test().tags().contains("kept")) {
        jobs.add(new Job(job.test(), TestClass.KEPT_TESTS, job.properties()));
      }
    }
    return jobs;
  }

  private boolean full(FullProgress progress) throws InterruptedException, ExecutionException {
    List<String> all = selected().stream().filter(TestClass::isLong).map(TestClass::name).toList();
    List<String> open = all.stream().filter(name -> !progress.hasPassed(name)).toList();
    System.out.printf(
        "Note: %s of %s long classes have passed before%n", all.size() - open.size(), all.size());
    if (open.isEmpty()) {
      return !all.isEmpty();
    }
    TestRun run =
        run(
            batches(Round.of(Seeds.round(), open, List.of(), 0, durations), "full"),
            batch -> batch,
            job -> progress.recordPass(job.test().name()));
    return Boolean.getBoolean("list") || run.report();
  }

  /** A batch for each selected class. The classes of a group that need their own JVM share one. */
  private List<List<Job>> batches(Round round, String sweep) {
    List<String> properties = properties(sweep, Seeds.seed());
    System.out.printf("Note: %s JVMs with %s%n", jvms, String.join(" ", properties));
    List<TestClass> selected = selected();
    List<List<Job>> batches = new ArrayList<>();
    for (List<String> group : round.groups()) {
      Map<Boolean, List<Job>> byOwnJvm =
          group.stream()
              .flatMap(name -> selected.stream().filter(test -> test.name().equals(name)))
              .map(test -> new Job(test, test.longTests(), properties))
              .collect(Collectors.partitioningBy(job -> TestRun.hasOwnJvm(job.test().module())));
      batches.add(byOwnJvm.get(true));
      byOwnJvm.get(false).forEach(job -> batches.add(List.of(job)));
    }
    return batches;
  }

  /**
   * Runs the batches in order. {@code choose} reduces a batch at the moment when it would start.
   */
  private TestRun run(
      List<List<Job>> batches, UnaryOperator<List<Job>> choose, Consumer<Job> onPass)
      throws InterruptedException, ExecutionException {
    TestRun run = new TestRun(checkout, NO_TIMEOUT, onPass);
    if (Boolean.getBoolean("list")) {
      batches.stream()
          .flatMap(List::stream)
          .map(job -> job.test().name())
          .forEach(
              name -> System.out.printf(Locale.ROOT, "%6.1f %s%n", durations.seconds(name), name));
      return run;
    }
    Deque<List<Job>> waiting = new ArrayDeque<>(batches);
    run.run(
        jvms,
        () -> {
          List<Job> batch = List.of();
          while (batch.isEmpty() && !waiting.isEmpty()) {
            batch = choose.apply(waiting.remove());
          }
          return batch;
        },
        () -> false);
    return run;
  }

  /** Goes through the seeded classes in random order, again and again, with random seeds. */
  private boolean explore(Duration time) throws InterruptedException, ExecutionException {
    List<TestClass> seeded =
        new ArrayList<>(selected().stream().filter(TestClass::seeded).toList());
    System.out.printf(
        "Note: exploring %s seeded classes for %s minutes%n", seeded.size(), time.toMinutes());
    long endNanos = System.nanoTime() + time.toNanos();
    Random random = new Random();
    Deque<TestClass> waiting = new ArrayDeque<>();
    TestRun run = new TestRun(checkout, EXPLORE_TIMEOUT, job -> {});
    run.run(
        jvms,
        () -> {
          if (waiting.isEmpty()) {
            Collections.shuffle(seeded, random);
            waiting.addAll(seeded);
          }
          List<String> properties = properties("long", random.nextInt(1_000_000_000));
          List<Job> batch = new ArrayList<>();
          while (!waiting.isEmpty() && batch.size() < CLASSES_PER_SEED) {
            batch.add(new Job(waiting.remove(), TestClass.ALL_TESTS, properties));
          }
          return batch;
        },
        () -> System.nanoTime() - endNanos > 0);
    return run.report();
  }

  /** Runs the quick and the extended tests of the classes that are listed for a platform. */
  private boolean platform(Platform platform) throws InterruptedException, ExecutionException {
    String table = Checkout.text(checkout.root().resolve(".ci/platform-tests.tsv"));
    List<String> properties = properties("quick", Seeds.seed());
    Deque<List<Job>> waiting = new ArrayDeque<>();
    for (TestClass test : selected()) {
      if (platform.runs(table, test.simpleName())) {
        waiting.add(List.of(new Job(test, TestClass.QUICK_TESTS, properties)));
      }
    }
    TestRun run = new TestRun(checkout, EXPLORE_TIMEOUT, job -> {}, platform);
    run.run(jvms, () -> waiting.isEmpty() ? List.of() : waiting.remove(), () -> false);
    return run.report();
  }

  private List<TestClass> selected() {
    String names = System.getProperty("test", "*").replace("*", ".*").replace(',', '|');
    return classes.stream().filter(test -> test.simpleName().matches(names)).toList();
  }

  /** The options for the tests: a size and a seed, unless this program was given others. */
  private static List<String> properties(String sweep, long seed) {
    Map<String, String> all = new TreeMap<>();
    all.put("coppice.sweep", sweep);
    all.put("coppice.seed", String.valueOf(seed));
    System.getProperties().stringPropertyNames().stream()
        .filter(name -> name.startsWith("coppice.") && !name.equals("coppice.root"))
        .forEach(name -> all.put(name, System.getProperty(name)));
    return all.entrySet().stream().map(e -> "-D" + e.getKey() + "=" + e.getValue()).toList();
  }
}
