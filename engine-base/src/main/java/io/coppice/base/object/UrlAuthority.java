package io.coppice.base.object;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The server of a URL. {@link URI} finds none if its name has an underscore, as those of containers
 * do.
 *
 * @param user with its password, or null
 * @param port -1 if there is none
 */
public record UrlAuthority(String user, String host, int port) {
  private static final Pattern NAMED = Pattern.compile("([^@]*@|)([\\w.-]+)(:[0-9]{1,5}|)");

  public static Optional<UrlAuthority> of(URI address) {
    if (address.getHost() != null) {
      return Optional.of(
          new UrlAuthority(address.getUserInfo(), address.getHost(), address.getPort()));
    }
    Matcher parts = NAMED.matcher(Objects.toString(address.getRawAuthority(), ""));
    if (!parts.matches() || !parts.group(2).contains("_")) {
      return Optional.empty();
    }
    URI plain = URI.create("//" + parts.group(1) + "host" + parts.group(3));
    return Optional.of(new UrlAuthority(plain.getUserInfo(), parts.group(2), plain.getPort()));
  }

  /** A URL that must have a server. */
  public static URI parse(String text) throws URISyntaxException {
    URI address = new URI(text);
    return of(address).isPresent() ? address : address.parseServerAuthority();
  }

  /** Without the user. */
  @Override
  public String toString() {
    return port < 0 ? host : host + ":" + port;
  }
}
