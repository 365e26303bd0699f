package io.coppice.parts.column;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.stream.ChannelSink;
import io.coppice.parts.stream.Sink;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.IntVector;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NullRangesTest {
  private static final int ROWS = 1300;

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 50, 700})
  void rangesKeepTheirNullsAtEveryAlignment(int rowsPerNull) throws IOException {
    Random random = new Random(Seeds.seed());
    try (BufferAllocator allocator = new RootAllocator();
        IntVector source = new IntVector("n", allocator);
        IntVector target = new IntVector("n", allocator);
        Encoding encoding =
            Encodings.of(
                "n",
                new NullableType(PlainType.INT32),
                Encodings.Options.of(Encoding.Mode.WIDE, false),
                allocator)) {
      for (int row = 0; row < ROWS; row++) {
        source.setSafe(row, random.nextInt(rowsPerNull) == 0 ? 0 : 1, row);
      }
      source.setValueCount(ROWS);
      List<Integer> appended = new ArrayList<>();
      for (int from = 0; from < 200; from++) {
        int count = random.nextInt(from % 2 == 0 ? 80 : ROWS - from);
        Gather.appendRange(source, from, count, target, appended.size());
        byte[] flags = new byte[count];
        for (int i = 0; i < count; i++) {
          appended.add(source.getObject(from + i));
          flags[i] = (byte) (source.isNull(from + i) ? 1 : 0);
        }
        ByteArrayOutputStream written = new ByteArrayOutputStream();
        try (Sink sink = new ChannelSink(Channels.newChannel(written))) {
          encoding.write(source, from, from + count, stream -> sink);
          sink.flush();
        }
        assertThat(written.toByteArray()).hasSize(5 * count).startsWith(flags);
      }
      Vectors.finish(target, appended.size());
      assertThat(IntStream.range(0, appended.size()).mapToObj(target::getObject).toList())
          .isEqualTo(appended);
    }
  }
}
