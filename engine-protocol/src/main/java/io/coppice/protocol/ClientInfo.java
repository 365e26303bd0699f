package io.coppice.protocol;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.duty.TraceContext;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.util.UUID;

/**
 * Where a query comes from, in a Query packet and in the header of a spool file.
 *
 * <pre>
 *   u8 kind; nothing follows kind 0
 *   string initial user, string initial query id, string initial address, [54449] u64 start in µs
 *   u8 interface
 *     1 (TCP):  string OS user, string host, string client name, varint major, minor, revision
 *     2 (HTTP): u8 method, string user agent, [54443] string forwarded for, [54447] string referer
 *   [54060] string quota key, [54448] varint distributed depth, [54401] TCP: varint patch
 *   [54442] u8 traced, and if so 16 bytes trace id, u64 span id, string state, u8 flags
 *   [54453] three varints of parallel replicas, [54475] two varints of a position in a script
 *   [54476] u8 has token, and if so a string
 *   only in packets: [54485] string agent, [54486] u8 internal, [54488] u8 has roles, and the roles
 * </pre>
 *
 * <p>Fields that Coppice has no use for are skipped in reading and written empty.
 *
 * @param initialAddress an IP address and a port; ClickHouse refuses a host name
 * @param distributedDepth how many servers have passed the query on
 */
public record ClientInfo(
    Kind kind,
    String initialUser,
    String initialQueryId,
    String initialAddress,
    long startMicros,
    int distributedDepth,
    TraceContext trace,
    Program program) {
  /** The name under which Coppice introduces itself. */
  static final String PRODUCT = "Coppice";

  private static final String NO_ADDRESS = "0.0.0.0:0";
  private static final int TCP = 1;
  private static final int HTTP = 2;
  private static final int MAX_ROLES = 4096;

  /** That of a query that a client sends in its own name. */
  public static final ClientInfo INITIAL = new ClientInfo(Kind.INITIAL, "", "", NO_ADDRESS, 0, 0);

  /** Who sends the query, in the order of the numbers on the wire. */
  public enum Kind {
    /** The sender does not say. */
    NONE,
    /** A client. */
    INITIAL,
    /** A server, on behalf of its client's query. */
    SECONDARY
  }

  /** What a native client says of itself. */
  public record Program(String osUser, String host, String agent, long patch) {}

  /** That of a query that Coppice sends. */
  public ClientInfo(
      Kind kind,
      String initialUser,
      String initialQueryId,
      String initialAddress,
      long startMicros,
      int distributedDepth,
      TraceContext trace) {
    this(
        kind,
        initialUser,
        initialQueryId,
        initialAddress,
        startMicros,
        distributedDepth,
        trace,
        new Program("", "", "", kind == Kind.NONE ? 0 : Revision.PATCH));
  }

  /** That of a query that is not traced. */
  public ClientInfo(
      Kind kind,
      String initialUser,
      String initialQueryId,
      String initialAddress,
      long startMicros,
      int distributedDepth) {
    this(
        kind,
        initialUser,
        initialQueryId,
        initialAddress,
        startMicros,
        distributedDepth,
        TraceContext.NONE);
  }

  /** That of a query that a server sends on behalf of another one. */
  public static ClientInfo secondary(String user, String queryId, int distributedDepth) {
    return new ClientInfo(Kind.SECONDARY, user, queryId, NO_ADDRESS, 0, distributedDepth);
  }

  /** Reads the fields that packets and spool files share. */
  public static ClientInfo read(WireReader in, int revision) throws IOException {
    return read(in, revision, false);
  }

  private static ClientInfo read(WireReader in, int revision, boolean hasAgent) throws IOException {
    int kind = (int) in.fixed(1);
    if (kind >= Kind.values().length) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "a Query packet has the unknown query kind %s; the client does not follow the native protocol",
          kind);
    }
    if (kind == 0) {
      return new ClientInfo(Kind.NONE, "", "", NO_ADDRESS, 0, 0);
    }
    String user = in.name();
    String queryId = in.name();
    String address = in.name();
    long startMicros = revision >= Revision.QUERY_START_TIME ? in.fixed(8) : 0;
    long via = in.fixed(1);
    String osUser = via == TCP ? in.name() : "";
    String host = via == TCP ? in.name() : "";
    if (via == TCP) {
      skipNames(in, 1);
      skipNumbers(in, 3);
    } else if (via == HTTP) {
      in.fixed(1);
      skipNames(in, revision >= Revision.REFERER ? 3 : revision >= Revision.FORWARDED_FOR ? 2 : 1);
    }
    skipNames(in, revision >= Revision.QUOTA_KEY ? 1 : 0);
    int depth = revision >= Revision.DISTRIBUTED_DEPTH ? in.count("forwardings", 1 << 20) : 0;
    long patch = via == TCP && revision >= Revision.VERSION_PATCH ? in.varUInt() : 0;
    TraceContext trace =
        revision >= Revision.OPEN_TELEMETRY && in.flag()
            ? new TraceContext(
                new UUID(in.fixed(8), in.fixed(8)), in.fixed(8), in.name(), (int) in.fixed(1))
            : TraceContext.NONE;
    skipNumbers(in, revision >= Revision.PARALLEL_REPLICAS ? 3 : 0);
    skipNumbers(in, revision >= Revision.SCRIPT_POSITION ? 2 : 0);
    if (revision >= Revision.JWT && in.flag()) {
      in.name();
    }
    Program program = new Program(osUser, host, hasAgent ? in.name() : "", patch);
    return new ClientInfo(
        Kind.values()[kind], user, queryId, address, startMicros, depth, trace, program);
  }

  /** Reads all fields of a Query packet. */
  static ClientInfo readInPacket(WireReader in, int revision) throws IOException {
    ClientInfo info = read(in, revision, revision >= Revision.CLIENT_AGENT);
    if (info.kind != Kind.NONE) {
      in.fixed(revision >= Revision.INTERNAL_QUERY ? 1 : 0);
      if (revision >= Revision.CURRENT_ROLES && in.flag()) {
        skipNames(in, in.count("roles", MAX_ROLES));
      }
    }
    return info;
  }

  private static void skipNames(WireReader in, int count) throws IOException {
    for (int i = 0; i < count; i++) {
      in.name();
    }
  }

  private static void skipNumbers(WireReader in, int count) throws IOException {
    for (int i = 0; i < count; i++) {
      in.varUInt();
    }
  }

  /** Writes the fields that packets and spool files share. */
  public void write(ByteWriter out, int revision) {
    out.u8(kind.ordinal());
    if (kind == Kind.NONE) {
      return;
    }
    out.string(initialUser).string(initialQueryId).string(initialAddress);
    if (revision >= Revision.QUERY_START_TIME) {
      out.u64(startMicros);
    }
    out.u8(TCP).string(program.osUser()).string(program.host()).string(PRODUCT);
    out.varUInt(Revision.MAJOR).varUInt(Revision.MINOR).varUInt(Revision.CURRENT).string("");
    if (revision >= Revision.DISTRIBUTED_DEPTH) {
      out.varUInt(distributedDepth);
    }
    out.varUInt(program.patch());
    if (revision >= Revision.OPEN_TELEMETRY) {
      out.u8(trace.isTraced() ? 1 : 0);
      if (trace.isTraced()) {
        out.u64(trace.traceId().getMostSignificantBits())
            .u64(trace.traceId().getLeastSignificantBits());
        out.u64(trace.spanId()).string(trace.state()).u8(trace.flags());
      }
    }
    out.zeros(revision >= Revision.PARALLEL_REPLICAS ? 3 : 0)
        .zeros(revision >= Revision.SCRIPT_POSITION ? 2 : 0)
        .zeros(revision >= Revision.JWT ? 1 : 0);
  }

  /** Writes all fields of a Query packet. */
  void writeInPacket(ByteWriter out, int revision) {
    write(out, revision);
    if (kind != Kind.NONE) {
      if (revision >= Revision.CLIENT_AGENT) {
        out.string(program.agent());
      }
      out.zeros(revision >= Revision.INTERNAL_QUERY ? 1 : 0)
          .zeros(revision >= Revision.CURRENT_ROLES ? 1 : 0);
    }
  }
}
