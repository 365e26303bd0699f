package io.coppice.bench.soak;

import io.coppice.bench.size.LiveHeap;
import io.coppice.bench.size.ResidentMemory;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Figures of processes over time, as a table and as a picture. Needs Linux. For one thread. */
public final class Gauges {
  private static final List<String> COLOURS =
      List.of("#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00");
  private static final Pattern CLASSES = Pattern.compile("(?m)^Total = \\d+ +(\\d+)");

  /** By figure, and then by process. */
  private final Map<String, Map<String, List<Point>>> series = new LinkedHashMap<>();

  private double lastMinute;

  private record Point(double minute, double value) {}

  public void note(String figure, String process, double minute, double value) {
    lastMinute = minute;
    if (!Double.isNaN(value)) {
      series
          .computeIfAbsent(figure, any -> new LinkedHashMap<>())
          .computeIfAbsent(process, any -> new ArrayList<>())
          .add(new Point(minute, value));
    }
  }

  /** The live heap needs a full collection, so it comes after the figures that this would lower. */
  void sample(Member member, Outcomes outcomes, double minute) throws IOException {
    long pid = member.process().pid();
    Map<String, Number> all = new LinkedHashMap<>();
    all.put("resident memory, MB", ResidentMemory.megabytes(member.process()));
    all.put("threads", entries(Path.of("/proc/" + pid + "/task")).size());
    all.put("descriptors", entries(Path.of("/proc/" + pid + "/fd")).size());
    all.put("live heap, MB", LiveHeap.bytes(pid) / 1e6);
    all.put("classes", LiveHeap.figure(pid, "VM.classloader_stats", CLASSES));
    all.put("files", fileCount(member.data()));
    all.put("insert, ms", outcomes.takeMedianMillis(member, Writer.Step.INSERT));
    all.put("query, ms", outcomes.takeMedianMillis(member, Writer.Step.QUERY));
    all.forEach((figure, value) -> note(figure, member.name(), minute, value.doubleValue()));
  }

  /** A directory that was deleted meanwhile has none. */
  private static List<Path> entries(Path directory) throws IOException {
    try (Stream<Path> all = Files.list(directory)) {
      return all.toList();
    } catch (NoSuchFileException e) {
      return List.of();
    }
  }

  private static long fileCount(Path directory) throws IOException {
    long count = 0;
    for (Path entry : entries(directory)) {
      count += 1 + (Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS) ? fileCount(entry) : 0);
    }
    return count;
  }

  /** Prints the mean of each quarter of the time. */
  public void print(PrintStream out) {
    out.println(
        "| figure | process | first quarter | second | third | last |\n" + "|---".repeat(6) + "|");
    series.forEach(
        (figure, processes) ->
            processes.forEach(
                (name, points) -> out.printf("| %s | %s |%s%n", figure, name, quarters(points))));
  }

  private String quarters(List<Point> points) {
    double[] sums = new double[4];
    int[] counts = new int[4];
    for (Point point : points) {
      int quarter = Math.min(3, (int) (4 * point.minute / lastMinute));
      sums[quarter] += point.value;
      counts[quarter]++;
    }
    return IntStream.range(0, 4)
        .mapToObj(i -> counts[i] == 0 ? " |" : " " + Math.round(sums[i] / counts[i]) + " |")
        .collect(Collectors.joining());
  }

  /** An SVG picture with one panel for each figure. */
  public String picture() {
    StringBuilder svg = new StringBuilder();
    int top = 0;
    for (Map.Entry<String, Map<String, List<Point>>> figure : series.entrySet()) {
      svg.append("<g transform='translate(60 %s)'>".formatted(top + 30));
      panel(figure.getKey(), figure.getValue(), svg);
      svg.append("</g>\n");
      top += 160;
    }
    return "<svg xmlns='http://www.w3.org/2000/svg' width='780' height='%s' font-family='sans-serif' font-size='12' style='background:white'>%n%s</svg>%n"
        .formatted(top, svg);
  }

  private void panel(String figure, Map<String, List<Point>> processes, StringBuilder svg) {
    double max =
        processes.values().stream().flatMap(List::stream).mapToDouble(Point::value).max().orElse(1);
    svg.append(
        """
        <text y='-8' font-weight='bold'>%s</text><rect width='600' height='100' fill='none' stroke='#999'/>
        <g text-anchor='end'><text x='-4' y='10'>%s</text><text x='-4' y='100'>0</text><text x='600' y='114'>%s min</text></g>
        """
            .formatted(figure, Math.round(max), Math.round(lastMinute)));
    int line = 0;
    for (Map.Entry<String, List<Point>> process : processes.entrySet()) {
      String colour = COLOURS.get(line++ % COLOURS.size());
      String points =
          process.getValue().stream()
              .map(
                  at ->
                      Math.round(600 * at.minute / lastMinute)
                          + ","
                          + Math.round(100 - 100 * at.value / max))
              .collect(Collectors.joining(" "));
      svg.append(
          "<polyline fill='none' stroke='%s' points='%s'/><text x='608' y='%s' fill='%s'>%s</text>%n"
              .formatted(colour, points, 16 * line, colour, process.getKey()));
    }
  }
}
