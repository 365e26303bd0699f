package io.coppice.distributed.send;

import io.coppice.distributed.link.BlockClaims;
import io.coppice.distributed.link.BlockIds;
import io.coppice.distributed.link.ShardConnection;
import io.coppice.distributed.spool.SpoolFile;
import io.coppice.distributed.spool.SpoolHeader;
import io.coppice.language.setting.InsertKeys;
import io.coppice.parts.sent.SplitClaim;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Files that can be sent as one INSERT. Confined to one thread. */
final class Batch {
  private final List<SpoolFile> files = new ArrayList<>();
  private final Key key;
  private long rows;
  private long bytes;
  private long headerBytes;

  /** What the files of a batch have in common. */
  private record Key(
      String query,
      Map<String, String> settings,
      Optional<List<ShardConnection.Column>> columns,
      long depth,
      boolean hasToken,
      boolean deduplicated) {
    static Key of(SpoolHeader header) {
      Map<String, String> stored = header.settings();
      return new Key(
          header.query(),
          RemoteSettings.shared(stored),
          header.columns(),
          header.depth(),
          !token(header).isEmpty(),
          stored.containsKey(BlockIds.SETTING) || RemoteSettings.deduplicate(stored));
    }
  }

  Batch(SpoolFile first) {
    key = Key.of(first.header());
    append(first);
  }

  /** Adds a file if its header fits. */
  boolean add(SpoolFile file) {
    boolean fits = key.equals(Key.of(file.header()));
    if (fits) {
      append(file);
    }
    return fits;
  }

  boolean hasColumnsOf(SpoolFile file) {
    return key.query().equals(file.header().query())
        && key.columns().equals(file.header().columns());
  }

  boolean hasSettingsOf(SpoolFile file) {
    return key.settings().equals(Key.of(file.header()).settings());
  }

  private void append(SpoolFile file) {
    files.add(file);
    rows += file.rows();
    headerBytes += file.dataOffset();
    bytes += file.uncompressedBytes();
  }

  List<SpoolFile> files() {
    return files;
  }

  long rows() {
    return rows;
  }

  long uncompressedBytes() {
    return bytes;
  }

  /** Bytes of the files' headers, which are held in memory. */
  long headerBytes() {
    return headerBytes;
  }

  /** Whether it has too many files for a shard to remember each. */
  boolean large() {
    return files.size() > SpoolDrain.MAX_FILES;
  }

  /** Whether one INSERT can carry all ids: ClickHouse takes a single token per INSERT. */
  boolean fitsOneInsert(boolean coppice) {
    return coppice || !key.hasToken() || files.size() == 1;
  }

  /**
   * The INSERT for a kind of server.
   *
   * @param overrides settings that replace the stored ones
   */
  ShardConnection.Request request(boolean coppice, Map<String, String> overrides) {
    SpoolHeader first = files.get(0).header();
    Map<String, String> settings =
        new LinkedHashMap<>(coppice ? RemoteSettings.forCoppice(key.settings()) : key.settings());
    if (coppice && key.deduplicated() && large()) {
      settings.put(BlockIds.SETTING, BlockIds.NONE);
    } else if (coppice && key.deduplicated()) {
      settings.put(
          BlockIds.SETTING,
          new BlockIds(files.stream().map(file -> id(file.header())).toList()).text());
      settings.put(
          InsertKeys.COPPICE_BLOCK_IDENTITIES.name(),
          new BlockIds(files.stream().map(file -> identity(file.header())).toList()).text());
      List<List<SplitClaim>> claims =
          files.stream().map(file -> BlockClaims.ofFile(file.header().settings())).toList();
      if (!claims.stream().allMatch(List::isEmpty)) {
        settings.put(BlockClaims.SETTING, new BlockClaims(claims).text());
      }
    } else if (!coppice && key.hasToken()) {
      settings.put(RemoteSettings.TOKEN, token(first));
    }
    if (!coppice) {
      settings.remove(InsertKeys.COPPICE_VARYING_COLUMNS.name());
    }
    settings.putAll(overrides);
    // A shard's profile could otherwise acknowledge rows that are only in its memory.
    settings.put(InsertKeys.ASYNC_INSERT.name(), "0");
    return new ShardConnection.Request(key.query(), settings, first.user(), key.depth());
  }

  /** The settings of the inserts that travel with the rows. */
  Map<String, String> settings() {
    return key.settings();
  }

  /** A file with claims has a token, and so goes to ClickHouse alone. */
  List<SplitClaim> firstClaims() {
    return BlockClaims.ofFile(files.get(0).header().settings());
  }

  private static String token(SpoolHeader header) {
    return header.settings().getOrDefault(RemoteSettings.TOKEN, "");
  }

  private static String id(SpoolHeader header) {
    String own = header.settings().get(BlockIds.SETTING);
    return own == null ? token(header) : BlockIds.parse(own).token(0).orElse("");
  }

  private static String identity(SpoolHeader header) {
    String own = header.settings().get(InsertKeys.COPPICE_BLOCK_IDENTITIES.name());
    return own == null ? "" : BlockIds.parse(own).token(0).orElse("");
  }
}
