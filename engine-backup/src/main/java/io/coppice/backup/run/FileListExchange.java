package io.coppice.backup.run;

import io.coppice.backup.cluster.StageSync;
import io.coppice.backup.io.Allowance;
import io.coppice.backup.io.BackupOutput;
import io.coppice.backup.io.CountingStream;
import io.coppice.backup.manifest.Content;
import io.coppice.backup.store.FileStore;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.FileHash;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.ReadableByteChannel;
import java.util.ArrayList;
import java.util.List;

/**
 * Carries each host's file list to the others. A small list goes through ZooKeeper in chunks. A
 * large one goes through the destination, and ZooKeeper holds only its checksum.
 */
record FileListExchange(StageSync sync, FileStore destination) {
  static final String STAGE = "building file infos";

  private static final int MAX_IN_ZOOKEEPER_BYTES = 1 << 20;
  private static final String IN_ZOOKEEPER = "chunks ";

  private static String file(int host) {
    return ".file_infos." + host;
  }

  /** Publishes this host's list, and completes the stage. */
  void publish(FileList list) throws IOException {
    FileHash hash = new FileHash();
    ByteArrayOutputStream small = new ByteArrayOutputStream();
    list.write(
        new BufferedOutputStream(
            new CountingStream(
                bytes -> {
                  hash.update(bytes.array(), bytes.position(), bytes.remaining());
                  if (hash.sizeBytes() <= MAX_IN_ZOOKEEPER_BYTES) {
                    small.write(bytes.array(), bytes.position(), bytes.remaining());
                  }
                })));
    if (hash.sizeBytes() <= MAX_IN_ZOOKEEPER_BYTES) {
      sync.reach(STAGE, IN_ZOOKEEPER + sync.publish(small.toByteArray()));
    } else {
      destination.delete(file(sync.index())); // of an earlier attempt
      BackupOutput.write(destination.create(file(sync.index()), hash.sizeBytes()), list::write);
      sync.reach(STAGE, Content.of(hash).toString());
    }
  }

  /** Waits for the lists of all hosts. */
  List<FileList> readAll(Transfer transfer) throws IOException {
    Allowance allowance = new Allowance();
    List<FileList> lists = new ArrayList<>();
    for (String vote : sync.votes(STAGE)) {
      int host = lists.size();
      if (!vote.startsWith(IN_ZOOKEEPER)) {
        verify(host, vote, transfer);
      }
      try (InputStream in =
          vote.startsWith(IN_ZOOKEEPER)
              ? new ByteArrayInputStream(
                  sync.published(host, Integer.parseInt(vote.substring(IN_ZOOKEEPER.length()))))
              : new BufferedInputStream(Channels.newInputStream(destination.open(file(host))))) {
        lists.add(FileList.read(in, allowance));
      }
    }
    return lists;
  }

  private void verify(int host, String expected, Transfer transfer) throws IOException {
    try (ReadableByteChannel in = destination.open(file(host))) {
      Content found = transfer.with(copier -> copier.hash(in, Long.MAX_VALUE));
      if (!found.toString().equals(expected)) {
        throw EngineException.of(
            ErrorCode.BACKUP_DAMAGED,
            "%s, a host's list of files, is damaged: expected %s, found %s; run the backup again",
            destination.describe(file(host)),
            expected,
            found);
      }
    }
  }

  /** Deletes the large lists, when all hosts have read them. */
  void clear() throws IOException {
    List<String> votes = sync.votes(STAGE);
    for (int host = 0; host < votes.size(); host++) {
      if (!votes.get(host).startsWith(IN_ZOOKEEPER)) {
        destination.delete(file(host));
      }
    }
  }
}
