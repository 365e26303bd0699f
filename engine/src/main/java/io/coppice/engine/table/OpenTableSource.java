package io.coppice.engine.table;

import io.coppice.base.object.ObjectDisk;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.disks.StorageDisk;
import io.coppice.engine.redo.MemoryDirectory;
import io.coppice.engine.scan.ScanPlan;
import io.coppice.engine.scan.ScanSource;
import io.coppice.parts.set.Part;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** A table of an open engine as the source of planned scans. Thread-safe. */
public record OpenTableSource(TableState table) implements ScanSource {
  @Override
  public Described describe() {
    return described(table.presentIfOpen());
  }

  private Described described(TableState.Present present) {
    return new Described(present.entry().create(), present.definition());
  }

  @Override
  public ScanPlan plan(Planner planner) throws IOException {
    table.publisher().awaitAnnounced();
    HeldTable held = table.publisher().hold(false);
    boolean planned = false;
    try {
      ScanPlan plan = planner.plan(snapshot(held, held));
      planned = true;
      return plan;
    } finally {
      if (!planned) {
        held.close();
      }
    }
  }

  /** The source of rows that the caller holds for as long as they are scanned. */
  public ScanSource at(HeldTable held) {
    return new ScanSource() {
      @Override
      public Described describe() {
        return described(held.schema());
      }

      @Override
      public ScanPlan plan(Planner planner) throws IOException {
        return planner.plan(snapshot(held, () -> {}));
      }
    };
  }

  private Snapshot snapshot(HeldTable held, AutoCloseable lease) {
    held.requireComplete();
    TableState.Present present = held.schema();
    List<StoredPart> parts = new ArrayList<>();
    for (Part part : held.storedParts()) {
      parts.add(
          new StoredPart(
              part.name(),
              part.loaded().orElseThrow(),
              present.history().isPresent()
                  ? present.changes(part)
                  : present.mutations().toRead(part.name())));
    }
    EngineConfig config = table.resources().config();
    Map<String, Optional<Path>> elsewhere = new HashMap<>();
    Map<String, ObjectDisk> inS3 = new HashMap<>();
    for (Part part : held.storedParts()) {
      StorageDisk disk = table.disks().of(part).disk();
      if (table.disks().of(part).directory() instanceof ObjectDisk objects
          && objects.store().address().startsWith("http")) {
        inS3.put(part.name().text(), objects.within(part.name().text()));
      } else if (!disk.isDefault()) {
        elsewhere.put(
            part.name().text(),
            disk.localPath().map(path -> path.resolve(Layout.store(present.entry().uuid()))));
      }
    }
    Optional<Path> directory =
        config.path().map(path -> path.resolve(Layout.store(present.entry().uuid())));
    return new Snapshot(
        described(present),
        parts,
        config.time(),
        config.graphiteRollups(),
        table.resources().marks(),
        table.allocator(),
        chosen -> Held.inPlace(directory, elsewhere, inS3, lease).carrying(logged(chosen)));
  }

  private Map<String, MemoryDirectory> logged(Set<String> parts) {
    Map<String, MemoryDirectory> logged = new HashMap<>();
    String store = Layout.store(table.uuid()) + "/";
    for (String part : parts) {
      table.resources().redo().logged(store + part).ifPresent(files -> logged.put(part, files));
    }
    return logged;
  }
}
