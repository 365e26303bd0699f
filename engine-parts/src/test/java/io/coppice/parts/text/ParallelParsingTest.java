package io.coppice.parts.text;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings.Profile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.StringJoiner;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Several threads give the batches, notes and errors of one, for any text of CSV or TSV. */
class ParallelParsingTest {
  private static final List<FormatSetting> SWITCHES =
      List.of(
          FormatSetting.CSV_EMPTY_AS_DEFAULT,
          FormatSetting.TSV_EMPTY_AS_DEFAULT,
          FormatSetting.CSV_SKIP_TRAILING_EMPTY_LINES,
          FormatSetting.TSV_SKIP_TRAILING_EMPTY_LINES,
          FormatSetting.CSV_VARIABLE_COLUMNS,
          FormatSetting.TSV_VARIABLE_COLUMNS,
          FormatSetting.TSV_INPUT_CRLF,
          FormatSetting.CSV_DOUBLE_QUOTES,
          FormatSetting.CSV_SINGLE_QUOTES,
          FormatSetting.CSV_TRIM);

  private static final List<String> TEXTS =
      List.of(
          "word",
          "",
          " ",
          "\\N",
          "a\\\nb",
          "a\\\\",
          "\"a\nb\"",
          " \"a\nb\" ",
          "\"a\"\"\nb\"",
          "\"\"",
          "5\" nail",
          "'a\nb'",
          "it's",
          "\"a,\"",
          "\"a\tb;\"",
          "a very long text without anything special");

  private static final List<String> NUMBERS = List.of("1", "2.5", "1.000", "-7", "\\N");
  private static final String STRAY = "\"'\\\n\r\t,; x";

  private final ExecutorService threads = Executors.newFixedThreadPool(2);
  private final BufferAllocator allocator = new RootAllocator();

  @AfterEach
  void close() {
    threads.shutdown();
    allocator.close();
  }

  /**
   * @param breaks whether reading fails behind the text
   */
  private record Input(
      DataFormat format,
      TableDefinition table,
      String text,
      BatchReader.Options options,
      boolean breaks) {
    InputStream open() {
      InputStream bytes = new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
      InputStream broken =
          new InputStream() {
            @Override
            public int read() throws IOException {
              throw new IOException("the connection is lost");
            }

            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
              return read();
            }
          };
      return breaks ? new SequenceInputStream(bytes, broken) : bytes;
    }
  }

  @Test
  void threadsChangeNothing() {
    List<DataFormat> formats =
        Arrays.stream(DataFormat.values())
            .filter(format -> format.parsesOnThreads() && !format.name().startsWith("JSON"))
            .toList();
    System.out.println("ParallelParsingTest: seeds from " + Seeds.seed());
    int count = Seeds.count(3000);
    int whole = 0;
    int failedLate = 0;
    for (long seed = Seeds.seed(); seed < Seeds.seed() + count; seed++) {
      Input input = draw(new SplittableRandom(seed), formats);
      List<String> expected = read(input, 1);
      assertThat(read(input, 3)).as("seed %d: %s", seed, input.text()).isEqualTo(expected);
      boolean failed = expected.stream().anyMatch(one -> one.startsWith("error"));
      whole += !failed && expected.size() > 2 ? 1 : 0;
      failedLate += failed && expected.size() > 2 ? 1 : 0;
    }
    assertThat(List.of(whole, failedLate)).allMatch(met -> met > count / 10);
  }

  /** A shorter batch would end a block that a second try of the insert does not have. */
  @Test
  void anInputThatBreaksGivesOnlyWholeBatches() {
    TableDefinition table =
        TableDefinition.parse(
            "CREATE TABLE t (a String) ENGINE = MergeTree ORDER BY a", Profile.MODERN);
    String word = "w".repeat(1000);
    BatchReader.Options options = BatchReader.Options.DEFAULT.within(400, BatchReader.Segment.NONE);
    for (DataFormat format : List.of(DataFormat.CSV, DataFormat.TSV, DataFormat.JSON_EACH_ROW)) {
      String row = format == DataFormat.JSON_EACH_ROW ? "{\"a\":\"" + word + "\"}\n" : word + "\n";
      for (String text :
          List.of(row.repeat(1300), row.repeat(1600), row.repeat(1600) + row.substring(0, 9))) {
        Input input = new Input(format, table, text, options, true);
        List<String> expected = read(input, 1);
        assertThat(expected).hasSizeGreaterThan(3).endsWith("error: the connection is lost");
        List<String> found = read(input, 3);
        assertThat(found.equals(expected))
            .as("%s of %s: %s events for %s", format, text.length(), found.size(), expected.size())
            .isTrue();
      }
    }
  }

  private static Input draw(SplittableRandom random, List<DataFormat> formats) {
    DataFormat format = pick(random, formats);
    List<String> names = List.of("a", "n", "b").subList(0, random.nextInt(4) == 0 ? 1 : 3);
    List<String> types = List.of("String", "Nullable(Float64)", "String").subList(0, names.size());
    String separator = format.tabs() ? "\t" : pick(random, List.of(",", ",", ";"));
    StringJoiner lines = new StringJoiner(pick(random, List.of("\n", "\n", "\r\n", "\r")));
    if (format.names()) {
      lines.add(String.join(separator, names));
    }
    if (format.types()) {
      lines.add(String.join(separator, types));
    }
    List<String> texts = TEXTS.stream().filter(any -> random.nextInt(4) == 0).toList();
    for (int row = random.nextInt(60); row > 0; row--) {
      List<String> fields = new ArrayList<>();
      for (String name : names) {
        boolean usual = texts.isEmpty() || random.nextBoolean();
        fields.add(
            name.equals("n") ? pick(random, NUMBERS) : usual ? "w" + row : pick(random, texts));
      }
      lines.add(
          random.nextInt(20) > 0
              ? String.join(separator, fields)
              : pick(random, List.of("", " ", separator.repeat(names.size() - 1))));
    }
    StringBuilder text =
        new StringBuilder(random.nextBoolean() ? lines.add("").toString() : lines.toString());
    while (random.nextInt(3) == 0) {
      text.insert(random.nextInt(text.length() + 1), STRAY.charAt(random.nextInt(STRAY.length())));
    }
    FormatSettings settings = FormatSettings.DEFAULT;
    for (FormatSetting one : SWITCHES) {
      settings =
          random.nextInt(5) == 0 ? settings.with(one, settings.is(one) ? "0" : "1") : settings;
    }
    StringJoiner columns =
        new StringJoiner(", ", "CREATE TABLE t (", ") ENGINE = MergeTree ORDER BY a");
    names.forEach(name -> columns.add(name + " " + types.get(names.indexOf(name))));
    BatchReader.Options usual = BatchReader.Options.DEFAULT;
    return new Input(
        format,
        TableDefinition.parse(columns.toString(), Profile.MODERN),
        text.toString(),
        new BatchReader.Options(
            usual.zone(),
            1 + random.nextInt(9),
            false,
            usual.surroundings(),
            settings,
            List.of(),
            new BatchReader.Segment(1 + random.nextInt(30), 1 + random.nextInt(400))),
        false);
  }

  private static <T> T pick(SplittableRandom random, List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** Each batch, note and error in its order. */
  private List<String> read(Input input, int threadCount) {
    List<String> events = new ArrayList<>();
    BatchReader.Options given = input.options();
    BatchReader.Options options =
        new BatchReader.Options(
            given.zone(),
            given.batchRows(),
            false,
            given.surroundings(),
            given.settings().withNotes(events::add),
            List.of(),
            given.segment());
    try (BatchReader reader =
        BatchReader.open(input.format(), input.open(), "input", input.table(), options, allocator)
            .on(threads, threadCount)) {
      for (Optional<VectorSchemaRoot> next = reader.next();
          next.isPresent();
          next = reader.next()) {
        try (VectorSchemaRoot batch = next.get()) {
          events.add(batch.contentToTSVString() + reader.blockEnds());
        }
      }
    } catch (EngineException e) {
      events.add("error " + e.code() + ": " + e.getMessage());
    } catch (IOException e) {
      events.add("error: " + e.getMessage());
    }
    return events;
  }
}
