package io.coppice.distributed.insert;

import io.coppice.base.hash.Hash128;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.link.BlockIds;
import io.coppice.distributed.link.ShardConnection.Column;
import io.coppice.distributed.send.RemoteSettings;
import io.coppice.distributed.spool.EncodedBlock;
import io.coppice.distributed.spool.SpoolHeader;
import io.coppice.language.setting.InsertKeys;
import io.coppice.language.text.Identifiers;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.protocol.Revision;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * The headers of the files of one insert, and with them the id by which a shard deduplicates each.
 *
 * <ul>
 *   <li>With a token, the id is the token, and from the second block on also the block's number.
 *   <li>Without one, it is a hash of the client's columns before the block was split, with the
 *       numbers of block and shard. Two inserts that differ only in their rows for other shards are
 *       both kept.
 *   <li>An insert that is not deduplicated gets a random id, so that only a resent file is dropped.
 * </ul>
 *
 * <p>That id is the one that earlier releases give. Where it counts defaults, or lacks types or the
 * shard's share of the keys, the header also has the block's identity, which a shard prefers.
 *
 * <p>ClickHouse reads only {@code insert_deduplication_token}, and cannot batch files that have
 * one. It is set only where a hash of the file's rows would drop rows of the same insert.
 */
final class FileHeaders {
  private final InsertTarget target;
  private final InsertOptions options;
  private final UUID insertId;
  private final String query;
  private final List<Column> columns;
  private final Map<String, String> settings;

  FileHeaders(
      InsertTarget target, List<ColumnDefinition> sent, InsertOptions options, UUID insertId) {
    this.target = target;
    this.options = options;
    this.insertId = insertId;
    this.columns = sent.stream().map(c -> new Column(c.name(), c.type().text())).toList();
    this.settings = options.remoteSettings();
    this.query =
        sent.stream()
            .map(column -> Identifiers.backQuoteIfNeeded(column.name()))
            .collect(
                Collectors.joining(
                    ", ", "INSERT INTO " + target.remote().text() + " (", ") VALUES"));
  }

  /** The bare form has no room for settings or ids. */
  private boolean bare(long blockNumber) {
    return target.classic()
        && blockNumber == 0
        && settings.isEmpty()
        && options.deduplicates()
        && options.token().isEmpty();
  }

  /** The revision that a block is to be encoded for. */
  int revision(long blockNumber) {
    return bare(blockNumber) ? Revision.OLDEST : Revision.CURRENT;
  }

  /**
   * The header for the rows that a block has for one shard.
   *
   * @param shard from 1
   * @param blockNumber from 0
   * @param blockHash of the rows for all shards
   * @param identity the same without any default
   * @param placement is added to a token
   * @param divided whether other shards get rows of the block too
   * @param varying the columns that may have other values in a retry
   */
  SpoolHeader of(
      EncodedBlock rows,
      int shard,
      long blockNumber,
      Hash128 blockHash,
      Hash128 identity,
      String placement,
      boolean divided,
      Set<String> varying) {
    if (bare(blockNumber)) {
      return SpoolHeader.bare(query);
    }
    Map<String, String> all = new LinkedHashMap<>(settings);
    if (!varying.isEmpty()) {
      all.put(InsertKeys.COPPICE_VARYING_COLUMNS.name(), new BlockIds(List.copyOf(varying)).text());
    }
    String place = ":block-" + blockNumber + ":shard-" + shard;
    if (!options.deduplicates()) {
      all.put(RemoteSettings.DEDUPLICATE, "0");
      all.put(RemoteSettings.TOKEN, insertId + place);
      all.put(BlockIds.SETTING, new BlockIds(List.of(insertId + place)).text());
    } else if (options.token().isPresent()) {
      String suffix = placement + (blockNumber == 0 ? "" : ":block-" + blockNumber);
      // No earlier release has a placement.
      String token =
          options.identity().filter(any -> !placement.isEmpty()).orElse(options.token().get());
      all.put(RemoteSettings.TOKEN, token + suffix);
      putIdentity(
          all,
          token + suffix,
          options.identity().orElse(token) + suffix + (divided ? share(shard) : ""));
    } else {
      String id = blockHash.numberHex() + place;
      all.put(BlockIds.SETTING, new BlockIds(List.of(id)).text());
      putIdentity(all, id, identity.numberHex() + place);
      if (blockNumber > 0) {
        all.put(RemoteSettings.TOKEN, id);
      }
    }
    return new SpoolHeader(
        Revision.CURRENT,
        query,
        all,
        options.user(),
        options.depth() + 1,
        rows.rows(),
        rows.uncompressedBytes(),
        Optional.of(columns),
        Optional.of(
            new SpoolHeader.Origin(
                shard, target.cluster().name(), target.name().text(), target.remote().text())));
  }

  /**
   * Tells which keys a shard gets. With other keys, a retry brings it rows that it has never seen.
   */
  private String share(int shard) {
    int[] weights = target.cluster().shards().stream().mapToInt(Cluster.Shard::weight).toArray();
    return ":slots-"
        + Arrays.stream(weights, 0, shard - 1).asLongStream().sum()
        + "+"
        + weights[shard - 1]
        + "/"
        + Arrays.stream(weights).asLongStream().sum()
        + ":"
        + target.shardingKey().orElseThrow().text().hashCode();
  }

  private static void putIdentity(Map<String, String> settings, String id, String identity) {
    if (!identity.equals(id)) {
      settings.put(
          InsertKeys.COPPICE_BLOCK_IDENTITIES.name(), new BlockIds(List.of(identity)).text());
    }
  }
}
