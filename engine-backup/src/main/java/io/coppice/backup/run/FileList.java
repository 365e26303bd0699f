package io.coppice.backup.run;

import io.coppice.backup.io.Allowance;
import io.coppice.backup.manifest.Content;
import io.coppice.backup.manifest.FileInfo;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * The files that one host offers for a backup. Hosts exchange it in this form, with Java's {@code
 * DataOutput} encodings:
 *
 * <pre>
 * int version = 1, int groups
 * group: UTF directory, UTF replicaOf, int files
 * file:  boolean newDirectory, [UTF directory], UTF file, content, boolean usesBase, [content]
 * content: long size, long low, long high
 * </pre>
 */
record FileList(List<Group> groups) {
  private static final int VERSION = 1;

  /**
   * Files in and below a directory.
   *
   * @param replicaOf the ZooKeeper path of a replicated table whose data this is; else empty text
   */
  record Group(String directory, String replicaOf, List<FileInfo> files) {}

  void write(OutputStream stream) throws IOException {
    DataOutputStream out = new DataOutputStream(stream);
    out.writeInt(VERSION);
    out.writeInt(groups.size());
    for (Group group : groups) {
      out.writeUTF(group.directory());
      out.writeUTF(group.replicaOf());
      out.writeInt(group.files().size());
      String directory = "";
      for (FileInfo file : group.files()) {
        out.writeBoolean(!file.directory().equals(directory));
        if (!file.directory().equals(directory)) {
          directory = file.directory();
          out.writeUTF(directory);
        }
        out.writeUTF(file.file());
        write(out, file.content());
        out.writeBoolean(file.base().sizeBytes() > 0);
        if (file.base().sizeBytes() > 0) {
          write(out, file.base());
        }
      }
    }
    out.flush();
  }

  private static void write(DataOutputStream out, Content content) throws IOException {
    out.writeLong(content.sizeBytes());
    out.writeLong(content.low());
    out.writeLong(content.high());
  }

  static FileList read(InputStream stream, Allowance allowance) throws IOException {
    DataInputStream in = new DataInputStream(stream);
    int version = in.readInt();
    if (version != VERSION) {
      throw EngineException.of(
          ErrorCode.BACKUP_VERSION_NOT_SUPPORTED,
          "a host has sent its list of files in format version %d, expected %d; run the"
              + " same release on all hosts",
          version,
          VERSION);
    }
    Map<String, String> names = new HashMap<>();
    List<Group> groups = new ArrayList<>();
    for (int groupsLeft = in.readInt(); groupsLeft > 0; groupsLeft--) {
      Group group = new Group(in.readUTF(), in.readUTF(), new ArrayList<>());
      String directory = "";
      for (int left = in.readInt(); left > 0; left--) {
        allowance.take(120, "the cluster");
        directory = in.readBoolean() ? in.readUTF() : directory;
        String file = names.computeIfAbsent(in.readUTF(), Function.identity());
        FileInfo info = FileInfo.of(directory, file, content(in));
        group.files().add(in.readBoolean() ? info.withBase(content(in)) : info);
      }
      groups.add(group);
    }
    return new FileList(groups);
  }

  private static Content content(DataInputStream in) throws IOException {
    return new Content(in.readLong(), in.readLong(), in.readLong());
  }
}
