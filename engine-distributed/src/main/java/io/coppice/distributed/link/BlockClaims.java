package io.coppice.distributed.link;

import io.coppice.language.setting.InsertKeys;
import io.coppice.parts.sent.SplitClaim;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The value of the setting {@code coppice_block_claims}: a list of blocks, each a list of claims.
 * Both lists have the format of {@link BlockIds}.
 */
public record BlockClaims(List<List<SplitClaim>> blocks) {
  public static final String SETTING = InsertKeys.COPPICE_BLOCK_CLAIMS.name();

  /**
   * Begins an item with the runs of the claim before it. Earlier releases read it as a claim that
   * is never remembered, and so refuses nothing.
   */
  private static final String RUNS = "SEED:0:0:coppice-runs-1:";

  private static final Pattern RUN = Pattern.compile("\\G([0-9]{1,5})x([0-9]{1,10}),");

  /** Every block of an insert carries them. */
  private static final int MAX_RUNS = 100;

  /** Reads the value, which may be empty, or throws BAD_ARGUMENTS. */
  public static BlockClaims parse(String text) {
    return new BlockClaims(items(text).map(BlockClaims::parseBlock).toList());
  }

  private static List<SplitClaim> parseBlock(String text) {
    List<SplitClaim> claims = new ArrayList<>();
    for (String item : items(text).toList()) {
      if (item.startsWith(RUNS) && !claims.isEmpty()) {
        List<SplitClaim.Run> runs =
            RUN.matcher(item.substring(RUNS.length()))
                .results()
                .limit(MAX_RUNS)
                .map(
                    run ->
                        new SplitClaim.Run(
                            Integer.parseInt(run.group(1)), Long.parseLong(run.group(2))))
                .toList();
        // The runs before one that is too long would look like a shorter insert.
        if (runs.size() == item.chars().filter(c -> c == ',').count()) {
          claims.add(claims.remove(claims.size() - 1).withRuns(runs));
        }
      } else {
        claims.add(SplitClaim.parse(item));
      }
    }
    return List.copyOf(claims);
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
        : new BlockIds(claims.stream().flatMap(BlockClaims::itemsOf).toList()).text();
  }

  private static Stream<String> itemsOf(SplitClaim claim) {
    String runs =
        claim.runs().stream()
            .limit(MAX_RUNS)
            .map(run -> run.blocks() + "x" + run.rows() + ",")
            .collect(Collectors.joining());
    return runs.isEmpty() ? Stream.of(claim.text()) : Stream.of(claim.text(), RUNS + runs);
  }
}
