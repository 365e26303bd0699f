package io.coppice.expression.function.text;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.TextArguments;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.expression.Values.StringsBuilder;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Reads pairs such as {@code a:1, b:"x y"} out of noisy text. Immutable. */
public final class KeyValuePairs {
  private static final Values.Strings[] DEFAULTS =
      Stream.of(":", " ,;", "\"")
          .map(text -> Values.Strings.constant(ByteScans.ascii(text)))
          .toArray(Values.Strings[]::new);

  private final char assignment;
  private final char quote;
  private final boolean[] betweenPairs = new boolean[256];

  private KeyValuePairs(Call call) {
    byte[][] given = new byte[DEFAULTS.length][];
    Arrays.setAll(
        given, i -> i + 1 < call.count() ? call.constantBytes(i + 1) : DEFAULTS[i].get(0));
    for (byte b : given[1]) {
      betweenPairs[b & 0xFF] = true;
    }
    if (given[0].length != 1
        || given[2].length != 1
        || given[0][0] == given[2][0]
        || betweenPairs[given[0][0] & 0xFF]
        || betweenPairs[given[2][0] & 0xFF]) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "function %s: the delimiter between key and value and the quote must be one byte"
              + " each, and all delimiters must differ",
          call.name());
    }
    assignment = (char) (given[0][0] & 0xFF);
    quote = (char) (given[2][0] & 0xFF);
  }

  public static void register(Family family) {
    family.add(
        "extractKeyValuePairs(url, const '=', const '?&#')",
        "The pairs in a text. Optional arguments are the delimiters of keys (`:`) and of pairs (space, `,` and `;`), and the quote.",
        "extractKeyValuePairs('a:1, b:\"x y\"') => {'a':'1','b':'x y'}",
        call -> {
          call.requireCount(1, 4);
          TextArguments.string(call, 0);
          KeyValuePairs reader = new KeyValuePairs(call);
          return new Resolved(
              new MapType(PlainType.STRING, PlainType.STRING),
              (args, rows) -> {
                Values.Lists both = TextLoops.arrays(args[0], reader::read);
                int count = both.elements.size() / 2;
                List<Values> columns =
                    IntStream.range(0, 2)
                        .mapToObj(
                            k ->
                                both.elements.pick(
                                    IntStream.range(0, count).map(i -> 2 * i + k).toArray(), count))
                        .toList();
                return new Values.Lists(
                    Arrays.stream(both.offsets).map(offset -> offset / 2).toArray(),
                    new Values.Tuples(count, columns, false, null),
                    both.constant(),
                    null);
              });
        });
  }

  private boolean between(byte b) {
    return betweenPairs[b & 0xFF];
  }

  /** Adds each key and its value. A quote that is not closed ends the text. */
  private void read(byte[] text, int from, int to, StringsBuilder out) {
    for (int at = from; at < to; at++) {
      if (between(text[at]) || text[at] == (byte) assignment) {
        continue;
      }
      int key = at;
      while (at < to
          && !between(text[at])
          && text[at] != (byte) assignment
          && text[at] != (byte) quote) {
        at++;
      }
      int keyEnd = at;
      if (at < to && text[at] == (byte) quote) {
        key = at + 1;
        keyEnd = ByteScans.indexOf(text, key, to, quote);
        at = keyEnd + 1;
      }
      if (at >= to || text[at] != (byte) assignment || key == keyEnd) {
        at -= at < to && at > keyEnd ? 1 : 0;
        continue;
      }
      int value = ++at;
      while (at < to && !between(text[at]) && text[at] != (byte) quote) {
        at++;
      }
      if (at < to && text[at] == (byte) quote) {
        value = at + 1;
        at = ByteScans.indexOf(text, value, to, quote);
        if (at == to) {
          return;
        }
      }
      out.add(text, key, keyEnd);
      out.add(text, value, at);
      while (at < to && !between(text[at])) {
        at++;
      }
    }
  }
}
