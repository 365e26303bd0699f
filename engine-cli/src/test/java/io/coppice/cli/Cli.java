package io.coppice.cli;

import io.coppice.cli.shell.Shell;
import io.coppice.fixtures.ForkedJvm;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TimeZone;

/** Runs commands in this process. */
final class Cli {
  /** What a command did. */
  record Result(int status, byte[] out, String err) {
    String text() {
      return new String(out, StandardCharsets.UTF_8);
    }

    /** Lines of the output, byte for character, so that any bytes are kept apart. */
    List<String> lines() {
      String whole = new String(out, StandardCharsets.ISO_8859_1);
      List<String> lines = new ArrayList<>(Arrays.asList(whole.split("\n", -1)));
      lines.remove(lines.size() - 1);
      return lines;
    }
  }

  private Cli() {}

  static Result run(Object... arguments) {
    return runWith(new byte[0], arguments);
  }

  static Result runWith(byte[] input, Object... arguments) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Result result = run(input, out, arguments);
    return new Result(result.status(), out.toByteArray(), result.err());
  }

  /** With the results going to {@code out}, which may fail. */
  static Result runTo(OutputStream out, Object... arguments) {
    return run(new byte[0], out, arguments);
  }

  /** A command as a process of its own, with its temporary directory. */
  static ProcessBuilder process(Path temporary, Object... arguments) {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Djava.io.tmpdir=" + temporary,
                "-Duser.timezone=" + TimeZone.getDefault().getID(),
                "-Duser.language=en", // as the launcher sets them
                "-Duser.country=US",
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName()));
    command.addAll(1, ForkedJvm.accessFlags());
    Arrays.stream(arguments).map(Object::toString).forEach(command::add);
    if (arguments.length > 0 && arguments[0].equals("server")) {
      command.add("--no-warm-up"); // it would take the processors from the tests
    }
    return new ProcessBuilder(command);
  }

  private static Result run(byte[] input, OutputStream out, Object... arguments) {
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    PrintStream errors = new PrintStream(err, true, StandardCharsets.UTF_8);
    Shell shell = new Shell(new ByteArrayInputStream(input), out, errors, false);
    int status =
        Main.run(shell, Arrays.stream(arguments).map(Object::toString).toArray(String[]::new));
    errors.flush();
    return new Result(status, new byte[0], err.toString(StandardCharsets.UTF_8));
  }
}
