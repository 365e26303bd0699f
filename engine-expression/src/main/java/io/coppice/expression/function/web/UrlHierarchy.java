package io.coppice.expression.function.web;

import com.google.common.net.InternetDomainName;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.TextArguments;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.vector.Slices;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.PlainType;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * The levels of the hosts and paths of URLs. Guava has the list of public suffixes. Thread-safe.
 */
public final class UrlHierarchy {
  private static final int SLOT_BITS = 14;
  private static final int MAX_KEPT_BYTES = 64;

  /** The last two labels of recent hosts, by their hash. */
  private static final AtomicReferenceArray<Labels> RECENT =
      new AtomicReferenceArray<>(1 << SLOT_BITS);

  private static final class Labels {
    final byte[] bytes;
    final boolean publicSuffix;

    Labels(byte[] bytes) {
      this.bytes = bytes;
      this.publicSuffix = publicSuffix(bytes);
    }
  }

  private UrlHierarchy() {}

  public static void register(Family family) {
    String url = "('https://www.img.a.co.uk/b') => ";
    family.add(
        "firstSignificantSubdomain(url)",
        "The label before the public suffix of the host.",
        "firstSignificantSubdomain" + url + "'a'",
        call -> significant(call, false, false));
    family.add(
        "cutToFirstSignificantSubdomain(url)",
        "The host from the label before its public suffix.",
        "cutToFirstSignificantSubdomain" + url + "'a.co.uk'",
        call -> significant(call, true, false));
    family.add(
        "cutToFirstSignificantSubdomainWithWWW(url)",
        "As `cutToFirstSignificantSubdomain`, where that label may be `www`.",
        "cutToFirstSignificantSubdomainWithWWW('www.co.uk') => 'www.co.uk'",
        call -> significant(call, true, true));
    family.add(
        "URLHierarchy(url)",
        "The URL cut behind each level of its path, query and fragment.",
        "URLHierarchy('http://a.org/b/c') => ['http://a.org/','http://a.org/b/','http://a.org/b/c']",
        call -> levels(call, true));
    family.add(
        "URLPathHierarchy(url)",
        "As `URLHierarchy`, without the scheme and the host.",
        "URLPathHierarchy('http://a.org/b/c') => ['/b/','/b/c']",
        call -> levels(call, false));
    family.add(
        "netloc(url)",
        "The user, host and port.",
        "netloc('http://u@a.org:80/b') => 'u@a.org:80'",
        TextArguments.toSlice(UrlHierarchy::netloc));
    family.add(
        "basename(url)",
        "What follows the last slash or backslash.",
        "basename('/a/b.txt') => 'b.txt'",
        TextArguments.toSlice(
            (bytes, from, to) -> {
              int at = to;
              while (at > from && bytes[at - 1] != '/' && bytes[at - 1] != '\\') {
                at--;
              }
              return Slices.of(at, to);
            }));
  }

  /** Guava takes far longer for a name than the rest of a row does. */
  private static boolean isPublicSuffix(byte[] url, int from, int to) {
    int hash = 0;
    for (int at = from; at < to; at++) {
      hash = 31 * hash + url[at];
    }
    int slot = hash * 0x9E3779B9 >>> (Integer.SIZE - SLOT_BITS);
    Labels known = RECENT.getPlain(slot);
    if (known == null || !Arrays.equals(known.bytes, 0, known.bytes.length, url, from, to)) {
      known = new Labels(Arrays.copyOfRange(url, from, to));
      if (to - from <= MAX_KEPT_BYTES) {
        RECENT.setRelease(slot, known);
      }
    }
    return known.publicSuffix;
  }

  private static boolean publicSuffix(byte[] labels) {
    String name = new String(labels, StandardCharsets.UTF_8);
    try {
      return name.equals(name.toLowerCase(Locale.ROOT))
          && !ByteScans.isDigit(labels[labels.length - 1])
          && InternetDomainName.from(name).isPublicSuffix();
    } catch (IllegalArgumentException e) {
      return false; // no valid name
    }
  }

  private static Resolved significant(Call call, boolean withSuffix, boolean withWww) {
    TextArguments.strings(call, 1);
    call.requireSearchable(0);
    return new Resolved(
        PlainType.STRING,
        (args, rows) ->
            TextLoops.slices(
                args[0],
                (url, from, to) -> {
                  long host =
                      withWww
                          ? UrlFunctions.host(url, from, to)
                          : UrlFunctions.domainWithoutWww(url, from, to);
                  int first = Slices.from(host);
                  int end = Slices.to(host);
                  int top = UrlFunctions.afterLast(url, first, end, '.');
                  if (top == first) {
                    return host;
                  }
                  int start = UrlFunctions.afterLast(url, first, top - 1, '.');
                  int behind = top;
                  if (start > first && isPublicSuffix(url, start, end)) {
                    behind = start;
                    start = UrlFunctions.afterLast(url, first, start - 1, '.');
                  }
                  return Slices.of(start, withSuffix && start < behind - 1 ? end : behind - 1);
                }));
  }

  private static boolean separator(byte c) {
    return c == '/' || c == '?' || c == '#';
  }

  private static int skip(byte[] url, int from, int to, boolean separators) {
    int at = from;
    while (at < to && separator(url[at]) == separators) {
      at++;
    }
    return at;
  }

  /** The index after {@code scheme://}, or -1. */
  private static int afterScheme(byte[] url, int from, int to) {
    int at = from;
    while (at < to && (ByteScans.isDigit(url[at]) || (url[at] > 'a' && url[at] < 'z'))) {
      at++;
    }
    return at > from && to - at > 3 && url[at] == ':' && url[at + 1] == '/' && url[at + 2] == '/'
        ? at + 3
        : -1;
  }

  private static Resolved levels(Call call, boolean withHost) {
    TextArguments.strings(call, 1);
    return new Resolved(
        new ArrayType(PlainType.STRING),
        (args, rows) ->
            TextLoops.arrays(
                args[0],
                (url, from, to, out) -> {
                  int host = afterScheme(url, from, to);
                  int at = host < 0 ? from : skip(url, host, to, false);
                  int start = withHost ? from : at;
                  if (withHost && from < to) {
                    at = host < 0 ? to : Math.min(to, at + 1);
                    out.add(url, from, at);
                  }
                  for (at = skip(url, at, to, true);
                      at < to && (withHost || host >= 0);
                      at = skip(url, at, to, true)) {
                    at = Math.min(to, skip(url, at, to, false) + 1);
                    out.add(url, start, at);
                  }
                }));
  }

  private static long netloc(byte[] url, int from, int to) {
    int slash = ByteScans.indexOf(url, from, to, '/');
    boolean scheme =
        ByteScans.has(url, slash + 1, to, '/') && (slash == from || url[slash - 1] == ':');
    int start = scheme ? slash + 2 : from;
    int user = ByteScans.indexOf(url, start, to, '@');
    return Slices.of(start, skip(url, user < to ? user : start, to, false));
  }
}
