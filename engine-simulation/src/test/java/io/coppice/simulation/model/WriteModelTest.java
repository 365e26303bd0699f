package io.coppice.simulation.model;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.base.time.TimeSource;
import io.coppice.fixtures.Sweep;
import io.coppice.simulation.model.Search.Result;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs random scripts of all writing statements on the engine and on a model of it. {@code
 * -Dcoppice.minutes=N} goes on for that long. See {@code docs/testing/model.md}.
 */
@Tag("simulation")
class WriteModelTest {
  private static final int MAX_SEEDS_FOR_A_FAULT = 2000;

  /** A model that gives up more scripts than this checks too little. */
  private static final double MAX_ABANDONED_SHARE = 0.05;

  @Tag("sweep")
  @Test
  void theEngineAgreesWithTheModel() throws IOException {
    TimeSource time = TimeSource.system();
    long endNanos =
        time.monotonicNanos() + Duration.ofMinutes(Long.getLong("coppice.minutes", 0)).toNanos();
    Search search = new Search(PlantedFault.NONE);
    Report report = search.report;
    int count = Seeds.count(Sweep.size(8, 300));
    boolean large = count >= 300;
    System.out.println("WriteModelTest: seeds from " + Seeds.seed());
    Seeds.until(count, () -> !large || report.featuresApart().isEmpty())
        .forEach(seed -> requirePasses(search, seed));
    while (time.monotonicNanos() - endNanos < 0) {
      requirePasses(search, Seeds.seed() + report.scripts);
    }

    Path details = Path.of(System.getProperty("coppice.root", ".."), "target", "model-report.txt");
    Files.createDirectories(details.getParent());
    Files.writeString(details, report.details());
    System.out.println("WriteModelTest: " + report.summary() + "; more in " + details);
    if (large) {
      assertThat(report.featuresApart()).as("features that have never overlapped").isEmpty();
      assertThat(report.abandoned.values().stream().mapToDouble(one -> one).sum())
          .as("abandoned scripts")
          .isLessThan(MAX_ABANDONED_SHARE * report.scripts);
    }
  }

  private static void requirePasses(Search search, long seed) {
    Optional<Result> failure = search.explore(seed);
    if (failure.isPresent()) {
      Result shrunk = search.shrink(failure.get());
      throw new AssertionError(
          "-Dcoppice.seed=" + seed + " -Dcoppice.count=1: " + shrunk,
          shrunk.finding().orElseThrow());
    }
  }

  /** The stored script is one that the search has found. It spares the search while it works. */
  @ParameterizedTest
  @EnumSource(value = PlantedFault.class, names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void aPlantedFaultIsFound(PlantedFault fault) throws IOException {
    Script script = script(fault);
    Search.requirePasses(script.toString());
    Search search = new Search(fault);
    if (search.replay(script, true).finding().isEmpty()) {
      Optional<Result> failure =
          LongStream.range(Seeds.FIXED, Seeds.FIXED + MAX_SEEDS_FOR_A_FAULT)
              .mapToObj(search::explore)
              .flatMap(Optional::stream)
              .findFirst();
      assertThat(failure).as("a script that shows %s", fault).isPresent();
      System.out.println(
          "Note: store this script for " + fault + ": " + search.shrink(failure.get()));
    }
  }

  private static Script script(PlantedFault fault) throws IOException {
    String name = "planted-faults/" + fault.name().toLowerCase(Locale.ROOT) + ".txt";
    try (InputStream text = WriteModelTest.class.getResourceAsStream(name)) {
      assertThat(text).as(name).isNotNull();
      return Script.parse(new String(text.readAllBytes(), UTF_8));
    }
  }
}
