package io.coppice.query.file;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.FileKeys;
import io.coppice.language.setting.ServerKeys;
import io.coppice.language.text.ByteText;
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

  private final Map<String, Literal> settings;
  private final FileCall call;
  private final SourceAccess access;

  WebLocation(Context context, FileCall call, SourceAccess access) {
    this.settings = context.settings();
    this.call = call;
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
    URI address;
    try {
      address = base == null ? new URI(escaped) : base.resolve(new URI(escaped));
    } catch (URISyntaxException e) {
      throw badUrl(base); // its message quotes the secrets of the address
    }
    if (address.getHost() == null
        || address.getPort() > 0xFFFF
        || !String.valueOf(address.getScheme()).matches("(?i)https?")) {
      throw badUrl(base);
    }
    access.requireHost(address);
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
        + address.getHost()
        + (address.getPort() < 0 ? "" : ":" + address.getPort());
  }

  /** An address without its user and its query, which may be secrets. */
  private static String shown(URI address) {
    return origin(address) + address.getRawPath();
  }

  /**
   * @param first the address of the call. Only its server gets the user and the headers
   */
  private HttpRequest request(String method, URI address, URI first, Optional<String> range) {
    String query = address.getRawQuery() == null ? "" : "?" + address.getRawQuery();
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(shown(address) + query))
            .method(method, HttpRequest.BodyPublishers.noBody());
    if (origin(address).equals(origin(first))) {
      if (first.getUserInfo() != null) {
        String user = first.getUserInfo() + (first.getUserInfo().contains(":") ? "" : ":");
        request.header(
            "Authorization", "Basic " + Base64.getEncoder().encodeToString(user.getBytes(UTF_8)));
      }
      try {
        call.headers().forEach(request::setHeader);
      } catch (IllegalArgumentException e) {
        throw new EngineException(
            ErrorCode.BAD_ARGUMENTS,
            "url: a header has a line break or another bad character, or is one that the client"
                + " sets itself, such as Host");
      }
    }
    range.ifPresent(bytes -> request.setHeader("Range", "bytes=" + bytes));
    return request.build();
  }

  /** The response at the end of the redirects, whatever its status. The caller closes it. */
  private WebResponse send(String method, URI first, Optional<String> range) {
    long limit = Math.min(MAX_REDIRECTS, FileKeys.MAX_HTTP_GET_REDIRECTS.in(settings));
    Duration timeout = ServerKeys.HTTP_RECEIVE_TIMEOUT.in(settings);
    URI address = first;
    for (int redirects = 0; ; redirects++) {
      WebResponse response =
          WebResponse.to(request(method, address, first, range), shown(first), timeout);
      Optional<String> next = response.header("Location");
      if (!REDIRECTS.contains(response.status()) || next.isEmpty()) {
        return response;
      }
      response.close();
      if (redirects == limit) {
        throw EngineException.of(
            ErrorCode.TOO_MANY_REDIRECTS,
            "%s redirects more often than %s = %d allows",
            shown(first),
            FileKeys.MAX_HTTP_GET_REDIRECTS,
            limit);
      }
      address = allowed(address, next.get());
    }
  }

  private static EngineException refused(URI address, WebResponse response) {
    response.close();
    return EngineException.of(
        ErrorCode.RECEIVED_ERROR_FROM_REMOTE_IO_SERVER,
        "can't read %s: the server answered with HTTP status %d",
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
          response = send(method, address, range);
        } catch (EngineException e) {
          if (last
              || (e.code() != ErrorCode.NETWORK_ERROR && e.code() != ErrorCode.SOCKET_TIMEOUT)) {
            throw e;
          }
          continue;
        }
        int status = response.status();
        if ((status / 100 == 2 && (status != PARTIAL || range.isPresent()))
            || (status == UNSATISFIABLE && range.isPresent())) {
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
      return body.isEmpty()
          ? Optional.empty()
          : Optional.of(FileEntry.decompressed(body.get(), compression, path()));
    }

    /** A server that does not take ranges sends the whole file, which is then copied. */
    @Override
    public Optional<ByteRanges> openRanges() throws IOException {
      try (WebResponse tail = open("GET", Optional.of("-" + TAIL_BYTES)).orElse(null)) {
        if (tail == null) {
          return Optional.empty();
        }
        if (tail.status() != PARTIAL && tail.status() != UNSATISFIABLE) {
          return Optional.of(FileEntry.copied(tail));
        }
        if (tail.status() == PARTIAL && facts.sizeBytes().isPresent()) {
          WebRanges ranges = new WebRanges(address, facts.sizeBytes().getAsLong(), version(tail));
          byte[] bytes = new byte[(int) Math.min(TAIL_BYTES, ranges.sizeBytes)];
          ranges.take(tail, ranges.sizeBytes - bytes.length, bytes, 0, bytes.length);
          return Optional.of(ranges.having(ranges.sizeBytes - bytes.length, bytes));
        }
      }
      // Some servers refuse a tail that is longer than the file.
      Optional<WebResponse> whole = open("GET", Optional.empty());
      return whole.isEmpty() ? Optional.empty() : Optional.of(FileEntry.copied(whole.get()));
    }
  }

  private static Optional<Matcher> range(WebResponse response) {
    return response.header("Content-Range").map(RANGE::matcher).filter(Matcher::matches);
  }

  private static OptionalLong sizeBytes(WebResponse response) {
    Optional<String> size =
        response.status() == PARTIAL || response.status() == UNSATISFIABLE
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

    WebRanges(URI address, long sizeBytes, Optional<String> version) {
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
      if (count > 0) {
        try (WebResponse response =
            send("GET", address, Optional.of(offset + "-" + (offset + count - 1)))) {
          take(response, offset, to, at, count);
        }
      }
    }

    void take(WebResponse response, long offset, byte[] to, int at, int count) throws IOException {
      if (response.status() != PARTIAL) {
        throw refused(address, response);
      }
      String asked = "bytes " + offset + "-" + (offset + count - 1) + "/" + sizeBytes;
      if (!response.header("Content-Range").equals(Optional.of(asked))
          || !version(response).equals(version)
          || response.readNBytes(to, at, count) != count
          || response.read() >= 0) {
        throw EngineException.of(
            ErrorCode.RECEIVED_ERROR_FROM_REMOTE_IO_SERVER,
            "can't read %s: it was replaced during the read, or the server sent other than %s",
            shown(address),
            asked);
      }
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
        "nothing can be inserted into url(); there are file, s3 and null");
  }
}
