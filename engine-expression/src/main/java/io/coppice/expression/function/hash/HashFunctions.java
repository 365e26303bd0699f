package io.coppice.expression.function.hash;

import static io.coppice.parts.function.FunctionDeclaration.Trait.EAGER;
import static io.coppice.parts.function.FunctionDeclaration.Trait.SAFE_FOR_STRINGS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.SAFE_ON_INTEGER;

import com.google.common.hash.Hashing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.CityHash;
import io.coppice.base.hash.FarmHash;
import io.coppice.base.hash.HalfMd5;
import io.coppice.base.hash.Hash128Slot;
import io.coppice.base.hash.IntHash;
import io.coppice.base.hash.JavaHash;
import io.coppice.base.hash.MetroHash;
import io.coppice.base.hash.MurmurHash;
import io.coppice.base.hash.SipHash;
import io.coppice.base.hash.WyHash;
import io.coppice.base.hash.XxHash;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function;
import io.coppice.expression.call.Function.Argument;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.TextArguments;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.RawBytes;
import io.coppice.expression.vector.Slices;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.FixedStringType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.LeafTypes;
import io.coppice.parts.expression.Values;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongBinaryOperator;
import java.util.function.LongUnaryOperator;
import java.util.zip.CRC32;

/** Hashes of any values; of several arguments, and of tuples, the hashes are combined. */
public final class HashFunctions {
  private HashFunctions() {}

  public static void register(Family family) {
    family.add(
        "cityHash64(String) | (UInt64)",
        "CityHash 1.0.2 of any values.",
        "cityHash64('a') => 2603192927274642682",
        call ->
            resolve(
                call,
                PlainType.UINT64,
                (b, from, to) -> CityHash.cityHash64(b, from, to - from),
                CityHash::hash128to64,
                true),
        SAFE_FOR_STRINGS,
        SAFE_ON_INTEGER);
    family.add(
        "farmHash64(String) | (UInt64)",
        "FarmHash of any values.",
        "farmHash64('a') => 12917804110809363939",
        call ->
            resolve(
                call,
                PlainType.UINT64,
                (b, from, to) -> FarmHash.farmHash64(b, from, to - from),
                CityHash::hash128to64,
                true));
    family.add(
        "metroHash64(String) | (UInt64)",
        "MetroHash of any values.",
        "metroHash64('a') => 6759146875928959315",
        call ->
            resolve(
                call,
                PlainType.UINT64,
                (b, from, to) -> MetroHash.metroHash64(b, from, to - from),
                CityHash::hash128to64,
                true));
    family.add(
        "sipHash64(String) | (UInt64)",
        "SipHash-2-4 of any values.",
        "sipHash64('a') => 10863254463029944905",
        call ->
            resolve(
                call,
                PlainType.UINT64,
                (b, from, to) -> SipHash.hash64(b, from, to - from),
                SipHash::combine,
                false));
    family.add(
        "halfMD5(String) | (UInt64)",
        "The first 8 bytes of MD5 as a big-endian number.",
        "halfMD5('a') => 919145239626757800",
        call ->
            resolve(
                call,
                PlainType.UINT64,
                (b, from, to) -> HalfMd5.halfMd5(b, from, to - from),
                HalfMd5::combine,
                false));
    family.add(
        "xxHash64(String) | (UInt64)",
        "XXH64 of any values.",
        "xxHash64('a') => 15154266338359012955",
        call ->
            resolve(
                call,
                PlainType.UINT64,
                (b, from, to) -> XxHash.xxHash64(b, from, to - from),
                XxHash::combine64,
                false));
    family.add(
        "xxh3(String) | (UInt64)",
        "XXH3 of any values, in 64 bits.",
        "xxh3('a') => 16629034431890738719",
        call ->
            resolve(
                call,
                PlainType.UINT64,
                (b, from, to) -> XxHash.xxh3(b, from, to - from),
                XxHash::combine64,
                false));
    family.add(
        "xxHash32(String) | (UInt64)",
        "XXH32 of any values.",
        "xxHash32('a') => 1426945110",
        call ->
            resolve(
                call,
                PlainType.UINT32,
                (b, from, to) -> XxHash.xxHash32(b, from, to - from) & 0xffffffffL,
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
                (b, from, to) -> MurmurHash.murmurHash2x32(b, from, to - from) & 0xffffffffL,
                HashFunctions::combine32,
                false));
    family.add(
        "murmurHash2_64(String) | (UInt64)",
        "MurmurHash2 in 64 bits.",
        "murmurHash2_64('a') => 510903276987443985",
        call ->
            resolve(
                call,
                PlainType.UINT64,
                (b, from, to) -> MurmurHash.murmurHash2x64(b, from, to - from),
                IntHash::combine64,
                false));
    family.add(
        "murmurHash3_32(String) | (UInt64)",
        "MurmurHash3 in 32 bits.",
        "murmurHash3_32('a') => 1009084850",
        call ->
            resolve(
                call,
                PlainType.UINT32,
                (b, from, to) -> MurmurHash.murmurHash3x32(b, from, to - from) & 0xffffffffL,
                HashFunctions::combine32,
                false));
    family.add(
        "murmurHash3_64(String) | (UInt64)",
        "MurmurHash3 in 64 bits.",
        "murmurHash3_64('a') => 7196874446409822675",
        call ->
            resolve(
                call,
                PlainType.UINT64,
                (b, from, to) -> MurmurHash.murmurHash3x64(b, from, to - from),
                IntHash::combine64,
                false));
    family.add(
        "farmFingerprint64(String) | (UInt64)",
        "FarmHash's stable fingerprint of any values.",
        "farmFingerprint64('a') => 12917804110809363939",
        call ->
            resolve(
                call,
                PlainType.UINT64,
                (b, from, to) ->
                    Hashing.farmHashFingerprint64().hashBytes(b, from, to - from).asLong(),
                HashFunctions::combineFingerprints,
                true));
    family.add(
        "gccMurmurHash(String) | (UInt64)",
        "MurmurHash2 in 64 bits, with GCC's seed.",
        "gccMurmurHash('a') => 4993892634952068459",
        call ->
            resolve(
                call,
                PlainType.UINT64,
                (b, from, to) -> MurmurHash.gccMurmurHash(b, from, to - from),
                IntHash::combine64,
                false));
    family.add(
        "kafkaMurmurHash(String) | (UInt64)",
        "MurmurHash2 as Kafka's partitioner has it.",
        "kafkaMurmurHash('a') => 584102524",
        call ->
            resolve(
                call,
                PlainType.UINT32,
                (b, from, to) -> MurmurHash.kafkaMurmurHash(b, from, to - from),
                HashFunctions::combine32,
                false));
    family.add(
        "wyHash64(String) | (UInt64)",
        "Wyhash of any values.",
        "wyHash64('ClickHouse') => 12336419557878201794",
        call ->
            resolve(
                call,
                PlainType.UINT64,
                (b, from, to) -> WyHash.wyHash64(b, from, to - from),
                WyHash::combine,
                false));
    family.add(
        "sipHash64Keyed(const (toUInt64(1), toUInt64(2)), String)",
        "`sipHash64` of one value with a key.",
        "sipHash64Keyed((toUInt64(0), toUInt64(0)), 'a') => 10863254463029944905",
        HashFunctions::keyed);
    family.add(
        "sipHash128Reference(String)",
        "SipHash in 16 bytes, as its authors define it.",
        "length(sipHash128Reference('a')) => 16",
        call ->
            wide(
                call,
                (b, from, size, result) ->
                    SipHash.reference128().update(b, from, size).hash128(result)));
    family.add(
        "hiveHash(String)",
        "`javaHash` of a string, without the sign bit.",
        "hiveHash('a') => 97",
        TextArguments.toNumber(
            PlainType.INT32, (b, from, to) -> JavaHash.hiveHash(b, from, to - from)));
    family.add(
        "URLHash(url)",
        "`cityHash64` of a URL without a last slash, question mark or hash.",
        "URLHash('a/') => 2603192927274642682",
        TextArguments.toNumber(
            PlainType.UINT64,
            (b, from, to) ->
                CityHash.cityHash64(
                    b, from, to - from - (to > from && "/?#".indexOf(b[to - 1]) >= 0 ? 1 : 0))));
    family.add(
        "CRC32(String)",
        "The CRC-32 of zlib.",
        "CRC32('a') => 3904355907",
        TextArguments.toNumber(
            PlainType.UINT32,
            (b, from, to) -> {
              CRC32 crc = new CRC32();
              crc.update(b, from, to - from);
              return crc.getValue();
            }));
    family.add(
        "CRC32IEEE(String)",
        "As `CRC32`, without its inversions.",
        "CRC32IEEE('a') => 984961486",
        checksum(PlainType.UINT32, 0xEDB88320L));
    family.add(
        "CRC64(String)",
        "The CRC-64 of ECMA-182, reflected and without inversions.",
        "CRC64('a') => 3219832958944941148",
        checksum(PlainType.UINT64, 0xC96C5795D7870F42L));
    family.add(
        "jumpConsistentHash(UInt64, const 10)",
        "The bucket of a key among so many, which changes little when they become more.",
        "jumpConsistentHash(1, 10) => 6",
        call -> {
          call.requireCount(2, 2);
          TextArguments.integer(call, 0);
          long buckets = call.constantLong(1);
          if (buckets <= 0 || buckets > Integer.MAX_VALUE) {
            throw EngineException.of(
                ErrorCode.BAD_ARGUMENTS,
                "function %s: the number of buckets is %d, expected 1 to %d",
                call.name(),
                buckets,
                Integer.MAX_VALUE);
          }
          return new Resolved(
              PlainType.INT32,
              (args, rows) ->
                  Loops.longs(
                      args[0], PlainType.INT32, key -> Hashing.consistentHash(key, (int) buckets)));
        });
    family.add(
        "murmurHash3_128(String)",
        "MurmurHash3 in 16 bytes.",
        "hex(murmurHash3_128('a')) => '897859F6655555855A890E51483AB5E6'",
        call -> wide(call, MurmurHash::murmurHash3x128));
    family.add(
        "sipHash128(String)",
        "SipHash in 16 bytes.",
        "hex(sipHash128('a')) => '71315E763CCB60893893CDBB5CC3A21F'",
        call -> wide(call, SipHash::hash128));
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

  private static Resolved resolve(
      Call call,
      PlainType result,
      TextLoops.Measure hash,
      LongBinaryOperator combine,
      boolean intHash) {
    call.requireCount(1, Integer.MAX_VALUE);
    for (int i = 0; i < call.count(); i++) {
      if (unproven(call.type(i))) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "%s of %s is not supported: the hash might differ from ClickHouse's; convert the"
                + " argument to String first",
            call.name(),
            call.type(i).text());
      }
    }
    Algorithm algorithm = new Algorithm(result, hash, combine, intHash);
    return new Resolved(
        result,
        (args, rows) -> {
          Values.Longs hashes = null;
          for (int i = 0; i < args.length; i++) {
            hashes = algorithm.add(hashes, args[i], call.type(i));
          }
          return hashes != null ? hashes : Values.Longs.constant(0);
        });
  }

  /** Arrays, maps and tuples that hold a Nullable. */
  private static boolean unproven(DataType type) {
    return type.bare().contains(DataType::nullable);
  }

  /**
   * Hashes a column at a time, through tuples and arrays.
   *
   * @param intHash whether numbers are hashed by {@link IntHash}, and not by their bytes
   */
  private record Algorithm(
      PlainType result, TextLoops.Measure hash, LongBinaryOperator combine, boolean intHash) {
    /** The hashes so far with those of a column. Null stands for no value so far. */
    Values.Longs add(Values.Longs soFar, Values values, DataType declared) {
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
            combined(
                soFar,
                intHash
                    ? Loops.longs(RawBytes.bits(values, type), result, IntHash::intHash64)
                    : ofBytes(values, type));
        case STRING,
            FIXED_STRING,
            UUID,
            IPV6,
            AGGREGATE,
            UINT128,
            UINT256,
            INT128,
            INT256,
            TIME,
            NOTHING,
            DECIMAL,
            DATE_TIME64,
            TIME64,
            OPAQUE ->
            combined(soFar, ofBytes(values, type));
        case VARIANT, DYNAMIC, JSON ->
            combined(soFar, ofBytes(HashedBytes.of(values, type), PlainType.STRING));
        case TUPLE -> ofTuples(soFar, (Values.Tuples) values, type);
        case ARRAY, MAP -> ofLists(soFar, (Values.Lists) values, LeafTypes.element(type));
        case NULLABLE, LOW_CARDINALITY, ALIAS -> throw new AssertionError(type);
      };
    }

    private Values.Longs combined(Values.Longs soFar, Values.Longs next) {
      return soFar == null ? next : Loops.longs(soFar, next, result, combine);
    }

    private Values.Longs ofBytes(Values values, DataType type) {
      return RawBytes.fitWord(values)
          ? TextLoops.numbers(RawBytes.bits(values, type), type.widthBytes(), result, hash)
          : TextLoops.numbers(RawBytes.of(values, type), result, hash);
    }

    private Values.Longs ofTuples(Values.Longs soFar, Values.Tuples tuples, DataType type) {
      Values.Longs hashes = soFar;
      for (int i = 0; i < tuples.elements.size(); i++) {
        Values element = tuples.elements.get(i);
        hashes =
            add(hashes, tuples.constant() ? element.asConstant() : element, type.children().get(i));
      }
      return hashes;
    }

    /** The size of an array, and then each element, which is hashed by itself first. */
    private Values.Longs ofLists(Values.Longs soFar, Values.Lists lists, DataType element) {
      int[] offsets = lists.offsets;
      boolean narrow = result == PlainType.UINT32;
      Values.Longs sizes =
          Loops.rows(
              lists.size(),
              lists.constant(),
              result,
              i ->
                  narrow
                      ? IntHash.intHash32(offsets[i + 1] - offsets[i])
                      : IntHash.intHash64(offsets[i + 1] - offsets[i]));
      Values.Longs begun = combined(soFar, sizes);
      if (offsets[0] == offsets[lists.size()]) {
        return begun;
      }
      Values.Longs elements =
          Objects.requireNonNullElse(add(null, lists.elements, element), Values.Longs.constant(0));
      return Loops.rows(
          begun.size(),
          begun.constant(),
          result,
          row -> {
            long value = begun.get(row);
            for (int i = offsets[lists.at(row)]; i < offsets[lists.at(row) + 1]; i++) {
              value = combine.applyAsLong(value, elements.get(i));
            }
            return value;
          });
    }
  }

  private static Function checksum(DataType type, long polynomial) {
    long[] table = new long[256];
    for (int i = 0; i < table.length; i++) {
      table[i] = i;
      for (int bit = 0; bit < 8; bit++) {
        table[i] = table[i] >>> 1 ^ (polynomial & -(table[i] & 1));
      }
    }
    return TextArguments.toNumber(
        type,
        (bytes, from, to) -> {
          long crc = 0;
          for (int at = from; at < to; at++) {
            crc = crc >>> 8 ^ table[(int) (crc ^ bytes[at]) & 0xFF];
          }
          return crc;
        });
  }

  private interface WideHash {
    void of(byte[] bytes, int offset, int size, Hash128Slot result);
  }

  /** A hash of 128 bits. That of several values is the hash of the one so far and the next. */
  private static Resolved wide(Call call, WideHash function) {
    call.requireCount(1, Integer.MAX_VALUE);
    for (int i = 0; i < call.count(); i++) {
      if (call.type(i)
          .contains(
              type ->
                  type.isArray()
                      || type.isMap()
                      || type.nullable()
                      || (type.isTuple() && type.children().isEmpty()))) {
        throw call.illegalType(i);
      }
    }
    return new Resolved(
        new FixedStringType(16),
        (args, rows) -> {
          Values.Strings hashes = null;
          for (int i = 0; i < args.length; i++) {
            hashes = addWide(hashes, args[i], call.type(i), function);
          }
          return hashes;
        });
  }

  private static Values.Strings addWide(
      Values.Strings soFar, Values values, DataType declared, WideHash function) {
    DataType type = declared.bare();
    if (values instanceof Values.Tuples tuples && type.isTuple()) {
      Values.Strings hashes = soFar;
      for (int i = 0; i < tuples.elements.size(); i++) {
        Values element = tuples.elements.get(i);
        hashes =
            addWide(
                hashes,
                tuples.constant() ? element.asConstant() : element,
                type.children().get(i),
                function);
      }
      return hashes;
    }
    Hash128Slot hash = new Hash128Slot();
    TextLoops.Writer writer =
        (bytes, from, to, out) -> {
          function.of(bytes, from, to - from, hash);
          out.putWord(hash.low(), Long.BYTES);
          out.putWord(hash.high(), Long.BYTES);
        };
    Values.Strings next =
        TextLoops.strings(
            type.isSemiStructured() ? HashedBytes.of(values, type) : RawBytes.of(values, type),
            writer);
    return soFar == null
        ? next
        : TextLoops.strings(
            Slices.joined(
                new Values.Strings[] {soFar.padded(), next.padded()},
                soFar.constant() ? next.size() : soFar.size(),
                soFar.constant() && next.constant()),
            writer);
  }

  private static Resolved intHash(Call call, PlainType result) {
    call.requireCount(1, 1);
    DataType type = call.type(0);
    boolean takes =
        (type.isIntegerOrBool()
                || type == PlainType.DATE
                || type.isDateTime()
                || type.isEnum()
                || type.isDecimal())
            && !Types.big(type);
    if (!takes) {
      throw call.illegalType(0);
    }
    LongUnaryOperator hash = result == PlainType.UINT32 ? IntHash::intHash32 : IntHash::intHash64;
    return new Resolved(result, (args, rows) -> Loops.longs(args[0], result, hash));
  }

  /** A function of strings over the bytes that are hashed of a Variant or a JSON. */
  private static Resolved ofHashedBytes(Call call, Function function) {
    Resolved ofStrings =
        function.resolve(
            call.withArguments(List.of(new Argument(PlainType.STRING, Optional.empty()))));
    return new Resolved(
        ofStrings.type(),
        (args, rows) ->
            ofStrings.kernel().run(new Values[] {HashedBytes.of(args[0], call.type(0))}, rows));
  }

  private static Resolved javaHash(Call call) {
    call.requireCount(1, 1);
    DataType type = call.type(0);
    if (type.isSemiStructured()) {
      return ofHashedBytes(call, HashFunctions::javaHash);
    }
    if (type.isStringOrFixedString()) {
      return TextArguments.toNumber(
              PlainType.INT32, (b, from, to) -> JavaHash.javaHash(b, from, to - from))
          .resolve(call);
    }
    if (!type.isIntegerOrBool() || !Types.signed(type) || Types.big(type)) {
      throw call.illegalType(0);
    }
    LongUnaryOperator hash =
        type == PlainType.INT64 ? JavaHash::javaHash : x -> JavaHash.javaHash((int) x);
    return new Resolved(
        PlainType.INT32, (args, rows) -> Loops.longs(args[0], PlainType.INT32, hash));
  }

  /** FarmHash's fingerprint of 128 bits, which Guava does not have. */
  private static long combineFingerprints(long low, long high) {
    long factor = 0x9DDFEA08EB382D69L;
    long a = (low ^ high) * factor;
    long b = (high ^ a ^ a >>> 47) * factor;
    b = (b ^ b >>> 44) * factor;
    return (b ^ b >>> 41) * factor;
  }

  private static Resolved keyed(Call call) {
    call.requireCount(2, 2);
    if (!call.type(0).isTuple()
        || !call.type(0).children().equals(List.of(PlainType.UINT64, PlainType.UINT64))) {
      throw call.illegalType(0);
    }
    DataType type = call.type(1);
    if (type.isContainer() || type.isSemiStructured()) {
      throw call.illegalType(1);
    }
    List<Values> key = ((Values.Tuples) call.constant(0)).elements;
    long first = ((Values.Longs) key.get(0)).get(0);
    long second = ((Values.Longs) key.get(1)).get(0);
    return new Resolved(
        PlainType.UINT64,
        (args, rows) ->
            TextLoops.numbers(
                RawBytes.of(args[1], type),
                PlainType.UINT64,
                (bytes, from, to) -> SipHash.hash64(first, second, bytes, from, to - from)));
  }
}
