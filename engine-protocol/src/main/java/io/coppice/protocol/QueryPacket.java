package io.coppice.protocol;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.setting.ServerKeys;
import io.coppice.language.text.ByteText;
import io.coppice.language.text.Identifiers;
import io.coppice.language.text.Quoted;
import io.coppice.parts.compress.Codec;
import io.coppice.parts.compress.CodecChain;
import java.io.IOException;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * A statement and how to run it. Data packets follow it: the external tables, then an empty block.
 *
 * <pre>
 *   string query id, {@link ClientInfo}, {@link WireSettings}, [54472] string roles,
 *   [54441] string hash of the cluster's secret, varint stage, varint compressed, string text,
 *   [54459] parameters in the form of settings, each value a quoted string
 * </pre>
 *
 * @param queryId empty to let the server choose
 * @param compressed whether the blocks of both directions travel in compressed frames
 * @param parameters the values of {@code {name:Type}} in the text, as in a TabSeparated field
 */
public record QueryPacket(
    String queryId,
    ClientInfo client,
    WireSettings settings,
    Stage stage,
    boolean compressed,
    String text,
    Map<String, String> parameters) {
  private static final int CUSTOM = 2;

  /** How far a server is to take a SELECT, in the order of the numbers on the wire. */
  public enum Stage {
    /** Only read the columns that the query needs. */
    FETCH_COLUMNS,
    /** Up to what several shards' results can be merged from: states instead of values. */
    WITH_MERGEABLE_STATE,
    /** To the end. */
    COMPLETE,
    /** Through aggregation and sorting; the sender merges and applies the limit. */
    AFTER_AGGREGATION,
    /** As {@link #AFTER_AGGREGATION}, and each shard applies the limit too. */
    AFTER_AGGREGATION_AND_LIMIT
  }

  public QueryPacket {
    parameters = Collections.unmodifiableMap(new LinkedHashMap<>(parameters));
  }

  /** A client's statement without settings, to be run to the end, with compressed blocks. */
  public static QueryPacket of(String text) {
    return new QueryPacket(
        "", ClientInfo.INITIAL, WireSettings.NONE, Stage.COMPLETE, true, text, Map.of());
  }

  public QueryPacket withQueryId(String id) {
    return new QueryPacket(id, client, settings, stage, compressed, text, parameters);
  }

  public QueryPacket withClient(ClientInfo other) {
    return new QueryPacket(queryId, other, settings, stage, compressed, text, parameters);
  }

  public QueryPacket withSettings(WireSettings others) {
    return new QueryPacket(queryId, client, others, stage, compressed, text, parameters);
  }

  public QueryPacket withStage(Stage other) {
    return new QueryPacket(queryId, client, settings, other, compressed, text, parameters);
  }

  public QueryPacket withCompression(boolean on) {
    return new QueryPacket(queryId, client, settings, stage, on, text, parameters);
  }

  public QueryPacket withParameters(Map<String, String> others) {
    return new QueryPacket(queryId, client, settings, stage, compressed, text, others);
  }

  /** The codec for the blocks that a side sends: {@code network_compression_method}. */
  public Optional<CodecChain> codec() {
    String method = ServerKeys.NETWORK_COMPRESSION_METHOD.inTexts(settings.values());
    return Optional.of(
            switch (method.toUpperCase(Locale.ROOT)) {
              case "ZSTD" -> CodecChain.of(new Codec.Zstd(1));
              case "NONE" -> CodecChain.NONE;
              default -> CodecChain.LZ4;
            })
        .filter(chain -> compressed);
  }

  /** Reads what follows the packet's number. */
  public static QueryPacket read(WireReader in, int revision, int mostTextBytes)
      throws IOException {
    String queryId = in.name();
    ClientInfo client = ClientInfo.readInPacket(in, revision);
    WireSettings settings = WireSettings.read(in, revision);
    if (revision >= Revision.GRANTED_ROLES) {
      in.name();
    }
    if (revision >= Revision.INTERSERVER_SECRET) {
      in.name();
    }
    long stage = in.varUInt();
    if (stage < 0 || stage >= Stage.values().length) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "query stage %s is not supported; on the ClickHouse server that sent the query, leave serialize_query_plan at 0",
          Long.toUnsignedString(stage));
    }
    boolean compressed = in.varUInt() != 0;
    String text = in.string("a statement", mostTextBytes);
    Map<String, String> parameters = new LinkedHashMap<>();
    if (revision >= Revision.PARAMETERS) {
      WireSettings.read(in, revision)
          .values()
          .forEach((name, value) -> parameters.put(name, unquoted(value)));
    }
    return new QueryPacket(
        queryId, client, settings, Stage.values()[(int) stage], compressed, text, parameters);
  }

  private static String unquoted(String value) {
    return value.startsWith("'") && Quoted.end(value, 0) == value.length()
        ? Quoted.value(value)
        : value;
  }

  /**
   * The whole packet.
   *
   * @throws EngineException when the revision cannot carry the parameters or an important setting
   */
  public ByteWriter packet(int revision) {
    ByteWriter out = new ByteWriter().varUInt(ClientPacket.QUERY.number()).string(queryId);
    client.writeInPacket(out, revision);
    settings.write(out, revision);
    out.zeros(revision >= Revision.GRANTED_ROLES ? 1 : 0)
        .zeros(revision >= Revision.INTERSERVER_SECRET ? 1 : 0)
        .varUInt(stage.ordinal())
        .varUInt(compressed ? 1 : 0)
        .string(ByteText.bytes(text));
    if (revision >= Revision.PARAMETERS) {
      parameters.forEach(
          (name, value) ->
              out.string(name)
                  .varUInt(CUSTOM)
                  .string(ByteText.bytes(Identifiers.quoteString(value))));
      out.string("");
    } else if (!parameters.isEmpty()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "the server is too old: its protocol revision %d has no query parameters; upgrade"
              + " the server, or write the values into the statement",
          revision);
    }
    return out;
  }
}
