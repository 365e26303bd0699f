package io.coppice.engine.insert;

import io.coppice.base.hash.Hash128;
import io.coppice.base.hash.SipHash;
import io.coppice.engine.TableInsert;
import io.coppice.engine.store.Mutations;
import io.coppice.engine.table.TableState;
import io.coppice.language.statement.Alter;
import io.coppice.parts.sent.BlockIdentity;
import io.coppice.parts.sent.BlockSizes;
import io.coppice.parts.sent.InsertIdentity;
import io.coppice.parts.sent.SplitClaim;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.PartBuilder;
import io.coppice.parts.write.PartIdentity;
import io.coppice.replicated.insert.BlockNote;
import io.coppice.replicated.insert.ClaimZnodes;
import io.coppice.replicated.insert.DedupIds;
import io.coppice.replicated.replica.SchemaHistory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Derives the {@link PartIds} of one insert from its identity or its token, part by part. Confined
 * to one thread.
 */
public final class InsertIds {
  /** A retry is known across so many renames of columns. */
  private static final int MAX_RENAMES = 2;

  private static final long ONE_PART = 0;
  private static final String PLACE = ":part-";

  private final PartitionDedupIds formerByRows;
  private final boolean altered;
  private final List<Map<String, String>> earlierNames;
  private final Map<Hash128, Integer> repeats = new HashMap<>();
  private final Map<Long, Integer> partsOfBlocks = new HashMap<>();
  private final Map<String, Integer> partsOfPartitions = new HashMap<>();
  private final Map<String, Integer> groups = new HashMap<>();

  public InsertIds(TableState table, TableState.Present begun) {
    altered = begun.history().orElse(SchemaHistory.NONE).version() > 0;
    formerByRows = new PartitionDedupIds(begun.history().orElse(SchemaHistory.NONE));
    earlierNames =
        earlierNames(
            begun.definition(),
            begun
                .history()
                .map(history -> List.copyOf(history.changes().values()))
                .orElseGet(
                    () ->
                        table.mutations().all().stream()
                            .map(Mutations.Mutation::ofDefinition)
                            .toList()));
  }

  /** What the columns were called before each of the last ALTERs that renamed any. */
  private static List<Map<String, String>> earlierNames(
      TableDefinition table, List<List<Alter.Command>> alters) {
    List<Map<String, String>> all = new ArrayList<>();
    Map<String, String> names = new HashMap<>();
    Set<String> changedLater = new HashSet<>();
    for (int i = alters.size() - 1; i >= 0 && all.size() < MAX_RENAMES; i--) {
      boolean renamed = false;
      for (Alter.Command command : alters.get(i)) {
        if (command instanceof Alter.DropElement drop) {
          changedLater.add(drop.name());
        } else if (command instanceof Alter.RenameColumn rename) {
          // A name that was used again has the ids of another column's values.
          if (table.column(rename.from()).isPresent() || !changedLater.add(rename.from())) {
            return all;
          }
          names.replaceAll((now, then) -> then.equals(rename.to()) ? rename.from() : then);
          if (!changedLater.contains(rename.to())) {
            names.put(rename.to(), rename.from());
          }
          renamed = true;
        }
      }
      if (renamed) {
        all.add(Map.copyOf(names));
      }
    }
    return all;
  }

  /** The ids of the next part of a client's insert. */
  public PartIds next(PartIdentity part, Optional<String> token) {
    return token.isPresent()
        ? ofTokens(part, PartIds.Kind.CLIENT, token.get(), List.of(token.get()))
        : ofRows(part);
  }

  /** The ids of the next part, whose rows are known by each of some tokens. */
  public PartIds ofTokens(
      PartIdentity part, PartIds.Kind kind, String former, List<String> tokens) {
    BlockIdentity block = part.block();
    String place = PLACE + (block.moves() ? nextPlace(block) : 0);
    List<PartIds.Id> anywhere =
        block.partitions() == BlockIdentity.Partitions.ONE
            ? List.of()
            : tokens.stream()
                .map(
                    token ->
                        PartIds.Id.ofToken(DedupIds.ANY_PARTITION, token + place, block.number()))
                .toList();
    return new PartIds(
        kind,
        PartIds.Id.ofToken(part.partition(), former, block.number()),
        tokens.stream()
            .map(token -> PartIds.Id.ofToken(part.partition(), token, block.number()))
            .toList(),
        block.moves() ? anywhere : List.of(),
        anywhere, // the first attempt may have left the partition to a default
        // A retry may run a view over fewer parts, and its blocks then end elsewhere.
        tokens.size() > 1 ? OptionalLong.of(0) : group(part));
  }

  /**
   * The ids of the next part, if all blocks are to commit their rows of a partition together. It
   * then does not matter which block has a row.
   */
  public PartIds acrossBlocks(PartIdentity part, PartIds own, String token) {
    String partition = fixedPartition(part);
    groups.putIfAbsent(partition, groups.size());
    int place = partsOfPartitions.merge(partition, 1, Integer::sum) - 1;
    return new PartIds(
        own.kind(),
        own.former(),
        own.current(),
        acrossBlocks(part, token, place).current(),
        own.all(),
        OptionalLong.of(groups.get(partition)));
  }

  /** The id of a part that was committed across blocks, by its place in its partition. */
  public static PartIds acrossBlocks(PartIdentity part, String token, int place) {
    return PartIds.ofToken(fixedPartition(part), token + ":all-blocks-1", place);
  }

  /**
   * The ids of a part of a token's only block, which also look for an attempt in several blocks.
   */
  public static PartIds ofOnlyBlock(PartIdentity part, PartIds own, String token, long rows) {
    SplitClaim sizes = BlockSizes.ofOne(token, rows);
    PartIds all =
        own.orKnownAs(ofOneForm(acrossBlocks(part, token, 0).former().unified()))
            .orKnownAs(ofOneForm(ClaimZnodes.sizesId(fixedPartition(part), sizes)));
    // Of parts that are dropped together, only the first is sure to find an id.
    return own.moving().isEmpty() || own.moving().contains(first(DedupIds.ANY_PARTITION, token))
        ? all.orKnownAs(ofOneForm(ClaimZnodes.severalBlocksId(fixedPartition(part), sizes)))
        : all;
  }

  /**
   * Adds the note of their insert to the ids of all its parts, which have no token. The hash of the
   * sorted rows does not depend on their order. The id of an only part stands for all rows already.
   */
  public static List<PartIds> withNoteOfRows(List<PartIdentity> parts, List<PartIds> ids) {
    long ofBlocks =
        parts.stream()
            .map(PartIdentity::block)
            .map(block -> SipHash.combine(block.number(), block.whole().values().low()))
            .distinct()
            .reduce(0L, Long::sum);
    long ofRows =
        parts.stream()
            .flatMap(part -> part.ofRows().stream())
            .mapToLong(rows -> rows.values().low())
            .sum();
    boolean sorted = parts.stream().allMatch(part -> part.sorted().isPresent());
    long hash = parts.size() == 1 ? ONE_PART : sorted ? ofRows : ofBlocks;
    // An ALTER may have added or removed a varying default since the first attempt.
    List<Long> others = ofRows == 0 ? List.of(ofBlocks) : List.of(ofBlocks, ofRows);
    return ids.stream().map(part -> part.within(hash, others, OptionalInt.empty())).toList();
  }

  /**
   * Adds the note of their insert to the ids of all parts of a token. A retry may have other
   * values, so only the partitions and numbers of rows count. Further blocks may follow known ones.
   */
  public static List<PartIds> withNoteOfToken(List<PartIdentity> parts, List<PartIds> ids) {
    if (parts.stream().anyMatch(part -> part.block().moves())) {
      return ids;
    }
    List<Long> prefixes = new ArrayList<>();
    long sum = 0;
    for (long ofBlock : hashesOfBlocks(parts).values()) {
      sum += ofBlock;
      prefixes.add(sum);
    }
    long hash = sum;
    return IntStream.range(0, ids.size())
        .mapToObj(i -> ids.get(i).within(hash, prefixes, OptionalInt.of(parts.get(i).rows())))
        .toList();
  }

  /** The note of each block of a token whose rows go to views, by the block's number. */
  public static Map<Long, BlockNote> notesOfToken(List<PartIdentity> parts, Set<Long> wholeBlocks) {
    Map<Long, Long> ofPartitions = new HashMap<>();
    for (PartIdentity part : parts) {
      ofPartitions.merge(
          part.block().number(),
          SipHash.hash128(part.partition().getBytes(StandardCharsets.UTF_8)).low(),
          Long::sum);
    }
    Map<Long, BlockNote> notes = new HashMap<>();
    hashesOfBlocks(parts)
        .forEach(
            (block, withRows) ->
                notes.put(
                    block,
                    new BlockNote(
                        ofPartitions.get(block),
                        wholeBlocks.contains(block),
                        OptionalLong.empty(),
                        OptionalLong.of(withRows))));
    return notes;
  }

  private static Map<Long, Long> hashesOfBlocks(List<PartIdentity> parts) {
    Map<Long, Long> byBlock = new TreeMap<>();
    for (PartIdentity part : parts) {
      long block = part.block().number();
      byBlock.merge(block, hashOfPart(block, part.partition(), part.rows()), Long::sum);
    }
    return byBlock;
  }

  /** The hash in the note of a token is the sum of these. */
  static long hashOfPart(long block, String partition, long rows) {
    return SipHash.hash128((block + " " + partition + " " + rows).getBytes(StandardCharsets.UTF_8))
        .low();
  }

  /** The note that release 1.0.0 stores for a block without a token. */
  public static BlockNote noteOf(BlockIdentity block, boolean whole) {
    return new BlockNote(block.whole().values().low() + block.number(), whole);
  }

  private static PartIds ofOneForm(String id) {
    return PartIds.of(PartIds.Id.ofOneForm(id));
  }

  /** The id that a token's first block has in a partition, or in {@link DedupIds#ANY_PARTITION}. */
  static PartIds.Id first(String partition, String token) {
    return PartIds.Id.ofToken(
        partition, partition.equals(DedupIds.ANY_PARTITION) ? token + PLACE + 0 : token, 0);
  }

  /** The id of a token's first block, if a retry may put its rows into other partitions. */
  public static PartIds firstInAnyPartition(String token) {
    return PartIds.of(first(DedupIds.ANY_PARTITION, token));
  }

  private static String fixedPartition(PartIdentity part) {
    return part.block().moves() ? DedupIds.ANY_PARTITION : part.partition();
  }

  private PartIds ofRows(PartIdentity part) {
    BlockIdentity block = part.block();
    // Equal blocks of one insert are all stored, so each has its own id.
    int repeat =
        part.ofRows().map(rows -> repeats.merge(rows.hash(), 1, Integer::sum) - 1).orElse(0);
    OptionalInt place = block.moves() ? OptionalInt.of(placeOfRows(part)) : OptionalInt.empty();
    List<PartIds.Id> others = new ArrayList<>();
    if (altered && part.ofRows().isPresent() && !block.moves()) {
      // An ALTER may have added or removed a varying default since the first attempt.
      others.add(
          ofRows(
              new PartIdentity(
                  part.partition(),
                  part.place(),
                  part.rows(),
                  block,
                  /* sorted= */ part.loose(),
                  part.former(),
                  /* loose= */ part.sorted()),
              Map.of(),
              repeat,
              place));
    }
    earlierNames.forEach(names -> others.add(ofRows(part, names, repeat, place)));
    return new PartIds(
        PartIds.Kind.CLIENT,
        new PartIds.Id(
            id(part.partition(), block.number(), block.former()),
            Optional.empty(),
            formerByRows.next(part.partition(), part.former())),
        List.of(ofRows(part, Map.of(), repeat, OptionalInt.empty())),
        block.moves() ? List.of(ofRows(part, Map.of(), repeat, place)) : List.of(),
        others,
        group(part));
  }

  /**
   * @param place of the part in its block, if that stands for its partition
   */
  private static PartIds.Id ofRows(
      PartIdentity part, Map<String, String> names, int repeat, OptionalInt place) {
    String partition = place.isPresent() ? DedupIds.ANY_PARTITION : part.partition();
    Hash128 whole = numbered(part.block().whole().renamed(names), "part-", place.orElse(0));
    if (part.loose().isPresent()) {
      // The hash of a sorted block would equal that of a partition in a different insert.
      whole = InsertIdentity.salted(whole, "varying");
    }
    return new PartIds.Id(
        id(partition, part.block().number(), whole),
        Optional.empty(),
        part.sorted()
            .map(
                rows -> List.of(id(partition, 0, numbered(rows.renamed(names), "repeat-", repeat))))
            .orElse(List.of()));
  }

  private static Hash128 numbered(InsertIdentity rows, String what, int number) {
    return number == 0 ? rows.hash() : InsertIdentity.salted(rows.hash(), what + number);
  }

  /**
   * The queue numbers parts before they are folded. A group counts only those that are written, so
   * that every attempt has the id of the first.
   */
  private int placeOfRows(PartIdentity part) {
    return isRedivided(part) ? nextPlace(part.block()) : part.place();
  }

  private int nextPlace(BlockIdentity block) {
    return partsOfBlocks.merge(block.number(), 1, Integer::sum) - 1;
  }

  /**
   * Whether the block of an asynchronous insert keeps the ids of a synchronous one, because a retry
   * may divide it in another way.
   *
   * @param parts of the block, before the table's engine folds their rows
   */
  public static boolean needsOwnCommit(List<PartIdentity> parts) {
    return parts.stream()
        .anyMatch(
            part ->
                part.block().partitions() == BlockIdentity.Partitions.RANDOM
                    || (parts.size() > 1 && isRedivided(part)));
  }

  /** Whether a retry may divide the rows of the part's block in another way. */
  public static boolean isRedivided(PartIdentity part) {
    return part.block().moves() && part.sorted().isEmpty();
  }

  private static OptionalLong group(PartIdentity part) {
    return isRedivided(part) ? OptionalLong.of(part.block().number()) : OptionalLong.empty();
  }

  private static String id(String partition, long block, Hash128 hash) {
    return TableInsert.blockId(partition, new PartBuilder.Block(block, hash), Optional.empty());
  }
}
