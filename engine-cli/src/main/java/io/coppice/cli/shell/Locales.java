package io.coppice.cli.shell;

import java.io.File;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;

/**
 * Detects arguments that the locale has damaged. In an ASCII locale the JVM replaces all other
 * letters by question marks, and a guess at them could read the wrong file or rows. The launcher
 * sets a UTF-8 locale. Stateless.
 */
public final class Locales {
  private static final String ADVICE = "set a locale with UTF-8, for example with LC_ALL=C.UTF-8";

  private Locales() {}

  /** Whether the locale knows ASCII only. */
  private static boolean ascii() {
    try {
      String name = System.getProperty("sun.jnu.encoding", "UTF-8");
      return Charset.forName(name).equals(StandardCharsets.US_ASCII);
    } catch (IllegalArgumentException e) {
      return false; // a charset of the system that this JVM does not have: it works by another way
    }
  }

  /**
   * Whether letters of the arguments were lost on the way here.
   *
   * @param arguments how many the process was given
   */
  public static boolean lost(int arguments) {
    String given = windowsArguments();
    if (given != null) {
      String encoding = System.getProperty("sun.jnu.encoding", "UTF-8");
      return Charset.isSupported(encoding)
          && !Charset.forName(encoding).newEncoder().canEncode(given);
    }
    if (!ascii()) {
      return false;
    }
    byte[] command;
    try {
      command = Files.readAllBytes(Path.of("/proc/self/cmdline"));
    } catch (IOException e) {
      return false; // no Linux
    }
    return anyLetterIn(command, arguments);
  }

  /** The launcher for Windows repeats the arguments in a variable, which keeps all letters. */
  private static String windowsArguments() {
    return File.separatorChar == '\\' ? System.getenv("COPPICE_ARGUMENTS") : null;
  }

  /** Whether one of the last strings of a command line, each ended by a zero, is not ASCII. */
  public static boolean anyLetterIn(byte[] command, int arguments) {
    int left = arguments;
    for (int i = command.length - 2; i >= 0; i--) {
      if (command[i] == 0 && --left == 0) {
        break;
      }
      if (left > 0 && command[i] < 0) {
        return true;
      }
    }
    return false;
  }

  public static String refusal() {
    return String.format(
        Locale.ROOT,
        "the arguments have characters that this locale (%s) cannot encode: %s",
        System.getProperty("sun.jnu.encoding"),
        windowsArguments() == null
            ? ADVICE
            : "give the statements in a file or on the standard input");
  }

  /** A hint for the error about a missing path, if the locale may be the cause. */
  static String hint(String path) {
    return ascii() && path.indexOf('?') >= 0 ? " (if the ? are letters, " + ADVICE + ")" : "";
  }
}
