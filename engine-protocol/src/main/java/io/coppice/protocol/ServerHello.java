package io.coppice.protocol;

import io.coppice.base.bytes.ByteWriter;
import java.io.IOException;

/**
 * A server's answer to {@link ClientHello}.
 *
 * <pre>
 *   string name, varint major, minor, revision, [54471] varint version of parallel replicas
 *   [54058] string time zone, [54372] string display name, [54401] varint patch
 *   [54470] two strings on chunks
 *   [54461] varint count and pairs of strings: rules for passwords, [54462] u64 nonce
 *   [54474] settings, [54477] varint version of plans, [54479] varint version of cluster functions
 * </pre>
 *
 * @param revision the one to speak
 */
public record ServerHello(String name, int revision, String timeZone, String displayName) {
  private static final int MAX_PASSWORD_RULES = 256;

  /** That of a Coppice server. */
  public static ServerHello ofCoppice(int revision, String timeZone, String displayName) {
    return new ServerHello(ClientInfo.PRODUCT, revision, timeZone, displayName);
  }

  /** Whether the server is Coppice and not ClickHouse. */
  public boolean isCoppice() {
    return name.equals(ClientInfo.PRODUCT);
  }

  static ServerHello read(WireReader in, int clientRevision) throws IOException {
    String name = in.name();
    in.varUInt();
    in.varUInt();
    int revision = Math.min(clientRevision, Revision.agreed(in.varUInt(), Revision.OLDEST));
    if (revision >= Revision.PARALLEL_REPLICAS_VERSION) {
      in.varUInt();
    }
    String timeZone = in.name();
    String displayName = in.name();
    in.varUInt();
    if (revision >= Revision.CHUNKED_PACKETS) {
      ClientHello.requireUnchunked(in);
    }
    int rules = revision >= Revision.PASSWORD_RULES ? in.count("rules", MAX_PASSWORD_RULES) : 0;
    for (int i = 0; i < 2 * rules; i++) {
      in.name();
    }
    in.fixed(revision >= Revision.NONCE ? 8 : 0);
    if (revision >= Revision.SERVER_SETTINGS) {
      WireSettings.read(in, revision);
    }
    if (revision >= Revision.QUERY_PLAN_VERSION) {
      in.varUInt();
    }
    if (revision >= Revision.CLUSTER_FUNCTION_VERSION) {
      in.varUInt();
    }
    return new ServerHello(name, revision, timeZone, displayName);
  }

  /**
   * The whole packet. It announces the agreed revision, not the highest, because some clients
   * choose the fields to read by the server's number alone.
   */
  public ByteWriter packet() {
    ByteWriter out = ServerPacket.HELLO.begin().string(name);
    out.varUInt(Revision.MAJOR).varUInt(Revision.MINOR).varUInt(revision);
    out.zeros(revision >= Revision.PARALLEL_REPLICAS_VERSION ? 1 : 0);
    if (revision >= Revision.SERVER_TIME_ZONE) {
      out.string(timeZone);
    }
    if (revision >= Revision.DISPLAY_NAME) {
      out.string(displayName);
    }
    if (revision >= Revision.VERSION_PATCH) {
      out.varUInt(Revision.PATCH);
    }
    if (revision >= Revision.CHUNKED_PACKETS) {
      out.string(ClientHello.NOT_CHUNKED).string(ClientHello.NOT_CHUNKED);
    }
    return out.zeros(revision >= Revision.PASSWORD_RULES ? 1 : 0)
        .zeros(revision >= Revision.NONCE ? 8 : 0)
        .zeros(revision >= Revision.SERVER_SETTINGS ? 1 : 0)
        .zeros(revision >= Revision.QUERY_PLAN_VERSION ? 1 : 0)
        .zeros(revision >= Revision.CLUSTER_FUNCTION_VERSION ? 1 : 0);
  }
}
