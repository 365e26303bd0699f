package io.coppice.architecture;

import java.io.IOException;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.DocumentationTool;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/**
 * Runs javadoc on the "Public API" packages. The standard doclet cannot filter by an annotation, so
 * it gets a copy of the sources in which each {@code @Internal} member is hidden.
 *
 * <p>The profile {@code release} runs this file as a source program, so it uses only the JDK.
 */
public final class ApiJavadoc {
  private static final Pattern INTERNAL_TYPE = Pattern.compile("^@Internal$", Pattern.MULTILINE);

  /** The Javadoc of a member, if it has one, and its annotations up to {@code @Internal}. */
  private static final Pattern INTERNAL_MEMBER =
      Pattern.compile(
          "(?:/\\*\\*(?:[^*]++|\\*(?!/))*+\\*/\\s*+)?((?:@\\w+.*\\n\\s*+)*?@Internal\\b)");

  private ApiJavadoc() {}

  /**
   * Writes the content of a module's Javadoc jar. The arguments are its source root, the licence, a
   * directory to replace, and options of javadoc. A module without sources gets none.
   */
  public static void main(String[] arguments) throws IOException {
    Path root = Path.of(arguments[0]);
    Path output = Path.of(arguments[2]);
    if (!Files.isDirectory(root)) {
      return;
    }
    try (Stream<Path> stale = Files.walk(Files.createDirectories(output))) {
      for (Path file : stale.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
    Path pages = output.resolve("pages");
    Files.copy(
        Path.of(arguments[1]),
        Files.createDirectories(pages.resolve("META-INF")).resolve("LICENSE"));
    List<Path> files = copyApi(root, output.resolve("sources"));
    if (files.isEmpty()) {
      Files.writeString(
          pages.resolve("index.html"),
          "<!DOCTYPE html><title>Coppice</title><p>All packages of this module are internal.\n");
    } else {
      run(
          files,
          System.getProperty("java.class.path"),
          pages,
          List.of(arguments).subList(3, arguments.length));
    }
  }

  /** Whether the text of a {@code package-info.java} marks its package as API. */
  static boolean marksApi(String packageInfo) {
    return packageInfo.contains("\n * <p>Public API.");
  }

  /** Copies the API's files of a source root into a directory, and returns the copies. */
  static List<Path> copyApi(Path root, Path directory) throws IOException {
    List<Path> copies = new ArrayList<>();
    try (Stream<Path> files = Files.walk(root)) {
      for (Path file : files.filter(one -> one.toString().endsWith(".java")).sorted().toList()) {
        Path packageInfo = file.resolveSibling("package-info.java");
        String text = Files.readString(file);
        if (Files.exists(packageInfo)
            && marksApi(Files.readString(packageInfo))
            && !INTERNAL_TYPE.matcher(text).find()) {
          Path copy = directory.resolve(root.relativize(file));
          Files.createDirectories(copy.getParent());
          copies.add(Files.writeString(copy, hidden(text)));
        }
      }
    }
    return copies;
  }

  private static String hidden(String source) {
    return INTERNAL_MEMBER
        .matcher(source)
        .replaceAll(member -> Matcher.quoteReplacement("/** @hidden */ " + member.group(1)));
  }

  static void run(List<Path> files, String classPath, Path pages, List<String> moreOptions)
      throws IOException {
    DocumentationTool javadoc = ToolProvider.getSystemDocumentationTool();
    StringWriter log = new StringWriter();
    try (StandardJavaFileManager manager =
        javadoc.getStandardFileManager(null, Locale.ROOT, StandardCharsets.UTF_8)) {
      List<String> options =
          new ArrayList<>(
              List.of(
                  "-d",
                  pages.toString(),
                  "-classpath",
                  classPath,
                  "-windowtitle",
                  "Coppice",
                  "-doctitle",
                  "The API of Coppice",
                  "-Xdoclint:none",
                  "-notimestamp",
                  "-docencoding",
                  "UTF-8",
                  "-quiet"));
      options.addAll(moreOptions);
      if (!javadoc
          .getTask(log, manager, null, null, options, manager.getJavaFileObjectsFromPaths(files))
          .call()) {
        throw new IOException("javadoc has failed:\n" + log);
      }
    }
  }
}
