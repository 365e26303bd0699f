package io.coppice.language.access;

import io.coppice.base.error.ErrorCode;
import java.util.Locale;

/** What access statements create. */
public enum EntityKind {
  USER("USER", "USERS", 'U', ErrorCode.UNKNOWN_USER),
  ROLE("ROLE", "ROLES", 'R', ErrorCode.UNKNOWN_ROLE),
  SETTINGS_PROFILE("SETTINGS PROFILE", "SETTINGS PROFILES", 'S', ErrorCode.THERE_IS_NO_PROFILE),
  ROW_POLICY("ROW POLICY", "ROW POLICIES", 'P', ErrorCode.UNKNOWN_POLICY),
  QUOTA("QUOTA", "QUOTAS", 'Q', ErrorCode.UNKNOWN_QUOTA);

  private final String text;
  private final String plural;
  private final char letter;
  private final ErrorCode unknown;

  EntityKind(String text, String plural, char letter, ErrorCode unknown) {
    this.text = text;
    this.plural = plural;
    this.letter = letter;
    this.unknown = unknown;
  }

  /** Its words in a statement. */
  public String text() {
    return text;
  }

  public String plural() {
    return plural;
  }

  /** Its words in a message. */
  public String noun() {
    return text.toLowerCase(Locale.ROOT);
  }

  /** The znode below which ClickHouse keeps the names of this kind. */
  public char letter() {
    return letter;
  }

  /** The error for a name that does not exist. */
  public ErrorCode unknown() {
    return unknown;
  }
}
