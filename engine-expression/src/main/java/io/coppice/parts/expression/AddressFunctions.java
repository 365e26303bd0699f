package io.coppice.parts.expression;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.FixedStringType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Function.Call;
import io.coppice.parts.expression.Function.Resolved;
import java.util.Arrays;
import java.util.List;

/** IP addresses as numbers, as text and in networks. Stateless. */
final class AddressFunctions {
  private static final DataType BYTES = new FixedStringType(16);

  private static final DataType TEXT_OR_NULL = Types.nullable(PlainType.STRING);

  private AddressFunctions() {}

  static void register(FunctionRegistry registry) {
    registry.add("IPv4NumToString", call -> dotted(call, false));
    registry.add("IPv4NumToStringClassC", call -> dotted(call, true));
    registry.add("IPv6NumToString", AddressFunctions::ipv6Text);
    for (String otherwise : List.of("", "OrDefault", "OrNull")) {
      String cast = otherwise.equals("OrDefault") ? "OrZero" : otherwise;
      registry.addWithNulls(
          "IPv4StringToNum" + otherwise,
          call -> Formulas.of(requireText(call), 1, "toUInt32(toIPv4" + cast + "(a))"));
      registry.addWithNulls(
          "IPv6StringToNum" + otherwise,
          call -> {
            Resolved address = Formulas.of(requireText(call), 1, "toIPv6" + cast + "(a)");
            if (Types.isNothing(address.type())) {
              return address;
            }
            return new Resolved(
                address.type().nullable() ? Types.nullable(BYTES) : BYTES, address.kernel());
          });
    }
    registry.add(
        "IPv4ToIPv6",
        call -> {
          requireIpv4(call, 1);
          return RowWise.strings(
              call.type(0) == PlainType.IPV4 ? PlainType.IPV6 : BYTES,
              (args, i) -> IpText.mapped(RowWise.number(args[0], i)));
        });
    test(registry, "isIPv4String", (args, i) -> IpText.readIpv4(RowWise.text(args[0], i)) >= 0);
    test(
        registry,
        "isIPv6String",
        (args, i) -> {
          String text = RowWise.text(args[0], i);
          return text.contains(":") && IpText.readIpv6(text) != null;
        });
    registry.addWithNulls("isIPAddressInRange", AddressFunctions::inRange);
    registry.add("IPv4CIDRToRange", AddressFunctions::ipv4Range);
    registry.add("IPv6CIDRToRange", AddressFunctions::ipv6Range);
  }

  private static void test(FunctionRegistry registry, String name, RowWise.Row<Boolean> holds) {
    registry.add(
        name,
        call -> {
          RowWise.requireStrings(call, 1);
          return RowWise.longs(PlainType.UINT8, (args, i) -> holds.of(args, i) ? 1 : 0);
        });
  }

  private static Call requireText(Call call) {
    Families.count(call, 1, 1);
    if (!Types.string(Types.notNull(call.type(0))) && !Types.isNothing(call.type(0))) {
      throw Families.illegal(call, 0);
    }
    return call;
  }

  private static void requireIpv4(Call call, int count) {
    Families.count(call, count, count);
    DataType type = call.type(0);
    if (type != PlainType.IPV4 && !(Types.integer(type) && Types.width(type) <= 4)) {
      throw Families.illegal(call, 0);
    }
  }

  private static void requireIpv6(Call call, int count) {
    Families.count(call, count, count);
    if (call.type(0) != PlainType.IPV6 && !call.type(0).equals(BYTES)) {
      throw Families.illegal(call, 0);
    }
  }

  private static Resolved dotted(Call call, boolean classC) {
    requireIpv4(call, 1);
    return RowWise.texts(
        (args, i) -> {
          long value = RowWise.number(args[0], i);
          String network =
              (value >> 24 & 255) + "." + (value >> 16 & 255) + "." + (value >> 8 & 255);
          return network + "." + (classC ? "xxx" : Long.toString(value & 255));
        });
  }

  private static Resolved ipv6Text(Call call) {
    requireIpv6(call, 1);
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> Conversions.toText(args[0], PlainType.IPV6, call.defaultZone()));
  }

  /** A NULL is in no network, and an address of a type of its own counts as its text. */
  private static Resolved inRange(Call call) {
    Families.count(call, 2, 2);
    DataType type = Types.notNull(call.type(0));
    if (type != PlainType.STRING && type != PlainType.IPV4 && type != PlainType.IPV6) {
      throw Families.illegal(call, 0);
    }
    if (call.type(1) != PlainType.STRING) {
      throw Families.illegal(call, 1);
    }
    Resolved ofTexts =
        RowWise.longs(
            PlainType.UINT8,
            (args, i) ->
                !args[0].isNull(i) && inRange(RowWise.text(args[0], i), RowWise.text(args[1], i))
                    ? 1
                    : 0);
    return ofTexts.withKernel(
        (args, rows) -> {
          Values texts = Conversions.convert(args[0], call.type(0), TEXT_OR_NULL, call, rows);
          return ofTexts.kernel().run(new Values[] {texts, args[1]}, rows);
        });
  }

  private static boolean inRange(String address, String network) {
    int slash = network.indexOf('/');
    String prefix = network.substring(slash + 1);
    String base = network.substring(0, Math.max(0, slash));
    boolean six = base.contains(":");
    if (!prefix.matches("\\d{1,3}") || Integer.parseInt(prefix) > (six ? 128 : 32)) {
      throw EngineException.of(
          ErrorCode.CANNOT_PARSE_TEXT, "'%s' is not a network such as 10.0.0.0/8", network);
    }
    int bits = Integer.parseInt(prefix) + (six ? 0 : 96);
    return Arrays.equals(bound(parsed(address), bits, false), bound(parsed(base), bits, false))
        && address.contains(":") == six;
  }

  private static byte[] parsed(String text) {
    byte[] address = IpText.readIpv6(text);
    if (address == null) {
      throw EngineException.of(ErrorCode.CANNOT_PARSE_TEXT, "'%s' is not an IP address", text);
    }
    return address;
  }

  /** The first or the last address of a network. */
  private static byte[] bound(byte[] address, long bits, boolean last) {
    byte[] out = new byte[address.length];
    for (int i = 0; i < out.length; i++) {
      int host = 0xFF >> Math.max(0, Math.min(8, bits - 8L * i));
      out[i] = (byte) (last ? address[i] | host : address[i] & ~host);
    }
    return out;
  }

  private static Resolved ipv4Range(Call call) {
    requireIpv4(call, 2);
    return range(
        call,
        "IPv4",
        last ->
            RowWise.longs(
                PlainType.IPV4,
                (args, i) -> {
                  long host = 0xFFFFFFFFL >> Math.min(32, RowWise.number(args[1], i));
                  long address = RowWise.number(args[0], i) & 0xFFFFFFFFL;
                  return last ? address | host : address & ~host;
                }));
  }

  private static Resolved ipv6Range(Call call) {
    requireIpv6(call, 2);
    return range(
        call,
        "IPv6",
        last ->
            RowWise.strings(
                PlainType.IPV6,
                (args, i) ->
                    bound(((Values.Strings) args[0]).get(i), RowWise.number(args[1], i), last)));
  }

  private interface Bound {
    Resolved of(boolean last);
  }

  private static Resolved range(Call call, String type, Bound bound) {
    if (call.type(1) != PlainType.UINT8) {
      throw Families.illegal(call, 1);
    }
    List<Resolved> bounds = List.of(bound.of(false), bound.of(true));
    return new Resolved(
        Parser.type("Tuple(" + type + ", " + type + ")"),
        (args, rows) ->
            new Values.Tuples(
                Families.rows(args, rows),
                bounds.stream().map(one -> one.kernel().run(args, rows)).toList(),
                Families.allConstant(args),
                null));
  }
}
