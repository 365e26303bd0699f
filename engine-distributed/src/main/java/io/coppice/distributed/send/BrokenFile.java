package io.coppice.distributed.send;

import io.coppice.base.error.EngineException;
import io.coppice.distributed.spool.Destination;
import io.coppice.distributed.spool.SpoolDirectory;
import io.coppice.distributed.spool.SpoolFile;
import io.coppice.distributed.spool.SpoolReader;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Optional;

/**
 * A file in {@code broken/} whose checksums hold.
 *
 * @param reason why it was moved there; empty if that is not known
 */
public record BrokenFile(SpoolFile file, String reason) {
  /** Empty if the file is damaged or gone. */
  static Optional<BrokenFile> open(SpoolReader reader, SpoolDirectory directory, long number)
      throws IOException {
    try {
      SpoolFile file = reader.open(directory.disk(), SpoolDirectory.brokenPath(number));
      return Optional.of(new BrokenFile(file, directory.reason(number).orElse("")));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    } catch (EngineException e) {
      if (SendErrors.suggestsDamage(e)) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /** The file's path, without passwords. */
  public String path() {
    return Destination.masked(file.disk().describe(file.path()));
  }
}
