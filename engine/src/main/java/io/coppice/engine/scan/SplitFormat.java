package io.coppice.engine.scan;

import io.coppice.base.check.Check;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.redo.MemoryDirectory;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.BackupLocation;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.text.ByteText;
import io.coppice.merge.run.KeyBounds;
import io.coppice.parts.scan.GranuleRange;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings.Profile;
import io.coppice.replicated.shared.Manifest;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.zip.CRC32;

/**
 * The bytes of a {@link Split}. Numbers are big-endian. A string is an int32 length and that many
 * bytes, a list an int32 count and its elements, and an optional value a list of at most one.
 *
 * <pre>
 * int32 "CSPL", int32 version = 4
 * string CREATE TABLE, string profile, list of string column, list of string condition
 * byte FINAL, byte sorted, byte canonical UUIDs, int64 limit, int32 batch rows, int64 now in ms
 * list of string: the backup's engine and arguments, or nothing; string directory
 * list of (string part, string directory): the parts on other disks
 * list of (string part, string bucket, string key of a manifest or empty, string manifest): in S3
 * list of (string part, its {@link MemoryDirectory#bytes}): the parts in the redo log
 * list of piece: part, list of (int32 from, int32 to)
 * int32 key length, optional string from, optional string to, int64 rows, int64 bytes
 * int32 CRC-32 of all before
 *
 * part: string name, int64 rows, int64 bytes, list of string ALTER command, list of part (patches)
 * </pre>
 *
 * <p>Version 1 lacks the three lists of parts, version 2 the last two, and version 3 the last. A
 * split without parts of the redo log has version 3.
 */
final class SplitFormat {
  private static final int MAGIC = 0x4353504c;
  private static final int VERSION = 4;

  private SplitFormat() {}

  static byte[] write(Split split) throws IOException {
    ScanSpec spec = split.spec;
    if (split.location.isEmpty() || spec.merged().kind() == MergingKind.GRAPHITE) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "can't serialize the %s: %s; read it in this process",
          split,
          split.location.isEmpty()
              ? "its engine has no data directory, or a part is on a disk that is not a local directory"
              : "FINAL of a GraphiteMergeTree needs the engine's rollup rules");
    }
    Out out = new Out();
    Map<String, MemoryDirectory> carried = split.location.get().carried();
    out.int32(MAGIC).int32(carried.isEmpty() ? 3 : VERSION);
    out.text(spec.table().create().text()).text(spec.definition().settings().profile().name());
    out.list(spec.columns(), out::text).list(spec.conditions(), one -> out.text(one.text()));
    out.flag(spec.finalRows()).flag(spec.sorted()).flag(spec.canonicalUuids());
    out.int64(spec.limit()).int32(spec.batchRows()).int64(spec.nowMillis());
    List<String> backup = new ArrayList<>();
    split
        .location
        .get()
        .backup()
        .ifPresent(
            at -> {
              backup.add(at.engine());
              backup.addAll(at.arguments());
            });
    out.list(backup, out::text).text(split.location.get().directory());
    out.list(
        List.copyOf(split.location.get().elsewhere().entrySet()),
        part -> out.text(part.getKey()).text(part.getValue()));
    out.int32(split.location.get().remote().size());
    for (Map.Entry<String, RemotePart> part : split.location.get().remote().entrySet()) {
      out.text(part.getKey()).remote(part.getValue());
    }
    if (!carried.isEmpty()) {
      out.list(
          List.copyOf(carried.entrySet()),
          part -> out.text(part.getKey()).written.writeBytes(part.getValue().bytes()));
    }
    Slice slice = split.slice;
    out.list(
        slice.pieces(),
        piece ->
            out.part(piece.part()).list(piece.ranges(), r -> out.int32(r.from()).int32(r.to())));
    out.int32(slice.bounds().length());
    out.list(slice.bounds().from().stream().toList(), out::bytes)
        .list(slice.bounds().to().stream().toList(), out::bytes);
    out.int64(slice.rowCount()).int64(slice.sizeBytes());
    return out.int32(checksum(out.written.toByteArray(), out.written.size())).written.toByteArray();
  }

  static Split read(byte[] bytes) {
    ByteBuffer buffer = ByteBuffer.wrap(bytes);
    if (bytes.length < 12 || buffer.getInt() != MAGIC) {
      throw new EngineException(
          ErrorCode.CORRUPTED_DATA,
          "these bytes are not a split; pass the result of Split.toBytes");
    }
    int version = buffer.getInt();
    if (version < 1 || version > VERSION) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_FORMAT_VERSION,
          "a split has format version %d, expected at most %d; use the same release of"
              + " Coppice in the process that plans the scan and in those that read it",
          version,
          VERSION);
    }
    if (buffer.getInt(bytes.length - 4) != checksum(bytes, bytes.length - 4)) {
      throw new EngineException(
          ErrorCode.CORRUPTED_DATA,
          "a split is damaged: its checksum differs; plan the scan again, and pass the"
              + " bytes unchanged");
    }
    try {
      return new In(buffer, version).split();
    } catch (BufferUnderflowException | IllegalArgumentException e) {
      throw new EngineException(
          ErrorCode.CORRUPTED_DATA, "a split is damaged: " + e + "; plan the scan again", e);
    }
  }

  private static int checksum(byte[] bytes, int length) {
    CRC32 crc = new CRC32();
    crc.update(bytes, 0, length);
    return (int) crc.getValue();
  }

  private static final class Out {
    private final ByteArrayOutputStream written = new ByteArrayOutputStream();

    Out flag(boolean value) {
      written.write(value ? 1 : 0);
      return this;
    }

    Out int32(int value) {
      written.writeBytes(ByteBuffer.allocate(4).putInt(value).array());
      return this;
    }

    Out int64(long value) {
      written.writeBytes(ByteBuffer.allocate(8).putLong(value).array());
      return this;
    }

    Out bytes(byte[] value) {
      int32(value.length).written.writeBytes(value);
      return this;
    }

    Out text(String value) {
      return bytes(ByteText.bytes(value));
    }

    <T> Out list(List<T> values, Consumer<T> each) {
      int32(values.size());
      values.forEach(each);
      return this;
    }

    Out remote(RemotePart part) throws IOException {
      text(part.bucket());
      if (part instanceof RemotePart.Published published) {
        return text(published.key()).text("");
      }
      Manifest files =
          part instanceof RemotePart.Open open
              ? Manifest.of(open.directory())
              : ((RemotePart.Carried) part).files();
      return text("").bytes(files.bytes());
    }

    Out part(PartRef part) {
      text(part.name()).int64(part.rowCount()).int64(part.sizeBytes());
      return list(part.changes(), command -> text(command.text())).list(part.patches(), this::part);
    }
  }

  private record In(ByteBuffer in, int version) {
    Split split() {
      CreateTable create = Parser.createTable(text());
      TableDefinition definition =
          TableDefinition.ofStored(create, Profile.valueOf(text())).existing();
      ScanSpec spec =
          new ScanSpec(
              new ScanSource.Described(create, definition),
              list(this::text),
              list(() -> Parser.expression(text())),
              in.get() != 0,
              in.get() != 0,
              in.get() != 0,
              in.getLong(),
              in.getInt(),
              in.getLong(),
              Map.of());
      List<String> backup = list(this::text);
      PartLocation location =
          new PartLocation(
              backup.stream()
                  .findFirst()
                  .map(engine -> new BackupLocation(engine, backup.subList(1, backup.size()))),
              text(),
              version < 2 ? Map.of() : elsewhere(),
              version < 3 ? Map.of() : remote(),
              version < 4 ? Map.of() : carried());
      Slice slice =
          new Slice(
              list(
                  () ->
                      new Slice.Piece(
                          part(), list(() -> new GranuleRange(in.getInt(), in.getInt())))),
              new KeyBounds(
                  in.getInt(),
                  list(this::bytes).stream().findFirst(),
                  list(this::bytes).stream().findFirst()),
              in.getLong(),
              in.getLong());
      return new Split(spec, Optional.of(location), slice, Optional.empty());
    }

    private Map<String, String> elsewhere() {
      Map<String, String> directories = new TreeMap<>();
      for (int left = count(); left > 0; left--) {
        directories.put(text(), text());
      }
      return directories;
    }

    private Map<String, MemoryDirectory> carried() {
      Map<String, MemoryDirectory> parts = new TreeMap<>();
      for (int left = count(); left > 0; left--) {
        parts.put(text(), MemoryDirectory.of(in));
      }
      return parts;
    }

    private Map<String, RemotePart> remote() {
      Map<String, RemotePart> parts = new TreeMap<>();
      for (int left = count(); left > 0; left--) {
        String name = text();
        String bucket = text();
        String key = text();
        byte[] manifest = bytes();
        parts.put(
            name,
            key.isEmpty()
                ? new RemotePart.Carried(
                    bucket, Manifest.parse(manifest, "the manifest of " + name))
                : new RemotePart.Published(bucket, key));
      }
      return parts;
    }

    private PartRef part() {
      return new PartRef(text(), in.getLong(), in.getLong(), list(this::command), list(this::part));
    }

    private Alter.Command command() {
      return Parser.alterCommands(text()).get(0);
    }

    private int count() {
      int count = in.getInt();
      Check.argument(count >= 0 && count <= in.remaining(), "a count of %d", count);
      return count;
    }

    private byte[] bytes() {
      byte[] bytes = new byte[count()];
      in.get(bytes);
      return bytes;
    }

    private String text() {
      return ByteText.of(bytes());
    }

    private <T> List<T> list(Supplier<T> each) {
      List<T> values = new ArrayList<>();
      for (int left = count(); left > 0; left--) {
        values.add(each.get());
      }
      return values;
    }
  }
}
