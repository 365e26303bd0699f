package io.coppice.query.replication;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * All in which the trees of {@link GoldenReplayTest} differ from the golden ones, and why. Each is
 * needed.
 */
enum ReplayDifference {
  /** Clocks, addresses, and what tells one session from another. */
  TIMES_HOSTS_AND_SESSIONS {
    @Override
    void allow(Map<String, String> golden, Map<String, String> ours) {
      for (Map<String, String> tree : List.of(golden, ours)) {
        rewrite(tree, ".*", "(create.time: )[-0-9]{10} [:0-9]{8}", "$1…");
        rewrite(tree, ".*_insert_time", "\\d{10}", "…");
        rewrite(tree, ".*/host", "(host|port): .*", "$1: …");
        rewrite(tree, ".*/is_active", "ephemeral .*", "ephemeral …");
      }
    }
  },

  /**
   * Block numbers name one of these two, as those of 26.7 do: that saves an insert a round trip.
   */
  LASTING_HOLDERS_OF_LOCKS {
    @Override
    void allow(Map<String, String> golden, Map<String, String> ours) {
      ours.keySet().removeIf(path -> path.matches(".*/temp/abandonable_lock-(insert|other)"));
    }
  },

  /**
   * The capture does not tell the rows of steps 8 and 11, nor those of the table src. Hashes of
   * these are masked, the numbers of files are not.
   */
  ROWS_THAT_WERE_NOT_RECORDED {
    @Override
    void allow(Map<String, String> golden, Map<String, String> ours) {
      String parts = "(201801_\\d_[1-4]|201805_[46]_[46])_[0-9_]+";
      for (Map<String, String> tree : List.of(golden, ours)) {
        rewrite(tree, ".*/" + parts + "/checksums", ".{96}$", "…");
        rewrite(tree, ".*/log-.*", "_\\d+_\\d+(?=\nget\n" + parts + ")|[0-9A-F]{32}", "…");
        for (String path : List.copyOf(tree.keySet())) {
          if (path.contains("/blocks/") && tree.get(path).matches(parts)) {
            String part = tree.remove(path);
            tree.put(path.replaceFirst("(\\d+_\\d+|[0-9A-F]{32})$", "…" + part), part);
          }
        }
      }
    }
  },

  /**
   * The server planned a merge by itself, two inserts after its last source had come. The replay
   * asks for it at once: the same three entries, in another order.
   */
  MOMENT_OF_A_MERGE {
    @Override
    void allow(Map<String, String> golden, Map<String, String> ours) {
      String entry = "/clickhouse/tables/lost/log/log-00000000";
      if (golden.containsKey(entry + 14)) {
        String moved = golden.get(entry + 14);
        for (int number = 12; number <= 14; number++) {
          moved = golden.put(entry + number, moved);
        }
      }
    }
  },

  /**
   * 18.16.1 never mutates the last part of a quorum, so that its two mutations never end. Here they
   * do: two more entries, which shift the numbers of the later ones, two more parts, and the
   * pointers of mutations move.
   */
  LAST_PART_OF_A_QUORUM_IS_MUTATED {
    @Override
    void allow(Map<String, String> golden, Map<String, String> ours) {
      Predicate<String> extra = value -> value.contains("\nmutate\n201712_0_0_0");
      List<Long> numbers =
          ours.keySet().stream()
              .filter(path -> path.contains("/log/") && extra.test(ours.get(path)))
              .map(path -> Long.parseLong(path.substring(path.length() - 10)))
              .toList();
      LongUnaryOperator shifted =
          number -> number - numbers.stream().filter(one -> one < number).count();
      ours.values().removeIf(extra);
      ours.keySet().removeIf(path -> path.matches(".*/parts/201712_0_0_0_[12].*"));
      rewrite(ours, ".*/mutation_pointer", "000000000[01]", "");
      for (String path : new TreeSet<>(ours.keySet())) {
        if (path.matches(".*/(log|queue)-\\d+")) {
          int digits = path.length() - 10;
          ours.put(
              path.substring(0, digits)
                  + String.format(
                      Locale.ROOT,
                      "%010d",
                      shifted.applyAsLong(Long.parseLong(path.substring(digits)))),
              ours.remove(path));
        } else if (path.endsWith("/log_pointer") && !numbers.isEmpty()) {
          ours.put(path, Long.toString(shifted.applyAsLong(Long.parseLong(ours.get(path)))));
        }
      }
    }
  },

  /** A Coppice replica marks itself, so that the others can tell it from a ClickHouse server. */
  MARKS_OF_REPLICAS {
    @Override
    void allow(Map<String, String> golden, Map<String, String> ours) {
      ours.keySet().removeIf(path -> path.matches(".*/replicas/[^/]+/coppice"));
    }
  },

  /** An ATTACH records its blocks, so that no other replica adds them again. */
  ATTACHED_BLOCKS {
    @Override
    void allow(Map<String, String> golden, Map<String, String> ours) {
      ours.keySet().removeIf(path -> path.contains("/temp/coppice_v1_attached"));
    }
  },

  /** The servers also keep an empty queue for ON CLUSTER, which is no part of a table. */
  QUEUE_OF_DDL {
    @Override
    void allow(Map<String, String> golden, Map<String, String> ours) {
      golden.keySet().removeIf(path -> path.startsWith("/clickhouse/task_queue"));
    }
  };

  /** Changes the trees, values by path, so that this difference is gone. */
  abstract void allow(Map<String, String> golden, Map<String, String> ours);

  private static void rewrite(Map<String, String> tree, String paths, String from, String to) {
    Predicate<String> meant = Pattern.compile(paths).asMatchPredicate();
    Pattern pattern = Pattern.compile(from);
    tree.replaceAll(
        (path, value) -> meant.test(path) ? pattern.matcher(value).replaceAll(to) : value);
  }
}
