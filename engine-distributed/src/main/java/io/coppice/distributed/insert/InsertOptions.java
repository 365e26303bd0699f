package io.coppice.distributed.insert;

import io.coppice.distributed.link.BlockClaims;
import io.coppice.distributed.link.BlockIds;
import io.coppice.distributed.send.RemoteSettings;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ClusterKeys;
import io.coppice.language.setting.InsertKeys;
import io.coppice.parts.sent.SplitClaim;
import io.coppice.parts.table.RegisteredSetting;
import io.coppice.parts.table.SettingValue;
import io.coppice.parts.table.SettingsRegistry;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * What a statement asks of an insert into a Distributed table. Immutable.
 *
 * @param settings of the statement
 * @param user who inserts
 * @param depth how many Distributed tables the rows have passed already
 */
public record InsertOptions(Map<String, Literal> settings, String user, long depth) {
  private static final long MAX_SECONDS = Duration.ofDays(36_500).toSeconds();

  public InsertOptions {
    settings = Map.copyOf(settings);
  }

  /** Those of an insert that begins here, by the default user. */
  public static InsertOptions of(Map<String, Literal> settings) {
    return new InsertOptions(settings, "default", 0);
  }

  /** The same with one more setting. */
  public InsertOptions with(String name, Literal value) {
    Map<String, Literal> more = new LinkedHashMap<>(settings);
    more.put(name, value);
    return new InsertOptions(more, user, depth);
  }

  boolean foreground() {
    return shardId() != 0 || ClusterKeys.DISTRIBUTED_FOREGROUND_INSERT.in(settings);
  }

  Optional<Duration> timeout() {
    long seconds = ClusterKeys.DISTRIBUTED_BACKGROUND_INSERT_TIMEOUT.in(settings);
    return Optional.of(Duration.ofSeconds(Math.min(seconds, MAX_SECONDS)))
        .filter(time -> !time.isZero());
  }

  /** 0 unless all rows go to one given shard. */
  long shardId() {
    return ClusterKeys.INSERT_SHARD_ID.in(settings);
  }

  boolean oneRandomShard() {
    return ClusterKeys.INSERT_DISTRIBUTED_ONE_RANDOM_SHARD.in(settings);
  }

  boolean preferLocal() {
    return ClusterKeys.PREFER_LOCALHOST_REPLICA.in(settings);
  }

  boolean compactNames() {
    return ClusterKeys.USE_COMPACT_FORMAT_IN_DISTRIBUTED_PARTS_NAMES.in(settings);
  }

  /** 0 for no limit. */
  long mostDepth() {
    return ClusterKeys.MAX_DISTRIBUTED_DEPTH.in(settings);
  }

  /** Whether so much is a block of its own. */
  boolean enough(long rows, long bytes) {
    long minRows = InsertKeys.MIN_INSERT_BLOCK_SIZE_ROWS.in(settings);
    long minBytes = InsertKeys.MIN_INSERT_BLOCK_SIZE_BYTES.in(settings);
    return (minRows == 0 && minBytes == 0)
        || (minRows > 0 && rows >= minRows)
        || (minBytes > 0 && bytes >= minBytes);
  }

  /** Whether the shards are to drop rows that come again. */
  public boolean deduplicates() {
    return RemoteSettings.deduplicate(travelling());
  }

  /** The {@code insert_deduplication_token}. */
  public Optional<String> token() {
    return text(RemoteSettings.TOKEN).filter(token -> !token.isEmpty());
  }

  /**
   * The columns to which a view or an earlier Distributed table may give other values in a retry.
   */
  public Set<String> varying() {
    String text = InsertKeys.COPPICE_VARYING_COLUMNS.in(settings);
    return text.isEmpty() ? Set.of() : Set.copyOf(BlockIds.parse(text).tokens());
  }

  /** Those of a view's results, with its {@link #varying} columns. */
  public InsertOptions withVarying(Set<String> columns) {
    return with(
        InsertKeys.COPPICE_VARYING_COLUMNS.name(),
        new Literal.StringLiteral(new BlockIds(List.copyOf(columns)).text()));
  }

  /** For each block, the token that its identity gives, where earlier releases have another. */
  public Optional<BlockIds> identities() {
    return Optional.of(InsertKeys.COPPICE_BLOCK_IDENTITIES.in(settings))
        .filter(text -> !text.isEmpty())
        .map(BlockIds::parse);
  }

  /** The token that shards are to prefer to {@link #token}. */
  Optional<String> identity() {
    return token().flatMap(any -> identities()).flatMap(all -> all.token(0));
  }

  /** These with another {@link #identity}; the empty text is none. */
  public InsertOptions withIdentity(String token) {
    return with(
        InsertKeys.COPPICE_BLOCK_IDENTITIES.name(),
        new Literal.StringLiteral(new BlockIds(List.of(token)).text()));
  }

  /** How the rows of each block were split before they came here. */
  public BlockClaims claims() {
    return BlockClaims.parse(InsertKeys.COPPICE_BLOCK_CLAIMS.in(settings));
  }

  /** These for one block that has some claims. */
  public InsertOptions withClaims(List<SplitClaim> claims) {
    return with(
        BlockClaims.SETTING, new Literal.StringLiteral(new BlockClaims(List.of(claims)).text()));
  }

  /** Whether a retry must have the same rows in each block. */
  public boolean checksBlocks() {
    return !InsertKeys.DEDUPLICATE_INSERT_SELECT.in(settings).equals("enable_even_for_bad_queries");
  }

  /** Whether the token is the client's, and not made by a view or another Distributed table. */
  boolean hasTokenOfClient() {
    return token().isPresent()
        && depth == 0
        && InsertKeys.COPPICE_VARYING_COLUMNS.in(settings).isEmpty();
  }

  /** The settings that travel with the rows, but for those about deduplication. */
  public Map<String, String> remoteSettings() {
    Map<String, String> remote = travelling();
    remote.remove(RemoteSettings.DEDUPLICATE_MODE);
    remote.remove(RemoteSettings.TOKEN);
    remote.remove(RemoteSettings.DEDUPLICATE);
    remote.remove(BlockIds.SETTING);
    remote.remove(BlockClaims.SETTING);
    remote.remove(InsertKeys.COPPICE_BLOCK_IDENTITIES.name());
    remote.remove(InsertKeys.COPPICE_VARYING_COLUMNS.name());
    return remote;
  }

  private Map<String, String> travelling() {
    Map<String, String> remote = new TreeMap<>();
    for (String name : settings.keySet()) {
      if (RemoteSettings.travels(name)) {
        remote.put(name, text(name).orElseThrow());
      }
    }
    return remote;
  }

  private Optional<String> text(String name) {
    RegisteredSetting known = SettingsRegistry.ofQueries().get(name);
    return Optional.ofNullable(settings.get(name))
        .map(value -> known == null ? new SettingValue(name, value).text() : known.text(value));
  }
}
