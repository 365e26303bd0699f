package io.coppice.parts.expression;

import io.coppice.language.type.DataType.FixedStringType;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Map;

/** The cryptographic hashes of strings, from the JDK. Stateless. */
final class DigestFunctions {
  private DigestFunctions() {}

  static void register(FunctionRegistry registry) {
    Map.of(
            "MD5", "MD5", "SHA1", "SHA-1", "SHA224", "SHA-224", "SHA256", "SHA-256", "SHA384",
            "SHA-384", "SHA512", "SHA-512")
        .forEach(
            (name, algorithm) ->
                registry.add(
                    name,
                    call -> {
                      RowWise.requireStrings(call, 1);
                      return RowWise.strings(
                          new FixedStringType(digest(algorithm).getDigestLength()),
                          (args, i) -> digest(algorithm).digest(((Values.Strings) args[0]).get(i)));
                    }));
  }

  private static MessageDigest digest(String algorithm) {
    try {
      return MessageDigest.getInstance(algorithm);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this JRE lacks " + algorithm, e);
    }
  }
}
