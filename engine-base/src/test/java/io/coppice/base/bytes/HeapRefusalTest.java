package io.coppice.base.bytes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

/** Which allocations a full heap refuses. */
class HeapRefusalTest {
  private static final class Constants {
    static final int[] TABLE = Heap.ints(16);
  }

  @Test
  void theConstantsOfAClassAreNotRefused() {
    Thread own = Thread.currentThread();
    Heap.refuseWhen(() -> Thread.currentThread().equals(own));
    try {
      assertThatThrownBy(() -> Heap.ints(16)).hasMessageContaining("no room");
      assertThat(Constants.TABLE).hasSize(16);
    } finally {
      Heap.refuseWhen(null);
    }
  }
}
