package io.coppice.parts.set;

import io.coppice.base.check.Internal;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.name.PartName;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Lists of dropped parts that no empty parts cover, because they are many or the disk is full. A
 * listed part, and every part that it covers, does not count. A list is deleted when they are gone
 * or covered.
 *
 * <pre>
 * dropped_FIRST-PART.txt in the table's directory
 *
 * format version: 1
 * PART                   one line for each
 * </pre>
 *
 * <p>Immutable.
 */
@Internal
public final class DroppedParts {
  private static final String PREFIX = "dropped_";
  private static final String SUFFIX = ".txt";
  private static final String HEADER = "format version: 1";
  private static final int LIMIT_BYTES = 1 << 28;

  private final String file;
  private final TreeSet<PartName> parts =
      new TreeSet<>(
          Comparator.comparing(PartName::partition).thenComparingLong(PartName::minBlock));

  private DroppedParts(String file, Collection<PartName> listed) {
    this.file = file;
    parts.addAll(listed);
  }

  /** A new list of active parts, at least one. */
  public static DroppedParts of(List<PartName> parts) {
    return new DroppedParts(PREFIX + parts.get(0).text() + SUFFIX, parts);
  }

  /**
   * Reads the lists among the names in a table's directory.
   *
   * @throws EngineException UNKNOWN_FORMAT_VERSION for a list that cannot be understood
   */
  public static List<DroppedParts> read(Disk directory, Collection<String> names)
      throws IOException {
    List<DroppedParts> lists = new ArrayList<>();
    for (String name : names) {
      if (name.startsWith(PREFIX) && name.endsWith(SUFFIX)) {
        List<String> lines =
            new String(directory.readAll(name, LIMIT_BYTES), StandardCharsets.UTF_8)
                .lines()
                .toList();
        List<PartName> listed = lines.stream().flatMap(line -> parse(line).stream()).toList();
        if (lines.indexOf(HEADER) != 0 || listed.size() != lines.size() - 1) {
          throw EngineException.of(
              ErrorCode.UNKNOWN_FORMAT_VERSION,
              "%s is damaged, or a newer release wrote it: expected a list of dropped parts in"
                  + " format version 1. If a newer release wrote it, use that release. Otherwise restore the table from a backup. Deleting the file can bring dropped rows back",
              directory.describe(name));
        }
        lists.add(new DroppedParts(name, listed));
      }
    }
    return lists;
  }

  /** The names in a table's directory, without those of dropped parts. */
  public static List<String> without(List<DroppedParts> lists, Collection<String> names) {
    return names.stream()
        .filter(name -> lists.stream().noneMatch(list -> parse(name).filter(list::has).isPresent()))
        .toList();
  }

  private static Optional<PartName> parse(String name) {
    return ActiveParts.name(name, Optional.empty());
  }

  /** The name of the list's file. */
  public String file() {
    return file;
  }

  /** The content of the list's file. */
  public String text() {
    return parts.stream()
        .map(part -> part.text() + "\n")
        .collect(Collectors.joining("", HEADER + "\n", ""));
  }

  /** Whether a part is listed, or covered by a listed one. */
  public boolean has(PartName part) {
    return holding(part).isPresent();
  }

  /** The listed part that is this one, or covers it. */
  public Optional<PartName> holding(PartName part) {
    return Optional.ofNullable(parts.floor(part)).filter(listed -> listed.covers(part));
  }
}
