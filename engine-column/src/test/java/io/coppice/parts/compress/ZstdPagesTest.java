package io.coppice.parts.compress;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.github.luben.zstd.Zstd;
import io.coppice.base.bytes.Heap;
import java.io.IOException;
import java.util.Arrays;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A page has the same bytes whether or not it passes through copies outside the heap. */
class ZstdPagesTest {
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 1000, 1_100_000, 9_000_000})
  void aShortHeapChangesNoByte(int size) throws IOException {
    byte[] plain = new byte[size];
    for (int i = 0; i < size; i++) {
      plain[i] = (byte) (i * i >> 5);
    }
    byte[] expected = Zstd.compress(plain, 3);
    assertThat(PageCompression.ZSTD.compress(plain)).isEqualTo(expected);
    byte[] within = new byte[expected.length + 10];
    System.arraycopy(expected, 0, within, 7, expected.length);
    Runnable restore = Heap.lowerBudget(64 << 20);
    try {
      assertThat(Heap.isShort()).isTrue();
      assertThat(PageCompression.ZSTD.compress(plain)).isEqualTo(expected);
      byte[] to = new byte[size + 5];
      PageCompression.ZSTD.decompress(within, 7, expected.length, to, size);
      assertThat(to).isEqualTo(Arrays.copyOf(plain, size + 5));
      assertThatIOException().isThrownBy(() -> PageCompression.ZSTD.decompress(expected, size + 1));
      assertThatIOException().isThrownBy(() -> PageCompression.ZSTD.decompress(within, size));
    } finally {
      restore.run();
    }
  }
}
