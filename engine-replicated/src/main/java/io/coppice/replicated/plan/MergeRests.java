package io.coppice.replicated.plan;

import io.coppice.merge.select.MergeSettings;
import io.coppice.parts.format.TtlFile;
import io.coppice.parts.set.Part;
import io.coppice.replicated.replica.Replica;
import java.time.Duration;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * How long an unchanged partition may go without a merge selection, by its TTLs and ages.
 * Stateless.
 */
final class MergeRests {
  /** For work that is due, and waits for something that ends without notice. */
  static final Duration HELD_UP = Duration.ofMinutes(1);

  /** Divided by the number of parts: age, free space and a free pool may allow their merge. */
  private static final Duration MAX_REST = Duration.ofMinutes(20);

  private MergeRests() {}

  /** Empty if time can give the partition no merge. */
  static Optional<Duration> max(Replica replica, String partition) {
    List<Part> parts = replica.parts().activeIn(partition);
    long now = replica.nowSeconds();
    LongSummaryStatistics seconds = new LongSummaryStatistics();
    LongConsumer dueAt = at -> seconds.accept(at > now ? at - now : HELD_UP.toSeconds());
    for (Part part : parts) {
      part.loaded().orElseThrow().ttl().stream()
          .flatMap(MergeRests::times)
          .filter(times -> !times.finished() && times.maxSeconds() > 0)
          .flatMapToLong(times -> LongStream.of(times.minSeconds(), times.maxSeconds()))
          .forEach(dueAt);
    }
    if (parts.size() > 1) {
      // A look costs as much as the parts are many, so the looks must not grow with them too.
      seconds.accept(Math.max(HELD_UP.toSeconds(), MAX_REST.toSeconds() / parts.size()));
      long age = MergeSettings.of(replica.local().create().settings()).ageToForceSeconds();
      if (age > 0) {
        parts.forEach(part -> dueAt.accept(replica.parts().writtenMillis(part) / 1000 + age + 1));
      }
    }
    return seconds.getCount() == 0
        ? Optional.empty()
        : Optional.of(Duration.ofSeconds(Math.min(seconds.getMin(), MAX_REST.toSeconds())));
  }

  private static Stream<TtlFile.Times> times(TtlFile file) {
    Stream<TtlFile.Rule> rules =
        file.rules().entrySet().stream()
            .filter(kind -> kind.getKey() != TtlFile.RuleKind.MOVES)
            .flatMap(kind -> kind.getValue().stream());
    return Stream.concat(
        file.table().stream(),
        Stream.concat(file.columns().stream(), rules).map(TtlFile.Rule::times));
  }
}
