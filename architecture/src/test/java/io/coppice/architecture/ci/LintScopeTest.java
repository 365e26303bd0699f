package io.coppice.architecture.ci;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LintScopeTest {
  private static final String BASE =
      "class Base { int size() { return 1; } Kind kind() { return null; } }";

  @TempDir Path root;
  private Checkout checkout;

  private void write(String file, String text) throws IOException {
    Files.createDirectories(root.resolve(file).getParent());
    Files.writeString(root.resolve(file), text);
  }

  private void source(String name, String text) throws IOException {
    write("m/src/main/java/" + name + ".java", text);
  }

  private String git(String arguments) {
    return checkout.git(arguments.split(" ", -1)).orElseThrow();
  }

  private List<String> scope() {
    return LintScope.sinceBaseline(checkout).files().stream().map(Checkout::stem).toList();
  }

  @BeforeEach
  void commitTheBaseline() throws IOException {
    checkout = new Checkout(root);
    write("pom.xml", "<arg>-Xlint</arg>");
    write("m/pom.xml", "");
    source("Base", BASE);
    source("Derived", "class Derived extends Base {}");
    source("Kind", "enum Kind { A }");
    source("Sizer", "class Sizer { int of(Derived d) { return d.size(); } }");
    source("Switcher", "class Switcher { void on(Base b) { switch (b.kind()) { case A: } } }");
    Stream<String> sources = Checkout.sources(root.resolve("m")).stream().map(Path::toString);
    String[] arguments =
        Stream.concat(Stream.of("-proc:none", "-d", root + "/m/target/classes"), sources)
            .toArray(String[]::new);
    assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments)).isZero();
    git("init -q");
    git("add -A");
    git(
        "-c user.name=test -c user.email=test@localhost -c commit.gpgsign=false commit -qm baseline");
    write(".ci/baseline", git("rev-parse HEAD"));
  }

  @Test
  void aNewFileAndAChangedBodyConcernNoOtherFile() throws IOException {
    assertThat(scope()).isEmpty();
    source("Base", BASE.replace("1", "2"));
    source("Added", "class Added {}");
    assertThat(scope()).containsExactly("Added", "Base");
  }

  @Test
  void aChangedMethodConcernsItsCallersAlsoThroughASubclass() throws IOException {
    source("Base", BASE.replace("int size", "@Deprecated int size"));
    assertThat(scope()).containsExactly("Base", "Sizer");
  }

  @Test
  void aNewEnumConstantConcernsASwitchThatDoesNotNameTheEnum() throws IOException {
    source("Kind", "enum Kind { A, B }");
    assertThat(scope()).containsExactly("Base", "Kind", "Switcher");
  }

  @Test
  void onlyANewConstantMustSayMaxOrMin() throws IOException {
    String old = "  static final int MOST_ROWS = 1;\n";
    source("Limits", "class Limits {\n" + old + "}");
    source("Moved", "class Moved {\n  static final int MOST_PARTS = 1;\n}");
    git("add -A");
    git("-c user.name=test -c user.email=test@localhost -c commit.gpgsign=false commit -qm old");
    git("mv m/src/main/java/Moved.java m/src/main/java/Renamed.java");
    source(
        "Limits",
        "class Limits {\n" + old + "  private static final long LEAST_BYTES =\n MOST_ROWS;\n}");
    assertThat(ConstantNames.findings(checkout, "HEAD", Checkout.sources(root.resolve("m"))))
        .containsExactly(
            "m/src/main/java/Limits.java: name the constant MIN_BYTES, not LEAST_BYTES");
  }

  @Test
  void otherRulesConcernAllFiles() throws IOException {
    write("pom.xml", "<arg>-Xlint:all</arg>");
    assertThat(scope()).hasSize(5);
  }

  @Test
  void theLintOfAFullCheckCountsOnceItHasPassed() throws IOException {
    String began = git("rev-parse HEAD").strip();
    source("Checked", "class Checked {}");
    git("add -A");
    git("-c user.name=test -c user.email=test@localhost -c commit.gpgsign=false commit -qm next");
    source("Added", "class Added {}");

    write(".ci/full-progress.tsv", "models\t" + git("rev-parse HEAD"));
    assertThat(scope()).containsExactly("Added", "Checked");
    write(".ci/full-progress.tsv", "lint\t" + git("rev-parse HEAD"));
    assertThat(scope()).containsExactly("Added");
    write(".ci/full-progress.tsv", "");
    write(".ci/baseline", began + "\nlint\t" + git("rev-parse HEAD"));
    assertThat(scope()).containsExactly("Added");
  }

  @Test
  void withoutTheBaselineAllFilesAreChecked() throws IOException {
    write(".ci/baseline", "0123456789".repeat(4));
    assertThat(scope()).hasSize(5);
  }
}
