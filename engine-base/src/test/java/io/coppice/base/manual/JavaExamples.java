package io.coppice.base.manual;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/**
 * The Java blocks of the README and of {@code docs}, grouped by the libraries that they need. No
 * module has all of these libraries, so a test in a module that has them compiles each group.
 */
public enum JavaExamples {
  SPARK(
      "org\\.apache\\.spark|\\bspark\\.|\\bDataset<|format\\(\"coppice\"",
      "org.apache.spark.sql.*",
      "SparkSession spark;"),
  FRAMEWORKS("import (org\\.springframework|com\\.zaxxer|org\\.jooq|org\\.apache\\.ibatis)"),
  CLIENTS("import (org\\.apache\\.kafka|org\\.duckdb|io\\.coppice\\.examples)"),
  OTHERS("");

  private static final Path ROOT = Path.of(System.getProperty("coppice.root", ".."));
  private static final String LIBRARY_IMPORTS =
      "java.io.* java.math.* java.nio.file.* java.sql.* java.time.* java.util.*"
          + " java.util.concurrent.* java.util.function.* org.apache.arrow.memory.*"
          + " org.apache.arrow.vector.VectorSchemaRoot";
  private static final String VARIABLES =
      "io.coppice.engine.Engine engine; io.coppice.query.Session session;"
          + " io.coppice.engine.Table table; java.sql.Connection connection;"
          + " BufferAllocator allocator;";

  private final String sign;
  private final String imports;
  private final String variables;

  JavaExamples(String sign) {
    this(sign, "", "");
  }

  JavaExamples(String sign, String imports, String variables) {
    this.sign = sign;
    this.imports = imports;
    this.variables = variables;
  }

  /**
   * Compiles this group's blocks against the class path of the calling test. The property {@code
   * coppice.page} chooses pages.
   *
   * @return the compiler's errors, each with its page and line
   */
  public List<String> errors(Path output) throws IOException {
    Pattern chosen = Pattern.compile(System.getProperty("coppice.page", ""));
    List<Path> pages = new ArrayList<>(List.of(ROOT.resolve("README.md")));
    try (Stream<Path> files = Files.walk(ROOT.resolve("docs"))) {
      files.filter(file -> file.toString().endsWith(".md")).sorted().forEach(pages::add);
    }
    List<String> errors = new ArrayList<>();
    String importLine = importLine();
    for (Path page : pages) {
      String name = ROOT.relativize(page).toString();
      if (chosen.matcher(name).find()) {
        errors.addAll(errors(name, Files.readString(page), importLine, output));
      }
    }
    return errors;
  }

  /** Compiles this group's blocks of one page together, so that they can use each other. */
  public List<String> errors(String name, String page, Path output) throws IOException {
    return errors(name, page, importLine(), output);
  }

  private List<String> errors(String name, String page, String importLine, Path output)
      throws IOException {
    List<JavaFileObject> sources =
        JavaBlock.of(page).stream()
            .filter(block -> groupOf(block) == this)
            .map(block -> file(block.fileName(), block.source(importLine, VARIABLES + variables)))
            .toList();
    if (sources.isEmpty()) {
      return List.of();
    }
    DiagnosticCollector<JavaFileObject> found = new DiagnosticCollector<>();
    JavaCompiler javac = ToolProvider.getSystemJavaCompiler();
    List<String> options = List.of("-proc:none", "-d", output.toString());
    try (StandardJavaFileManager files = javac.getStandardFileManager(null, null, null)) {
      javac.getTask(null, files, found, options, null, sources).call();
    }
    return found.getDiagnostics().stream()
        .filter(error -> error.getKind() == Diagnostic.Kind.ERROR)
        .map(error -> name + ":" + error.getLineNumber() + ": " + error.getMessage(Locale.ROOT))
        .toList();
  }

  private static JavaExamples groupOf(JavaBlock block) {
    return Stream.of(values())
        .filter(group -> Pattern.compile(group.sign).matcher(block.given() + block.code()).find())
        .findFirst()
        .orElseThrow();
  }

  private String importLine() throws IOException {
    List<String> names = new ArrayList<>(List.of((LIBRARY_IMPORTS + " " + imports).split(" ")));
    try (Stream<Path> modules = Files.list(ROOT)) {
      for (Path sources : modules.map(module -> module.resolve("src/main/java")).toList()) {
        if (Files.isDirectory(sources)) {
          names.addAll(apiImports(sources));
        }
      }
    }
    return names.stream().map(name -> "import " + name + ";").collect(Collectors.joining());
  }

  /** The API packages of a module, if that module is on the class path. */
  private static List<String> apiImports(Path sources) throws IOException {
    List<String> names = new ArrayList<>();
    try (Stream<Path> files = Files.walk(sources)) {
      for (Path info : files.filter(file -> file.endsWith("package-info.java")).toList()) {
        String folder = sources.relativize(info.getParent()).toString().replace('\\', '/');
        if (ClassLoader.getSystemResource(folder) != null
            && Files.readString(info).contains("<p>Public API.")) {
          names.add(folder.replace('/', '.') + ".*");
        }
      }
    }
    return names;
  }

  private static JavaFileObject file(String name, String source) {
    return new SimpleJavaFileObject(URI.create("string:///" + name), JavaFileObject.Kind.SOURCE) {
      @Override
      public CharSequence getCharContent(boolean ignoreEncodingErrors) {
        return source;
      }
    };
  }
}
