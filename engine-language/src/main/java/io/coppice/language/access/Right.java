package io.coppice.language.access;

import io.coppice.language.text.Identifiers;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A privilege on something.
 *
 * @param path nothing for {@code *.*}, else a database, its table and that one's column. An empty
 *     database is the current one. For a {@link Privilege#parameterized} privilege it is the name
 */
public record Right(Privilege privilege, List<String> path) {
  public Right {
    path = List.copyOf(path);
  }

  public static Right of(Privilege privilege, String... path) {
    return new Right(privilege, List.of(path));
  }

  /** The same with the current database written out. */
  public Right in(String database) {
    if (path.isEmpty() || !path.get(0).isEmpty()) {
      return this;
    }
    List<String> full = new ArrayList<>(path);
    full.set(0, database);
    return new Right(privilege, full);
  }

  /** What follows ON. */
  public String target() {
    if (privilege.parameterized()) {
      return path.isEmpty() ? "*" : Identifiers.backQuoteIfNeeded(path.get(0));
    }
    if (path.isEmpty()) {
      return "*.*";
    }
    return (path.get(0).isEmpty() ? "" : Identifiers.backQuoteIfNeeded(path.get(0)) + ".")
        + (path.size() == 1 ? "*" : Identifiers.backQuoteIfNeeded(path.get(1)));
  }

  public Optional<String> column() {
    return path.size() == Privilege.COLUMN_DEPTH ? Optional.of(path.get(2)) : Optional.empty();
  }

  /** Rights as GRANT lists them; neighbours share their privilege or their target. */
  public static String text(List<Right> rights) {
    StringBuilder out = new StringBuilder();
    boolean inColumns = false;
    for (int i = 0; i < rights.size(); i++) {
      Right right = rights.get(i);
      boolean last = i + 1 == rights.size();
      boolean sameTarget = !last && rights.get(i + 1).target().equals(right.target());
      if (!inColumns) {
        out.append(right.privilege).append(right.column().isPresent() ? "(" : "");
      }
      right.column().ifPresent(name -> out.append(Identifiers.backQuoteIfNeeded(name)));
      inColumns =
          sameTarget
              && right.column().isPresent()
              && rights.get(i + 1).column().isPresent()
              && rights.get(i + 1).privilege.equals(right.privilege);
      out.append(right.column().isPresent() && !inColumns ? ")" : "")
          .append(sameTarget ? "" : " ON " + right.target())
          .append(last ? "" : ", ");
    }
    return out.toString();
  }

  public String text() {
    return text(List.of(this));
  }
}
