package io.coppice.parquet;

import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.util.List;
import java.util.Optional;
import org.apache.parquet.format.ConvertedType;
import org.apache.parquet.format.SchemaElement;

/**
 * A column of a file, or a part of one.
 *
 * @param kind what it is
 * @param name of a column or an element of a group
 * @param type as ClickHouse takes it
 * @param optional whether it may lack
 * @param definition the definition level from which on it is there
 * @param repetition the repetition level of its elements, for lists and maps; that of the deepest
 *     list around it otherwise
 * @param children elements; of a map key and value
 * @param leaf of a value, its number among the columns of the file and what the file says of it
 */
record Node(
    Kind kind,
    String name,
    DataType type,
    boolean optional,
    int definition,
    int repetition,
    List<Node> children,
    Optional<Leaf> leaf) {
  Node {
    children = List.copyOf(children);
  }

  /** Another reading of the same place in the file. */
  Node with(Kind otherKind, DataType otherType, List<Node> below, Optional<Leaf> value) {
    return new Node(otherKind, name, otherType, optional, definition, repetition, below, value);
  }

  /** Whether the file marks this, or a value inside it, as JSON. */
  boolean hasJsonText() {
    return leaf.map(Leaf::element)
            .filter(
                e ->
                    e.getConverted_type() == ConvertedType.JSON
                        || (e.isSetLogicalType() && e.getLogicalType().isSetJSON()))
            .isPresent()
        || children.stream().anyMatch(Node::hasJsonText);
  }

  /** Its type, with Nothing for the logical type UNKNOWN. */
  DataType knownType() {
    if (leaf.isPresent()) {
      SchemaElement element = leaf.get().element();
      return element.isSetLogicalType() && element.getLogicalType().isSetUNKNOWN()
          ? new DataType.NullableType(PlainType.NOTHING)
          : type;
    }
    return kind == Kind.VARIANT
        ? type
        : type.withChildren(
            kind == Kind.MAP
                ? List.of(type.children().get(0), children.get(1).knownType())
                : children.stream().map(Node::knownType).toList());
  }

  enum Kind {
    VALUE,
    GROUP,
    /** A group that is marked as VARIANT, and is read as any other. */
    STORED_VARIANT,
    /** The same, read as its JSON text. */
    VARIANT,
    LIST,
    MAP
  }

  /** A column of values. */
  record Leaf(int number, List<String> path, SchemaElement element) {
    Leaf {
      path = List.copyOf(path);
    }
  }
}
