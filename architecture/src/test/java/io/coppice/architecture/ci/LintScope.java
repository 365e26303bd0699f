package io.coppice.architecture.ci;

import io.coppice.architecture.ci.Declarations.Declaration;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The source files that may have a new finding since the baseline: the changed files, and the users
 * of changed declarations. A new enum constant or annotation can cause a warning in such a user.
 * Users are found by name, so there are rather too many than too few.
 */
record LintScope(List<Path> files, String reason) {
  private static final Pattern SUPERTYPES =
      Pattern.compile(
          "\\b(?:class|interface|enum|record) (\\w+)[^{;]*?\\b(?:extends|implements)\\b([^{;]*)\\{");

  static LintScope all(Checkout checkout, String reason) {
    return new LintScope(
        checkout.modules().stream().flatMap(m -> Checkout.sources(m).stream()).toList(),
        "all files, because " + reason);
  }

  static LintScope sinceBaseline(Checkout checkout) {
    Optional<String> baseline = checkout.lintBaseline();
    if (baseline.isEmpty()) {
      return all(checkout, "git lacks the baseline commit");
    }
    Path pom = checkout.root().resolve("pom.xml");
    if (!rules(checkout.textAt(baseline.get(), pom).orElse("")).equals(rules(Checkout.text(pom)))) {
      return all(checkout, "the rules have changed since the baseline");
    }
    Set<Path> changed = new HashSet<>(checkout.changedSince(baseline.get()));
    changed.removeIf(file -> !file.toString().endsWith(".java"));
    Declarations parser = new Declarations();
    Set<Declaration> declarations = new HashSet<>();
    for (Path file : changed) {
      String now = Files.exists(file) ? Checkout.text(file) : "";
      checkout
          .textAt(baseline.get(), file)
          .ifPresent(old -> declarations.addAll(parser.differences(old, now)));
    }
    List<Path> all = all(checkout, "").files();
    Map<String, Set<String>> members = membersByType(declarations, all);
    Map<Path, List<Path>> classFiles = classFiles(checkout);
    List<Path> files =
        all.stream()
            .filter(
                f -> changed.contains(f) || uses(f, classFiles.getOrDefault(f, List.of()), members))
            .toList();
    long users = files.stream().filter(file -> !changed.contains(file)).count();
    return new LintScope(
        files,
        "%s have changed since %.8s, and %s use a changed declaration"
            .formatted(files.size() - users, baseline.get(), users));
  }

  /** The parts of the parent pom that decide what the lint reports. */
  private static List<String> rules(String pom) {
    return Checkout.matches(
        "(?s)(<(arg|errorprone\\.version|gjf\\.version|maven\\.compiler\\.release)>[^<]*|spotless-maven-plugin.*?</plugin>)",
        pom);
  }

  /** The changed members of each class. A class also has those that it inherits. */
  private static Map<String, Set<String>> membersByType(Set<Declaration> changed, List<Path> all) {
    Map<String, Set<String>> subtypes = new HashMap<>();
    for (Path file : all) {
      SUPERTYPES
          .matcher(Checkout.text(file))
          .results()
          .forEach(
              header -> {
                for (String supertype :
                    words(header.group(2).replaceAll("(?s)<[^<>]*>|\\bpermits\\b.*", " "))) {
                  subtypes.computeIfAbsent(supertype, k -> new HashSet<>()).add(header.group(1));
                }
              });
    }
    Map<String, Set<String>> members = new HashMap<>();
    for (Declaration declaration : changed) {
      List<String> types = new ArrayList<>(List.of(declaration.type()));
      for (int i = 0; i < types.size(); i++) {
        String type = types.get(i);
        boolean wholeType = declaration.member().equals(declaration.type());
        members
            .computeIfAbsent(type, k -> new HashSet<>())
            .add(wholeType ? type : declaration.member());
        subtypes.getOrDefault(type, Set.of()).stream()
            .filter(t -> !types.contains(t))
            .forEach(types::add);
      }
    }
    return members;
  }

  /** The class files of each source file. */
  private static Map<Path, List<Path>> classFiles(Checkout checkout) {
    Map<Path, List<Path>> bySource = new HashMap<>();
    for (Path module : checkout.modules()) {
      Map.of("target/classes", "src/main/java", "target/test-classes", "src/test/java")
          .forEach(
              (classes, sources) -> {
                for (Path file : Checkout.files(module.resolve(classes), ".class")) {
                  String name = module.resolve(classes).relativize(file).toString();
                  Path source =
                      module.resolve(sources).resolve(name.replaceFirst("[$.].*", ".java"));
                  bySource.computeIfAbsent(source, k -> new ArrayList<>()).add(file);
                }
              });
    }
    return bySource;
  }

  /** Class files name the types that the source only implies, as in {@code a.b().c()}. */
  private static boolean uses(
      Path source, List<Path> classFiles, Map<String, Set<String>> members) {
    Set<String> words = words(Checkout.text(source));
    classFiles.forEach(file -> words.addAll(words(Checkout.text(file))));
    return members.entrySet().stream()
        .anyMatch(
            e -> words.contains(e.getKey()) && e.getValue().stream().anyMatch(words::contains));
  }

  private static Set<String> words(String text) {
    return Checkout.matches("([A-Za-z_]\\w*)", text).stream()
        .collect(Collectors.toCollection(HashSet::new));
  }
}
