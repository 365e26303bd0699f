package io.coppice.replicated.transaction;

import io.coppice.parts.name.FileNames;
import io.coppice.parts.name.PartName;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The parts that one transaction has added to the tables of a shard. The text is in the field
 * {@code log_entry_id} of its first entry in each table's log. Other programs ignore that field.
 *
 * <pre>
 * coppice_v1_transaction:TABLE=PART,PART;TABLE=PART      TABLE is escaped as a file name
 * </pre>
 *
 * @param parts by the table's path in ZooKeeper; in a local file by {@link ReplicaKey}
 */
public record LoggedTransaction(SortedMap<String, List<PartName>> parts) {
  private static final String PREFIX = "coppice_v1_transaction:";

  public LoggedTransaction {
    parts = Collections.unmodifiableSortedMap(new TreeMap<>(parts));
  }

  /** Empty for any other text. */
  public static Optional<LoggedTransaction> parse(String text) {
    if (!text.startsWith(PREFIX)) {
      return Optional.empty();
    }
    SortedMap<String, List<PartName>> parts = new TreeMap<>();
    for (String table : text.substring(PREFIX.length()).split(";", -1)) {
      String[] fields = table.split("=", -1);
      Optional<String> name = FileNames.tryUnescape(fields[0]);
      if (fields.length != 2 || name.isEmpty()) {
        return Optional.empty();
      }
      List<PartName> own = new ArrayList<>();
      for (String part : fields[1].split(",", -1)) {
        Optional<PartName> parsed = PartName.tryParse(part);
        if (parsed.isEmpty()) {
          return Optional.empty();
        }
        own.add(parsed.get());
      }
      parts.put(name.get(), List.copyOf(own));
    }
    return Optional.of(new LoggedTransaction(parts));
  }

  /** Whether readers could see some of it without the rest. */
  public boolean hasSeveralParts() {
    return parts.values().stream().mapToInt(List::size).sum() > 1;
  }

  public String text() {
    return parts.entrySet().stream()
        .map(
            table ->
                FileNames.escape(table.getKey())
                    + "="
                    + table.getValue().stream()
                        .map(PartName::text)
                        .collect(Collectors.joining(",")))
        .collect(Collectors.joining(";", PREFIX, ""));
  }
}
