package io.coppice.parts.expression;

import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Function.Call;
import io.coppice.parts.expression.Function.Resolved;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BinaryOperator;
import java.util.function.UnaryOperator;

/**
 * Parts of URLs. As in ClickHouse, they are found by their delimiters, and no text is an error.
 * Stateless.
 */
final class UrlFunctions {
  private static final String NOT_IN_HOST = " \t<>%{}|\\^~[];=&";

  private UrlFunctions() {}

  static void register(Family family) {
    family.add(
        "protocol(url)",
        "The scheme.",
        "protocol('https://a.org/') => 'https'",
        part(UrlFunctions::protocol));
    family.add(
        "domain(url)",
        "The host.",
        "domain('https://www.a.org/b') => 'www.a.org'",
        part(UrlFunctions::host));
    family.add(
        "domainWithoutWWW(url)",
        "The host without a leading `www.`.",
        "domainWithoutWWW('https://www.a.org/b') => 'a.org'",
        part(url -> withoutWww(host(url))));
    family.add(
        "topLevelDomain(url)",
        "The last label of the host.",
        "topLevelDomain('https://a.org/b') => 'org'",
        part(UrlFunctions::topLevelDomain));
    family.add(
        "port(url) | (url, const toUInt16(80))",
        "The port, or else a default or 0.",
        "port('https://a.org:8443/') => 8443",
        UrlFunctions::port);
    family.add(
        "path(url)",
        "The path.",
        "path('https://a.org/b?c=1') => '/b'",
        part(url -> before(pathFull(url), "?#")));
    family.add(
        "pathFull(url)",
        "The path with the query and fragment.",
        "pathFull('https://a.org/b?c=1') => '/b?c=1'",
        part(UrlFunctions::pathFull));
    family.add(
        "queryString(url)",
        "The query.",
        "queryString('/b?c=1#d') => 'c=1'",
        part(url -> before(behind(url, '?'), "#")));
    family.add(
        "fragment(url)",
        "The fragment.",
        "fragment('/b?c=1#d') => 'd'",
        part(url -> behind(url, '#')));
    family.add(
        "queryStringAndFragment(url)",
        "The query with the fragment.",
        "queryStringAndFragment('/b?c=1#d') => 'c=1#d'",
        part(UrlFunctions::queryAndFragment));
    family.add(
        "cutQueryString(url)",
        "Removes the query.",
        "cutQueryString('/b?c=1#d') => '/b#d'",
        part(UrlFunctions::cutQuery));
    family.add(
        "cutFragment(url)",
        "Removes the fragment.",
        "cutFragment('/b?c=1#d') => '/b?c=1'",
        part(url -> before(url, "#")));
    family.add(
        "cutQueryStringAndFragment(url)",
        "Removes the query and the fragment.",
        "cutQueryStringAndFragment('/b?c=1#d') => '/b'",
        part(UrlFunctions::cutQueryAndFragment));
    family.add(
        "cutWWW(url)",
        "Removes a leading `www.` from the host.",
        "cutWWW('https://www.a.org/') => 'https://a.org/'",
        part(UrlFunctions::cutWww));
    family.add(
        "decodeURLComponent(url)",
        "Decodes percent-encoding.",
        "decodeURLComponent('a%20b+c') => 'a b+c'",
        part(url -> decode(url, false)));
    family.add(
        "decodeURLFormComponent(url)",
        "Decodes percent-encoding, and `+` as a space.",
        "decodeURLFormComponent('a%20b+c') => 'a b c'",
        part(url -> decode(url, true)));
    family.add(
        "encodeURLComponent(String)",
        "Percent-encodes a string.",
        "encodeURLComponent('a b') => 'a%20b'",
        part(url -> encode(url, false)));
    family.add(
        "encodeURLFormComponent(String)",
        "Percent-encodes a string, with `+` for a space.",
        "encodeURLFormComponent('a b') => 'a+b'",
        part(url -> encode(url, true)));
    family.add(
        "extractURLParameter(url, 'id')",
        "The value of the first parameter of a name.",
        "extractURLParameter('/?a=1&b=2', 'b') => '2'",
        ofParameter(UrlFunctions::parameter));
    family.add(
        "cutURLParameter(url, 'id')",
        "Removes the first parameter of a name.",
        "cutURLParameter('/?a=1&b=2', 'b') => '/?a=1'",
        ofParameter(UrlFunctions::cutParameter));
    family.add(
        "extractURLParameters(url)",
        "All parameters, as `name=value`.",
        "extractURLParameters('/?a=1&b=2') => ['a=1','b=2']",
        allParameters(false));
    family.add(
        "extractURLParameterNames(url)",
        "The names of all parameters.",
        "extractURLParameterNames('/?a=1&b=2') => ['a','b']",
        allParameters(true));
  }

  private static Function allParameters(boolean names) {
    return call -> {
      RowWise.requireStrings(call, 1);
      return RowWise.textArrays((args, i) -> parameters(RowWise.text(args[0], i), names));
    };
  }

  private static Function part(UnaryOperator<String> of) {
    return call -> {
      RowWise.requireStrings(call, 1);
      Families.searched(call, 0);
      return RowWise.texts((args, i) -> of.apply(RowWise.text(args[0], i)));
    };
  }

  private static Function ofParameter(BinaryOperator<String> of) {
    return call -> {
      RowWise.requireStrings(call, 2);
      return RowWise.texts(
          (args, i) -> of.apply(RowWise.text(args[0], i), RowWise.text(args[1], i)));
    };
  }

  /** The first of some characters from a position on, or the end. */
  private static int find(String text, int from, String any) {
    int at = from;
    while (at < text.length() && any.indexOf(text.charAt(at)) < 0) {
      at++;
    }
    return at;
  }

  private static String before(String text, String any) {
    return text.substring(0, find(text, 0, any));
  }

  private static String behind(String text, char delimiter) {
    int at = text.indexOf(delimiter);
    return at < 0 ? "" : text.substring(at + 1);
  }

  private static boolean letter(char c) {
    return (c | ' ') >= 'a' && (c | ' ') <= 'z';
  }

  private static boolean digit(char c) {
    return c >= '0' && c <= '9';
  }

  private static String protocol(String url) {
    int at = 0;
    while (at < url.length()
        && (letter(url.charAt(at))
            || (at > 0 && (digit(url.charAt(at)) || "+-.".indexOf(url.charAt(at)) >= 0)))) {
      at++;
    }
    return at > 0 && url.length() >= at + 4 && url.charAt(at) == ':' ? url.substring(0, at) : "";
  }

  /** Where the host begins: behind the scheme and the user. */
  private static int hostStart(String url) {
    int scheme = protocol(url).length();
    int start =
        url.startsWith("//") ? 2 : scheme > 0 && url.startsWith("://", scheme) ? scheme + 3 : 0;
    return Math.max(start, url.lastIndexOf('@', find(url, start, ":/?#") - 1) + 1);
  }

  /** The host, if it has a dot with something behind it. */
  private static String host(String url) {
    int start = hostStart(url);
    String host = url.substring(start, find(url, start, ":/?#"));
    int dot = host.lastIndexOf('.');
    boolean valid = dot >= 0 && dot < host.length() - 1;
    return valid && find(host, 0, NOT_IN_HOST) == host.length() ? host : "";
  }

  private static String withoutWww(String host) {
    return host.startsWith("www.") ? host.substring(4) : host;
  }

  private static String topLevelDomain(String url) {
    String host = host(url);
    String last = host.substring(host.lastIndexOf('.') + 1);
    return last.isEmpty() || digit(last.charAt(0)) ? "" : last;
  }

  private static Resolved port(Call call) {
    Families.count(call, 1, 2);
    RowWise.requireStrings(call.withArguments(call.arguments().subList(0, 1)), 1);
    long otherwise = call.count() == 2 ? Families.constantLong(call, 1) & 0xFFFF : 0;
    return RowWise.longs(PlainType.UINT16, (args, i) -> port(RowWise.text(args[0], i), otherwise));
  }

  private static long port(String url, long otherwise) {
    int colon = hostStart(url) + host(url).length();
    if (host(url).isEmpty() || !url.startsWith(":", colon)) {
      return otherwise;
    }
    String digits = url.substring(colon + 1, find(url, colon, "/"));
    boolean valid =
        digits.length() <= 9
            && digits.chars().allMatch(c -> digit((char) c))
            && Integer.parseInt("0" + digits) <= 0xFFFF;
    return valid ? Integer.parseInt("0" + digits) : otherwise;
  }

  private static String pathFull(String url) {
    int slash = url.indexOf('/');
    if (slash >= 0 && url.startsWith("//", slash)) {
      slash = url.indexOf('/', slash + 2);
    }
    return slash < 0 ? "" : url.substring(slash);
  }

  private static String queryAndFragment(String url) {
    int hash = url.indexOf('#');
    return url.indexOf('?') >= 0 ? behind(url, '?') : hash < 0 ? "" : url.substring(hash);
  }

  private static String cutQuery(String url) {
    int start = find(url, 0, "?");
    return url.substring(0, start) + url.substring(find(url, start, "#"));
  }

  private static String cutQueryAndFragment(String url) {
    return before(url, url.indexOf('?') >= 0 ? "?" : "#");
  }

  private static String cutWww(String url) {
    int slashes = url.indexOf('/');
    if (slashes < 0 || !url.startsWith("//", slashes)) {
      return url;
    }
    int start = slashes + 2;
    start = Math.max(start, url.lastIndexOf('@', find(url, start, "/")) + 1);
    return url.startsWith("www.", start) ? url.substring(0, start) + url.substring(start + 4) : url;
  }

  /** Where {@code name=} stands as a parameter; -1 if it does not. */
  private static int parameterStart(String url, String name) {
    int at = find(url, 0, "?#");
    while (at < url.length()) {
      if (url.startsWith(name + "=", at + 1)) {
        return at + 1;
      }
      at = find(url, at + 1, "?#&");
    }
    return -1;
  }

  private static String parameter(String url, String name) {
    int start = parameterStart(url, name);
    return start < 0 ? "" : before(url.substring(start + name.length() + 1), "&#");
  }

  private static String cutParameter(String url, String name) {
    int start = parameterStart(url, name);
    if (start < 0) {
      return url;
    }
    int end = find(url, start + name.length() + 1, "&#");
    if (url.startsWith("&", end)) {
      end++;
    } else if (url.charAt(start - 1) == '&') {
      start--;
    }
    return url.substring(0, start) + url.substring(end);
  }

  private static List<String> parameters(String url, boolean names) {
    List<String> found = new ArrayList<>();
    int start = find(url, 0, "?#") + 1;
    while (start < url.length()) {
      int nameEnd = find(url, start, "=&#?");
      int end = url.startsWith("=", nameEnd) ? find(url, nameEnd, "&#") : nameEnd;
      if (nameEnd < url.length() && url.charAt(nameEnd) != '?') {
        found.add(url.substring(start, names ? nameEnd : end));
      }
      start = end + 1;
    }
    return found;
  }

  private static String decode(String text, boolean form) {
    StringBuilder out = new StringBuilder(text.length());
    int at = 0;
    while (at < text.length()) {
      char c = text.charAt(at);
      boolean escape = c == '%' && at + 2 < text.length();
      int high = escape ? Character.digit(text.charAt(at + 1), 16) : -1;
      int low = escape ? Character.digit(text.charAt(at + 2), 16) : -1;
      if (high >= 0 && low >= 0) {
        out.append((char) (high << 4 | low));
        at += 3;
      } else {
        out.append(form && c == '+' ? ' ' : c);
        at++;
      }
    }
    return out.toString();
  }

  private static String encode(String text, boolean form) {
    StringBuilder out = new StringBuilder(text.length());
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (letter(c) || digit(c) || "-_.~".indexOf(c) >= 0) {
        out.append(c);
      } else if (form && c == ' ') {
        out.append('+');
      } else {
        out.append('%').append("0123456789ABCDEF".charAt(c >> 4));
        out.append("0123456789ABCDEF".charAt(c & 15));
      }
    }
    return out.toString();
  }
}
