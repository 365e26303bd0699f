package io.coppice.bench.soak;

import io.coppice.base.time.TimeSource;
import io.coppice.bench.BenchData;
import io.coppice.bench.BenchOptions;
import io.coppice.bench.size.LoneKeeper;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.DoubleSupplier;

/**
 * Runs mixed work for hours, and checks every row against a {@link Ledger}.
 *
 * <pre>
 * bench/run Soak [--minutes 120] [--servers 3] [--programs 2] [--heap 1g] [--kill-seconds 180]
 *     [--sample-seconds 60] [--pause-ms 200] [--seed N]
 * </pre>
 *
 * <p>The servers are replicas, and each embedding program has plain tables. Two {@link Writer}s
 * work on each set of tables. Now and then a server, a program or the keeper is killed, but never
 * the first server or the first program. The run fails at a wrong row, or if a step fails for five
 * minutes. It prints the errors that writers have met and the {@link Gauges}, and draws those into
 * {@code soak.svg}. The data stays until the next run.
 */
public final class Soak {
  private final Map<String, String> options;
  private final Path root = BenchData.directory().resolve("soak");
  private final TimeSource time = TimeSource.system();
  private final List<Member> members = new ArrayList<>();
  private final List<Member> victims = new ArrayList<>();
  private final List<Writer> writers = new ArrayList<>();
  private final Outcomes outcomes = new Outcomes();
  private final Gauges gauges = new Gauges();
  private volatile boolean ended;

  Soak(String... arguments) {
    Map<String, String> defaults = new HashMap<>();
    defaults.putAll(
        Map.of("--minutes", "120", "--servers", "3", "--programs", "2", "--heap", "1g"));
    defaults.putAll(Map.of("--kill-seconds", "180", "--sample-seconds", "60", "--pause-ms", "200"));
    defaults.put("--seed", Long.toString(time.wallMillis()));
    options = BenchOptions.of(arguments, defaults);
  }

  /** Runs it; see the class. */
  public static void main(String[] arguments) throws Exception {
    new Soak(arguments).run(System.out);
  }

  private long number(String option) {
    return Long.parseLong(options.get(option));
  }

  void run(PrintStream out) throws IOException, InterruptedException, ExecutionException {
    out.println("seed " + number("--seed"));
    BenchData.deleteRecursively(root);
    try (LoneKeeper keeper = new LoneKeeper(root.resolve("keeper"))) {
      try {
        start(keeper);
        work(keeper, out);
      } finally {
        ended = true;
        members.forEach(Member::close);
        outcomes.print(out);
        gauges.print(out);
      }
    }
    out.printf(
        "passed: %s rows inserted, %s compared; see %s%n",
        writers.stream().mapToLong(one -> one.ledger().insertedRows()).sum(),
        writers.stream().mapToLong(one -> one.ledger().checkedRows()).sum(),
        root.resolve("soak.svg"));
  }

  private void start(LoneKeeper keeper) throws IOException, InterruptedException {
    String heap = "-Xmx" + options.get("--heap");
    List<Member> servers = new ArrayList<>();
    while (servers.size() < number("--servers")) {
      Path directory = root.resolve("server" + servers.size());
      servers.add(started(new ServerMember(directory, keeper.address(), heap), !servers.isEmpty()));
    }
    addWriters(servers);
    for (int i = 0; i < number("--programs"); i++) {
      addWriters(List.of(started(new EmbeddingMember(root.resolve("program" + i), heap), i > 0)));
    }
  }

  private Member started(Member member, boolean isKilled) throws IOException, InterruptedException {
    members.add(member);
    if (isKilled) {
      victims.add(member);
    }
    member.start();
    return member;
  }

  private void addWriters(List<Member> group) throws IOException {
    for (int i = 0; i < 2 && !group.isEmpty(); i++) {
      Writer writer = new Writer(writers.size(), group, number("--seed"), outcomes);
      writer.createTables();
      writers.add(writer);
    }
  }

  private Future<?> begin(Writer writer) {
    FutureTask<Void> task =
        new FutureTask<>(
            () -> {
              Arrays.stream(Writer.Step.values()).forEach(writer::take);
              while (!ended) {
                writer.takeAny();
                time.pause(Duration.ofMillis(number("--pause-ms")));
              }
              writer.take(Writer.Step.CHECK);
              return null;
            });
    Thread thread = new Thread(task, "writer");
    thread.setDaemon(true);
    thread.start();
    return task;
  }

  private void work(LoneKeeper keeper, PrintStream out)
      throws IOException, InterruptedException, ExecutionException {
    List<Future<?>> running = writers.stream().<Future<?>>map(this::begin).toList();
    Random random = new Random(number("--seed"));
    long start = time.monotonicNanos();
    DoubleSupplier minute = () -> (time.monotonicNanos() - start) / 60e9;
    double nextSample = 0;
    double nextKill = number("--kill-seconds") / 60.0;
    for (double now = 0; now < number("--minutes"); now = minute.getAsDouble()) {
      for (Future<?> failed : running.stream().filter(Future::isDone).toList()) {
        failed.get();
      }
      if (now >= nextSample) {
        sample(keeper, now);
        nextSample = now + number("--sample-seconds") / 60.0;
      }
      if (now >= nextKill) {
        out.printf(Locale.ROOT, "%.1f min: killed and started %s%n", now, killAny(keeper, random));
        nextKill = minute.getAsDouble() + number("--kill-seconds") / 60.0;
      }
      time.pause(Duration.ofSeconds(1));
    }
    ended = true;
    for (Future<?> writer : running) {
      writer.get();
    }
    sample(keeper, minute.getAsDouble());
  }

  private String killAny(LoneKeeper keeper, Random random)
      throws IOException, InterruptedException {
    int chosen = random.nextInt(victims.size() + 1);
    if (chosen == victims.size()) {
      keeper.kill();
      keeper.start();
      return "the keeper";
    }
    victims.get(chosen).close();
    victims.get(chosen).start();
    return victims.get(chosen).name();
  }

  private void sample(LoneKeeper keeper, double minute) throws IOException {
    for (Member member : members) {
      gauges.sample(member, outcomes, minute);
    }
    gauges.note("znodes", "keeper", minute, (double) keeper.figure("znode_count"));
    Files.writeString(root.resolve("soak.svg"), gauges.picture());
  }
}
