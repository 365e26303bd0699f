package io.coppice.backup.io;

import java.util.regex.Pattern;

/** The names of files under {@code data_file_name_generator = 'checksum'}. Stateless. */
public final class DataFileNames {
  private static final Pattern BY_CHECKSUM =
      Pattern.compile("[0-9a-f]{32}|(?=.{33}$)[0-9a-f]+/[0-9a-f]+");

  private DataFileNames() {}

  /**
   * The name for a checksum's 32 digits.
   *
   * @param prefixLength how many of them name a directory; none do for 0, or for all
   */
  public static String of(String digits, long prefixLength) {
    return prefixLength <= 0 || prefixLength >= digits.length()
        ? digits
        : digits.substring(0, (int) prefixLength) + "/" + digits.substring((int) prefixLength);
  }

  public static boolean isByChecksum(String name) {
    return BY_CHECKSUM.matcher(name).matches();
  }
}
