package io.coppice.distributed.send;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.time.TimeSource;
import io.coppice.parts.sent.SplitClaim;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Remembers the claims of the last hour on behalf of ClickHouse shards, which know none.
 *
 * <p>A table that closes leaves them in {@value #FILE}. After the line {@code format version: 1},
 * each line has an id, a note and a time in milliseconds. Thread-safe.
 */
final class SentClaims {
  private static final String FILE = "sent_claims.txt";
  private static final String HEAD = "format version: 1\n";
  private static final Pattern LINE = Pattern.compile("(?m)^(\\w+) ([0-9]{1,18}) ([0-9]{1,18})$");
  private static final int MAX_CLAIMS = 30_000;
  private static final int MAX_BYTES = 16 << 20;
  private static final Duration MAX_AGE = Duration.ofHours(1);

  private final TimeSource time;
  private final Map<String, Sent> sent = new LinkedHashMap<>();
  private boolean changed;

  private record Sent(long note, long millis) {}

  SentClaims(TimeSource time) {
    this.time = time;
  }

  /** Remembers all claims, or throws the refusal of one. */
  synchronized void take(List<SplitClaim> claims) {
    long now = time.wallMillis();
    Iterator<Sent> oldest = sent.values().iterator();
    while (oldest.hasNext()
        && (now - oldest.next().millis() > MAX_AGE.toMillis() || sent.size() > MAX_CLAIMS)) {
      oldest.remove();
    }
    for (SplitClaim claim : claims) {
      Optional.ofNullable(sent.get(claim.id())).ifPresent(earlier -> claim.check(earlier.note()));
    }
    for (SplitClaim claim : claims) {
      changed |=
          claim.isRemembered() && sent.putIfAbsent(claim.id(), new Sent(claim.note(), now)) == null;
    }
  }

  synchronized void load(Disk table) throws IOException {
    String text =
        table.exists(FILE)
            ? new String(table.readAll(FILE, MAX_BYTES), StandardCharsets.UTF_8)
            : "";
    if (text.startsWith(HEAD)) {
      LINE.matcher(text)
          .results()
          .forEach(
              line ->
                  sent.put(
                      line.group(1),
                      new Sent(Long.parseLong(line.group(2)), Long.parseLong(line.group(3)))));
    }
  }

  synchronized void save(Disk table) throws IOException {
    if (changed) {
      StringBuilder text = new StringBuilder(HEAD);
      sent.forEach((id, one) -> text.append(id + " " + one.note() + " " + one.millis() + "\n"));
      AtomicFile.write(table, FILE, text.toString().getBytes(StandardCharsets.UTF_8));
      changed = false;
    }
  }
}
