package io.coppice.engine.replicated;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.engine.Replication;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.replicated.replica.Znodes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Tells whether the znodes of a kept replica went with the table's last DROP, or were lost with
 * ZooKeeper. Immutable.
 *
 * <p>The znode {@code PATH.coppice_v1_kept_REPLICA_UUID} lies beside the table's, so only a loss
 * takes it away. The file {@code leaving_witness.txt} says that it was created.
 */
public record LeavingWitness(Replication replication, TableEntry table, Disk directory) {
  private static final String FILE = "leaving_witness.txt";

  private Coordinator session() {
    return replication.place(table).ensemble().session();
  }

  private String path() {
    return "%s.coppice_v1_kept_%s_%s"
        .formatted(
            replication.place(table).paths().root(), replication.replicaName(table), table.uuid());
  }

  public void create() throws IOException {
    if (!directory.exists(FILE)) {
      Znodes.each(session(), List.of(Op.create(path(), "")));
      if (session().get(path()).isPresent()) {
        AtomicFile.write(directory, FILE, "format version: 1\n".getBytes(StandardCharsets.UTF_8));
      }
    }
  }

  public boolean isLost() throws IOException {
    return directory.exists(FILE) && session().get(path()).isEmpty();
  }

  public void delete() throws IOException {
    if (directory.exists(FILE)) {
      directory.delete(FILE);
      directory.syncDirectory("");
    }
    Znodes.each(session(), List.of(Op.delete(path())));
  }
}
