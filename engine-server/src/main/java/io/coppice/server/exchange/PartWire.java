package io.coppice.server.exchange;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.Hash128;
import io.coppice.parts.format.ColumnsSubstreamsFile;
import io.coppice.parts.format.DefaultCodecFile;
import io.coppice.parts.format.MetadataVersionFile;
import io.coppice.replicated.exchange.PartSender;
import io.coppice.replicated.exchange.PartStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * A part as the body of an answer. The version is the lower of the request's {@code
 * client_protocol_version} and the server's, and is told in the cookie {@code
 * server_protocol_version}; without them it is 0. Little-endian; a string is its length as a varint
 * and its bytes.
 *
 * <pre>
 *   since  field
 *       1  u64     bytes of the part; ClickHouse counts only the files that checksums.txt lists
 *       2  string  ttl.txt, by which the receiver may choose a disk
 *       3  string  Wide or Compact
 *       5  36      the part's UUID as text
 *       7  u64     projections; of each its name as a string and its files
 *       0  files:  u64 how many; of each its name as a string, u64 size, bytes, u128 hash
 * </pre>
 *
 * <p>Versions 4, 8 and 9 each allow one more file. Version 0 is witnessed by 18.16.1 ({@code
 * golden/interserver-18.16.1}); the others follow ClickHouse's sources and are unproven. Stateless.
 */
final class PartWire {
  /** The highest version. */
  static final int VERSION = 9;

  private static final String PROJECTION = ".proj/";
  private static final int BUFFER_BYTES = 1 << 18;
  private static final int MAX_STRING_BYTES = 1 << 20;
  private static final int MAX_PROJECTIONS = 10_000;

  /** For the files that a size may not count. */
  private static final long UNLISTED_BYTES = 16 << 20;

  private static final String NO_UUID = new UUID(0, 0).toString();
  private static final Map<String, Integer> SINCE =
      Map.of(DefaultCodecFile.NAME, 4, MetadataVersionFile.NAME, 8, ColumnsSubstreamsFile.NAME, 9);

  private static final Set<String> COMPACT_MARKS =
      Set.of("data.mrk3", "data.mrk4", "data.cmrk3", "data.cmrk4");

  private PartWire() {}

  /** Writes a part, or as much of it as the version knows. */
  static void write(PartSender part, int version, OutputStream out, IntConsumer passing)
      throws IOException {
    Predicate<PartStream.File> sent =
        file ->
            version >= SINCE.getOrDefault(leaf(file), 0)
                && (version >= 7 || directory(file).isEmpty());
    Map<String, Long> counts =
        part.files().stream()
            .filter(sent)
            .collect(
                Collectors.groupingBy(PartWire::directory, HashMap::new, Collectors.counting()));
    long totalBytes = part.totalBytes().orElseThrow();
    if (version >= 1) {
      number(out, totalBytes);
    }
    if (version >= 2) {
      string(
          out,
          part.ttl()
              .map(bytes -> new String(bytes, StandardCharsets.UTF_8))
              .orElse("ttl format version: 1\n{}"));
    }
    if (version >= 3) {
      string(
          out,
          part.files().stream().anyMatch(file -> COMPACT_MARKS.contains(file.name()))
              ? "Compact"
              : "Wide");
    }
    if (version >= 5) {
      out.write(NO_UUID.getBytes(StandardCharsets.US_ASCII));
    }
    if (version >= 7) {
      number(out, counts.size() - 1);
    }
    byte[] buffer = new byte[(int) Math.min(BUFFER_BYTES, totalBytes)];
    for (Optional<PartStream.File> next = part.next(); next.isPresent(); next = part.next()) {
      PartStream.File file = next.get();
      if (!sent.test(file)) {
        continue;
      }
      String directory = directory(file);
      if (counts.containsKey(directory)) {
        if (!directory.isEmpty()) {
          string(out, directory.substring(0, directory.length() - PROJECTION.length()));
        }
        number(out, counts.remove(directory));
      }
      string(out, leaf(file));
      number(out, file.sizeBytes());
      for (long left = file.sizeBytes(); left > 0; left -= buffer.length) {
        int size = (int) Math.min(left, buffer.length);
        passing.accept(size);
        part.read(buffer, size);
        out.write(buffer, 0, size);
      }
      Hash128 hash = part.hash();
      number(out, hash.low());
      number(out, hash.high());
    }
  }

  private static String directory(PartStream.File file) {
    return file.name().substring(0, file.name().indexOf('/') + 1);
  }

  private static String leaf(PartStream.File file) {
    return file.name().substring(file.name().indexOf('/') + 1);
  }

  private static void number(OutputStream out, long value) throws IOException {
    new ByteWriter(Long.BYTES).u64(value).writeTo(out);
  }

  private static void string(OutputStream out, String text) throws IOException {
    new ByteWriter().string(text).writeTo(out);
  }

  /** Where bytes come from; it throws EngineException when they do not. */
  interface Bytes extends Closeable {
    /** Fills the beginning of the target. */
    void read(byte[] target, int sizeBytes);

    /** Hears that the whole part is read. */
    default void ended() {}
  }

  /** Reads a body, of which nothing is trusted. For one thread. */
  static final class Reading implements PartStream {
    private final Bytes in;
    private long allowedBytes = Long.MAX_VALUE;
    private long listsLeft = 1;
    private long filesLeft;
    private String directory = "";
    private long expectedBytes;
    private Optional<byte[]> ttl = Optional.empty();

    Reading(Bytes in, int version) {
      this.in = in;
      if (version >= 1) {
        expectedBytes = bounded(number(), Long.MAX_VALUE / 2, "bytes in a part");
        allowedBytes = expectedBytes + UNLISTED_BYTES;
      }
      if (version >= 2) {
        ttl = Optional.of(string().getBytes(StandardCharsets.UTF_8));
      }
      if (version >= 3) {
        string();
      }
      if (version >= 5) {
        bytes(NO_UUID.length());
      }
      if (version >= 7) {
        listsLeft += bounded(number(), MAX_PROJECTIONS, "projections");
      }
    }

    private static long bounded(long value, long most, String what) {
      if (value < 0 || value > most) {
        throw EngineException.of(
            ErrorCode.INCORRECT_DATA,
            "the replica that sends a part announces %s %s, expected at most %s; check that"
                + " its address is an interserver port, and run CHECK TABLE there",
            Long.toUnsignedString(value),
            what,
            most);
      }
      return value;
    }

    private byte[] bytes(int count) {
      byte[] bytes = new byte[count];
      in.read(bytes, count);
      return bytes;
    }

    private long number() {
      return ByteBuffer.wrap(bytes(Long.BYTES)).order(ByteOrder.LITTLE_ENDIAN).getLong();
    }

    private String string() {
      long length = 0;
      byte next = -1;
      for (int shift = 0; next < 0 && shift < Integer.SIZE; shift += 7) {
        next = bytes(1)[0];
        length |= (next & 0x7fL) << shift;
      }
      return new String(
          bytes((int) bounded(length, MAX_STRING_BYTES, "bytes in a string")),
          StandardCharsets.UTF_8);
    }

    @Override
    public long expectedBytes() {
      return expectedBytes;
    }

    @Override
    public Optional<byte[]> ttl() {
      return ttl;
    }

    @Override
    public OptionalLong totalBytes() {
      return OptionalLong.empty();
    }

    @Override
    public Optional<PartStream.File> next() {
      while (filesLeft == 0) {
        if (listsLeft == 0) {
          in.ended();
          return Optional.empty();
        }
        directory = --listsLeft == 0 ? "" : string() + PROJECTION;
        filesLeft = bounded(number(), Integer.MAX_VALUE, "files");
      }
      filesLeft--;
      String name = directory + string();
      long size = bounded(number(), allowedBytes, "bytes in a file");
      allowedBytes -= size;
      return Optional.of(new PartStream.File(name, size));
    }

    @Override
    public void read(byte[] target, int sizeBytes) {
      in.read(target, sizeBytes);
    }

    @Override
    public Hash128 hash() {
      return new Hash128(number(), number());
    }

    @Override
    public void close() throws IOException {
      in.close();
    }
  }
}
