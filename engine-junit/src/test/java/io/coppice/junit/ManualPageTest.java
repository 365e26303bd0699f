package io.coppice.junit;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ManualPageTest {
  @Test
  void theExamplesCompileAndPassSideBySide(@TempDir Path directory) throws Exception {
    String page =
        Files.readString(Path.of(System.getProperty("coppice.root", ".."), "docs/java/junit.md"));
    List<String> arguments =
        new ArrayList<>(List.of("-proc:none", "-cp", System.getProperty("java.class.path")));
    List<String> names = new ArrayList<>();
    for (MatchResult block :
        Pattern.compile("(?s)```java\n(.*?class (\\w+).*?)```").matcher(page).results().toList()) {
      names.add(block.group(2));
      arguments.add(
          Files.writeString(directory.resolve(block.group(2) + ".java"), block.group(1))
              .toString());
    }
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, arguments.toArray(String[]::new)))
        .isZero();
    try (URLClassLoader loader =
        new URLClassLoader(new URL[] {directory.toUri().toURL()}, getClass().getClassLoader())) {
      List<Class<?>> classes = new ArrayList<>();
      for (String name : names) {
        classes.add(loader.loadClass(name));
      }
      TestRuns.assertPass(3, classes.toArray(Class<?>[]::new));
    }
  }
}
