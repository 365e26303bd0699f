package io.coppice.distributed.link;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The value of the setting {@value #SETTING}, which makes a Coppice server deduplicate each block
 * of an INSERT by itself. A block then counts once whichever other blocks it is sent with.
 *
 * <p>The text is the format version {@code 1:}, then one URL-encoded deduplication token per block,
 * separated by commas. A block whose token is empty or missing is identified by its rows.
 *
 * <p>The text {@value #NONE} has no ids. It stands for more blocks than a table may remember, and a
 * server refuses it unless the table is a MergeTree that does not deduplicate. Releases that know
 * only version 1 refuse it as malformed.
 */
public record BlockIds(List<String> tokens) {
  /** The name of the setting. ClickHouse skips it. */
  public static final String SETTING = "coppice_block_ids";

  /** The value of the setting for a batch that only a table without deduplication may take. */
  public static final String NONE = "2:";

  private static final String VERSION = "1:";

  public BlockIds {
    tokens = List.copyOf(tokens);
  }

  /**
   * Reads the value of the setting.
   *
   * @throws EngineException BAD_ARGUMENTS
   */
  public static BlockIds parse(String text) {
    try {
      if (text.startsWith(VERSION)) {
        String[] tokens = text.substring(VERSION.length()).split(",", -1);
        Arrays.setAll(tokens, i -> URLDecoder.decode(tokens[i], StandardCharsets.UTF_8));
        return new BlockIds(List.of(tokens));
      }
    } catch (IllegalArgumentException e) {
      throw malformed();
    }
    throw malformed();
  }

  private static EngineException malformed() {
    return EngineException.of(
        ErrorCode.BAD_ARGUMENTS,
        "setting %s is malformed, expected '%s' and URL-encoded tokens separated by"
            + " commas; only Distributed tables set it, so leave it out of your own inserts",
        SETTING,
        VERSION);
  }

  /** The token of a block, counted from 0; empty if its rows identify it. */
  public Optional<String> token(int block) {
    return block < tokens.size() && !tokens.get(block).isEmpty()
        ? Optional.of(tokens.get(block))
        : Optional.empty();
  }

  /** The value of the setting. */
  public String text() {
    return tokens.stream()
        .map(token -> URLEncoder.encode(token, StandardCharsets.UTF_8))
        .collect(Collectors.joining(",", VERSION, ""));
  }
}
