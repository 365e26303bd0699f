package io.coppice.query.file;

import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The names in a folder that Hive, Spark or DuckDB writes. Stateless. */
final class HiveNames {
  private static final String NULL_PARTITION = "__HIVE_DEFAULT_PARTITION__";
  private static final HexFormat PERCENT = HexFormat.of().withPrefix("%").withUpperCase();
  private static final Pattern ESCAPES = Pattern.compile("(%\\p{XDigit}{2})++");

  /** Other characters stay, because ClickHouse decodes none. */
  private static final Pattern SPECIAL =
      Pattern.compile("[\\p{Cntrl}\\p{Cs}\"#%*/<=>?\\[\\\\\\]^{|}]|[. ]\\z");

  private static final Pattern NOT_PORTABLE = Pattern.compile("[^\\w%.-]");
  private static final Pattern AUXILIARY =
      Pattern.compile(
          "_(SUCCESS|temporary|(common_|spark_)?metadata|(started|committed)_[^.=]*)"
              + "|\\.(.*\\.crc|(spark|hive)-staging.*|.*\\.inprogress.*|_.*|DS_Store|ipynb_checkpoints)");

  /** ClickHouse and earlier releases name a file by a Snowflake ID alone, and escape nothing. */
  private static final Pattern UNESCAPED_EXPORT = Pattern.compile("/[7-9][0-9]{18}(\\.\\w+)+\\z");

  private HiveNames() {}

  /** The name of a new file, without its ending. It tells whether its directory has escapes. */
  static String fileName(String directory, long id) {
    return Long.toUnsignedString(id) + (directory.contains("%") ? "-escaped" : "");
  }

  /** Whether a name is that of a writer's marker, checksum or unfinished work. */
  static boolean isAuxiliary(String name) {
    return AUXILIARY.matcher(name).matches();
  }

  /** Whether a path has an auxiliary name that no name of its pattern asks for by its start. */
  static boolean isPassedOver(String path, String pattern) {
    return Stream.of(path.split("/", -1))
        .filter(HiveNames::isAuxiliary)
        .anyMatch(
            name ->
                Stream.of(pattern.split("/", -1))
                    .noneMatch(
                        own ->
                            own.startsWith(name.substring(0, 1))
                                && new PathPattern(own).matches(name)));
  }

  /** The directory of a value, which may be null. */
  static String directory(String key, String value) {
    if (value == null) {
      return escaped(key) + "=" + NULL_PARTITION;
    }
    boolean looksNull = value.equals(NULL_PARTITION) || value.equalsIgnoreCase("NULL");
    return escaped(key)
        + "="
        + (looksNull ? percent(value.substring(0, 1)) + value.substring(1) : escaped(value));
  }

  private static String escaped(String text) {
    String name = SPECIAL.matcher(text).replaceAll(found -> percent(found.group()));
    try {
      var unused = Path.of("key=" + name);
      return name;
    } catch (InvalidPathException e) {
      return NOT_PORTABLE.matcher(name).replaceAll(found -> percent(found.group()));
    }
  }

  private static String percent(String text) {
    return PERCENT.formatHex(ByteText.bytes(text));
  }

  /** The values of a file's directories, by key; empty for NULL. */
  static SortedMap<String, Optional<String>> partitions(FileEntry file) {
    SortedMap<String, Optional<String>> values = new TreeMap<>();
    boolean literal = UNESCAPED_EXPORT.matcher(file.path()).find();
    String[] names =
        (literal ? file.path().replace("%", "%25") : file.escapedPath()).split("/", -1);
    for (int i = 0; i < names.length - 1; i++) {
      int equals = names[i].indexOf('=');
      if (equals > 0) {
        values.put(
            unescaped(names[i].substring(0, equals)),
            Optional.of(names[i].substring(equals + 1))
                .filter(text -> !text.equals(NULL_PARTITION))
                .map(HiveNames::unescaped));
      }
    }
    return values;
  }

  /** What stands for NULL in a column of a type; null if the type has NULL. */
  static String nullIn(DataType type) {
    return type.holdsNull() ? null : NULL_PARTITION;
  }

  private static String unescaped(String text) {
    return ESCAPES
        .matcher(text)
        .replaceAll(
            found -> Matcher.quoteReplacement(ByteText.of(PERCENT.parseHex(found.group()))));
  }
}
