package io.coppice.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.engine.Engine;
import io.coppice.query.WarmUp;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The warm-up runs every inner loop, and so often that a server compiles it. Add a statement to
 * {@code warm-up.sql} for a loop that this test names.
 */
@Tag("slow")
class InnerLoopsTest {
  /** The classes whose loops take most rows of most queries, whatever their functions are. */
  private static final Set<String> CLASSES =
      Set.of(
          """
          BitmapTests NumberWidths NumberMemory NumberPicks NumberTests NumberFolds NumberLoops StringLoops
          SizeStreams
          Widths PackedKeys DoubleDeltaBody DirectGroups GroupOrder LongTable RadixSort PairSet
          Counts LongSums DoubleSums LongExtremes DoubleExtremes RankSelection\
          """
              .split("\\s+"));

  /**
   * The methods of those classes that no query runs for each row. Most loop over groups or blocks,
   * and some over temporary files.
   */
  private static final Pattern NOT_OVER_ROWS =
      Pattern.compile(
          """
          (Counts|Long.*|Double.*)\\.(absorb|results)|NumberWidths\\.copy|NumberMemory\\.(read|store|loadLowWords)\
          |SizeStreams\\.read|DirectGroups\\.(<init>|cover|of|size)|GroupOrder\\.pays|RankSelection\\.among\
          |NumberTests\\.listFlagged|LongTable\\.(number|rebuild|finish)|PairSet\\.(merge|beginWithFiles|addSpilled|releaseFiles)|RadixSort\\.sortPacked|PackedKeys\\.(of|pack|widen|share|bounds)\
          """);

  /** Runs the warm-up. It is loaded beside the classes that count. */
  public static final class Run {
    private Run() {}

    public static boolean warmUp(Path directory) {
      try (Engine engine = Engine.open(directory);
          WarmUp warmUp = WarmUp.start(engine)) {
        return warmUp.await();
      }
    }
  }

  @Test
  void theWarmUpRunsEveryInnerLoopUntilItIsCompiled(@TempDir Path directory) throws Exception {
    Class<?> run = new LoopCounts(CLASSES::contains).loadClass(Run.class.getName());
    assertThat(run.getMethod("warmUp", Path.class).invoke(null, directory)).isEqualTo(true);

    Map<String, Long> loops = LoopCounts.iterations();
    loops.keySet().removeIf(loop -> NOT_OVER_ROWS.matcher(method(loop)).matches());
    Map<String, Long> methods = new TreeMap<>();
    loops.forEach((loop, count) -> methods.merge(method(loop), count, Long::sum));
    assertThat(methods.keySet().stream().map(method -> method.substring(0, method.indexOf('.'))))
        .as("the classes that were loaded and have loops")
        .containsAll(CLASSES);
    long threshold = compileThreshold();
    List<String> cold = new ArrayList<>();
    loops.forEach(
        (loop, count) -> {
          if (count == 0 || methods.get(method(loop)) < threshold) {
            cold.add(loop + " ran " + count + " times");
          }
        });
    assertThat(cold)
        .as("the loops that never run, or whose method loops less than %d times", threshold)
        .isEmpty();
  }

  private static String method(String loop) {
    return loop.substring(0, loop.indexOf(':'));
  }

  /** The first such flag of the launcher is a server's. */
  private static long compileThreshold() throws IOException {
    Path launcher = Path.of(System.getProperty("coppice.root", "..")).resolve("coppice");
    Matcher flag =
        Pattern.compile("Tier4CompileThreshold=(\\d+)").matcher(Files.readString(launcher));
    assertThat(flag.find()).isTrue();
    return Long.parseLong(flag.group(1));
  }
}
