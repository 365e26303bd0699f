package io.coppice.language.statement;

import java.util.List;
import java.util.stream.Collectors;

/**
 * Where a backup is: {@code File('path')}, {@code Disk('name', 'path')} or {@code S3('url'[, 'key',
 * 'secret'])}. A path that ends like an archive names one.
 */
public record BackupLocation(String engine, List<String> arguments) {
  public BackupLocation {
    arguments = List.copyOf(arguments);
  }

  /** A directory or archive on this machine. */
  public static BackupLocation file(String path) {
    return new BackupLocation("File", List.of(path));
  }

  /** A directory or archive on a disk that the engine knows by name. */
  public static BackupLocation disk(String name, String path) {
    return new BackupLocation("Disk", List.of(name, path));
  }

  /** A prefix or archive in a bucket, with the keys that are configured for it. */
  public static BackupLocation s3(String url) {
    return new BackupLocation("S3", List.of(url));
  }

  /** The same location without S3 keys. */
  public BackupLocation withoutKeys() {
    return engine.equals("S3") && arguments.size() > 1 ? s3(arguments.get(0)) : this;
  }

  /** The text in a statement, with any keys. */
  public String text() {
    return arguments.stream()
        .map(StatementText::quoted)
        .collect(Collectors.joining(", ", engine + "(", ")"));
  }

  /** The text without keys. */
  @Override
  public String toString() {
    return withoutKeys().text();
  }
}
