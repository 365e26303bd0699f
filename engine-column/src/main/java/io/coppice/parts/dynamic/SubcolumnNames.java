package io.coppice.parts.dynamic;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.language.parse.Parser;
import io.coppice.language.text.Quoted;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.JsonType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.dynamic.Subcolumn.NullFlags;
import io.coppice.parts.dynamic.Subcolumn.OfEach;
import io.coppice.parts.dynamic.Subcolumn.OfElement;
import io.coppice.parts.dynamic.Subcolumn.OfMember;
import io.coppice.parts.dynamic.Subcolumn.OfObject;
import io.coppice.parts.dynamic.Subcolumn.OfPath;
import io.coppice.parts.dynamic.Subcolumn.OfPresent;
import io.coppice.parts.dynamic.Subcolumn.OfValueOrObject;
import io.coppice.parts.dynamic.Subcolumn.Sizes;
import io.coppice.parts.dynamic.Subcolumn.Whole;
import java.util.List;
import java.util.Optional;

/** Reads the names of subcolumns, as {@link Subcolumn} lists them. */
final class SubcolumnNames {
  private static final String TYPE_MARK = ".:`";

  private SubcolumnNames() {}

  /**
   * The subcolumn of a name.
   *
   * @param level how many arrays lie around the type, which the name of sizes says
   */
  static Optional<Subcolumn> resolve(DataType type, String name, int level) {
    return switch (type.structure()) {
      case SCALAR -> when(type == PlainType.STRING && name.equals("size"), new Sizes());
      case ALIAS -> resolve(type.storage(), name, level);
      case NULLABLE ->
          name.equals("null") && !type.bare().isJson() // of a JSON it is a path
              ? Optional.of(new NullFlags())
              : resolve(type.withoutNullable(), name, level).map(OfPresent::new);
      case ARRAY, MAP -> {
        DataType element = type instanceof MapType map ? map.entry() : type.children().get(0);
        yield when(name.equals("size" + level), new Sizes())
            .or(() -> resolve(element, name, level + 1).map(OfEach::new));
      }
      case TUPLE -> ofTuple((TupleType) type, name, level);
      case VARIANT -> ofVariant(type, name, level);
      case DYNAMIC -> ofDynamic(name, level);
      case JSON -> ofJson((JsonType) type, name, level);
      case LOW_CARDINALITY, AGGREGATE, OPAQUE -> Optional.empty();
    };
  }

  private static Optional<Subcolumn> when(boolean condition, Subcolumn subcolumn) {
    return condition ? Optional.of(subcolumn) : Optional.empty();
  }

  /** What is left of a name behind its first step, whose result has this type. */
  private static Optional<Subcolumn> behind(String step, DataType type, String name, int level) {
    return name.startsWith(step + ".")
        ? resolve(type, name.substring(step.length() + 1), level)
        : when(name.equals(step), new Whole(type));
  }

  private static Optional<Subcolumn> ofTuple(TupleType type, String name, int level) {
    Optional<Subcolumn> found = Optional.empty();
    for (int i = 0; i < type.elements().size(); i++) {
      Optional<Subcolumn> rest = behind(type.elementName(i), type.children().get(i), name, level);
      if (rest.isPresent() && (found.isEmpty() || rest.get() instanceof Whole)) {
        found = Optional.of(new OfElement(i, rest.get()));
      }
    }
    return found;
  }

  private static Optional<Subcolumn> ofVariant(DataType type, String name, int level) {
    return type.declaredTypes().stream()
        .flatMap(member -> ofMember(member, member.text(), name, level).stream())
        .findFirst();
  }

  private static Optional<Subcolumn> ofMember(
      DataType member, String written, String name, int level) {
    DataType type = new OfMember(member, new Whole(member)).memberType();
    return behind(written, type, name, level).map(rest -> new OfMember(member, rest));
  }

  private static Optional<Subcolumn> ofDynamic(String name, int level) {
    String written = name.substring(0, endOfType(name));
    return typeOf(written).flatMap(member -> ofMember(member, written, name, level));
  }

  /** The first dot outside brackets and quotes, or the end. */
  private static int endOfType(String name) {
    int depth = 0;
    for (int i = 0; i < name.length(); i++) {
      char c = name.charAt(i);
      if (c == '\'' || c == '`' || c == '"') {
        i = Math.max(i, Quoted.end(name, i) - 1);
      } else if (c == '.' && depth == 0) {
        return i;
      }
      depth += c == '(' ? 1 : c == ')' ? -1 : 0;
    }
    return name.length();
  }

  private static Optional<DataType> typeOf(String written) {
    try {
      boolean quoted = written.startsWith("`") && Quoted.end(written, 0) == written.length();
      return Optional.of(Parser.type(quoted ? Quoted.value(written) : written));
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty(); // the name is not that of a subcolumn
    }
  }

  private static Optional<Subcolumn> ofJson(JsonType type, String name, int level) {
    int quote = name.startsWith("^`") || name.startsWith("@`") ? Quoted.end(name, 1) : -1;
    if (quote > 0) {
      String path = Quoted.value(name.substring(1, quote)) + name.substring(quote);
      if (name.startsWith("^")) {
        return Optional.of(object(type, path));
      }
      return type.typeOf(path).isPresent()
          ? ofJson(type, path, level)
          : Optional.of(new OfValueOrObject(object(type, path)));
    }
    List<DataType.TypedPath> paths = type.typedPaths();
    for (int i = paths.size() - 1; i >= 0; i--) { // a longer path before its prefix
      DataType.TypedPath typed = paths.get(i);
      Optional<Subcolumn> rest = behind(typed.path(), typed.type(), name, level);
      if (rest.isPresent()) {
        return Optional.of(new OfPath(typed.path(), true, typed.type(), rest.get()));
      }
    }
    int mark = name.indexOf(TYPE_MARK);
    if (mark < 0) {
      return Optional.of(
          new OfPath(name, false, type.dynamicType(), new Whole(type.dynamicType())));
    }
    return ofTypeOfPath(type, name.substring(0, mark), name.substring(mark + 2), level);
  }

  /** {@code path.:`Type`.rest}, of which {@code name} begins with the quote. */
  private static Optional<Subcolumn> ofTypeOfPath(
      JsonType type, String path, String name, int level) {
    String written = name.substring(0, Math.max(0, Quoted.end(name, 0)));
    Optional<DataType> asked = typeOf(written);
    Optional<DataType> declared = type.typeOf(path);
    if (asked.isEmpty()) {
      return Optional.empty();
    }
    if (declared.isPresent()) {
      Optional<Subcolumn> rest =
          declared.get().isVariantOrDynamic()
              ? resolve(
                  declared.get(), asked.get().text() + name.substring(written.length()), level)
              : behind(written, declared.get(), name, level)
                  .filter(any -> declared.get().bare().equals(asked.get().bare()));
      return rest.map(found -> new OfPath(path, true, declared.get(), found));
    }
    // A plain JSON stands for the type that objects inside this one get.
    DataType member = asked.get().rewrite(t -> t.equals(new JsonType()) ? type.nestedType() : t);
    return ofMember(member, written, name, level)
        .map(rest -> new OfPath(path, false, type.dynamicType(), rest));
  }

  private static OfObject object(JsonType type, String path) {
    List<DataType.TypedPath> typed =
        type.typedPaths().stream()
            .filter(p -> p.path().startsWith(path + "."))
            .map(p -> new DataType.TypedPath(p.path().substring(path.length() + 1), p.type()))
            .toList();
    return new OfObject(
        path,
        new JsonType(
            type.maxPaths(), type.maxTypes(), typed, type.skippedPaths(), type.skippedPatterns()));
  }
}
