package io.coppice.language.access;

import io.coppice.language.text.Identifiers;
import java.util.List;

/**
 * The name of a user, role, profile, quota or row policy.
 *
 * @param name empty for the current user
 * @param on for a row policy its database and, unless it is for all of them, its table. An empty
 *     database is the current one
 */
public record EntityName(String name, List<String> on) {
  public EntityName {
    on = List.copyOf(on);
  }

  public static EntityName of(String name) {
    return new EntityName(name, List.of());
  }

  /** The same with the current database written out. */
  public EntityName in(String database) {
    return new EntityName(name, new Right(Privilege.SELECT, on).in(database).path());
  }

  /** A name as a statement has it; one that could be taken for a keyword is quoted. */
  public static String quoted(String name) {
    return name.matches("(?i)ALL|ANY|NONE|CURRENT_USER|EXCEPT|IF|OR|ON|TO|FROM|ID|CURRENT")
        ? Identifiers.backQuote(name)
        : Identifiers.backQuoteIfNeeded(name);
  }

  public String text() {
    return (name.isEmpty() ? "CURRENT_USER" : quoted(name))
        + (on.isEmpty() ? "" : " ON " + new Right(Privilege.SELECT, on).target());
  }
}
