package io.coppice.spark;

import io.coppice.fixtures.EdgeValues;
import io.coppice.fixtures.TypeSample;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.DataType;
import io.coppice.language.type.TypeKind;
import io.coppice.language.type.TypeStructure;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.zone.ZoneOffsetTransition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/** A random type, and the values that its columns and conditions have. */
record DrawnColumn(DataType type, List<?> values) {
  /** No table takes these, as {@code TypeContractTest} shows. */
  static final Set<TypeKind> NOT_STORED = Set.of(TypeKind.NOTHING, TypeKind.OPAQUE);

  private static final List<String> ZONES =
      ZoneId.getAvailableZoneIds().stream()
          .filter(name -> name.contains("/") && !name.startsWith("SystemV"))
          .sorted()
          .toList();

  private static final List<DrawnColumn> SAMPLES =
      Stream.concat(
              TypeSample.all().stream(),
              EdgeValues.byType().entrySet().stream()
                  .map(edge -> new TypeSample(edge.getKey(), edge.getValue())))
          .map(sample -> new DrawnColumn(Parser.type(sample.type()), sample.values()))
          .filter(one -> !one.type.contains(part -> NOT_STORED.contains(part.kind())))
          .toList();

  static <T> T any(Random random, List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  static ZoneId zone(Random random) {
    return ZoneId.of(random.nextInt(8) == 0 ? "UTC" : any(random, ZONES));
  }

  /** A type that has a kind at some depth. Most are no containers, so that filters take them. */
  static DrawnColumn of(TypeKind kind, Random random) {
    List<DrawnColumn> all =
        SAMPLES.stream().filter(one -> one.type.contains(part -> part.kind() == kind)).toList();
    if (all.isEmpty()) {
      throw new AssertionError("TypeSample has no sample of " + kind);
    }
    List<DrawnColumn> flat = all.stream().filter(one -> !one.type.bare().isContainer()).toList();
    return any(random, flat.isEmpty() || random.nextInt(3) == 0 ? all : flat);
  }

  /** Times of any scale and zone, which lie close together and around a change of the clocks. */
  static DrawnColumn ofTimes(Random random, ZoneId session) {
    int scale = random.nextBoolean() ? 6 : random.nextInt(10);
    ZoneId zone = zone(random);
    DataType type =
        switch (random.nextInt(4)) {
          case 0 -> new DataType.DateTime64Type(scale, Optional.empty());
          case 1 -> new DataType.DateTime64Type(scale, Optional.of(zone.getId()));
          default -> DataType.DateTime64Type.withoutZone(scale);
        };
    Instant start = Instant.ofEpochSecond(random.nextLong(-1_000_000_000L, 3_000_000_000L));
    ZoneOffsetTransition change =
        (random.nextBoolean() ? zone : session).getRules().nextTransition(start);
    if (change != null) {
      start =
          type.isWithoutZone()
              ? change.getDateTimeBefore().toInstant(ZoneOffset.UTC)
              : change.getInstant();
    }
    long tick = BigInteger.TEN.pow(9 - scale).longValue();
    List<Object> values = new ArrayList<>();
    for (long nanos :
        List.of(0L, tick, -tick, 2 * tick, 1000 * tick, 1800_000_000_000L, -3600_000_000_000L)) {
      Instant time = start.plusNanos(nanos);
      values.add(type.isWithoutZone() ? LocalDateTime.ofInstant(time, ZoneOffset.UTC) : time);
    }
    return new DrawnColumn(type, values).wrapped(random);
  }

  /** Decimals of any precision and scale. */
  static DrawnColumn ofDecimals(Random random) {
    int precision = 1 + random.nextInt(76);
    int scale = random.nextInt(precision + 1);
    BigInteger end = BigInteger.TEN.pow(precision);
    BigInteger some = new BigInteger(256, random).mod(end);
    return new DrawnColumn(
            new DataType.DecimalType(precision, scale),
            Stream.of(
                    BigInteger.ZERO,
                    BigInteger.ONE,
                    some,
                    some.negate(),
                    end.subtract(BigInteger.ONE))
                .map(digits -> new BigDecimal(digits, scale))
                .toList())
        .wrapped(random);
  }

  private DrawnColumn wrapped(Random random) {
    return switch (random.nextInt(8)) {
      case 0 ->
          new DrawnColumn(new DataType.ArrayType(type), values.stream().map(List::of).toList());
      case 1, 2, 3 ->
          new DrawnColumn(
              new DataType.NullableType(type),
              Stream.concat(values.stream(), Stream.of((Object) null)).toList());
      default -> this;
    };
  }

  /** Whether all engines tell its values apart alike. They differ about NaN and the two zeros. */
  boolean isDistinct() {
    DataType bare = type.bare();
    return bare.structure() == TypeStructure.SCALAR && !bare.isFloat();
  }

  /** Whether Calcite's timestamps are too coarse for it. */
  boolean isFine() {
    return type.contains(part -> part.isDateTime64() && part.scale() > 3);
  }
}
