package io.coppice.parquet;

import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.parquet.format.ConvertedType;
import org.apache.parquet.format.FileMetaData;
import org.apache.parquet.format.SchemaElement;
import org.apache.parquet.format.Type;

/**
 * Gives columns the types of their meaning, where {@link LeafTypes} gives what is stored.
 * Immutable.
 */
final class LogicalColumns {
  /** The unsigned numbers of four bytes that an INTERVAL has, in order. */
  static final List<String> INTERVAL_FIELDS = List.of("months", "days", "milliseconds");

  private final String zone;

  /** Spark's times have microseconds, and reach the year 9999. */
  private final boolean ofSpark;

  /** Whether times get the types of standard SQL. */
  private final boolean standard;

  LogicalColumns(FileMetaData footer, ZoneId zone, boolean standard) {
    this.standard = standard;
    this.zone = nameOf(zone);
    this.ofSpark =
        footer.isSetKey_value_metadata()
            && String.valueOf(footer.getCreated_by()).startsWith("parquet-mr")
            && footer.getKey_value_metadata().stream()
                .anyMatch(entry -> entry.getKey().startsWith("org.apache.spark."));
  }

  Node of(Node node) {
    if (node.leaf().isPresent()) {
      return ofLeaf(node, node.leaf().get());
    }
    if (node.kind() == Node.Kind.STORED_VARIANT) {
      return node.repetition() > 0
          ? node
          : node.with(
              Node.Kind.VARIANT,
              new DataType.NullableType(PlainType.STRING),
              node.children(),
              Optional.empty());
    }
    return withChildren(node, node.children().stream().map(this::of).toList());
  }

  /** A column whose required fields are Nullable wherever a group around them may be NULL. */
  static Node withNullableFields(Node node, boolean inOptionalGroup) {
    if (node.leaf().isPresent()) {
      return inOptionalGroup && !node.type().nullable()
          ? node.with(node.kind(), new DataType.NullableType(node.type()), List.of(), node.leaf())
          : node;
    }
    boolean mayLack = node.kind() == Node.Kind.GROUP && (inOptionalGroup || node.optional());
    return node.kind() == Node.Kind.VARIANT
        ? node
        : withChildren(
            node, node.children().stream().map(one -> withNullableFields(one, mayLack)).toList());
  }

  /**
   * A column whose local times are in the session's zone wherever a declared type is. So are its
   * instants wherever a declared type has no zone.
   */
  static Node inZonesOf(Node node, DataType declared, ZoneId session) {
    DataType wanted = declared.bare();
    DataType own = node.type().bare();
    String name = nameOf(session);
    if (node.leaf().isPresent()) {
      if (own.isDateTime64() && wanted.isWithoutZone()) {
        DataType type = standardType(own, node.leaf().get().element());
        return node.with(node.kind(), nullableAs(node, type), List.of(), node.leaf());
      }
      if (!own.isDateTime64()
          || !LocalTimes.isLocal(node.leaf().get().element())
          || !wanted.isInstant()
          || !wanted.zone().orElse(name).equals(name)) {
        return node;
      }

      return node.with(
          node.kind(),
          nullableAs(node, new DataType.DateTime64Type(own.scale(), Optional.of(name))),
          List.of(),
          node.leaf());
    }
    List<Optional<DataType>> inside = LeafTypes.wantedInside(own, wanted);
    List<Node> children = new ArrayList<>(node.children());
    for (int i = 0; i < inside.size(); i++) {
      if (inside.get(i).isPresent()) {
        children.set(i, inZonesOf(children.get(i), inside.get(i).get(), session));
      }
    }
    return children.equals(node.children()) ? node : withChildren(node, children);
  }

  /** TIMESTAMP for local times, and TIMESTAMP WITH TIME ZONE for instants. */
  private static DataType standardType(DataType time, SchemaElement element) {
    return LocalTimes.isLocal(element)
        ? DataType.DateTime64Type.withoutZone(time.scale())
        : new DataType.DateTime64Type(time.scale(), Optional.empty());
  }

  private static String nameOf(ZoneId zone) {
    return zone.normalized().equals(ZoneOffset.UTC) ? "UTC" : zone.getId();
  }

  private static Node withChildren(Node node, List<Node> children) {
    List<DataType> types = new ArrayList<>(children.stream().map(Node::type).toList());
    if (node.kind() == Node.Kind.MAP) {
      types.set(0, types.get(0).withoutNullable());
    }
    return node.with(node.kind(), node.type().withChildren(types), children, Optional.empty());
  }

  private Node ofLeaf(Node node, Node.Leaf leaf) {
    SchemaElement element = leaf.element();
    DataType type = node.type().withoutNullable();
    if (element.getConverted_type() == ConvertedType.INTERVAL
        && type.isFixedString()
        && type.widthBytes() == 12) {
      DataType number = nullableAs(node, PlainType.UINT32);
      return node.with(
          Node.Kind.GROUP,
          new DataType.TupleType(
              INTERVAL_FIELDS.stream()
                  .map(name -> new DataType.Element(Optional.of(name), number))
                  .toList()),
          INTERVAL_FIELDS.stream()
              .map(
                  name ->
                      new Node.Leaf(leaf.number(), leaf.path(), element.deepCopy().setName(name)))
              .map(field -> node.with(Node.Kind.VALUE, number, List.of(), Optional.of(field)))
              .toList(),
          Optional.empty());
    }
    if (type.isInteger() && LeafTypes.timeScale(element).isPresent()) {
      type = new DataType.Time64Type(LeafTypes.timeScale(element).get());
    } else if (element.getType() == Type.INT96) {
      type = ofSpark ? new DataType.DateTime64Type(6, Optional.empty()) : type;
      type = standard ? standardType(type, element) : type;
    } else if (type.isDateTime64() && standard) {
      type = standardType(type, element);
    } else if (type.isDateTime64() && LocalTimes.isLocal(element)) {
      type = new DataType.DateTime64Type(type.scale(), Optional.of(zone));
    }
    return node.with(node.kind(), nullableAs(node, type), List.of(), node.leaf());
  }

  private static DataType nullableAs(Node node, DataType type) {
    return node.optional() ? new DataType.NullableType(type) : type;
  }
}
