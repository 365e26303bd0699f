package io.coppice.language.type;

import io.coppice.language.type.DataType.Element;
import io.coppice.language.type.DataType.NestedType;
import io.coppice.language.type.DataType.OpaqueType;
import io.coppice.language.type.DataType.SimpleAggregateType;
import io.coppice.language.type.DataType.TupleType;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Types as {@code SHOW CREATE TABLE} prints them. It differs from {@link DataType#text()}: a tuple
 * of two or more elements takes a line for each, and an empty one has no brackets.
 */
public final class TypeText {
  private TypeText() {}

  /** The text of {@code type} in a line that is indented by {@code indent} spaces. */
  public static String inStatement(DataType type, int indent) {
    return switch (type.structure()) {
      case TUPLE ->
          type.children().isEmpty()
              ? "Tuple"
              : elements("Tuple", ((TupleType) type).elements(), indent);
      case ARRAY -> children("Array(", type, indent);
      case NULLABLE -> children("Nullable(", type, indent);
      case MAP -> children("Map(", type, indent);
      case ALIAS -> alias(type, indent);
      case OPAQUE -> opaque((OpaqueType) type);
      case SCALAR, AGGREGATE, LOW_CARDINALITY -> type.text();
    };
  }

  private static String children(String prefix, DataType type, int indent) {
    return type.children().stream()
        .map(child -> inStatement(child, indent))
        .collect(Collectors.joining(", ", prefix, ")"));
  }

  private static String alias(DataType type, int indent) {
    if (type instanceof SimpleAggregateType simple) {
      return children("SimpleAggregateFunction(" + simple.function() + ", ", type, indent);
    }
    return type instanceof NestedType nested
        ? elements("Nested", nested.elements(), indent)
        : type.text();
  }

  private static String opaque(OpaqueType type) {
    return switch (type.family()) {
      case "Dynamic" -> type.text().replace("=", " = ");
      case "JSON" -> type.text().replace("=", " = ").replace(", SKIP ", ",     SKIP ");
      default -> type.text();
    };
  }

  private static String elements(String family, List<Element> elements, int indent) {
    if (elements.size() == 1) {
      return family + "(" + element(elements.get(0), indent) + ")";
    }
    String line = "\n" + " ".repeat(indent + 4);
    StringBuilder out = new StringBuilder(family).append('(');
    String comma = "";
    for (Element element : elements) {
      out.append(comma).append(line).append(element(element, indent + 4));
      comma = ",";
    }
    return out.append(')').toString();
  }

  private static String element(Element element, int indent) {
    return element
            .name()
            .map(name -> io.coppice.language.text.Identifiers.backQuoteIfNeeded(name) + " ")
            .orElse("")
        + inStatement(element.type(), indent);
  }
}
