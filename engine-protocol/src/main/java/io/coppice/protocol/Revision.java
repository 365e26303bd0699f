package io.coppice.protocol;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;

/**
 * Revisions of the protocol, and the one at which each field first appears. Both sides use the
 * lower of the revisions that they announce in the handshake.
 */
public final class Revision {
  /** That of ClickHouse 18.16.1, the oldest server that is supported. */
  public static final int OLDEST = 54412;

  /** That of the oldest client that is served: the first whose queries say where they come from. */
  static final int OLDEST_CLIENT = 54032;

  /** That of ClickHouse 26.7, which Coppice announces. */
  public static final int CURRENT = 54488;

  /** The number of the release 26.7, which {@code revision()} gives. No packet has it. */
  public static final int RELEASE = 54513;

  /** From here on settings travel as text, with flags. */
  public static final int SETTINGS_AS_STRINGS = 54429;

  /** From here on a column of a block says whether it is sparse or otherwise encoded. */
  public static final int CUSTOM_SERIALIZATION = 54454;

  /** From here on a server answers each block of an INSERT with profile events. */
  public static final int PROFILE_EVENTS_IN_INSERT = 54456;

  static final int SERVER_TIME_ZONE = 54058;
  static final int QUOTA_KEY = 54060;
  static final int ZONE_IN_DATE_TIME = 54337;
  static final int DISPLAY_NAME = 54372;
  static final int VERSION_PATCH = 54401;
  static final int LOW_CARDINALITY = 54405;
  static final int WRITE_PROGRESS = 54420;
  static final int INTERSERVER_SECRET = 54441;
  static final int OPEN_TELEMETRY = 54442;
  static final int FORWARDED_FOR = 54443;
  static final int REFERER = 54447;
  static final int DISTRIBUTED_DEPTH = 54448;
  static final int QUERY_START_TIME = 54449;
  static final int PARALLEL_REPLICAS = 54453;
  static final int ADDENDUM = 54458;
  static final int PARAMETERS = 54459;
  static final int ELAPSED_IN_PROGRESS = 54460;
  static final int PASSWORD_RULES = 54461;
  static final int NONCE = 54462;
  static final int TOTAL_BYTES_IN_PROGRESS = 54463;
  static final int TABLE_READ_ONLY = 54467;
  static final int ROWS_BEFORE_AGGREGATION = 54469;
  static final int CHUNKED_PACKETS = 54470;
  static final int PARALLEL_REPLICAS_VERSION = 54471;
  static final int GRANTED_ROLES = 54472;
  static final int DYNAMIC_V2 = 54473;
  static final int SERVER_SETTINGS = 54474;
  static final int SCRIPT_POSITION = 54475;
  static final int JWT = 54476;
  static final int QUERY_PLAN_VERSION = 54477;
  static final int CLUSTER_FUNCTION_VERSION = 54479;
  static final int COMPRESSED_LOGS = 54481;
  static final int CLIENT_AGENT = 54485;
  static final int INTERNAL_QUERY = 54486;
  static final int CURRENT_ROLES = 54488;

  /** The release of ClickHouse whose dialect Coppice speaks; peers choose features by it. */
  static final int MAJOR = 26;

  static final int MINOR = 7;
  static final int PATCH = 2;

  private Revision() {}

  /**
   * The revision to speak with a peer.
   *
   * @throws EngineException NOT_IMPLEMENTED for one older than {@code oldest}
   */
  static int agreed(long announced, int oldest) {
    if (announced < oldest) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "protocol revision %s is not supported; the oldest is %d, so upgrade the client"
              + " or server that announced it",
          Long.toUnsignedString(announced),
          oldest);
    }
    return (int) Math.min(announced, CURRENT);
  }
}
