package io.coppice.backup.manifest;

import io.coppice.base.hash.FileHash;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;

/**
 * The header of the file {@code .backup}, which is one line of XML. This record writes the file,
 * and {@link ManifestReader} reads it.
 *
 * <pre>
 * config
 *   version              1; 2 is read too
 *   coppice_format       1: the file ends with coppice_checksum
 *   deduplicate_files, timestamp, uuid, backup_id
 *   base_backup, base_backup_uuid        if a file uses the base
 *   coppice_origin, coppice_whole_tables, coppice_warnings        see Scope; a warning is a line
 *   contents/file
 *     name, size, checksum               no checksum for size 0
 *     use_base                           the base has a file with this size and checksum,
 *     base_size, base_checksum           or with these, which are the leading bytes
 *     data_file                          where the other bytes are, unless under the name
 *   coppice_checksum     the file hash of "NAME=TEXT LF" for each of the above elements with text
 * </pre>
 *
 * ClickHouse skips the elements of Coppice, and earlier releases those of the scope.
 */
public record Manifest(
    UUID uuid, Instant made, String id, boolean deduplicated, Optional<Base> base, Scope scope) {
  static final String ORIGIN = "coppice_origin";
  static final String WHOLE_TABLES = "coppice_whole_tables";
  static final String WARNINGS = "coppice_warnings";
  static final String FORMAT = "coppice_format";
  static final String CHECKSUM = "coppice_checksum";
  static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT).withZone(ZoneOffset.UTC);

  /**
   * The backup that an increment builds on.
   *
   * @param location as in a statement
   */
  public record Base(String location, UUID uuid) {}

  /**
   * The facts about a backup that its files do not show.
   *
   * @param origin the server or the cluster whose tables it has; empty if unknown
   * @param wholeTables whether it has all partitions of each of its tables
   * @param warnings say what it lacks. They are cut to the size that every release reads
   */
  public record Scope(String origin, boolean wholeTables, List<String> warnings) {
    private static final int MAX_WARNINGS = 20;
    private static final int MAX_CHARS = 500;

    /** The scope of a backup that does not record one. */
    public static final Scope UNKNOWN = new Scope("", false, List.of());

    public Scope {
      origin = line(origin);
      warnings = warnings.stream().limit(MAX_WARNINGS).map(Scope::line).toList();
    }

    private static String line(String text) {
      return text.substring(0, Math.min(text.length(), MAX_CHARS)).replaceAll("\\p{C}", " ");
    }
  }

  /** A manifest without a scope. */
  public Manifest(UUID uuid, Instant made, String id, boolean deduplicated, Optional<Base> base) {
    this(uuid, made, id, deduplicated, base, Scope.UNKNOWN);
  }

  /** Writes the manifest, file by file. The stream stays open. */
  public void write(OutputStream stream, Iterable<FileInfo> files) throws IOException {
    Xml xml = new Xml(stream);
    xml.raw("<config>");
    xml.element("version", "1");
    xml.element(FORMAT, "1");
    xml.element("deduplicate_files", deduplicated ? "1" : "0");
    xml.element("timestamp", TIME.format(made));
    xml.element("uuid", uuid.toString());
    xml.element("backup_id", id);
    if (base.isPresent()) {
      xml.element("base_backup", base.get().location());
      xml.element("base_backup_uuid", base.get().uuid().toString());
    }
    if (!scope.equals(Scope.UNKNOWN)) {
      xml.element(ORIGIN, scope.origin());
      xml.element(WHOLE_TABLES, scope.wholeTables() ? "1" : "0");
      xml.element(WARNINGS, String.join("\n", scope.warnings()));
    }
    xml.raw("<contents>");
    for (FileInfo file : files) {
      xml.file(file);
    }
    xml.raw("</contents>");
    xml.element(CHECKSUM, xml.hash.value().numberHex());
    xml.raw("</config>");
    xml.flush();
  }

  static void hash(FileHash hash, String name, String text) {
    byte[] line = (name + "=" + text + "\n").getBytes(StandardCharsets.UTF_8);
    hash.update(line, 0, line.length);
  }

  private static final class Xml {
    private static final int FLUSH_CHARS = 1 << 15;

    private final OutputStream out;
    private final StringBuilder pending = new StringBuilder();
    private final FileHash hash = new FileHash();

    Xml(OutputStream out) {
      this.out = out;
    }

    void file(FileInfo file) throws IOException {
      Content content = file.content();
      raw("<file>");
      element("name", file.name());
      element("size", Long.toString(content.sizeBytes()));
      if (content.sizeBytes() > 0) {
        element("checksum", content.checksum().numberHex());
      }
      if (file.base().sizeBytes() > 0) {
        element("use_base", "true");
        if (file.storedBytes() > 0) {
          element("base_size", Long.toString(file.base().sizeBytes()));
          element("base_checksum", file.base().checksum().numberHex());
        }
      }
      if (!file.dataFile().isEmpty()) {
        element("data_file", file.dataFile());
      }
      raw("</file>");
      if (pending.length() > FLUSH_CHARS) {
        flush();
      }
    }

    void element(String name, String text) {
      hash(hash, name, text);
      String escaped = text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
      pending.append('<').append(name).append('>').append(escaped);
      pending.append("</").append(name).append('>');
    }

    void raw(String text) {
      pending.append(text);
    }

    void flush() throws IOException {
      out.write(pending.toString().getBytes(StandardCharsets.UTF_8));
      pending.setLength(0);
    }
  }
}
