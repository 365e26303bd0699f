package io.coppice.server;

import io.coppice.base.error.EngineException;
import io.coppice.fixtures.RandomQueries;
import io.coppice.fixtures.peer.PeerException;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;

/** The rows of {@link RandomQueries}, whole and in shares, and queries that must agree on both. */
final class ShardedRows {
  /** What depends on the parts, or the table, in which a row lies. */
  private static final Pattern OF_PARTS =
      Pattern.compile("\\b_(part\\b|part_|partition_value|table)");

  /** Variances are sums of floats, whose last digits depend on the order of the rows. */
  private static final Pattern LONG_FRACTION = Pattern.compile("(\\.\\d{8})\\d{3,}");

  static final String FORMAT = "TSVWithNamesAndTypes";

  private ShardedRows() {}

  /** Gives the answer to a statement. */
  @FunctionalInterface
  interface Asking {
    String ask(String sql) throws IOException;
  }

  /** Creates {@code share.t} with the rows whose id leaves a remainder. */
  static void createShare(Asking server, int remainder, int shards) throws IOException {
    server.ask("CREATE DATABASE share");
    server.ask(RandomQueries.CREATE.replace("TABLE t", "TABLE share.t"));
    server.ask(
        RandomQueries.INSERT.replace("INTO t", "INTO share.t")
            + " WHERE x % "
            + shards
            + " = "
            + remainder);
  }

  static List<String> queries(long seed, int count) {
    return Stream.generate(new RandomQueries(seed)::next)
        .filter(OF_PARTS.asPredicate().negate())
        .distinct()
        .limit(count)
        .toList();
  }

  /** The queries whose answers differ, each with both. An error is a difference. */
  static List<String> differences(List<String> queries, Asking whole, Asking sharded) {
    List<String> differences = new ArrayList<>();
    for (String query : queries) {
      String expected = answer(whole, query, "whole");
      String found = answer(sharded, query, "sharded");
      if (!found.equals(expected)) {
        int at =
            Math.max(
                0, java.util.Arrays.mismatch(expected.toCharArray(), found.toCharArray()) - 80);
        differences.add(
            query + "\n  whole:   " + few(expected, at) + "\n  sharded: " + few(found, at) + "\n");
      }
    }
    return differences;
  }

  private static String answer(Asking server, String query, String which) {
    try {
      return LONG_FRACTION.matcher(server.ask(query).stripTrailing()).replaceAll("$1");
    } catch (IOException | EngineException | PeerException e) {
      return which + " failed: " + e.getMessage();
    }
  }

  private static String few(String text, int from) {
    return text.substring(from, Math.min(text.length(), from + 400)).replace('\n', '|');
  }

  /** The answer of an embedded engine. */
  static String text(Session session, String sql, String format, BufferAllocator allocator)
      throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (QueryResult result = session.execute(sql)) {
      if (result.givesRows()) {
        try (BatchWriter writer =
            BatchWriter.open(
                DataFormat.named(format), out, result.schema(), result.zone(), allocator)) {
          while (result.next()) {
            writer.write(result.batch());
          }
          result.totals().ifPresent(writer::totals);
        }
      }
    }
    return out.toString(StandardCharsets.UTF_8);
  }
}
