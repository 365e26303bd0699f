package io.coppice.distributed.insert;

import io.coppice.base.hash.SipHash;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.language.expression.Expression;
import io.coppice.parts.sent.BlockContents;
import io.coppice.parts.sent.BlockSizes;
import io.coppice.parts.sent.SentBatch;
import io.coppice.parts.sent.SentValues;
import io.coppice.parts.sent.SplitClaim;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * The claims of one insert into a Distributed table. Only a token has any. Confined to one thread.
 */
final class InsertClaims {
  private final InsertOptions options;
  private final Optional<String> token;
  private final long layout;

  /** Tells the blocks of one token apart if the client sends each shard its own. */
  private final String chosenShard;

  private final BlockContents contents = new BlockContents();
  private final BlockSizes sizes = new BlockSizes();
  private final List<SplitClaim> late = new ArrayList<>();

  /** The columns that a query computes anew; empty if the order is fixed. */
  private Optional<Set<String>> unordered = Optional.empty();

  /**
   * @param byKey whether the rows may go to several shards
   */
  InsertClaims(InsertTarget target, InsertOptions options, boolean byKey) {
    this.options = options;
    this.token = options.token().filter(any -> options.deduplicates());
    this.chosenShard =
        !byKey && target.cluster().shards().size() > 1 ? ":shard-" + options.shardId() : "";
    String text =
        byKey && token.isPresent()
            ? weights(target.cluster()) + target.shardingKey().map(Expression::text).orElse("")
            : "";
    this.layout = SipHash.hash128(text.getBytes(StandardCharsets.UTF_8)).low();
  }

  /** The weights up to the last shard that gets rows. */
  static List<Integer> weights(Cluster cluster) {
    List<Integer> all = cluster.shards().stream().map(Cluster.Shard::weight).toList();
    int end = all.size();
    while (end > 0 && all.get(end - 1) == 0) {
      end--;
    }
    return all.subList(0, end);
  }

  void inAnyOrder(Set<String> varying) {
    unordered = Optional.of(varying).filter(any -> token.isPresent() && options.checksBlocks());
  }

  void addRows(long block, VectorSchemaRoot rows, Set<String> varying) {
    if (unordered.isPresent()) {
      SentValues sent = SentBatch.sentOf(rows).orElseThrow();
      contents.add(
          block,
          rows,
          name -> sent.hasAny(name) && !varying.contains(name) && !unordered.get().contains(name));
    }
  }

  void addLate(List<SplitClaim> claims) {
    late.addAll(claims);
  }

  /**
   * Those that are known when a block is written.
   *
   * @param alone whether the insert has no other block
   * @param divided whether several shards get rows of it
   */
  List<SplitClaim> ofBlock(long block, long rows, boolean alone, boolean divided, boolean seeded) {
    if (token.isEmpty()) {
      return List.of();
    }
    long depth = options.depth();
    List<SplitClaim> claims = new ArrayList<>(options.claims().of(0));
    claims.add(
        SplitClaim.of(
            SplitClaim.Kind.SHARDS, depth, identity(), layout, !alone || divided || seeded));
    sizes.add(rows);
    if (alone) {
      ofSizes().ifPresent(claims::add);
    }
    if (seeded) {
      claims.add(
          SplitClaim.of(
              SplitClaim.Kind.SEED,
              depth,
              token.get() + (block == 0 ? "" : ":block-" + block),
              1,
              true));
    }
    if (!alone && unordered.isEmpty() && options.checksBlocks()) {
      claims.add(BlockContents.ordered(depth, identity() + chosenShard));
    }
    return claims;
  }

  /** Those that all blocks get after the last. */
  List<SplitClaim> ofAllBlocks() {
    return token.isEmpty()
        ? List.of()
        : Stream.of(
                late.stream(),
                contents.claim(options.depth(), identity() + chosenShard).stream(),
                ofSizes().filter(SplitClaim::binds).stream())
            .flatMap(some -> some)
            .toList();
  }

  /** Its id differs from that of the blocks which a shard makes. */
  private Optional<SplitClaim> ofSizes() {
    return Optional.of(sizes.claim(options.depth(), identity() + ":sent" + chosenShard))
        .filter(any -> options.hasTokenOfClient() && options.checksBlocks());
  }

  private String identity() {
    return options.identity().orElseGet(token::orElseThrow);
  }
}
