package io.coppice.language.parse;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.access.Clause;
import io.coppice.language.access.EntityKind;
import io.coppice.language.access.EntityName;
import io.coppice.language.access.Members;
import io.coppice.language.access.Privilege;
import io.coppice.language.access.Ref;
import io.coppice.language.access.Right;
import io.coppice.language.statement.AccessStatement;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.statement.Statement;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.antlr.v4.runtime.CommonTokenStream;

/**
 * Reads the statements about users, roles and grants. Their clauses come in any order and nearly
 * all their words are names elsewhere, so they are read by hand and stay out of the grammar.
 */
final class AccessParser {
  private static final Pattern KIND =
      Pattern.compile("(USER|ROLE|QUOTA|PROFILE|POLICY|SETTINGS PROFILE|ROW) .*", Pattern.DOTALL);
  private static final Pattern SHOWN =
      Pattern.compile(
          "(GRANTS|ACCESS|PRIVILEGES|(CREATE |CURRENT |ENABLED )?(ROW |SETTINGS )?(USERS?|ROLES?|QUOTAS?|PROFILES?|POLICY|POLICIES)) (?!\\.).*",
          Pattern.DOTALL);
  private static final Set<String> FIRST =
      Set.of("GRANT", "REVOKE", "CREATE", "ALTER", "DROP", "ATTACH", "SET", "SHOW");

  private final AccessWords words;
  private Optional<String> cluster = Optional.empty();
  private boolean stored;

  private AccessParser(AccessWords words) {
    this.words = words;
  }

  /** Reads an access statement up to its semicolon, if one begins here. */
  static Optional<Statement> read(CommonTokenStream tokens) {
    AccessWords words = new AccessWords(tokens);
    if (!FIRST.contains(words.word(1)) || !begins(words)) {
      return Optional.empty();
    }
    AccessParser parser = new AccessParser(words);
    AccessStatement statement = parser.statement();
    if (!words.ended()) {
      throw words.error("the end of the statement, or another clause");
    }
    return Optional.of(
        parser.cluster.<Statement>map(name -> new OnCluster(name, statement)).orElse(statement));
  }

  private static boolean begins(AccessWords words) {
    int from = words.at("CREATE OR REPLACE") ? 4 : 2;
    String rest =
        IntStream.range(from, from + 3)
            .mapToObj(words::word)
            .collect(Collectors.joining(" ", "", " "));
    return switch (words.word(1)) {
      case "GRANT", "REVOKE" -> true;
      case "SET" ->
          rest.startsWith("DEFAULT ROLE ") || words.at("SET ROLE") && !words.at("SET ROLE =");
      case "SHOW" -> SHOWN.matcher(rest).matches();
      case "ATTACH" ->
          KIND.matcher(rest).matches() || words.at("ATTACH GRANT") || words.at("ATTACH REVOKE");
      default -> KIND.matcher(rest).matches();
    };
  }

  private AccessStatement statement() {
    stored = words.at("ATTACH");
    if (words.take("GRANT", "ATTACH GRANT")) {
      return grant(false);
    }
    if (words.take("REVOKE", "ATTACH REVOKE")) {
      return grant(true);
    }
    if (words.take("SET ROLE")) {
      return new AccessStatement.SetRole(
          words.take("DEFAULT") ? Optional.empty() : Optional.of(words.members()));
    }
    if (words.take("SET DEFAULT ROLE")) {
      Clause roles = new Clause.DefaultRoles(words.members());
      words.expect("TO");
      return new AccessStatement.Define(
          AccessStatement.Mode.ALTER, EntityKind.USER, names(EntityKind.USER), List.of(roles));
    }
    if (words.take("SHOW")) {
      return show();
    }
    if (words.take("DROP")) {
      EntityKind kind = kind();
      boolean ifExists = words.take("IF EXISTS");
      List<EntityName> names = names(kind);
      onCluster();
      return new AccessStatement.Remove(kind, names, ifExists);
    }
    return define();
  }

  private boolean onCluster() {
    boolean found = !words.at("ON CLUSTER .") && words.take("ON CLUSTER");
    if (found) {
      cluster = Optional.of(words.name());
    }
    return found;
  }

  private EntityKind kind() {
    return kind(false)
        .orElseThrow(() -> words.error("USER, ROLE, ROW POLICY, SETTINGS PROFILE or QUOTA"));
  }

  private Optional<EntityKind> kind(boolean plural) {
    for (EntityKind kind : EntityKind.values()) {
      String text = plural ? kind.plural() : kind.text();
      if (words.take(text, text.substring(text.indexOf(' ') + 1))) {
        return Optional.of(kind);
      }
    }
    return Optional.empty();
  }

  private List<EntityName> names(EntityKind kind) {
    if (kind != EntityKind.ROW_POLICY) {
      return words.list(() -> EntityName.of(words.take("CURRENT_USER") ? "" : words.userName()));
    }
    // a, b ON t and a ON t, u and a ON t, b ON u
    List<EntityName> names = new ArrayList<>();
    List<String> own = List.of();
    do {
      if (own.isEmpty()
          || words.word(2).equals("ON")
              && (!words.word(3).equals("CLUSTER") || words.word(4).equals("."))) {
        own = words.list(words::name);
        onCluster();
        words.expect("ON");
      }
      List<String> on = policyTarget();
      own.forEach(name -> names.add(new EntityName(name, on)));
    } while (words.take(","));
    return names;
  }

  private List<String> policyTarget() {
    if (words.at("* .")) {
      throw words.error("a table, or database.*");
    }
    return words.target();
  }

  private AccessStatement define() {
    String verb = words.next().getText().toUpperCase(Locale.ROOT);
    boolean replace = words.take("OR REPLACE");
    EntityKind kind = kind();
    AccessStatement.Mode mode = AccessStatement.Mode.valueOf(verb);
    if (mode == AccessStatement.Mode.ALTER && words.take("IF EXISTS")) {
      mode = AccessStatement.Mode.ALTER_IF_EXISTS;
    } else if (mode == AccessStatement.Mode.CREATE && (replace || words.take("OR REPLACE"))) {
      mode = AccessStatement.Mode.CREATE_OR_REPLACE;
    } else if (mode == AccessStatement.Mode.CREATE && words.take("IF NOT EXISTS")) {
      mode = AccessStatement.Mode.CREATE_IF_NOT_EXISTS;
    }
    List<EntityName> names = names(kind);
    if (kind == EntityKind.USER) {
      words.hide();
    }
    List<Clause> clauses = new ArrayList<>();
    ClauseParser parser = new ClauseParser(words, kind, mode.alters());
    while (!words.ended()) {
      if (!onCluster()) {
        clauses.add(parser.clause());
        words.take(",");
      }
    }
    return new AccessStatement.Define(mode, kind, names, clauses);
  }

  private AccessStatement grant(boolean revoke) {
    onCluster();
    boolean option = revoke && words.take("GRANT OPTION FOR", "ADMIN OPTION FOR");
    boolean current = !revoke && words.take("CURRENT GRANTS");
    List<Right> rights = List.of();
    Members roles = Members.NONE;
    String optionWords = "GRANT OPTION";
    if (current && words.take("(")) {
      rights = rights();
      words.expect(")");
    } else if (current) {
      words.expect("ON");
      rights = List.of(new Right(Privilege.ALL, words.target()));
    } else if (stored && (words.at("READ") || words.at("WRITE"))) {
      rights = sources(revoke);
    } else if (hasTarget(revoke ? "FROM" : "TO")) {
      rights = rights();
    } else {
      roles = words.members();
      optionWords = "ADMIN OPTION";
    }
    onCluster();
    words.expect(revoke ? "FROM" : "TO");
    Members to = words.members();
    if (!revoke && (to.all() || roles.all())) {
      throw words.error(
          "names of users or roles instead of the preceding ALL; only REVOKE takes ALL for users and roles");
    }
    onCluster();
    boolean replace = false;
    while (!revoke && words.take("WITH")) {
      if (words.take("REPLACE OPTION")) {
        replace = true;
      } else {
        words.expect(optionWords);
        option = true;
      }
    }
    onCluster();
    return new AccessStatement.Grant(revoke, rights, roles, to, option, replace, current);
  }

  /** Whether ON comes before a word, so that privileges are meant and no roles. */
  private boolean hasTarget(String end) {
    int depth = 0;
    for (int i = 1; !words.word(i).isEmpty() && !words.word(i).equals(";"); i++) {
      String word = words.word(i);
      depth += word.equals("(") ? 1 : word.equals(")") ? -1 : 0;
      if (depth == 0 && (word.equals(end) || word.equals("ON"))) {
        return word.equals("ON")
            && !(words.word(i + 1).equals("CLUSTER") && words.word(i + 3).equals(end));
      }
    }
    return false;
  }

  /**
   * ClickHouse's stored {@code READ, WRITE ON source}. A source is one privilege here, so a part of
   * it is not granted, and a revoke of a part takes all. ClickHouse also stores this for {@code ALL
   * ON database.*}, with the database in the place of the source, where it means nothing.
   */
  private List<Right> sources(boolean revoke) {
    boolean whole = words.take("READ , WRITE");
    if (!whole) {
      words.next();
    }
    words.expect("ON");
    boolean any = words.take("* . *", "*");
    String name = any ? "" : words.name();
    if (words.take("(")) {
      whole = false;
      words.string();
      words.expect(")");
    }
    Privilege all = Privilege.named("SOURCES");
    if (!whole && !revoke) {
      return List.of();
    }
    return any
        ? List.of(Right.of(all))
        : Privilege.all().stream()
            .filter(one -> one.group().equals(Optional.of(all.name())))
            .filter(one -> one.name().replace(' ', '_').equals(name))
            .map(one -> Right.of(one))
            .toList();
  }

  private List<Right> rights() {
    List<Right> rights = new ArrayList<>();
    do {
      List<Map.Entry<Privilege, List<String>>> privileges = words.list(this::privilege);
      words.expect("ON");
      boolean bare = !words.word(2).equals(".");
      List<String> target = words.target();
      for (Map.Entry<Privilege, List<String>> one : privileges) {
        Privilege privilege = one.getKey();
        List<String> path =
            privilege.parameterized() && bare ? target.subList(1, target.size()) : target;
        int depth = one.getValue().isEmpty() ? path.size() : Privilege.COLUMN_DEPTH;
        if (!one.getValue().isEmpty() && path.size() < 2
            || privilege.parameterized() && !bare && !path.isEmpty()
            || privilege.bits(depth).isEmpty() && !privilege.bits(0).isEmpty()) {
          if (stored && !one.getValue().isEmpty() && privilege.bits(depth).isEmpty()) {
            continue; // ClickHouse stores ALL(column) with privileges that no column has
          }
          throw EngineException.of(
              ErrorCode.INVALID_GRANT,
              "%s can't be granted on %s%s; system.privileges has the level of each privilege",
              privilege,
              one.getValue().isEmpty() ? "" : "columns of ",
              new Right(Privilege.SELECT, target).target());
        }
        if (one.getValue().isEmpty()) {
          rights.add(new Right(privilege, path));
        }
        one.getValue()
            .forEach(column -> rights.add(Right.of(privilege, path.get(0), path.get(1), column)));
      }
    } while (words.take(","));
    return rights;
  }

  private Map.Entry<Privilege, List<String>> privilege() {
    List<String> parts = new ArrayList<>();
    while (words.atWord() && !words.at("ON")) {
      parts.add(words.next().getText());
    }
    if (parts.isEmpty()) {
      throw words.error("a privilege");
    }
    List<String> columns = List.of();
    if (words.take("(")) {
      columns = words.list(this::column);
      words.expect(")");
    }
    return Map.entry(Privilege.named(String.join(" ", parts)), columns);
  }

  private String column() {
    StringBuilder name = new StringBuilder(words.name());
    while (words.take(".")) {
      name.append('.').append(words.name());
    }
    return name.toString();
  }

  private AccessStatement show() {
    if (words.take("GRANTS")) {
      Members of = words.take("FOR") ? words.members() : Members.of(List.of(Ref.CURRENT_USER));
      if (words.at("WITH IMPLICIT")) {
        throw UnservedWords.error("SHOW GRANTS WITH IMPLICIT", words.token());
      }
      return new AccessStatement.ShowGrants(of, words.take("FINAL"), format());
    }
    for (AccessStatement.Shown what :
        EnumSet.range(AccessStatement.Shown.CURRENT_ROLES, AccessStatement.Shown.ACCESS)) {
      if (words.take(what.name().replace('_', ' '))
          || what == AccessStatement.Shown.CURRENT_QUOTA && words.take("QUOTA")) {
        return new AccessStatement.ShowAccess(what, EntityKind.USER, List.of(), format());
      }
    }
    boolean create = words.take("CREATE");
    Optional<EntityKind> plural = kind(true);
    if (plural.isEmpty() && !create) {
      throw words.error("USERS, ROLES, ROW POLICIES, SETTINGS PROFILES or QUOTAS");
    }
    EntityKind kind = plural.orElseGet(this::kind);
    boolean unnamed = words.ended() || words.at("FORMAT");
    if (plural.isEmpty() && kind == EntityKind.USER && (unnamed || words.take("CURRENT_USER"))) {
      return new AccessStatement.ShowAccess(
          AccessStatement.Shown.CURRENT_USER, kind, List.of(), format());
    }
    List<EntityName> names;
    if (unnamed) {
      names = List.of();
    } else if (kind == EntityKind.ROW_POLICY && words.take("ON")) {
      names = List.of(new EntityName("", words.target()));
    } else if (words.word(2).matches("ON|,")) {
      names = names(kind);
    } else {
      names = List.of(EntityName.of(words.userName()));
    }
    return new AccessStatement.ShowAccess(
        create ? AccessStatement.Shown.DEFINITIONS : AccessStatement.Shown.NAMES,
        kind,
        names,
        format());
  }

  private Optional<String> format() {
    return words.take("FORMAT") ? Optional.of(words.name()) : Optional.empty();
  }
}
