package io.coppice.query.file;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.FileKeys;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.context.Context;
import io.coppice.rowformat.columnar.ByteRanges;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The files of {@code file(…)}. Immutable. */
final class LocalLocation implements FileLocation {
  private final Map<String, Literal> settings;
  private final FileCall call;
  private final LocalPaths paths;

  LocalLocation(Context context, FileCall call, LocalPaths paths) {
    this.settings = context.settings();
    this.call = call;
    this.paths = paths;
  }

  private record LocalFile(Path file, Facts facts) implements FileEntry {
    static LocalFile of(Path file) throws IOException {
      BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class);
      return new LocalFile(
          file,
          found.isRegularFile()
              ? new Facts(found.size(), found.lastModifiedTime().toMillis())
              : Facts.UNKNOWN);
    }

    @Override
    public String name() {
      return file.toString();
    }

    @Override
    public String path() {
      return LocalPaths.withSlashes(file.toAbsolutePath().normalize().toString());
    }

    @Override
    public Optional<InputStream> openStream(String compression) throws IOException {
      return Optional.of(LocalPaths.open(file, compression));
    }

    @Override
    public Optional<ByteRanges> openRanges() throws IOException {
      return Optional.of(
          facts.sizeBytes().isPresent()
              ? ByteRanges.open(file)
              : FileEntry.copied(Files.newInputStream(file)));
    }
  }

  @Override
  public List<FileEntry> list() throws IOException {
    List<FileEntry> all = new ArrayList<>();
    for (String path : call.paths()) {
      List<Path> found = paths.find(path);
      if (found.isEmpty()
          && !paths.isPattern(path)
          && !Files.isDirectory(paths.named(path))
          && !FileKeys.ENGINE_FILE_EMPTY_IF_NOT_EXISTS.in(settings)) {
        throw LocalPaths.missing(path);
      }
      for (Path file : found) {
        all.add(LocalFile.of(file));
      }
    }
    return all;
  }

  @Override
  public boolean skipsEmptyFiles() {
    return FileKeys.ENGINE_FILE_SKIP_EMPTY_FILES.in(settings);
  }

  @Override
  public String targetPath() {
    if (call.paths().size() != 1) {
      throw new EngineException(
          ErrorCode.DATABASE_ACCESS_DENIED,
          "can't write to file() with several paths; name one file");
    }
    return LocalPaths.withSlashes(call.paths().get(0));
  }

  @Override
  public StagedFile begin(String path, AppendedRows rows) throws IOException {
    DataFormat format = rows.format();
    Path file = paths.named(path);
    if (Files.isDirectory(file)
        || (paths.isConfined() && Files.exists(file) && !Files.isRegularFile(file))) {
      throw EngineException.of(
          ErrorCode.INCORRECT_FILE_NAME, "%s is a directory or a device, expected a file", path);
    }
    StagedLocalFile.recover(file);
    if (FileKeys.ENGINE_FILE_TRUNCATE_ON_INSERT.in(settings)) {
      return new StagedLocalFile(file, StagedLocalFile.Mode.REPLACE, rows);
    }
    if (format.canAppend()) {
      boolean headed = format != FileWriters.withoutHeader(format);
      return new StagedLocalFile(
          file,
          headed && !StagedLocalFile.hasBytes(file)
              ? StagedLocalFile.Mode.CREATE
              : StagedLocalFile.Mode.APPEND,
          rows);
    }
    for (int number = 1; StagedLocalFile.hasBytes(file); number++) {
      if (!FileKeys.ENGINE_FILE_ALLOW_CREATE_MULTIPLE_FILES.in(settings)) {
        throw EngineException.of(
            ErrorCode.CANNOT_APPEND_TO_FILE,
            "file %s exists, and nothing can be appended to the format %s; set %s = 1 to"
                + " overwrite it, or %s = 1 to write another file",
            path,
            format,
            FileKeys.ENGINE_FILE_TRUNCATE_ON_INSERT,
            FileKeys.ENGINE_FILE_ALLOW_CREATE_MULTIPLE_FILES);
      }
      file = paths.named(FileLocation.numbered(path, number));
    }
    return new StagedLocalFile(file, StagedLocalFile.Mode.CREATE, rows);
  }
}
