package io.coppice.architecture.ci;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/**
 * Runs javac's warnings and Error Prone, with the options of the parent pom, on the files of {@link
 * LintScope} and against the compiled classes. The argument {@code all} takes every file. Error
 * Prone must be on the class path. The files are listed in {@code target/ci/lint-files}, for the
 * formatter. It also applies the rule of {@link ConstantNames}.
 */
final class Lint {
  private Lint() {}

  public static void main(String[] arguments) throws IOException {
    Checkout checkout = Checkout.current();
    LintScope scope =
        List.of(arguments).contains("all")
            ? LintScope.all(checkout, "all were asked for")
            : LintScope.sinceBaseline(checkout);
    System.out.printf("Note: lint of %s files: %s%n", scope.files().size(), scope.reason());
    Path classes = Files.createDirectories(checkout.root().resolve("target/ci/lint-classes"));
    Files.write(
        classes.resolveSibling("lint-files"), scope.files().stream().map(Path::toString).toList());

    String pom = Checkout.text(checkout.root().resolve("pom.xml"));
    List<String> options = new ArrayList<>(Checkout.matches("<arg>([^<]*)</arg>", pom));
    if (options.stream().noneMatch(option -> option.startsWith("-Xplugin:ErrorProne"))) {
      throw new IllegalStateException("pom.xml has no <arg> that starts Error Prone");
    }
    options.addAll(
        List.of("--release", Checkout.matches("<maven.compiler.release>(\\d+)", pom).get(0)));
    options.addAll(List.of("-proc:none", "-implicit:none", "-g", "-d", classes.toString()));
    List<String> misnamed =
        ConstantNames.findings(checkout, ConstantNames.EXEMPT_COMMIT, scope.files());
    misnamed.forEach(finding -> System.out.println("[ERROR] " + finding));
    boolean clean = misnamed.isEmpty();
    for (Path module : checkout.modules()) {
      List<Path> files = scope.files().stream().filter(file -> file.startsWith(module)).toList();
      clean &= files.isEmpty() || check(files, options, checkout.classPath(module));
    }
    System.exit(clean ? 0 : 1);
  }

  private static boolean check(List<Path> files, List<String> common, List<String> classPath)
      throws IOException {
    List<String> options = new ArrayList<>(common);
    options.addAll(List.of("-cp", String.join(File.pathSeparator, classPath)));
    JavaCompiler javac = ToolProvider.getSystemJavaCompiler();
    DiagnosticCollector<JavaFileObject> diagnostics = new DiagnosticCollector<>();
    boolean clean;
    try (StandardJavaFileManager manager = javac.getStandardFileManager(null, null, UTF_8)) {
      clean =
          javac
              .getTask(
                  null,
                  manager,
                  diagnostics,
                  options,
                  null,
                  manager.getJavaFileObjectsFromPaths(files))
              .call();
    }
    for (Diagnostic<? extends JavaFileObject> found : diagnostics.getDiagnostics()) {
      // javac's warning about sun.misc.Unsafe cannot be suppressed.
      boolean warning =
          found.getKind() != Diagnostic.Kind.NOTE
              && found.getSource() != null
              && !found.getCode().equals("compiler.warn.sun.proprietary");
      if (warning || found.getKind() == Diagnostic.Kind.ERROR) {
        System.out.println("[ERROR] " + found);
        clean = false;
      }
    }
    return clean;
  }
}
