package io.coppice.bench;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * What two contenders have reached in some rounds; more is better where a name ends in "/s". For
 * one thread.
 */
public final class Figures {
  private final Map<String, Map<Object, List<Double>>> figures = new LinkedHashMap<>();

  private final String peer;

  Figures() {
    this("18.16.1");
  }

  /** Figures beside those of another release of ClickHouse. */
  public Figures(String peer) {
    this.peer = peer;
  }

  /** Notes a figure; Coppice's comes first. */
  public void note(Object who, String name, double value) {
    figures
        .computeIfAbsent(name, any -> new LinkedHashMap<>())
        .computeIfAbsent(who, any -> new ArrayList<>())
        .add(value);
  }

  public void clear() {
    figures.clear();
  }

  /** Prints medians as a table. */
  public void print(PrintStream out) {
    out.println(
        "| median (least to most) | Coppice | "
            + peer
            + " | times as good |\n| --- | --- | --- | --- |");
    figures.forEach((name, rounds) -> print(out, name, rounds));
  }

  private static void print(PrintStream out, String name, Map<Object, List<Double>> rounds) {
    List<Double> medians = new ArrayList<>();
    out.print("| " + name + " |");
    for (List<Double> values : rounds.values()) {
      Collections.sort(values);
      double median = (values.get(values.size() / 2) + values.get((values.size() - 1) / 2)) / 2;
      medians.add(median);
      out.printf(
          Locale.ROOT,
          " %.1f (%.1f to %.1f) |",
          median,
          values.get(0),
          values.get(values.size() - 1));
    }
    if (medians.size() == 2) {
      double ratio = medians.get(0) / medians.get(1);
      out.printf(Locale.ROOT, " %.2f |", name.endsWith("/s") ? ratio : 1 / ratio);
    }
    out.println();
  }
}
