package io.coppice.language.parse;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DynamicType;
import io.coppice.language.type.DataType.JsonType;
import io.coppice.language.type.DataType.VariantType;
import io.coppice.language.type.PlainType;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Reads and checks the arguments of Variant, Dynamic and JSON. */
final class SemiStructuredTypes {
  private static final int MAX_TYPED_PATHS = 1000;

  private final TypeParser parser;
  private final Map<String, DataType> typed = new LinkedHashMap<>();
  private final List<String> skipped = new ArrayList<>();
  private final List<String> patterns = new ArrayList<>();
  private int maxPaths = JsonType.DEFAULT_PATHS;
  private int maxTypes = DynamicType.DEFAULT_TYPES;

  private SemiStructuredTypes(TypeParser parser) {
    this.parser = parser;
  }

  static DataType variant(TypeParser parser) {
    Set<DataType> members = new HashSet<>();
    arguments(parser, () -> members.add(parser.type()));
    members.remove(PlainType.NOTHING);
    for (DataType member : members) {
      if (!VariantType.canHold(member)) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "%s cannot be inside Variant, which has a NULL of its own",
            member.text());
      }
    }
    if (members.isEmpty() || members.size() > VariantType.MOST_MEMBERS) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "Variant takes 1 to %d types, not %d",
          VariantType.MOST_MEMBERS,
          members.size());
    }
    return new VariantType(List.copyOf(members));
  }

  static DataType dynamic(TypeParser parser) {
    SemiStructuredTypes read = new SemiStructuredTypes(parser);
    arguments(
        parser,
        () -> {
          String name = parser.name();
          if (!name.equals("max_types") || !parser.accept('=')) {
            throw EngineException.of(
                ErrorCode.UNEXPECTED_AST_STRUCTURE, "Dynamic takes max_types=N, not %s", name);
          }
          read.maxTypes = read.limit(name, DynamicType.MOST_TYPES);
        });
    return new DynamicType(read.maxTypes);
  }

  static DataType json(TypeParser parser) {
    SemiStructuredTypes read = new SemiStructuredTypes(parser);
    arguments(parser, read::jsonArgument);
    return read.checkedJson();
  }

  private static void arguments(TypeParser parser, Runnable argument) {
    if (parser.accept('(') && !parser.accept(')')) {
      do {
        argument.run();
      } while (parser.accept(',') && parser.peek() != ')');
      parser.expect(')');
    }
  }

  private void jsonArgument() {
    boolean quoted = quoteIsNext();
    String path = path();
    if (!quoted && path.equalsIgnoreCase("SKIP")) {
      skip();
    } else if (parser.accept('=')) {
      switch (path) {
        case "max_dynamic_paths" -> maxPaths = limit(path, JsonType.MOST_PATHS);
        case "max_dynamic_types" -> maxTypes = limit(path, DynamicType.MOST_TYPES);
        default ->
            throw EngineException.of(
                ErrorCode.UNEXPECTED_AST_STRUCTURE,
                "JSON takes max_dynamic_paths=N and max_dynamic_types=N, not %s",
                path);
      }
    } else if (typed.put(path, parser.type()) != null) {
      throw EngineException.of(ErrorCode.BAD_ARGUMENTS, "JSON has two types for path %s", path);
    }
  }

  private void skip() {
    boolean quoted = quoteIsNext();
    String path = path();
    if (!quoted && path.equalsIgnoreCase("REGEXP")) {
      patterns.add(parser.string());
    } else {
      skipped.add(path);
    }
  }

  private boolean quoteIsNext() {
    return parser.peek() == '`' || parser.peek() == '"';
  }

  private String path() {
    StringBuilder path = new StringBuilder(parser.name());
    while (parser.accept('.')) {
      path.append('.').append(parser.name());
    }
    return path.toString();
  }

  private int limit(String name, int most) {
    long value = Character.isDigit(parser.peek()) ? parser.number() : -1;
    if (value < 0 || value > most) {
      throw EngineException.of(
          ErrorCode.UNEXPECTED_AST_STRUCTURE, "%s must be a number from 0 to %d", name, most);
    }
    return (int) value;
  }

  private JsonType checkedJson() {
    if (typed.size() > MAX_TYPED_PATHS) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "JSON takes at most %d typed paths, not %d",
          MAX_TYPED_PATHS,
          typed.size());
    }
    List<DataType.TypedPath> paths = new ArrayList<>();
    typed.forEach(
        (path, type) -> {
          for (String prefix : skipped) {
            if (path.startsWith(prefix)) {
              throw EngineException.of(
                  ErrorCode.BAD_ARGUMENTS,
                  "the path %s of a JSON type is given a type, but SKIP %s would skip it; remove"
                      + " one of them",
                  path,
                  prefix);
            }
          }
          paths.add(new DataType.TypedPath(path, type));
        });
    return new JsonType(maxPaths, maxTypes, paths, skipped, patterns);
  }
}
