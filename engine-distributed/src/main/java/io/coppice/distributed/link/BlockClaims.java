package io.coppice.distributed.link;

import io.coppice.language.setting.InsertKeys;
import io.coppice.parts.sent.SplitClaim;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The value of the setting {@code coppice_block_claims}: a list of blocks, each a list of claims.
 * Both lists have the format of {@link BlockIds}.
 */
public record BlockClaims(List<List<SplitClaim>> blocks) {
  public static final String SETTING = InsertKeys.COPPICE_BLOCK_CLAIMS.name();

  /** Reads the value, which may be empty, or throws BAD_ARGUMENTS. */
  public static BlockClaims parse(String text) {
    return new BlockClaims(
        items(text).map(block -> items(block).map(SplitClaim::parse).toList()).toList());
  }

  private static Stream<String> items(String text) {
    return text.isEmpty() ? Stream.empty() : BlockIds.parse(text).tokens().stream();
  }

  /** The claims among the settings of a spool file. */
  public static List<SplitClaim> ofFile(Map<String, String> settings) {
    return parse(settings.getOrDefault(SETTING, "")).of(0);
  }

  /** The claims of a block, counted from 0. */
  public List<SplitClaim> of(int block) {
    return block < blocks.size() ? blocks.get(block) : List.of();
  }

  public String text() {
    return new BlockIds(blocks.stream().map(BlockClaims::text).toList()).text();
  }

  private static String text(List<SplitClaim> claims) {
    return claims.isEmpty()
        ? ""
        : new BlockIds(claims.stream().map(SplitClaim::text).toList()).text();
  }
}
