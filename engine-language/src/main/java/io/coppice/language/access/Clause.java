package io.coppice.language.access;

import io.coppice.language.expression.Expression;
import io.coppice.language.text.Identifiers;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;

/** A clause of CREATE or ALTER of a user, role, row policy, settings profile or quota. */
public sealed interface Clause {
  /** Its text in a statement about an entity of a kind. */
  String text(EntityKind of);

  /**
   * The same with other references; an empty one is left out.
   *
   * @param to gets a reference and the kinds that it may mean
   */
  default Clause map(BiFunction<Ref, List<EntityKind>, Optional<Ref>> to) {
    return this;
  }

  /** What a clause does to a list that an entity has. */
  enum Edit {
    REPLACE,
    ADD,
    MODIFY,
    DROP;

    String prefix() {
      return this == REPLACE ? "" : name() + " ";
    }
  }

  private static <T> String joined(List<T> items, Function<T, String> text) {
    return items.isEmpty() ? "NONE" : items.stream().map(text).collect(Collectors.joining(", "));
  }

  private static Members grantees(
      Members members, BiFunction<Ref, List<EntityKind>, Optional<Ref>> to) {
    return members.map(ref -> to.apply(ref, List.of(EntityKind.USER, EntityKind.ROLE)));
  }

  record RenameTo(String name) implements Clause {
    @Override
    public String text(EntityKind of) {
      return "RENAME TO " + EntityName.quoted(name);
    }
  }

  /** {@code IN storage}. */
  record InStorage(String storage) implements Clause {
    @Override
    public String text(EntityKind of) {
      return "IN " + Identifiers.backQuoteIfNeeded(storage);
    }
  }

  /**
   * {@code [ADD] IDENTIFIED}.
   *
   * @param shown whether its text leaves the secrets out
   */
  record Identified(boolean add, List<Credential> methods, boolean shown) implements Clause {
    public Identified {
      methods = List.copyOf(methods);
    }

    public static Identified of(List<Credential> methods) {
      return new Identified(false, methods, false);
    }

    @Override
    public String text(EntityKind of) {
      return (add ? "ADD " : "") + "IDENTIFIED WITH " + joined(methods, one -> one.text(!shown));
    }
  }

  /** Keeps only the method that was added last. */
  record ResetMethods() implements Clause {
    @Override
    public String text(EntityKind of) {
      return "RESET AUTHENTICATION METHODS TO NEW";
    }
  }

  /** The end of all methods. */
  record ValidUntil(String time) implements Clause {
    @Override
    public String text(EntityKind of) {
      return "VALID UNTIL " + Identifiers.quoteString(time);
    }
  }

  record Hosts(Edit edit, List<HostPattern> patterns) implements Clause {
    public Hosts {
      patterns = List.copyOf(patterns);
    }

    @Override
    public String text(EntityKind of) {
      return edit.prefix() + "HOST " + joined(patterns, HostPattern::text);
    }
  }

  record DefaultDatabase(Optional<String> database) implements Clause {
    @Override
    public String text(EntityKind of) {
      return "DEFAULT DATABASE " + database.map(EntityName::quoted).orElse("NONE");
    }
  }

  record DefaultRoles(Members roles) implements Clause {
    @Override
    public String text(EntityKind of) {
      return "DEFAULT ROLE " + roles.text();
    }

    @Override
    public Clause map(BiFunction<Ref, List<EntityKind>, Optional<Ref>> to) {
      return new DefaultRoles(roles.map(ref -> to.apply(ref, List.of(EntityKind.ROLE))));
    }
  }

  /** {@code SETTINGS}, or ADD, MODIFY or DROP of settings and profiles. */
  record Settings(Edit edit, List<ProfileElement> elements) implements Clause {
    public Settings {
      elements = List.copyOf(elements);
    }

    @Override
    public String text(EntityKind of) {
      boolean profiles =
          edit != Edit.REPLACE
              && !elements.isEmpty()
              && elements.stream().allMatch(ProfileElement.Parent.class::isInstance);
      String parent = profiles ? "" : of == EntityKind.SETTINGS_PROFILE ? "INHERIT " : "PROFILE ";
      return edit.prefix()
          + (profiles ? "PROFILES " : "SETTINGS ")
          + joined(
              elements,
              one ->
                  one instanceof ProfileElement.Parent other
                      ? parent
                          + (other.profile() instanceof Ref.Named named
                              ? Identifiers.backQuote(named.name())
                              : other.profile().text())
                      : ((ProfileElement.Setting) one).text());
    }

    @Override
    public Clause map(BiFunction<Ref, List<EntityKind>, Optional<Ref>> to) {
      List<ProfileElement> mapped = new ArrayList<>();
      for (ProfileElement one : elements) {
        if (one instanceof ProfileElement.Parent parent) {
          to.apply(parent.profile(), List.of(EntityKind.SETTINGS_PROFILE))
              .ifPresent(ref -> mapped.add(new ProfileElement.Parent(ref)));
        } else {
          mapped.add(one);
        }
      }
      return new Settings(edit, mapped);
    }
  }

  /** {@code DROP ALL PROFILES} or {@code DROP ALL SETTINGS}. */
  record DropAll(boolean profiles) implements Clause {
    @Override
    public String text(EntityKind of) {
      return profiles ? "DROP ALL PROFILES" : "DROP ALL SETTINGS";
    }
  }

  /** To whom a user may grant. */
  record Grantees(Members members) implements Clause {
    @Override
    public String text(EntityKind of) {
      return "GRANTEES " + members.text("ANY");
    }

    @Override
    public Clause map(BiFunction<Ref, List<EntityKind>, Optional<Ref>> to) {
      return new Grantees(grantees(members, to));
    }
  }

  record Restrictive(boolean restrictive) implements Clause {
    @Override
    public String text(EntityKind of) {
      return restrictive ? "AS RESTRICTIVE" : "AS PERMISSIVE";
    }
  }

  /** The condition of a row policy. */
  record Using(Optional<Expression> condition) implements Clause {
    @Override
    public String text(EntityKind of) {
      return "FOR SELECT USING " + condition.map(Using::delimited).orElse("NONE");
    }

    /** A column named like the word that ends the condition needs brackets around it. */
    private static String delimited(Expression condition) {
      String text = condition.text();
      return text.matches("(?is)none\\b.*|.*\\bto\\b.*")
              && !(condition instanceof Expression.Parenthesized)
          ? "(" + text + ")"
          : text;
    }
  }

  /**
   * Who shares the counts of a quota.
   *
   * @param keys the first one that a client has counts; with none, all share
   */
  record KeyedBy(List<String> keys) implements Clause {
    public KeyedBy {
      keys = List.copyOf(keys);
    }

    @Override
    public String text(EntityKind of) {
      return keys.isEmpty() ? "NOT KEYED" : "KEYED BY " + String.join(", ", keys);
    }
  }

  /**
   * The limits of a quota in one interval.
   *
   * @param most empty for NO LIMITS, which removes the interval
   */
  record Limits(long seconds, boolean randomized, Optional<Map<QuotaResource, Long>> most)
      implements Clause {
    /** The units of an interval in seconds, the longest first. */
    public static final List<Map.Entry<String, Long>> UNITS =
        List.of(
            Map.entry("year", 31_556_952L),
            Map.entry("quarter", 7_889_238L),
            Map.entry("month", 2_629_746L),
            Map.entry("week", 604_800L),
            Map.entry("day", 86_400L),
            Map.entry("hour", 3600L),
            Map.entry("minute", 60L),
            Map.entry("second", 1L));

    public Limits {
      most = most.map(given -> Collections.unmodifiableMap(new TreeMap<>(given)));
    }

    /** The limit of a resource; 0 if it has none. */
    public long most(QuotaResource resource) {
      return most.map(all -> all.get(resource)).orElse(0L);
    }

    @Override
    public String text(EntityKind of) {
      Map.Entry<String, Long> unit =
          UNITS.stream().filter(one -> seconds % one.getValue() == 0).findFirst().orElseThrow();
      String limits =
          most.isEmpty()
              ? "NO LIMITS"
              : most.get().isEmpty()
                  ? "TRACKING ONLY"
                  : "MAX "
                      + joined(
                          List.copyOf(most.get().keySet()),
                          one -> one.text() + " = " + one.text(most(one)));
      return "FOR %sINTERVAL %s %s %s"
          .formatted(
              randomized ? "RANDOMIZED " : "", seconds / unit.getValue(), unit.getKey(), limits);
    }
  }

  /** To whom a row policy, a profile or a quota applies. */
  record To(Members members) implements Clause {
    @Override
    public String text(EntityKind of) {
      return "TO " + members.text();
    }

    @Override
    public Clause map(BiFunction<Ref, List<EntityKind>, Optional<Ref>> to) {
      return new To(grantees(members, to));
    }
  }
}
