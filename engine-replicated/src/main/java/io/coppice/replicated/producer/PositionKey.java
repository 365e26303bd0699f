package io.coppice.replicated.producer;

import io.coppice.base.hash.SipHash;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.FileNames;
import io.coppice.replicated.replica.TablePaths;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The key of a position. Names are escaped as file names are, so a key has only word characters,
 * {@code %} and {@code @}.
 *
 * <pre>
 * PRODUCER                                          in the table that the producer inserts into
 * PRODUCER@@1@ID@REPLICA@DATABASE@TABLE@VIEW@VIEW   in a target of views; 1 is the format version
 * PRODUCER@VIEW@VIEW                                in a target, as release ba281d02 writes it
 * </pre>
 *
 * <p>A key that begins with {@code @} belongs to no producer; see {@link PositionHistory}.
 *
 * @param path the views through which the rows come, each after {@code @}
 */
public record PositionKey(String producer, Optional<Source> source, String path) {
  private static final Pattern TEXT =
      Pattern.compile("([\\w%]+)(?:@@1@([mn]\\w*)@(\\w*)@([\\w%]+)@([\\w%]+))?((?:@[\\w%]+)*+)");

  /**
   * The table that a producer inserts into.
   *
   * @param id begins with {@code m} for a MergeTree table, and with {@code n} for a Null table
   * @param replica stands for the server of a plain source whose target is replicated; else empty
   */
  public record Source(String id, String replica, TableName name) {
    public static String idOfNull(UUID table) {
      return "n" + digest(table.toString());
    }

    public static String idOfPlain(UUID table) {
      return "m" + digest(table.toString());
    }

    public static String idOfReplicated(TablePaths table) {
      return "m" + digest(table.root());
    }

    public static String digest(String text) {
      return Long.toHexString(SipHash.hash128(text.getBytes(StandardCharsets.UTF_8)).low());
    }

    /** Whether the source has a position of its own. */
    public boolean storesRows() {
      return id.startsWith("m");
    }

    /** The source of a copy with another name. A Null table is then known by that name alone. */
    private Source copiedAs(TableName other) {
      return other.equals(name) ? this : new Source(storesRows() ? id : "n", replica, other);
    }
  }

  /** Empty for a key that belongs to no producer. */
  public static Optional<PositionKey> parse(String key) {
    return Optional.of(TEXT.matcher(key))
        .filter(Matcher::matches)
        .map(
            parts ->
                new PositionKey(
                    FileNames.unescape(parts.group(1)),
                    Optional.ofNullable(parts.group(2))
                        .map(
                            id ->
                                new Source(
                                    id,
                                    parts.group(3),
                                    TableName.of(
                                        FileNames.unescape(parts.group(4)),
                                        FileNames.unescape(parts.group(5))))),
                    parts.group(6)));
  }

  /** Matches all keys of a producer. */
  public static Predicate<String> ofProducer(String producer) {
    String name = FileNames.escape(producer);
    return key -> key.equals(name) || key.startsWith(name + "@");
  }

  /**
   * Matches the keys that a position may have had, or may get. The rename of a view or a source
   * moves a position in a target. The position in the table that the producer inserts into stays.
   */
  static Predicate<String> ofSamePosition(String key) {
    return parse(key)
        .filter(one -> !one.path.isEmpty())
        .map(one -> ofProducer(one.producer).and(other -> other.contains("@")))
        .orElse(key::equals);
  }

  /**
   * Whether a producer resumes at the position with this key. The position of a target whose source
   * stores rows only tells how far a failed insert has come.
   */
  public static boolean isResumed(String key) {
    return parse(key).filter(one -> one.source.filter(Source::storesRows).isEmpty()).isPresent();
  }

  /** The positions of a copy of a table whose sources have other names. */
  public static SortedMap<String, Position> renamed(
      SortedMap<String, Position> positions, Function<Source, TableName> names) {
    SortedMap<String, Position> all = new TreeMap<>();
    positions.forEach(
        (text, position) ->
            all.merge(
                parse(text)
                    .map(
                        key ->
                            new PositionKey(
                                    key.producer,
                                    key.source.map(one -> one.copiedAs(names.apply(one))),
                                    key.path)
                                .text())
                    .orElse(text),
                position,
                Position::raisedTo));
    return all;
  }

  public String text() {
    return FileNames.escape(producer)
        + source
            .map(
                one ->
                    String.join(
                        "@",
                        "@@1",
                        one.id,
                        one.replica,
                        FileNames.escape(one.name.database().orElseThrow()),
                        FileNames.escape(one.name.table())))
            .orElse("")
        + path;
  }
}
