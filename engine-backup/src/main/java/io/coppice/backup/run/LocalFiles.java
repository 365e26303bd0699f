package io.coppice.backup.run;

import io.coppice.backup.io.BackupOutput;
import io.coppice.backup.io.ByteSink;
import io.coppice.backup.io.DirectoryStore;
import io.coppice.backup.manifest.BackupChain;
import io.coppice.backup.manifest.Content;
import io.coppice.backup.manifest.Copier;
import io.coppice.backup.manifest.FileInfo;
import io.coppice.backup.manifest.PartFiles;
import io.coppice.backup.store.FileStore;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.error.EngineException;
import io.coppice.language.statement.CreateDatabase;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.statement.TableName;
import io.coppice.language.text.ByteText;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.ListIterator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** The files of one host's snapshot, and where their bytes are. Thread-safe once it is built. */
final class LocalFiles {
  private final Transfer transfer;
  private final List<FileList.Group> groups = new ArrayList<>();
  private final Map<Content, Origin> origins = new ConcurrentHashMap<>();
  private final Map<Content, byte[]> texts = new HashMap<>();
  private final Map<String, String> names = new ConcurrentHashMap<>();

  private record Origin(Disk disk, String file) {}

  /** Lists a snapshot. It reads no column data. */
  LocalFiles(BackupSource.Snapshot snapshot, BackupPaths paths, Transfer transfer, int threads)
      throws IOException {
    this.transfer = transfer;
    Selection selection = snapshot.selection();
    Selection.Renaming renaming = selection.renaming();
    List<FileInfo> definitions = new ArrayList<>();
    groups.add(new FileList.Group(paths.metadata(), "", definitions));
    for (String name : selection.databases()) {
      CreateDatabase old = snapshot.database(name);
      String text = old.named(renaming.of(name), old.uuid()).text();
      definitions.add(text(paths.definition(renaming.of(name)), ByteText.bytes(text)));
    }
    for (Selection.Item item : selection.tables()) {
      BackupSource.TableCopy table = snapshot.table(item.name());
      TableName name = renaming.of(item.name());
      String text =
          table.create().isPresent()
              ? Definitions.renamed(
                      table.create().get(), item.name(), renaming, snapshot::definition)
                  .text()
              : Definitions.rewritten(
                  table.text(), "CREATE", name.text(), Definitions.uuid(table.text()), renaming);
      String comment = table.create().map(snapshot::comment).orElse("");
      definitions.add(
          text(
              paths.definition(name),
              ByteText.bytes(comment.isEmpty() ? text : text + "\n" + comment)));
      // Two tables of one host can be replicas of each other, and be selected in different parts.
      String replicaOf =
          table.replicaOf().isEmpty()
              ? ""
              : table.replicaOf()
                  + " "
                  + item.partitions().stream().map(PartitionId::text).toList();
      groups.add(
          new FileList.Group(paths.data(name), replicaOf, data(table, paths.data(name), threads)));
    }
    snapshot.systemFiles().forEach((table, files) -> addTexts(paths.data(table.table()), files));
  }

  /** An empty file shows that a statement has named a table that had nothing. */
  private void addTexts(String directory, Map<String, String> byName) {
    List<FileInfo> files = new ArrayList<>();
    (byName.isEmpty() ? Map.of("none", "") : byName)
        .forEach((name, text) -> files.add(text(directory + "/" + name, ByteText.bytes(text))));
    groups.add(new FileList.Group(directory, "", files));
  }

  private List<FileInfo> data(BackupSource.TableCopy table, String directory, int threads)
      throws IOException {
    List<FileInfo> files = Collections.synchronizedList(new ArrayList<>());
    transfer.forEach(
        List.copyOf(table.parts().entrySet()),
        threads,
        (part, copier) ->
            PartFiles.list(
                part.getValue(),
                directory + "/" + part.getKey().text(),
                copier,
                (disk, inBackup, file, content) -> {
                  String name = names.computeIfAbsent(file, Function.identity());
                  origins.computeIfAbsent(content, key -> new Origin(disk, name));
                  files.add(FileInfo.of(inBackup, name, content));
                }));
    for (PendingMutation mutation : table.mutations()) {
      files.add(
          text(directory + "/" + BackupPaths.MUTATIONS + "/" + mutation.file(), mutation.bytes()));
    }
    if (!table.producers().isEmpty()) {
      files.add(text(directory + "/" + BackupPaths.PRODUCERS, ByteText.bytes(table.producers())));
    }
    files.sort(FileInfo.BY_NAME);
    return files;
  }

  private FileInfo text(String name, byte[] bytes) {
    Content content = Content.of(bytes);
    texts.put(content, bytes);
    return FileInfo.of(DiskPath.parent(name), DiskPath.name(name), content);
  }

  FileList list() {
    return new FileList(groups);
  }

  /**
   * Marks what a base backup has: a file with the same content, or a file with the same name that
   * holds the leading bytes.
   *
   * @throws EngineException BACKUP_DAMAGED if the base has lost such a file
   */
  void subtract(BackupChain base) throws IOException {
    Map<Content, FileInfo> known = new HashMap<>();
    base.filesBelow("").forEach(file -> known.putIfAbsent(file.content(), file));
    Map<Content, FileInfo> used = new LinkedHashMap<>();
    for (FileList.Group group : groups) {
      for (ListIterator<FileInfo> files = group.files().listIterator(); files.hasNext(); ) {
        FileInfo file = files.next();
        Content covered = known.containsKey(file.content()) ? file.content() : prefix(file, base);
        if (covered.sizeBytes() > 0) {
          files.set(file.withBase(covered));
          used.putIfAbsent(covered, known.get(covered));
        }
      }
    }
    try {
      transfer.forEach(
          List.copyOf(used.values()), base.parallelism(), (file, copier) -> base.probe(file));
    } catch (EngineException e) {
      throw e.within("can't build on the base backup");
    }
  }

  private Content prefix(FileInfo file, BackupChain base) throws IOException {
    Content old = base.find(file.name()).map(FileInfo::content).orElse(Content.EMPTY);
    if (old.sizeBytes() == 0 || old.sizeBytes() >= file.content().sizeBytes()) {
      return Content.EMPTY;
    }
    byte[] text = texts.get(file.content());
    Origin origin = origins.get(file.content());
    Content leading =
        text != null
            ? Content.of(Arrays.copyOf(text, (int) old.sizeBytes()))
            : transfer.with(
                copier -> PartFiles.hash(origin.disk(), origin.file(), old.sizeBytes(), copier));
    return leading.equals(old) ? old : Content.EMPTY;
  }

  private boolean copyInside(FileInfo file, BackupOutput output) throws IOException {
    Origin origin = origins.get(file.content());
    return origin != null
        && file.base().sizeBytes() == 0
        && file.storedBytes() >= Transfer.MIN_INSIDE_BYTES
        && output.shared().isPresent()
        && transfer.copyInside(
            new DirectoryStore(origin.disk(), "", false).stored(origin.file()),
            file.storedBytes(),
            output.shared().get(),
            file.storedName());
  }

  /**
   * Writes stored files, whose contents this host has, and verifies those that it reads. A file
   * that an earlier attempt has stored is kept if it has the right checksum.
   *
   * @param inside whether files may be copied inside an object store instead
   */
  void write(List<FileInfo> files, BackupOutput output, boolean inside) throws IOException {
    transfer.forEachFile(
        files,
        FileInfo::storedBytes,
        output.parallelism(),
        (file, copier) -> {
          if (output.isResumed() && keep(file, output, copier)) {
            return;
          }
          try {
            if (!inside || !copyInside(file, output)) {
              copy(file, output, copier);
            }
          } catch (FileAlreadyExistsException e) {
            // A host of the earlier attempt may have finished the file meanwhile.
            if (!output.isResumed() || !keep(file, output, copier)) {
              throw e;
            }
          }
        });
  }

  /** Keeps a file of an earlier attempt if it is right, and else deletes it. */
  private boolean keep(FileInfo file, BackupOutput output, Copier copier) throws IOException {
    FileStore store = output.shared().orElseThrow();
    if (store.size(file.storedName()).isEmpty()) {
      return false;
    }
    // The checksum of a file's last bytes alone is not known.
    if (file.base().sizeBytes() == 0
        && transfer.holds(store, file.storedName(), file.content(), copier)) {
      return true;
    }
    output.requireLocked();
    store.delete(file.storedName());
    return false;
  }

  private void copy(FileInfo file, BackupOutput output, Copier copier) throws IOException {
    try (FileStore.Output out = output.create(file.storedName(), file.storedBytes())) {
      ByteSink sink = transfer.counting(out::write);
      long skipped = file.base().sizeBytes();
      byte[] text = texts.get(file.content());
      if (text != null) {
        sink.take(ByteBuffer.wrap(text).position((int) skipped));
      } else {
        Origin origin = origins.get(file.content());
        PartFiles.copy(origin.disk(), origin.file(), file.content(), skipped, copier, sink);
      }
      out.finish();
    }
  }
}
