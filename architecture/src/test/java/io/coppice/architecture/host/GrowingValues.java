package io.coppice.architecture.host;

import java.util.List;

/** A program whose expressions make several times 256 MiB of a few short rows. */
final class GrowingValues {
  static final List<String> EXPRESSIONS =
      List.of(
          "arrayWithConstant(n, a)",
          "arrayWithConstant(n, arrayMap(x -> toInt128(x), a))",
          "arrayResize([s], n, s)",
          "range(n * 200)",
          "arrayMap(x -> arrayMap(y -> x + y, a), range(n))",
          "arrayShingles(range(n), 200)",
          "repeat(s, n)",
          "replaceAll(space(n), ' ', s)",
          "replaceRegexpAll(space(n), ' ', s)",
          "arrayStringConcat(range(n), repeat('x', 200))",
          "ngrams(space(n), 200)",
          "extractAllGroups(space(n * 9), '(((( ))))')",
          "arrayFold((acc, x) -> concat(acc, acc), range(24), s)",
          "arrayFold((acc, x) -> arrayConcat(acc, acc), range(16), a)");

  private GrowingValues() {}

  public static void main(String[] arguments) {
    for (String expression : EXPRESSIONS) {
      String query =
          "SELECT "
              + expression
              + " FROM (SELECT number + 100000 AS n, range(number, number + 200) AS a,"
              + " repeat(toString(number), 200) AS s FROM numbers(20))";
      System.out.println("=\t" + expression + "\t" + CrowdedHost.outcome("jdbc:coppice:", query));
    }
  }
}
