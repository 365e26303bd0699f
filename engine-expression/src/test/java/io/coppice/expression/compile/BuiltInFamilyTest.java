package io.coppice.expression.compile;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class BuiltInFamilyTest {
  @Test
  void theIndexHasEachFunctionInItsFamily() throws IOException {
    StringBuilder index = new StringBuilder();
    for (BuiltInFamily family : BuiltInFamily.values()) {
      Set<String> names = new TreeSet<>();
      family.declare((declaration, function) -> names.add(declaration.name()));
      index.append(family).append(' ').append(String.join(" ", names)).append('\n');
    }
    Path file =
        Path.of(
            System.getProperty("coppice.root"),
            "engine-expression/src/main/resources/io/coppice/expression/compile",
            BuiltInFamily.INDEX);
    if (System.getProperty("coppice.write") != null) {
      Files.writeString(file, index);
    }
    assertThat(file).as("run this test with -Dcoppice.write").hasContent(index.toString());
  }

  @Test
  void aFunctionLoadsOnlyItsFamily() {
    assertThat(BuiltInFamily.declaring("plus")).containsExactly(BuiltInFamily.ARITHMETIC);
    assertThat(BuiltInFamily.declaring("unlisted")).containsExactly(BuiltInFamily.values());
  }
}
