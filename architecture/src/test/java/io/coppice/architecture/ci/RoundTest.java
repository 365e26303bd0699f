package io.coppice.architecture.ci;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RoundTest {
  private static final String FILE =
      "cheap\t1\t0\npinned\t50\tall\nzero\t100\t0\none\t150\t1\ntwo\t120\t2\nshort\t20\t2\n";
  private static final List<String> ALL =
      List.of("cheap", "pinned", "zero", "one", "two", "short", "unknown");

  private static List<String> order(int number, List<String> changed, double changedSeconds) {
    return Round.of(number, ALL, changed, changedSeconds, new Durations(FILE)).groups().stream()
        .map(group -> String.join(" ", group))
        .toList();
  }

  @Test
  void everyRoundOrdersEveryLongClassOfTheProjectOnce() {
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
    for (int number = 0; number < Durations.SHARES; number++) {
      Round round = Round.of(number, all, all.subList(0, 50), 200, durations);
      assertThat(round.groups().stream().flatMap(List::stream))
          .containsExactlyInAnyOrderElementsOf(all);
    }
  }

  private static boolean hasLongTag(Path source) {
    return !Checkout.matches("@Tag\\(\"(slow|sweep|peer)\"\\)", Checkout.text(source)).isEmpty();
  }

  @Test
  void theShareThatHasWaitedLongestFollowsTheClassesOfEveryRound() {
    assertThat(order(4, List.of(), 0))
        .containsExactly("pinned unknown cheap", "one", "two short", "zero");
    assertThat(order(5, List.of(), 0))
        .containsExactly("pinned unknown cheap", "two short", "zero", "one");
  }

  @Test
  void theLatestChangesRunFirstAndOlderOnesFollowTheShareWhoseTurnItIs() {
    List<String> changed = List.of("short", "Main", "two", "zero");
    assertThat(order(1, changed, 1000))
        .containsExactly("short two zero", "pinned unknown cheap", "one");
    assertThat(order(1, changed, 20))
        .containsExactly("short", "pinned unknown cheap", "one", "two zero");
  }

  @Test
  void aFullRunRemembersAPassForOneJavaVersionAlsoAtALaterCommit(@TempDir Path directory)
      throws IOException {
    Path file = Files.writeString(directory.resolve("progress"), "began\tabc\n");
    new FullProgress(file, 17, "abc").recordPass("a.LongTest");
    assertThat(new FullProgress(file, 17, "def").hasPassed("a.LongTest")).isTrue();
    assertThat(new FullProgress(file, 17, "def").hasPassed("a.Long")).isFalse();
    assertThat(new FullProgress(file, 25, "abc").hasPassed("a.LongTest")).isFalse();
    assertThat(file).hasContent("began\tabc\njava17 a.LongTest\tabc\n");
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
