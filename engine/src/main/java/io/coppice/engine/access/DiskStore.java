package io.coppice.engine.access;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.language.text.ByteText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/**
 * ClickHouse's directory {@code access}: a file {@code UUID.sql} for each entity, in the form of
 * {@link EntityText}. ClickHouse also keeps lists of the names. They are not written here; the
 * empty file {@code need_rebuild_lists.mark} has it make them anew.
 */
final class DiskStore implements AccessStore {
  private static final String DIRECTORY = "access";
  private static final String MARK = DIRECTORY + "/need_rebuild_lists.mark";
  private static final String SQL = ".sql";
  private static final int LIMIT_BYTES = 16 << 20;

  private final Disk disk;
  private final AccessControl.Writer writer;
  private final RandomGenerator random;

  /** Null until somebody asks, which an embedded program without users never does. */
  private volatile Stored known;

  private volatile boolean marked;

  DiskStore(Disk disk, AccessControl.Writer writer, RandomGenerator random) {
    this.disk = disk;
    this.writer = writer;
    this.random = random;
  }

  @Override
  public String name() {
    return "local_directory";
  }

  @Override
  public String path() {
    return disk.describe(DIRECTORY);
  }

  @Override
  public Stored current() {
    Stored now = known;
    return now != null ? now : load();
  }

  private synchronized Stored load() {
    try {
      if (known == null) {
        List<Stored> pieces = new ArrayList<>();
        for (Disk.Entry file :
            disk.exists(DIRECTORY) ? disk.list(DIRECTORY) : List.<Disk.Entry>of()) {
          String path = DIRECTORY + "/" + file.name();
          String id = file.name().replaceFirst("\\.sql$", "");
          marked |= path.equals(MARK);
          if (file.name().endsWith(SQL) && Stored.isId(id)) {
            String text = ByteText.of(disk.readAll(path, LIMIT_BYTES));
            pieces.add(Stored.of(UUID.fromString(id), disk.describe(path), text, random));
          }
        }
        known = Stored.all(pieces);
      }
      return known;
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.CANNOT_OPEN_FILE,
          "can't read the users in "
              + path()
              + ": "
              + IoFailures.describe(e)
              + ". Check the disk and the permissions of that path, and retry",
          e);
    }
  }

  /** Whether users with fewer than all rights have ever been defined for this directory. */
  boolean marked() {
    return !current().entities().isEmpty() || marked;
  }

  /** Makes {@link #marked} true, also after a restart. */
  void mark() {
    if (!marked()) {
      write("create the directory " + DIRECTORY, now -> Map.of(), true);
    }
  }

  @Override
  public void change(String what, Function<Stored, Map<UUID, Optional<Entity>>> edit) {
    write(what, edit, false);
  }

  private void write(
      String what, Function<Stored, Map<UUID, Optional<Entity>>> edit, boolean always) {
    writer.locked(
        what,
        files -> {
          Stored before = current();
          Map<UUID, Optional<Entity>> changes = edit.apply(before);
          if (changes.isEmpty() && !always) {
            return;
          }
          Map<String, Optional<String>> texts = texts(changes);
          disk.createDirectories(DIRECTORY);
          disk.syncDirectory("");
          files.change(texts);
          stored(changes);
        });
  }

  /** The files of changed entities by path, and an empty one for each drop. */
  Map<String, Optional<String>> texts(Map<UUID, Optional<Entity>> changes) {
    Map<String, Optional<String>> texts = new TreeMap<>(Map.of(MARK, Optional.of("")));
    changes.forEach(
        (id, entity) -> texts.put(DIRECTORY + "/" + id + SQL, entity.map(EntityText::of)));
    return texts;
  }

  /** Notes changes whose files are written. The writer's lock is held. */
  void stored(Map<UUID, Optional<Entity>> changes) {
    marked = true;
    known = current().with(changes);
  }
}
