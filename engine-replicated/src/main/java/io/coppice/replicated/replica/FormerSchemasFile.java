package io.coppice.replicated.replica;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.base.hash.SipHash;
import io.coppice.language.parse.StoredSets;
import io.coppice.language.text.ByteText;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.znode.TableSchema;
import io.coppice.replicated.znode.ZnodeText;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A replica's copy of the {@link FormerSchema}s that its unfinished mutations need. It is written
 * before the definition changes, and outlasts a loss of ZooKeeper. Stateless.
 *
 * <p>{@code former_schemas.txt} begins with {@code format version: 1}. Each further line has the
 * hashes of some mutations, a version, and the escaped metadata and columns, with tabs between. The
 * first line that has a mutation counts.
 */
public final class FormerSchemasFile {
  static final String NAME = "former_schemas.txt";
  private static final String HEAD = "format version: 1\n";
  private static final int MAX_BYTES = 1 << 28;

  private FormerSchemasFile() {}

  static void write(Disk directory, Map<FormerSchema, Collection<MutationEntry>> oldestFirst)
      throws IOException {
    StringBuilder out = new StringBuilder(HEAD);
    oldestFirst.forEach(
        (former, mutations) -> {
          mutations.forEach(mutation -> out.append(key(mutation)));
          out.append('\t').append(former.version());
          out.append('\t').append(ZnodeText.escape(former.schema().metadata()));
          out.append('\t').append(ZnodeText.escape(former.schema().columns())).append('\n');
        });
    AtomicFile.write(directory, NAME, ByteText.bytes(out.toString()));
  }

  /** The definition under which another replica has finished a mutation, if an ALTER followed. */
  public static Optional<FormerSchema> find(Disk directory, MutationEntry mutation) {
    String text;
    try {
      text = directory.exists(NAME) ? ByteText.of(directory.readAll(NAME, MAX_BYTES)) : HEAD;
    } catch (NoSuchFileException e) {
      return Optional.empty(); // the last mutation has just finished
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.CANNOT_READ_FROM_FILE_DESCRIPTOR,
          "can't read " + directory.describe(NAME) + ": " + IoFailures.describe(e),
          e);
    }
    List<String[]> lines = text.lines().skip(1).map(line -> line.split("\t", -1)).toList();
    if (!text.startsWith(HEAD)
        || !text.endsWith("\n")
        || lines.stream().anyMatch(fields -> fields.length != 4)) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_FORMAT_VERSION,
          "%s is damaged, or a newer release wrote it. Use that release, or create this"
              + " replica again from another replica",
          directory.describe(NAME));
    }
    return lines.stream()
        .filter(fields -> fields[0].contains(key(mutation)))
        .findFirst()
        .map(
            fields ->
                new FormerSchema(
                    Integer.parseInt(fields[1]),
                    new TableSchema(ZnodeText.unescape(fields[2]), ZnodeText.unescape(fields[3]))));
  }

  private static String key(MutationEntry mutation) {
    byte[] bytes =
        ByteText.bytes(mutation.blockNumbers() + StoredSets.commands(mutation.commands()));
    return "%016x ".formatted(new SipHash().update(bytes).hash64());
  }
}
