package io.coppice.expression.function.text;

import com.google.common.io.BaseEncoding;
import io.coppice.base.bytes.Memory;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.TextArguments;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.vector.RawBytes;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.expression.Values.StringsBuilder;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.Locale;

/** Binary digits, Base32, Base58, and Base64 for URLs. Stateless. */
public final class RadixFunctions {
  private static final String BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";
  private static final BigInteger FIFTY_EIGHT = BigInteger.valueOf(BASE58.length());

  /** Base58 takes quadratic time. */
  private static final int MAX_BASE58_BYTES = 10_000;

  /** Five digits of Base58 are computed at once. */
  private static final long BASE58_GROUP = 58L * 58 * 58 * 58 * 58;

  private static final byte[] BASE32 = ByteScans.ascii("ABCDEFGHIJKLMNOPQRSTUVWXYZ234567");

  private RadixFunctions() {}

  public static void register(Family family) {
    family.add(
        "bin(UInt64) | (word)",
        "A number or the bytes of a value in binary digits.",
        "bin(5) => '00000101'",
        call -> {
          Resolved hex = call.resolveAs("hex");
          return new Resolved(
              PlainType.STRING,
              (args, rows) -> bitsOfDigits((Values.Strings) hex.kernel().run(args, rows)));
        });
    family.add(
        "unbin('1000001')",
        "The bytes that binary digits stand for.",
        "unbin('1000001') => 'A'",
        TextArguments.toText(
            (digits, from, to, out) -> {
              for (int at = from, bits = 0; at < to; at++) {
                bits = bits << 1 | (digits[at] == '0' ? 0 : 1);
                if ((to - at) % 8 == 1) {
                  out.put(bits);
                }
              }
            }));
    BaseEncoding base32 = BaseEncoding.base32();
    add(
        family,
        "32",
        "NBUQ====",
        RadixFunctions::toBase32,
        text -> {
          byte[] decoded = base32.decode(text.toUpperCase(Locale.ROOT));
          if (!base32.encode(decoded).equalsIgnoreCase(text)) {
            throw new IllegalArgumentException("its padding is wrong");
          }
          return decoded;
        });
    add(family, "58", "8wr", RadixFunctions::toBase58, RadixFunctions::fromBase58);
    Base64.Encoder forUrls = Base64.getUrlEncoder().withoutPadding();
    add(
        family,
        "64URL",
        "aGk",
        (bytes, from, to, out) -> {
          byte[] encoded = forUrls.encode(Arrays.copyOfRange(bytes, from, to));
          out.append(encoded, 0, encoded.length);
        },
        text ->
            Base64.getDecoder()
                .decode(text.replaceAll("\\s", "").replace('-', '+').replace('_', '/')));
    family.add(
        "tryBase64Decode(base64)",
        "As `base64Decode`, but invalid text gives an empty string.",
        "tryBase64Decode('?') => ''",
        decoding(
            "64",
            true,
            text -> text.length() % 4 == 0 ? Base64.getDecoder().decode(text) : new byte[0]));
  }

  private static void add(
      Family family,
      String base,
      String hi,
      TextLoops.Writer encode,
      java.util.function.Function<String, byte[]> decode) {
    String name = "base" + base;
    family.add(
        name + "Encode(String)",
        "Encodes as Base" + base + ".",
        name + "Encode('hi') => '" + hi + "'",
        TextArguments.toText(encode));
    family.add(
        name + "Decode('" + hi + "')",
        "Decodes Base" + base + ".",
        name + "Decode('" + hi + "') => 'hi'",
        decoding(base, false, decode));
    family.add(
        "tryBase" + base + "Decode('" + hi + "')",
        "As `" + name + "Decode`, but invalid text gives an empty string.",
        "tryBase" + base + "Decode('?') => ''",
        decoding(base, true, decode));
  }

  private static Function decoding(
      String base, boolean lenient, java.util.function.Function<String, byte[]> decode) {
    return TextArguments.toText(
        (bytes, from, to, out) -> {
          try {
            byte[] decoded =
                decode.apply(new String(bytes, from, to - from, StandardCharsets.ISO_8859_1));
            out.append(decoded, 0, decoded.length);
          } catch (IllegalArgumentException e) {
            if (!lenient) {
              throw new EngineException(
                  ErrorCode.INCORRECT_DATA,
                  "the string to decode is not Base" + base + ": " + e.getMessage(),
                  e);
            }
          }
        });
  }

  private static void requireShort(int sizeBytes, int most) {
    if (sizeBytes > most) {
      throw EngineException.of(
          ErrorCode.TOO_LARGE_STRING_SIZE,
          "the value is too long for Base58, which takes up to %s bytes",
          MAX_BASE58_BYTES);
    }
  }

  /** Five bytes become eight digits, and the last group is filled up with {@code =}. */
  private static void toBase32(byte[] bytes, int from, int to, StringsBuilder out) {
    for (int at = from; at < to; at += 5) {
      int count = Math.min(5, to - at);
      long bits = Long.reverseBytes(ByteScans.word(bytes, at) & ByteScans.mask(count));
      long digits = 0;
      for (int i = 0; i < Long.BYTES; i++) {
        digits |= (long) BASE32[(int) (bits >>> 59 - 5 * i) & 31] << 8 * i;
      }
      long used = ByteScans.mask((8 * count + 4) / 5);
      out.putWord(digits & used | '=' * ByteScans.ONES & ~used, Long.BYTES);
    }
  }

  private static void toBase58(byte[] bytes, int from, int to, StringsBuilder out) {
    requireShort(to - from, MAX_BASE58_BYTES);
    Cancellation.spend((long) (to - from) * (to - from));
    int at = from;
    for (; at < to && bytes[at] == 0; at++) {
      out.put('1');
    }
    // The number so far, the lowest group first. Each step appends up to four bytes to it.
    int[] groups = new int[(to - at) / 3 + 2];
    int size = 0;
    for (int count; at < to; at += count) {
      count = Math.min(4, to - at);
      long carry = Long.reverseBytes(ByteScans.word(bytes, at)) >>> 64 - 8 * count;
      for (int i = 0; i < size || carry != 0; i++) {
        carry += (long) groups[i] << 8 * count;
        groups[i] = (int) (carry % BASE58_GROUP);
        carry /= BASE58_GROUP;
        size = Math.max(size, i + 1);
      }
    }
    for (int i = size - 1; i >= 0; i--) {
      long digits = 0;
      int count = 0;
      for (int rest = groups[i]; i == size - 1 ? rest != 0 : count < 5; rest /= 58, count++) {
        digits = digits << 8 | BASE58.charAt(rest % 58);
      }
      out.putWord(digits, count);
    }
  }

  private static byte[] fromBase58(String text) {
    requireShort(text.length(), 2 * MAX_BASE58_BYTES);
    Cancellation.spend((long) text.length() * text.length());
    BigInteger number = BigInteger.ZERO;
    int zeros = 0;
    for (int at = 0; at < text.length(); at++) {
      int digit = BASE58.indexOf(text.charAt(at));
      if (digit < 0) {
        throw new IllegalArgumentException("it has a byte that is not in the alphabet");
      }
      number = number.multiply(FIFTY_EIGHT).add(BigInteger.valueOf(digit));
      zeros += number.signum() == 0 ? 1 : 0;
    }
    byte[] signed = number.toByteArray();
    int length = (number.bitLength() + 7) / 8;
    byte[] bytes = new byte[zeros + length];
    System.arraycopy(signed, signed.length - length, bytes, zeros, length);
    return bytes;
  }

  /** Four binary digits for each hexadecimal one. Those come in pairs. */
  private static Values bitsOfDigits(Values.Strings hex) {
    int end = hex.end();
    byte[] digits = hex.bytes;
    byte[] bits = RawBytes.scratch(4L * end);
    for (int at = 0; at < end - 1; at += 2) {
      int both = nibble(digits[at]) << 4 | nibble(digits[at + 1]);
      Memory.putLong(
          bits, 4 * at, (both * 0x8040201008040201L >>> 7 & ByteScans.ONES) | '0' * ByteScans.ONES);
    }
    int[] offsets = hex.offsets.clone();
    for (int i = 0; i < offsets.length; i++) {
      offsets[i] *= 4;
    }
    return new Values.Strings(bits, offsets, hex.constant(), null);
  }

  private static int nibble(byte digit) {
    return (digit & 15) + 9 * (digit >> 6 & 1);
  }
}
