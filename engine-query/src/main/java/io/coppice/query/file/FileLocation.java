package io.coppice.query.file;

import io.coppice.query.context.Context;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Set;

/** Where the files of one call lie: on this machine, in a bucket, or at web servers. */
interface FileLocation extends Closeable {
  /** The location of a call, if the statement may use it. The caller closes it. */
  static FileLocation of(Context context, FileCall call) throws IOException {
    SourceAccess access = new SourceAccess(context, call.kind());
    return switch (call.kind()) {
      case FILE -> new LocalLocation(context, call, new LocalPaths(access.userFiles()));
      case S3 -> new BucketLocation(context, call, access);
      case URL -> new WebLocation(context, call, access);
    };
  }

  /** The files that the call names, in the order in which they are read. */
  List<FileEntry> list() throws IOException;

  /**
   * Some files of a call.
   *
   * @param folders for each directory {@code key=value} that may have more, a file that stands for
   *     those; none if the files are all
   */
  record Listing(List<FileEntry> files, List<FileEntry> folders) {}

  /**
   * Lists only a sample if the files are many, and the names of their folders tell their path
   * columns.
   *
   * @param declared the columns whose types are not guessed
   */
  default Listing listSample(Set<String> declared) throws IOException {
    return new Listing(list(), List.of());
  }

  /** The files of the call, but perhaps without those in the other folders of the sample. */
  default List<FileEntry> listIn(List<FileEntry> folders) throws IOException {
    return list();
  }

  /** Whether files without bytes are passed over. */
  boolean skipsEmptyFiles();

  /** The call's path for {@link #begin}, which may still have a placeholder. */
  String targetPath();

  /** Begins to write a file. The caller closes the result. */
  StagedFile begin(String path, AppendedRows rows) throws IOException;

  /** The name that an insert takes for its file if so many are taken: {@code data.1.csv.gz}. */
  static String numbered(String path, int number) {
    int dot = path.indexOf('.', path.lastIndexOf('/') + 2);
    return dot < 0
        ? path + "." + number
        : path.substring(0, dot) + "." + number + path.substring(dot);
  }

  @Override
  default void close() throws IOException {}
}
