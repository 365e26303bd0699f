package io.coppice.distributed.send;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.link.ShardConnection.Column;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.ColumnExpression;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.table.ArrowMapping;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/** Gives blocks the columns that a shard asks for: matched by name, converted like CAST. */
final class Conversion {
  private final List<Column> wanted;
  private final Surroundings surroundings;
  private final BufferAllocator allocator;

  /** A conversion under the settings of the insert. */
  Conversion(List<Column> wanted, Map<String, String> settings, BufferAllocator allocator) {
    Map<String, Literal> literals = new HashMap<>();
    settings.forEach((name, text) -> literals.put(name, new Literal.StringLiteral(text)));
    this.surroundings = Surroundings.system().under(literals);
    this.wanted = wanted;
    this.allocator = allocator;
  }

  /** Lends {@code to} the converted block; {@code block} is borrowed. */
  void pass(VectorSchemaRoot block, Consumer<VectorSchemaRoot> to) {
    if (block.getFieldVectors().size() != wanted.size()) {
      throw EngineException.of(
          ErrorCode.INCOMPATIBLE_COLUMNS,
          "the rows to send have %s columns, but the shard expects %s; give the"
              + " Distributed table and the shard's table the same columns",
          block.getFieldVectors().size(),
          wanted.size());
    }
    List<FieldVector> made = new ArrayList<>();
    try {
      List<FieldVector> vectors = new ArrayList<>();
      for (Column column : wanted) {
        vectors.add(vector(block, column, made));
      }
      to.accept(
          new VectorSchemaRoot(
              vectors.stream().map(FieldVector::getField).toList(), vectors, block.getRowCount()));
    } finally {
      Vectors.close(made);
    }
  }

  private FieldVector vector(VectorSchemaRoot block, Column column, List<FieldVector> made) {
    FieldVector given = block.getVector(column.name());
    if (given == null) {
      throw EngineException.of(
          ErrorCode.THERE_IS_NO_COLUMN,
          "the shard expects a column %s, which the block does not have; give the"
              + " Distributed table and the shard's table the same columns",
          column.name());
    }
    if (column.type().equals(given.getField().getMetadata().get(ArrowMapping.TYPE_KEY))) {
      return given;
    }
    DataType type = Parser.type(column.type());
    FieldVector converted =
        ColumnExpression.conversion(
                column.name(), ArrowMapping.typeOf(given.getField()), type, surroundings)
            .evaluate(block, ArrowMapping.field(column.name(), type), allocator);
    made.add(converted);
    return converted;
  }
}
