package io.coppice.parts.expression;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.expression.call.ArgumentTest;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Function;
import io.coppice.expression.compare.ComparisonFunctions;
import io.coppice.expression.compare.SetMembers;
import io.coppice.expression.compare.SetRanges;
import io.coppice.expression.convert.Casts;
import io.coppice.expression.keys.KeyLookup;
import io.coppice.expression.keys.SpilledIn;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.ArrowValues;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.Concatenation;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.expression.QueryBody;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * The distinct rows of a query, as a typed hash set for {@code IN}. In an expression it stands
 * where the subquery stood: see {@link #expression}. Rows with a NULL are no members.
 *
 * <p>One thread adds rows and {@linkplain #finish finishes} it; afterwards any thread may compile
 * and evaluate expressions with it.
 */
public final class ValueSet implements QueryBody {

  private static final long MAX_LOOKUP_BYTES = 4L << 30;
  private static final int MAX_STRING_BYTES = 1 << 30;

  private final String name;
  private final List<DataType> columns;
  private final DataType type;
  private final LongConsumer account;
  private final KeyLookup own = new KeyLookup();

  /** The members, kept to convert them to other types and to find their ranges. */
  private final List<Values> chunks = new ArrayList<>();

  private final Map<Conversion, KeyLookup> converted = new HashMap<>();
  private final Map<Integer, List<SetRanges.Range>> ranges = new HashMap<>();
  private long size;
  private long heldBytes;
  private long spilledBytes;

  /** The rows that went to the overflow, with their duplicates. */
  private long spilledRows;

  private volatile boolean spilled;
  private volatile long maxRanges = Long.MAX_VALUE;

  /** Whether the overflow has rows that {@link #own} lacks. Only a lookup or a count adds them. */
  private boolean ownIsIncomplete;

  /** Null for a set that stays in memory. */
  private Overflow overflow;

  /** Statements with other settings may share a {@link PackedSet}. */
  private record Conversion(DataType to, ZoneId zone, Map<String, Literal> settings) {}

  /** Where a set keeps what does not fit in memory. */
  public interface Overflow {
    /** Whether a set of this size must go on on disk. */
    boolean exceeded(long heapBytes);

    /** Stores rows, which are borrowed. */
    void addRows(List<FieldVector> vectors, int count);

    /** As {@link #addRows}, for a column of values for each type. */
    @Internal
    default void addValues(List<Values> columns, List<DataType> types, int count) {
      try (BufferAllocator allocator = new RootAllocator();
          BatchMemory memory = new BatchMemory(allocator)) {
        addRows(BatchColumn.vectors(BatchColumn.of(columns, types, count, memory)), count);
      }
    }

    /** Ends adding rows. */
    void finishRows();

    /** Lends the stored rows, batch by batch. */
    void readRows(ObjIntConsumer<List<FieldVector>> to);

    /** As {@link #readRows}, as a column of values for each type. */
    @Internal
    default void readValues(List<DataType> types, ObjIntConsumer<List<Values>> to) {
      readRows((vectors, count) -> to.accept(valuesOf(vectors, types, count), count));
    }

    /** An empty file, which is deleted together with the others at the latest. */
    TemporaryFile createFile();
  }

  /** Written by one thread; once it is finished, any thread may read. Closing deletes it. */
  public interface TemporaryFile extends AutoCloseable {
    /** Appends the first bytes of an array, and returns their offset. */
    long append(byte[] bytes, int size);

    void finish();

    /** Fills an array. */
    void read(long offset, byte[] to);

    @Override
    void close();
  }

  /**
   * An empty set.
   *
   * @param name is printed for it; other sets may have the same name
   * @param columns the types of the query's columns; several make a tuple
   * @param account is told each growth in bytes, and may refuse it by throwing
   */
  public ValueSet(String name, List<DataType> columns, LongConsumer account) {
    this.name = name;
    this.columns = List.copyOf(columns);
    this.account = account;
    this.type = plain(columns.size() == 1 ? columns.get(0) : Types.tupleOf(columns));
  }

  /** Lets the set spill, before any row is added. */
  public ValueSet spillingTo(Overflow given) {
    overflow = given;
    return this;
  }

  /** Lets at most so many ranges cover it, one at least, before it is used. */
  @Internal
  public void limitRanges(long count) {
    maxRanges = count;
  }

  /** Whether some members are on disk. */
  public boolean hasSpilled() {
    return spilled;
  }

  /** The set that an expression stands for, if it stands for one. */
  public static Optional<ValueSet> of(Expression expression) {
    return expression.bare() instanceof Expression.Subquery subquery
            && subquery.body() instanceof ValueSet set
        ? Optional.of(set)
        : PackedSet.named(expression);
  }

  DataType memberType() {
    return type;
  }

  /** The members in memory. */
  synchronized List<Values> chunks() {
    return List.copyOf(chunks);
  }

  /** This set as the right side of {@code IN}. */
  public Expression expression() {
    return new Expression.Subquery(this, false);
  }

  @Override
  public String text(int indent) {
    return name;
  }

  /** The types of the columns of its members. */
  public List<DataType> types() {
    return columns;
  }

  /** The number of members. Those on disk count once the set is finished. */
  public synchronized long size() {
    complete();
    return size;
  }

  /** An upper bound of {@link #size} that reads no disk: duplicates on disk count. */
  @Internal
  public synchronized long maxSize() {
    return size + spilledRows;
  }

  /** What the set takes on the heap. */
  public synchronized long heapBytes() {
    return heldBytes;
  }

  /** What the set takes on the heap, and about what its rows on disk would. */
  public synchronized long sizeBytes() {
    return heldBytes + spilledBytes;
  }

  /**
   * Adds the rows of a batch.
   *
   * @param vectors one for each column; borrowed
   * @return the rows that were new members; none once the set has spilled
   */
  public synchronized int[] add(List<FieldVector> vectors, int rows) {
    return addValues(valuesOf(vectors, columns, rows), rows);
  }

  /** As {@link #add}, for the values of each column, which are borrowed. */
  @Internal
  public synchronized int[] addValues(List<Values> given, int rows) {
    List<Values> full = given.stream().map(one -> one.full(rows)).toList();
    if (spilled || isLarge(own)) {
      spilled = true;
      overflow.addValues(full, columns, rows);
      spilledBytes += ValueSizes.ofContent(joined(full, rows));
      spilledRows += rows;
      return new int[0];
    }
    Values values = ScratchArrays.unlent(() -> Concatenation.of(new Values[] {joined(full, rows)}));
    long before = own.heapBytes();
    int[] fresh = Heap.ints(rows);
    int count = addRows(values, rows, fresh);
    if (count > 0) {
      Values chunk = count == values.size() ? values : values.pick(fresh, count);
      chunks.add(chunk);
      size += count;
      grown(own.heapBytes() - before + ValueSizes.of(chunk));
    }
    return count == rows ? fresh : Arrays.copyOf(fresh, count);
  }

  /** Lists the rows that are new members, and returns how many. */
  private int addRows(Values values, int rows, int[] fresh) {
    ByteWriter scratch = new ByteWriter();
    int count = 0;
    for (int row = 0; row < rows; row++) {
      own.readAhead(values, row, rows);
      if (!SetMembers.holdsNull(values, row) && add(values, row, scratch)) {
        fresh[count++] = row;
      }
    }
    return count;
  }

  private static List<Values> valuesOf(List<FieldVector> vectors, List<DataType> types, int rows) {
    return IntStream.range(0, types.size())
        .mapToObj(i -> ArrowValues.readNarrow(vectors.get(i), types.get(i), rows))
        .toList();
  }

  /** The only column, or tuples of all. */
  private static Values joined(List<Values> columns, int rows) {
    return columns.size() == 1 ? columns.get(0) : new Values.Tuples(rows, columns, false, null);
  }

  /** A hash table grows by doubling, and its strings must stay below 2 GiB. */
  private boolean isLarge(KeyLookup lookup) {
    return overflow != null
        && (overflow.exceeded(2 * heldBytes)
            || lookup.heapBytes() > MAX_LOOKUP_BYTES
            || lookup.stringCapacity() >= MAX_STRING_BYTES);
  }

  private void spill(KeyLookup lookup) {
    long before = lookup.heapBytes();
    lookup.spill(overflow);
    grown(lookup.heapBytes() - before);
  }

  /** Ends adding. Only a set that may spill needs it. */
  public synchronized void finish() {
    if (spilled) {
      overflow.finishRows();
      ownIsIncomplete = true;
    }
  }

  /** The lookup of all members, with those on disk. */
  private synchronized KeyLookup complete() {
    if (ownIsIncomplete) {
      spill(own);
      overflow.readValues(columns, (some, rows) -> own.addAll(keys(joined(some, rows))));
      size += finish(own);
      spilledRows = 0;
      ownIsIncomplete = false;
    }
    return own;
  }

  /** The keys of the rows that are members. */
  private Values keys(Values rows) {
    if (rows.nulls() == null && !(rows instanceof Values.Tuples)) {
      return SpilledIn.keys(rows, type);
    }
    int[] members =
        IntStream.range(0, rows.size()).filter(row -> !SetMembers.holdsNull(rows, row)).toArray();
    return SpilledIn.keys(rows.pick(members, members.length), type);
  }

  /** Gives the rows in memory, and then those on disk. */
  private void read(Consumer<Values> to) {
    chunks.forEach(to);
    if (spilled) {
      overflow.readValues(columns, (some, rows) -> to.accept(joined(some, rows)));
    }
  }

  private long finish(KeyLookup lookup) {
    long before = lookup.heapBytes();
    long onDisk = lookup.finish(heldBytes / 2);
    grown(lookup.heapBytes() - before);
    return onDisk;
  }

  private boolean add(Values values, int row, ByteWriter scratch) {
    if (values instanceof Values.Longs longs) {
      return own.add(longs.values()[row]);
    }
    if (values instanceof Values.Strings strings) {
      return own.add(strings.bytes, strings.from(row), strings.to(row));
    }
    return own.add(KeyLookup.key(values, row, type), scratch);
  }

  private void grown(long moreBytes) {
    heldBytes += moreBytes;
    account.accept(moreBytes);
  }

  /**
   * A condition that holds for every value of {@code subject} in this set and that an index can
   * use: a bounded number of ranges that cover the members. Empty when none is known.
   */
  public Optional<Expression> covering(Expression subject, ExpressionCompiler compiler) {
    boolean tuple = type.isTuple();
    List<Expression> sides = tuple ? subject.keyElements() : List.of(subject);
    if (hasSpilled() || sides.size() != (type instanceof TupleType of ? of.elements().size() : 1)) {
      return Optional.empty();
    }
    List<Expression> conditions = new ArrayList<>();
    for (int i = 0; i < sides.size(); i++) {
      DataType member = tuple ? ((TupleType) type).elements().get(i).type() : type;
      DataType side = plain(compiler.typeOf(sides.get(i)));
      if (SetRanges.supports(member)
          && (side.equals(member) || (!tuple && smallIntegers(side, member)))) {
        conditions.add(SetRanges.condition(sides.get(i), ranges(i, member)));
      }
    }
    return conditions.stream().reduce((a, b) -> Expression.FunctionCall.of("and", a, b));
  }

  private synchronized List<SetRanges.Range> ranges(int element, DataType member) {
    return ranges.computeIfAbsent(
        element,
        i ->
            SetRanges.of(
                chunks.stream()
                    .map(chunk -> chunk instanceof Values.Tuples of ? of.elements.get(i) : chunk)
                    .toList(),
                member,
                maxRanges));
  }

  /** The second argument of a compiled {@code IN}: it names the set, and its value is not read. */
  TypedExpression placeholder() {
    return new TypedExpression.Constant(Values.Longs.constant(0), PlainType.UINT8, name);
  }

  /** {@code IN} or {@code NOT IN} this set, for the first argument of a call. */
  Function.Resolved resolve(Call call) {
    ComparisonFunctions.requireStaticSide(call);
    DataType left = call.type(0).withoutLowCardinality();
    if (!type.isVariantOrDynamic() || left.equals(type)) {
      return ComparisonFunctions.withNullMembers(call, lookingUp(call, left));
    }
    // A value is a member only under its own type.
    Kernel wrap = Casts.resolve(call, type).kernel();
    Kernel found = lookingUp(call, type).kernel();
    return ComparisonFunctions.withNullMembers(
        call,
        new Function.Resolved(
            left.nullable() ? new NullableType(PlainType.UINT8) : PlainType.UINT8,
            (args, rows) ->
                found
                    .run(new Values[] {wrap.run(args, rows), args[1]}, rows)
                    .withNulls(args[0].nulls())));
  }

  private Function.Resolved lookingUp(Call call, DataType left) {
    DataType side = plain(left);
    if (side == PlainType.NOTHING) {
      return new Function.Resolved(left, (args, rows) -> Values.Nothings.of(1, true));
    }
    boolean in = call.name().equals("in") || call.name().equals("globalIn");
    boolean nullable = left.nullable();
    boolean integers = smallIntegers(side, type);
    // The same bits are another number in UInt64 than in a signed type.
    boolean signsDiffer = integers && (side == PlainType.UINT64) != (type == PlainType.UINT64);
    boolean converts = !integers && !side.equals(type);
    DataType result = nullable ? new NullableType(PlainType.UINT8) : PlainType.UINT8;
    if (spilled) {
      return new Function.Resolved(
          result, new SpilledIn(side, in, signsDiffer, new SpilledMembers(side, call, converts)));
    }
    KeyLookup lookup = converts ? convertedTo(side, call) : own;
    return new Function.Resolved(
        result,
        lookup.kernel(side, in, signsDiffer),
        integers && !signsDiffer
            ? Optional.of(new ArgumentTest.Members(0, lookup, !in))
            : Optional.empty());
  }

  /** The test of a compiled {@code IN}, if its set has spilled and a semi-join can compute it. */
  @Internal
  public static Optional<SpilledIn> spilledIn(TypedExpression test) {
    return test instanceof TypedExpression.FunctionResult call
            && call.kernel() instanceof SpilledIn in
        ? Optional.of(in)
        : Optional.empty();
  }

  private final class SpilledMembers implements SpilledIn.Members {
    private final DataType side;
    private final Call call;
    private final boolean converts;

    SpilledMembers(DataType side, Call call, boolean converts) {
      this.side = side;
      this.call = call;
      this.converts = converts;
    }

    @Override
    public long maxCount() {
      return maxSize();
    }

    @Override
    public void readKeys(Consumer<Values> to) {
      read(rows -> to.accept(converts ? convertedKeys(rows, side, call) : keys(rows)));
    }

    @Override
    public KeyLookup lookup() {
      return converts ? convertedTo(side, call) : complete();
    }
  }

  /** The members as values of another type. */
  private synchronized KeyLookup convertedTo(DataType side, Call call) {
    Conversion conversion =
        new Conversion(side, call.surroundings().zone(), call.surroundings().settings());
    KeyLookup known = converted.get(conversion);
    if (known != null) {
      return known;
    }
    KeyLookup lookup = new KeyLookup();
    read(
        rows -> {
          if (!lookup.hasSpilled() && isLarge(lookup)) {
            spill(lookup);
          }
          long before = lookup.heapBytes();
          lookup.addAll(convertedKeys(rows, side, call));
          grown(lookup.heapBytes() - before);
        });
    finish(lookup);
    converted.put(conversion, lookup);
    return lookup;
  }

  private Values convertedKeys(Values rows, DataType side, Call call) {
    SetMembers members = SetMembers.ofQuery(call);
    List<Object> keys = new ArrayList<>();
    for (int row = 0; row < rows.size(); row++) {
      keys.addAll(members.keys(rows, row, type, side));
    }
    return SpilledIn.keys(keys, side);
  }

  private static boolean smallIntegers(DataType a, DataType b) {
    return a.isIntegerOrBool() && b.isIntegerOrBool() && !Types.big(a) && !Types.big(b);
  }

  /** A type without Nullable and LowCardinality, also around the elements of a tuple. */
  private static DataType plain(DataType given) {
    DataType bare = given.bare();
    return bare instanceof TupleType of
        ? Types.tupleOf(of.elements().stream().map(e -> elementType(e.type())).toList())
        : bare;
  }

  private static DataType elementType(DataType element) {
    return element.bare();
  }
}
