package io.coppice.replicated.znode;

import java.util.List;
import java.util.Random;

/** Texts with a fault. */
public final class Garbled {
  private static final List<String> PIECES =
      List.of(
          "",
          "\n",
          "\t",
          "'",
          "`",
          "\\",
          ",",
          "(",
          "-",
          "0",
          "_",
          "é",
          "2147483647",
          "99999999999999999999");

  private Garbled() {}

  /** The text with a few characters, or all from some place on, replaced. */
  public static String of(String text, Random random) {
    int from = random.nextInt(text.length() + 1);
    int to =
        random.nextInt(8) == 0 ? text.length() : Math.min(text.length(), from + random.nextInt(4));
    return text.substring(0, from) + PIECES.get(random.nextInt(PIECES.size())) + text.substring(to);
  }
}
