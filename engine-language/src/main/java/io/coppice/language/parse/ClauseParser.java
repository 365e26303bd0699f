package io.coppice.language.parse;

import io.coppice.base.error.EngineException;
import io.coppice.language.access.Clause;
import io.coppice.language.access.Credential;
import io.coppice.language.access.EntityKind;
import io.coppice.language.access.HostPattern;
import io.coppice.language.access.ProfileElement;
import io.coppice.language.access.QuotaResource;
import io.coppice.language.expression.Literal;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.antlr.v4.runtime.Token;

/** Reads the clauses of CREATE or ALTER of a user, role, row policy, settings profile or quota. */
final class ClauseParser {
  private static final Pattern METHOD =
      Pattern.compile(
          "\\w+_(PASSWORD|HASH)|LDAP|KERBEROS|SSL_CERTIFICATE|SSH_KEY|HTTP|JWT|NO_AUTHENTICATION");
  private static final Set<List<String>> KEYS =
      Set.of(
          List.of("user_name"),
          List.of("ip_address"),
          List.of("client_key"),
          List.of("client_key", "user_name"),
          List.of("client_key", "ip_address"));

  private final AccessWords words;
  private final EntityKind kind;
  private final boolean altering;

  ClauseParser(AccessWords words, EntityKind kind, boolean altering) {
    this.words = words;
    this.kind = kind;
    this.altering = altering;
  }

  Clause clause() {
    if (altering && words.take("RENAME TO")) {
      return new Clause.RenameTo(words.userName());
    }
    if (words.take("IN")) {
      return new Clause.InStorage(words.name());
    }
    if (kind != EntityKind.USER && kind != EntityKind.ROLE && words.take("TO")) {
      return new Clause.To(words.members());
    }
    return switch (kind) {
      case USER -> ofUser();
      case ROLE, SETTINGS_PROFILE -> settings();
      case ROW_POLICY -> ofPolicy();
      case QUOTA -> ofQuota();
    };
  }

  private EngineException noClause() {
    return words.error("a clause of " + (altering ? "ALTER " : "CREATE ") + kind.text());
  }

  private Clause ofUser() {
    if (words.take("NOT IDENTIFIED")) {
      return Clause.Identified.of(List.of(Credential.NONE));
    }
    boolean add = altering && words.take("ADD IDENTIFIED");
    if (add || words.take("IDENTIFIED")) {
      List<Credential> methods = new ArrayList<>();
      do {
        words.take("WITH");
        methods.add(credential());
      } while ((words.at(", BY") || words.at(", WITH") || METHOD.matcher(words.word(2)).matches())
          && words.take(","));
      return new Clause.Identified(add, methods, false);
    }
    if (altering && words.take("RESET AUTHENTICATION METHODS TO NEW")) {
      return new Clause.ResetMethods();
    }
    if (words.take("VALID UNTIL")) {
      return new Clause.ValidUntil(words.string());
    }
    for (Clause.Edit edit : List.of(Clause.Edit.REPLACE, Clause.Edit.ADD, Clause.Edit.DROP)) {
      if (edit == Clause.Edit.REPLACE
          ? words.take("HOST")
          : altering && words.take(edit + " HOST")) {
        return new Clause.Hosts(edit, hosts());
      }
    }
    if (words.take("DEFAULT ROLE")) {
      return new Clause.DefaultRoles(words.members());
    }
    if (words.take("DEFAULT DATABASE")) {
      return new Clause.DefaultDatabase(
          words.take("NONE") ? Optional.empty() : Optional.of(words.name()));
    }
    return words.take("GRANTEES") ? new Clause.Grantees(words.members()) : settings();
  }

  private Credential credential() {
    Credential method;
    if (words.take("NO_PASSWORD")) {
      method = Credential.NONE;
    } else if (words.take(
        "BY", "PLAINTEXT_PASSWORD BY", "SHA256_PASSWORD BY", "DOUBLE_SHA1_PASSWORD BY")) {
      method = Credential.of(Credential.Kind.PASSWORD, words.string());
    } else if (words.take("SHA256_HASH BY")) {
      String hash = words.string();
      method =
          new Credential(
              Credential.Kind.SHA256,
              hash,
              words.take("SALT") ? words.string() : "",
              Optional.empty());
    } else if (words.take("DOUBLE_SHA1_HASH BY")) {
      method = Credential.of(Credential.Kind.DOUBLE_SHA1, words.string());
    } else if (words
        .word(1)
        .matches(
            "(BCRYPT|SCRAM_SHA256)_(PASSWORD|HASH)|LDAP|KERBEROS|SSL_CERTIFICATE|SSH_KEY|HTTP|JWT|NO_AUTHENTICATION")) {
      throw UnservedWords.error(
          "the method " + words.word(1).toLowerCase(Locale.ROOT), words.token());
    } else {
      throw words.error("BY and a password, no_password, sha256_password or sha256_hash");
    }
    return words.take("VALID UNTIL") ? method.until(Optional.of(words.string())) : method;
  }

  private List<HostPattern> hosts() {
    List<HostPattern> patterns = new ArrayList<>();
    HostPattern.Kind last = null;
    do {
      if (words.take("NONE")) {
        continue;
      }
      if (last == null || !words.isString(1)) {
        last =
            Stream.of(HostPattern.Kind.values())
                .filter(one -> words.take(one.name()))
                .findFirst()
                .orElseThrow(() -> words.error("LOCAL, IP, NAME, REGEXP, LIKE, ANY or NONE"));
      }
      boolean plain = last == HostPattern.Kind.ANY || last == HostPattern.Kind.LOCAL;
      patterns.add(new HostPattern(last, plain ? "" : words.string()));
    } while (words.take(","));
    return patterns;
  }

  private Clause settings() {
    if (altering && words.take("DROP ALL")) {
      boolean profiles = words.take("PROFILES");
      if (!profiles) {
        words.expect("SETTINGS");
      }
      return new Clause.DropAll(profiles);
    }
    Clause.Edit edit =
        Stream.of(Clause.Edit.ADD, Clause.Edit.MODIFY, Clause.Edit.DROP)
            .filter(one -> altering && words.take(one.name()))
            .findFirst()
            .orElse(Clause.Edit.REPLACE);
    boolean profiles = words.take("PROFILES");
    if (!profiles
        && !words.take("SETTINGS", "SETTING")
        && !words.at("PROFILE")
        && !words.at("INHERIT")) {
      throw noClause();
    }
    profiles |= words.at("PROFILE") && edit != Clause.Edit.REPLACE;
    List<ProfileElement> elements = new ArrayList<>();
    do {
      if (words.take("INHERIT PROFILE", "PROFILE =", "PROFILE", "INHERIT")
          || profiles
          || words.isString(1)) {
        elements.add(new ProfileElement.Parent(words.ref()));
      } else if (!words.take("NONE")) {
        elements.add(setting(edit));
      }
    } while (!words.word(2).matches("ADD|MODIFY|DROP|SETTINGS") && words.take(","));
    return new Clause.Settings(edit, elements);
  }

  private ProfileElement setting(Clause.Edit edit) {
    String name = words.name();
    Optional<Literal> value = words.take("=") ? Optional.of(words.literal()) : Optional.empty();
    Optional<Literal> min = Optional.empty();
    Optional<Literal> max = Optional.empty();
    Optional<ProfileElement.Writability> writability = Optional.empty();
    while (true) {
      if (words.take("MIN =", "MIN")) {
        min = Optional.of(words.literal());
      } else if (words.take("MAX =", "MAX")) {
        max = Optional.of(words.literal());
      } else if (words.take("CONST", "READONLY")) {
        writability = Optional.of(ProfileElement.Writability.CONST);
      } else if (words.take("WRITABLE")) {
        writability = Optional.of(ProfileElement.Writability.WRITABLE);
      } else if (words.take("CHANGEABLE_IN_READONLY")) {
        writability = Optional.of(ProfileElement.Writability.CHANGEABLE_IN_READONLY);
      } else {
        break;
      }
    }
    ProfileElement.Setting setting = new ProfileElement.Setting(name, value, min, max, writability);
    if (value.isEmpty() && !setting.constrains() && edit != Clause.Edit.DROP) {
      throw words.error("'=', MIN, MAX or CONST");
    }
    return setting;
  }

  private Clause ofPolicy() {
    if (words.take("AS")) {
      boolean restrictive = words.take("RESTRICTIVE");
      if (!restrictive) {
        words.expect("PERMISSIVE");
      }
      return new Clause.Restrictive(restrictive);
    }
    words.take("FOR SELECT", "FOR ALL");
    if (!words.take("USING")) {
      throw noClause();
    }
    return new Clause.Using(
        words.take("NONE")
            ? Optional.empty()
            : Optional.of(
                words.expression(
                    "TO",
                    "AS RESTRICTIVE",
                    "AS PERMISSIVE",
                    "ON CLUSTER",
                    "RENAME TO",
                    "WITH CHECK")));
  }

  private Clause ofQuota() {
    if (words.take("NOT KEYED")) {
      return new Clause.KeyedBy(List.of());
    }
    if (words.take("KEYED BY", "KEY BY")) {
      Token first = words.token();
      List<String> keys =
          words.list(() -> words.name().toLowerCase(Locale.ROOT).replace(' ', '_')).stream()
              .flatMap(key -> Stream.of(key.split("_or_", -1)))
              .filter(key -> !key.equals("none"))
              .toList();
      if (!keys.isEmpty() && !KEYS.contains(keys)) {
        throw UnservedWords.error("a quota keyed by " + String.join(", ", keys), first);
      }
      return new Clause.KeyedBy(keys);
    }
    if (!words.take("FOR")) {
      throw noClause();
    }
    boolean randomized = words.take("RANDOMIZED");
    words.take("INTERVAL");
    if (!words.word(1).matches("[1-9][0-9]{0,8}")) {
      throw words.error("the length of the interval, a whole number above 0");
    }
    long count = Long.parseLong(words.next().getText());
    long seconds =
        count
            * Clause.Limits.UNITS.stream()
                .filter(unit -> words.take(upper(unit.getKey()), upper(unit.getKey()) + "S"))
                .findFirst()
                .orElseThrow(() -> words.error("a unit from second to year"))
                .getValue();
    if (seconds > Integer.MAX_VALUE) {
      throw words.error("the preceding interval to be at most 68 years");
    }
    if (words.take("NO LIMITS")) {
      return new Clause.Limits(seconds, randomized, Optional.empty());
    }
    Map<QuotaResource, Long> most = new EnumMap<>(QuotaResource.class);
    if (!words.take("TRACKING ONLY")) {
      do {
        words.take("MAX");
        QuotaResource resource =
            Stream.of(QuotaResource.values())
                .filter(one -> words.take(one.name(), one.name().replace('_', ' ')))
                .findFirst()
                .orElseThrow(() -> words.error("what is limited, such as queries or read_rows"));
        words.take("=", "MAX");
        most.put(
            resource, resource.parse(words.isString(1) ? words.string() : words.next().getText()));
      } while (!words.at(", FOR") && words.take(","));
    }
    return new Clause.Limits(seconds, randomized, Optional.of(most));
  }

  private static String upper(String word) {
    return word.toUpperCase(Locale.ROOT);
  }
}
