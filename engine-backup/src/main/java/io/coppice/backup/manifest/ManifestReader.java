package io.coppice.backup.manifest;

import io.coppice.backup.io.Allowance;
import io.coppice.backup.io.BackupOutput;
import io.coppice.backup.store.FileSource;
import io.coppice.base.check.Check;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.FileHash;
import io.coppice.base.hash.Hash128;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/** Reads a {@link Manifest} as a stream, in bounded memory. Used once. */
public final class ManifestReader {
  private static final int MAX_TOKEN_BYTES = 1 << 18;
  private static final int MAX_TEXT_CHARS = 1 << 14;
  private static final int MAX_DEPTH = 16;
  private static final int MAX_NAMES = 100;

  private final String name;
  private final Predicate<Content> wanted;
  private final Consumer<FileInfo> files;
  private final Allowance allowance;
  private final FileHash hash = new FileHash();
  private final Map<String, String> header = new HashMap<>();
  private final Map<String, String> fields = new HashMap<>();
  private final Set<String> elementNames = new HashSet<>();
  private final Map<String, String> shared = new HashMap<>();

  /** The bytes that the parser has taken since its last event. */
  private long tokenBytes;

  private ManifestReader(
      String name, Predicate<Content> wanted, Consumer<FileInfo> files, Allowance allowance) {
    this.name = name;
    this.wanted = wanted;
    this.files = files;
    this.allowance = allowance;
  }

  /**
   * Reads the manifest of a backup.
   *
   * @param files gets the files whose content is wanted
   * @throws EngineException BACKUP_DAMAGED; BACKUP_VERSION_NOT_SUPPORTED; MEMORY_LIMIT_EXCEEDED
   */
  public static Manifest read(
      FileSource backup, Predicate<Content> wanted, Consumer<FileInfo> files, Allowance allowance)
      throws IOException {
    String name = backup.describe(BackupOutput.MANIFEST);
    try (InputStream in = Channels.newInputStream(backup.open(BackupOutput.MANIFEST))) {
      return new ManifestReader(name, wanted, files, allowance).read(in);
    } catch (XMLStreamException | IllegalArgumentException | DateTimeParseException e) {
      throw new EngineException(
          ErrorCode.BACKUP_DAMAGED,
          name
              + " is not a valid backup manifest: "
              + e.getMessage()
              + "; copy the backup again, or restore another backup",
          e);
    }
  }

  private Manifest read(InputStream in) throws XMLStreamException {
    XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
    factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
    factory.setProperty(XMLInputFactory.IS_NAMESPACE_AWARE, false);
    // Given bytes, the parser prints its complaints about UTF-8 to stderr.
    XMLStreamReader xml =
        factory.createXMLStreamReader(
            new InputStreamReader(new Bounded(in), StandardCharsets.UTF_8));
    StringBuilder text = new StringBuilder();
    Deque<String> open = new ArrayDeque<>();
    boolean leaf = false;
    while (xml.hasNext()) {
      int event = xml.next();
      tokenBytes = 0;
      if (event == XMLStreamConstants.START_ELEMENT) {
        begin(xml, open);
        text.setLength(0);
        leaf = true;
      } else if (event == XMLStreamConstants.END_ELEMENT) {
        String element = open.pop();
        if (element.equals("file")) {
          endFile();
        } else if (leaf && !element.equals("contents")) {
          endLeaf(element, text.toString(), "file".equals(open.peek()));
        }
        leaf = false;
      } else if (event == XMLStreamConstants.CHARACTERS && leaf) {
        text.append(xml.getText());
        Check.argument(text.length() <= MAX_TEXT_CHARS, "<%s> is too long", open.peek());
      } else if (event == XMLStreamConstants.PROCESSING_INSTRUCTION) {
        remember(xml.getPITarget());
      }
    }
    return header();
  }

  private void begin(XMLStreamReader xml, Deque<String> open) {
    open.push(xml.getLocalName());
    Check.argument(open.size() <= MAX_DEPTH, "it is nested too deeply");
    remember(xml.getLocalName());
    for (int i = 0; i < xml.getAttributeCount(); i++) {
      remember(xml.getAttributeLocalName(i));
    }
  }

  /** The parser keeps every name that it has seen. */
  private void remember(String elementName) {
    elementNames.add(elementName);
    Check.argument(elementNames.size() <= MAX_NAMES, "it has too many kinds of elements");
  }

  private void endLeaf(String element, String text, boolean ofFile) {
    (ofFile ? fields : header).put(element, text);
    if (!element.equals(Manifest.CHECKSUM)) {
      Manifest.hash(hash, element, text);
    }
    if (!ofFile
        && ((element.equals("version") && !text.matches("[12]"))
            || (element.equals(Manifest.FORMAT) && !text.equals("1")))) {
      throw EngineException.of(
          ErrorCode.BACKUP_VERSION_NOT_SUPPORTED,
          "%s has %s %s, expected version 1 or 2 and %s 1; restore it with the release"
              + " that wrote it",
          name,
          element,
          text,
          Manifest.FORMAT);
    }
  }

  private void endFile() {
    String path = DiskPath.checkBelow(required(fields, "name"));
    if (isTrue("encrypted_by_disk") || fields.containsKey("object_key")) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "%s: %s is encrypted or is a snapshot of an object store, which is not supported;"
              + " back up again from an unencrypted disk, and copy the data instead of taking a"
              + " snapshot",
          name,
          path);
    }
    Content content = content("size", "checksum");
    Content base = Content.EMPTY;
    if (isTrue("use_base")) {
      base = fields.containsKey("base_size") ? content("base_size", "base_checksum") : content;
      Check.argument(base.sizeBytes() <= content.sizeBytes(), "%s is smaller than its base", path);
    }
    String dataFile = DiskPath.checkBelow(fields.getOrDefault("data_file", path));
    fields.clear();
    if (wanted.test(content)) {
      allowance.take(120, name);
      files.accept(
          new FileInfo(
              shared(DiskPath.parent(path)),
              shared(DiskPath.name(path)),
              content,
              base,
              dataFile.equals(path) ? "" : shared(dataFile)));
    }
  }

  private String shared(String text) {
    String known = shared.putIfAbsent(text, text);
    if (known == null) {
      allowance.take(160 + 2L * text.length(), name);
    }
    return known == null ? text : known;
  }

  private boolean isTrue(String field) {
    String text = fields.getOrDefault(field, "false");
    return text.equals("true") || text.equals("1");
  }

  private Content content(String size, String checksum) {
    long sizeBytes = Long.parseLong(required(fields, size));
    Check.argument(sizeBytes >= 0, "a file has the size %d", sizeBytes);
    return sizeBytes == 0
        ? Content.EMPTY
        : Content.of(sizeBytes, Hash128.ofNumberHex(required(fields, checksum)));
  }

  private static String required(Map<String, String> values, String element) {
    Check.argument(values.containsKey(element), "<%s> is missing", element);
    return values.get(element);
  }

  private Manifest header() {
    required(header, "version");
    if (header.containsKey(Manifest.FORMAT) || header.containsKey(Manifest.CHECKSUM)) {
      Check.argument(
          required(header, Manifest.CHECKSUM).equals(hash.value().numberHex()),
          "its checksum is wrong");
    }
    UUID uuid = UUID.fromString(required(header, "uuid"));
    return new Manifest(
        uuid,
        Manifest.TIME.parse(required(header, "timestamp"), Instant::from),
        header.getOrDefault("backup_id", uuid.toString()),
        !header.getOrDefault("deduplicate_files", "1").equals("0"),
        Optional.ofNullable(header.get("base_backup"))
            .map(
                location ->
                    new Manifest.Base(
                        location, UUID.fromString(required(header, "base_backup_uuid")))),
        new Manifest.Scope(
            header.getOrDefault(Manifest.ORIGIN, ""),
            "1".equals(header.get(Manifest.WHOLE_TABLES)),
            header.getOrDefault(Manifest.WARNINGS, "").lines().toList()));
  }

  /** The parser holds a whole comment or attribute in memory. */
  private final class Bounded extends FilterInputStream {
    Bounded(InputStream in) {
      super(in);
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      Check.argument(tokenBytes <= MAX_TOKEN_BYTES, "it has a token that is too long");
      Cancellation.current().check();
      int count = in.read(into, offset, length);
      tokenBytes += Math.max(0, count);
      return count;
    }
  }
}
