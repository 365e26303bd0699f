package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.aggregate.values.TypePredicates;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;

/**
 * The stored states of {@code avgWeighted} with integer weights. ClickHouse keeps the sum of
 * products and that of weights as integers with the weight's sign, so values lose their fractions.
 */
final class IntegerWeights extends BlockAggregator {
  private final DataType value;
  private final DataType weight;
  private final boolean signed;
  private final long[] values = new long[NumberVectors.BLOCK];
  private final long[] weights = new long[NumberVectors.BLOCK];
  private final double[] floats;
  private long[] productSums = new long[0];
  private long[] weightSums = new long[0];

  IntegerWeights(DataType value, DataType weight) {
    super(PlainType.FLOAT64);
    this.value = value;
    this.weight = weight;
    this.signed = TypePredicates.signed(weight);
    this.floats = new double[value.isFloat() ? NumberVectors.BLOCK : 0];
  }

  @Override
  void grow(int groups) {
    if (groups > productSums.length) {
      productSums = Heap.copyOf(productSums, capacity(productSums.length, groups));
      weightSums = Heap.copyOf(weightSums, productSums.length);
    }
  }

  @Override
  void read(List<BatchColumn> arguments, int first, int size) {
    if (value.isFloat()) {
      arguments.get(0).numbers(value).read(first, floats, size);
      for (int i = 0; i < size; i++) {
        values[i] = (long) floats[i];
      }
    } else {
      arguments.get(0).numbers(value).read(first, values, size);
    }
    arguments.get(1).numbers(weight).read(first, weights, size);
  }

  private void add(int group, long products, long weightSum) {
    productSums[group] += products;
    weightSums[group] += weightSum;
  }

  @Override
  void addRun(int group, int from, int to) {
    for (int i = from; i < to; i++) {
      add(group, values[i] * weights[i], weights[i]);
    }
  }

  @Override
  void addEach(int[] groups, int first, int from, int to) {
    for (int i = from; i < to; i++) {
      if (groups[first + i] >= 0) {
        add(groups[first + i], values[i] * weights[i], weights[i]);
      }
    }
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    IntegerWeights theirs = (IntegerWeights) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0) {
        add(groups[i], theirs.productSums[i], theirs.weightSums[i]);
      }
    }
  }

  @Override
  Values results(int groups) {
    double[] results = Heap.doubles(groups);
    Arrays.setAll(results, group -> number(productSums[group]) / number(weightSums[group]));
    return Results.of(results, groups, type());
  }

  private double number(long sum) {
    return signed ? (double) sum : NumberVectors.unsigned(sum);
  }

  @Override
  void save(int group, ByteWriter to) {
    to.u64(productSums[group]);
    if (signed) {
      to.u64(weightSums[group]);
    } else {
      to.varUInt(weightSums[group]);
    }
  }

  @Override
  void load(int group, ByteReader from) {
    add(group, from.u64(), signed ? from.u64() : from.varUInt());
  }

  @Override
  public long heapBytes() {
    return 16L * productSums.length;
  }
}
