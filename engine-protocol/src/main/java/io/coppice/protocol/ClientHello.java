package io.coppice.protocol;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.util.List;

/**
 * The first packet of a client.
 *
 * <pre>
 *   string client name, varint major, minor, revision, string database, user, password
 *   after the server's answer: [54458] string quota key, [54470] two strings that say whether
 *   packets are sent and received in chunks, [54471] varint version of parallel replicas
 * </pre>
 *
 * @param revision the one to speak: the lower of the client's and {@link Revision#CURRENT}
 * @param database empty for the default one
 */
public record ClientHello(
    String name,
    int revision,
    String database,
    String user,
    String password,
    long major,
    long minor) {
  /** Coppice does not cut packets into chunks, which is ClickHouse's default too. */
  static final String NOT_CHUNKED = "notchunked";

  /** With Coppice's version. */
  public ClientHello(String name, int revision, String database, String user, String password) {
    this(name, revision, database, user, password, Revision.MAJOR, Revision.MINOR);
  }

  /** That of Coppice's client. */
  public ClientHello(int revision, String database, String user, String password) {
    this(ClientInfo.PRODUCT, revision, database, user, password);
  }

  /**
   * Whether the client sends the rows of every INSERT as blocks. In a script, clickhouse-client
   * 18.16 does so and also leaves them in the statement's text.
   */
  public boolean alwaysSendsBlocks() {
    return revision <= Revision.OLDEST && name.equals("ClickHouse client");
  }

  /** Reads what follows the packet's number. */
  public static ClientHello read(WireReader in) throws IOException {
    String name = in.name();
    long major = in.varUInt();
    long minor = in.varUInt();
    long revision = in.varUInt();
    String database = in.name();
    String user = in.name();
    String password = in.name();
    return new ClientHello(
        name,
        Revision.agreed(revision, Revision.OLDEST_CLIENT),
        database,
        user,
        password,
        major,
        minor);
  }

  /** Reads what the client adds after the server's answer. */
  public void readAddendum(WireReader in) throws IOException {
    readQuotaKey(in);
  }

  /** As {@link #readAddendum}; returns the client's quota key, which may be empty. */
  public String readQuotaKey(WireReader in) throws IOException {
    String quotaKey = revision >= Revision.ADDENDUM ? in.name() : "";
    if (revision >= Revision.CHUNKED_PACKETS) {
      requireUnchunked(in);
    }
    if (revision >= Revision.PARALLEL_REPLICAS_VERSION) {
      in.varUInt();
    }
    return quotaKey;
  }

  /** Reads a peer's wishes for both directions. */
  static void requireUnchunked(WireReader in) throws IOException {
    if (List.of(in.name(), in.name()).contains("chunked")) {
      throw new EngineException(
          ErrorCode.NOT_IMPLEMENTED,
          "chunked packets are not supported, but the other end of the connection requires"
              + " them; in the configuration of that ClickHouse client or server, set proto_caps"
              + " to notchunked or chunked_optional");
    }
  }

  /** The whole packet. */
  public ByteWriter packet() {
    return new ByteWriter()
        .varUInt(ClientPacket.HELLO.number())
        .string(name)
        .varUInt(major)
        .varUInt(minor)
        .varUInt(revision)
        .string(database)
        .string(user)
        .string(password);
  }

  /** What a client adds after the server's answer. */
  public static ByteWriter addendum(int revision) {
    ByteWriter out = new ByteWriter().zeros(revision >= Revision.ADDENDUM ? 1 : 0);
    if (revision >= Revision.CHUNKED_PACKETS) {
      out.string(NOT_CHUNKED).string(NOT_CHUNKED);
    }
    return out.zeros(revision >= Revision.PARALLEL_REPLICAS_VERSION ? 1 : 0);
  }

  /** Without the password. */
  @Override
  public String toString() {
    return user + " at revision " + revision;
  }
}
