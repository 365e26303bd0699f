package io.coppice.query.values;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Sweep;
import io.coppice.language.type.DataType;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Pairs of types at their extremes, bare and in containers, beside an exact oracle. See {@link
 * ValueSweep}.
 */
@Tag("sweep")
class ValueSweepTest {
  @Test
  @Tag("extended")
  void noValueIsNarrowedInSilence(@TempDir Path directory) {
    try (ValueSweep sweep = new ValueSweep(directory, (check, answer) -> Optional.empty())) {
      sweep.run(Scalar.all().size() * Seeds.count(Sweep.size(1, 5)));
    }
  }

  @Test
  void everyKindOfTypeIsInTheSweepOrHasAReason() {
    Set<Class<?>> containers =
        Set.of(
            DataType.NullableType.class,
            DataType.LowCardinalityType.class,
            DataType.ArrayType.class,
            DataType.TupleType.class,
            DataType.MapType.class);
    Set<Class<?>> otherNames =
        Set.of(
            DataType.NestedType.class,
            DataType.GeometryType.class,
            DataType.SimpleAggregateType.class);
    Set<Class<?>> notCompared = Set.of(DataType.AggregateType.class, DataType.OpaqueType.class);
    // Their values are of the other types. AnswersPeerTest compares and converts them.
    Set<Class<?>> holders =
        Set.of(DataType.VariantType.class, DataType.DynamicType.class, DataType.JsonType.class);
    Set<Class<?>> notStored = Set.of(DataType.IntervalType.class);
    Set<Class<?>> scalars =
        Scalar.all().stream().map(scalar -> scalar.type().getClass()).collect(Collectors.toSet());
    assertThat(Arrays.stream(DataType.class.getPermittedSubclasses()))
        .allMatch(
            type ->
                scalars.contains(type)
                    || containers.contains(type)
                    || otherNames.contains(type)
                    || notCompared.contains(type)
                    || holders.contains(type)
                    || notStored.contains(type));
  }
}
