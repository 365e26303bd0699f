package io.coppice.query.statement;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.access.Login;
import io.coppice.engine.access.UserAccess;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.InsertKeys;
import io.coppice.language.statement.AccessStatement;
import io.coppice.language.statement.SetSettings;
import io.coppice.language.statement.UseDatabase;
import io.coppice.query.context.Context;
import io.coppice.query.context.ProfileConstraints;
import io.coppice.query.context.SettingChanges;
import io.coppice.query.settings.Settings;
import io.coppice.query.system.BuiltInTables;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * The state of a session that SET, SET ROLE and USE change. Its maps are never modified.
 *
 * @param parameters the values of SET param_NAME, as text
 */
public record SessionState(
    String database,
    Map<String, Literal> settings,
    Map<String, String> parameters,
    Optional<Login> login) {
  public static final SessionState INITIAL =
      new SessionState("default", Map.of(), Map.of(), Optional.empty());

  private static final String PARAMETER = "param_";

  public SessionState withDatabase(String other) {
    return new SessionState(other, settings, parameters, login);
  }

  public SessionState withSettings(Map<String, Literal> other) {
    return new SessionState(database, other, parameters, login);
  }

  public SessionState withLogin(Optional<Login> other) {
    return new SessionState(database, settings, parameters, other);
  }

  /** Drops a producer's sequence number. The next INSERT would be taken for a retry otherwise. */
  public SessionState afterInsert() {
    String sequence = InsertKeys.COPPICE_PRODUCER_SEQUENCE.name();
    if (!settings.containsKey(sequence)) {
      return this;
    }
    Map<String, Literal> rest = new LinkedHashMap<>(settings);
    rest.remove(sequence);
    return withSettings(Collections.unmodifiableMap(rest));
  }

  SessionState use(Context context, UseDatabase use) {
    boolean system = BuiltInTables.databases(context.engine()).contains(use.database());
    if (!system && !context.engine().databases().contains(use.database())) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_DATABASE, "database %s does not exist", use.database());
    }
    return withDatabase(use.database());
  }

  SessionState set(Context context, SetSettings set) {
    Map<String, Literal> changes = new LinkedHashMap<>(set.settings());
    Map<String, String> values = new HashMap<>(parameters);
    for (String name : set.settings().keySet()) {
      if (name.startsWith(PARAMETER)) {
        values.put(name.substring(PARAMETER.length()), Settings.text(changes.remove(name)));
      }
    }
    return new SessionState(
        database,
        SettingChanges.apply(context.settings(), changes, ProfileConstraints.of(context)),
        Map.copyOf(values),
        login);
  }

  SessionState setRole(Context context, AccessStatement.SetRole set) {
    Optional<Set<UUID>> roles = new AccessStatements(context).chosen(set);
    if (login.isEmpty()) {
      return this;
    }
    Engine engine = context.engine();
    UserAccess before = context.user().orElseThrow();
    Login after = login.get().withRoles(roles);
    return withLogin(Optional.of(after))
        .withSettings(
            SettingChanges.withRoles(engine, settings, before, engine.access().of(after)));
  }
}
