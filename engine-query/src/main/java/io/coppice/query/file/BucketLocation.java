package io.coppice.query.file;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.coppice.backup.store.S3Endpoint;
import io.coppice.backup.store.S3Provider;
import io.coppice.backup.store.S3Retries;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.BucketFiles;
import io.coppice.base.object.UrlAuthority;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.FileKeys;
import io.coppice.language.setting.ServerKeys;
import io.coppice.query.context.Context;
import io.coppice.rowformat.columnar.ByteRanges;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The objects of {@code s3(…)}. Thread-safe; its owner closes it. */
final class BucketLocation implements FileLocation {
  private static final Pattern URL = Pattern.compile("(?s)(https?://[\\w.:\\[\\]-]+)/(.+)");
  private static final Pattern SHORT_URL = Pattern.compile("(?s)(s3|gs)://([\\w.-]+)/(.+)");
  private static final Pattern SIGNED =
      Pattern.compile("(?i)\\?(X-Amz-|AWSAccessKeyId=|versionId=)");
  private static final Pattern ESCAPES = Pattern.compile("(%\\p{XDigit}{2})++");
  private static final Pattern DOTS = Pattern.compile("(^|[/\\\\])\\.\\.?([/\\\\]|$)");

  /** An object up to this size is fetched whole. Of a larger one, the tail has the footer. */
  private static final int MAX_WHOLE_BYTES = 1 << 20;

  private static final int TAIL_BYTES = 64 << 10;
  private static final int MAX_REQUEST_BYTES = 16 << 20;
  private static final int ENTRY_BYTES = 512;

  private final Map<String, Literal> settings;
  private final BucketFiles bucket;

  /** The objects that have been listed. Each stays the version that was seen first. */
  private final SortedMap<String, FileEntry> found = new ConcurrentSkipListMap<>();

  /** About how many requests the whole listing takes, once a sample has been listed. */
  private volatile long pageCount;

  /** The key or the pattern of the call. */
  private final String pattern;

  /** Whether the call names the directory of Hive's partitions. */
  private final boolean root;

  BucketLocation(Context context, FileCall call, SourceAccess access) {
    this.settings = context.settings();
    Matcher parts = URL.matcher(longForm(call.paths().get(0)));
    if (!parts.matches() || SIGNED.matcher(parts.group(2)).find()) {
      throw badUrl();
    }
    URI server = server(parts.group(1));
    String path = unescaped(parts.group(2));
    this.root = call.wantsHive().orElse(false) && !PathPattern.isPattern(path);
    String fixed = root ? path + "/" : PathPattern.prefix(path);
    String directory = parts.group(1) + "/" + fixed.substring(0, fixed.lastIndexOf('/') + 1);
    PathPattern.alternatives(path).forEach(BucketLocation::requirePlain);
    Optional<S3Endpoint> configured = access.requireBucket(server, directory);
    String region = configured.map(S3Endpoint::region).orElse("");
    S3Endpoint endpoint =
        call.ownKeys(directory, region)
            .or(() -> configured.map(known -> known.at(directory)))
            .orElseGet(() -> new S3Endpoint(directory, "", "", region));
    S3Provider provider = S3Provider.load("s3()");
    String keyPrefix = provider.keyPrefix(endpoint);
    this.pattern = keyPrefix + path.substring(Math.min(path.length(), fixed.lastIndexOf('/') + 1));
    this.bucket =
        provider.files(
            endpoint,
            new S3Retries(
                S3Retries.OF_DISKS.count(),
                S3Retries.OF_DISKS.backoff(),
                Duration.ofMillis(
                    Math.min(Integer.MAX_VALUE, ServerKeys.S3_REQUEST_TIMEOUT_MS.in(settings)))));
  }

  private static String longForm(String url) {
    Matcher parts = SHORT_URL.matcher(url);
    if (!parts.matches()) {
      return url;
    }
    return parts.group(1).equals("s3")
        ? "https://" + parts.group(2) + ".s3.amazonaws.com/" + parts.group(3)
        : "https://storage.googleapis.com/" + parts.group(2) + "/" + parts.group(3);
  }

  private static URI server(String text) {
    try {
      return UrlAuthority.parse(text);
    } catch (URISyntaxException e) {
      throw badUrl();
    }
  }

  private static EngineException badUrl() {
    return new EngineException(
        ErrorCode.BAD_ARGUMENTS,
        "s3: expected a URL like https://host/bucket/key, without a user or a query; read a signed"
            + " URL with url()");
  }

  private static String unescaped(String path) {
    return ESCAPES
        .matcher(path)
        .replaceAll(escapes -> Matcher.quoteReplacement(URLDecoder.decode(escapes.group(), UTF_8)));
  }

  /** A store or a proxy may resolve dots, which would lead out of an allowed prefix. */
  private static void requirePlain(String key) {
    if (DOTS.matcher(key).find()) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS,
          "s3: an object's key must not contain '.' or '..' between its slashes");
    }
  }

  @Override
  public List<FileEntry> list() {

    Map<String, List<PathPattern>> byPrefix = new TreeMap<>();
    Set<String> deep = new HashSet<>();
    for (String one : PathPattern.alternatives(wholePattern())) {
      if (PathPattern.isPattern(one)) {
        if (isDeep(one)) {
          deep.add(PathPattern.prefix(one));
        }
        byPrefix
            .computeIfAbsent(PathPattern.prefix(one), any -> new ArrayList<>())
            .add(new PathPattern(one));
        continue;
      }
      Optional<BucketFiles.Entry> named = one.isEmpty() ? Optional.empty() : bucket.find(one);
      named.ifPresent(entry -> found.put(one, new StoredObject(entry)));
      if (named.isEmpty() && !FileKeys.S3_IGNORE_FILE_DOESNT_EXIST.in(settings)) {
        throw EngineException.of(
            ErrorCode.S3_ERROR, "can't read %s: it does not exist", bucket.describe(one));
      }
    }
    byPrefix.forEach(
        (prefix, patterns) -> {
          if (deep.contains(prefix)) {
            bucket.list(prefix, adding(prefix, patterns));
          } else {
            bucket.listShallow(prefix, adding(prefix, patterns), folder -> {});
          }
        });
    return listed();
  }

  private String wholePattern() {
    return root ? pattern + "**" : pattern;
  }

  private static boolean isDeep(String one) {
    return one.contains("**") || one.indexOf('/', PathPattern.prefix(one).length()) >= 0;
  }

  private boolean isPassedOver(String key, String prefix) {
    return HiveNames.isPassedOver(key.substring(prefix.lastIndexOf('/') + 1), pattern);
  }

  private Consumer<BucketFiles.Entry> adding(String prefix, List<PathPattern> patterns) {
    return entry -> {
      if (!entry.key().endsWith("/") // the marker of a directory
          && patterns.stream().anyMatch(one -> one.matches(entry.key()))
          && !isPassedOver(entry.key(), prefix)) {
        requirePlain(entry.key());
        Heap.taking(ENTRY_BYTES);
        found.putIfAbsent(entry.key(), new StoredObject(entry));
      }
    };
  }

  private Consumer<BucketFiles.Entry> adding() {
    return adding(PathPattern.prefix(wholePattern()), List.of(new PathPattern(wholePattern())));
  }

  private List<FileEntry> listed() {
    if (found.isEmpty() && FileKeys.S3_THROW_ON_ZERO_FILES_MATCH.in(settings)) {
      throw EngineException.of(
          ErrorCode.FILE_DOESNT_EXIST, "no object matches %s", bucket.describe(pattern));
    }
    return List.copyOf(found.values());
  }

  /** The sample is the first page of the listing, and that of the last folder. */
  @Override
  public Listing listSample(Set<String> declared) {
    String whole = wholePattern();
    String prefix = PathPattern.prefix(whole);
    if (!PathPattern.isPattern(whole)
        || !isDeep(whole)
        || !PathPattern.alternatives(whole).equals(List.of(whole))) {
      return new Listing(list(), List.of());
    }
    if (bucket.listStart(prefix, adding())) {
      return new Listing(listed(), List.of());
    }
    NavigableSet<String> folders = new TreeSet<>();
    if (showsKeys(prefix, declared)) {
      String reached = found.lastKey();
      bucket.listShallow(
          prefix,
          adding(),
          folder -> {
            Heap.taking(ENTRY_BYTES);
            folders.add(folder);
          });
      folders.removeIf(folder -> isPassedOver(folder, prefix));
      pageCount = folders.size() / Math.max(1, folders.headSet(reached).size());
    }
    // Whether an escape is decoded depends on the name of each file.
    if (folders.size() > 1 && folders.stream().noneMatch(folder -> folder.contains("%"))) {
      bucket.listStart(folders.last(), adding());
      if (showsKeys(prefix, declared)) {
        return new Listing(
            listed(),
            folders.stream()
                .<FileEntry>map(folder -> new StoredObject(new BucketFiles.Entry(folder, 0, 0, "")))
                .toList());
      }
    }
    return new Listing(list(), List.of());
  }

  /** Whether the listed objects lie in folders {@code key=value}, with only declared keys below. */
  private boolean showsKeys(String prefix, Set<String> declared) {
    for (String key : found.keySet()) {
      String[] names = key.substring(prefix.lastIndexOf('/') + 1).split("/", -1);
      if (names.length == 1 || !names[0].contains("=")) {
        return false;
      }
      for (int i = 1; i < names.length - 1; i++) {
        String[] sides = names[i].split("=", 2);
        if (sides.length == 2
            && (!declared.contains(sides[0])
                || ("/" + prefix + "/" + names[0]).contains("/" + sides[0] + "="))) {
          return false;
        }
      }
    }
    return found.values().stream().anyMatch(file -> file.facts().sizeBytes().orElse(0) > 0);
  }

  @Override
  public List<FileEntry> listIn(List<FileEntry> folders) {
    if (folders.size() > pageCount) {
      return list();
    }
    folders.forEach(folder -> bucket.list(((StoredObject) folder).entry.key(), adding()));
    return listed();
  }

  /** One version of an object. */
  private final class StoredObject implements FileEntry, ByteRanges {
    private final BucketFiles.Entry entry;

    StoredObject(BucketFiles.Entry entry) {
      this.entry = entry;
    }

    @Override
    public String name() {
      return bucket.describe(entry.key());
    }

    @Override
    public String path() {
      return bucket.name() + "/" + entry.key();
    }

    @Override
    public Facts facts() {
      return new Facts(entry.sizeBytes(), entry.modifiedMillis());
    }

    @Override
    public Optional<InputStream> openStream(String compression) throws IOException {
      return Optional.of(FileEntry.decompressed(new Download(entry), compression, path()));
    }

    @Override
    public Optional<ByteRanges> openRanges() {
      byte[] tail = Heap.bytes(sizeBytes() <= MAX_WHOLE_BYTES ? (int) sizeBytes() : TAIL_BYTES);
      read(sizeBytes() - tail.length, tail, 0, tail.length);
      return Optional.of(having(sizeBytes() - tail.length, tail));
    }

    @Override
    public long sizeBytes() {
      return entry.sizeBytes();
    }

    @Override
    public void read(long offset, byte[] to, int at, int count) {
      bucket.read(entry, offset, ByteBuffer.wrap(to, at, count));
    }

    @Override
    public boolean isRemote() {
      return true;
    }

    @Override
    public void close() {}
  }

  /** An object from its start, in ranges that grow. */
  private final class Download extends BufferedParts {
    private final BucketFiles.Entry entry;
    private long offset;

    Download(BucketFiles.Entry entry) {
      this.entry = entry;
    }

    @Override
    ByteBuffer nextPart() {
      long wanted = Math.max(MAX_WHOLE_BYTES, Math.min(MAX_REQUEST_BYTES, offset));
      byte[] part = Heap.bytes((int) Math.min(wanted, entry.sizeBytes() - offset));
      bucket.read(entry, offset, ByteBuffer.wrap(part));
      offset += part.length;
      return part.length == 0 ? null : ByteBuffer.wrap(part);
    }
  }

  @Override
  public boolean skipsEmptyFiles() {
    return FileKeys.S3_SKIP_EMPTY_FILES.in(settings);
  }

  @Override
  public String targetPath() {
    return pattern;
  }

  @Override
  public StagedFile begin(String path, AppendedRows rows) throws IOException {
    requirePlain(path);
    if (path.isEmpty() || path.endsWith("/")) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "can't write to %s: it names a directory, not an object; end the URL with a file name",
          bucket.describe(path));
    }
    if (FileKeys.S3_TRUNCATE_ON_INSERT.in(settings)) {
      return new Upload(path, true);
    }
    String key = path;
    for (int number = 1; bucket.find(key).isPresent(); number++) {
      if (!FileKeys.S3_CREATE_NEW_FILE_ON_INSERT.in(settings)) {
        throw exists(key);
      }
      key = FileLocation.numbered(path, number);
    }
    return new Upload(key, false);
  }

  private EngineException exists(String key) {
    return EngineException.of(
        ErrorCode.BAD_ARGUMENTS,
        "%s already exists; set %s = 1 to overwrite it, or %s = 1 to write another object",
        bucket.describe(key),
        FileKeys.S3_TRUNCATE_ON_INSERT,
        FileKeys.S3_CREATE_NEW_FILE_ON_INSERT);
  }

  private final class Upload implements StagedFile {
    private final String key;
    private final boolean replaces;
    private final Path content;

    Upload(String key, boolean replaces) throws IOException {
      this.key = key;
      this.replaces = replaces;
      this.content = Files.createTempFile(LocalPaths.STAGED_PREFIX, "");
    }

    @Override
    public Path content() {
      return content;
    }

    @Override
    public boolean appends() {
      return false;
    }

    @Override
    public boolean replaces() {
      return replaces;
    }

    @Override
    public void publish() throws IOException {
      try {
        bucket.write(key, content, replaces);
      } catch (FileAlreadyExistsException e) {
        throw exists(key);
      }
    }

    @Override
    public void takeBack() throws IOException {
      if (replaces) {
        throw new IOException(
            bucket.describe(key) + " was overwritten, so it keeps the rows of the failed insert");
      }
      bucket.delete(key);
    }

    @Override
    public void close() throws IOException {
      Files.deleteIfExists(content);
    }
  }

  @Override
  public void close() throws IOException {
    bucket.close();
  }
}
