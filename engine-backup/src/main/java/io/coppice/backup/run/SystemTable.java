package io.coppice.backup.run;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.access.EntityKind;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.TableName;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The system tables that stand for access entities and SQL functions in a statement. Their files
 * have ClickHouse's form and lie in {@code data/system/TABLE}. A backup has no definitions of these
 * tables, so ClickHouse and earlier releases ignore the files.
 */
public enum SystemTable {
  USERS(EntityKind.USER),
  ROLES(EntityKind.ROLE),
  SETTINGS_PROFILES(EntityKind.SETTINGS_PROFILE),
  ROW_POLICIES(EntityKind.ROW_POLICY),
  QUOTAS(EntityKind.QUOTA),
  FUNCTIONS(null);

  /** The file beside the access entities that identifies the tables which they restrict. */
  public static final String RESTRICTED_TABLES = "coppice_tables.txt";

  private static final String DATABASE = "system";

  private final EntityKind kind;

  SystemTable(EntityKind kind) {
    this.kind = kind;
  }

  /** Empty for the functions. */
  public Optional<EntityKind> kind() {
    return Optional.ofNullable(kind);
  }

  TableName table() {
    return TableName.of(DATABASE, name().toLowerCase(Locale.ROOT));
  }

  /**
   * The one that an element names, if it does.
   *
   * @throws EngineException BAD_ARGUMENTS for another name or for partitions
   */
  static Optional<SystemTable> of(Backup.Element element) {
    if (!(element instanceof Backup.OfTable named)) {
      return Optional.empty();
    }
    Optional<SystemTable> found =
        Stream.of(values()).filter(one -> one.table().equals(named.name())).findFirst();
    if (found.isPresent()
        && !(named.partitions().isEmpty()
            && named.as().orElse(named.name()).equals(named.name()))) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s takes neither AS nor PARTITIONS; leave these clauses out",
          named.name().text());
    }
    return found;
  }

  /** Whether a statement has it behind TABLE. */
  public boolean isNamed(List<Backup.Element> elements) {
    return elements.stream().anyMatch(element -> of(element).equals(Optional.of(this)));
  }

  /** Those that a statement names, or covers by ALL. */
  public static List<SystemTable> selected(List<Backup.Element> elements) {
    return Stream.of(values())
        .filter(one -> one.isNamed(elements) || elements.stream().anyMatch(one::isCoveredBy))
        .toList();
  }

  private boolean isCoveredBy(Backup.Element element) {
    return element instanceof Backup.OfAll all
        && !all.exceptDatabases().contains(DATABASE)
        && all.exceptTables().stream().noneMatch(other -> other.in(DATABASE).equals(table()));
  }
}
