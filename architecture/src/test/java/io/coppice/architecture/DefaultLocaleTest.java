package io.coppice.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.BinaryTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.ConditionalExpressionTree;
import com.sun.source.tree.ExpressionTree;
import com.sun.source.tree.IdentifierTree;
import com.sun.source.tree.LiteralTree;
import com.sun.source.tree.MemberReferenceTree;
import com.sun.source.tree.MemberSelectTree;
import com.sun.source.tree.MethodInvocationTree;
import com.sun.source.tree.ParenthesizedTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreeScanner;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * No code formats a number in the JVM's default locale, which may have other digits or a decimal
 * comma. This also covers the tests that {@code mvn verify} does not run. Error Prone finds the
 * changes of case that lack a locale.
 */
class DefaultLocaleTest {
  /** A conversion that depends on the locale. It counts if it is escaped for a second format. */
  private static final Pattern LOCAL_CONVERSION =
      Pattern.compile("%(\\d+\\$)?[-+0,(<]*\\d*(\\.\\d+)?[dfegS]");

  private static final Pattern STRING_FORMAT = Pattern.compile("String\\.format\\(\\s*+(?!Locale)");

  /** Classes and methods that take the default locale. */
  private static final Pattern LOCAL_CALL =
      Pattern.compile(
          "import java\\.text\\.\\w*Format\\b|\\bCalendar\\.getInstance\\(\\)"
              + "|\\.ofPattern\\((?![^;]*Locale)|\\.toFormatter\\(\\)");

  @Test
  void noFormatDependsOnTheDefaultLocale() throws IOException {
    List<Path> files =
        ProjectModule.all().stream()
            .flatMap(
                module -> Stream.concat(module.sources().stream(), module.testSources().stream()))
            .toList();
    assertThat(findings(files))
        .as("write %s for a whole number, or call String.format(Locale.ROOT, ...)", "%s")
        .isEmpty();
  }

  @Test
  void mainCodeGivesALocaleToEachFormatter() {
    assertThat(ProjectModule.all().stream().flatMap(module -> module.sources().stream()))
        .filteredOn(file -> LOCAL_CALL.matcher(ProjectModule.text(file)).find())
        .isEmpty();
  }

  @Test
  void plantedFormatsAreFound(@TempDir Path directory) throws IOException {
    String source =
        """
        class Planted {
          static final String ROWS = "numbers(%d)";
          void run(String format, Object... values) {
            "%s %% d %016x".formatted(values);
            String.format(Locale.ROOT, "%d", 1);
            out.printf(Locale.ROOT, ROWS, 1);
            ("%1$02d" + " rows").formatted(1);
            ROWS.formatted(1);
            stream.map("%,d"::formatted);
            out.printf("%.1f%n", 1.0);
            String.format(format, values);
            "%s VALUES (%%d)".formatted(table);
          }
        }
        """;
    assertThat(findings(List.of(Files.writeString(directory.resolve("Planted.java"), source))))
        .map(finding -> finding.replaceAll(".*\\.java:| .*", ""))
        .containsExactly("7", "8", "9", "10", "11", "12");
  }

  private static List<String> findings(List<Path> files) throws IOException {
    List<Path> suspects =
        files.stream().filter(file -> mayFormat(ProjectModule.text(file))).toList();
    List<String> findings = new ArrayList<>();
    JavaCompiler javac = ToolProvider.getSystemJavaCompiler();
    try (StandardJavaFileManager manager =
        javac.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
      JavacTask task =
          (JavacTask)
              javac.getTask(
                  null,
                  manager,
                  null,
                  List.of("-proc:none"),
                  null,
                  manager.getJavaFileObjectsFromPaths(suspects));
      for (CompilationUnitTree unit : task.parse()) {
        for (Tree call : localFormats(unit)) {
          long start = Trees.instance(task).getSourcePositions().getStartPosition(unit, call);
          findings.add(
              "%s:%s %.80s"
                  .formatted(
                      unit.getSourceFile().getName(),
                      unit.getLineMap().getLineNumber(start),
                      call));
        }
      }
    }
    return findings;
  }

  private static boolean mayFormat(String source) {
    return STRING_FORMAT.matcher(source).find()
        || ((source.contains("formatted") || source.contains("printf("))
            && LOCAL_CONVERSION.matcher(source).find());
  }

  /** The calls that lack a locale and need one. A variable counts if its own file fills it. */
  private static List<Tree> localFormats(CompilationUnitTree unit) {
    List<Tree> all = descendants(unit);
    Set<String> localNames = new HashSet<>();
    for (Tree tree : all) {
      if (tree instanceof VariableTree variable && isLocal(variable.getInitializer(), Set.of())) {
        localNames.add(variable.getName().toString());
      }
    }
    return all.stream().filter(tree -> lacksLocale(tree, localNames)).toList();
  }

  private static boolean lacksLocale(Tree tree, Set<String> localNames) {
    if (tree instanceof MemberReferenceTree reference) {
      return reference.getName().contentEquals("formatted")
          && isLocal(reference.getQualifierExpression(), localNames);
    }
    if (!(tree instanceof MethodInvocationTree call
        && call.getMethodSelect() instanceof MemberSelectTree method)) {
      return false;
    }
    return switch (method.getIdentifier().toString()) {
      case "formatted" -> isLocal(method.getExpression(), localNames);
      case "printf" -> isLocal(call.getArguments().get(0), localNames);
      case "format" -> {
        if (!method.getExpression().toString().equals("String")) {
          yield false;
        }
        // A format from a caller may have any conversion.
        ExpressionTree first = call.getArguments().get(0);
        yield first instanceof LiteralTree
            ? isLocal(first, localNames)
            : !first.toString().matches(".*[lL]ocale.*");
      }
      default -> false;
    };
  }

  /** Whether a literal, a variable or a concatenation of these has a local conversion. */
  private static boolean isLocal(ExpressionTree format, Set<String> localNames) {
    if (format instanceof LiteralTree literal) {
      return literal.getValue() instanceof String text && LOCAL_CONVERSION.matcher(text).find();
    } else if (format instanceof IdentifierTree name) {
      return localNames.contains(name.getName().toString());
    } else if (format instanceof ParenthesizedTree brackets) {
      return isLocal(brackets.getExpression(), localNames);
    } else if (format instanceof ConditionalExpressionTree choice) {
      return isLocal(choice.getTrueExpression(), localNames)
          || isLocal(choice.getFalseExpression(), localNames);
    }
    return format instanceof BinaryTree sum
        && (isLocal(sum.getLeftOperand(), localNames)
            || isLocal(sum.getRightOperand(), localNames));
  }

  private static List<Tree> descendants(Tree root) {
    List<Tree> all = new ArrayList<>();
    new TreeScanner<Void, Void>() {
      @Override
      public Void scan(Tree tree, Void unused) {
        if (tree != null) {
          all.add(tree);
        }
        return super.scan(tree, null);
      }
    }.scan(root, null);
    return all;
  }
}
