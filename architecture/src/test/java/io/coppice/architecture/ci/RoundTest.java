package io.coppice.architecture.ci;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RoundTest {
  private static final String FILE =
      "cheap\t1\t0\npinned\t50\tall\nzero\t100\t0\none\t150\t1\ntwo\t120\t2\nshort\t20\t2\n";
  private static final List<String> ALL =
      List.of("cheap", "pinned", "zero", "one", "two", "short", "unknown");

  @Test
  void anyThreeConsecutiveRoundsRunEveryLongClassOfTheProject() {
    Checkout checkout = Checkout.current();
    Durations durations =
        new Durations(Checkout.text(checkout.root().resolve(".ci/durations.tsv")));
    List<String> all =
        checkout.modules().stream()
            .flatMap(
                module -> Checkout.files(module.resolve("src/test/java"), "Test.java").stream())
            .filter(RoundTest::hasLongTag)
            .map(TestClass::nameOf)
            .toList();
    assertThat(all).hasSizeGreaterThan(100);
    for (int first = 0; first < 6; first++) {
      List<Round> rounds =
          IntStream.range(first, first + 3)
              .mapToObj(n -> Round.of(n, all, List.of(), durations))
              .toList();
      assertThat(all).allMatch(name -> rounds.stream().anyMatch(round -> round.runs(name)));
      assertThat(rounds).allMatch(round -> round.due().size() < all.size());
    }
  }

  private static boolean hasLongTag(Path source) {
    return !Checkout.matches("@Tag\\(\"(slow|sweep|peer)\"\\)", Checkout.text(source)).isEmpty();
  }

  @Test
  void cheapPinnedAndUnknownClassesRunInEveryRound() {
    assertThat(Round.of(4, ALL, List.of(), new Durations(FILE)).due())
        .containsExactly("cheap", "pinned", "one", "unknown");
  }

  @Test
  void theLatestChangesRunAndTheRestIsDeferredWhenTheirTimeIsUsedUp() {
    Round round =
        Round.of(0, ALL, List.of("zero", "two", "Main", "one", "short"), new Durations(FILE));
    assertThat(round.changed()).containsExactly("two", "short");
    assertThat(round.deferred()).containsExactly("one");
  }

  @Test
  void newTimesMoveNoClassAndANewClassJoinsTheLightestShare() {
    Durations durations = new Durations(FILE);
    durations.record("zero", 500);
    durations.record("unknown", 30);
    assertThat(durations.text(List.of("zero", "unknown", "pinned")))
        .endsWith("it.\npinned\t50.0\tall\nunknown\t30.0\t2\nzero\t500.0\t0\n");
  }
}
