package io.coppice.engine.store;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.compile.PinnedSettings;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.name.PartName;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings.Profile;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/** Which parts a command means that names a partition or a part. Stateless. */
public final class PartitionIds {
  private PartitionIds() {}

  /**
   * Whether a part is meant.
   *
   * @throws EngineException INVALID_PARTITION_VALUE for a value of another number of elements than
   *     the partition key, TYPE_MISMATCH for elements that are not of its types
   */
  public static Predicate<PartName> meant(
      TableDefinition table, PartitionId partition, BufferAllocator allocator) {
    if (partition instanceof PartitionId.All) {
      return part -> true;
    }
    if (partition instanceof PartitionId.Part named) {
      return part -> part.text().equals(named.name());
    }
    String id = id(table, partition, allocator);
    return part -> part.partition().equals(id);
  }

  /** Whether a part is in one of some partitions. */
  public static Predicate<PartName> anyOf(
      TableDefinition table, List<PartitionId> partitions, BufferAllocator allocator) {
    List<Predicate<PartName>> each =
        partitions.stream().map(partition -> meant(table, partition, allocator)).toList();
    return part -> each.stream().anyMatch(one -> one.test(part));
  }

  /** The id of one partition. ALL and the name of a part are refused. */
  public static String id(TableDefinition table, PartitionId partition, BufferAllocator allocator) {
    if (partition instanceof PartitionId.Id id) {
      if (!id.id().matches("[A-Za-z0-9-]+")) {
        throw EngineException.of(
            ErrorCode.INVALID_PARTITION_VALUE,
            "'%s' is not a valid partition id; system.parts lists the ids in its column partition_id",
            id.id());
      }
      return id.id();
    }
    if (!(partition instanceof PartitionId.Value given)) {
      throw EngineException.of(
          ErrorCode.SUPPORT_IS_DISABLED,
          "this statement does not accept %s; name one partition",
          partition.text());
    }
    Expression value = given.value();
    List<Expression> elements = value.keyElements();
    List<DataType> types = types(table);
    if (table.oldSyntax()) {
      return value.bare() instanceof Literal.StringLiteral text ? text.value() : value.text();
    }
    if (elements.size() != types.size()) {
      throw EngineException.of(
          ErrorCode.INVALID_PARTITION_VALUE,
          "partition %s has %d elements, expected %d as the partition key of table %s; give"
              + " one value for each expression of its PARTITION BY",
          value.text(),
          elements.size(),
          types.size(),
          table.name());
    }
    List<FieldVector> vectors = new ArrayList<>();
    try {
      for (int i = 0; i < types.size(); i++) {
        vectors.add(constant(elements.get(i), types.get(i), allocator));
      }
      return new io.coppice.parts.name.PartitionId(
              types, vectors, table.settings().profile() == Profile.CLASSIC)
          .of(0);
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      throw new EngineException(
          ErrorCode.TYPE_MISMATCH,
          "partition "
              + value.text()
              + " is not a value of the partition key of table "
              + table.name()
              + ": "
              + e.getMessage(),
          e);
    } finally {
      Vectors.close(vectors);
    }
  }

  /** The types of the partition key. */
  public static List<DataType> types(TableDefinition table) {
    Map<String, DataType> schema = new LinkedHashMap<>();
    table.columns().forEach(c -> schema.put(c.name(), c.type()));
    ExpressionCompiler compiler = ExpressionCompiler.of(schema).forKeys();
    return table.partitionKey().stream().map(compiler::compile).map(TypedExpression::type).toList();
  }

  /**
   * A value that the key cannot hold is refused: wrapped or cut, it would name another partition.
   */
  private static FieldVector constant(Expression value, DataType type, BufferAllocator allocator) {
    Surroundings written =
        value instanceof Expression.FunctionCall call && PinnedSettings.isCall(call)
            ? PinnedSettings.surroundings(call, Surroundings.system())
            : Surroundings.system();
    TypedExpression cast =
        ExpressionCompiler.of(Map.of())
            .in(written)
            .compile(
                type.bare().isInteger()
                    ? Expression.FunctionCall.of(
                        "accurateCast", value, new Literal.StringLiteral(type.text()))
                    : ExpressionCompiler.stored(value, type));
    VectorSchemaRoot row = new VectorSchemaRoot(List.of(), List.of(), 1);
    return cast.evaluate(row, ArrowMapping.field("partition", type), allocator);
  }
}
