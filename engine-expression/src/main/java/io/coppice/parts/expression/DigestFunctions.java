package io.coppice.parts.expression;

import io.coppice.language.type.DataType.FixedStringType;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** The cryptographic hashes of strings, from the JDK. Stateless. */
final class DigestFunctions {
  private DigestFunctions() {}

  static void register(Family family) {
    add(family, "MD5", "0CC175B9");
    add(family, "SHA-1", "86F7E437");
    add(family, "SHA-224", "ABD37534");
    add(family, "SHA-256", "CA978112");
    add(family, "SHA-384", "54A59B9F");
    add(family, "SHA-512", "1F40FC92");
  }

  private static void add(Family family, String algorithm, String prefixOfExample) {
    String name = algorithm.replace("-", "");
    family.add(
        name + "(String)",
        "The " + algorithm + " digest, as a FixedString.",
        "left(hex(" + name + "('a')), 8) => '" + prefixOfExample + "'",
        call -> {
          RowWise.requireStrings(call, 1);
          return RowWise.strings(
              new FixedStringType(digest(algorithm).getDigestLength()),
              (args, i) -> digest(algorithm).digest(((Values.Strings) args[0]).get(i)));
        });
  }

  private static MessageDigest digest(String algorithm) {
    try {
      return MessageDigest.getInstance(algorithm);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this JRE lacks " + algorithm, e);
    }
  }
}
