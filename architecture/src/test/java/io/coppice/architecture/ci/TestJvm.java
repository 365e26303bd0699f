package io.coppice.architecture.ci;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * A JVM that runs test classes one after another. It reads each request as a line of its standard
 * input, and answers with a file. Its output goes to a file too: a process that a test leaves
 * behind would keep a pipe open after the JVM's death.
 */
final class TestJvm implements AutoCloseable {
  /** The outcome of one class. A JVM that ends early counts as one failed test. */
  record Result(int passed, int failed, int skipped, double seconds, String output) {}

  static final List<String> THIS_JAVA =
      List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString());

  private final List<String> options;
  private final Path log;
  private final Path answer;
  private final Process process;
  private long logOffset;

  TestJvm(List<String> options, Path root) throws IOException {
    this(THIS_JAVA, options, root);
  }

  /** Starts the JVM with a command that takes the arguments of {@code java}. */
  TestJvm(List<String> java, List<String> options, Path root) throws IOException {
    this.options = options;
    log = Files.createTempFile("coppice-tests", ".log");
    answer = Path.of(log + ".answer");
    List<String> command = new ArrayList<>(java);
    command.addAll(options);
    command.addAll(List.of(TestJvm.class.getName(), answer.toString()));
    ProcessBuilder builder = new ProcessBuilder(command).directory(root.toFile());
    builder.environment().put("SPARK_LOCAL_IP", "127.0.0.1");
    process = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
  }

  List<String> options() {
    return options;
  }

  /**
   * Runs the tests of a class that match a tag expression.
   *
   * @param classPath what the tests see as {@code java.class.path}, for the JVMs that they start
   */
  Result run(String name, String tags, String classPath, Duration timeout)
      throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    String problem = "";
    try {
      process
          .getOutputStream()
          .write((name + "\t" + tags + "\t" + classPath + "\n").getBytes(UTF_8));
      process.getOutputStream().flush();
    } catch (IOException e) {
      problem = "the JVM takes no requests: " + e;
    }
    while (problem.isEmpty() && !Files.exists(answer)) {
      if (process.waitFor(50, TimeUnit.MILLISECONDS)) {
        problem = "the JVM ended with status " + process.exitValue();
      } else if (System.nanoTime() - startNanos > timeout.toNanos()) {
        problem = "no end within " + timeout;
      }
    }
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    String output = newOutput();
    if (problem.isEmpty()) {
      int[] counts = Checkout.text(answer).lines().mapToInt(Integer::parseInt).toArray();
      Files.delete(answer);
      if (counts[0] + counts[1] + counts[2] > 0) {
        return new Result(counts[0], counts[1], counts[2], seconds, output);
      }
      problem = "no test has run";
    }
    return new Result(0, 1, 0, seconds, output + "[ERROR] " + name + ": " + problem + "\n");
  }

  private String newOutput() throws IOException {
    try (InputStream in = Files.newInputStream(log)) {
      in.skipNBytes(logOffset);
      byte[] bytes = in.readAllBytes();
      logOffset += bytes.length;
      return new String(bytes, UTF_8);
    }
  }

  @Override
  public void close() throws IOException {
    List<ProcessHandle> children = process.descendants().toList();
    process.destroy(); // shutdown hooks stop the engines and delete temporary files
    process.onExit().completeOnTimeout(process, 30, TimeUnit.SECONDS).join().destroyForcibly();
    children.forEach(ProcessHandle::destroyForcibly);
    Files.deleteIfExists(answer);
    Files.delete(log);
  }

  public static void main(String[] arguments) throws IOException {
    InputStream requests = System.in;
    System.setIn(InputStream.nullInputStream());
    try {
      for (String line = readLine(requests); !line.isEmpty(); line = readLine(requests)) {
        String[] request = line.split("\t", -1);
        System.setProperty("java.class.path", request[2].replace(':', File.pathSeparatorChar));
        Counts counts = new Counts(request[0]);
        LauncherFactory.create()
            .execute(
                LauncherDiscoveryRequestBuilder.request()
                    .selectors(selectClass(request[0]))
                    .filters(TagFilter.includeTags(request[1]))
                    .build(),
                counts);
        Thread.interrupted(); // a test may leave the flag set
        System.out.flush();
        Path written = Path.of(arguments[0] + ".new");
        Files.writeString(written, counts.passed + "\n" + counts.failed + "\n" + counts.skipped);
        Files.move(written, Path.of(arguments[0]), StandardCopyOption.ATOMIC_MOVE);
      }
    } catch (IOException | RuntimeException | Error e) {
      e.printStackTrace(System.out);
    } finally {
      System.exit(1); // threads of tests must not keep the JVM alive
    }
  }

  /** Empty at the end. A reader would ask the pipe what is available, which fails under Wine. */
  private static String readLine(InputStream in) throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    for (int next = in.read(); next >= 0 && next != '\n'; next = in.read()) {
      line.write(next);
    }
    return line.toString(UTF_8);
  }

  /** Counts the tests of a class, and prints each one that does not pass. */
  private static final class Counts implements TestExecutionListener {
    private final String name;
    private int passed;
    private int failed;
    private int skipped;

    Counts(String name) {
      this.name = name;
    }

    @Override
    public void executionSkipped(TestIdentifier test, String reason) {
      skipped++;
      System.out.println("Skipped: " + name + " " + test.getDisplayName() + ": " + reason);
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
      switch (result.getStatus()) {
        case SUCCESSFUL -> passed += test.isTest() ? 1 : 0;
        case ABORTED ->
            executionSkipped(test, result.getThrowable().map(Throwable::getMessage).orElse(""));
        case FAILED -> {
          failed++;
          System.out.print("[ERROR] " + name + " " + test.getDisplayName() + ": ");
          result.getThrowable().ifPresent(e -> e.printStackTrace(System.out));
        }
      }
    }
  }
}
