package io.coppice.keeper.raft;

import io.microraft.model.message.AppendEntriesSuccessResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Makes a leader of four voters commit with three. MicroRaft would commit with two, which a
 * majority of the five voters that follow can miss. So a voter's acknowledgement is held back until
 * another voter has the same entries. Confined to the loop.
 */
final class MajorityGate {
  static final int VOTERS = 4;

  private final Map<Integer, Long> acknowledged = new HashMap<>();
  private final Map<Integer, AppendEntriesSuccessResponse> held = new TreeMap<>();
  private int term;

  /**
   * Takes an acknowledgement of the leader's term, and returns those that MicroRaft may see now.
   *
   * @param followers the three other voters
   */
  List<AppendEntriesSuccessResponse> pass(
      AppendEntriesSuccessResponse response, List<Integer> followers) {
    if (term != response.getTerm()) {
      term = response.getTerm();
      acknowledged.clear();
      held.clear();
    }
    int sender = Endpoint.idOf(response.getSender());
    acknowledged.merge(sender, response.getLastLogIndex(), Math::max);
    long onTwo =
        followers.stream()
            .map(follower -> acknowledged.getOrDefault(follower, 0L))
            .sorted(Comparator.reverseOrder())
            .toList()
            .get(1);
    List<AppendEntriesSuccessResponse> passing = new ArrayList<>();
    held.values().removeIf(earlier -> earlier.getLastLogIndex() <= onTwo && passing.add(earlier));
    if (response.getLastLogIndex() <= onTwo) {
      passing.add(response);
    } else {
      held.put(sender, response);
    }
    return passing;
  }
}
