package io.coppice.engine.insert;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.table.TableState;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Tells apart the parts of a plain table that have had one name. Block numbers begin again in a new
 * table, and in one that is opened after its last parts were dropped. The targets of its views
 * would take such a block for one that they have.
 *
 * <pre>
 * block_origins.txt, in the table's directory
 *
 * format version: 1
 * FIRST-BLOCK \t UUID      for each time that the table was open and fed a view, in ascending order
 * </pre>
 *
 * <p>Blocks before the first line have no origin. Thread-safe.
 */
public final class BlockOrigins {
  private static final String FILE = "block_origins.txt";
  private static final String HEAD = "format version: 1\n";
  private static final Pattern LINE = Pattern.compile("([0-9]{1,18})\t([0-9a-f-]{36})");
  private static final int MAX_LINES = 1000;
  private static final int LIMIT_BYTES = 1 << 20;

  private final TableState table;
  private final long firstBlock;

  @GuardedBy("this")
  private NavigableMap<Long, String> origins = new TreeMap<>();

  /** Call it when the table is opened. */
  public BlockOrigins(TableState table) {
    this.table = table;
    this.firstBlock =
        Stream.concat(
                    table.partSet().parts().stream().map(Part::name),
                    table.cancelled().all().stream())
                .mapToLong(PartName::maxBlock)
                .max()
                .orElse(0)
            + 1;
  }

  /** Adds its origin to the name of a part. The first call stores that of the new parts. */
  public synchronized UnaryOperator<String> naming() throws IOException {
    if (origins.isEmpty()) {
      NavigableMap<Long, String> all = new TreeMap<>(read().headMap(firstBlock, false));
      all.put(firstBlock, table.resources().config().uuids().get().toString());
      if (all.size() > MAX_LINES) {
        all.pollFirstEntry();
      }
      StringBuilder text = new StringBuilder(HEAD);
      all.forEach((block, origin) -> text.append(block + "\t" + origin + "\n"));
      AtomicFile.write(table.directory(), FILE, text.toString().getBytes(StandardCharsets.UTF_8));
      origins = all;
    }
    NavigableMap<Long, String> known = origins;
    return part ->
        PartName.tryParse(part)
            .or(() -> PartName.tryParseWithDays(part))
            .map(name -> known.floorEntry(name.minBlock()))
            .map(origin -> part + "@" + origin.getValue())
            .orElse(part);
  }

  private NavigableMap<Long, String> read() throws IOException {
    NavigableMap<Long, String> stored = new TreeMap<>();
    if (!table.directory().exists(FILE)) {
      return stored;
    }
    String text = new String(table.directory().readAll(FILE, LIMIT_BYTES), StandardCharsets.UTF_8);
    if (!text.startsWith(HEAD)) {
      throw damaged();
    }
    for (String line : text.substring(HEAD.length()).lines().toList()) {
      Matcher fields = LINE.matcher(line);
      if (!fields.matches()) {
        throw damaged();
      }
      stored.put(Long.parseLong(fields.group(1)), fields.group(2));
    }
    return stored;
  }

  private EngineException damaged() {
    return EngineException.of(
        ErrorCode.CORRUPTED_DATA,
        "%s is damaged, or a newer release wrote it: expected the deduplication records"
            + " of materialized views in format version 1. Use that release, or delete the"
            + " file; views may then get the rows of a retried insert twice",
        table.directory().describe(FILE));
  }
}
