package io.coppice.parts.text;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A compressed stream is read to its last member, or reading fails. */
class ConcatenatedCompressionTest {
  private static final List<String> TEXTS = List.of("1\n2\n", "", "3\n".repeat(100_000), "4\n");

  private static byte[] packed(FileCompression compression, String text) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (OutputStream out = compression.open(bytes, 0)) {
      out.write(text.getBytes(UTF_8));
    }
    return bytes.toByteArray();
  }

  /** Reads as from a socket: a few bytes at a time, and none is ever available at once. */
  private static String read(FileCompression compression, byte[] bytes, int step)
      throws IOException {
    InputStream slow =
        new ByteArrayInputStream(bytes) {
          @Override
          public synchronized int read(byte[] into, int from, int count) {
            return super.read(into, from, Math.min(count, step));
          }

          @Override
          public synchronized int available() {
            return 0;
          }
        };
    try (InputStream in = compression.open(slow)) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"GZIP", "DEFLATE", "ZSTD"})
  void everyMemberIsReadAndEveryCutInsideOneFails(FileCompression compression) throws IOException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    Set<Integer> ends = new HashSet<>();
    for (String text : TEXTS) {
      all.write(packed(compression, text));
      ends.add(all.size());
    }
    byte[] bytes = all.toByteArray();
    for (int step : new int[] {1, 7, 1 << 20}) {
      assertThat(read(compression, bytes, step)).isEqualTo(String.join("", TEXTS));
      for (int size = 1; size < bytes.length; size++) {
        byte[] cut = Arrays.copyOf(bytes, size);
        if (!ends.contains(size)) {
          assertThatThrownBy(() -> read(compression, cut, step), "cut at %d by %d", size, step)
              .isInstanceOf(IOException.class);
        }
      }
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"GZIP", "DEFLATE", "ZSTD"})
  void plainRowsAfterAMemberFail(FileCompression compression) throws IOException {
    for (String rest : List.of("2", "2\n3\n4\n5\n6\n7\n8\n9\n", "\0\0\0\0\0\0\0\0002\n")) {
      ByteArrayOutputStream all = new ByteArrayOutputStream();
      all.write(packed(compression, "1\n"));
      all.write(rest.getBytes(UTF_8));
      assertThatThrownBy(() -> read(compression, all.toByteArray(), 1 << 20))
          .isInstanceOf(IOException.class);
    }
  }

  @Test
  void gzipTakesOptionalHeaderFieldsAndPaddingAndChecksItsTrailer() throws IOException {
    byte[] plain = packed(FileCompression.GZIP, "1\n");
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    all.write(new byte[] {0x1F, (byte) 0x8B, 8, 30, 0, 0, 0, 0, 0, 3, 2, 0, 0, 9, 'a', 0, 'b', 0});
    CRC32 crc = new CRC32();
    crc.update(all.toByteArray());
    all.write((int) crc.getValue());
    all.write((int) crc.getValue() >> 8);
    all.write(plain, 10, plain.length - 10);
    all.write(new byte[600]);
    assertThat(read(FileCompression.GZIP, all.toByteArray(), 5)).isEqualTo("1\n");

    plain[plain.length - 6] ^= 1;
    assertThatThrownBy(() -> read(FileCompression.GZIP, plain, 5))
        .hasMessage("gzip member 1 is damaged: its checksum or size is wrong");
  }
}
