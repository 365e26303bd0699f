package io.coppice.backup.io;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.ObjectDisk;
import io.coppice.base.object.sim.SimObjectStore;
import java.io.IOException;
import java.util.Random;
import org.junit.jupiter.api.Test;

class DirectoryStoreTest {
  /** Regression: a RESTORE to an S3 disk could not be resumed after an outage of the store. */
  @Test
  void aFileWhoseUploadHasFailedDoesNotBlockItsDirectory() throws IOException {
    SimObjectStore bucket =
        new SimObjectStore(1)
            .hook(
                (request, key) -> {
                  throw new EngineException(ErrorCode.S3_ERROR, "the store is away");
                });
    Disk disk = new ObjectDisk(new SimDisk(1), bucket, "", new Random(1));
    DirectoryStore store = new DirectoryStore(disk, "staged", true);
    assertThatThrownBy(
            () ->
                BackupOutput.write(
                    store.create("data.bin", 1 << 16), out -> out.write(new byte[1 << 16])))
        .hasMessageContaining("the store is away");
    disk.rename("staged", "resumed");
    assertThat(disk.list("resumed")).isEmpty();
  }
}
