package io.coppice.base.manual;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A block of Java on a page of the manual. CONTRIBUTING.md describes the notation.
 *
 * @param line the number of the page's line that holds the first line of the code
 * @param given the imports and members of the comment above the block
 */
record JavaBlock(int line, String code, String given) {
  private static final Pattern BLOCK =
      Pattern.compile(
          "(?ms)(?:<!-- (given|not compiled): ((?:(?!-->).)+)-->\\s*?)?^ *```java *\n(.*?)^ *```");
  private static final Pattern COMMENTS = Pattern.compile("(?s)\\A(\\s|//[^\n]*|/\\*.*?\\*/)*");
  private static final Pattern IMPORT = Pattern.compile("\\bimport (static )?[\\w.*]+;");
  private static final Pattern PUBLIC_TYPE =
      Pattern.compile("(?m)^public (?:\\w+ )*?(?:class|record|interface|enum) (\\w+)");

  /** The blocks of a page, except those that it exempts. */
  static List<JavaBlock> of(String page) {
    List<JavaBlock> blocks = new ArrayList<>();
    for (Matcher block = BLOCK.matcher(page); block.find(); ) {
      if (!"not compiled".equals(block.group(1))) {
        int line = (int) page.substring(0, block.start(3)).lines().count() + 1;
        String code = block.group(3).stripTrailing().stripIndent();
        blocks.add(new JavaBlock(line, code, block.group(2) == null ? "" : block.group(2)));
      }
    }
    return blocks;
  }

  /** The name that the compiler demands for the block's file. */
  String fileName() {
    Matcher type = PUBLIC_TYPE.matcher(code);
    return (beginsWith("import |package ") && type.find() ? type.group(1) : "Line" + line)
        + ".java";
  }

  /**
   * The block as a source file, in which each line has the number that it has on the page.
   *
   * @param imports the imports that every fragment gets, on one line
   * @param variables the fields that every fragment gets, on one line
   */
  String source(String imports, String variables) {
    String above = "\n".repeat(line - 1);
    if (beginsWith("import |package ")) {
      return above + code;
    }
    String declared = given.replace('\n', ' ');
    String head =
        imports
            + IMPORT.matcher(declared).results().map(i -> i.group()).collect(Collectors.joining())
            // The fields are in a superclass, so that the comment may declare their names anew.
            + "class Variables%s {%s} class Line%s extends Variables%s {"
                .formatted(line, variables, line, line)
            + IMPORT.matcher(declared).replaceAll("");
    return beginsWith("public |private |static |@")
        ? head + above + code + "\n}"
        : head + "void example() throws Throwable {" + above + code + "\n}}";
  }

  private boolean beginsWith(String words) {
    return Pattern.compile(words).matcher(COMMENTS.matcher(code).replaceFirst("")).lookingAt();
  }
}
