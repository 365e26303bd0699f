package io.coppice.replicated.plan;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Op;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.znode.PartHeader;
import io.coppice.replicated.znode.ZnodeText;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The rows of a partition that one shard offers to another, in an ephemeral znode below the other's
 * {@code coppice_moves}. Each field is a line, escaped as in a log entry.
 *
 * <pre>
 *   coppice move 1
 *   the source's database, table, path, and the name of its replica
 *   the path under which that replica serves the parts
 *   the last statement for all shards; see LocalTable.lastClusterStatement
 *   the range of blocks that the source drops
 *   a count, and for each part its name and its header in Base64
 *   a count, and for each operation its kind, path, version, and its data in Base64
 * </pre>
 *
 * <p>The replica that takes the offer overwrites it with a {@link Reply}.
 *
 * @param leaving the source's half of the transaction
 */
record MoveOffer(
    TableName table,
    TablePaths source,
    String replica,
    String endpoint,
    String lastStatement,
    PartName range,
    Map<PartName, PartHeader> parts,
    List<Op> leaving) {
  private static final String HEAD = "coppice move 1\n";

  /** The versions of the znode. */
  static final int OFFERED = 0;

  static final int TAKEN = 1;

  String text() {
    List<Object> lines =
        new ArrayList<>(
            List.of(
                table.database().orElseThrow(),
                table.table(),
                source.root(),
                replica,
                endpoint,
                lastStatement,
                range.text(),
                parts.size()));
    Base64.Encoder base64 = Base64.getEncoder();
    parts.forEach(
        (part, header) ->
            lines.addAll(List.of(part.text(), base64.encodeToString(header.bytes()))));
    lines.add(leaving.size());
    leaving.forEach(
        op ->
            lines.addAll(
                List.of(op.kind(), op.path(), op.version(), base64.encodeToString(op.data()))));
    return text(lines);
  }

  private static String text(List<Object> lines) {
    StringBuilder text = new StringBuilder(HEAD);
    lines.forEach(line -> text.append(ZnodeText.escape(line.toString())).append('\n'));
    return text.toString();
  }

  private static String field(ZnodeText in) {
    return ZnodeText.unescape(in.until('\n'));
  }

  static MoveOffer parse(String text) {
    ZnodeText in = new ZnodeText(text, "the request in ZooKeeper to move a partition").expect(HEAD);
    TableName table = TableName.of(field(in), field(in));
    TablePaths source = new TablePaths(field(in));
    String replica = field(in);
    String endpoint = field(in);
    String lastStatement = field(in);
    PartName range = in.part();
    Base64.Decoder base64 = Base64.getDecoder();
    Map<PartName, PartHeader> parts = new LinkedHashMap<>();
    for (int left = in.count(); left > 0; left--) {
      parts.put(in.part(), PartHeader.parse(base64.decode(field(in))));
    }
    List<Op> leaving = new ArrayList<>();
    for (int left = in.count(); left > 0; left--) {
      Op.Kind kind = Op.Kind.valueOf(field(in));
      String path = field(in);
      int version = in.version();
      leaving.add(new Op(kind, path, base64.decode(field(in)), version));
    }
    return new MoveOffer(table, source, replica, endpoint, lastStatement, range, parts, leaving);
  }

  /**
   * What became of an offer: the same first line, then the state, the taker's name, the version of
   * its znode {@code host}, an error's code or 0, and a message.
   */
  record Reply(State state, String taker, int hostVersion, int code, String message) {
    enum State {
      TAKEN,
      COMMITTED,
      /** Something else has changed a table meanwhile; another offer may succeed. */
      CONFLICT,
      FAILED
    }

    Reply then(State other, Optional<EngineException> why) {
      return new Reply(
          other,
          taker,
          hostVersion,
          why.map(e -> e.code().number()).orElse(0),
          why.map(Throwable::getMessage).orElse(""));
    }

    EngineException error() {
      return new EngineException(ErrorCode.ofNumber(code), message);
    }

    String text() {
      return MoveOffer.text(List.of(state, taker, hostVersion, code, message));
    }

    static Reply parse(String text) {
      ZnodeText in =
          new ZnodeText(text, "the reply in ZooKeeper to a partition's move").expect(HEAD);
      return new Reply(State.valueOf(field(in)), field(in), in.version(), in.count(), field(in));
    }
  }
}
