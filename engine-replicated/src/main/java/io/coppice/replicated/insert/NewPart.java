package io.coppice.replicated.insert;

import io.coppice.coordination.Op;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.replica.BlockLocks;
import io.coppice.replicated.replica.PartRegistry;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.shared.ListedPart;
import io.coppice.replicated.znode.PartHeader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A part that was written and is to become one of a replicated table.
 *
 * @param directory in the table's, with a temporary name; what is left of it is its writer's
 * @param like a name with its partition, level and mutation
 * @param ids of its rows, see {@link DedupIds}: if one is there the part is not taken
 * @param attached whether it comes from {@code detached/}, where other replicas may have it too
 * @param sources the detached part of a shared table that it replaces, if any
 * @param formerIds are looked for like {@code ids}, and not written
 * @param claimant present if the part passes {@link StaleIds}
 * @param suffixes follow the part's name in some ids
 */
public record NewPart(
    String directory,
    PartName like,
    boolean compact,
    PartHeader header,
    List<String> ids,
    boolean attached,
    List<ListedPart> sources,
    List<String> formerIds,
    Optional<StaleIds.Claimant> claimant,
    Map<String, String> suffixes) {
  public NewPart {
    ids = List.copyOf(ids);
    sources = List.copyOf(sources);
    formerIds = List.copyOf(formerIds);
  }

  /** A part without a note. */
  public NewPart(
      String directory,
      PartName like,
      boolean compact,
      PartHeader header,
      List<String> ids,
      boolean attached,
      List<ListedPart> sources,
      List<String> formerIds) {
    this(
        directory,
        like,
        compact,
        header,
        ids,
        attached,
        sources,
        formerIds,
        Optional.empty(),
        Map.of());
  }

  /** A part without former ids. */
  public NewPart(
      String directory,
      PartName like,
      boolean compact,
      PartHeader header,
      List<String> ids,
      boolean attached,
      List<ListedPart> sources) {
    this(directory, like, compact, header, ids, attached, sources, List.of());
  }

  /** A part that replaces none. */
  public NewPart(
      String directory,
      PartName like,
      boolean compact,
      PartHeader header,
      List<String> ids,
      boolean attached) {
    this(directory, like, compact, header, ids, attached, List.of());
  }

  /** This part in place of detached parts of a shared table. */
  public NewPart replacing(List<ListedPart> detached) {
    return new NewPart(
        directory, like, compact, header, ids, attached, detached, formerIds, claimant, suffixes);
  }

  /** This part after its files were written again. Its rows keep their ids. */
  public NewPart rewritten(boolean nowCompact, PartHeader nowHeader) {
    return new NewPart(
        directory,
        like,
        nowCompact,
        nowHeader,
        ids,
        attached,
        sources,
        formerIds,
        claimant,
        suffixes);
  }

  /** This part with other ids and their notes. */
  public NewPart withIds(DedupIds.Ids other) {
    Map<String, String> texts = new HashMap<>();
    other.notes().forEach((id, note) -> texts.put(id, note.text()));
    return new NewPart(
        directory,
        like,
        compact,
        header,
        other.written(),
        attached,
        sources,
        other.former(),
        other.claimant(),
        texts);
  }

  DedupIds.Ids dedupIds() {
    return new DedupIds.Ids(ids, formerIds, Map.of(), claimant)
        .noting(ids.stream().findFirst().map(suffixes::get).flatMap(BlockNote::in));
  }

  /** The ids that must not be there. */
  List<String> allIds() {
    return new DedupIds.Ids(ids, formerIds).all();
  }

  /** Its name with a block number. */
  public PartName named(long block) {
    return new PartName(like.partition(), block, block, like.level(), like.mutation());
  }

  /** The wish for that number, which is granted if none of its ids is there. */
  public BlockLocks.Wish wish(TablePaths paths) {
    return new BlockLocks.Wish(
        like.partition(), true, allIds().stream().map(paths::of).map(Op::checkAbsent).toList());
  }

  /** What makes its ids, which come first, and its znodes. */
  public List<Op> creation(Replica replica, PartName name) {
    List<Op> ops = new ArrayList<>();

    ids.forEach(
        id ->
            ops.add(
                Op.create(replica.paths().of(id), name.text() + suffixes.getOrDefault(id, ""))));
    formerIds.forEach(id -> ops.add(Op.checkAbsent(replica.paths().of(id))));
    ops.addAll(PartRegistry.creation(replica, name, header));
    return ops;
  }
}
