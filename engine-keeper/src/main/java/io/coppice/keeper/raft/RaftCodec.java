package io.coppice.keeper.raft;

import io.coppice.keeper.store.Entry;
import io.coppice.keeper.store.Membership;
import io.coppice.keeper.wire.MalformedPacketException;
import io.coppice.keeper.wire.PacketReader;
import io.coppice.keeper.wire.PacketWriter;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.message.AppendEntriesFailureResponse;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.AppendEntriesSuccessResponse;
import io.microraft.model.message.InstallSnapshotRequest;
import io.microraft.model.message.InstallSnapshotResponse;
import io.microraft.model.message.PreVoteRequest;
import io.microraft.model.message.PreVoteResponse;
import io.microraft.model.message.RaftMessage;
import io.microraft.model.message.TriggerLeaderElectionRequest;
import io.microraft.model.message.VoteRequest;
import io.microraft.model.message.VoteResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** The bytes of MicroRaft's messages. Its queries are not used, so their numbers are left out. */
final class RaftCodec {
  /** Entries beyond this size wait for the next request. */
  private static final int BATCH_BYTES = 2 << 20;

  private static final RaftModelFactory FACTORY = RaftModels.FACTORY;
  private static final String GROUP = RaftModels.GROUP;

  private RaftCodec() {}

  static byte[] encode(RaftMessage message, long lastIndex, Function<Entry, byte[]> commands) {
    PacketWriter out = new PacketWriter();
    int term = message.getTerm();
    if (message instanceof AppendEntriesRequest append) {
      out.int8(1)
          .int32(term)
          .int64(append.getPreviousLogIndex())
          .int32(append.getPreviousLogTerm());
      out.int64(append.getCommitIndex()).int64(append.getFlowControlSequenceNumber());
      for (LogEntry logEntry : append.getLogEntries()) {
        if (out.sizeBytes() < BATCH_BYTES) {
          Entry entry = RaftModels.entry(logEntry);
          entry.write(out.bool(true), commands.apply(entry));
        }
      }
      out.bool(false);
    } else if (message instanceof AppendEntriesSuccessResponse success) {
      out.int8(2)
          .int32(term)
          .int64(success.getLastLogIndex())
          .int64(success.getFlowControlSequenceNumber());
    } else if (message instanceof AppendEntriesFailureResponse failure) {
      out.int8(3)
          .int32(term)
          .int64(failure.getExpectedNextIndex())
          .int64(failure.getFlowControlSequenceNumber());
    } else if (message instanceof InstallSnapshotRequest install) {
      out.int8(4).int32(term).int64(install.getSnapshotIndex()).int32(install.getSnapshotTerm());
      RaftModels.membership(install.getGroupMembersView()).write(out);
      out.bool(install.isSenderLeader())
          .bool(install.getSnapshotChunk() != null)
          .int64(install.getFlowControlSequenceNumber());
    } else if (message instanceof InstallSnapshotResponse response) {
      out.int8(5)
          .int32(term)
          .int64(response.getSnapshotIndex())
          .int64(response.getFlowControlSequenceNumber());
    } else if (message instanceof PreVoteRequest request) {
      out.int8(6).int32(term).int64(request.getLastLogIndex()).int32(request.getLastLogTerm());
    } else if (message instanceof PreVoteResponse response) {
      out.int8(7).int32(term).bool(response.isGranted());
    } else if (message instanceof VoteRequest request) {
      out.int8(8)
          .int32(term)
          .int64(request.getLastLogIndex())
          .int32(request.getLastLogTerm())
          .bool(request.isSticky());
    } else if (message instanceof VoteResponse response) {
      out.int8(9).int32(term).bool(response.isGranted());
    } else {
      TriggerLeaderElectionRequest request = (TriggerLeaderElectionRequest) message;
      out.int8(10).int32(term).int64(request.getLastLogIndex()).int32(request.getLastLogTerm());
    }
    return out.int64(lastIndex).toByteArray();
  }

  static RaftMessage read(int type, Endpoint sender, PacketReader in) {
    int term = in.int32();
    return switch (type) {
      case 1 -> readAppend(sender, term, in);
      case 2 ->
          FACTORY
              .createAppendEntriesSuccessResponseBuilder()
              .setGroupId(GROUP)
              .setSender(sender)
              .setTerm(term)
              .setLastLogIndex(in.int64())
              .setFlowControlSequenceNumber(in.int64())
              .build();
      case 3 -> RaftModels.failure(sender, term, in.int64(), in.int64());
      case 4 -> readInstall(sender, term, in);
      case 5 ->
          FACTORY
              .createInstallSnapshotResponseBuilder()
              .setGroupId(GROUP)
              .setSender(sender)
              .setTerm(term)
              .setSnapshotIndex(in.int64())
              .setRequestedSnapshotChunkIndex(0)
              .setFlowControlSequenceNumber(in.int64())
              .build();
      case 6 ->
          FACTORY
              .createPreVoteRequestBuilder()
              .setGroupId(GROUP)
              .setSender(sender)
              .setTerm(term)
              .setLastLogIndex(in.int64())
              .setLastLogTerm(in.int32())
              .build();
      case 7 ->
          FACTORY
              .createPreVoteResponseBuilder()
              .setGroupId(GROUP)
              .setSender(sender)
              .setTerm(term)
              .setGranted(in.bool())
              .build();
      case 8 ->
          FACTORY
              .createVoteRequestBuilder()
              .setGroupId(GROUP)
              .setSender(sender)
              .setTerm(term)
              .setLastLogIndex(in.int64())
              .setLastLogTerm(in.int32())
              .setSticky(in.bool())
              .build();
      case 9 ->
          FACTORY
              .createVoteResponseBuilder()
              .setGroupId(GROUP)
              .setSender(sender)
              .setTerm(term)
              .setGranted(in.bool())
              .build();
      case 10 ->
          FACTORY
              .createTriggerLeaderElectionRequestBuilder()
              .setGroupId(GROUP)
              .setSender(sender)
              .setTerm(term)
              .setLastLogIndex(in.int64())
              .setLastLogTerm(in.int32())
              .build();
      default -> throw new MalformedPacketException("unknown message type " + type);
    };
  }

  private static RaftMessage readAppend(Endpoint sender, int term, PacketReader in) {
    long previousIndex = in.int64();
    var builder =
        FACTORY
            .createAppendEntriesRequestBuilder()
            .setGroupId(GROUP)
            .setSender(sender)
            .setTerm(term)
            .setPreviousLogIndex(previousIndex)
            .setPreviousLogTerm(in.int32())
            .setCommitIndex(in.int64())
            .setFlowControlSequenceNumber(in.int64());
    List<LogEntry> entries = new ArrayList<>();
    while (in.bool()) {
      Entry entry = Entry.read(in);
      if (entry.index() != previousIndex + entries.size() + 1
          || entry.term() < 1
          || entry.term() > term) {
        throw new MalformedPacketException("entry " + entry.index() + " is out of order");
      }
      if (entry.stamp() != null) {
        Message.checked(entry.commandInMemory());
      }
      entries.add(RaftModels.logEntry(entry));
    }
    return builder.setLogEntries(entries).build();
  }

  private static RaftMessage readInstall(Endpoint sender, int term, PacketReader in) {
    long index = in.int64();
    int snapshotTerm = in.int32();
    RaftGroupMembersView view = RaftModels.view(Membership.read(in));
    return FACTORY
        .createInstallSnapshotRequestBuilder()
        .setGroupId(GROUP)
        .setSender(sender)
        .setTerm(term)
        .setSnapshotIndex(index)
        .setSnapshotTerm(snapshotTerm)
        .setGroupMembersView(view)
        .setTotalSnapshotChunkCount(1)
        .setSnapshottedMembers(List.of(sender))
        .setSenderLeader(in.bool())
        .setSnapshotChunk(in.bool() ? RaftModels.chunk(index, snapshotTerm, view) : null)
        .setFlowControlSequenceNumber(in.int64())
        .build();
  }
}
