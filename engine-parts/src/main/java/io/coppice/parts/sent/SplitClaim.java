package io.coppice.parts.sent;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.SipHash;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Says how the rows of a token were split. A table knows each piece by its place, so it must not
 * take pieces of two splits. It remembers the first claim for a token, and refuses another.
 *
 * @param depth how many Distributed tables the rows had passed before the split
 * @param note a hash of the split, and in the lowest bit {@link #binds}
 * @param runs the sizes of the first blocks, or of all; {@link #text} lacks them
 * @param feedsViews whether views may take a block that the table drops; {@link #text} lacks it
 */
public record SplitClaim(
    Kind kind, long depth, String token, long note, List<Run> runs, boolean feedsViews) {
  private static final Pattern TEXT =
      Pattern.compile(
          "(SHARDS|SEED|BLOCKS|SIZES|PARTITIONS):([0-9]{1,9}):([0-9]{1,15}):(.*)", Pattern.DOTALL);
  private static final Pattern COUNTED = Pattern.compile("(?s)(.*):rows-[0-9]+(.*)");
  private static final long HASH_MASK = (1L << 48) - 1;

  /** Consecutive blocks, each with so many rows. */
  public record Run(int blocks, long rows) {}

  /** What has split the rows. The names are stored. */
  public enum Kind {
    /** The weights and the sharding key. */
    SHARDS("had other shards, weights or another sharding key. Repeat the insert with those"),
    /** A random key. The claim binds if the sender has seeded it, and has changed the token. */
    SEED(
        "chose its random shards in another way, as Coppice 0.4 does. Check which rows the shards have, and insert only the missing ones under a new token"),
    /** The order of a result. */
    BLOCKS(
        "had other rows in its blocks, because a query or a view lacks ORDER BY ALL. Check which rows the table has, and insert only the missing ones under a new token. With deduplicate_insert_select = 'enable_even_for_bad_queries' this check is skipped, which can lose or double rows"),
    /** The sizes of the blocks. */
    SIZES(
        "had blocks of other sizes. Repeat the insert with the same format and settings as that attempt. With deduplicate_insert_select = 'enable_even_for_bad_queries' this check is skipped, which can lose or double rows"),
    /** The sizes of the blocks, whatever their sum. A table derives it for each partition. */
    ROWS(
        "had rows for other partitions, another number of rows, or blocks of other sizes. If these are new rows, give them a new insert_deduplication_token. If this is a retry, send the same rows with the same format and settings as that attempt. With deduplicate_insert_select = 'enable_even_for_bad_queries' this check is skipped, which can lose or double rows"),
    /** The partitions of a block. */
    PARTITIONS(
        "had other partitions, and a materialized view needs whole blocks. Repeat the earlier attempt unchanged");

    private final String advice;

    Kind(String advice) {
      this.advice = advice;
    }

    public EngineException refusal() {
      return EngineException.of(
          ErrorCode.DUPLICATE_DATA_PART,
          "the retry could lose or double rows: an earlier attempt %s. With deduplicate_insert = 'disable' all rows are stored again, which doubles some",
          advice);
    }
  }

  public SplitClaim(Kind kind, long depth, String token, long note) {
    this(kind, depth, token, note, List.of(), false);
  }

  public SplitClaim withRuns(List<Run> sizes) {
    return new SplitClaim(kind, depth, token, note, List.copyOf(sizes), feedsViews);
  }

  public SplitClaim feedingViews() {
    return new SplitClaim(kind, depth, token, note, runs, true);
  }

  /** What a table remembers: the sizes themselves if they are {@link EvenBlocks}, or the note. */
  public long storedNote() {
    return evenBlocks().map(EvenBlocks::note).orElse(note);
  }

  private Optional<EvenBlocks> evenBlocks() {
    return kind == Kind.ROWS ? EvenBlocks.of(runs) : Optional.empty();
  }

  private static long hashIn(long stored) {
    return EvenBlocks.in(stored).map(even -> even.hash() & HASH_MASK).orElse(stored >> 1);
  }

  /** Whether an earlier insert was split in the same way. */
  public boolean repeats(long earlier) {
    return earlier == storedNote() || hashIn(earlier) == note >> 1;
  }

  /** Whether an earlier insert had more rows, in blocks of the same size. */
  public boolean isShorterThan(long earlier) {
    return EvenBlocks.in(earlier)
        .flatMap(other -> evenBlocks().filter(own -> own.isShorterThan(other)))
        .isPresent();
  }

  /** Whether its insert has the blocks of an earlier one, and then more. */
  public boolean continues(long earlier) {
    if (kind != Kind.ROWS || repeats(earlier)) {
      return false;
    }
    long known = hashIn(earlier);
    long hash = 0;
    for (Run run : runs) {
      for (int i = 0; i < run.blocks(); i++) {
        hash = SipHash.combine(hash, run.rows());
        if ((hash & HASH_MASK) == known) {
          return true;
        }
      }
    }
    return false;
  }

  public static SplitClaim of(Kind kind, long depth, String token, long hash, boolean binds) {
    return new SplitClaim(kind, depth, token, (hash & HASH_MASK) << 1 | (binds ? 1 : 0));
  }

  /** Reads a {@link #text}, or throws BAD_ARGUMENTS. */
  public static SplitClaim parse(String text) {
    Matcher fields = TEXT.matcher(text);
    if (!fields.matches()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the internal setting coppice_block_claims has the malformed item '%s'; only a Distributed table should send that setting, so leave it out",
          text);
    }
    return new SplitClaim(
        Kind.valueOf(fields.group(1)),
        Long.parseLong(fields.group(2)),
        fields.group(4),
        Long.parseLong(fields.group(3)));
  }

  public String text() {
    return kind + ":" + depth + ":" + note + ":" + token;
  }

  /** The same for all claims that must agree. */
  public String id() {
    return SipHash.hash128(
            ("claim-1:" + kind + ":" + depth + ":" + token).getBytes(StandardCharsets.UTF_8))
        .numberHex();
  }

  /** Whether the pieces depend on the hash. Two claims that do not bind always agree. */
  public boolean binds() {
    return (note & 1) != 0;
  }

  /** Whether it has the rows of a single block. It needs no check where that block is dropped. */
  public boolean countsSingleBlock() {
    return kind == Kind.ROWS && !binds();
  }

  /** False if a table only checks it. */
  public boolean isRemembered() {
    return kind != Kind.SEED || binds();
  }

  /** The token of an attempt that has split the rows otherwise, and has left no claim. */
  public Optional<String> rival() {
    return Optional.of(token).filter(any -> kind == Kind.SEED && binds());
  }

  /** This claim for the target of a view. A rival becomes the token of the view's results. */
  public SplitClaim through(String view) {
    return new SplitClaim(
        kind,
        depth,
        kind == Kind.SEED ? "token-" + token + ":block-0:view-" + view : token + ":to-" + view,
        note,
        runs,
        false);
  }

  /**
   * What a claim of sizes implies for a partition. An insert with another number of rows could be
   * stored in part. Other partitions may share the token.
   */
  public Optional<SplitClaim> inPartition(String partition) {
    Matcher counted = COUNTED.matcher(token);
    return kind == Kind.SIZES && counted.matches()
        ? Optional.of(
            new SplitClaim(
                Kind.ROWS,
                depth,
                counted.group(1) + ":in-" + partition + counted.group(2),
                note,
                runs,
                feedsViews))
        : Optional.empty();
  }

  /** Throws {@link #refusal} unless this agrees with the note of an earlier claim. */
  public void check(long earlier) {
    check(earlier, false);
  }

  /**
   * The same for rows that the table may know. A shorter insert that ends within a block must not
   * store that block, because a retry of the longer one would then lose the rest of it.
   *
   * @param dropped whether the table drops the rows as duplicates
   */
  public void check(long earlier, boolean dropped) {
    if (isShorterThan(earlier) && (runs.size() == 1 || (dropped && !feedsViews))) {
      return;
    }
    if (!repeats(earlier) && ((earlier | note) & 1) != 0 && !continues(earlier)) {
      throw refusal();
    }
  }

  public EngineException refusal() {
    return kind.refusal();
  }
}
