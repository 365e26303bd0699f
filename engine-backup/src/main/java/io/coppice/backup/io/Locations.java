package io.coppice.backup.io;

import io.coppice.backup.store.Destinations;
import io.coppice.backup.store.FileSource;
import io.coppice.backup.store.FileStore;
import io.coppice.backup.store.S3Endpoint;
import io.coppice.backup.store.S3Provider;
import io.coppice.backup.store.S3Retries;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.ReadableFile;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.statement.BackupLocation;
import java.io.BufferedInputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Checks locations and opens them. It is used by one operation.
 *
 * @param restricted whether only the configured destinations may be used
 * @param scratch takes archives that cannot be read in place
 */
public record Locations(
    Destinations known, boolean restricted, Scratch scratch, S3Retries retries) {
  private static final int CHUNK_BYTES = 1 << 20;
  private static final long RESERVE_BYTES = 16L * CHUNK_BYTES;

  /** With the default retries. */
  public Locations(Destinations known, boolean restricted, Scratch scratch) {
    this(known, restricted, scratch, S3Retries.DEFAULT);
  }

  /** A store, and in it an archive unless the store itself is the backup. */
  private record Place(FileStore store, Optional<ArchiveKind> kind, String archive) {}

  /**
   * Checks a location without touching it.
   *
   * @throws EngineException BACKUP_ENGINE_NOT_FOUND; BAD_ARGUMENTS; DATABASE_ACCESS_DENIED
   */
  public void check(BackupLocation location) throws IOException {
    place(location, false).store().close();
  }

  /** Whether a location names an archive. */
  public static boolean isArchive(BackupLocation location) {
    return ArchiveKind.of(pathOf(location)).isPresent();
  }

  /** The last name in a location's path. */
  public static String lastName(BackupLocation location) {
    return DiskPath.name(pathOf(location).replace(File.separatorChar, '/'));
  }

  /** A location below a directory or prefix. */
  static BackupLocation below(BackupLocation directory, String path) {
    return withPath(directory, DiskPath.join(pathOf(directory), path));
  }

  /** Another path on the same disk, or with the same keys. */
  static BackupLocation withPath(BackupLocation location, String path) {
    List<String> arguments = new ArrayList<>(location.arguments());
    arguments.set(location.engine().equals("Disk") ? 1 : 0, path);
    return new BackupLocation(location.engine(), arguments);
  }

  /** A location without keys that depends on no configured path and no symbolic link. */
  BackupLocation absolute(BackupLocation location) throws IOException {
    return location.engine().equals("File")
        ? BackupLocation.file(real(file(pathOf(location))).toString())
        : location.withoutKeys();
  }

  /**
   * Whether a file of a backup may lead to a location. It cannot name a host that nobody else has.
   */
  boolean mayFollow(BackupLocation backup, BackupLocation recorded) {
    return !recorded.engine().equals("S3")
        || sameHost(backup, recorded)
        || configured(pathOf(recorded)).isPresent();
  }

  /** Whether a location has a manifest, or the file of an archive. */
  boolean hasBackup(BackupLocation location) throws IOException {
    Place place = place(location, false);
    try (FileStore store = place.store()) {
      return store
          .size(place.kind().isPresent() ? place.archive() : BackupOutput.MANIFEST)
          .isPresent();
    }
  }

  /** Whether a location has the lock of a writer. */
  boolean hasLock(BackupLocation location) throws IOException {
    Place place = place(location, false);
    try (FileStore store = place.store()) {
      return store.size(place.archive() + BackupOutput.LOCK).isPresent();
    }
  }

  /** Opens a directory or prefix for durable changes. The caller closes the result. */
  FileStore directory(BackupLocation location) throws IOException {
    if (isArchive(location)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s names an archive, and not a directory; this operation needs a directory",
          location);
    }
    return place(location, true).store();
  }

  /** The location of the directory that has a backup. */
  BackupLocation parentOf(BackupLocation backup) throws IOException {
    if (!backup.engine().equals("File")) {
      return withPath(backup, DiskPath.parent(pathOf(backup)));
    }
    Path path = real(file(pathOf(backup)));
    return BackupLocation.file(Objects.requireNonNullElse(path.getParent(), path).toString());
  }

  /**
   * Opens the directory that has a backup, which may be an allowed path itself. The caller closes
   * it.
   */
  FileStore parent(BackupLocation backup) throws IOException {
    return new Locations(known, false, scratch, retries).directory(parentOf(backup));
  }

  static String pathOf(BackupLocation location) {
    List<String> arguments = location.arguments();
    boolean fits =
        switch (location.engine()) {
          case "File" -> arguments.size() == 1;
          case "Disk" -> arguments.size() == 2;
          case "S3" -> arguments.size() == 1 || arguments.size() == 3;
          default ->
              throw EngineException.of(
                  ErrorCode.BACKUP_ENGINE_NOT_FOUND,
                  "the backup engine %s is not supported, only File, Disk and S3",
                  location.engine());
        };
    String path = fits ? arguments.get(location.engine().equals("Disk") ? 1 : 0) : "";
    if ((path.isEmpty() && !(fits && location.engine().equals("Disk")))
        || path.codePoints()
            .anyMatch(c -> c < ' ' || Character.getType(c) == Character.SURROGATE)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s: expected File('path'), Disk('name', 'path') or S3('url'[, 'key', 'secret']), in"
              + " UTF-8 without control characters",
          location);
    }
    String slashed =
        location.engine().equals("File") ? path.replace(File.separatorChar, '/') : path;
    return slashed.replaceFirst("(?<=.)/+$", "");
  }

  private Place place(BackupLocation location, boolean durable) throws IOException {
    String path = pathOf(location);
    Optional<ArchiveKind> kind = ArchiveKind.of(path);
    String archive = kind.isPresent() ? DiskPath.name(path) : "";
    FileStore store =
        switch (location.engine()) {
          case "File" -> local(kind.isPresent() ? file(path).getParent() : file(path), durable);
          case "Disk" -> onDisk(location, kind.isPresent() ? DiskPath.parent(path) : path, durable);
          default -> s3(endpoint(location).at(kind.isPresent() ? DiskPath.parent(path) : path));
        };
    return new Place(store, kind, archive);
  }

  private Path file(String text) throws IOException {
    Path start = known.allowedPaths().stream().findFirst().orElse(Path.of("").toAbsolutePath());
    Path path = start.resolve(text).normalize();
    if (!restricted) {
      return path;
    }
    for (Path allowed : known.allowedPaths()) {
      if (path.startsWith(allowed)
          && !path.equals(allowed)
          && real(path).startsWith(real(allowed))) {
        return path;
      }
    }
    throw EngineException.of(
        ErrorCode.DATABASE_ACCESS_DENIED,
        "clients may back up to File(…) only below a directory that backups/allowed_path"
            + " lists in the server's configuration, and %s",
        known.allowedPaths().isEmpty()
            ? "none is set; add a directory there"
            : "'" + text + "' is outside them; choose a path below one of those directories");
  }

  private static Path existingAncestor(Path path) {
    return path.getParent() == null || Files.exists(path, LinkOption.NOFOLLOW_LINKS)
        ? path
        : existingAncestor(path.getParent());
  }

  /** The path with its symbolic links resolved, as far as it exists. */
  private static Path real(Path path) throws IOException {
    Path existing = existingAncestor(path);
    return existing.toRealPath().resolve(existing.relativize(path));
  }

  /** The disk starts above what has to be created, so that all new names are synced. */
  private static FileStore local(Path directory, boolean durable) {
    Path existing = existingAncestor(directory);
    return new DirectoryStore(
        new LocalDisk(existing),
        existing.relativize(directory).toString().replace(File.separatorChar, '/'),
        durable);
  }

  private FileStore onDisk(BackupLocation location, String directory, boolean durable) {
    Disk disk = known.disks().get(location.arguments().get(0));
    if (disk == null) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s names a disk that is not configured for backups; the disks for backups are %s",
          location,
          new TreeSet<>(known.disks().keySet()));
    }
    try {
      return new DirectoryStore(disk, DiskPath.check(directory), durable);
    } catch (IllegalArgumentException e) {
      throw new EngineException(ErrorCode.BAD_ARGUMENTS, location + ": " + e.getMessage(), e);
    }
  }

  private Optional<S3Endpoint> configured(String url) {
    return known.endpoints().stream()
        .filter(endpoint -> endpoint.covers(url))
        .max(Comparator.comparingInt(endpoint -> endpoint.url().length()));
  }

  private S3Endpoint endpoint(BackupLocation location) {
    String url = pathOf(location);
    if (!url.matches("https?://[^/@?#%\\\\]+(/(?!\\.\\.?(/|$))[^/?#%\\\\]+)*+")) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "expected an S3 URL like https://host/bucket/path, without user, query, escapes or '..'");
    }
    Optional<S3Endpoint> configured = configured(url);
    if (restricted && configured.isEmpty()) {
      throw EngineException.of(
          ErrorCode.DATABASE_ACCESS_DENIED,
          "clients may use only the S3 endpoints that the section s3 of the server's"
              + " configuration lists, and '%s' is outside them; add the endpoint there",
          url);
    }
    List<String> given = location.arguments();
    String region = configured.map(S3Endpoint::region).orElse("");
    return given.size() == 3
        ? new S3Endpoint(url, given.get(1), given.get(2), region)
        : configured.orElseGet(() -> new S3Endpoint(url, "", "", region)).at(url);
  }

  private FileStore s3(S3Endpoint endpoint) {
    return ServiceLoader.load(S3Provider.class, Locations.class.getClassLoader())
        .findFirst()
        .orElseThrow(
            () ->
                new EngineException(
                    ErrorCode.BACKUP_ENGINE_NOT_FOUND,
                    "S3 needs io.coppice:engine-s3 on the class path"))
        .open(endpoint, retries);
  }

  /** A location as other hosts and later restores can use it: absolute, and without keys. */
  public BackupLocation portable(BackupLocation location) throws IOException {
    return location.engine().equals("File") && known.allowedPaths().isEmpty()
        ? BackupLocation.file(file(pathOf(location)).toString())
        : location.withoutKeys();
  }

  /** Whether a location gets the same keys when it is written without them. */
  public boolean hasConfiguredKeys(BackupLocation location) {
    return !location.engine().equals("S3")
        || endpoint(location).equals(endpoint(location.withoutKeys()));
  }

  /** A base backup with the keys of its increment, if both are on one host and it has no others. */
  public BackupLocation withKeysOf(BackupLocation increment, BackupLocation base) {
    if (!sameHost(increment, base)
        || base.arguments().size() > 1
        || configured(pathOf(base)).isPresent()) {
      return base;
    }
    List<String> arguments = new ArrayList<>(increment.arguments());
    arguments.set(0, base.arguments().get(0));
    return new BackupLocation("S3", arguments);
  }

  private static boolean sameHost(BackupLocation one, BackupLocation other) {
    return one.engine().equals("S3")
        && other.engine().equals("S3")
        && host(one).equals(host(other));
  }

  private static String host(BackupLocation location) {
    return pathOf(location).replaceFirst("(://[^/]*)/.*", "$1");
  }

  /**
   * Where to look for the base that a manifest names: beside the increment, because backups are
   * often copied together, and then there. A manifest cannot lead to a host that nobody has named.
   */
  public List<BackupLocation> candidates(BackupLocation increment, BackupLocation recorded) {
    List<BackupLocation> all = new ArrayList<>();
    if (mayFollow(increment, recorded)) {
      all.add(withKeysOf(increment, recorded.withoutKeys()));
    }
    List<String> arguments = new ArrayList<>(increment.arguments());
    String path = pathOf(increment);
    arguments.set(
        increment.engine().equals("Disk") ? 1 : 0,
        path.substring(0, path.lastIndexOf('/') + 1) + DiskPath.name(pathOf(recorded)));
    all.add(0, new BackupLocation(increment.engine(), arguments));
    return all;
  }

  /**
   * Opens a location for writing. Nothing is written yet, and the caller closes the result.
   *
   * @param level of an archive's compression; negative for the default
   */
  public BackupOutput output(BackupLocation location, UUID uuid, boolean durable, int level)
      throws IOException {
    Place place = place(location, durable);
    return place.kind().isPresent()
        ? new ArchiveOutput(place.store(), place.archive(), place.kind().get(), level, uuid)
        : new DirectoryOutput(place.store(), uuid);
  }

  /** Opens a backup; empty if the location has no manifest. The caller closes the result. */
  public Optional<FileSource> input(BackupLocation location, Allowance allowance)
      throws IOException {
    Place place = place(location, false);
    FileSource source = place.store();
    boolean found = false;
    try {
      if (place.kind().isPresent()) {
        if (source.size(place.archive()).isEmpty()) {
          return Optional.empty();
        }
        source = archive(place, place.kind().get(), allowance);
        place.store().close();
      }
      found = source.size(BackupOutput.MANIFEST).isPresent();
      return found ? Optional.of(source) : Optional.empty();
    } finally {
      if (!found) {
        source.close();
      }
    }
  }

  private FileSource archive(Place place, ArchiveKind kind, Allowance allowance)
      throws IOException {
    ReadableFile file =
        kind.seekable() && place.store() instanceof DirectoryStore directory
            ? directory.openFile(place.archive())
            : scratch.disk().open(unpack(place, kind));
    try {
      return new ArchiveSource(
          place.store().describe(place.archive()), kind == ArchiveKind.ZIP, file, file, allowance);
    } catch (IOException | RuntimeException e) {
      file.close();
      throw e;
    }
  }

  /** Copies an archive to one scratch file without its outer compression. */
  private String unpack(Place place, ArchiveKind kind) throws IOException {
    String path = scratch.newPath();
    String name = place.store().describe(place.archive());
    try (InputStream raw = Channels.newInputStream(place.store().open(place.archive()));
        WritableFile out = scratch.disk().create(path);
        InputStream in = decompressing(kind, raw, name)) {
      byte[] chunk = new byte[CHUNK_BYTES];
      for (int count; (count = read(in, chunk, name)) > 0; ) {
        Cancellation.current().check();
        if (scratch.disk().freeBytes() < RESERVE_BYTES) {
          throw EngineException.of(
              ErrorCode.NOT_ENOUGH_SPACE,
              "there is no room to unpack %s in %s; free some space there",
              name,
              scratch.disk().describe(DiskPath.parent(path)));
        }
        out.write(ByteBuffer.wrap(chunk, 0, count));
      }
    }
    return path;
  }

  private static InputStream decompressing(ArchiveKind kind, InputStream raw, String name) {
    try {
      return kind.decompressing(new BufferedInputStream(raw, 1 << 16));
    } catch (IOException e) {
      throw ArchiveSource.damaged(name, e);
    }
  }

  private static int read(InputStream in, byte[] chunk, String name) {
    try {
      return in.readNBytes(chunk, 0, chunk.length);
    } catch (IOException e) {
      throw ArchiveSource.damaged(name, e);
    }
  }
}
