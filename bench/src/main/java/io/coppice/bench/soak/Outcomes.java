package io.coppice.bench.soak;

import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Counts the steps and the errors of all writers, and keeps their recent times. Thread-safe. */
final class Outcomes {
  private static final Pattern CODE = Pattern.compile("Code: \\d+");

  private final Map<String, Long> counts = new TreeMap<>();
  private final Map<String, String> examples = new HashMap<>();
  private final Map<String, List<Long>> recentNanos = new HashMap<>();

  synchronized void succeeded(Member member, Writer.Step step, long nanos) {
    counts.merge(step.name(), 1L, Long::sum);
    recentNanos.computeIfAbsent(member.name() + step, any -> new ArrayList<>()).add(nanos);
  }

  synchronized void failed(Writer.Step step, IOException error) {
    String message = String.valueOf(error.getMessage()).strip().replace('\n', ' ');
    Matcher code = CODE.matcher(message);
    String kind = step + " failed, " + (code.find() ? code.group() : "no answer");
    counts.merge(kind, 1L, Long::sum);
    examples.putIfAbsent(kind, message);
  }

  /** The median time of a member's steps since the last call; NaN if it has taken none. */
  synchronized double takeMedianMillis(Member member, Writer.Step step) {
    List<Long> all = recentNanos.remove(member.name() + step);
    return all == null ? Double.NaN : all.stream().sorted().toList().get(all.size() / 2) / 1e6;
  }

  synchronized void print(PrintStream out) {
    out.println("| step | times | first error |\n|---|---|---|");
    counts.forEach(
        (kind, count) ->
            out.printf("| %s | %s | %.300s |%n", kind, count, examples.getOrDefault(kind, "")));
  }
}
