package io.coppice.query.file;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.UrlAuthority;
import io.coppice.base.time.TimeSource;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.FileKeys;
import io.coppice.language.setting.ServerKeys;
import io.coppice.language.text.ByteText;
import io.coppice.parts.text.FileCompression;
import io.coppice.query.context.Context;
import io.coppice.rowformat.columnar.ByteRanges;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.http.HttpRequest;
import java.time.Duration;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The addresses of {@code url(…)}. Immutable. */
final class WebLocation implements FileLocation {
  private static final Set<Integer> REDIRECTS = Set.of(301, 302, 303, 307, 308);
  private static final int OK = 200;
  private static final int PARTIAL = 206;
  private static final int NOT_FOUND = 404;
  private static final int UNSATISFIABLE = 416;

  /** Beyond any setting, so that a loop of redirects ends. */
  private static final int MAX_REDIRECTS = 100;

  private static final int TAIL_BYTES = 64 << 10;
  private static final Pattern RANGE =
      Pattern.compile("bytes ([0-9]{1,18})-([0-9]{1,18})/([0-9]{1,18})");

  /** What people leave unescaped in an address, although a URI may not have it. */
  private static final Pattern UNESCAPED =
      Pattern.compile("[^!-~]++|[\"<>\\\\^`{|}]|%(?!\\p{XDigit}{2})");

  /** An address up to its path, and the path. */
  private static final Pattern PATH = Pattern.compile("^((?:[A-Za-z]+:)?//[^/?#]*|)([^?#]*)");

  private static final Set<Integer> REFUSED_RANGE = Set.of(400, UNSATISFIABLE, 501);
  private static final Set<Integer> BUSY = Set.of(429, 502, 503, 504);
  private static final int MAX_RETRIES = 3;
  private static final int MAX_RETRY_SECONDS = 30;
  private static final Duration PAUSE = Duration.ofMillis(100);

  private final TimeSource time;
  private final Map<String, Literal> settings;
  private final FileCall call;
  private final SourceAccess access;

  WebLocation(Context context, FileCall call, SourceAccess access) {
    this.settings = context.settings();
    this.call = call;
    this.time = context.engine().config().time();
    this.access = access;
  }

  @Override
  public List<FileEntry> list() {
    long limit = FileKeys.GLOB_EXPANSION_MAX_ELEMENTS.in(settings);
    List<String> addresses = PathPattern.addresses(call.paths().get(0), limit);
    boolean mayBeAbsent =
        addresses.size() > 1 && FileKeys.HTTP_SKIP_NOT_FOUND_URL_FOR_GLOBS.in(settings);
    List<FileEntry> all = new ArrayList<>();
    for (String address : addresses) {
      List<URI> mirrors =
          PathPattern.mirrors(address, limit).stream().map(one -> allowed(null, one)).toList();
      all.add(new WebFile(mirrors, mayBeAbsent));
    }
    return all;
  }

  /**
   * An address that the statement may connect to.
   *
   * @param base of a redirect, or null
   */
  private URI allowed(URI base, String text) {
    String escaped =
        UNESCAPED
            .matcher(text)
            .replaceAll(
                found -> HexFormat.of().withPrefix("%").formatHex(ByteText.bytes(found.group())));
    escaped =
        PATH.matcher(escaped)
            .replaceFirst(
                parts ->
                    Matcher.quoteReplacement(
                        parts.group(1) + parts.group(2).replace("[", "%5B").replace("]", "%5D")));
    URI address;
    try {
      // For a query alone, URI.resolve drops the last name of the path, against RFC 3986.
      address =
          base == null
              ? new URI(escaped)
              : escaped.startsWith("?")
                  ? new URI(shown(base) + escaped)
                  : base.resolve(new URI(escaped));
    } catch (URISyntaxException e) {
      throw badUrl(base); // its message quotes the secrets of the address
    }
    if (UrlAuthority.of(address).filter(server -> server.port() <= 0xFFFF).isEmpty()
        || !String.valueOf(address.getScheme()).matches("(?i)https?")) {
      throw badUrl(base);
    }
    access.requireHost(address);
    if (base == null
        && FileKeys.ENABLE_URL_ENCODING.in(settings)
        && address.getRawPath().toUpperCase(Locale.ROOT).contains("%2F")) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "url: %s = 1 is not supported for a path with %%2F; write a slash instead, or set that setting to 0",
          FileKeys.ENABLE_URL_ENCODING);
    }
    return address;
  }

  private static EngineException badUrl(URI base) {
    return EngineException.of(
        ErrorCode.BAD_ARGUMENTS,
        "url: %s is not an address like https://host/path",
        base == null ? "the first argument" : "the redirect of " + shown(base));
  }

  private static String origin(URI address) {
    return address.getScheme().toLowerCase(Locale.ROOT)
        + "://"
        + UrlAuthority.of(address).orElseThrow();
  }

  /** An address without its user and its query, which may be secrets. */
  private static String shown(URI address) {
    return origin(address) + address.getRawPath();
  }

  /**
   * @param first the address of the call. Only its server gets the user and the headers
   */
  private WebResponse.Request request(
      String method, URI address, URI first, Optional<String> range) {
    String query = address.getRawQuery() == null ? "" : "?" + address.getRawQuery();
    HttpRequest.Builder request =
        HttpRequest.newBuilder().method(method, HttpRequest.BodyPublishers.noBody());
    if (origin(address).equals(origin(first))) {
      String given = UrlAuthority.of(first).orElseThrow().user();
      if (given != null) {
        String user = given + (given.contains(":") ? "" : ":");
        request.header(
            "Authorization", "Basic " + Base64.getEncoder().encodeToString(user.getBytes(UTF_8)));
      }
      try {
        call.headers().forEach(request::setHeader);
      } catch (IllegalArgumentException e) {
        throw new EngineException(
            ErrorCode.BAD_ARGUMENTS,
            "url: a header has a line break or another bad character, or is one that the client"
                + " sets itself, such as Host; correct or remove that header");
      }
    }
    range.ifPresent(bytes -> request.setHeader("Range", "bytes=" + bytes));
    return new WebResponse.Request(URI.create(shown(address) + query), request);
  }

  /** The response at the end of the redirects, whatever its status. The caller closes it. */
  private WebResponse send(String method, URI first, URI start, Optional<String> range) {
    long limit = Math.min(MAX_REDIRECTS, FileKeys.MAX_HTTP_GET_REDIRECTS.in(settings));
    URI address = start;
    for (int redirects = 0; ; redirects++) {
      WebResponse response = retried(request(method, address, first, range), shown(first));
      Optional<String> next = response.header("Location");
      if (!REDIRECTS.contains(response.status()) || next.isEmpty()) {
        return response;
      }
      response.close();
      if (redirects == limit) {
        throw EngineException.of(
            ErrorCode.TOO_MANY_REDIRECTS,
            "%s redirects more often than %s = %d allows; raise that setting",
            shown(first),
            FileKeys.MAX_HTTP_GET_REDIRECTS,
            limit);
      }
      address = allowed(address, next.get());
    }
  }

  /** Repeats a request while the server says that it is busy. */
  private WebResponse retried(WebResponse.Request request, String name) {
    for (int retries = 0; ; retries++) {
      WebResponse response =
          WebResponse.to(request, name, ServerKeys.HTTP_RECEIVE_TIMEOUT.in(settings));
      int seconds =
          response
              .header("Retry-After")
              .filter(text -> text.matches("[0-9]{1,9}"))
              .map(Integer::parseInt)
              .orElse(0);
      if (!BUSY.contains(response.status())
          || retries == MAX_RETRIES
          || seconds > MAX_RETRY_SECONDS) {
        return response;
      }
      response.close();
      for (long left = Math.max(1L << retries, Duration.ofSeconds(seconds).dividedBy(PAUSE));
          left > 0;
          left--) {
        Cancellation.current().check();
        time.pause(PAUSE);
      }
    }
  }

  /** The compression of a response's Content-Encoding. Servers also put other words there. */
  private static String encoding(WebResponse response) {
    return response
        .header("Content-Encoding")
        .map(name -> name.toLowerCase(Locale.ROOT))
        .filter(name -> name.matches("gzip|deflate|br|zstd"))
        .orElse("none");
  }

  private static EngineException refused(URI address, WebResponse response) {
    response.close();
    return EngineException.of(
        ErrorCode.RECEIVED_ERROR_FROM_REMOTE_IO_SERVER,
        "can't read %s: the server answered with HTTP status %d; check the URL and the credentials, or try again later if the status is 429 or 5xx",
        shown(address),
        response.status());
  }

  /** One file, which the first of several addresses that answers gives. */
  private final class WebFile implements FileEntry {
    private final List<URI> mirrors;
    private final boolean mayBeAbsent;
    private URI address;
    private Facts facts = Facts.UNKNOWN;

    WebFile(List<URI> mirrors, boolean mayBeAbsent) {
      this.mirrors = mirrors;
      this.mayBeAbsent = mayBeAbsent;
      this.address = mirrors.get(0);
    }

    @Override
    public String name() {
      return shown(address);
    }

    @Override
    public String path() {
      return mirrors.get(0).getPath();
    }

    @Override
    public String escapedPath() {
      return mirrors.get(0).getRawPath().replaceAll("%3[Dd]", "=");
    }

    @Override
    public Facts facts() {
      return facts;
    }

    @Override
    public Facts fetchFacts() {
      if (facts.equals(Facts.UNKNOWN)) {
        try {
          open("HEAD", Optional.empty()).ifPresent(WebResponse::close);
        } catch (EngineException e) {
          if (e.code() != ErrorCode.RECEIVED_ERROR_FROM_REMOTE_IO_SERVER) {
            throw e; // some servers refuse only HEAD
          }
        }
      }
      return facts;
    }

    private Optional<WebResponse> open(String method, Optional<String> range) {
      for (int i = 0; ; i++) {
        boolean last = i == mirrors.size() - 1;
        address = mirrors.get(i);
        WebResponse response;
        try {
          response = send(method, address, address, range);
        } catch (EngineException e) {
          if (last
              || (e.code() != ErrorCode.NETWORK_ERROR && e.code() != ErrorCode.SOCKET_TIMEOUT)) {
            throw e;
          }
          continue;
        }
        int status = response.status();
        if ((status / 100 == 2 && (status != PARTIAL || range.isPresent()))
            || (REFUSED_RANGE.contains(status) && range.isPresent())) {
          facts = new Facts(sizeBytes(response), modifiedMillis(response));
          return Optional.of(response);
        }
        EngineException refusal = refused(address, response);
        if (last && status == NOT_FOUND && mayBeAbsent) {
          return Optional.empty();
        }
        if (last) {
          throw refusal;
        }
      }
    }

    @Override
    public Optional<InputStream> openStream(String compression) throws IOException {
      Optional<WebResponse> body = open("GET", Optional.empty());
      // For a compressed file, servers state its own compression as the encoding.
      boolean plain = FileCompression.of(compression, path()) == FileCompression.NONE;
      return body.isEmpty()
          ? Optional.empty()
          : Optional.of(
              FileEntry.decompressed(
                  body.get(), plain ? encoding(body.get()) : compression, path()));
    }

    /** A server that does not take ranges sends the whole file, which is then copied. */
    @Override
    public Optional<ByteRanges> openRanges() throws IOException {
      // Some servers refuse a tail, but tell the size with any other range.
      for (String range : List.of("-" + TAIL_BYTES, "0-0")) {
        try (WebResponse part = open("GET", Optional.of(range)).orElse(null)) {
          if (part == null) {
            return Optional.empty();
          }
          if (part.status() != PARTIAL && !REFUSED_RANGE.contains(part.status())) {
            return Optional.of(
                FileEntry.copied(FileEntry.decompressed(part, encoding(part), path())));
          }
          if (part.status() == PARTIAL
              && facts.sizeBytes().isPresent()
              && encoding(part).equals("none")) {
            WebRanges ranges =
                new WebRanges(address, part.address, facts.sizeBytes().getAsLong(), version(part));
            byte[] bytes = new byte[(int) Math.min(TAIL_BYTES, ranges.sizeBytes)];
            long from = ranges.sizeBytes - bytes.length;
            int done = range.startsWith("-") ? ranges.take(part, from, bytes, 0, bytes.length) : 0;
            ranges.read(from + done, bytes, done, bytes.length - done);
            return Optional.of(ranges.having(from, bytes));
          }
        }
      }
      Optional<InputStream> whole = openStream("none");
      return whole.isEmpty() ? Optional.empty() : Optional.of(FileEntry.copied(whole.get()));
    }
  }

  private static Optional<Matcher> range(WebResponse response) {
    return response.header("Content-Range").map(RANGE::matcher).filter(Matcher::matches);
  }

  private static OptionalLong sizeBytes(WebResponse response) {
    Optional<String> size =
        response.status() == PARTIAL || REFUSED_RANGE.contains(response.status())
            ? range(response).map(range -> range.group(3))
            : response.header("Content-Length").filter(text -> text.matches("[0-9]{1,18}"));
    return size.stream().mapToLong(Long::parseLong).findAny();
  }

  private static OptionalLong modifiedMillis(WebResponse response) {
    try {
      return response.header("Last-Modified").stream()
          .map(text -> ZonedDateTime.parse(text, DateTimeFormatter.RFC_1123_DATE_TIME))
          .mapToLong(time -> time.toInstant().toEpochMilli())
          .findAny();
    } catch (DateTimeParseException e) {
      return OptionalLong.empty();
    }
  }

  private static Optional<String> version(WebResponse response) {
    return response.header("ETag").or(() -> response.header("Last-Modified"));
  }

  /** One version of a file at a server that takes ranges. Thread-safe. */
  private final class WebRanges implements ByteRanges {
    private final URI address;
    private final long sizeBytes;
    private final Optional<String> version;

    /** Where the redirects have last led. */
    private volatile URI target;

    WebRanges(URI address, URI target, long sizeBytes, Optional<String> version) {
      this.target = target;
      this.address = address;
      this.sizeBytes = sizeBytes;
      this.version = version;
    }

    @Override
    public long sizeBytes() {
      return sizeBytes;
    }

    @Override
    public void read(long offset, byte[] to, int at, int count) throws IOException {
      for (int done = 0; done < count; ) {
        try (WebResponse response =
            fetch(Optional.of((offset + done) + "-" + (offset + count - 1)))) {
          done += take(response, offset + done, to, at + done, count - done);
        }
      }
    }

    private WebResponse fetch(Optional<String> range) {
      URI known = target;
      WebResponse response = send("GET", address, known, range);
      if (response.status() / 100 != 2 && !known.equals(address)) {
        response.close(); // the signed address of a redirect may have expired
        response = send("GET", address, address, range);
      }
      target = response.address;
      return response;
    }

    /** Copies the start of a range from a part of it or from the whole file; returns its size. */
    int take(WebResponse response, long offset, byte[] to, int at, int count) throws IOException {
      boolean whole = response.status() == OK;
      if (!whole && response.status() != PARTIAL) {
        throw refused(address, response);
      }
      long size =
          whole
              ? count
              : range(response)
                  .filter(range -> Long.parseLong(range.group(1)) == offset)
                  .map(range -> Long.parseLong(range.group(2)) + 1 - offset)
                  .orElse(0L);
      if (size > 0
          && size <= count
          && version(response).equals(version)
          && encoding(response).equals("none")
          && WebLocation.sizeBytes(response).orElse(version.isPresent() ? sizeBytes : -1)
              == sizeBytes) {
        response.skipNBytes(whole ? offset : 0);
        if (response.readNBytes(to, at, (int) size) == size && (whole || response.read() < 0)) {
          return (int) size;
        }
      }
      throw EngineException.of(
          ErrorCode.RECEIVED_ERROR_FROM_REMOTE_IO_SERVER,
          "can't read %s: it was replaced during the read, or the server did not send the"
              + " requested bytes %s-%s/%s; try again",
          shown(address),
          offset,
          offset + count - 1,
          sizeBytes);
    }

    @Override
    public boolean isRemote() {
      return true;
    }

    @Override
    public void close() {}
  }

  @Override
  public boolean skipsEmptyFiles() {
    return FileKeys.ENGINE_URL_SKIP_EMPTY_FILES.in(settings);
  }

  @Override
  public String targetPath() {
    throw readOnly();
  }

  @Override
  public StagedFile begin(String path, AppendedRows rows) {
    throw readOnly();
  }

  private static EngineException readOnly() {
    return new EngineException(
        ErrorCode.NOT_IMPLEMENTED,
        "nothing can be inserted into url(); INSERT INTO FUNCTION supports file, s3 and null");
  }
}
