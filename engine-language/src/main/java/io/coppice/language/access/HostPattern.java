package io.coppice.language.access;

import io.coppice.language.text.Identifiers;

/** Where a user may connect from. */
public record HostPattern(Kind kind, String value) {
  public static final HostPattern ANY = new HostPattern(Kind.ANY, "");
  public static final HostPattern LOCAL = new HostPattern(Kind.LOCAL, "");

  /** The word after HOST. */
  public enum Kind {
    ANY,
    LOCAL,
    IP,
    NAME,
    REGEXP,
    LIKE
  }

  public String text() {
    return kind.name()
        + (kind == Kind.ANY || kind == Kind.LOCAL ? "" : " " + Identifiers.quoteString(value));
  }
}
