package io.coppice.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The parser also fails when the heap is full. No caller may take that for a fault of the text. */
class ParserCatchesTest {
  /** The formatter indents the three lines alike. */
  private static final Pattern TRY_CATCH =
      Pattern.compile(
          "^( +)try [^\\n]*(?=((?:\\n\\1 [^\\n]*)*+)\\n\\1\\} catch \\([^)]*(?:Engine|Runtime)Exception[^\\n]*((?:\\n\\1 [^\\n]*)*+))",
          Pattern.MULTILINE);

  private static final Pattern PARSES = Pattern.compile("\\bParser(\\.|::)");

  @Test
  void eachCatchAroundTheParserThrowsOrCallsRethrowIfFull() throws IOException {
    List<String> catches = new ArrayList<>();
    for (ProjectModule module : ProjectModule.all()) {
      for (Path file : module.sources()) {
        for (Matcher found = TRY_CATCH.matcher(Files.readString(file)); found.find(); ) {
          if (PARSES.matcher(found.group(2)).find()) {
            catches.add(file.getFileName() + ":" + found.group(3));
          }
        }
      }
    }
    assertThat(catches).hasSizeGreaterThan(10);
    assertThat(catches.stream().filter(text -> !text.contains("throw"))).isEmpty();
  }
}
