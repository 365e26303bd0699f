package io.coppice.architecture.ci;

import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The lint's rule that a new constant says {@code MAX} or {@code MIN}, not {@code MOST} or {@code
 * LEAST}. A constant is new unless its file, or one that has been deleted since, declared it at a
 * given commit.
 */
final class ConstantNames {
  /** The last commit before the rule. */
  static final String EXEMPT_COMMIT = "ba281d02";

  private static final String DECLARATION =
      "(?m)^ *(?:[a-z]+ +)*[\\w.<>\\[\\]]+ +((?:MOST|LEAST)_\\w+) *=(?!=)";

  private ConstantNames() {}

  /** A message for each new constant with such a name. Empty if git lacks the commit. */
  static List<String> findings(Checkout checkout, String commit, List<Path> files) {
    if (checkout.git("cat-file", "-e", commit + "^{commit}").isEmpty()) {
      System.out.println(
          "Note: git lacks " + commit + ", so the names of constants are not checked");
      return List.of();
    }
    Set<String> moved = new HashSet<>();
    checkout
        .git("diff", "--name-only", "--no-renames", "--diff-filter=D", commit, "--", "*.java")
        .orElseThrow()
        .lines()
        .forEach(file -> moved.addAll(declaredAt(checkout, commit, checkout.root().resolve(file))));
    return files.stream()
        .flatMap(
            file ->
                Checkout.matches(DECLARATION, Checkout.text(file)).stream()
                    .filter(name -> !moved.contains(name))
                    .filter(name -> !declaredAt(checkout, commit, file).contains(name))
                    .map(
                        name ->
                            "%s: name the constant %s, not %s"
                                .formatted(
                                    checkout.root().relativize(file),
                                    name.replaceFirst("^MOST", "MAX").replaceFirst("^LEAST", "MIN"),
                                    name)))
        .toList();
  }

  private static List<String> declaredAt(Checkout checkout, String commit, Path file) {
    return Checkout.matches(DECLARATION, checkout.textAt(commit, file).orElse(""));
  }
}
