package io.coppice.expression.function.web;

import static io.coppice.parts.function.FunctionDeclaration.Trait.EAGER;
import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.PASSES_NULLS;

import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.function.TextArguments;
import io.coppice.expression.parse.IpText;
import io.coppice.expression.parse.NumberText;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.RawBytes;
import io.coppice.expression.vector.StringMemo;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.FixedStringType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.value.ScalarText;
import java.util.Arrays;
import java.util.List;

/** IP addresses as numbers, as text and in networks. Stateless. */
public final class AddressFunctions {
  private static final DataType BYTES = new FixedStringType(16);

  private AddressFunctions() {}

  public static void register(Family family) {
    family.add(
        "cutIPv6(IPv6, const 2, const 1)",
        "The text of an address without so many last bytes; the second number is for a mapped IPv4 address.",
        "cutIPv6(toIPv6('2001:db8::aa:bb'), 2, 0) => '2001:db8::aa:0'",
        AddressFunctions::cut);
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
        TextArguments.toNumber(
            PlainType.UINT8, (text, from, to) -> IpText.readIpv4(text, from, to) >= 0 ? 1 : 0));
    family.add(
        "isIPv6String(Text(IPv6))",
        "Whether a string is an IPv6 address.",
        "isIPv6String('::1') => 1",
        AddressFunctions::isIpv6);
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
    return new Resolved(
        call.type(0) == PlainType.IPV4 ? PlainType.IPV6 : BYTES,
        (args, rows) -> Conversions.mappedToIpv6(args[0]));
  }

  private static Resolved isIpv6(Call call) {
    TextArguments.strings(call, 1);
    return new Resolved(
        PlainType.UINT8,
        (args, rows) -> {
          IpText address = new IpText();
          return TextLoops.numbers(
              args[0],
              PlainType.UINT8,
              (text, from, to) -> hasColon(text, from, to) && address.read(text, from, to) ? 1 : 0);
        });
  }

  private static boolean hasColon(byte[] text, int from, int to) {
    return ByteScans.indexOf(text, from, to, ':') < to;
  }

  private static Call requireText(Call call) {
    call.requireCount(1, 1);
    if (!call.type(0).withoutNullable().isStringOrFixedString() && !Types.isNothing(call.type(0))) {
      throw call.illegalType(0);
    }
    return call;
  }

  private static void requireIpv4(Call call, int count) {
    call.requireCount(count, count);
    DataType type = call.type(0);
    if (type != PlainType.IPV4 && !(type.isIntegerOrBool() && type.widthBytes() <= 4)) {
      throw call.illegalType(0);
    }
  }

  private static void requireIpv6(Call call, int count) {
    call.requireCount(count, count);
    if (call.type(0) != PlainType.IPV6 && !call.type(0).equals(BYTES)) {
      throw call.illegalType(0);
    }
  }

  private static Resolved dotted(Call call, boolean classC) {
    requireIpv4(call, 1);
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          long[] addresses = ((Values.Longs) args[0]).values();
          return TextLoops.rows(
              args,
              rows,
              (row, out) -> {
                ScalarText.ipv4((int) addresses[row] & (classC ? ~0xFF : -1), out);
                if (classC) {
                  out.truncate(out.size() - 1);
                  out.putWord('x' * ByteScans.ONES, 3);
                }
              });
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
    call.requireCount(2, 2);
    DataType type = call.type(0).withoutNullable();
    if (type != PlainType.STRING && type != PlainType.IPV4 && type != PlainType.IPV6) {
      throw call.illegalType(0);
    }
    if (call.type(1) != PlainType.STRING) {
      throw call.illegalType(1);
    }
    return new Resolved(
        PlainType.UINT8,
        (args, rows) -> {
          Values.Strings texts =
              type == PlainType.STRING
                  ? (Values.Strings) args[0]
                  : Conversions.toText(args[0], type, call.defaultZone());
          StringMemo<Network> networks = new StringMemo<>(Network::parse);
          IpText address = new IpText();
          return Loops.rows(
              Kernel.rows(args, rows),
              Kernel.allConstant(args),
              PlainType.UINT8,
              row ->
                  !texts.isNull(row) && networks.get(args[1], row).has(texts, row, address)
                      ? 1
                      : 0);
        });
  }

  /** A network, with IPv4 addresses mapped. */
  private record Network(long high, long low, int bits, boolean six) {
    static Network parse(byte[] text) {
      int slash = ByteScans.indexOf(text, 0, text.length, '/');
      int digits = text.length - slash - 1;
      boolean six = hasColon(text, 0, slash);
      if (digits < 1
          || digits > 3
          || ByteScans.endOfDigits(text, slash + 1, text.length) < text.length
          || NumberText.digits(text, slash + 1, text.length) > (six ? 128 : 32)) {
        throw EngineException.of(
            ErrorCode.CANNOT_PARSE_TEXT,
            "'%s' is not a network such as 10.0.0.0/8",
            ByteText.of(text));
      }
      IpText base = new IpText();
      read(text, 0, slash, base);
      int bits = (int) NumberText.digits(text, slash + 1, text.length);
      return new Network(base.high, base.low, six ? bits : bits + 96, six);
    }

    boolean has(Values.Strings texts, int row, IpText address) {
      long four = six ? -1 : IpText.readIpv4(texts.bytes, texts.from(row), texts.to(row));
      if (four >= 0) {
        return (four ^ low & 0xFFFFFFFFL) >>> 128 - bits == 0;
      }
      read(texts.bytes, texts.from(row), texts.to(row), address);
      long differences =
          (address.high ^ high) & ~hostBits(bits) | (address.low ^ low) & ~hostBits(bits - 64L);
      return hasColon(texts.bytes, texts.from(row), texts.to(row)) == six && differences == 0;
    }
  }

  private static void read(byte[] text, int from, int to, IpText address) {
    if (!address.read(text, from, to)) {
      throw EngineException.of(
          ErrorCode.CANNOT_PARSE_TEXT,
          "'%s' is not an IP address",
          ByteText.of(Arrays.copyOfRange(text, from, to)));
    }
  }

  /** The bits of a word that lie after a prefix. */
  private static long hostBits(long prefixBits) {
    return prefixBits >= Long.SIZE ? 0 : -1L >>> Math.max(0, prefixBits);
  }

  private static Resolved ipv4Range(Call call) {
    requireIpv4(call, 2);
    return range(
        call,
        PlainType.IPV4,
        (args, rows) ->
            Loops.longs(
                args[0],
                args[1],
                PlainType.IPV4,
                (address, bits) -> address & ~hostBits(bits + 32)),
        (args, rows) ->
            Loops.longs(
                args[0],
                args[1],
                PlainType.IPV4,
                (address, bits) -> address | hostBits(bits + 32)));
  }

  private static Resolved ipv6Range(Call call) {
    requireIpv6(call, 2);
    return range(
        call,
        PlainType.IPV6,
        (args, rows) -> bounds(args, rows, 0),
        (args, rows) -> bounds(args, rows, -1));
  }

  /** The addresses with the bits of {@code host} after their prefixes. */
  private static Values bounds(Values[] args, int rows, long host) {
    Values.Strings addresses = (Values.Strings) args[0];
    Values.Longs prefixes = (Values.Longs) args[1];
    int count = Kernel.rows(args, rows);
    byte[] out = RawBytes.allocate(count, 16);
    for (int i = 0; i < 2 * count; i++) {
      long mask = Long.reverseBytes(hostBits(prefixes.get(i >> 1) - 64L * (i & 1)));
      long word = ByteScans.word(addresses.bytes, addresses.from(i >> 1) + Long.BYTES * (i & 1));
      Memory.putLong(out, Long.BYTES * i, word & ~mask | host & mask);
    }
    return Values.Strings.ofWidth(out, 16, count, Kernel.allConstant(args));
  }

  private static Resolved range(Call call, DataType type, Kernel first, Kernel last) {
    if (call.type(1) != PlainType.UINT8) {
      throw call.illegalType(1);
    }
    return new Resolved(
        Types.tupleOf(List.of(type, type)),
        (args, rows) ->
            new Values.Tuples(
                Kernel.rows(args, rows),
                List.of(first.run(args, rows), last.run(args, rows)),
                Kernel.allConstant(args),
                null));
  }

  private static Resolved cut(Call call) {
    call.requireCount(3, 3);
    if (call.type(0) != PlainType.IPV6 && !call.type(0).equals(new FixedStringType(16))) {
      throw call.illegalType(0);
    }
    long plain = call.constantLong(1);
    long mapped = call.constantLong(2);
    if (Math.min(plain, mapped) < 0 || Math.max(plain, mapped) > 16) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          "function cutIPv6: at most 16 bytes can be cut from an address");
    }
    return new Resolved(
        PlainType.STRING,
        (args, rows) ->
            TextLoops.strings(
                args[0],
                (bytes, from, to, out) -> {
                  long high = ByteScans.word(bytes, from);
                  long low = ByteScans.word(bytes, from + 8);
                  int kept = 16 - (int) (high == 0 && (int) low == 0xFFFF0000 ? mapped : plain);
                  ScalarText.ipv6(
                      Long.reverseBytes(high & ByteScans.mask(kept)),
                      Long.reverseBytes(low & ByteScans.mask(Math.max(0, kept - 8))),
                      out);
                }));
  }
}
