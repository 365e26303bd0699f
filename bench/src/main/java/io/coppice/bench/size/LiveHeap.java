package io.coppice.bench.size;

import io.coppice.base.check.Check;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The heap of another JVM after a full collection. */
public final class LiveHeap {
  private LiveHeap() {}

  public static long bytes(long pid) throws IOException {
    return figure(pid, "GC.class_histogram", Pattern.compile("(?m)^Total +\\d+ +(\\d+)"));
  }

  /** The number that a pattern's group finds in the answer to a command of jcmd. */
  public static long figure(long pid, String command, Pattern number) throws IOException {
    Process jcmd =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(),
                Long.toString(pid),
                command)
            .redirectErrorStream(true)
            .start();
    String answer = new String(jcmd.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    Matcher total = number.matcher(answer);
    Check.invariant(total.find(), "jcmd says: %s", answer);
    return Long.parseLong(total.group(1));
  }
}
