package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ValueSet;
import io.coppice.parts.expression.Values;
import java.util.function.Supplier;

/**
 * A function with a combinator: its states are those of the inner function, which it owns and
 * closes.
 */
abstract class Combinator extends Aggregator {
  final Aggregator of;

  Combinator(Aggregator of, DataType type) {
    super(type);
    this.of = of;
  }

  @Override
  void grow(int groups) {
    of.grow(groups);
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    of.absorb(((Combinator) other).of, groups);
  }

  @Override
  public boolean clear() {
    return of.clear();
  }

  @Override
  public void use(Threads given) {
    of.use(given);
  }

  @Override
  public void compact() {
    of.compact();
  }

  @Override
  public void spill(Supplier<ValueSet.TemporaryFile> files) {
    of.spill(files);
  }

  @Override
  public boolean ordered() {
    return of.ordered();
  }

  @Override
  public boolean commutative() {
    return of.commutative();
  }

  @Override
  public long heapBytes() {
    return of.heapBytes();
  }

  @Override
  void allowWrappedAverages() {
    of.allowWrappedAverages();
  }

  @Override
  void arrange(int groups) {
    of.arrange(groups);
  }

  @Override
  void save(int group, ByteWriter to) {
    of.save(group, to);
  }

  @Override
  void load(int group, ByteReader from) {
    of.load(group, from);
  }

  @Override
  void endLoading() {
    of.endLoading();
  }

  @Override
  Values results(int groups) {
    return of.results(groups);
  }

  @Override
  public void close() {
    of.close();
  }
}
