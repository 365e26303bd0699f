package io.coppice.architecture.ci;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Runs test classes in a few JVMs, and reports their results. A JVM has the classes of all modules
 * and the project's root as its working directory, so a long test must not depend on the absence of
 * a module or on a relative path. Spark has its own JVM, for its options and library versions.
 */
final class TestRun {
  /**
   * The tests of a class that match a tag expression.
   *
   * @param properties options {@code -Dcoppice.NAME=VALUE}, among them the seed
   */
  record Job(TestClass test, String tags, List<String> properties) {
    String replay() {
      return "Replay: .ci/run test %s %s %s"
          .formatted(test.moduleName(), test.name(), String.join(" ", properties));
    }
  }

  private final Checkout checkout;
  private final Platform platform;
  private final Duration timeout;
  private final Consumer<Job> onPass;
  private final List<Path> sharedModules;
  private final Map<Job, TestJvm.Result> results = new LinkedHashMap<>();

  /** A class that takes longer than {@code timeout} fails. {@code onPass} hears of each pass. */
  TestRun(Checkout checkout, Duration timeout, Consumer<Job> onPass) {
    this(checkout, timeout, onPass, Platform.NATIVE);
  }

  TestRun(Checkout checkout, Duration timeout, Consumer<Job> onPass, Platform platform) {
    this.platform = platform;
    this.onPass = onPass;
    this.checkout = checkout;
    this.timeout = timeout;
    sharedModules = checkout.modules().stream().filter(module -> !hasOwnJvm(module)).toList();
  }

  static boolean hasOwnJvm(Path module) {
    return module.endsWith("engine-spark");
  }

  /**
   * Runs batches until there are no more, or until it is time to stop.
   *
   * @param batches gives the jobs that one JVM runs next, or an empty list at the end
   */
  void run(int jvms, Supplier<List<Job>> batches, BooleanSupplier stop)
      throws InterruptedException, ExecutionException {
    Callable<Void> lane =
        () -> {
          runLane(batches, stop);
          return null;
        };
    ExecutorService threads = Executors.newFixedThreadPool(jvms);
    try {
      for (Future<Void> done : threads.invokeAll(Collections.nCopies(jvms, lane))) {
        done.get();
      }
    } finally {
      threads.shutdown();
    }
  }

  private synchronized List<Job> next(Supplier<List<Job>> batches) {
    return batches.get();
  }

  private void runLane(Supplier<List<Job>> batches, BooleanSupplier stop)
      throws IOException, InterruptedException {
    TestJvm jvm = null;
    boolean failed = false;
    try {
      for (List<Job> batch = next(batches); !batch.isEmpty(); batch = next(batches)) {
        for (Job job : batch) {
          if (stop.getAsBoolean()) {
            return;
          }
          // A failed test may leave threads and locks behind, so the next class gets a new JVM.
          List<String> options = options(job);
          if (jvm != null && (failed || !jvm.options().equals(options))) {
            jvm.close();
            jvm = null;
          }
          jvm =
              jvm == null
                  ? new TestJvm(platform.java(checkout.root()), options, checkout.root())
                  : jvm;
          System.out.println("Running " + job.test().name());
          String classPath =
              String.join(File.pathSeparator, checkout.classPath(job.test().module()));
          TestJvm.Result result = jvm.run(job.test().name(), job.tags(), classPath, timeout);
          failed = result.failed() > 0;
          record(job, result);
        }
      }
    } finally {
      if (jvm != null) {
        jvm.close();
      }
    }
  }

  private List<String> options(Job job) {
    Path module = job.test().module();
    Path architecture = checkout.root().resolve("architecture");
    // engine-base brings JUnit's launcher and the listeners.
    List<Path> modules =
        hasOwnJvm(module) ? List.of(module, checkout.root().resolve("engine-base")) : sharedModules;
    List<String> classPath =
        Stream.concat(
                modules.stream().flatMap(each -> checkout.classPath(each).stream()),
                Stream.of(architecture.resolve("target/test-classes").toString()))
            .distinct()
            .toList();
    List<String> options = new ArrayList<>();
    options.addAll(
        platform.options(
            (hasOwnJvm(module) ? module : architecture).resolve("target/ci/jvm-options")));
    options.add("-Dcoppice.root=" + checkout.root());
    options.addAll(job.properties());
    options.addAll(List.of("-cp", String.join(File.pathSeparator, classPath)));
    return options;
  }

  private synchronized void record(Job job, TestJvm.Result result) {
    results.put(job, result);
    if (result.failed() == 0) {
      onPass.accept(job);
    }
    System.out.printf(
        Locale.ROOT,
        "%s%s %s: %d tests in %.1f s%n",
        result.output(),
        result.failed() > 0 ? "FAILED" : "Finished",
        job.test().name(),
        result.passed() + result.failed(),
        result.seconds());
  }

  synchronized Map<Job, TestJvm.Result> results() {
    return new LinkedHashMap<>(results);
  }

  /** Lists the failures with their replay commands, and says whether the run has passed. */
  synchronized boolean report() {
    results.forEach(
        (job, result) -> {
          if (result.failed() > 0) {
            System.out.println("FAILED " + job.test().name());
            List<String> replays =
                result.output().lines().filter(l -> l.startsWith("Replay: ")).distinct().toList();
            (replays.isEmpty() ? List.of(job.replay()) : replays).forEach(System.out::println);
          }
        });
    int passed = results.values().stream().mapToInt(TestJvm.Result::passed).sum();
    int failed = results.values().stream().mapToInt(TestJvm.Result::failed).sum();
    int skipped = results.values().stream().mapToInt(TestJvm.Result::skipped).sum();
    System.out.printf("%s passed, %s failed, %s skipped%n", passed, failed, skipped);
    return passed > 0 && failed == 0;
  }
}
