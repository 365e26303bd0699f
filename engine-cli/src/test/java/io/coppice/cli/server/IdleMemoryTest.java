package io.coppice.cli.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class IdleMemoryTest {
  private final List<String> calls = new ArrayList<>();
  private long collections;
  private long committedBytes = 4L << 30;

  private final IdleMemory memory =
      new IdleMemory(
          new IdleMemory.Jvm() {
            @Override
            public long collectionCount() {
              return collections;
            }

            @Override
            public long committedBytes() {
              return committedBytes;
            }

            @Override
            public void startShrinking() {
              calls.add("start");
              committedBytes = 1L << 30;
            }

            @Override
            public void stopShrinking() {
              calls.add("stop");
            }
          });

  private void pass(int rounds, int collectionsOfEach) {
    for (int round = 0; round < rounds; round++) {
      collections += collectionsOfEach;
      memory.round();
    }
  }

  @Test
  void theHeapShrinksOnceAfterEachBusyTime() {
    pass(100, 1);
    assertThat(calls).isEmpty();
    pass(IdleMemory.QUIET_ROUNDS, 0);
    assertThat(calls).containsExactly("start");
    pass(IdleMemory.SHRINKING_ROUNDS, 1);
    pass(100, 0);
    assertThat(calls).containsExactly("start", "stop");
    committedBytes *= 2;
    pass(1, 1);
    pass(100, 0);
    assertThat(calls).containsExactly("start", "stop", "start", "stop");
  }
}
