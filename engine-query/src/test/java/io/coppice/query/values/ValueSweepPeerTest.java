package io.coppice.query.values;

import io.coppice.fixtures.peer.ChdbPeer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The rounds of {@link ValueSweepTest} beside ClickHouse 26.7. Each difference must have a known
 * cause.
 */
@Tag("peer")
class ValueSweepPeerTest {
  @Test
  void answersDifferFrom26OnlyForKnownCauses(@TempDir Path directory) {
    Map<Difference, Integer> counts = new EnumMap<>(Difference.class);
    try (ChdbPeer peer = ChdbPeer.start();
        ValueSweep sweep =
            new ValueSweep(
                directory,
                (check, ours) -> {
                  Answer theirs = ask(peer, check);
                  if (ours.sameAs(theirs)) {
                    return Optional.empty();
                  }
                  Optional<Difference> cause = Difference.of(check, ours, theirs);
                  cause.ifPresent(known -> counts.merge(known, 1, Integer::sum));
                  return cause.isPresent()
                      ? Optional.empty()
                      : Optional.of(
                          "26.7 "
                              + check
                                  .fault()
                                  .apply(theirs)
                                  .map(fault -> "is wrong, " + fault)
                                  .orElse("differs")
                              + "; it gives "
                              + theirs);
                })) {
      peer.run(ValueSweep.SETTINGS);
      peer.run("SET session_timezone = 'UTC', enable_time_time64_type = 1");
      sweep.run(Scalar.all().size());
    } finally {
      System.out.println("known differences: " + counts);
    }
  }

  private static Answer ask(ChdbPeer peer, Check check) {
    List<String> lines = List.of();
    for (String sql : check.statements()) {
      ChdbPeer.Answer answer = peer.ask(sql, "TSV");
      if (!answer.ok()) {
        return new Answer(List.of(), answer.code(), answer.error().lines().findFirst().orElse(""));
      }
      lines = new String(answer.bytes(), StandardCharsets.UTF_8).lines().toList();
    }
    return new Answer(lines, 0, "");
  }
}
