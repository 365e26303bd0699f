package io.coppice.engine.access;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.access.Privilege;
import io.coppice.language.access.Right;
import io.coppice.language.expression.Expression;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * What a statement may do. Every check of a grant or a row policy is a question to this class. A
 * path is a database, its table and that one's column, as far as it goes. Immutable.
 */
public final class Permissions {
  /** Those of an embedded session without a user, and of the engine's own work. */
  public static final Permissions ALL =
      new Permissions(Optional.empty(), Optional.empty(), List.of(), true, Optional.empty());

  private static final List<BitSet> AT_DEPTH =
      IntStream.rangeClosed(0, Privilege.COLUMN_DEPTH).mapToObj(Privilege.ALL::bits).toList();
  static final Privilege DROP_POLICY = Privilege.named("DROP ROW POLICY");
  private static final BitSet SELECT = Privilege.SELECT.bits(0);

  private final Optional<UserAccess> user;

  /** Empty for all rights. */
  private final Optional<Rights> rights;

  private final List<UserAccess> withPolicies;
  private final boolean readsAll;
  private final Optional<String> unfiltered;

  private Permissions(
      Optional<UserAccess> user,
      Optional<Rights> rights,
      List<UserAccess> withPolicies,
      boolean readsAll,
      Optional<String> unfiltered) {
    this.user = user;
    this.rights = rights;
    this.withPolicies = withPolicies;
    this.readsAll = readsAll;
    this.unfiltered = unfiltered;
  }

  static Permissions of(UserAccess user, Rights rights, boolean policies) {
    boolean readsAll =
        !policies
            && Stream.of(Privilege.SELECT, Privilege.REMOTE)
                .allMatch(one -> rights.has(one, List.of()));
    return new Permissions(
        Optional.of(user),
        Optional.of(rights),
        policies ? List.of(user) : List.of(),
        readsAll,
        Optional.empty());
  }

  /** Whose they are; empty for {@link #ALL}. */
  public Optional<UserAccess> user() {
    return user;
  }

  /** The user whose row policies apply, or else {@link #user}. */
  public Optional<UserAccess> policyHolder() {
    return withPolicies.stream().findFirst().or(() -> user);
  }

  /** Whether every row and column may be read, here and on other servers. Reads need no check. */
  public boolean readsAll() {
    return readsAll;
  }

  /** These row policies with the grants of another, whose policies apply too. */
  public Permissions withGrantsOf(Permissions other) {
    List<UserAccess> both =
        Stream.concat(withPolicies.stream(), other.withPolicies.stream()).distinct().toList();
    return new Permissions(
        other.user.or(() -> user),
        other.rights,
        both,
        other.readsAll && both.isEmpty(),
        unfiltered);
  }

  /**
   * The same for checking a query that will run with all rights, where no row policy can be
   * applied: a table with one is refused.
   *
   * @param advice ends the message of a refusal
   */
  public Permissions unfiltered(String advice) {
    return new Permissions(user, rights, withPolicies, readsAll, Optional.of(advice));
  }

  public boolean isUnfiltered() {
    return unfiltered.isPresent();
  }

  public boolean has(Privilege privilege, List<String> path) {
    return rights.isEmpty() || rights.get().has(privilege, path);
  }

  /** Whether a privilege is granted on something or on a part of it. */
  public boolean hasAny(Privilege privilege, List<String> path) {
    return rights.isEmpty() || rights.get().hasAny(privilege.bits(path.size()), path);
  }

  /** Whether a privilege is granted on something, whatever is revoked within it. */
  public boolean begins(Privilege privilege, List<String> path) {
    return rights.isEmpty() || rights.get().begins(privilege, path);
  }

  /** The columns of a table on which SELECT is revoked. */
  public List<String> revokedColumns(List<String> table) {
    return rights.map(all -> all.revokedIn(Privilege.SELECT, table)).orElse(List.of());
  }

  /** Refuses by ACCESS_DENIED unless a privilege is granted on something and all in it. */
  public void require(Privilege privilege, List<String> path) {
    if (!has(privilege, path)) {
      throw denied(new Right(privilege, path));
    }
  }

  /** As {@link #require}, for a privilege by its name. */
  public void require(String privilege, String... path) {
    require(Privilege.named(privilege), List.of(path));
  }

  /** Refuses unless a privilege is granted on a table or on one of its columns. */
  public void requireAny(Privilege privilege, List<String> path) {
    if (!has(privilege, path) && !hasAny(privilege, path)) {
      throw denied(new Right(privilege, path));
    }
  }

  /** Whether a database, table or column is listed: any privilege on it or in it shows it. */
  public boolean shows(List<String> path) {
    return rights.isEmpty() || rights.get().hasAny(AT_DEPTH.get(path.size()), path);
  }

  /** Whether all columns of a table, or of all tables, are listed, so that definitions are too. */
  public boolean showsColumns(List<String> path) {
    return rights.isEmpty()
        || rights.get().hasAnyOnEach(AT_DEPTH.get(Privilege.COLUMN_DEPTH), path);
  }

  /** The condition that the rows of a table must meet, if a policy applies. */
  public Optional<Expression> rowFilter(List<String> table) {
    user.ifPresent(one -> one.requireNotRenamed(table));
    withPolicies.forEach(one -> one.requireNotRenamed(table));
    if (withPolicies.isEmpty()) {
      return Optional.empty();
    }
    if (withPolicies.stream().anyMatch(one -> one.mayHaveUnknownPolicy(table))) {
      throw policiesUnknown();
    }
    Optional<Expression> filter =
        UserAccess.chain(
            "and", withPolicies.stream().flatMap(one -> one.rowFilter(table).stream()).toList());
    if (filter.isPresent() && unfiltered.isPresent()) {
      throw restricted(table, unfiltered.get());
    }
    return filter;
  }

  /**
   * Whether a row policy that the user cannot drop applies to a table, or to any in a database or
   * anywhere.
   */
  public boolean hasPolicy(List<String> path) {
    return withPolicies.stream()
        .anyMatch(one -> one.hasPolicyIn(path) && !one.rights().has(DROP_POLICY, path));
  }

  /** As {@link #readsAll}, but for the policies that the user could drop. */
  public boolean reachesAll() {
    return readsAll
        || has(Privilege.SELECT, List.of())
            && has(Privilege.REMOTE, List.of())
            && !hasPolicy(List.of());
  }

  /** Refuses what would give all of a table to a user who may read a part of it. */
  public void requireNotPart(List<String> path, String what) {
    if (readsPartOf(path)) {
      requireWhole(path, what);
    }
  }

  /** Whether some of the rows or columns of a table may be read, and others may not. */
  public boolean readsPartOf(List<String> path) {
    return hasPolicy(path)
        || !has(Privilege.SELECT, path) && rights.orElseThrow().hasAny(SELECT, path);
  }

  /** Refuses what would go round a row policy on a table. */
  public void requireNoPolicy(List<String> path, String what) {
    if (hasPolicy(path)) {
      throw restricted(
          path, what + " would bypass that policy; use a user that no row policy restricts");
    }
  }

  /** Refuses unless all rows and columns of a table or database may be read. */
  public void requireWhole(List<String> path, String what) {
    require(Privilege.SELECT, path);
    requireNoPolicy(path, what);
  }

  /** Refuses what can reach any table, unless {@link #reachesAll}. */
  public void requireReadsAll(String what) {
    if (!reachesAll()) {
      throw deniedAll(what);
    }
  }

  /** The refusal of what can reach any table. */
  public EngineException deniedAll(String what) {
    if (withPolicies.stream().anyMatch(one -> one.mayHaveUnknownPolicy(List.of()))) {
      return policiesUnknown();
    }
    return denied(
        what
            + " can reach any table, so the user needs SELECT and REMOTE ON *.*, without any"
            + " partial revoke or row policy");
  }

  private static EngineException policiesUnknown() {
    return EngineException.of(
        ErrorCode.KEEPER_EXCEPTION,
        "this server has not yet read the row policies from ZooKeeper; try again, or use another server or a user with access_management");
  }

  private EngineException restricted(List<String> path, String why) {
    if (withPolicies.stream().anyMatch(one -> one.mayHaveUnknownPolicy(path))) {
      return policiesUnknown();
    }
    return denied(
        "a row policy restricts " + new Right(Privilege.SELECT, path).target() + ", and " + why);
  }

  /** The refusal for a missing grant. */
  public EngineException denied(Right missing) {
    return denied(
        "the statement needs the grant "
            + missing.text()
            + user.flatMap(one -> one.innerTableOf(missing.path()))
                .map(inner -> "; revokes on its inner table " + inner.get(1) + " count too")
                .orElse(""));
  }

  public EngineException denied(String why) {
    return EngineException.of(
        ErrorCode.ACCESS_DENIED,
        "%s: not enough privileges: %s",
        user.map(UserAccess::name).orElse("default"),
        why);
  }
}
