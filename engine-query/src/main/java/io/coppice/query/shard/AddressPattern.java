package io.coppice.query.shard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * The addresses of {@code remote()}. Commas separate shards and bars separate replicas. Braces hold
 * alternatives or a range: {@code node{1..3}-{a|b}:9000} is three shards of two replicas.
 * Stateless.
 */
final class AddressPattern {
  private static final int MAX_CHARS = 1 << 16;
  private static final int MAX_ADDRESSES = 100_000;
  private static final int MAX_BRACES = 64;
  private static final Pattern RANGE = Pattern.compile("([0-9]{1,9})\\.\\.([0-9]{1,9})");
  private static final Pattern ADDRESS =
      Pattern.compile("(?:\\[(?<six>[0-9a-fA-F:.]+)]|(?<name>[\\w.-]+))(?::(?<port>[0-9]{1,5}))?");

  private AddressPattern() {}

  /**
   * The addresses of each shard.
   *
   * @throws EngineException BAD_ARGUMENTS for a malformed pattern, or more than {@code most}
   */
  static List<List<String>> shards(String pattern, long most) {
    if (pattern.length() > MAX_CHARS
        || pattern.chars().filter(c -> c == '{').count() > MAX_BRACES) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS,
          "the pattern of server addresses is too long or has too many braces; shorten"
              + " it, or define a cluster");
    }
    long left = Math.min(most, MAX_ADDRESSES);
    List<List<String>> shards = new ArrayList<>();
    for (String shard : expand(pattern, ',', left)) {
      shards.add(expand(shard, '|', left));
      left -= shards.get(shards.size() - 1).size();
    }
    return shards;
  }

  private static List<String> expand(String pattern, char separator, long most) {
    List<String> all = new ArrayList<>();
    for (String alternative : split(pattern, separator)) {
      all.addAll(product(alternative, separator, most));
      requireFew(all.size(), most);
    }
    return all;
  }

  private static List<String> product(String pattern, char separator, long most) {
    int open = pattern.indexOf('{');
    if (open < 0) {
      return List.of(pattern);
    }
    int close = open;
    for (int depth = 1; depth > 0; ) {
      if (++close == pattern.length()) {
        throw malformed(pattern);
      }
      depth += pattern.charAt(close) == '{' ? 1 : pattern.charAt(close) == '}' ? -1 : 0;
    }
    List<String> middles = inBraces(pattern.substring(open + 1, close), separator, most);
    List<String> ends = product(pattern.substring(close + 1), separator, most);
    requireFew((long) middles.size() * ends.size(), most);
    String start = pattern.substring(0, open);
    return middles.stream()
        .flatMap(middle -> ends.stream().map(end -> start + middle + end))
        .toList();
  }

  private static List<String> inBraces(String inside, char separator, long most) {
    Matcher range = RANGE.matcher(inside);
    if (!range.matches()) {
      boolean ofReplicas = separator == ',' && split(inside, '|').size() > 1;
      return ofReplicas ? List.of("{" + inside + "}") : expand(inside, separator, most);
    }
    int first = Integer.parseInt(range.group(1));
    int last = Integer.parseInt(range.group(2));
    if (first > last) {
      throw malformed(inside);
    }
    requireFew(last - first + 1L, most);
    int width = range.group(1).length() == range.group(2).length() ? range.group(1).length() : 1;
    return IntStream.rangeClosed(first, last)
        .mapToObj(number -> String.format(Locale.ROOT, "%0" + width + "d", number))
        .toList();
  }

  /** The pieces between the separators that stand outside of braces. */
  private static List<String> split(String text, char separator) {
    List<String> pieces = new ArrayList<>();
    int depth = 0;
    int start = 0;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      depth += c == '{' ? 1 : c == '}' ? -1 : 0;
      if (c == separator && depth == 0) {
        pieces.add(text.substring(start, i));
        start = i + 1;
      }
    }
    pieces.add(text.substring(start));
    return pieces;
  }

  /** The server at {@code host}, {@code host:port} or {@code [IPv6]:port}. */
  static Cluster.Replica replica(String address, int defaultPort) {
    Matcher parts = ADDRESS.matcher(address.strip());
    if (!parts.matches()) {
      throw malformed(address);
    }
    int port = parts.group("port") == null ? defaultPort : Integer.parseInt(parts.group("port"));
    if (port > 65_535) {
      throw malformed(address);
    }
    return Cluster.Replica.at(Objects.toString(parts.group("six"), parts.group("name")), port);
  }

  private static void requireFew(long count, long most) {
    if (count > most) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS,
          "the address pattern stands for more addresses than table_function_remote_max_addresses allows; narrow the pattern, or raise that setting");
    }
  }

  private static EngineException malformed(String text) {
    return EngineException.of(
        ErrorCode.BAD_ARGUMENTS,
        "'%s' is not a valid address; expected host:port, or a pattern such as"
            + " node{1..3}-{a|b}:9000",
        text);
  }
}
