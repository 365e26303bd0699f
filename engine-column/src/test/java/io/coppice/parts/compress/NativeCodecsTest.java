package io.coppice.parts.compress;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdOutputStream;
import io.coppice.base.bytes.Heap;
import io.coppice.base.codec.Zlib;
import io.coppice.base.seed.Seeds;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.GZIPOutputStream;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4FrameOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Codecs that work on copies outside the heap give the bytes that their libraries give. */
class NativeCodecsTest {
  private final Random random = new Random(Seeds.seed());

  private interface Writing {
    OutputStream to(OutputStream out) throws IOException;
  }

  private interface Reading {
    InputStream from(InputStream in) throws IOException;
  }

  private record Streams(String name, Writing library, Writing own, Reading reading) {}

  private static final List<Streams> STREAMS =
      List.of(
          new Streams(
              "gzip",
              GZIPOutputStream::new,
              out -> Zlib.gzip(out, Zlib.USUAL_LEVEL, false),
              ZlibStreams::gzip),
          new Streams(
              "zlib",
              out -> new DeflaterOutputStream(out, new Deflater(1), 1 << 16, true),
              out -> Zlib.deflate(out, 1, true),
              in -> Zlib.inflate(in, false)),
          new Streams(
              "zstd",
              out -> new ZstdOutputStream(out, 3),
              out -> ZstdStreams.output(out, 0),
              ZstdStreams::input),
          new Streams("lz4", LZ4FrameOutputStream::new, FileCodecs::lz4, FileCodecs::lz4));

  /** Stretches of zeros, of a few letters and of noise. */
  private byte[] plain(int size) {
    byte[] plain = new byte[size];
    for (int at = 0; at < size; ) {
      int values = List.of(1, 4, 256).get(random.nextInt(3));
      for (int end = Math.min(size, at + random.nextInt(200_000)); at < end; at++) {
        plain[at] = (byte) random.nextInt(values);
      }
    }
    return plain;
  }

  private static Runnable shortHeap() {
    Runnable restore = Heap.lowerBudget(64 << 20);
    assertThat(Heap.isShort()).isTrue();
    return restore;
  }

  @ParameterizedTest
  @EnumSource(names = {"SNAPPY", "ZSTD", "LZ4_RAW"})
  void aShortHeapChangesNoByteOfAPage(PageCompression codec) throws IOException {
    // The first size makes Snappy load its native library.
    for (int size : new int[] {17 << 20, 0, 1, 1000, 1_100_000}) {
      byte[] plain = Arrays.copyOf(plain(Math.min(size, 1 << 20)), size);
      byte[] expected =
          switch (codec) {
            case ZSTD -> Zstd.compress(plain, 3);
            case LZ4_RAW -> LZ4Factory.fastestInstance().fastCompressor().compress(plain);
            default -> codec.compress(plain);
          };
      assertThat(codec.compress(plain)).isEqualTo(expected);
      assertThat(codec.decompress(expected, size)).isEqualTo(plain);
      byte[] within = new byte[expected.length + 10];
      System.arraycopy(expected, 0, within, 7, expected.length);
      Runnable restore = shortHeap();
      try {
        assertThat(codec.compress(plain)).isEqualTo(expected);
        byte[] to = new byte[size + 5];
        codec.decompress(within, 7, expected.length, to, size);
        assertThat(to).isEqualTo(Arrays.copyOf(plain, size + 5));
        assertThatIOException().isThrownBy(() -> codec.decompress(expected, size + 1));
        assertThatIOException().isThrownBy(() -> codec.decompress(within, size));
      } finally {
        restore.run();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 65_536, 1_500_000})
  void streamsHaveTheBytesOfTheLibrariesWhateverThePieces(int size) throws IOException {
    byte[] plain = plain(size);
    long cuts = random.nextLong();
    Runnable restore = shortHeap();
    try {
      for (Streams kind : STREAMS) {
        byte[] written = written(kind.own(), plain, new Random(cuts));
        assertThat(written)
            .as(kind.name())
            .isEqualTo(written(kind.library(), plain, new Random(cuts)));
        assertThat(read(kind.reading(), written)).as(kind.name()).isEqualTo(plain);
        assertThatIOException()
            .as(kind.name())
            .isThrownBy(() -> read(kind.reading(), Arrays.copyOf(written, written.length - 1)));
      }
    } finally {
      restore.run();
    }
  }

  @Test
  void flushedBytesOfZstdAreReadWithoutWaitingForMore() throws IOException {
    byte[] plain = plain(300_000);
    ByteArrayOutputStream sent = new ByteArrayOutputStream();
    try (OutputStream out = ZstdStreams.output(sent, 0)) {
      out.write(plain);
      out.flush();
      try (InputStream in = ZstdStreams.input(new ByteArrayInputStream(sent.toByteArray()))) {
        assertThat(in.readNBytes(plain.length)).isEqualTo(plain);
        assertThatIOException().isThrownBy(in::read).withMessageContaining("is truncated");
      }
    }
  }

  private static int piece(Random cuts) {
    return 1 + cuts.nextInt(1 << cuts.nextInt(20));
  }

  private static byte[] written(Writing writing, byte[] plain, Random cuts) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (OutputStream out = writing.to(bytes)) {
      for (int at = 0, count; at < plain.length; at += count) {
        count = Math.min(plain.length - at, piece(cuts));
        out.write(plain, at, count);
        if (cuts.nextInt(8) == 0) {
          out.flush();
        }
      }
    }
    return bytes.toByteArray();
  }

  private byte[] read(Reading reading, byte[] compressed) throws IOException {
    ByteArrayOutputStream plain = new ByteArrayOutputStream();
    byte[] room = new byte[1 << 20];
    try (InputStream in = reading.from(new ByteArrayInputStream(compressed))) {
      for (int count; (count = in.read(room, 3, piece(random))) >= 0; ) {
        plain.write(room, 3, count);
      }
    }
    return plain.toByteArray();
  }
}
