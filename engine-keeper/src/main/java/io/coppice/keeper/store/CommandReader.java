package io.coppice.keeper.store;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.ReadableFile;
import io.coppice.keeper.wire.PacketReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/** Reads the commands that are no longer in memory. It keeps the last frame, for sequential use. */
final class CommandReader {
  private final Disk disk;
  private final Map<Position, byte[]> commands = new HashMap<>();

  private record Position(long index, int term) {}

  CommandReader(Disk disk) {
    this.disk = disk;
  }

  byte[] command(Entry entry) {
    if (entry.command != null) {
      return entry.command;
    }
    Position position = new Position(entry.index(), entry.term());
    if (!commands.containsKey(position)) {
      commands.clear();
      LogContents.forEachEntry(
          frame(entry),
          each -> commands.put(new Position(each.index(), each.term()), each.command));
    }
    return commands.get(position);
  }

  private PacketReader frame(Entry entry) {
    String path = Changelog.path(entry.segment);
    try (ReadableFile file = disk.open(path)) {
      byte[] header = new byte[Frames.HEADER_BYTES];
      file.read(entry.frameOffset, ByteBuffer.wrap(header));
      byte[] frame =
          new byte[Math.max(0, Frames.sizeBytes(header, 0, entry.segment, entry.frameOffset))];
      file.read(entry.frameOffset, ByteBuffer.wrap(frame));
      return Frames.decode(frame, 0, entry.segment, entry.frameOffset)
          .orElseThrow(
              () ->
                  LogContents.damaged(disk, path, entry.frameOffset, "a checksum does not match"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
