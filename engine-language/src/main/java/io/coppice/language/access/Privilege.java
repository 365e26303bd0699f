package io.coppice.language.access;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * One of ClickHouse's privileges, or a group of them. {@code privileges.tsv} has a line for each:
 * name, other names, level and group. Those of features that Coppice lacks are there too, so that
 * stored grants keep their meaning. Immutable.
 */
public final class Privilege {
  private static final List<Privilege> ALL_KNOWN = read();
  private static final Map<String, Privilege> BY_NAME = byName();

  public static final Privilege ALL = named("ALL");
  public static final Privilege SELECT = named("SELECT");
  public static final Privilege INSERT = named("INSERT");
  public static final Privilege DICT_GET = named("dictGet");
  public static final Privilege SHOW_DATABASES = named("SHOW DATABASES");
  public static final Privilege SHOW_TABLES = named("SHOW TABLES");
  public static final Privilege SHOW_COLUMNS = named("SHOW COLUMNS");
  public static final Privilege REMOTE = named("REMOTE");

  /** The depth of a column below {@code *.*}; a table is one less, and a database two. */
  public static final int COLUMN_DEPTH = 3;

  private final String name;
  private final List<String> aliases;
  private final String level;
  private final String group;
  private final List<Privilege> members = new ArrayList<>();
  private final BitSet bits = new BitSet();

  private Privilege(String[] fields) {
    name = fields[0];
    aliases = fields[1].isEmpty() ? List.of() : List.of(fields[1].split(","));
    level = fields[2];
    group = fields[3];
  }

  private static List<Privilege> read() {
    Map<String, Privilege> all = new LinkedHashMap<>();
    try (InputStream in = Privilege.class.getResourceAsStream("privileges.tsv")) {
      new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .map(line -> new Privilege(line.split("\t", -1)))
          .forEach(one -> all.put(one.name, one));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    int bit = 0;
    for (Privilege one : all.values()) {
      if (!one.group.isEmpty()) {
        all.get(one.group).members.add(one);
      }
      for (Privilege owner = one;
          owner != null && !one.level.isEmpty();
          owner = all.get(owner.group)) {
        owner.bits.set(bit);
      }
      bit++;
    }
    return List.copyOf(all.values());
  }

  private static Map<String, Privilege> byName() {
    Map<String, Privilege> names = new HashMap<>();
    for (Privilege one : ALL_KNOWN) {
      one.aliases.forEach(alias -> names.putIfAbsent(alias.toUpperCase(Locale.ROOT), one));
      names.put(one.name.toUpperCase(Locale.ROOT), one);
    }
    return Map.copyOf(names);
  }

  /** All privileges and groups. The index of one is its bit. */
  public static List<Privilege> all() {
    return ALL_KNOWN;
  }

  /** The privilege of a name or alias, in any case. */
  public static Optional<Privilege> find(String name) {
    return Optional.ofNullable(BY_NAME.get(name.toUpperCase(Locale.ROOT)));
  }

  /** As {@link #find}; UNKNOWN_ACCESS_TYPE if there is none. */
  public static Privilege named(String name) {
    return find(name)
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.UNKNOWN_ACCESS_TYPE,
                    "there is no privilege %s; system.privileges lists them",
                    name));
  }

  /** The fewest privileges and groups that make up a set of bits. */
  public static List<Privilege> covering(BitSet wanted) {
    List<Privilege> found = new ArrayList<>();
    ALL.cover(wanted, found);
    return found;
  }

  private void cover(BitSet wanted, List<Privilege> found) {
    if (isIn(wanted)) {
      found.add(this);
    } else if (bits.intersects(wanted)) {
      members.forEach(member -> member.cover(wanted, found));
    }
  }

  public String name() {
    return name;
  }

  public List<String> aliases() {
    return aliases;
  }

  /** What it can be granted on, as {@code system.privileges} says it; empty for a mere group. */
  public Optional<String> level() {
    return Optional.of(level).filter(text -> !text.isEmpty());
  }

  public Optional<String> group() {
    return Optional.of(group).filter(text -> !text.isEmpty());
  }

  /** Whether it is granted on a name that is no database or table, such as a user's. */
  public boolean parameterized() {
    return switch (level) {
      case "USER_NAME", "DEFINER", "TABLE_ENGINE", "NAMED_COLLECTION" -> true;
      case "" -> !members.isEmpty() && members.stream().allMatch(Privilege::parameterized);
      default -> false;
    };
  }

  private int deepest() {
    return switch (level) {
      case "COLUMN" -> COLUMN_DEPTH;
      case "TABLE", "VIEW", "DICTIONARY" -> 2;
      case "DATABASE" -> 1;
      default -> 0;
    };
  }

  /** The bits of those of its members that can be granted at a depth. */
  public BitSet bits(int depth) {
    BitSet found = (BitSet) bits.clone();
    if (depth > 0 && !(depth == 1 && parameterized())) {
      bits.stream().filter(bit -> ALL_KNOWN.get(bit).deepest() < depth).forEach(found::clear);
    }
    return found;
  }

  /** Whether a set has all of its bits. */
  public boolean isIn(BitSet set) {
    for (int bit = bits.nextSetBit(0); bit >= 0; bit = bits.nextSetBit(bit + 1)) {
      if (!set.get(bit)) {
        return false;
      }
    }
    return true;
  }

  @Override
  public String toString() {
    return name;
  }
}
