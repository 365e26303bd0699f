package io.coppice.architecture;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.fixtures.TypeSample;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.DataType;
import io.coppice.language.type.TypeKind;
import io.coppice.parts.text.DataFormat;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Every kind of type takes every route through the engine, alone and nested. Its values come back
 * equal, unless this class lists an exception. A listed exception must happen. {@code
 * SparkTypesTest} does the same for Spark.
 */
class TypeContractTest {
  private static final List<TypeSample> SAMPLES = TypeSample.all();

  /** No table takes rows of these. Every route starts from a table. */
  private static final List<Exemption> UNSTORED =
      List.of(
          refused(
              "ClickHouse stores no Nothing",
              ErrorCode.DATA_TYPE_CANNOT_BE_USED_IN_TABLES,
              holds(TypeKind.NOTHING)),
          refused(
              "only the name of the type is known",
              ErrorCode.NOT_IMPLEMENTED,
              holds(TypeKind.OPAQUE)));

  private static final List<Exemption> NO_KEYS =
      List.of(
          refused(
              "states have no order",
              ErrorCode.DATA_TYPE_CANNOT_BE_USED_IN_KEY,
              holds(TypeKind.AGGREGATE)),
          refused(
              "ClickHouse takes only their subcolumns",
              ErrorCode.DATA_TYPE_CANNOT_BE_USED_IN_KEY,
              holds(TypeKind.VARIANT, TypeKind.DYNAMIC, TypeKind.JSON)),
          refused(
              "a merge changes the values",
              ErrorCode.DATA_TYPE_CANNOT_BE_USED_IN_KEY,
              sample -> type(sample) instanceof DataType.SimpleAggregateType));

  private static final List<TypeSample> STORED = without(SAMPLES, UNSTORED);

  /** Such a byte is a lone surrogate in a Java string. The sample of states has one too. */
  private static final Predicate<TypeSample> INVALID_UTF8 =
      holds(TypeKind.AGGREGATE).or(sample -> sample.values().toString().contains("\uDCFF"));

  @TempDir static Path directory;
  private static TypeRoutes routes;

  /** Gives the values of each sample, by ascending {@code id}. */
  private interface Route {
    List<List<?>> take(List<TypeSample> samples) throws IOException, SQLException;
  }

  /**
   * Samples that a route does not return.
   *
   * @param code of the refusal; empty if the format itself cannot hold the values
   */
  private record Exemption(String reason, Optional<ErrorCode> code, Predicate<TypeSample> covers) {}

  private static Exemption refused(String reason, ErrorCode code, Predicate<TypeSample> covers) {
    return new Exemption(reason, Optional.of(code), covers);
  }

  private static Exemption lossy(String reason, Predicate<TypeSample> covers) {
    return new Exemption(reason, Optional.empty(), covers);
  }

  private static DataType type(TypeSample sample) {
    return Parser.type(sample.type());
  }

  private static List<TypeSample> samples(TypeKind kind) {
    return TypeSample.byKind().getOrDefault(kind.name(), List.of());
  }

  private static Predicate<TypeSample> holds(TypeKind... kinds) {
    return sample -> type(sample).contains(part -> Set.of(kinds).contains(part.kind()));
  }

  @BeforeAll
  static void open() {
    routes = new TypeRoutes(directory);
  }

  @AfterAll
  static void close() {
    routes.close();
  }

  @ParameterizedTest
  @EnumSource
  void aKindHasSamplesThatListTheirChildren(TypeKind kind) {
    assertThat(samples(kind)).as("the samples of %s in TypeSample", kind).isNotEmpty();
    for (TypeSample sample : samples(kind)) {
      DataType type = type(sample);
      assertThat(type.kind()).isEqualTo(kind);
      assertThat(type.withChildren(type.children())).isEqualTo(type);
      // The components of a record that are types must be reachable by a walk.
      if (type.getClass().isRecord() && !type.isAggregate() && !type.isJson()) {
        boolean built =
            Stream.of(type.getClass().getRecordComponents())
                .map(component -> component.getGenericType().getTypeName())
                .anyMatch(name -> name.matches(".*\\.DataType(\\$Element)?>*"));
        assertThat(type.children().isEmpty() && type.declaredTypes().isEmpty())
            .as(type.text())
            .isEqualTo(!built);
      }
    }
  }

  @Test
  void javaValuesComeBackFromCompactParts() {
    check(SAMPLES, samples -> routes.stored(samples, "Compact"), UNSTORED);
  }

  /** Nothing is in no table, but NULL and empty arrays have it in results. */
  @ParameterizedTest
  @EnumSource(
      names = {
        "TSV",
        "CSV",
        "JSON_EACH_ROW",
        "JSON_COMPACT_EACH_ROW",
        "VALUES",
        "NATIVE",
        "ROW_BINARY",
        "ARROW",
        "PARQUET"
      })
  void aFormatCarriesNothing(DataFormat format) throws IOException {
    if (format == DataFormat.PARQUET) { // as in ClickHouse
      assertThatExceptionOfType(EngineException.class)
          .isThrownBy(() -> routes.nothing(format))
          .extracting(EngineException::code)
          .isEqualTo(ErrorCode.UNKNOWN_TYPE);
    } else {
      assertThat(routes.nothing(format))
          .isEqualTo(List.of(Arrays.asList((Object) null), List.of(List.of())));
    }
  }

  @Test
  @Tag("extended")
  void javaValuesComeBackFromWideParts() {
    check(samples -> routes.stored(samples, "Wide"));
  }

  @Test
  void aMergeKeepsTheValues() {
    check(routes::merged);
  }

  @Test
  void orderByFollowsTheOrderOfTheValues() {
    check(
        routes::sorted,
        refused("states have no order", ErrorCode.ILLEGAL_COLUMN, holds(TypeKind.AGGREGATE)));
  }

  @Test
  @Tag("extended")
  void aJavaFunctionTakesAndReturnsTheValues() {
    check(routes::called);
  }

  @Test
  void aJavaTableGivesTheValues() {
    check(routes::iterated);
  }

  @Test
  void aSortOnDiskKeepsTheValues() {
    check(routes::sortedOnDisk);
  }

  @Test
  @Tag("extended")
  void windowsKeepTheValuesAndFindTheEqualOnes() {
    check(routes::lagged);
    check(
        routes::framed,
        refused("states have no order", ErrorCode.ILLEGAL_COLUMN, holds(TypeKind.AGGREGATE)));
  }

  @Test
  @Tag("extended")
  void aJoinOnDiskFindsAndKeepsTheValues() {
    check(
        routes::joined,
        refused(
            "states are not compared",
            ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
            holds(TypeKind.AGGREGATE).and(holds(TypeKind.ARRAY, TypeKind.MAP).negate())));
  }

  @Test
  void withFillRepeatsTheValues() {
    check(routes::filled);
  }

  @Test
  @Tag("extended")
  void aSortingKeyFollowsTheOrderOfTheValues() {

    // Each sample needs a table of its own, so most of those in a Tuple or Map are left out.
    List<TypeSample> samples =
        STORED.stream()
            .filter(
                sample ->
                    !type(sample).isTuple() && !type(sample).isMap()
                        || samples(type(sample).kind()).contains(sample))
            .toList();
    check(samples, routes::keyed, NO_KEYS);
  }

  @Test
  void partitionKeysAndSkipIndexesTakeTheValues() {
    check(STORED, routes::partitioned, NO_KEYS);
  }

  @Test
  void anAggregateFunctionKeepsTheValues() {
    check(routes::collected);
  }

  @Test
  void groupByFindsTheEqualValues() {
    check(routes::grouped);
  }

  @Test
  void arrowBatchesAreTakenBack() {
    check(routes::arrow);
  }

  @Test
  void jdbcWritesAndReadsTheValues() {
    check(routes::jdbc);
  }

  @Test
  @Tag("extended")
  void calciteCopiesTheValues() {
    check(routes::calcite);
  }

  static Stream<DataFormat> inputFormats() {
    return Stream.of(DataFormat.values()).filter(f -> f.input() && f.output());
  }

  @ParameterizedTest
  @Tag("extended")
  @MethodSource("inputFormats")
  void aFormatReadsWhatItWrote(DataFormat format) {
    check(samples -> routes.formatted(samples, format), exemptions(format));
  }

  private static Exemption[] exemptions(DataFormat format) {
    return switch (format) {
      case TSV_RAW, TSV_RAW_WITH_NAMES, TSV_RAW_WITH_NAMES_AND_TYPES ->
          new Exemption[] {
            refused(
                "a tab is not escaped",
                ErrorCode.INCORRECT_DATA,
                sample -> sample.values().contains("\t\n"))
          };
      case JSON, JSON_COMPACT, JSON_COLUMNS_WITH_METADATA ->
          new Exemption[] {lossy("these formats replace invalid UTF-8", INVALID_UTF8)};
      case PARQUET ->
          new Exemption[] {
            refused(
                "Parquet has no type for these, and no time outside of a day",
                ErrorCode.UNKNOWN_TYPE,
                holds(TypeKind.BFLOAT16, TypeKind.TIME, TypeKind.TIME64, TypeKind.AGGREGATE))
          };
      default -> new Exemption[0];
    };
  }

  static Stream<DataFormat> outputFormats() {
    return Stream.of(DataFormat.values())
        .filter(f -> !f.input() && f != DataFormat.NULL && f != DataFormat.RAW_BLOB);
  }

  @ParameterizedTest
  @MethodSource("outputFormats")
  void aFormatThatIsNotReadTellsValuesApart(DataFormat format) throws IOException {
    List<List<String>> printed = routes.printed(STORED, format);
    for (int i = 0; i < STORED.size(); i++) {
      assertThat(printed.get(i)).as("%s", STORED.get(i)).hasSize(2).doesNotHaveDuplicates();
    }
  }

  private static List<TypeSample> without(List<TypeSample> samples, List<Exemption> exemptions) {
    return samples.stream()
        .filter(sample -> exemptions.stream().noneMatch(e -> e.covers.test(sample)))
        .toList();
  }

  private static void check(Route route, Exemption... exemptions) {
    check(STORED, route, List.of(exemptions));
  }

  private static void check(List<TypeSample> samples, Route route, List<Exemption> exemptions) {
    List<String> faults = new ArrayList<>(faults(route, without(samples, exemptions)));
    for (int i = 0; i < exemptions.size(); i++) {
      Exemption exemption = exemptions.get(i);
      List<TypeSample> covered =
          without(samples, exemptions.subList(0, i)).stream().filter(exemption.covers).toList();
      assertThat(covered).as(exemption.reason).isNotEmpty();
      for (TypeSample sample : covered) {
        String expected = exemption.code.map(code -> sample + ": " + code).orElse(sample + ": ");
        List<String> found = faults(route, List.of(sample));
        if (found.isEmpty() || !found.get(0).startsWith(expected)) {
          faults.add(sample + " is listed because " + exemption.reason + ", but gave " + found);
        }
      }
    }
    assertThat(String.join("\n", faults)).isEmpty();
  }

  /** The samples go together, which is fast. After an error they are halved to find its cause. */
  private static List<String> faults(Route route, List<TypeSample> samples) {
    List<String> faults = new ArrayList<>();
    try {
      List<List<?>> columns = route.take(samples);
      for (int i = 0; i < samples.size(); i++) {
        Object found = TypeSample.comparable(columns.get(i));
        if (!found.equals(TypeSample.comparable(samples.get(i).column()))) {
          faults.add(samples.get(i) + ": changed to " + found);
        }
      }
    } catch (IOException | SQLException | RuntimeException e) {
      if (samples.size() == 1) {
        return List.of(samples.get(0) + ": " + describe(e));
      }
      faults.addAll(faults(route, samples.subList(0, samples.size() / 2)));
      faults.addAll(faults(route, samples.subList(samples.size() / 2, samples.size())));
      if (faults.isEmpty()) {
        faults.add(samples + " fail only together: " + describe(e));
      }
    }
    return faults;
  }

  private static String describe(Throwable error) {
    if (error instanceof EngineException refusal) {
      return refusal.code() + " " + refusal.getMessage();
    }
    return error.getCause() == null
        ? error + " at " + error.getStackTrace()[0]
        : describe(error.getCause());
  }
}
