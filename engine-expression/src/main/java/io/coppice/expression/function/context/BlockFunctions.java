package io.coppice.expression.function.context;

import static io.coppice.parts.function.FunctionDeclaration.Trait.BLOCK;
import static io.coppice.parts.function.FunctionDeclaration.Trait.DROPS_LOW_CARDINALITY;
import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Argument;
import io.coppice.expression.call.Function.MonotonicityRule;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.function.TextArguments;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Concatenation;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.ResultVectors;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.EnumType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.LeafTypes;
import io.coppice.parts.expression.Values;
import io.coppice.parts.name.PartitionId;
import io.coppice.parts.table.ArrowMapping;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntUnaryOperator;
import java.util.function.LongSupplier;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.FieldVector;

/** Functions that describe the blocks that rows come in, and the types and sizes of values. */
public final class BlockFunctions {
  private BlockFunctions() {}

  public static void register(Family family) {
    Family blocks = family.with(HANDLES_NULLS, BLOCK);
    blocks.add(
        "blockSize()",
        "The number of rows in the block.",
        "blockSize() => 1",
        call -> {
          call.requireCount(0, 0);
          return new Resolved(
              PlainType.UINT64,
              (args, rows) -> Loops.rows(rows, false, PlainType.UINT64, row -> rows));
        });
    blocks.add(
        "blockNumber()",
        "Counts the blocks from 0.",
        "uniqExact(blockNumber() + 0 * number) => 1",
        call -> counting(call, rows -> 1, 0));
    blocks.add(
        "rowNumberInBlock()",
        "Counts the rows of each block from 0.",
        "rowNumberInBlock() + 0 * number => 0, 1, 2, 3, 4",
        call -> counting(call, rows -> 0, 1));
    blocks.add(
        "rowNumberInAllBlocks()",
        "Counts the rows from 0, in the order in which they come.",
        "rowNumberInAllBlocks() + 0 * number => 0, 1, 2, 3, 4",
        call -> counting(call, rows -> rows, 1));
    blocks.add(
        "neighbor(Int32, 1) | (word, -2, 'none')",
        "The value so many rows further in the block, or a default. Prefer `lead` and `lag`.",
        "neighbor(number, 1) => 1, 2, 3, 4, 0",
        BlockFunctions::neighbor,
        DROPS_LOW_CARDINALITY);
    blocks.add(
        "runningDifference(Int32)",
        "Each value minus the one before it in the block; 0 for the first. Prefer `lag`.",
        "runningDifference(number) => 0, 1, 1, 1, 1",
        call -> {
          Resolved differences = Formulas.of(call, 1, "a - neighbor(a, -1, a)");
          return differences.withKernel(
              (args, rows) -> differences.kernel().run(new Values[] {args[0].full(rows)}, rows));
        },
        DROPS_LOW_CARDINALITY);
    blocks.add(
        "isConstant(Int32)",
        "Whether the argument is a constant.",
        "isConstant(1 + 1) => 1",
        call ->
            fact(
                call,
                PlainType.UINT8,
                () -> call.arguments().get(0).constant().isPresent() ? 1 : 0),
        DROPS_LOW_CARDINALITY);
    Family types = family.with(HANDLES_NULLS, DROPS_LOW_CARDINALITY);
    types.add(
        "isNullable(Int32)",
        "Whether the argument's type is Nullable.",
        "isNullable(toNullable(1)) => 1",
        call -> fact(call, PlainType.UINT8, () -> call.type(0).holdsNull() ? 1 : 0));
    types.add(
        "indexHint(condition)",
        "Gives 1. In WHERE, its arguments select the granules that are read.",
        "indexHint(0) => 1",
        call -> new Resolved(PlainType.UINT8, (args, rows) -> Values.Longs.constant(1)));
    types.add(
        "byteSize(String) | (Array(Int32), Int32)",
        "The bytes that the values take in ClickHouse's memory.",
        "byteSize('a', 1) => 10",
        call ->
            Resolved.byColumns(
                PlainType.UINT64,
                (args, rows) -> {
                  long[] sizes = new long[rows];
                  for (int i = 0; i < args.length; i++) {
                    addSizes(args[i], call.type(i), sizes);
                  }
                  return new Values.Longs(sizes);
                }));
    family
        .with(DROPS_LOW_CARDINALITY)
        .add(
            "partitionId(Int32) | (Date, word)",
            "The id of the partition whose key has these values.",
            "partitionId(toDate('2024-05-17'), 7) => '20240517-7'",
            BlockFunctions::partitionId);
    family.add(
        "getSizeOfEnumType(CAST('a', 'Enum8(''a'' = 1)'))",
        "The number of names of an enum.",
        "getSizeOfEnumType(CAST('a', 'Enum8(''a'' = 1)')) => 1",
        call -> {
          call.requireCount(1, 1);
          if (!(call.type(0) instanceof EnumType type)) {
            throw call.illegalType(0);
          }
          return fact(call, Types.integerOf(false, type.widthBytes()), () -> type.entries().size());
        });
  }

  private static Resolved fact(Call call, DataType type, LongSupplier value) {
    call.requireCount(1, 1);
    Values constant = Values.Longs.constant(value.getAsLong());
    return new Resolved(type, (args, rows) -> constant, MonotonicityRule.NONE, true);
  }

  /** A count that grows by some amount with each block, and by a step with each row within it. */
  private static Resolved counting(Call call, IntUnaryOperator perBlock, int perRow) {
    call.requireCount(0, 0);
    AtomicLong next = new AtomicLong();
    return new Resolved(
        PlainType.UINT64,
        (args, rows) -> {
          long first = next.getAndAdd(rows == 0 ? 0 : perBlock.applyAsInt(rows));
          return Loops.rows(rows, false, PlainType.UINT64, row -> first + (long) row * perRow);
        });
  }

  /** Adds the bytes that each row takes in ClickHouse's memory. */
  private static void addSizes(Values values, DataType declared, long[] sizes) {
    DataType type = declared.bare();
    if (sizes.length > 0 && (type.isSemiStructured() || type.isAggregate())) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "byteSize of %s is not supported; convert the argument to another type, such as"
              + " String",
          type.text());
    }
    long fixed = fixedBytes(declared);
    if (values instanceof Values.Lists lists) {
      DataType element = LeafTypes.element(type);
      boolean varies = element.bare().isContainer() || element.bare().widthBytes() <= 0;
      long[] inner = Heap.longs(varies ? lists.offsets[lists.size()] : 0);
      addSizes(lists.elements, element, inner);
      for (int j = 1; j < inner.length; j++) {
        inner[j] += inner[j - 1];
      }
      long each = varies ? 0 : fixedBytes(element);
      for (int row = 0; row < sizes.length; row++) {
        int from = lists.from(row);
        int to = from + lists.length(row);
        sizes[row] += fixed + each * (to - from) + (varies ? sum(inner, to) - sum(inner, from) : 0);
      }
      return;
    }
    for (int row = 0; row < sizes.length; row++) {
      sizes[row] += fixed;
    }
    if (values instanceof Values.Tuples tuples) {
      for (int i = 0; i < tuples.elements.size(); i++) {
        Values element = tuples.elements.get(i);
        addSizes(tuples.constant() ? element.asConstant() : element, type.children().get(i), sizes);
      }
    } else if (type == PlainType.STRING) {
      for (int row = 0; row < sizes.length; row++) {
        sizes[row] += values.isNull(row) ? 0 : ((Values.Strings) values).length(row);
      }
    }
  }

  /** The sum of so many first numbers, given their running sums. */
  private static long sum(long[] running, int count) {
    return count == 0 ? 0 : running[count - 1];
  }

  /** The bytes of a value without its elements, and without the bytes of a String. */
  private static long fixedBytes(DataType declared) {
    DataType type = declared.bare();
    boolean hasOffset = type == PlainType.STRING || type.isArray() || type.isMap();
    return (declared.nullable() ? 1L : 0)
        + (hasOffset
            ? Long.BYTES
            : type.isTuple() || type == PlainType.NOTHING ? 0 : type.widthBytes());
  }

  private static Resolved neighbor(Call call) {
    call.requireCount(2, 3);
    TextArguments.integer(call, 1);
    DataType type =
        call.count() == 3
            ? Types.common(List.of(call.type(0), call.type(2)), call.name())
            : call.type(0);
    return new Resolved(
        type,
        (args, rows) -> {
          Values values = Conversions.convert(args[0], call.type(0), type, call, rows).full(rows);
          Values others =
              args.length == 3
                  ? Conversions.convert(args[2], call.type(2), type, call, rows)
                  : DefaultValues.of(type);
          int[] places = new int[rows];
          for (int row = 0; row < rows; row++) {
            long place = row + ((Values.Longs) args[1]).get(row);
            places[row] = place >= 0 && place < rows ? (int) place : rows + others.at(row);
          }
          return Concatenation.of(new Values[] {values, others}).pick(places, rows);
        });
  }

  private static Resolved partitionId(Call call) {
    call.requireCount(1, Integer.MAX_VALUE);
    List<DataType> types = call.arguments().stream().map(Argument::type).toList();
    return Resolved.byColumns(
        PlainType.STRING,
        (args, rows) -> {
          List<FieldVector> vectors = new ArrayList<>();
          try (BufferAllocator allocator = new RootAllocator(Heap.budgetBytes())) {
            try {
              for (int i = 0; i < args.length; i++) {
                vectors.add(ArrowMapping.field("key", types.get(i)).createVector(allocator));
                ResultVectors.write(args[i], types.get(i), vectors.get(i), rows);
              }
              PartitionId ids = new PartitionId(types, vectors, false);
              return TextLoops.rows(rows, false, null, (row, out) -> out.put(ids.of(row)));
            } finally {
              vectors.forEach(FieldVector::close);
            }
          }
        });
  }
}
