package io.coppice.parts.expression;

import static io.coppice.parts.function.FunctionDeclaration.Trait.EAGER;
import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.PASSES_NULLS;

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
import java.util.function.Predicate;

/** IP addresses as numbers, as text and in networks. Stateless. */
final class AddressFunctions {
  private static final DataType BYTES = new FixedStringType(16);

  private static final DataType TEXT_OR_NULL = Types.nullable(PlainType.STRING);

  private AddressFunctions() {}

  static void register(Family family) {
    family.add(
        "IPv4NumToString(IPv4) | (UInt32)",
        "An IPv4 address as text.",
        "IPv4NumToString(16909060) => '1.2.3.4'",
        call -> dotted(call, false));
    family.add(
        "IPv4NumToStringClassC(UInt32)",
        "An IPv4 address as text, with `xxx` for its last byte.",
        "IPv4NumToStringClassC(16909060) => '1.2.3.xxx'",
        call -> dotted(call, true));
    family.add(
        "IPv6NumToString(IPv6)",
        "An IPv6 address or its 16 bytes as text.",
        "IPv6NumToString(toIPv6('::1')) => '::1'",
        AddressFunctions::ipv6Text);
    for (String otherwise : List.of("", "OrDefault", "OrNull")) {
      boolean zero = otherwise.equals("OrDefault");
      String cast = zero ? "OrZero" : otherwise;
      String invalid =
          " Invalid text "
              + (otherwise.isEmpty() ? "is an error." : zero ? "gives zero." : "gives NULL.");
      Family reading = zero ? family.with(PASSES_NULLS, EAGER) : family.with(PASSES_NULLS);
      reading.add(
          "IPv4StringToNum" + otherwise + "(Text(IPv4))",
          "Reads an IPv4 address as a UInt32." + invalid,
          "IPv4StringToNum" + otherwise + "('0.0.1.2') => 258",
          call -> Formulas.of(requireText(call), 1, "toUInt32(toIPv4" + cast + "(a))"));
      reading.add(
          "IPv6StringToNum" + otherwise + "(Text(IPv6))",
          "Reads an IPv6 address as 16 bytes." + invalid,
          "right(hex(IPv6StringToNum" + otherwise + "('::1')), 4) => '0001'",
          call -> ipv6Bytes(call, cast));
    }
    family.add(
        "IPv4ToIPv6(IPv4)",
        "The IPv6 address that an IPv4 address is mapped to.",
        "IPv4ToIPv6(toIPv4('1.2.3.4')) => '::ffff:1.2.3.4'",
        AddressFunctions::mapped);
    family.add(
        "isIPv4String(Text(IPv4))",
        "Whether a string is an IPv4 address.",
        "isIPv4String('1.2.3') => 0",
        test(text -> IpText.readIpv4(text) >= 0));
    family.add(
        "isIPv6String(Text(IPv6))",
        "Whether a string is an IPv6 address.",
        "isIPv6String('::1') => 1",
        test(text -> text.contains(":") && IpText.readIpv6(text) != null));
    family.add(
        "isIPAddressInRange(Text(IPv4), '96.0.0.0/4')",
        "Whether an address is in a network. NULL is in none.",
        "isIPAddressInRange('10.1.2.3', '10.0.0.0/8') => 1",
        AddressFunctions::inRange,
        HANDLES_NULLS);
    family.add(
        "IPv4CIDRToRange(IPv4, 16)",
        "The first and the last address of a network.",
        "IPv4CIDRToRange(toIPv4('10.1.2.3'), 8) => ('10.0.0.0','10.255.255.255')",
        AddressFunctions::ipv4Range);
    family.add(
        "IPv6CIDRToRange(IPv6, 64)",
        "The first and the last address of a network.",
        "IPv6CIDRToRange(toIPv6('::1'), 120) => ('::','::ff')",
        AddressFunctions::ipv6Range);
  }

  private static Resolved ipv6Bytes(Call call, String cast) {
    Resolved address = Formulas.of(requireText(call), 1, "toIPv6" + cast + "(a)");
    if (Types.isNothing(address.type())) {
      return address;
    }
    return new Resolved(
        address.type().nullable() ? Types.nullable(BYTES) : BYTES, address.kernel());
  }

  private static Resolved mapped(Call call) {
    requireIpv4(call, 1);
    return RowWise.strings(
        call.type(0) == PlainType.IPV4 ? PlainType.IPV6 : BYTES,
        (args, i) -> IpText.mapped(RowWise.number(args[0], i)));
  }

  private static Function test(Predicate<String> holds) {
    return call -> {
      RowWise.requireStrings(call, 1);
      return RowWise.longs(
          PlainType.UINT8, (args, i) -> holds.test(RowWise.text(args[0], i)) ? 1 : 0);
    };
  }

  private static Call requireText(Call call) {
    Families.count(call, 1, 1);
    if (!call.type(0).withoutNullable().isStringOrFixedString() && !Types.isNothing(call.type(0))) {
      throw Families.illegal(call, 0);
    }
    return call;
  }

  private static void requireIpv4(Call call, int count) {
    Families.count(call, count, count);
    DataType type = call.type(0);
    if (type != PlainType.IPV4 && !(type.isIntegerOrBool() && type.widthBytes() <= 4)) {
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
    DataType type = call.type(0).withoutNullable();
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
