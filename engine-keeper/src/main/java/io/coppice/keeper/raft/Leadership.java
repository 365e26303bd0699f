package io.coppice.keeper.raft;

import io.coppice.keeper.state.Command;
import io.coppice.keeper.state.Tree;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** What a leader keeps for one term: when sessions and followers were heard, and who disputes. */
final class Leadership {
  /**
   * A longer gap between ticks means that this process stood still, and is not held against
   * sessions.
   */
  private static final long STALL_MILLIS = 1000;

  private static final long FOLLOWER_SILENCE_MILLIS = 2500;
  private static final int FOLLOWER_LAG_ENTRIES = 1000;
  private static final int REAPS_AT_ONCE = 10_000;

  private record Progress(long index, long heardMillis) {}

  private final int term;
  private final Host host;
  private final long reapPeriodMillis;
  private final Map<Integer, Progress> followers = new TreeMap<>();
  private final Map<Integer, Long> disputes = new HashMap<>();
  private final Map<Long, Long> heardMillis = new HashMap<>();
  private long tickMillis;
  private long reapMillis;

  Leadership(int term, Host host, long reapPeriodMillis) {
    this.term = term;
    this.host = host;
    this.reapPeriodMillis = reapPeriodMillis;
    tickMillis = host.nowMillis();
    reapMillis = tickMillis;
  }

  int term() {
    return term;
  }

  void touch(Collection<Long> sessions) {
    Long now = host.nowMillis();
    sessions.forEach(session -> heardMillis.put(session, now));
  }

  /**
   * Proposes the end of the sessions and znodes whose time is up. A session's time starts anew in
   * each term.
   */
  void expire(Tree tree, Consumer<Command> propose) {
    long now = host.nowMillis();
    long gap = now - tickMillis;
    tickMillis = now;
    if (gap > STALL_MILLIS) {
      heardMillis.replaceAll((session, heard) -> Math.min(now, heard + gap));
    }
    tree.sessions()
        .forEach(
            session -> {
              if (now - heardMillis.computeIfAbsent(session.id(), id -> now)
                  > session.timeoutMillis()) {
                propose.accept(new Command.Expire(session.id()));
              }
            });
    if (now - reapMillis >= reapPeriodMillis) {
      reapMillis = now;
      long wallMillis = host.time().wallMillis();
      List<Command> reaps = new ArrayList<>();
      tree.expiring()
          .forEach(
              path -> {
                if (reaps.size() < REAPS_AT_ONCE
                    && tree.require(path.name()).isExpired(wallMillis)) {
                  reaps.add(new Command.Reap(path.name()));
                }
              });
      reaps.forEach(propose);
    }
    if (heardMillis.size() > 2 * tree.sessions().size()) {
      heardMillis.keySet().removeIf(session -> tree.session(session) == null);
    }
  }

  void acknowledged(int follower, long index) {
    followers.put(follower, new Progress(index, host.nowMillis()));
  }

  /** The followers that answer and have nearly the whole log. */
  List<Integer> synced(long committedIndex) {
    return followers.entrySet().stream()
        .filter(
            each ->
                host.nowMillis() - each.getValue().heardMillis() < FOLLOWER_SILENCE_MILLIS
                    && each.getValue().index() >= committedIndex - FOLLOWER_LAG_ENTRIES)
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Notes that a follower refuses an entry, and returns whether a majority of the voters does. */
  boolean isOutvoted(int follower, long index, List<Integer> voters) {
    disputes.put(follower, index);
    return voters.stream().filter(voter -> disputes.getOrDefault(voter, -1L) == index).count()
        > voters.size() / 2;
  }
}
