package io.coppice.query.mutation;

import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Sweep;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A random script must give the same rows with patches as with mutations, after every step. */
@Tag("sweep")
@Tag("extended")
class PatchPropertyTest {
  private static final int STEPS = 16;

  @TempDir Path directory;

  @Test
  void patchesGiveTheRowsOfMutations() {
    long first = Seeds.seed();
    for (long seed = first; seed < first + Seeds.count(Sweep.size(3, 150)); seed++) {
      List<String> history = new ArrayList<>();
      try {
        run(seed, directory, history);
      } catch (IOException | RuntimeException | AssertionError e) {
        throw new AssertionError(
            "-Dcoppice.seed=%s -Dcoppice.count=1: %s after%n%s"
                .formatted(seed, e, String.join(";\n", history)),
            e);
      }
    }
  }

  static void run(long seed, Path directory, List<String> history) throws IOException {
    try (TwinTables tables = new TwinTables(seed, history)) {
      PatchScript script = new PatchScript(seed, tables, directory);
      script.begin();
      for (int step = 0; step < STEPS; step++) {
        script.step();
      }
      script.end();
    }
  }
}
