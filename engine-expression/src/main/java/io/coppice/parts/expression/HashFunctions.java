package io.coppice.parts.expression;

import static io.coppice.parts.function.FunctionDeclaration.Trait.EAGER;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.CityHash;
import io.coppice.base.hash.FarmHash;
import io.coppice.base.hash.HalfMd5;
import io.coppice.base.hash.IntHash;
import io.coppice.base.hash.JavaHash;
import io.coppice.base.hash.MetroHash;
import io.coppice.base.hash.MurmurHash;
import io.coppice.base.hash.SipHash;
import io.coppice.base.hash.XxHash;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.FixedStringType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Function.Call;
import io.coppice.parts.expression.Function.Resolved;
import java.math.BigInteger;
import java.util.List;

/** Hashes of any values; of several arguments, and of tuples, the hashes are combined. */
final class HashFunctions {
  private HashFunctions() {}

  /** A hash of bytes, and of two hashes. */
  private interface Hash64 {
    long of(byte[] bytes, int offset, int size);
  }

  private interface Combine {
    long of(long soFar, long next);
  }

  static void register(Family family) {
    family.add(
        "cityHash64(String) | (UInt64)",
        "CityHash 1.0.2 of any values.",
        "cityHash64('a') => 2603192927274642682",
        call -> resolve(call, PlainType.UINT64, CityHash::cityHash64, city(), true));
    family.add(
        "farmHash64(String) | (UInt64)",
        "FarmHash of any values.",
        "farmHash64('a') => 12917804110809363939",
        call -> resolve(call, PlainType.UINT64, FarmHash::farmHash64, city(), true));
    family.add(
        "metroHash64(String) | (UInt64)",
        "MetroHash of any values.",
        "metroHash64('a') => 6759146875928959315",
        call -> resolve(call, PlainType.UINT64, MetroHash::metroHash64, city(), true));
    family.add(
        "sipHash64(String) | (UInt64)",
        "SipHash-2-4 of any values.",
        "sipHash64('a') => 10863254463029944905",
        call -> resolve(call, PlainType.UINT64, SipHash::hash64, sip(), false));
    family.add(
        "halfMD5(String) | (UInt64)",
        "The first 8 bytes of MD5 as a big-endian number.",
        "halfMD5('a') => 919145239626757800",
        call -> resolve(call, PlainType.UINT64, HalfMd5::halfMd5, HalfMd5::combine, false));
    family.add(
        "xxHash64(String) | (UInt64)",
        "XXH64 of any values.",
        "xxHash64('a') => 15154266338359012955",
        call -> resolve(call, PlainType.UINT64, XxHash::xxHash64, XxHash::combine64, false));
    family.add(
        "xxh3(String) | (UInt64)",
        "XXH3 of any values, in 64 bits.",
        "xxh3('a') => 16629034431890738719",
        call -> resolve(call, PlainType.UINT64, XxHash::xxh3, XxHash::combine64, false));
    family.add(
        "xxHash32(String) | (UInt64)",
        "XXH32 of any values.",
        "xxHash32('a') => 1426945110",
        call ->
            resolve(
                call,
                PlainType.UINT32,
                (b, o, n) -> XxHash.xxHash32(b, o, n) & 0xffffffffL,
                (x, y) -> XxHash.combine32((int) x, (int) y) & 0xffffffffL,
                false));

    family.add(
        "murmurHash2_32(String) | (UInt64)",
        "MurmurHash2 in 32 bits.",
        "murmurHash2_32('a') => 2456313694",
        call ->
            resolve(
                call,
                PlainType.UINT32,
                (b, o, n) -> MurmurHash.murmurHash2x32(b, o, n) & 0xffffffffL,
                HashFunctions::combine32,
                false));
    family.add(
        "murmurHash2_64(String) | (UInt64)",
        "MurmurHash2 in 64 bits.",
        "murmurHash2_64('a') => 510903276987443985",
        call ->
            resolve(call, PlainType.UINT64, MurmurHash::murmurHash2x64, IntHash::combine64, false));
    family.add(
        "murmurHash3_32(String) | (UInt64)",
        "MurmurHash3 in 32 bits.",
        "murmurHash3_32('a') => 1009084850",
        call ->
            resolve(
                call,
                PlainType.UINT32,
                (b, o, n) -> MurmurHash.murmurHash3x32(b, o, n) & 0xffffffffL,
                HashFunctions::combine32,
                false));
    family.add(
        "murmurHash3_64(String) | (UInt64)",
        "MurmurHash3 in 64 bits.",
        "murmurHash3_64('a') => 7196874446409822675",
        call ->
            resolve(call, PlainType.UINT64, MurmurHash::murmurHash3x64, IntHash::combine64, false));
    family.add(
        "sipHash128(String)",
        "SipHash of one value, in 16 bytes.",
        "hex(sipHash128('a')) => '71315E763CCB60893893CDBB5CC3A21F'",
        HashFunctions::sipHash128);
    family.add(
        "intHash32(UInt64)",
        "A fast 32-bit hash of an integer.",
        "intHash32(1) => 1343103100",
        call -> intHash(call, PlainType.UINT32),
        EAGER);
    family.add(
        "intHash64(UInt64)",
        "A fast 64-bit hash of an integer.",
        "intHash64(1) => 10577349846663553072",
        call -> intHash(call, PlainType.UINT64),
        EAGER);
    family.add(
        "javaHash(String) | (Int64)",
        "Java's `hashCode` of a signed integer or of a string's bytes.",
        "javaHash('a') => 97",
        HashFunctions::javaHash);
  }

  private static long combine32(long x, long y) {
    return IntHash.combine32((int) x, (int) y) & 0xffffffffL;
  }

  private static Combine city() {
    return CityHash::hash128to64;
  }

  private static Combine sip() {
    return (soFar, next) -> {
      byte[] both = new byte[16];
      for (int i = 0; i < 8; i++) {
        both[i] = (byte) (soFar >>> (8 * i));
        both[8 + i] = (byte) (next >>> (8 * i));
      }
      return SipHash.hash64(both, 0, 16);
    };
  }

  private static Resolved resolve(
      Call call, PlainType result, Hash64 hash, Combine combine, boolean intHash) {
    Families.count(call, 1, Integer.MAX_VALUE);
    for (int i = 0; i < call.count(); i++) {
      if (unproven(call.type(i))) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "%s of %s is not supported: its value is not known to equal ClickHouse's",
            call.name(),
            call.type(i).text());
      }
    }
    return new Resolved(
        result,
        (args, rows) -> {
          int count = Families.rows(args, rows);
          long[] out = new long[count];
          Accumulator accumulator = new Accumulator(hash, combine, intHash, result);
          Adder[] adders =
              call.arguments().stream().map(a -> accumulator.adder(a.type())).toArray(Adder[]::new);
          for (int i = 0; i < count; i++) {
            accumulator.start();
            for (int k = 0; k < args.length; k++) {
              adders[k].add(args[k], args[k].at(i));
            }
            out[i] = accumulator.value;
          }
          Types.wrap(out, result);
          return new Values.Longs(out, Families.allConstant(args), null);
        });
  }

  /** Arrays, maps and tuples that hold a Nullable. */
  private static boolean unproven(DataType type) {
    return type.bare().contains(DataType::nullable);
  }

  /** Adds the hash of one value to an {@link Accumulator}. */
  private interface Adder {
    void add(Values values, int row);
  }

  /** Walks through tuples and arrays, hashing what they hold. */
  private static final class Accumulator {
    private final Hash64 hash;
    private final Combine combine;
    private final boolean intHash;
    private final boolean narrow;
    private boolean first;
    private long value;

    Accumulator(Hash64 hash, Combine combine, boolean intHash, PlainType result) {
      this.narrow = result == PlainType.UINT32;
      this.hash = hash;
      this.combine = combine;
      this.intHash = intHash;
    }

    void start() {
      first = true;
      value = 0;
    }

    Adder adder(DataType declared) {
      DataType type = declared.bare();
      return switch (type.kind()) {
        case UINT8,
            UINT16,
            UINT32,
            UINT64,
            INT8,
            INT16,
            INT32,
            INT64,
            FLOAT32,
            FLOAT64,
            BFLOAT16,
            BOOL,
            DATE,
            DATE32,
            DATE_TIME,
            ENUM,
            IPV4,
            INTERVAL ->
            intHash ? ofNumber(type) : ofMemory(type);
        case STRING, FIXED_STRING, UUID, IPV6, AGGREGATE ->
            (values, row) -> {
              Values.Strings strings = (Values.Strings) values;
              one(hash.of(strings.bytes, strings.from(row), strings.length(row)));
            };
        case TUPLE -> ofTuple(type.children().stream().map(this::adder).toList());
        case ARRAY, MAP -> ofList(adder(LeafTypes.element(type)));
        case NULLABLE, LOW_CARDINALITY, ALIAS -> throw new AssertionError(type);
        case UINT128,
            UINT256,
            INT128,
            INT256,
            TIME,
            NOTHING,
            DECIMAL,
            DATE_TIME64,
            TIME64,
            OPAQUE ->
            ofMemory(type);
      };
    }

    private Adder ofNumber(DataType type) {
      if (!type.isFloat()) {
        return (values, row) ->
            one(
                IntHash.intHash64(
                    unsignedBits(((Values.Longs) values).values()[values.at(row)], type)));
      }
      return (values, row) -> {
        byte[] bytes = memory(values, row, type);
        long bits = 0;
        for (int i = bytes.length - 1; i >= 0; i--) {
          bits = bits << 8 | (bytes[i] & 0xff);
        }
        one(IntHash.intHash64(bits));
      };
    }

    private Adder ofMemory(DataType type) {
      return (values, row) -> {
        byte[] bytes = memory(values, row, type);
        one(hash.of(bytes, 0, bytes.length));
      };
    }

    private Adder ofTuple(List<Adder> elements) {
      return (values, row) -> {
        Values.Tuples tuples = (Values.Tuples) values;
        for (int i = 0; i < elements.size(); i++) {
          elements.get(i).add(tuples.elements.get(i), tuples.at(row));
        }
      };
    }

    private Adder ofList(Adder element) {
      return (values, row) -> {
        Values.Lists lists = (Values.Lists) values;
        int from = lists.offsets[lists.at(row)];
        int to = lists.offsets[lists.at(row) + 1];
        one(narrow ? IntHash.intHash32(to - from) & 0xffffffffL : IntHash.intHash64(to - from));
        for (int i = from; i < to; i++) {
          // An element that is an array or a tuple is hashed by itself first.
          long before = value;
          start();
          element.add(lists.elements, i);
          value = combine.of(before, value);
        }
      };
    }

    private void one(long next) {
      value = first ? next : combine.of(value, next);
      first = false;
    }
  }

  private static long unsignedBits(long value, DataType type) {
    int width = type.widthBytes();
    return width >= 8 || width == 0 ? value : value & ((1L << (width * 8)) - 1);
  }

  /** The bytes of one value as they lie in memory, little-endian. */
  static byte[] memory(Values values, int row, DataType type) {
    if (values instanceof Values.Strings strings) {
      return strings.get(row);
    }
    if (values instanceof Values.Lists
        || values instanceof Values.Tuples
        || values instanceof Values.Nothings) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "a value of %s has no bytes of its own; convert it to String",
          type.text());
    }
    int width = type.withoutNullable().widthBytes();
    byte[] out = new byte[width];
    if (values instanceof Values.Bigs bigs) {
      BigInteger value = bigs.values()[bigs.at(row)];
      byte[] big = value.toByteArray();
      byte fill = (byte) (value.signum() < 0 ? -1 : 0);
      for (int i = 0; i < width; i++) {
        out[i] = i < big.length ? big[big.length - 1 - i] : fill;
      }
      return out;
    }
    long bits;
    if (values instanceof Values.Doubles doubles) {
      double value = doubles.values()[doubles.at(row)];
      bits =
          width == 8
              ? Double.doubleToRawLongBits(value)
              : width == 4
                  ? Float.floatToRawIntBits((float) value)
                  : Float.floatToRawIntBits((float) value) >>> 16;
    } else {
      bits = ((Values.Longs) values).values()[values.at(row)];
    }
    for (int i = 0; i < width; i++) {
      out[i] = (byte) (bits >>> (8 * i));
    }
    return out;
  }

  private static Resolved sipHash128(Call call) {
    Families.count(call, 1, 1);
    DataType type = call.type(0);
    boolean plain =
        type.isNumber()
            || Types.bytes(type)
            || type.isDateOrInstant()
            || type.isEnum()
            || type == PlainType.IPV4;
    if (!plain) {
      throw Families.illegal(call, 0);
    }
    return new Resolved(
        new FixedStringType(16),
        (args, rows) -> {
          int count = args[0].size();
          Values.StringsBuilder out = new Values.StringsBuilder(count);
          for (int i = 0; i < count; i++) {
            byte[] bytes = memory(args[0], i, type);
            io.coppice.base.hash.Hash128 hash = SipHash.hash128(bytes);
            byte[] result = new byte[16];
            for (int k = 0; k < 8; k++) {
              result[k] = (byte) (hash.low() >>> (8 * k));
              result[8 + k] = (byte) (hash.high() >>> (8 * k));
            }
            out.add(result);
          }
          return Conversions.constantLike(out.build(null), args[0]);
        });
  }

  private static Resolved intHash(Call call, PlainType result) {
    Families.count(call, 1, 1);
    DataType type = call.type(0);
    boolean takes =
        (type.isIntegerOrBool()
                || type == PlainType.DATE
                || type.isDateTime()
                || type.isEnum()
                || type.isDecimal())
            && !Types.big(type);
    if (!takes) {
      throw Families.illegal(call, 0);
    }
    return new Resolved(
        result,
        (args, rows) -> {
          long[] out = ((Values.Longs) args[0]).values().clone();
          for (int i = 0; i < out.length; i++) {
            out[i] =
                result == PlainType.UINT32
                    ? IntHash.intHash32(out[i]) & 0xffffffffL
                    : IntHash.intHash64(out[i]);
          }
          return new Values.Longs(out, args[0].constant(), null);
        });
  }

  private static Resolved javaHash(Call call) {
    Families.count(call, 1, 1);
    DataType type = call.type(0);
    if (type.isStringOrFixedString()) {
      return new Resolved(
          PlainType.INT32,
          (args, rows) -> {
            Values.Strings strings = (Values.Strings) args[0];
            long[] out = new long[strings.size()];
            for (int i = 0; i < out.length; i++) {
              out[i] = JavaHash.javaHash(strings.bytes, strings.offsets[i], strings.length(i));
            }
            return new Values.Longs(out, args[0].constant(), null);
          });
    }
    if (!type.isIntegerOrBool() || !Types.signed(type) || Types.big(type)) {
      throw Families.illegal(call, 0);
    }
    return new Resolved(
        PlainType.INT32,
        (args, rows) -> {
          long[] out = ((Values.Longs) args[0]).values().clone();
          for (int i = 0; i < out.length; i++) {
            out[i] =
                type == PlainType.INT64
                    ? JavaHash.javaHash(out[i])
                    : JavaHash.javaHash((int) out[i]);
          }
          return new Values.Longs(out, args[0].constant(), null);
        });
  }
}
