package io.coppice.s3;

import io.coppice.backup.store.S3Endpoint;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.UrlAuthority;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The pieces of an S3 URL. The bucket is in the host's name for the services for which ClickHouse
 * expects it there, and else the first name of the path.
 *
 * @param region of an AWS host, or else {@code us-east-1}
 */
record S3Address(URI server, boolean pathStyle, String bucket, String directory, String region) {
  private static final Pattern URL = Pattern.compile("(https?://)([^/]+)/?(.*)");
  private static final Pattern PRIVATE_LINK =
      Pattern.compile("(?:(.+)\\.)?(bucket\\.vpce-.+\\.vpce\\.amazonaws\\.com(?::\\d+)?)");
  private static final Pattern ACCELERATOR = Pattern.compile("([^.]+)\\.(.*\\boss-data-acc\\..+)");
  private static final Pattern VIRTUAL_HOST =
      Pattern.compile("(.+)\\.((?:s3|s3express|cos|obs|oss|eos)[.-].+)");
  private static final Pattern AWS_REGION =
      Pattern.compile("[.-]([a-z]{2}-[a-z-]+-[0-9])\\.(?:vpce\\.)?amazonaws\\.com");

  private static final Pattern AWS_HOST =
      Pattern.compile(
          "(s3(?:-fips)?(?:\\.dualstack)?)(?:[.-][a-z]{2}-[a-z-]+-[0-9])?(\\.amazonaws\\.com(?:\\.cn)?)");

  /** The region with which an endpoint's first request is signed. */
  String regionOf(S3Endpoint endpoint) {
    return endpoint.region().isEmpty() ? region : endpoint.region();
  }

  /** The server for a bucket of a region. Only the public hosts of AWS differ by region. */
  URI serverIn(String other) {
    Matcher aws = AWS_HOST.matcher(server.getAuthority());
    return aws.matches() && other.matches("[a-z]{2}-[a-z-]+-[0-9]")
        ? URI.create(server.getScheme() + "://" + aws.group(1) + "." + other + aws.group(2))
        : server;
  }

  /** Throws BAD_ARGUMENTS for a text that is no such URL. */
  static S3Address of(String text) {
    Matcher url = URL.matcher(text);
    if (!url.matches()) {
      throw notAUrl(text);
    }
    String host = url.group(2);
    String path = url.group(3);
    boolean pathStyle = true;
    for (Pattern form : List.of(PRIVATE_LINK, ACCELERATOR, VIRTUAL_HOST)) {
      Matcher parts = form.matcher(host);
      if (parts.matches()) {
        host = parts.group(2);
        pathStyle = parts.group(1) == null;
        path = pathStyle ? path : parts.group(1) + "/" + path;
        break;
      }
    }
    String[] names = path.split("/", 2);
    if (names[0].isEmpty()) {
      throw notAUrl(text);
    }
    Matcher aws = AWS_REGION.matcher(host);
    try {
      return new S3Address(
          UrlAuthority.parse(url.group(1) + host),
          pathStyle || host.contains("_"),
          names[0],
          names.length == 1 ? "" : names[1],
          aws.find() ? aws.group(1) : "us-east-1");
    } catch (URISyntaxException e) {
      throw notAUrl(text);
    }
  }

  private static EngineException notAUrl(String text) {
    return EngineException.of(
        ErrorCode.BAD_ARGUMENTS, "%s: expected a URL like https://host/bucket/path", text);
  }
}
