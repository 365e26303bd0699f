package io.coppice.engine.insert;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.Hash128;
import io.coppice.engine.TableInsert;
import io.coppice.parts.write.PartBuilder;
import io.coppice.replicated.insert.BlockNote;
import io.coppice.replicated.insert.InsertNote;
import io.coppice.replicated.znode.PartHeader;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The deduplication ids of one part, for a table of any engine. The table writes one sort of them,
 * and looks for all.
 *
 * @param former the id that ClickHouse and releases up to c3a5bef4 know
 * @param current one id, or one for each part of a view's source that the rows have come from
 * @param moving the same without the partition or the block, if a retry may put the rows into
 *     another
 * @param others that an earlier attempt may have written
 * @param group parts with the same number are committed together, and known together
 * @param note tells the part's block from others that have the same id in this partition
 * @param extra those of the others that the table writes too
 * @param insert identifies the whole insert, if a different one can have one of these ids
 */
public record PartIds(
    Kind kind,
    Id former,
    List<Id> current,
    List<Id> moving,
    List<Id> others,
    OptionalLong group,
    Optional<BlockNote> note,
    List<Id> extra,
    Optional<InsertNote> insert) {
  /** Those of a part without a note. */
  public PartIds(
      Kind kind,
      Id former,
      List<Id> current,
      List<Id> moving,
      List<Id> others,
      OptionalLong group) {
    this(
        kind,
        former,
        current,
        moving,
        others,
        group,
        Optional.empty(),
        List.of(),
        Optional.empty());
  }

  /** Where the rows come from. */
  public enum Kind {
    CLIENT,
    /** From a view over a whole block. */
    VIEW,
    /** From a view over some rows of a block. The former id stands for the whole block. */
    VIEW_OF_SOME
  }

  /**
   * An id in the forms that tables need.
   *
   * @param unified that of the block or its token
   * @param separate that of a token in ClickHouse's old scheme
   * @param byRows that of the partition's sorted rows, and others that these may have
   */
  public record Id(String unified, Optional<String> separate, List<String> byRows) {
    /** An id that only tables with identities write, and in one form. */
    static Id ofOneForm(String id) {
      return new Id(id, Optional.of(id), List.of());
    }

    boolean hasOneForm() {
      return separate.filter(unified::equals).isPresent();
    }

    static Id ofToken(String partition, String token, long block) {
      return new Id(
          TableInsert.blockId(
              partition, new PartBuilder.Block(block, new Hash128(0, 0)), Optional.of(token)),
          Optional.of(PartHeader.tokenBlockId(partition, token, block)),
          List.of());
    }
  }

  /** Those of a part that has nothing but a token. */
  public static PartIds ofToken(String partition, String token, long block) {
    return of(Id.ofToken(partition, token, block));
  }

  /** Those of a part that has one id. */
  public static PartIds of(Id id) {
    return new PartIds(Kind.CLIENT, id, List.of(id), List.of(), List.of(), OptionalLong.empty());
  }

  /** These with another former id in ClickHouse's old scheme. */
  public PartIds withSeparate(String id) {
    return new PartIds(
        kind,
        new Id(former.unified(), Optional.of(id), former.byRows()),
        current,
        moving,
        others,
        group,
        note,
        extra,
        insert);
  }

  /** Whether a view has got the part's block whole. */
  public boolean isOfWholeBlock() {
    return note.filter(BlockNote::whole).isPresent();
  }

  public PartIds withNote(BlockNote other) {
    return new PartIds(
        kind, former, current, moving, others, group, Optional.of(other), extra, insert);
  }

  /** These with the {@link InsertNote} of their insert. Call it after {@link #withNote}. */
  PartIds within(long hash, List<Long> otherHashes, OptionalInt rows) {
    return new PartIds(
        kind,
        former,
        current,
        moving,
        others,
        group,
        note,
        extra,
        Optional.of(new InsertNote(hash, otherHashes, note, rows)));
  }

  /** These with one id in the place of all but the former one. */
  PartIds knownOnlyAs(Id id) {
    return new PartIds(
        kind,
        former,
        List.of(id),
        moving.isEmpty() ? moving : List.of(id),
        List.of(),
        group,
        note,
        extra,
        insert);
  }

  /** Whether a different insert with their token could make a table drop only some partitions. */
  static boolean spanPartitions(List<PartIds> parts) {
    return parts.stream().map(part -> part.former().unified().split("_", 2)[0]).distinct().count()
        > 1;
  }

  /** The alias by which views know the part; see {@link BlockNote#alias}. */
  OptionalLong alias() {
    return note.map(BlockNote::alias).orElse(OptionalLong.empty());
  }

  /** Whether the rows are known by a token. */
  public boolean hasToken() {
    return former.separate().isPresent();
  }

  /** These, looking also for the ids that the part has under another token. */
  public PartIds orKnownAs(PartIds alias) {
    return new PartIds(
        kind,
        former,
        current,
        moving,
        Stream.concat(others.stream(), alias.all().stream()).toList(),
        group,
        note,
        extra,
        insert);
  }

  /** As {@link #orKnownAs}, and the table writes those ids too. */
  public PartIds alsoWriting(PartIds alias) {
    List<Id> more = new ArrayList<>(alias.written());
    if (alias.kind == Kind.CLIENT || (alias.kind == Kind.VIEW && !alias.former.equals(former))) {
      more.add(alias.former);
    }
    more.removeAll(written());
    return new PartIds(
        kind,
        former,
        current,
        moving,
        orKnownAs(alias).others,
        group,
        note,
        List.copyOf(more),
        insert);
  }

  /** The ids that a table writes unless it has replicas that would not know them. */
  public List<Id> written() {
    return moving.isEmpty() ? current : moving;
  }

  public List<Id> all() {
    return Stream.of(List.of(former), moving, current, others)
        .flatMap(List::stream)
        .distinct()
        .toList();
  }

  /** The places of the parts of each group that has several, in their order. */
  public static List<List<Integer>> groups(List<PartIds> parts) {
    Map<Long, List<Integer>> groups = new LinkedHashMap<>();
    for (int i = 0; i < parts.size(); i++) {
      if (parts.get(i).group.isPresent()) {
        groups.computeIfAbsent(parts.get(i).group.getAsLong(), any -> new ArrayList<>()).add(i);
      }
    }
    return groups.values().stream().filter(group -> group.size() > 1).toList();
  }

  /**
   * For each current id, the part that has its rows.
   *
   * @param known the part that an id named before the commit
   * @param holder the part that the commit has made or found
   * @throws EngineException UNKNOWN_STATUS_OF_INSERT if the part was dropped for some of its rows
   */
  public List<String> holders(Function<Id, Optional<String>> known, String holder) {
    List<String> found =
        current.size() == 1
            ? List.of()
            : IntStream.range(0, current.size())
                .mapToObj(i -> known.apply(written().get(i)).or(() -> known.apply(current.get(i))))
                .flatMap(Optional::stream)
                .toList();
    if (found.isEmpty()) {
      return Collections.nCopies(current.size(), holder);
    }
    if (found.size() < current.size()) {
      throw overtaken();
    }
    return found;
  }

  /** These for a part that commits with the others of a group. */
  public PartIds inGroup(long number) {
    return new PartIds(
        kind, former, current, moving, others, OptionalLong.of(number), note, extra, insert);
  }

  /** The error for rows that were dropped together, although the table has only some. */
  public static EngineException overtaken() {
    return new EngineException(
        ErrorCode.UNKNOWN_STATUS_OF_INSERT,
        "another insert has stored some of the same rows meanwhile; retry this insert,"
            + " which then adds only the missing rows");
  }
}
