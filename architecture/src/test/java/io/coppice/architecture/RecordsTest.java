package io.coppice.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** The manual lists each file and znode of Coppice's own, and the class that writes it. */
class RecordsTest {
  private static final String PAGE = "docs/reference/records.md";

  /** A string literal that names a text file, or a znode with a version or below {@code temp}. */
  private static final Pattern NAME =
      Pattern.compile(
          "\"(?:%s)?[./]*(\\w+\\.txt|temp/coppice\\w+|\\w*coppice_v\\d\\w*|\\w+_v1(?<!bf_v1))\\b[^\" ]*\"");

  /** The header of a versioned format, or a durable write of a small file. */
  private static final Pattern WRITER =
      Pattern.compile(
          "\"(format version: |version:? |coppice ([a-z ]+:? )?)\\d|AtomicFile\\.write");

  /** Files of ClickHouse's formats, resources in the jars, and a system table. */
  private static final String OTHER_NAMES =
      """
      access01.txt checksums.txt columns.txt columns_substreams.txt count.txt current_batch.txt
      default_compression_codec.txt families.txt format_version.txt functions.txt increment.txt
      metadata_version.txt ttl.txt txn_version.txt uuid.txt coppice_moves_v1
      """;

  /** They write ClickHouse's formats, or the record of a class that the page names. */
  private static final String OTHER_WRITERS =
      """
      DdlNode EngineBackupHost LogContents MetadataFiles MutationEntry MutationFile ObjectDisk
      PartDirectory PartFreezer QuorumEntry QuorumLastParts TxnVersionFile
      """;

  private final String page = ProjectModule.text(ProjectModule.ROOT.resolve(PAGE));
  private final Map<Path, String> sources =
      ProjectModule.built().stream()
          .filter(module -> module.name().matches("engine(?!-simulation).*"))
          .flatMap(module -> module.sources().stream())
          .collect(Collectors.toMap(source -> source, ProjectModule::text));

  @Test
  void everyNameIsListed() {
    Set<String> names = new TreeSet<>();
    for (String text : sources.values()) {
      NAME.matcher(text).results().forEach(match -> names.add(match.group(1)));
    }
    assertThat(names).contains("schema_history.txt", "temp/coppice_claims", "coppice_v1_leaving");
    names.removeAll(List.of(OTHER_NAMES.split("\\s+")));
    names.removeIf(page::contains);
    assertThat(names).as("list these records in %s, or add them to OTHER_NAMES", PAGE).isEmpty();
  }

  @Test
  void everyWriterIsListed() {
    Set<String> writers = new TreeSet<>();
    sources.forEach(
        (source, text) -> {
          if (WRITER.matcher(text).find()) {
            writers.add(className(source));
          }
        });
    assertThat(writers).contains("Watermark", "MemberFile", "MovedParts");
    writers.removeAll(List.of(OTHER_WRITERS.split("\\s+")));
    writers.removeIf(name -> page.contains("`" + name + "`"));
    assertThat(writers)
        .as("list the records of these classes in %s, or add them to OTHER_WRITERS", PAGE)
        .isEmpty();
  }

  @Test
  void everyListedClassExists() {
    Set<String> listed = new TreeSet<>();
    Pattern.compile("`((?:[A-Z][a-z]+)+)`")
        .matcher(page)
        .results()
        .forEach(match -> listed.add(match.group(1)));
    assertThat(listed).contains("Watermark");
    sources.keySet().forEach(source -> listed.remove(className(source)));
    assertThat(listed).as("%s names classes that do not exist", PAGE).isEmpty();
  }

  private static String className(Path source) {
    return source.getFileName().toString().replace(".java", "");
  }
}
