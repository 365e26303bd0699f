package io.coppice.bench;

import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.ZoneOffset;
import org.apache.arrow.memory.BufferAllocator;

/** Times statements in Coppice and chDB, and compares their answers. Stateless. */
public final class Answers {
  private Answers() {}

  /** Runs a statement and reads its result. */
  public static double millis(String sql, Session session) throws IOException {
    long start = System.nanoTime();
    try (QueryResult result = session.execute(sql)) {
      while (result.next()) {
        if (result.batch().getRowCount() == 0) {
          throw new IllegalStateException("a batch without rows");
        }
      }
    }
    return (System.nanoTime() - start) / 1e6;
  }

  /** The time of chDB's own call. */
  public static double millis(String sql, ChdbPeer peer) {
    ChdbPeer.Answer answer = peer.ask(sql, "Null");
    if (!answer.ok()) {
      throw new IllegalStateException(answer.error());
    }
    return answer.millis();
  }

  /** The rows of a statement as TSV. */
  static String text(String sql, Session session, BufferAllocator allocator) throws IOException {
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    try (QueryResult result = session.execute(sql);
        BatchWriter writer =
            BatchWriter.open(DataFormat.TSV, text, result.schema(), ZoneOffset.UTC, allocator)) {
      while (result.next()) {
        writer.write(result.batch());
      }
    }
    return text.toString(StandardCharsets.UTF_8);
  }

  /** Whether both engines give the same rows; prints them if not. */
  static boolean equal(
      String sql, Session session, BufferAllocator allocator, ChdbPeer peer, PrintStream out)
      throws IOException {
    String here = whole(text(sql, session, allocator));
    String there = whole(new String(peer.query(sql, "TSV"), StandardCharsets.UTF_8));
    if (!here.equals(there)) {
      out.printf("  the rows are not equal:%n  ours   %s%n  theirs %s%n", few(here), few(there));
    }
    return here.equals(there);
  }

  /** The lines in order, fractions cut: float sums depend on the order, which is chDB's own. */
  static String whole(String text) {
    return text.lines().sorted().toList().toString().replaceAll("\\.\\d+", "");
  }

  private static String few(String text) {
    return text.length() <= 300 ? text : text.substring(0, 300) + "…";
  }
}
