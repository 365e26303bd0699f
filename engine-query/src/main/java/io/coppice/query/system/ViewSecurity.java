package io.coppice.query.system;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.access.AccessControl;
import io.coppice.engine.access.Login;
import io.coppice.engine.access.Permissions;
import io.coppice.engine.access.UserAccess;
import io.coppice.language.access.EntityKind;
import io.coppice.language.access.EntityName;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.text.Quoted;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The clauses DEFINER and SQL SECURITY of a view, which say whose rights its query has.
 *
 * @param kind {@code INVOKER}, {@code DEFINER} or {@code NONE}. A materialized view has no invoker,
 *     and without a definer it is {@code NONE}
 * @param definer empty for the current user
 */
public record ViewSecurity(String kind, Optional<String> definer) {
  public static final String INVOKER = "INVOKER";
  public static final String DEFINER = "DEFINER";
  public static final String NONE = "NONE";

  private static final Pattern CLAUSE =
      Pattern.compile(
          "SQL SECURITY (\\w+)|DEFINER = ([\\w$]++|(['`\"])(?:\\\\.|\\3\\3|(?!\\3).)*+\\3)",
          Pattern.DOTALL);

  public static ViewSecurity of(CreateTable.Source.View view) {
    String kind = "";
    Optional<String> definer = Optional.empty();
    for (Matcher clause = CLAUSE.matcher(view.security()); clause.find(); ) {
      if (clause.group(1) != null) {
        kind = clause.group(1);
      } else {
        String name = clause.group(2);
        kind = kind.isEmpty() ? DEFINER : kind;
        definer =
            clause.group(3) != null
                ? Optional.of(Quoted.value(name))
                : Optional.of(name).filter(word -> !word.equalsIgnoreCase("CURRENT_USER"));
      }
    }
    boolean unsaid = kind.isEmpty() || kind.equals(INVOKER);
    return new ViewSecurity(
        !unsaid ? kind : view.materialized() ? NONE : INVOKER, definer.filter(any -> !unsaid));
  }

  /**
   * The rights of a view's query, as they are now.
   *
   * @throws EngineException ACCESS_DENIED if the definer of a materialized view is gone
   */
  public static Permissions rightsOf(Engine engine, CreateTable table, Permissions invoker) {
    if (table.view().isEmpty()) {
      return invoker; // a Buffer
    }
    CreateTable.Source.View view = table.view().get();
    if (view.security().isEmpty()) {
      return view.materialized() ? Permissions.ALL : invoker;
    }
    ViewSecurity security = of(view);
    if (!security.kind.equals(DEFINER)) {
      return security.kind.equals(NONE) ? Permissions.ALL : invoker;
    }
    AccessControl control = engine.access();
    String name = security.definer.orElse("default");
    Optional<UserAccess> user = security.definer(engine);
    if (user.isPresent()) {
      return user.get().permissions();
    }
    if (view.materialized() && !name.equals("default") && control.inUse()) {
      throw EngineException.of(
          ErrorCode.ACCESS_DENIED,
          "the definer %s of view %s does not exist, and the view runs with that user's privileges; create that user",
          name,
          table.name().text());
    }
    return view.materialized() ? Permissions.ALL : invoker;
  }

  /** The grants and settings of the definer, if that user exists. */
  public Optional<UserAccess> definer(Engine engine) {
    AccessControl control = engine.access();
    return definer
        .flatMap(name -> control.state().find(EntityKind.USER, EntityName.of(name)))
        .map(user -> control.of(new Login(user.id(), Optional.empty(), "", "")));
  }

  /** The clauses for a definer. */
  public static String text(String definer) {
    return "DEFINER = " + EntityName.quoted(definer) + " SQL SECURITY DEFINER";
  }
}
