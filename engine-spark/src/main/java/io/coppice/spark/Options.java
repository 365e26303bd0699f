package io.coppice.spark;

import io.coppice.backup.store.S3Credentials;
import io.coppice.backup.store.S3Endpoint;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.scan.ScanCatalog;
import io.coppice.engine.scan.TableScan;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.BackupLocation;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The options of a read, a write or a catalog, by names of any case. Immutable. */
record Options(Map<String, String> values) {
  private static final List<String> READING =
      List.of(
          "path",
          "table",
          "backup",
          "endpoint",
          "accessKey",
          "secretKey",
          "sessionToken",
          "useEnvironmentCredentials",
          "shard",
          "final",
          "lease",
          "splitBytes");
  private static final List<String> WRITING =
      List.of(
          "create",
          "staging",
          "blockRows",
          "maxPartitionsPerBlock",
          "partitionOverwriteMode",
          "requireValues");

  /** Those that say where a backup or a bucket is. */
  private static final List<String> PLACE =
      List.of(
          "backup",
          "shard",
          "zookeeper",
          "endpoint",
          "accessKey",
          "secretKey",
          "sessionToken",
          "useEnvironmentCredentials");

  /** Those that only a load into a replicated table takes. */
  static final List<String> LOADING =
      List.of(
          "tablePath",
          "zookeeper",
          "config",
          "interserverHost",
          "interserverPort",
          "replica",
          "quorum",
          "quorumTimeoutMillis",
          "ignoreViews",
          "loadId");

  private static final List<String> ALL =
      Stream.of(READING, WRITING, LOADING).flatMap(List::stream).toList();

  /** What Spark notes about a table of {@code CREATE TABLE … USING coppice}, or about a stream. */
  private static final Pattern OF_SPARK =
      Pattern.compile(
          "owner|provider|comment|collation|external|(is_managed_)?location|table_type|option\\..+"
              + "|(?i:checkpointLocation|queryName)");

  private static final Pattern S3_CALL = Pattern.compile("(?is)\\s*S3\\s*\\(.*");

  /** The arguments of a call, or the user or query of a URL. */
  private static final Pattern MAY_HAVE_KEYS = Pattern.compile("[(@?]");

  static final Options NONE = new Options(Map.of());

  /** These options, and others that take precedence. */
  Options with(Map<String, String> more) {
    Map<String, String> all = new HashMap<>(values);
    more.forEach(
        (name, value) -> {
          if (OF_SPARK.matcher(name).matches()) {
            return;
          }
          if (ALL.stream().noneMatch(name::equalsIgnoreCase)) {
            throw EngineException.of(
                ErrorCode.UNKNOWN_SETTING, "unknown option %s; the options are %s", name, ALL);
          }
          all.put(name.toLowerCase(Locale.ROOT), value);
        });
    return new Options(all);
  }

  Optional<String> text(String name) {
    return Optional.ofNullable(values.get(name.toLowerCase(Locale.ROOT)));
  }

  String required(String name, String meaning) {
    return text(name)
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.BAD_ARGUMENTS, "the option %s is missing: %s", name, meaning));
  }

  /** Throws if one of some options is given. */
  void refuse(List<String> names, String where) {
    for (String name : names) {
      if (text(name).isPresent()) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "the option %s does not apply to %s; leave it out",
            name,
            where);
      }
    }
  }

  boolean flag(String name, boolean otherwise) {
    Optional<String> text = text(name);
    if (text.filter(value -> !value.matches("(?i)true|false")).isPresent()) {
      throw wrong(name, "true or false");
    }
    return text.map(Boolean::parseBoolean).orElse(otherwise);
  }

  long number(String name, long least, long most, long otherwise) {
    Optional<String> text = text(name);
    if (text.isEmpty()) {
      return otherwise;
    }
    long value = text.get().matches("[0-9]{1,18}") ? Long.parseLong(text.get()) : -1;
    if (value < least || value > most) {
      throw wrong(name, "a whole number from " + least + " to " + most);
    }
    return value;
  }

  /** A path, which Spark's own catalog gives as a URI. */
  Path file(String name, String meaning) {
    String text = required(name, meaning);
    if (text.matches("(?s)(?!file:)[A-Za-z][A-Za-z0-9+.-]+:/.*")) {
      throw wrong(name, "a path that the driver and all executors have mounted");
    }
    return Path.of(text.replaceFirst("^file:/+", "/")).toAbsolutePath().normalize();
  }

  EngineException wrong(String name, String expected) {
    return EngineException.of(
        ErrorCode.BAD_ARGUMENTS,
        "the option %s is '%s', expected %s",
        name,
        text(name)
            .map(value -> MAY_HAVE_KEYS.matcher(value).find() ? "[HIDDEN]" : value)
            .orElse(""),
        expected);
  }

  Path directory() {
    return file("path", "the data directory");
  }

  TableName table() {
    if (bucket().isPresent() && text("table").isEmpty()) {
      return sharedName();
    }
    return Engine.tableName(required("table", "the name of a table, as table or database.table"));
  }

  /** The bucket of a shared table, if one is read. */
  Optional<S3Endpoint> bucket() {
    return text("endpoint")
        .map(
            url -> {
              if (!url.matches("https?://[^/@?]+/[^?]+")) {
                throw wrong("endpoint", "a URL such as https://host/bucket/");
              }
              if (Stream.of("accessKey", "secretKey", "sessionToken")
                  .allMatch(name -> text(name).isEmpty())) {
                return flag("useEnvironmentCredentials", false)
                    ? S3Endpoint.of(url, new S3Credentials.Environment())
                    : new S3Endpoint(url, "", "", "");
              }
              return new S3Endpoint(
                      url,
                      required("accessKey", "the key that secretKey belongs to"),
                      required("secretKey", "the secret of accessKey"),
                      "")
                  .withSessionToken(text("sessionToken").orElse(""));
            });
  }

  private String tablePath() {
    return required("tablePath", "the table's path in ZooKeeper");
  }

  /** A shared table is called as the last name of its path. */
  private TableName sharedName() {
    return TableName.of("default", tablePath().replaceAll("/+$", "").replaceAll(".*/", ""));
  }

  /** The data directory, the backup or the shared table that is read. */
  ScanCatalog catalog() {
    if (bucket().isPresent()) {
      refuse(List.of("path", "backup", "shard", "lease"), "a shared table");
      refuse(
          LOADING.stream().filter(name -> !name.matches("tablePath|zookeeper")).toList(), "a read");
      return shared(Map.of(sharedName().table(), tablePath()));
    }
    refuse(
        LOADING,
        "a read without the option endpoint; read a shared table, a replica's data directory or a backup");
    Optional<String> backup = text("backup");
    if (backup.isEmpty()) {
      refuse(
          List.of("shard", "accessKey", "secretKey", "sessionToken", "useEnvironmentCredentials"),
          "a data directory");
      return flag("lease", true)
          ? ScanCatalog.ofDirectory(directory())
          : ScanCatalog.ofDirectoryWithoutLease(directory());
    }
    refuse(List.of("path"), "a backup");
    return ScanCatalog.ofBackup(backupLocation(), (int) number("shard", 1, Integer.MAX_VALUE, 0));
  }

  private ScanCatalog shared(Map<String, String> paths) {
    return ScanCatalog.ofShared(
        required("zookeeper", "the hosts of ZooKeeper"), paths, bucket().orElseThrow());
  }

  /**
   * The catalog for the {@link #scan}s of one {@link #source}. It calls shared tables by their
   * whole paths, and takes a lease if one of the scans asks for it.
   */
  static ScanCatalog catalogOf(List<Options> scans) {
    Options first = scans.get(0);
    if (first.bucket().isPresent()) {
      Map<String, String> paths = new HashMap<>();
      scans.forEach(one -> paths.put(one.tablePath(), one.tablePath()));
      return first.shared(paths);
    }
    return scans.stream().filter(one -> one.flag("lease", true)).findAny().orElse(first).catalog();
  }

  /** Spark hides a setting in its logs only if its name has a word such as "secret". */
  BackupLocation backupLocation() {
    String backup = required("backup", "a backup");
    if (!S3_CALL.matcher(backup).matches()) {
      refuse(List.of("accessKey", "secretKey"), "a backup that is not in S3");
      return BackupLocation.file(file("backup", "a backup").toString());
    }
    BackupLocation location;
    try {
      location = ((Backup) Parser.statement("RESTORE ALL FROM " + backup)).location();
    } catch (EngineException e) {
      throw wrong("backup", "S3('url')"); // the parser's message may quote a key
    }
    if (location.arguments().size() > 1) {
      refuse(List.of("accessKey", "secretKey"), "a backup that names its keys itself");
      System.getLogger(Options.class.getName())
          .log(
              System.Logger.Level.WARNING,
              "Spark's event log and UI show the keys in the option backup; give "
                  + location
                  + " with the options accessKey and secretKey");
    }
    if (text("accessKey").isEmpty() && text("secretKey").isEmpty()) {
      return location;
    }
    List<String> arguments = new ArrayList<>(location.arguments());
    arguments.add(required("accessKey", "the key that secretKey belongs to"));
    arguments.add(required("secretKey", "the secret of accessKey"));
    return new BackupLocation(location.engine(), arguments);
  }

  /** Equal for the tables that one snapshot can have. */
  Options source() {
    if (text("path").isPresent()) {
      try {
        return new Options(Map.of("path", directory().toRealPath().toString()));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    Map<String, String> all = new HashMap<>();
    PLACE.forEach(name -> text(name).ifPresent(value -> all.put(name, value)));
    return NONE.with(all);
  }

  /** A scan of the table as it is now. Its plans hold nothing in a directory. */
  TableScan scan() {
    ScanCatalog catalog = catalog();
    TableName name = table();
    if (text("path").isPresent()) {
      catalog = ScanCatalog.ofDirectoryWithoutLease(directory());
    } else if (bucket().isPresent() && new CatalogNames(catalog).table(name).isPresent()) {
      catalog = catalogOf(List.of(this));
      name = TableName.of("default", tablePath());
    }
    return new CatalogNames(catalog).newScan(name).finalRows(flag("final", false));
  }

  /** Without the values, which may hold keys. */
  @Override
  public String toString() {
    return values.keySet().toString();
  }
}
