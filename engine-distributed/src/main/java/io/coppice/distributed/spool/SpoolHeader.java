package io.coppice.distributed.spool;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.CityHash;
import io.coppice.base.hash.Hash128;
import io.coppice.distributed.link.BlockClaims;
import io.coppice.distributed.link.ShardConnection.Column;
import io.coppice.language.text.ByteText;
import io.coppice.parts.sent.SplitClaim;
import io.coppice.parts.stream.Source;
import io.coppice.protocol.ClientInfo;
import io.coppice.protocol.Revision;
import io.coppice.protocol.WireReader;
import io.coppice.protocol.WireSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The start of a spool file. Compressed frames follow it, which hold one block in the Native format
 * of the header's revision. ClickHouse has written three forms, told apart by the first varint.
 *
 * <pre>
 *   bare (18.16)   string query
 *   0xCAFECABE     settings in binary form, string query
 *   0xCAFEDACE     string fields, 16 bytes CityHash128 of the fields
 *
 *   fields         varint revision, string query, settings as strings
 *                  client info
 *                  varint rows, varint bytes, string structure (obsolete)
 *                  a block without rows
 *                  varint shard, string cluster, string Distributed table, string remote table
 * </pre>
 *
 * <p>The fields may end after any of these lines, and what follows the last is skipped. A string is
 * a varint size and that many bytes. Golden files: {@code golden/spool-18.16.1} and {@code
 * golden/spool-26.7}.
 *
 * @param revision of the protocol that the block is encoded for
 * @param user who inserted; may be empty
 * @param depth how many Distributed tables the rows have passed
 * @param rows 0 if the header does not say
 * @param bytes of the block in memory; 0 if the header does not say
 */
public record SpoolHeader(
    long revision,
    String query,
    Map<String, String> settings,
    String user,
    long depth,
    long rows,
    long bytes,
    Optional<List<Column>> columns,
    Optional<Origin> origin) {
  private static final long SIGNATURE = 0xCAFEDACEL;
  private static final long OLD_SIGNATURE = 0xCAFECABEL;
  private static final int MAX_BYTES = 1 << 24;
  private static final int MAX_COLUMNS = 100_000;

  /** Where a file was made, for people; the name of its directory says where it goes. */
  public record Origin(long shard, String cluster, String table, String remoteTable) {}

  public SpoolHeader {
    settings = Collections.unmodifiableMap(new LinkedHashMap<>(settings));
    columns = columns.map(List::copyOf);
  }

  /** A header of the bare form, which ClickHouse 18.16 reads. */
  public static SpoolHeader bare(String query) {
    return old(query, Map.of());
  }

  private static SpoolHeader old(String query, Map<String, String> settings) {
    return new SpoolHeader(
        Revision.OLDEST, query, settings, "", 1, 0, 0, Optional.empty(), Optional.empty());
  }

  /** This header with more claims. */
  public SpoolHeader claiming(List<SplitClaim> more) {
    if (more.isEmpty()) {
      return this;
    }
    Map<String, String> all = new LinkedHashMap<>(settings);
    List<SplitClaim> claims =
        Stream.concat(BlockClaims.ofFile(settings).stream(), more.stream()).distinct().toList();
    all.put(BlockClaims.SETTING, new BlockClaims(List.of(claims)).text());
    return new SpoolHeader(revision, query, all, user, depth, rows, bytes, columns, origin);
  }

  /** The revision by which the block is decoded: one newer than ours is tried as ours. */
  int readableRevision() {
    return (int) Math.min(revision, Revision.CURRENT);
  }

  /**
   * Reads a header of any form.
   *
   * @param sizeBytes of the whole file
   * @throws EngineException naming the file, if the header is damaged
   */
  static SpoolHeader read(Source source, String file, long sizeBytes) throws IOException {
    if (source.atEnd()) {
      throw EngineException.of(
          ErrorCode.ATTEMPT_TO_READ_AFTER_EOF,
          "the spool file %s is empty; insert its rows again from their source",
          file);
    }
    long first = source.readVarUInt();
    SpoolHeader header;
    if (first == SIGNATURE) {
      byte[] fields = bytes(source, source.readVarUInt(), file, sizeBytes);
      Hash128 expected = new Hash128(source.readLong(), source.readLong());
      Hash128 found = CityHash.cityHash128(fields);
      if (!found.equals(expected)) {
        throw EngineException.of(
            ErrorCode.CHECKSUM_DOESNT_MATCH,
            "%s: the header has checksum %s, expected %s; the spool file is damaged, so"
                + " insert its rows again from their source",
            file,
            found.numberHex(),
            expected.numberHex());
      }
      header = fields(new ByteReader(fields, "the header of " + file));
    } else if (first == OLD_SIGNATURE) {
      Map<String, String> settings =
          WireSettings.read(WireReader.of(source), Revision.OLDEST).values();
      header = old(ByteText.of(bytes(source, source.readVarUInt(), file, sizeBytes)), settings);
    } else {
      header = bare(ByteText.of(bytes(source, first, file, sizeBytes)));
    }
    if (!header.query.startsWith("INSERT INTO ")) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "%s is not a spool file: it does not hold an INSERT; if it is a damaged spool"
              + " file, insert its rows again from their source",
          file);
    }
    return header;
  }

  private static byte[] bytes(Source source, long count, String file, long sizeBytes)
      throws IOException {
    if (count < 0 || count > Math.min(sizeBytes, MAX_BYTES)) {
      throw EngineException.of(
          ErrorCode.CANNOT_READ_ALL_DATA,
          "the spool file %s is damaged: it has %d bytes, but claims a header of %s"
              + " bytes; insert its rows again from their source",
          file,
          sizeBytes,
          Long.toUnsignedString(count));
    }
    byte[] bytes = new byte[(int) count];
    source.read(bytes, 0, bytes.length);
    return bytes;
  }

  private static SpoolHeader fields(ByteReader bytes) throws IOException {
    WireReader in = WireReader.of(bytes);
    int revision = in.count("revisions", Integer.MAX_VALUE);
    String query = in.string("a query", MAX_BYTES);
    Map<String, String> settings = WireSettings.read(in, Revision.SETTINGS_AS_STRINGS).values();
    ClientInfo client = ClientInfo.INITIAL;
    long rows = 0;
    long blockBytes = 0;
    Optional<List<Column>> columns = Optional.empty();
    Optional<Origin> origin = Optional.empty();
    // The client info of a newer revision may have more fields, so the rest cannot be located.
    if (revision <= Revision.CURRENT) {
      if (!bytes.atEnd()) {
        client = ClientInfo.read(in, revision);
      }
      if (!bytes.atEnd()) {
        rows = in.count("rows", Integer.MAX_VALUE);
        blockBytes = Math.max(0, in.varUInt());
        bytes.stringBytes(MAX_BYTES);
      }
      if (!bytes.atEnd()) {
        columns = columns(bytes, in, revision);
      }
      if (!bytes.atEnd() && columns.isPresent()) {
        origin = Optional.of(new Origin(in.varUInt(), in.name(), in.name(), in.name()));
      }
    }
    return new SpoolHeader(
        revision,
        query,
        settings,
        client.initialUser(),
        Math.max(1, client.distributedDepth()),
        rows,
        blockBytes,
        columns,
        origin);
  }

  /**
   * Names and types as text, so that a type that is not supported here can still be passed on.
   * Empty if a column has a special serialization, whose description only its type can skip.
   */
  private static Optional<List<Column>> columns(ByteReader bytes, WireReader in, int revision)
      throws IOException {
    for (long field = in.varUInt(); field != 0; field = in.varUInt()) {
      bytes.skip(field == 1 ? 1 : field == 2 ? 4 : 4L * in.count("buckets", MAX_COLUMNS));
    }
    int count = in.count("columns", MAX_COLUMNS);
    in.count("rows in a header", 0);
    List<Column> columns = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      columns.add(new Column(in.string("a name", MAX_BYTES), in.string("a type", MAX_BYTES)));
      if (revision >= Revision.CUSTOM_SERIALIZATION && bytes.u8() != 0) {
        return Optional.empty();
      }
    }
    return Optional.of(columns);
  }

  /** The bytes of this header: the newest form if it has columns, else the bare one. */
  public byte[] toBytes() {
    if (columns.isEmpty()) {
      return new ByteWriter().string(ByteText.bytes(query)).toByteArray();
    }
    ByteWriter fields = new ByteWriter().varUInt(revision).string(ByteText.bytes(query));
    WireSettings.of(settings).write(fields, Revision.SETTINGS_AS_STRINGS);
    ClientInfo.secondary(user, "", (int) depth).write(fields, readableRevision());
    fields.varUInt(rows).varUInt(bytes);
    fields.string(
        columns.get().stream()
            .map(column -> column.name() + " " + column.type())
            .collect(Collectors.joining(", ")));
    fields.u8(1).u8(0).u8(2).u32(-1).u8(0).varUInt(columns.get().size()).varUInt(0);
    for (Column column : columns.get()) {
      fields.string(ByteText.bytes(column.name())).string(ByteText.bytes(column.type()));
      fields.zeros(revision >= Revision.CUSTOM_SERIALIZATION ? 1 : 0);
    }
    origin.ifPresent(
        from ->
            fields
                .varUInt(from.shard())
                .string(from.cluster())
                .string(from.table())
                .string(from.remoteTable()));
    byte[] written = fields.toByteArray();
    Hash128 checksum = CityHash.cityHash128(written);
    return new ByteWriter()
        .varUInt(SIGNATURE)
        .string(written)
        .u128(checksum.low(), checksum.high())
        .toByteArray();
  }
}
