package io.coppice.expression.vector;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.bytes.Memory;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.base.table.LongSet;
import io.coppice.expression.call.ArgumentTest;
import io.coppice.expression.keys.KeyLookup;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.BinaryOperator;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The narrow forms of vectors at the edges of their widths, which random queries seldom meet. */
class VectorEdgesTest {
  private static final long[] EDGES =
      LongStream.of(0, 1L << 7, 1L << 8, 1L << 16, 1L << 31, 1L << 32, 1L << 63)
          .flatMap(edge -> LongStream.of(edge - 1, edge, edge + 1, -edge))
          .distinct()
          .sorted()
          .toArray();

  private final Random random = new Random(Seeds.seed());
  private final BatchMemory memory = new BatchMemory(null);

  @Test
  void floatsAreScaledQuicklyAsTheyPrint() {
    int quickCount = 0;
    for (int i = 0; i < 100_000; i++) {
      int precision = random.nextBoolean() ? 9 : 18;
      DecimalType type = new DecimalType(precision, random.nextInt(precision + 1));
      double value = floatNearADecimal(type.scale());
      Values.Doubles given = new Values.Doubles(new double[] {value}, false, null);
      Optional<Values> quick = NumberColumns.scaledQuickly(given, type);
      if (quick.isPresent()) {
        quickCount++;
        BigInteger expected =
            NumberColumns.printed(given, PlainType.FLOAT64, 0)
                .movePointRight(type.scale())
                .toBigInteger();
        assertThat(NumberColumns.big(quick.get(), type, 0))
            .as("%s as %s", value, type)
            .isEqualTo(expected)
            .matches(scaled -> NumberLimits.fits(scaled, type));
      }
    }
    assertThat(quickCount).isGreaterThan(10_000);
  }

  private double floatNearADecimal(int scale) {
    if (random.nextInt(8) == 0) {
      double[] special = {Double.NaN, Double.POSITIVE_INFINITY, Double.MIN_VALUE, -0.0};
      return random.nextBoolean()
          ? special[random.nextInt(special.length)]
          : Double.longBitsToDouble(random.nextLong());
    }
    long unscaled =
        random.nextBoolean()
            ? random.nextLong() >> random.nextInt(Long.SIZE)
            : ((random.nextBoolean() ? 1L : -1L) << random.nextInt(Long.SIZE))
                + random.nextInt(5)
                - 2;
    double near = BigDecimal.valueOf(unscaled, scale + random.nextInt(2)).doubleValue();
    return near + (random.nextBoolean() ? 0 : random.nextInt(13) - 6) * Math.ulp(near);
  }

  /** Buffers of each layout, with and without a base and known bounds. */
  private static List<NumberBuffer> buffers() {
    List<NumberBuffer> all = new ArrayList<>();
    for (int layout = NumberBuffer.INT8; layout <= NumberBuffer.INT64; layout++) {
      all.add(
          Loops.copy(NumberBuffer.of(EDGES, false), NumberBuffer.allocate(layout, EDGES.length)));
    }
    for (long least : EDGES) {
      all.add(NumberBuffer.of(new long[] {least}, true));
      for (long span : new long[] {0, 1, 255, 256, 65_536, 0xFFFFFFFFL}) {
        all.add(
            NumberBuffer.of(new long[] {least, least + span, least + span / 2}, false).narrowed());
      }
    }
    for (boolean[] flags : new boolean[][] {{true, false}, {true, true}, {false, false}}) {
      all.add(NumberBuffer.of(flags));
      all.add(NumberBuffer.of(flags).narrowed());
    }
    return all;
  }

  private static boolean within(long value, long from, long to) {
    return Long.compareUnsigned(value - from, to - from) <= 0;
  }

  private static int[] rows(int count, IntPredicate kept) {
    return IntStream.range(0, count).filter(kept).toArray();
  }

  private static long[] integers(Values values) {
    NumberBuffer numbers = ((Values.Longs) values).buffer();
    long[] all = IntStream.range(0, numbers.size).mapToLong(numbers::get).toArray();
    for (long one : all) {
      assertThat(one).isBetween(numbers.knownBounds().min(), numbers.knownBounds().max());
    }
    return all;
  }

  @Test
  void narrowingKeepsTheIntegersOfEachLayout() {
    for (NumberBuffer numbers : buffers()) {
      for (int first = 0; first < numbers.size; first++) {
        for (int second = 0; second < numbers.size; second++) {
          NumberBuffer pair = NumberPicks.of(numbers, new int[] {first, second}, 2);
          assertThat(integers(new Values.Longs(pair.narrowed(), null)))
              .containsExactly(numbers.get(first), numbers.get(second));
        }
      }
    }
  }

  @Test
  @Tag("extended")
  void boundsWithoutZeroChangeNoTest() {
    for (long edge : EDGES) {
      long[] values = new long[600];
      Arrays.setAll(values, row -> row == 599 ? edge - 1 : row % 3 == 0 ? 0 : edge);
      NumberBuffer numbers = NumberBuffer.of(values, false).narrowed();
      numbers.noteBoundsWithoutZero();
      if (edge > 2) {
        assertThat(numbers.notedBoundsWithoutZero()).isEqualTo(new Bounds(edge - 1, edge));
      }
      long[] ends = {-1, 0, 1, edge - 2, edge - 1, edge, edge + 1};
      for (long from : ends) {
        for (long to : ends) {
          for (boolean others : new boolean[] {false, true}) {
            int[] rows = rows(values.length, row -> true);
            int count = NumberTests.between(numbers, from, to, others, rows, rows.length);
            assertThat(Arrays.copyOf(rows, count))
                .isEqualTo(rows(values.length, row -> within(values[row], from, to) != others));
          }
          assertMembersAreFound(numbers, from, to);
        }
      }
    }
  }

  @Test
  void aSparseSetGetsABitmapAfterManySearches() {
    LongSet set = new LongSet();
    set.add(-5);
    set.add(2_000_000);
    assertThat(set.dense(100)).isNull();
    LongSet.Bitmap bitmap = set.dense(100_000);
    assertThat(LongStream.range(-100, 2_000_100).filter(key -> bitmap.bit(key) == 1))
        .containsExactly(-5L, 2_000_000L);
  }

  @Test
  @Tag("extended")
  void bitmapsFindTheirMembersInEachLayout() {
    for (NumberBuffer few : buffers()) {
      for (int size : new int[] {63, 64, 129}) {
        NumberBuffer numbers = NumberPicks.of(few, random.ints(size, 0, few.size).toArray(), size);
        for (long distance : new long[] {-100_000, -1, 63, 100_000}) {
          long member = numbers.get(random.nextInt(size));
          assertMembersAreFound(numbers, member, member + distance);
          assertMembersAreFound(numbers, member + (1L << 32), member + (1L << 32) + distance);
        }
      }
    }
  }

  private static void assertMembersAreFound(NumberBuffer numbers, long one, long another) {
    KeyLookup set = new KeyLookup();
    set.add(one);
    set.add(another);
    set.dense(100_000);
    IntPredicate isMember = row -> numbers.get(row) == one || numbers.get(row) == another;
    for (IntPredicate asked : List.<IntPredicate>of(row -> true, row -> row % 2 == 1)) {
      for (boolean others : new boolean[] {false, true}) {
        int[] rows = rows(numbers.size, asked);
        int count =
            new ArgumentTest.Members(0, set, others)
                .select(new Values.Longs(numbers, null), rows, rows.length);
        assertThat(Arrays.copyOf(rows, count))
            .isEqualTo(rows(numbers.size, asked.and(others ? isMember.negate() : isMember)));
      }
    }
  }

  @Test
  void integersOfAnyTwoLayoutsAreJoinedAndFilledIn() {
    List<NumberBuffer> buffers = buffers();
    for (NumberBuffer first : buffers) {
      Values.Longs left = new Values.Longs(first, null);
      for (NumberBuffer second : buffers) {
        Values.Longs right = new Values.Longs(second, null);
        assertThat(integers(Concatenation.of(new Values[] {left, right})))
            .isEqualTo(
                LongStream.concat(Arrays.stream(integers(left)), Arrays.stream(integers(right)))
                    .toArray());
      }
      for (long filler : EDGES) {
        int[] at = {-1, first.size - 1, 0, -1};
        assertThat(integers(Choices.pickOr(left, at, Values.Longs.constant(filler))))
            .containsExactly(filler, first.get(first.size - 1), first.get(0), filler);
      }
    }
  }

  @Test
  void rangesOfAnyLengthAreCopiedInEachLayout() {
    for (NumberBuffer numbers : buffers()) {
      Values all =
          new Values.Longs(numbers, null).pick(random.ints(200, 0, numbers.size).toArray(), 200);
      int[] starts = random.ints(60, 0, 201).toArray();
      int[] offsets = new int[starts.length + 1];
      for (int i = 0; i < starts.length; i++) {
        offsets[i + 1] = offsets[i] + Math.min(200 - starts[i], random.nextInt(2 << i % 7));
      }
      assertThat(integers(RangePicks.of(all, starts, offsets, starts.length)))
          .isEqualTo(
              integers(all.pick(Offsets.sequences(starts, 1, offsets), offsets[starts.length])));
    }
  }

  @Test
  void aRangeKeepsItsIntegersInEachLayout() {
    for (NumberBuffer numbers : buffers()) {
      for (long from : EDGES) {
        for (long to : EDGES) {
          boolean others = random.nextBoolean();
          int[] rows = Offsets.first(numbers.size).clone();
          int count = NumberTests.between(numbers, from, to, others, rows, numbers.size);
          int[] expected = rows(numbers.size, row -> within(numbers.get(row), from, to) != others);
          if (!Arrays.equals(rows, 0, count, expected, 0, expected.length)) {
            throw new AssertionError(
                "%s to %s, %s, of layout %s and %s"
                    .formatted(from, to, others, numbers.layout, numbers.bounds()));
          }
        }
      }
    }
  }

  @Test
  void twoRangesAsOneKeepWhatBothKeep() {
    NumberBuffer numbers = NumberBuffer.of(EDGES, false);
    int joined = 0;
    for (int round = 0; round < 5000; round++) {
      ArgumentTest one = new ArgumentTest.Longs(0, edge(), edge(), random.nextBoolean());
      ArgumentTest other = new ArgumentTest.Longs(0, edge(), edge(), random.nextBoolean());
      for (ArgumentTest both : one.and(other).stream().toList()) {
        assertThat(kept(numbers, both))
            .as("%s, %s", one, other)
            .isEqualTo(kept(numbers, one, other));
        joined++;
      }
    }
    assertThat(joined).isGreaterThan(500);
  }

  private long edge() {
    return EDGES[random.nextInt(EDGES.length)];
  }

  private static int[] kept(NumberBuffer numbers, ArgumentTest... tests) {
    int[] rows = Offsets.first(numbers.size).clone();
    int count = numbers.size;
    for (ArgumentTest test : tests) {
      count = test.select(new Values.Longs(numbers, null), rows, count);
    }
    return Arrays.copyOf(rows, count);
  }

  @Test
  void aRangeOfFloatsHasBothZerosAndNoNan() {
    double[] values = {Double.NaN, -0.0, 0.0, Double.MIN_VALUE, Double.NEGATIVE_INFINITY};
    for (boolean others : List.of(false, true)) {
      int[] rows = {0, 1, 2, 3, 4};
      int count = NumberTests.between(NumberBuffer.of(values, false), 0.0, -0.0, others, rows, 5);
      assertThat(Arrays.copyOf(rows, count))
          .isEqualTo(others ? new int[] {0, 3, 4} : new int[] {1, 2});
    }
  }

  @Test
  void boundsAndSumsAreThoseOfTheRowsInEachLayout() {
    for (NumberBuffer numbers : buffers()) {
      long[] all = IntStream.range(0, numbers.size).mapToLong(numbers::get).toArray();
      Bounds exact =
          new Bounds(
              LongStream.of(all).min().orElseThrow(), LongStream.of(all).max().orElseThrow());
      assertThat(numbers.knownBounds().contains(exact)).isTrue();
      assertThat(numbers.bounds()).isEqualTo(exact);
      assertThat(NumberFolds.sum(numbers, 0, all.length)).isEqualTo(LongStream.of(all).sum());
      if (exact.count() < 1 << 20) {
        int[] sums = new int[all.length];
        NumberFolds.addDistances(numbers, exact.min(), 3, sums, sums.length);
        assertThat(sums)
            .isEqualTo(LongStream.of(all).mapToInt(x -> (int) (x - exact.min()) * 3).toArray());
      }
    }
  }

  @Test
  void arithmeticOnBoundsIsExactOrThrows() {
    for (int round = 0; round < 3000; round++) {
      Bounds a = bounds();
      Bounds b = bounds();
      checkArithmetic(a, b, Bounds::plus, BigInteger::add);
      checkArithmetic(a, b, Bounds::minus, BigInteger::subtract);
      checkArithmetic(a, b, (x, y) -> x.times(y), BigInteger::multiply);
    }
    assertThat(Bounds.ALL.count()).isEqualTo(Long.MAX_VALUE);
    assertThat(new Bounds(0, Long.MAX_VALUE).count()).isEqualTo(Long.MAX_VALUE);
    assertThat(new Bounds(-1, 254).count()).isEqualTo(256);
    assertThat(new Bounds(0, Long.MAX_VALUE / 3).sumFits(3)).isTrue();
    assertThat(new Bounds(0, Long.MAX_VALUE / 3 + 1).sumFits(3)).isFalse();
    assertThat(new Bounds(Long.MIN_VALUE / 3 - 1, 0).sumFits(3)).isFalse();
  }

  private Bounds bounds() {
    long one = edge();
    long other = edge();
    return new Bounds(Math.min(one, other), Math.max(one, other));
  }

  private static void checkArithmetic(
      Bounds a, Bounds b, BinaryOperator<Bounds> tested, BinaryOperator<BigInteger> exact) {
    List<BigInteger> corners = new ArrayList<>();
    for (long x : new long[] {a.min(), a.max()}) {
      for (long y : new long[] {b.min(), b.max()}) {
        corners.add(exact.apply(BigInteger.valueOf(x), BigInteger.valueOf(y)));
      }
    }
    corners.sort(null);
    if (corners.stream().anyMatch(corner -> corner.bitLength() >= Long.SIZE)) {
      assertThatThrownBy(() -> tested.apply(a, b)).isInstanceOf(ArithmeticException.class);
    } else {
      assertThat(tested.apply(a, b))
          .isEqualTo(new Bounds(corners.get(0).longValue(), corners.get(3).longValue()));
    }
  }

  @Test
  void codesOfEachWidthAndRunsArePickedSelectedAndLookedUpAlike() {
    for (int size : new int[] {1, 5, 256, 257, 65_536, 65_537}) {
      int[] codes = random.ints(300, Math.max(0, size - 6), size).sorted().toArray();
      int[] ends = new int[size]; // most runs are empty
      Arrays.stream(codes).forEach(code -> ends[code]++);
      Arrays.parallelPrefix(ends, Integer::sum);
      byte[] passing = new byte[size];
      IntStream.range(0, size).forEach(code -> passing[code] = (byte) random.nextInt(2));
      int[] byCode = IntStream.range(0, size).map(code -> 2 * code - 1).toArray();
      RowCodes plain = RowCodes.of(codes, codes.length);
      for (RowCodes form : List.of(plain, plain.narrowed(size), RowCodes.ofRuns(ends))) {
        assertThat(form.ints()).isEqualTo(codes);
        int[] sums = new int[codes.length];
        form.addLookedUp(byCode, sums);
        assertThat(sums).isEqualTo(Arrays.stream(codes).map(code -> byCode[code]).toArray());

        int[] rows = rows(codes.length, row -> row % 3 > 0);
        assertThat(Arrays.copyOf(rows, form.select(passing, rows, rows.length)))
            .isEqualTo(rows(codes.length, row -> row % 3 > 0 && passing[codes[row]] == 1));

        int[] mixed = random.ints(200, 0, 200).toArray();
        int[] sorted = Arrays.stream(mixed).sorted().toArray(); // with repetitions, as in a join
        for (Selection some : List.of(Selection.of(mixed, 200), Selection.ascending(sorted, 200))) {
          assertThat(form.pick(some).ints())
              .isEqualTo(Arrays.stream(some.rows()).map(row -> codes[row]).toArray());
        }
      }
    }
  }

  @Test
  void appendedBitsKeepThoseBeforeAndStayWithinTheirBytes() {
    long bits = Memory.allocate(8);
    try {
      for (int at = 0; at <= 17; at++) {
        for (int count = 0; count <= 26; count++) {
          long before = random.nextLong();
          long wanted = random.nextLong();
          boolean inverted = random.nextBoolean();
          boolean[] flags = new boolean[count + random.nextInt(2) * 9];
          for (int i = 0; i < flags.length; i++) {
            flags[i] = ((wanted >>> i & 1) == 1) != inverted;
          }
          Memory.putLong(bits, before);
          NullFlags.appendBits(flags, bits, at, count, inverted);
          long written = (1L << count) - 1 << at;
          long free = (1L << (at + count + 7 & ~7)) - (1L << at + count);
          assertThat(Memory.getLong(bits) & ~free)
              .as("%d bits at %d", count, at)
              .isEqualTo((before & ~written | wanted << at & written) & ~free);
        }
      }
    } finally {
      Memory.free(bits);
    }
  }

  @Test
  void compactedIntegersHaveTheNarrowestWidthOfTheirSpan() {
    long[] spans = {255, 256, 65_535, 65_536, (1L << 32) - 1, 1L << 32};
    int[] widths = {1, 2, 2, 4, 4, 8};
    for (int i = 0; i < spans.length; i++) {
      for (long least : new long[] {Long.MIN_VALUE, -1, 0, Long.MAX_VALUE - spans[i]}) {
        long[] given = {least + spans[i], least, least + 1};
        BatchColumn column =
            new Compactor().of(new Values.Longs(given)).open(PlainType.INT64, memory);
        assertThat(column.numbers(PlainType.INT64).widthBytes()).isEqualTo(widths[i]);
        assertThat(((Values.Longs) column.values(PlainType.INT64)).values()).isEqualTo(given);
      }
    }
  }

  @Test
  void onlyLongRunsAreKeptAsRuns() {
    for (int run : new int[] {1, 63, 64, 511, 512, 513, 2047, 2048}) {
      long[] given = LongStream.range(0, 2048).map(row -> Long.MAX_VALUE - row / run % 2).toArray();
      BatchColumn column =
          new Compactor().of(new Values.Longs(given)).open(PlainType.INT64, memory);
      assertThat(column.coded() != null).as("runs of %d", run).isEqualTo(run >= 64);
      assertThat(((Values.Longs) column.values(PlainType.INT64)).values()).isEqualTo(given);
    }
  }

  @Test
  void piecesOfStringsShareADictionaryUntilItGrowsAndKeepTheirValues() {
    List<IntFunction<String>> pieces =
        List.of(
            row -> "v" + row % 256,
            row -> "v" + row % 7,
            row -> "v" + row % 257,
            row -> "\0".repeat(row % 20),
            row -> "u" + row,
            row -> "");
    Compactor compactor = new Compactor();
    List<Values.Strings> given = pieces.stream().map(VectorEdgesTest::strings).toList();
    List<CompactColumn> compact = given.stream().map(compactor::of).toList();
    assertThat(compact.get(1).dictionary()).isNotNull().isSameAs(compact.get(0).dictionary());
    assertThat(compact.get(2).dictionary()).isNotSameAs(compact.get(0).dictionary());
    assertThat(compact.get(4).dictionary()).isNull();
    DataType type = new DataType.NullableType(PlainType.STRING);
    for (int piece = 0; piece < given.size(); piece++) {
      Values.Strings read = (Values.Strings) compact.get(piece).open(type, memory).values(type);
      assertThat(read.nulls()).isEqualTo(given.get(piece).nulls());
      for (int row = 0; row < read.size(); row++) {
        assertThat(read.get(row)).isEqualTo(given.get(piece).get(row));
      }
    }
  }

  @Test
  void theEndOfAStatementIsNotTakenForABadValueOfADictionary() {
    Values numbers = new Values.Longs(new long[1 << 20]);
    Cancellation statement = new Cancellation();
    statement.cancel("the test ends it");
    try (Cancellation.Binding bound = statement.bind()) {
      DictionaryResults.Entry entry = new DictionaryResults.Entry();
      assertThatThrownBy(
              () -> entry.result(Values.class, () -> Loops.longs(numbers, PlainType.INT8, x -> -x)))
          .isInstanceOf(EngineException.class)
          .hasMessageContaining("the test ends it");
    }
  }

  /** The first row is NULL, and has a string under it. */
  private static Values.Strings strings(IntFunction<String> ofRow) {
    Values.StringsBuilder builder = new Values.StringsBuilder(2000);
    IntStream.range(0, 2000)
        .forEach(row -> builder.add(ofRow.apply(row).getBytes(StandardCharsets.UTF_8)));
    boolean[] nulls = new boolean[2000];
    nulls[0] = true;
    return builder.build(nulls);
  }

  @Test
  void sparseCodesActAsTheirFlatForm() {
    for (int round = 0; round < 500; round++) {
      int size = 1 + random.nextInt(40);
      int[] own = rows(size, row -> random.nextInt(4) == 0);
      RowCodes sparse = RowCodes.ofSparse(own, size);
      int[] codes = new int[size];
      Arrays.setAll(codes, row -> Math.max(Arrays.binarySearch(own, row), -1));
      Arrays.setAll(codes, row -> codes[row] < 0 ? own.length : codes[row]);
      assertThat(sparse.ints()).startsWith(codes);
      byte[] passing = new byte[own.length + 1];
      IntStream.range(0, passing.length).forEach(code -> passing[code] = (byte) random.nextInt(2));
      boolean all = random.nextBoolean();
      int[] rows = rows(size, row -> all || random.nextBoolean());
      int[] expected = Arrays.stream(rows).filter(row -> passing[codes[row]] != 0).toArray();
      assertThat(Arrays.copyOf(rows, sparse.select(passing, rows, rows.length)))
          .isEqualTo(expected);
      int[] byCode = random.ints(passing.length).toArray();
      int[] sums = new int[size];
      sparse.addLookedUp(byCode, sums);
      assertThat(sums).isEqualTo(Arrays.stream(codes).map(code -> byCode[code]).toArray());
    }
  }

  @Test
  void stepsGiveTheResultsOfTheirFunction() {
    int found = 0;
    for (int round = 0; round < 300; round++) {
      long width = 1 + random.nextLong(1L << random.nextInt(40));
      long span = random.nextLong(width * (1 + random.nextInt(300)));
      long least = Math.min(edge(), Long.MAX_VALUE - span);
      long sign = random.nextBoolean() ? 1 : -1;
      UnaryOperator<long[]> function =
          numbers -> Arrays.stream(numbers).map(x -> sign * Math.floorDiv(x, width)).toArray();
      Bounds range = new Bounds(least, least + span);
      Steps steps =
          Steps.cost(function, range) == Long.MAX_VALUE ? null : Steps.find(function, range);
      if (steps != null) {
        found++;
        long[] numbers =
            LongStream.generate(() -> random.nextLong(span + 1))
                .limit(400)
                .flatMap(
                    at ->
                        LongStream.of(
                            at, at - Math.floorMod(least + at, width) - random.nextInt(2)))
                .map(at -> least + Math.max(0, at))
                .toArray();
        assertThat(((Values.Longs) steps.of(NumberBuffer.of(numbers, false)).decode()).values())
            .as("steps of %d within %s", width, range)
            .isEqualTo(function.apply(numbers));
      }
    }
    assertThat(found).isGreaterThan(250);
  }
}
