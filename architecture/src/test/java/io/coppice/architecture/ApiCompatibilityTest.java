package io.coppice.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Programs written against an earlier release keep compiling and linking. */
class ApiCompatibilityTest {
  @TempDir Path directory;

  @Test
  void everyPublicSignatureOfEveryReleaseIsKept() throws IOException {
    Path current =
        Signatures.write(
            ProjectModule.built().stream().map(ProjectModule::classes).toList(),
            directory.resolve("current.jar"));
    List<Path> releases =
        ProjectModule.files(ProjectModule.ROOT.resolve("architecture/api"), ".jar");
    assertThat(releases).as("recorded releases").isNotEmpty();
    for (Path release : releases) {
      assertThat(Signatures.breaks(release, current))
          .as("incompatible changes since %s; add, or deprecate and forward", release.getFileName())
          .isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          class A { public void f() {} }            | class A {}                                 | METHOD_REMOVED
          class A { protected void f() {} }         | class A { void f() {} }                    | METHOD_LESS_ACCESSIBLE
          class A { public static class B {} }      | class A {}                                 | CLASS_REMOVED
          class A {}                                | final class A {}                           | CLASS_NOW_NOT_EXTENDABLE
          enum A { X, Y }                           | enum A { X }                               | FIELD_REMOVED
          record A(int x) {}                        | record A(int x, int y) {}                  | CONSTRUCTOR_REMOVED
          interface A {}                            | interface A { void f(); }                  | METHOD_ADDED_TO_INTERFACE
          interface A {}                            | interface A extends Runnable {}            | METHOD_ABSTRACT_ADDED_IN_IMPLEMENTED_INTERFACE
          interface A { default void f() {} }       | interface A { void f(); }                  | METHOD_NOW_ABSTRACT
          interface A {}                            | sealed interface A { record B() implements A {} } | CLASS_NOW_SEALED
          abstract class A {}                       | abstract class A { protected abstract void f(); } | METHOD_ABSTRACT_ADDED_TO_CLASS
          interface A { void f(); }                 | interface A { void f() throws Exception; } | METHOD_NOW_THROWS_CHECKED_EXCEPTION
          interface A { Iterable<Long> f(); }       | interface A { Iterable<Byte> f(); }        | GENERICS_CHANGED
          class A implements Cloneable {}           | class A {}                                 | INTERFACE_REMOVED
          """)
  void anIncompatibleChangeIsFound(String before, String after, String change) throws IOException {
    assertThat(Signatures.breaks(compiled(before), compiled(after)))
        .anyMatch(line -> line.endsWith(change));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          class A { void f() {} A(int x) {} } | class A { public void g() {} }
          interface A {}          | interface A { default void f() {} static void g() {} }
          interface A { void f(); } | interface A { default void f() {} }
          enum A { X }            | enum A { X, Y }
          record A(int x) {}      | record A(int x, int y) { public A(int x) { this(x, 0); } }
          sealed interface A { record B(int x) implements A {} } | sealed interface A { int x(); record B(int x) implements A {} }
          """)
  void aCompatibleChangeIsAccepted(String before, String after) throws IOException {
    assertThat(Signatures.breaks(compiled(before), compiled(after))).isEmpty();
  }

  private Path compiled(String type) throws IOException {
    Path classes = Files.createTempDirectory(directory, "classes");
    Path source = Files.writeString(classes.resolve("A.java"), "package sample; public " + type);
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, "-proc:none", "-cp", classes.toString(), source.toString()))
        .isZero();
    return Signatures.write(List.of(classes), classes.resolve("signatures.jar"));
  }
}
