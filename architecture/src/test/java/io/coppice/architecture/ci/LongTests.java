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
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;

/**
 * Chooses and runs the long tests. The arguments are {@code round}, {@code full} or {@code explore
 * MINUTES}. The tests get the system properties {@code coppice.*}. The property {@code test}
 * selects classes by simple names with commas and asterisks, {@code forkCount} is the number of
 * JVMs, and {@code list} prints the choice without running it.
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
          case "round" -> new LongTests().round();
          case "full" -> new LongTests().full();
          case "explore" ->
              new LongTests().explore(Duration.ofMinutes(Long.parseLong(arguments[1])));
          default -> throw new IllegalArgumentException("expected round, full or explore");
        };
    System.exit(passed ? 0 : 1);
  }

  private boolean round() throws IOException, InterruptedException, ExecutionException {
    List<String> all = classes.stream().filter(TestClass::isLong).map(TestClass::name).toList();
    Optional<String> baseline = checkout.baseline();
    if (baseline.isEmpty()) {
      System.out.println("Note: git lacks the baseline commit, so no test class counts as changed");
    }
    List<String> changed =
        baseline.map(checkout::changedSince).orElse(List.of()).stream()
            .map(TestClass::nameOf)
            .toList();
    Round round = Round.of(Seeds.round(), all, changed, durations);
    System.out.printf(
        "Note: round %d, seed %d: of %d long classes %d are due, and %d more run because they changed%n",
        Seeds.round(), Seeds.seed(), all.size(), round.due().size(), round.changed().size());
    if (!round.deferred().isEmpty()) {
      System.out.printf(
          "Note: %d changed classes are deferred to the next two rounds: %s%n",
          round.deferred().size(),
          round.deferred().stream()
              .map(n -> n.replaceAll(".*\\.", ""))
              .collect(Collectors.joining(" ")));
    }
    List<String> properties = properties("long", Seeds.seed());
    List<Job> jobs = new ArrayList<>();
    for (TestClass test : selected()) {
      if (round.runs(test.name())) {
        jobs.add(new Job(test, test.longTests(), properties));
      } else if (test.isLong() && test.tags().contains("kept")) {
        jobs.add(new Job(test, TestClass.KEPT_TESTS, properties));
      }
    }
    TestRun run = runLongestFirst(jobs);
    run.results()
        .forEach(
            (job, result) -> {
              if (round.runs(job.test().name()) && result.failed() + result.skipped() == 0) {
                durations.record(job.test().name(), result.seconds());
              }
            });
    Path directory = Files.createDirectories(checkout.root().resolve("target/ci"));
    Files.writeString(directory.resolve("durations.tsv"), durations.text(all));
    return Boolean.getBoolean("list") || run.report();
  }

  private boolean full() throws InterruptedException, ExecutionException {
    List<String> properties = properties("full", Seeds.seed());
    TestRun run =
        runLongestFirst(
            selected().stream()
                .filter(TestClass::isLong)
                .map(test -> new Job(test, test.longTests(), properties))
                .toList());
    return Boolean.getBoolean("list") || run.report();
  }

  private TestRun runLongestFirst(List<Job> jobs) throws InterruptedException, ExecutionException {
    List<Job> sorted = new ArrayList<>(jobs);
    sorted.sort(Comparator.comparingDouble(this::seconds).reversed());
    Deque<List<Job>> batches = new ArrayDeque<>();
    batches.add(sorted.stream().filter(job -> TestRun.hasOwnJvm(job.test().module())).toList());
    sorted.stream()
        .filter(job -> !TestRun.hasOwnJvm(job.test().module()))
        .forEach(job -> batches.add(List.of(job)));
    batches.removeIf(List::isEmpty);
    System.out.printf(
        "Note: %d classes in %d JVMs with %s; their recorded times add up to %.0f s%n",
        jobs.size(),
        jvms,
        jobs.isEmpty() ? "" : String.join(" ", jobs.get(0).properties()),
        jobs.stream().mapToDouble(this::seconds).sum());
    TestRun run = new TestRun(checkout, NO_TIMEOUT);
    if (Boolean.getBoolean("list")) {
      sorted.forEach(
          job -> System.out.printf("%6.1f %s %s%n", seconds(job), job.test().name(), job.tags()));
    } else {
      run.run(jvms, () -> batches.isEmpty() ? List.of() : batches.remove(), () -> false);
    }
    return run;
  }

  /** The expected time. A class without a duration starts early, because it may be long. */
  private double seconds(Job job) {
    return job.tags().equals(TestClass.KEPT_TESTS)
        ? 5
        : durations.seconds(job.test().name()).orElse(30.0);
  }

  /** Goes through the seeded classes in random order, again and again, with random seeds. */
  private boolean explore(Duration time) throws InterruptedException, ExecutionException {
    List<TestClass> seeded =
        new ArrayList<>(selected().stream().filter(TestClass::seeded).toList());
    System.out.printf(
        "Note: exploring %d seeded classes for %d minutes%n", seeded.size(), time.toMinutes());
    long endNanos = System.nanoTime() + time.toNanos();
    Random random = new Random();
    Deque<TestClass> waiting = new ArrayDeque<>();
    TestRun run = new TestRun(checkout, EXPLORE_TIMEOUT);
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
