package io.coppice.keeper.raft;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.keeper.store.MemberFile;
import io.microraft.model.message.PreVoteRequest;
import io.microraft.model.message.PreVoteResponse;
import io.microraft.model.message.RaftMessage;
import io.microraft.model.message.VoteRequest;
import io.microraft.model.message.VoteResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Keeps a member with a new directory out of the elections of an ensemble that has a history. It
 * may have lost its disk, and could then elect a member that lacks writes which it had
 * acknowledged. Confined to the loop.
 *
 * <p>The file {@code first_start} exists until the member has taken part in the first election of
 * the ensemble, or has caught up with a leader. It has two lines: {@code version 1}, and {@code
 * index N} with the index of the snapshot that the directory began with.
 */
final class FirstStart {
  private static final System.Logger LOG = System.getLogger(FirstStart.class.getName());
  private static final String PATH = "first_start";
  private static final Pattern TEXT = Pattern.compile("version 1\nindex (\\d{1,18})\n");

  /** How long it waits to hear from all other members before it stands for the first election. */
  private static final long LISTEN_MILLIS = 3000;

  private final Disk disk;
  private final Host host;
  private final Set<Integer> unheard;
  private final long startMillis;

  /** Empty once the member is like any other. */
  private OptionalLong firstIndex = OptionalLong.empty();

  private boolean hasHistory;
  private boolean warned;

  /** Marks a new directory, before it gets its member file. */
  static void mark(Disk disk, MemberFile member, long index) throws IOException {
    if (member.initialVoters().size() > 1 && member.initialVoters().contains(member.id())) {
      AtomicFile.write(
          disk, PATH, ("version 1\nindex " + index + "\n").getBytes(StandardCharsets.UTF_8));
    }
  }

  FirstStart(Disk disk, MemberFile member, Host host) throws IOException {
    this.disk = disk;
    this.host = host;
    startMillis = host.nowMillis();
    unheard = new HashSet<>(member.initialVoters());
    unheard.remove(member.id());
    if (disk.exists(PATH)) {
      Matcher text = TEXT.matcher(new String(disk.readAll(PATH, 4096), StandardCharsets.UTF_8));
      if (!text.matches()) {
        throw EngineException.of(
            ErrorCode.UNKNOWN_FORMAT_VERSION,
            "%s is damaged, or a newer release wrote it: expected version 1; use that release, or replace this member (coppice keeper replace)",
            disk.describe(PATH));
      }
      firstIndex = OptionalLong.of(Long.parseLong(text.group(1)));
    }
  }

  /**
   * Whether Raft may see a message. To Raft, one that it does not see is lost.
   *
   * @param lastIndex that of the sender's log or of this member's, whichever is longer
   */
  boolean admits(int sender, RaftMessage message, long lastIndex) throws IOException {
    if (firstIndex.isEmpty()) {
      return true;
    }
    unheard.remove(sender);
    hasHistory |= lastIndex > firstIndex.getAsLong();
    boolean vote = message instanceof VoteRequest || message instanceof VoteResponse;
    if (!vote && !(message instanceof PreVoteRequest || message instanceof PreVoteResponse)) {
      return true;
    }
    boolean listened = host.nowMillis() - startMillis >= LISTEN_MILLIS;
    if (hasHistory) {
      if (listened && !warned) {
        warned = true;
        LOG.log(
            System.Logger.Level.WARNING,
            "this member has a new directory, and votes only when it has caught up with a leader. Start the other members, or use coppice keeper rebuild if they are lost. If its id has never run before, stop it and delete "
                + disk.describe(PATH));
      }
      return false;
    }
    if (vote) {
      end();
    }
    return !(message instanceof PreVoteResponse) || unheard.isEmpty() || listened;
  }

  /** Whether the member may still lack writes that it once had. */
  boolean isPending() {
    return firstIndex.isPresent();
  }

  /** Makes the member like any other. */
  void end() throws IOException {
    disk.delete(PATH);
    disk.syncDirectory("");
    firstIndex = OptionalLong.empty();
  }
}
