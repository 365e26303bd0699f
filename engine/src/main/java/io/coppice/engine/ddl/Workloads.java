package io.coppice.engine.ddl;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.runtime.IoAction;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.CreateWorkload;
import io.coppice.language.statement.DropWorkload;
import io.coppice.language.text.ByteText;
import io.coppice.parts.name.FileNames;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The tree of workloads, each a CREATE WORKLOAD in {@code workload/workload_NAME.sql}. Thread-safe.
 *
 * <p>They limit nothing. In ClickHouse their settings divide what CREATE RESOURCE has declared, and
 * that statement is refused here.
 */
public final class Workloads {
  private static final String PREFIX = "workload_";
  private static final int MAX_FILE_BYTES = 1 << 20;
  private static final Pattern SETTINGS =
      Pattern.compile(
          "weight|priority|precedence|max_(speed|burst|requests|cost|io_requests|cpus|cpu_share|memory(_ratio)?"
              + "|bytes_(inflight|per_second)|burst_(bytes|cpu_seconds|queries)|queries_per_second"
              + "|waiting_queries|concurrent_(queries|threads(_ratio_to_cores)?))");

  /** A number, or a text with a size. ClickHouse cannot read a definition with another value. */
  private static final Pattern NUMBER = Pattern.compile("-?\\d[\\d.e+-]*|'\\d+([kKMGT]i?)?'");

  private final TableRegistry tables;
  private final EngineResources resources;

  public Workloads(TableRegistry tables, EngineResources resources) {
    this.tables = tables;
    this.resources = resources;
  }

  /** The workloads in the order of their names. */
  public List<CreateWorkload> all() throws IOException {
    return tables
        .lock()
        .reading(
            () -> {
              tables.lock().get().finishChange(); // until then the files lack a committed change
              return List.copyOf(read().values());
            });
  }

  private Map<String, CreateWorkload> read() throws IOException {
    Disk disk = resources.disk();
    Map<String, CreateWorkload> all = new TreeMap<>();
    if (disk.exists(Layout.WORKLOADS)) {
      for (Disk.Entry file :
          disk.list(Layout.WORKLOADS, name -> name.startsWith(PREFIX) && name.endsWith(".sql"))) {
        byte[] text = disk.readAll(Layout.WORKLOADS + "/" + file.name(), MAX_FILE_BYTES);
        if (Parser.statement(new String(text, StandardCharsets.UTF_8))
            instanceof CreateWorkload one) {
          all.put(one.name(), one);
        }
      }
    }
    return all;
  }

  /** Stores a workload, durably. */
  public void create(CreateWorkload create) {
    String name = create.name();
    create
        .settings()
        .forEach(
            (setting, value) -> {
              require(
                  SETTINGS.matcher(setting).matches(), name, "has the unknown setting " + setting);
              require(
                  NUMBER.matcher(value.text()).matches(), name, "needs a number for " + setting);
              require(
                  !setting.matches("weight|max_.*") || !value.text().startsWith("-"),
                  name,
                  "has a negative " + setting);
            });
    String text =
        new CreateWorkload(name, create.parent(), create.settings(), false, false).text() + "\n";
    require(ByteText.bytes(text).length <= MAX_FILE_BYTES, name, "has too long a definition");
    change(
        "create workload " + name,
        () -> {
          Map<String, CreateWorkload> others = read();
          if (others.remove(name) != null && !create.orReplace()) {
            require(create.ifNotExists(), name, "already exists");
            return;
          }
          requirePlace(create, others);
          resources.disk().createDirectories(Layout.WORKLOADS);
          resources.disk().syncDirectory("");
          store(name, Optional.of(text));
        });
  }

  /** Refuses a second root, a missing parent and a cycle. It uses up the map. */
  private static void requirePlace(CreateWorkload create, Map<String, CreateWorkload> others) {
    require(
        create.parent().isPresent()
            || others.values().stream().allMatch(one -> one.parent().isPresent()),
        create.name(),
        "would be a second root; name its parent with IN");
    Optional<String> above = create.parent();
    while (above.isPresent()) {
      require(
          !above.get().equals(create.name()),
          create.name(),
          "would be its own ancestor; name another parent after IN");
      require(others.containsKey(above.get()), above.get(), "does not exist");
      above = others.remove(above.get()).parent();
    }
  }

  /** Forgets a workload, durably. */
  public void drop(DropWorkload drop) {
    String name = drop.name();
    change(
        "drop workload " + name,
        () -> {
          Map<String, CreateWorkload> all = read();
          if (!all.containsKey(name)) {
            require(drop.ifExists(), name, "does not exist");
            return;
          }
          for (CreateWorkload other : all.values()) {
            require(
                !other.parent().equals(Optional.of(name)),
                name,
                "is the parent of " + other.name() + "; drop that workload first");
          }
          store(name, Optional.empty());
        });
  }

  private void change(String what, IoAction change) {
    resources.refuseIfReadOnly(what);
    tables.lock().change(what, change);
  }

  private void store(String name, Optional<String> text) throws IOException {
    String file = Layout.WORKLOADS + "/" + PREFIX + FileNames.escape(name) + ".sql";
    tables.lock().get().changeFiles(Map.of(file, text));
  }

  private static void require(boolean holds, String name, String fault) {
    if (!holds) {
      throw EngineException.of(ErrorCode.BAD_ARGUMENTS, "workload %s %s", name, fault);
    }
  }
}
