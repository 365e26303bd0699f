package io.coppice.keeper.raft;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.keeper.state.Outcome;
import io.coppice.keeper.state.Tree;
import io.coppice.keeper.store.Entry;
import io.coppice.keeper.store.Snapshot;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The committed tree, and the trees after each entry that is in the log but not yet committed. An
 * entry is preprocessed when it is appended, and its digest is compared then and at its commit.
 */
final class Speculation {
  /**
   * An entry and what it did. The outcome is null for a change of members or if it was not kept.
   */
  private record Step(Entry entry, Outcome outcome) {}

  private record Prepared(Tree before, Step step) {}

  private final ReplicaConfig config;
  private final Function<Entry, byte[]> commands;
  private final NavigableMap<Long, Step> pending = new TreeMap<>();

  /** Entries that were preprocessed for MicroRaft to append next. */
  private final Deque<Prepared> prepared = new ArrayDeque<>();

  private Tree committed;
  private long committedIndex;
  private int committedTerm;
  private Tree tip;
  private long pendingBytes;

  /**
   * The first mismatch among the entries read from disk. It is fatal as soon as anything builds on
   * that entry, but a new leader may truncate it first: a leader that diverged leaves such an
   * entry.
   */
  private DigestMismatchException suspect;

  Speculation(ReplicaConfig config, Function<Entry, byte[]> commands, Snapshot start) {
    this.config = config;
    this.commands = commands;
    reset(start);
  }

  void reset(Snapshot snapshot) {
    pending.clear();
    prepared.clear();
    pendingBytes = 0;
    suspect = null;
    committed = snapshot.tree();
    committedIndex = snapshot.index();
    committedTerm = snapshot.term();
    tip = committed;
  }

  Tree committed() {
    return committed;
  }

  /** The tree after the last entry of the log. */
  Tree tip() {
    return tip;
  }

  long committedIndex() {
    return committedIndex;
  }

  long lastIndex() {
    return committedIndex + pending.size();
  }

  long pendingBytes() {
    return pendingBytes;
  }

  boolean hasSuspect() {
    return suspect != null;
  }

  /** The term of the last committed or of a pending entry; -1 for any other index. */
  int termAt(long index) {
    Step step = pending.get(index);
    return step != null ? step.entry().term() : index == committedIndex ? committedTerm : -1;
  }

  private Outcome preprocess(Tree before, long index, Entry.Stamp stamp, byte[] command) {
    Outcome outcome = stamp.apply(before, command);
    return outcome.withTree(config.tampering().after(false, index, outcome.tree()));
  }

  private Step preprocess(Tree before, Entry entry) {
    return new Step(
        entry,
        entry.stamp() == null
            ? null
            : preprocess(before, entry.index(), entry.stamp(), commands.apply(entry)));
  }

  private static Tree after(Tree before, Step step) {
    return step.outcome() == null ? before : step.outcome().tree();
  }

  /** Null if the digests agree, or if one side keeps none or keeps another version. */
  private DigestMismatchException compare(String stage, Entry entry, Tree tree, long actual) {
    Entry.Stamp stamp = entry.stamp();
    return stamp == null
            || !config.hashed()
            || stamp.digestVersion() != tree.digestVersion()
            || stamp.digest() == actual
        ? null
        : new DigestMismatchException(
            stage, entry, commands.apply(entry), tree, actual, stamp.digest(), "the entry says");
  }

  private DigestMismatchException compare(Entry entry, Tree tree) {
    return compare("preprocessing", entry, tree, tree.digest());
  }

  private static void require(DigestMismatchException mismatch) {
    if (mismatch != null) {
      throw mismatch;
    }
  }

  private void requireTrustedUpTo(long index) {
    require(suspect != null && suspect.index() <= index ? suspect : null);
  }

  /** Makes the leader's entry for a command. */
  Entry stamp(long index, int term, byte[] command, long nowMillis) {
    requireTrustedUpTo(index);
    long zxid = tip.zxid() + 1;
    boolean full = tip.sizeBytes() >= config.memoryLimitBytes();
    Outcome outcome = preprocess(tip, index, new Entry.Stamp(zxid, nowMillis, full, 0, 0), command);
    Tree tree = outcome.tree();
    Entry entry =
        new Entry(
            index,
            term,
            new Entry.Stamp(zxid, nowMillis, full, tree.digestVersion(), tree.digest()),
            command);
    prepared.clear();
    prepared.add(new Prepared(tip, new Step(entry, outcome)));
    return entry;
  }

  /**
   * Preprocesses the entries of a leader that would be new to the log, without appending them.
   *
   * @return the first mismatch
   */
  Optional<DigestMismatchException> vet(long previousIndex, int previousTerm, List<Entry> entries) {
    prepared.clear();
    if (previousIndex == committedIndex && previousTerm != committedTerm) {
      throw EngineException.of(
          ErrorCode.CORRUPTED_DATA,
          "this keeper has committed entry %d in term %d, but the leader has it from term"
              + " %d, so they have different histories. Check that all members were started from"
              + " the same import, and that no member's directory was emptied",
          committedIndex,
          committedTerm,
          previousTerm);
    } else if (termAt(previousIndex) != previousTerm) {
      return Optional.empty();
    }
    Tree tree = null;
    for (Entry entry : entries) {
      if (tree == null && termAt(entry.index()) == entry.term()) {
        continue;
      }
      Tree before = tree != null ? tree : treeAt(entry.index() - 1);
      Step step = preprocess(before, entry);
      tree = after(before, step);
      DigestMismatchException mismatch = compare(entry, tree);
      if (mismatch != null) {
        return Optional.of(mismatch);
      }
      prepared.add(new Prepared(before, step));
    }
    return Optional.empty();
  }

  private Tree treeAt(long index) {
    requireTrustedUpTo(index);
    if (index == lastIndex()) {
      return tip;
    }
    Tree tree = committed;
    for (Step step : pending.headMap(index, true).values()) {
      tree = after(tree, step.outcome() != null ? step : preprocess(tree, step.entry()));
    }
    return tree;
  }

  /** The mismatch of a leader whose pending entry the majority refuses. */
  Optional<DigestMismatchException> outvoted(long index, long theirDigest) {
    return Optional.ofNullable(pending.get(index))
        .map(Step::entry)
        .filter(entry -> entry.stamp() != null)
        .map(
            entry ->
                new DigestMismatchException(
                    "preprocessing",
                    entry,
                    commands.apply(entry),
                    treeAt(index),
                    entry.stamp().digest(),
                    theirDigest,
                    "the majority has"));
  }

  void append(Entry entry) {
    requireTrustedUpTo(entry.index());
    Prepared ready = prepared.poll();
    Step step =
        ready != null && ready.before() == tip && ready.step().entry() == entry
            ? ready.step()
            : preprocess(tip, entry);
    tip = after(tip, step);
    require(compare(entry, tip));
    add(step);
  }

  /** Appends an entry read from disk. Its outcome is not kept, because there may be very many. */
  void restore(Entry entry) {
    tip = after(tip, preprocess(tip, entry));
    suspect = suspect != null ? suspect : compare(entry, tip);
    add(new Step(entry, null));
  }

  private void add(Step step) {
    pending.put(step.entry().index(), step);
    pendingBytes += step.entry().sizeBytes();
  }

  /** Rolls back the entries from this index on. */
  void truncateFrom(long index) {
    if (suspect != null && suspect.index() >= index) {
      suspect = null;
    }
    tip = treeAt(index - 1);
    while (lastIndex() >= index) {
      pendingBytes -= pending.pollLastEntry().getValue().entry().sizeBytes();
    }
  }

  /** Commits the entries up to this index, and reports each command once its digest is checked. */
  void commit(long index, Consumer<Outcome> outcomes) {
    while (committedIndex < index) {
      requireTrustedUpTo(committedIndex + 1);
      Step step = pending.firstEntry().getValue();
      Entry entry = step.entry();
      Outcome outcome =
          step.outcome() != null ? step.outcome() : preprocess(committed, entry).outcome();
      if (outcome != null) {
        Tree tree = config.tampering().after(true, entry.index(), outcome.tree());
        require(compare("committing", entry, tree, tree.digest()));
        if (config.digest() == ReplicaConfig.DigestMode.RECOMPUTED) {
          require(compare("committing", entry, tree, tree.recomputeDigest()));
        }
        committed = tree;
      }
      pending.pollFirstEntry();
      pendingBytes -= entry.sizeBytes();
      committedIndex = entry.index();
      committedTerm = entry.term();
      if (pending.isEmpty()) {
        tip = committed;
      }
      if (outcome != null) {
        outcomes.accept(outcome);
      }
    }
  }
}
