package io.coppice.backup;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.Hash128;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.UUID;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/**
 * The file {@code .backup}, one line of XML, as in {@code golden/backup-26.7}. Stateless.
 *
 * <pre>
 *   config: version, deduplicate_files, timestamp, uuid, contents
 *   contents/file, by name: name, size, checksum unless the size is 0, data_file unless it is the name
 * </pre>
 */
final class BackupManifest {
  static final String NAME = ".backup";
  private static final int LIMIT_BYTES = 1 << 30;
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss").withZone(ZoneOffset.UTC);

  private BackupManifest() {}

  static byte[] bytes(UUID uuid, Instant made, Collection<BackupFile> files) {
    StringBuilder xml = new StringBuilder("<config>");
    xml.append(element("version", 1))
        .append(element("deduplicate_files", 1))
        .append(element("timestamp", TIME.format(made)))
        .append(element("uuid", uuid))
        .append("<contents>");
    for (BackupFile file : files) {
      xml.append("<file>")
          .append(element("name", file.name()))
          .append(element("size", file.sizeBytes()));
      if (file.sizeBytes() > 0) {
        xml.append(element("checksum", file.checksum().numberHex()));
        xml.append(
            file.dataFile().equals(file.name()) ? "" : element("data_file", file.dataFile()));
      }
      xml.append("</file>");
    }
    return xml.append("</contents></config>").toString().getBytes(StandardCharsets.UTF_8);
  }

  private static String element(String name, Object value) {
    return "<"
        + name
        + ">"
        + value.toString().replace("&", "&amp;").replace("<", "&lt;")
        + "</"
        + name
        + ">";
  }

  /** The files of a backup, by name. */
  static NavigableMap<String, BackupFile> read(Disk backup) throws IOException {
    XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
    factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
    NavigableMap<String, BackupFile> files = new TreeMap<>();
    Map<String, String> fields = new HashMap<>();
    String version = "none";
    try {
      XMLStreamReader xml =
          factory.createXMLStreamReader(
              new StringReader(
                  new String(backup.readAll(NAME, LIMIT_BYTES), StandardCharsets.UTF_8)));
      while (xml.hasNext()) {
        if (xml.next() == XMLStreamConstants.START_ELEMENT) {
          switch (xml.getLocalName()) {
            case "name", "size", "checksum", "data_file" ->
                fields.put(xml.getLocalName(), xml.getElementText());
            case "version" -> version = xml.getElementText();
            case "use_base", "encrypted_by_disk" ->
                throw EngineException.of(
                    ErrorCode.NOT_IMPLEMENTED,
                    "%s has %s: only full, unencrypted backups are supported",
                    backup.describe(NAME),
                    xml.getLocalName());
            default -> {}
          }
        } else if (xml.isEndElement() && xml.getLocalName().equals("file")) {
          files.put(fields.get("name"), file(fields));
          fields.clear();
        }
      }
    } catch (XMLStreamException | IllegalArgumentException e) {
      throw new EngineException(
          ErrorCode.BACKUP_DAMAGED,
          backup.describe(NAME) + " is not a manifest: " + e.getMessage(),
          e);
    }
    if (!version.matches("[12]")) {
      throw EngineException.of(
          ErrorCode.BACKUP_VERSION_NOT_SUPPORTED,
          "%s has version %s, expected 1 or 2",
          backup.describe(NAME),
          version);
    }
    return files;
  }

  private static BackupFile file(Map<String, String> fields) {
    String name = DiskPath.checkBelow(fields.getOrDefault("name", ""));
    long size = Long.parseLong(fields.getOrDefault("size", ""));
    return new BackupFile(
        name,
        size,
        size == 0 ? Hash128.ZERO : Hash128.ofNumberHex(fields.getOrDefault("checksum", "")),
        DiskPath.checkBelow(fields.getOrDefault("data_file", name)));
  }
}
