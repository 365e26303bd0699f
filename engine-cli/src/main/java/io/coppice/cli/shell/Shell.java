package io.coppice.cli.shell;

import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The input, output and messages of a command, and whether each is a terminal. Confined to the
 * command's thread.
 */
public final class Shell {
  private final InputStream in;
  private final ResultStream out;
  private final PrintStream err;
  private final boolean terminal;
  private final boolean outTerminal;
  private final boolean inTerminal;
  private final Set<String> noted = new HashSet<>();
  private boolean debug;

  public Shell(InputStream in, OutputStream out, PrintStream err, boolean terminal) {
    this(in, out, err, terminal, false, false);
  }

  /** A shell with flags that say whether messages, results and input are terminals. */
  public Shell(
      InputStream in,
      OutputStream out,
      PrintStream err,
      boolean terminal,
      boolean outTerminal,
      boolean inTerminal) {
    this.outTerminal = outTerminal;
    this.inTerminal = inTerminal;
    this.in = in;
    this.out = new ResultStream(out);
    this.err = err;
    this.terminal = terminal;
  }

  @SuppressWarnings("SystemConsoleNull") // the launcher chooses the console that is null in a pipe
  public static Shell ofProcess() {
    OutputStream out = new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), 1 << 16);
    PrintStream err =
        new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8);
    // The launcher for Windows cannot tell what is a terminal. A console is both input and output.
    boolean console = Boolean.getBoolean("coppice.terminal.detect") && System.console() != null;
    return new Shell(
        System.in,
        out,
        err,
        console || Boolean.getBoolean("coppice.terminal"),
        console || Boolean.getBoolean("coppice.terminal.out"),
        console || Boolean.getBoolean("coppice.terminal.in"));
  }

  public void debug(boolean on) {
    debug = on;
  }

  /** Prints the stack trace of an error, if the command has {@code --debug}. */
  public void trace(Exception error) {
    if (debug) {
      error.printStackTrace(err);
    }
  }

  public InputStream in() {
    return in;
  }

  /** Results, and nothing else. */
  public OutputStream out() {
    return out;
  }

  /** Messages. */
  public PrintStream err() {
    return err;
  }

  /** Whether messages are read by a person. */
  public boolean terminal() {
    return terminal;
  }

  /** Whether results are read by a person. */
  public boolean outTerminal() {
    return outTerminal;
  }

  /** Whether a person types the input. */
  public boolean inTerminal() {
    return inTerminal;
  }

  /**
   * Prints a line of results, with control characters escaped. If the reader has closed the pipe,
   * the line is dropped and the command goes on to find its exit status.
   */
  public void line(String text) {
    print(TerminalText.text(text) + "\n");
  }

  /** A {@link #line} with tabs between its fields. */
  public void fields(String... fields) {
    print(Stream.of(fields).map(TerminalText::text).collect(Collectors.joining("\t", "", "\n")));
  }

  /** Results that are JSON. */
  public void json(String text) {
    print(TerminalText.json(text) + "\n");
  }

  private void print(String text) {
    try {
      if (!out.closedByReader()) {
        out.write(text.getBytes(StandardCharsets.UTF_8));
      }
    } catch (IOException e) {
      if (!out.closedByReader()) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** Prints a note, unless it has been printed before. */
  public void note(String message) {
    if (noted.add(message)) {
      error("note: " + message);
    }
  }

  /** An error, on one line. */
  public void error(String message) {
    err.println("coppice: " + TerminalText.line(message));
  }

  /** Whether the output has failed, so that what a command throws follows from that. */
  public boolean failed() {
    return out.failure().isPresent();
  }

  public void flush() {
    try {
      out.flush();
    } catch (IOException e) {
      err.flush(); // finish() tells it
      return;
    }
    err.flush();
  }

  /**
   * Ends the command.
   *
   * @return its exit status: FAILURE when not all results could be written
   */
  public int finish(int status) {
    flush();
    if (out.failure().isEmpty() || out.closedByReader()) {
      return status;
    }
    error("the results could not be written: " + out.failure().get().getMessage());
    return ExitStatus.FAILURE;
  }
}
