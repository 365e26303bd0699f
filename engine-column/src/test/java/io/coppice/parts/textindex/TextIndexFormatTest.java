package io.coppice.parts.textindex;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.parts.table.TextIndexLayout;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.VarCharVector;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.roaringbitmap.RoaringBitmap;

/** The files of a text index, without frames: what is written is found, in any amount of memory. */
class TextIndexFormatTest {
  private final long seed = Seeds.seed();
  private final Random random = new Random(seed);

  /** The three files in memory. */
  private static final class Index implements TextIndexWriter.Output, TextIndexReader.Files {
    final ByteWriter dictionary = new ByteWriter();
    final ByteWriter postings = new ByteWriter();
    byte[] header;

    @Override
    public long dictionary(byte[] bytes, int size) {
      return dictionary.bytes(bytes, 0, size).size() - (long) size;
    }

    @Override
    public ByteReader dictionary(long from, long to) {
      return new ByteReader(dictionary.array(), (int) from, (int) (to - from), "dictionary", 0);
    }

    @Override
    public void postings(byte[] bytes, int size) {
      postings.bytes(bytes, 0, size);
    }

    @Override
    public ByteReader postings(long offset, int mostBytes) {
      int from = (int) Math.max(0, Math.min(offset, postings.size()));
      int size = Math.min(mostBytes, postings.size() - from);
      return new ByteReader(postings.array(), from, size, postingsName(), from);
    }

    @Override
    public long dictionaryBytes() {
      return dictionary.size();
    }

    @Override
    public String postingsName() {
      return "postings";
    }

    TextIndexReader reader(int rows) {
      return new TextIndexReader(TextIndexHeader.read(header, "header").orElseThrow(), this, rows);
    }
  }

  /** Tokens of every frequency, some with long prefixes in common. */
  private List<String> texts(int rows) {
    List<String> prefixes = List.of("", "", "é", "acommonprefixoftokens");
    return Stream.generate(
            () ->
                Stream.generate(
                        () ->
                            prefixes.get(random.nextInt(prefixes.size()))
                                + random.nextInt(1 << random.nextInt(13)))
                    .limit(random.nextInt(6))
                    .collect(Collectors.joining(" ")))
        .limit(rows)
        .toList();
  }

  private static Index build(List<String> texts, TextIndexLayout layout, long memoryBytes)
      throws IOException {
    SimDisk disk = new SimDisk(0);
    Index index = new Index();
    try (BufferAllocator allocator = new RootAllocator();
        VarCharVector vector = new VarCharVector("s", allocator);
        TextIndexWriter writer =
            new TextIndexWriter(Tokenizer.words(), layout, memoryBytes, disk, "runs")) {
      for (int row = 0; row < texts.size(); row++) {
        vector.setSafe(row, texts.get(row).getBytes(UTF_8));
      }
      writer.add(vector, 0, texts.size());
      assertThat(disk.exists("runs")).isEqualTo(memoryBytes < 1 << 20);
      index.header = writer.finish(index);
    }
    assertThat(disk.exists("runs")).isFalse();
    return index;
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(booleans = {false, true})
  void everyTokenIsFoundAndSpillingChangesNoByte(boolean bitPacking) throws IOException {
    List<String> texts = texts(140_000);
    TextIndexLayout layout = new TextIndexLayout(32, bitPacking, 1000, bitPacking);
    Index whole = build(texts, layout, 1 << 30);
    Index spilled = build(texts, layout, 30_000);

    assertThat(spilled.header).as("seed %d", seed).isEqualTo(whole.header);
    assertThat(spilled.dictionary.toByteArray()).isEqualTo(whole.dictionary.toByteArray());
    assertThat(spilled.postings.toByteArray()).isEqualTo(whole.postings.toByteArray());
    Map<String, RoaringBitmap> expected = new TreeMap<>();
    for (int row = 0; row < texts.size(); row++) {
      for (String token : texts.get(row).split(" ", -1)) {
        expected.computeIfAbsent(token, any -> new RoaringBitmap()).add(row);
      }
    }
    expected.remove("");
    TextIndexReader reader = whole.reader(texts.size());
    reader.readThrough();
    RoaringBitmap wanted = RoaringBitmap.bitmapOfRange(70_000, 139_000);
    RoaringBitmap withPrefix = new RoaringBitmap();
    for (Map.Entry<String, RoaringBitmap> token : expected.entrySet()) {
      RoaringBitmap rows = RoaringBitmap.and(token.getValue(), wanted);
      RoaringBitmap found = reader.withAll(List.of(token.getKey().getBytes(UTF_8)), wanted);
      assertThat(found.toArray()).as("%s, seed %d", token.getKey(), seed).isEqualTo(rows.toArray());
      withPrefix.or(token.getKey().startsWith("é12") ? rows : new RoaringBitmap());
    }
    assertThat(reader.withPiece("é12".getBytes(UTF_8), true, false, wanted).toArray())
        .isEqualTo(withPrefix.toArray());
  }

  /** Checksums find these first, unless the part has none or its postings are very large. */
  @Test
  void damageThatNoChecksumHasFoundGivesNoOtherException() throws IOException {
    List<String> texts = texts(300);
    List<String> messages = new ArrayList<>();
    for (boolean bitPacking : List.of(false, true)) {
      Index index = build(texts, new TextIndexLayout(16, true, 20, bitPacking), 1 << 30);
      for (int i = 0; i < 2000; i++) {
        ByteWriter file = i % 2 == 0 ? index.postings : index.dictionary;
        int at = random.nextInt(file.size());
        byte sound = file.array()[at];
        file.array()[at] = (byte) random.nextInt(256);
        try {
          index.reader(texts.size()).readThrough();
        } catch (EngineException e) {
          messages.add(e.getMessage());
        }
        file.array()[at] = sound;
      }
    }
    assertThat(messages)
        .as("seed %d", seed)
        .hasSizeGreaterThan(2000)
        .allMatch(text -> text.contains("postings") || text.contains("dictionary"));
  }
}
