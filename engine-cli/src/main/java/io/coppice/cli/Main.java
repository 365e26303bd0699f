package io.coppice.cli;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.cli.local.LocalArguments;
import io.coppice.cli.local.LocalOptions;
import io.coppice.cli.local.LocalRun;
import io.coppice.cli.local.Preloading;
import io.coppice.cli.server.MaskedLog;
import io.coppice.cli.shell.ErrorText;
import io.coppice.cli.shell.ExitStatus;
import io.coppice.cli.shell.Locales;
import io.coppice.cli.shell.Shell;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.logging.Logger;

/**
 * The {@code coppice} command. Exit status: 0 when all is fine, 1 when the thing that was looked at
 * or worked on is wrong, 2 when the command was used wrongly.
 */
public final class Main {
  private Main() {}

  public static void main(String[] arguments) {
    Shell shell = Shell.ofProcess();
    if (Locales.lost(arguments.length)) {
      shell.error(Locales.refusal());
      System.exit(ExitStatus.USAGE);
    }
    Heap.measure();
    int status;
    try {
      status = run(shell, arguments);
    } catch (OutOfMemoryError e) {
      shell.error(
          "not enough memory: "
              + e.getMessage()
              + "; give the JVM a larger heap, for example with COPPICE_OPTS=-Xmx4g");
      status = ExitStatus.FAILURE;
    } catch (StackOverflowError e) {
      shell.error(
          "the statement or its data is nested too deeply; simplify it, or raise the stack"
              + " size with COPPICE_OPTS=-Xss16m");
      status = ExitStatus.FAILURE;
    }
    System.exit(status);
  }

  /**
   * Runs one command.
   *
   * @return the exit status
   */
  static int run(Shell shell, String... arguments) {
    shell.debug(List.of(arguments).contains("--debug"));
    String[] given =
        Arrays.stream(arguments).filter(a -> !a.equals("--debug")).toArray(String[]::new);
    String asked = given.length == 0 ? "" : given[0];
    if (System.getProperty(LOG_FORMAT) == null) { // read once, at the first message
      boolean timed = asked.equals("server") || asked.equals("keeper") || asked.equals("load");
      System.setProperty(LOG_FORMAT, (timed ? LOG_TIME : "") + "coppice: %4$s: %5$s%n");
    }
    if (asked.equals("server")) {
      MaskedLog.install(Logger.getLogger(""));
    }
    if (asked.equals("local") || asked.equals("demo")) {
      Preloading.begin();
    }
    Optional<LocalOptions> local = LocalArguments.read(given);
    return shell.finish(local.isPresent() ? local(shell, local.get()) : Commands.run(shell, given));
  }

  private static final String LOG_FORMAT = "java.util.logging.SimpleFormatter.format";
  private static final String LOG_TIME = "%1$tFT%1$tT.%1$tL%1$tz ";

  private static int local(Shell shell, LocalOptions options) {
    try {
      return new LocalRun(shell, options, options.settings()).run();
    } catch (IOException | RuntimeException e) {
      return failed(shell, e);
    }
  }

  /** ClickHouse's name and number of an error, to look it up by. */
  private static String code(Exception e) {
    return e instanceof EngineException engine
        ? " (" + engine.code() + ", " + engine.code().number() + ")"
        : "";
  }

  /** Tells what a command threw; gives the exit status for it. */
  static int failed(Shell shell, Exception thrown) {
    Exception e = thrown instanceof UncheckedIOException u ? u.getCause() : thrown;
    shell.trace(e);
    if (shell.failed()) {
      return 0; // the results could not be written, or whoever reads has seen enough: finish()
      // tells
    }
    shell.error(ErrorText.of(e) + code(e));
    return ExitStatus.FAILURE;
  }
}
