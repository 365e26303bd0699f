package io.coppice.architecture.ci;

import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.platform.engine.TestTag;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * A test class of a module.
 *
 * @param tags the tags of its tests, without those of tests tagged {@code hunt}
 * @param seeded whether it uses {@code Seeds}, itself or through other test code
 */
record TestClass(Path module, String name, Set<String> tags, boolean seeded) {
  private static final List<String> LONG_TAGS = List.of("slow", "sweep", "peer");
  static final String ALL_TESTS = "!hunt";
  static final String QUICK_TESTS = "!slow & !peer & !hunt";
  static final String KEPT_TESTS = "kept & !hunt";

  /** The modules that {@code mvn verify} leaves out. All their tests count as long. */
  private static final List<String> OPTIONAL_MODULES = List.of("bench", "engine-spark");

  /** Surefire's default. */
  private static final Pattern TEST_NAME = Pattern.compile("Test.*|.*(Test|Tests|TestCase)");

  String simpleName() {
    return name.substring(name.lastIndexOf('.') + 1);
  }

  String moduleName() {
    return module.getFileName().toString();
  }

  boolean isLong() {
    return OPTIONAL_MODULES.contains(moduleName()) || LONG_TAGS.stream().anyMatch(tags::contains);
  }

  /** The tag expression for the tests that {@code .ci/run build} leaves out or runs small. */
  String longTests() {
    return OPTIONAL_MODULES.contains(moduleName())
        ? ALL_TESTS
        : "(" + String.join(" | ", LONG_TAGS) + ") & !hunt";
  }

  /** The name of the class in a source file. */
  static String nameOf(Path source) {
    return source
        .toString()
        .replace(File.separatorChar, '.')
        .replaceAll(".*\\.src\\.test\\.java\\.|\\.java$", "");
  }

  /** Asks JUnit for the test classes of a module. A class that does not load is an error. */
  static List<TestClass> discover(Checkout checkout, Path module) throws IOException {
    List<Path> sources = Checkout.files(module.resolve("src/test/java"), ".java");
    Set<Path> seeded = usersOfSeeds(sources);
    List<URL> urls = new ArrayList<>();
    for (String entry : checkout.classPath(module)) {
      urls.add(Path.of(entry).toUri().toURL());
    }
    List<TestClass> classes = new ArrayList<>();
    Launcher launcher = LauncherFactory.create();
    try (URLClassLoader loader = new URLClassLoader(urls.toArray(URL[]::new), new OnlyJunit())) {
      for (Path source : sources) {
        if (TEST_NAME.matcher(Checkout.stem(source)).matches()) {
          TestPlan plan =
              launcher.discover(
                  LauncherDiscoveryRequestBuilder.request()
                      .selectors(selectClass(loader, nameOf(source)))
                      .filters(TagFilter.includeTags(ALL_TESTS))
                      .build());
          Set<String> tags = new HashSet<>();
          plan.getRoots().stream()
              .flatMap(engine -> plan.getDescendants(engine).stream())
              .flatMap(test -> test.getTags().stream())
              .map(TestTag::getName)
              .forEach(tags::add);
          if (plan.containsTests()) {
            classes.add(new TestClass(module, nameOf(source), tags, seeded.contains(source)));
          }
        }
      }
    }
    return classes;
  }

  /** Shares JUnit with a module. Its own classes must all come from one loader. */
  private static final class OnlyJunit extends ClassLoader {
    OnlyJunit() {
      super(getPlatformClassLoader());
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
      return name.startsWith("org.junit.") ? Class.forName(name) : super.findClass(name);
    }
  }

  private static Set<Path> usersOfSeeds(List<Path> sources) {
    Set<Path> users = new HashSet<>();
    List<String> names = new ArrayList<>(List.of("Seeds"));
    List<String> texts = sources.stream().map(Checkout::text).toList();
    for (int i = 0; i < names.size(); i++) {
      Pattern use = Pattern.compile("\\b" + names.get(i) + "\\b");
      for (int k = 0; k < sources.size(); k++) {
        Path source = sources.get(k);
        if (texts.get(k).contains(names.get(i))
            && use.matcher(texts.get(k)).find()
            && users.add(source)
            && !Checkout.stem(source).endsWith("Test")) {
          names.add(Checkout.stem(source));
        }
      }
    }
    return users;
  }
}
