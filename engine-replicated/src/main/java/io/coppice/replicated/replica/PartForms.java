package io.coppice.replicated.replica;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.PartKeys;
import io.coppice.parts.format.MarkFormat;
import io.coppice.parts.format.SerializationFile;
import io.coppice.parts.scan.LoadedPart;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The files that a part has by default, named by the first ClickHouse release that writes them so.
 * Earlier releases may be unable to read them. In the order of the releases.
 */
public enum PartForms {
  /** The oldest that are written for tables with adaptive granularity. */
  V24_8(24, 8, Map.of()),
  /** Compact parts have marks for substreams. */
  V25_8(
      25,
      8,
      Map.of(
          PartKeys.WRITE_MARKS_FOR_SUBSTREAMS_IN_COMPACT_PARTS.name(),
          Literal.IntegerLiteral.of(0))),
  /** serialization.json has version 1, and strings have a stream of sizes. */
  V25_11(
      25,
      11,
      Map.of(PartKeys.SERIALIZATION_INFO_VERSION.name(), new Literal.StringLiteral("basic"))),
  /** The names of index files are escaped. */
  V26_1(26, 1, Map.of(PartKeys.ESCAPE_INDEX_FILENAMES.name(), Literal.IntegerLiteral.of(0))),
  /** Strings inside other types have a stream of sizes too. */
  V26_3(
      26,
      3,
      Map.of(
          PartKeys.PROPAGATE_TYPES_SERIALIZATION_VERSIONS_TO_NESTED_TYPES.name(),
          Literal.IntegerLiteral.of(0))),
  /** Merges add statistics. Coppice writes none. */
  V26_4(26, 4, Map.of());

  /** Those that Coppice writes unless it has to be careful. */
  public static final PartForms NEWEST = V26_4;

  private static final Pattern RELEASE = Pattern.compile("(\\d{1,4})\\.(\\d{1,2})(\\.\\d+)*");

  private final int release;

  /** The settings that turn off what this release has added. */
  @SuppressWarnings("ImmutableEnumChecker") // Map.of is immutable
  private final Map<String, Literal> without;

  PartForms(int year, int month, Map<String, Literal> without) {
    this.release = 100 * year + month;
    this.without = without;
  }

  /**
   * The forms for a value of {@code compatibility}; empty for the empty string.
   *
   * @throws EngineException BAD_ARGUMENTS if it names no release
   */
  public static Optional<PartForms> ofRelease(String compatibility) {
    if (compatibility.isEmpty()) {
      return Optional.empty();
    }
    Matcher parts = RELEASE.matcher(compatibility);
    if (!parts.matches()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "compatibility is '%s', expected a ClickHouse release such as '25.3'",
          compatibility);
    }
    int release = 100 * Integer.parseInt(parts.group(1)) + Integer.parseInt(parts.group(2));
    return Optional.of(
        Stream.of(values())
            .filter(forms -> forms.release <= release)
            .reduce(V24_8, (older, newer) -> newer));
  }

  /** The oldest forms that have all that a part uses. */
  public static PartForms of(LoadedPart part) {
    Optional<SerializationFile> typed = part.serialization().filter(file -> file.version() > 0);
    if (typed.isPresent()) {
      return typed.get().propagate() ? V26_3 : V25_11;
    }
    return part.markFormat() == MarkFormat.MRK4 || part.markFormat() == MarkFormat.CMRK4
        ? V25_8
        : V24_8;
  }

  /** The table settings by which parts get these forms. */
  public Map<String, Literal> settings() {
    Map<String, Literal> settings = new TreeMap<>();
    Stream.of(values()).filter(this::before).forEach(later -> settings.putAll(later.without));
    return settings;
  }

  /** Whether these are older than others. */
  public boolean before(PartForms other) {
    return release < other.release;
  }

  /** The release, such as 25.8. */
  public String release() {
    return release / 100 + "." + release % 100;
  }
}
