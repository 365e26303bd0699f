package io.coppice.expression.function.hash;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.TextArguments;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.Locale;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/** AES and HMAC, from the JDK. Stateless. */
public final class CipherFunctions {
  private static final java.util.regex.Pattern MODE =
      java.util.regex.Pattern.compile("aes-(128|192|256)-(ecb|cbc|ofb|ctr|cfb|cfb8|cfb128|gcm)");
  private static final int BLOCK_BYTES = 16;
  private static final int TAG_BITS = 128;

  private CipherFunctions() {}

  public static void register(Family family) {
    String key = "'0123456789abcdef'";
    String secret = "encrypt('aes-128-cbc', 'hi', " + key + ")";
    family.add(
        "encrypt(const 'aes-128-cbc', String, " + key + ")",
        "Encrypts with AES, a key, an optional IV and, for GCM, optional further data.",
        "length(" + secret + ") => 16",
        call -> cipher(call, Cipher.ENCRYPT_MODE, false));
    family.add(
        "decrypt(const 'aes-128-ctr', String, " + key + ")",
        "Undoes `encrypt`.",
        "decrypt('aes-128-cbc', " + secret + ", " + key + ") => 'hi'",
        call -> cipher(call, Cipher.DECRYPT_MODE, false));
    family.add(
        "tryDecrypt(const 'aes-128-ctr', String, " + key + ")",
        "As `decrypt`, but NULL where that fails.",
        "tryDecrypt('aes-128-cbc', 'x', " + key + ") => NULL",
        call -> cipher(call, Cipher.DECRYPT_MODE, true));
    family.add(
        "HMAC(const 'sha256', String, word)",
        "The HMAC of a message and a key, with MD5 or a SHA.",
        "left(hex(HMAC('md5', '', '')), 8) => '74E6F729'",
        CipherFunctions::mac);
  }

  private static Resolved mac(Call call) {
    TextArguments.strings(call, 3);
    String algorithm =
        "Hmac" + call.constantText(0).toUpperCase(Locale.ROOT).replace("SHA2-", "SHA");
    if (!algorithm.matches("Hmac(MD5|SHA(1|224|256|384|512|3-(224|256|384|512)))")) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "function HMAC: unknown algorithm '%s'; expected one such as md5, sha1, sha256,"
              + " sha512 or sha3-256",
          call.constantText(0));
    }
    return new Resolved(
        PlainType.STRING,
        (args, rows) ->
            TextLoops.rows(
                args,
                rows,
                (row, out) -> {
                  byte[] key = ((Values.Strings) args[2]).get(row);
                  try {
                    Mac mac = Mac.getInstance(algorithm);
                    mac.init(
                        new SecretKeySpec(
                            key.length == 0 ? new byte[1] : key,
                            algorithm)); // a key is filled up with zeros
                    out.put(
                        mac.doFinal(((Values.Strings) args[1]).get(row)), 0, mac.getMacLength());
                  } catch (GeneralSecurityException e) {
                    throw new IllegalStateException("this JRE lacks " + algorithm, e);
                  }
                }));
  }

  private static Resolved cipher(Call call, int direction, boolean lenient) {
    call.requireCount(3, 5);
    TextArguments.strings(call, call.count());
    java.util.regex.Matcher name = MODE.matcher(call.constantText(0));
    if (!name.matches() || (call.count() == 5 && !name.group(2).equals("gcm"))) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "function %s: the mode must be like aes-256-cbc, ending in ecb, cbc, ofb, ctr,"
              + " cfb, cfb8 or gcm; only gcm takes a fifth argument",
          call.name());
    }
    int keyBytes = Integer.parseInt(name.group(1)) / 8;
    String mode = name.group(2);
    boolean padded = mode.equals("ecb") || mode.equals("cbc");
    String transformation = "AES/" + mode + (padded ? "/PKCS5Padding" : "/NoPadding");
    return Resolved.byColumns(
        lenient ? new NullableType(PlainType.STRING) : PlainType.STRING,
        (args, rows) -> {
          boolean[] failed = new boolean[rows];
          Cipher[] kept = new Cipher[1];
          return TextLoops.rows(
                  rows,
                  false,
                  null,
                  (row, out) -> {
                    byte[] key = ((Values.Strings) args[2]).get(row);
                    byte[] vector =
                        args.length > 3 ? ((Values.Strings) args[3]).get(row) : new byte[0];
                    boolean fits =
                        mode.equals("gcm")
                            ? vector.length > 0
                            : args.length == 3
                                || (!mode.equals("ecb")
                                    && (vector.length == 0 || vector.length == BLOCK_BYTES));
                    if (key.length != keyBytes || !fits) {
                      throw EngineException.of(
                          ErrorCode.BAD_ARGUMENTS,
                          "function %s: a key of %d bytes and an IV of %s bytes do not fit %s; the key must have the bits that the mode names, gcm needs an IV, ecb takes none, and the other modes take one of 16 bytes",
                          call.name(),
                          key.length,
                          vector.length,
                          name.group());
                    }
                    byte[] text = ((Values.Strings) args[1]).get(row);
                    if (text.length == 0 && direction == Cipher.DECRYPT_MODE) {
                      return;
                    }
                    try {
                      // In GCM the JDK refuses to use a key and an IV again.
                      Cipher cipher =
                          kept[0] == null || mode.equals("gcm")
                              ? Cipher.getInstance(transformation)
                              : kept[0];
                      kept[0] = cipher;
                      cipher.init(
                          direction,
                          new SecretKeySpec(key, "AES"),
                          mode.equals("ecb")
                              ? null
                              : mode.equals("gcm")
                                  ? new GCMParameterSpec(TAG_BITS, vector)
                                  : new IvParameterSpec(Arrays.copyOf(vector, BLOCK_BYTES)));
                      if (args.length == 5) {
                        cipher.updateAAD(((Values.Strings) args[4]).get(row));
                      }
                      byte[] result = cipher.doFinal(text);
                      out.append(result, 0, result.length);
                    } catch (GeneralSecurityException | java.security.ProviderException e) {
                      if (!lenient) {
                        throw new EngineException(
                            ErrorCode.OPENSSL_ERROR,
                            "function " + call.name() + " failed: " + e.getMessage(),
                            e);
                      }
                      failed[row] = true;
                    }
                  })
              .withNulls(lenient ? failed : null);
        });
  }
}
