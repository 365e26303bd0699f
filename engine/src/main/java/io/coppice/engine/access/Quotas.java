package io.coppice.engine.access;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.language.access.Clause;
import io.coppice.language.access.QuotaResource;
import java.time.Instant;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/** What has been used of quotas in their present intervals. It is in memory only. Thread-safe. */
public final class Quotas {
  /** The counts of one quota: its keys times its intervals. Clients choose their keys. */
  private static final int MAX_COUNTS = 100_000;

  private static final int MAX_KEY_CHARS = 200;

  private final TimeSource time;

  @GuardedBy("this")
  private final Map<UUID, Map<Key, Usage>> counts = new HashMap<>();

  /** The second in which ended intervals were last forgotten. */
  @GuardedBy("this")
  private long forgottenSeconds = Long.MIN_VALUE;

  private record Key(UUID quota, String key, long seconds) {}

  /** The counts of one key in one interval of a quota. */
  public record Usage(
      Entity quota,
      String key,
      Clause.Limits limits,
      long endSeconds,
      Map<QuotaResource, Long> used) {
    public long used(QuotaResource resource) {
      return used.getOrDefault(resource, 0L);
    }
  }

  Quotas(TimeSource time) {
    this.time = time;
  }

  /**
   * Counts the start of a statement.
   *
   * @throws EngineException QUOTA_EXCEEDED if that, or what earlier statements used, is too much
   */
  public synchronized void begin(UserAccess user, Login login, Set<QuotaResource> counted) {
    List<Usage> all = live(user, login);
    for (Usage usage : all) {
      for (QuotaResource resource : QuotaResource.values()) {
        boolean ofStarts = resource.compareTo(QuotaResource.QUERY_INSERTS) <= 0;
        if (resource != QuotaResource.FAILED_SEQUENTIAL_AUTHENTICATIONS
            && (!ofStarts || counted.contains(resource))) {
          requireWithin(user, usage, resource, ofStarts ? 1 : 0);
        }
      }
    }
    all.forEach(usage -> counted.forEach(resource -> usage.used().merge(resource, 1L, Long::sum)));
  }

  /** Counts what a statement has used. */
  public synchronized void end(UserAccess user, Login login, Map<QuotaResource, Long> amounts) {
    live(user, login)
        .forEach(
            usage ->
                amounts.forEach(
                    (resource, amount) -> usage.used().merge(resource, amount, Long::sum)));
  }

  /** Counts a login; QUOTA_EXCEEDED after too many failures in a row, whatever its password. */
  synchronized void login(UserAccess user, Login login, boolean failed) {
    QuotaResource failures = QuotaResource.FAILED_SEQUENTIAL_AUTHENTICATIONS;
    for (Entity quota : user.quotas()) {
      for (Clause.Limits limits :
          quota.all(Clause.Limits.class).filter(one -> one.most(failures) > 0).toList()) {
        Usage usage =
            live(
                quota, quota.keys().contains("ip_address") ? login.address() : user.name(), limits);
        requireWithin(user, usage, failures, 1);
        usage.used().put(failures, failed ? usage.used(failures) + 1 : 0);
      }
    }
  }

  private static void requireWithin(
      UserAccess user, Usage usage, QuotaResource resource, long more) {
    long most = usage.limits().most(resource);
    if (most > 0 && usage.used(resource) + more > most) {
      throw EngineException.of(
          ErrorCode.QUOTA_EXCEEDED,
          "%s has exceeded a quota: it has used %s = %s of %s allowed in %d seconds by %s;"
              + " the interval ends at %s",
          user.name(),
          resource.text(),
          resource.text(usage.used(resource)),
          resource.text(most),
          usage.limits().seconds(),
          usage.quota().described(),
          Instant.ofEpochSecond(usage.endSeconds()));
    }
  }

  /** A copy of the counts that apply to a session. */
  public synchronized List<Usage> of(UserAccess user, Login login) {
    return live(user, login).stream().map(Quotas::copy).toList();
  }

  /** A copy of all counts. */
  public synchronized List<Usage> all() {
    forgetEnded();
    return counts.values().stream()
        .flatMap(one -> one.values().stream())
        .map(Quotas::copy)
        .toList();
  }

  private static Usage copy(Usage one) {
    return new Usage(
        one.quota(), one.key(), one.limits(), one.endSeconds(), Map.copyOf(one.used()));
  }

  private synchronized void forgetEnded() {
    long now = time.wallMillis() / 1000;
    if (now != forgottenSeconds) {
      forgottenSeconds = now;
      counts.values().forEach(one -> one.values().removeIf(usage -> usage.endSeconds() <= now));
      counts.values().removeIf(Map::isEmpty);
    }
  }

  private List<Usage> live(UserAccess user, Login login) {
    return user.quotas().stream()
        .flatMap(
            quota ->
                quota
                    .all(Clause.Limits.class)
                    .map(limits -> live(quota, key(quota, user, login), limits)))
        .toList();
  }

  private synchronized Usage live(Entity quota, String key, Clause.Limits limits) {
    Key place = new Key(quota.id(), key, limits.seconds());
    long now = time.wallMillis() / 1000;
    Map<Key, Usage> known = counts.getOrDefault(quota.id(), Map.of());
    Usage old = known.get(place);
    if (known.isEmpty() || old == null && known.size() >= MAX_COUNTS) {
      forgetEnded();
      if (known.size() >= MAX_COUNTS) {
        throw EngineException.of(
            ErrorCode.QUOTA_EXCEEDED,
            "%s already counts the usage of %d combinations of a quota key and an"
                + " interval, which is the limit, so it accepts no new key; try again when an"
                + " interval has ended",
            quota.described(),
            MAX_COUNTS);
      }
    }
    long offset = limits.randomized() ? place.hashCode() : 0;
    Usage usage =
        old != null && old.endSeconds() > now
            ? new Usage(quota, key, limits, old.endSeconds(), old.used())
            : new Usage(
                quota,
                key,
                limits,
                now - Math.floorMod(now + offset, limits.seconds()) + limits.seconds(),
                new EnumMap<>(QuotaResource.class));
    counts.computeIfAbsent(quota.id(), any -> new HashMap<>()).put(place, usage);
    return usage;
  }

  private static String key(Entity quota, UserAccess user, Login login) {
    for (String key : quota.keys()) {
      if (!key.equals("client_key")) {
        return key.equals("user_name") ? user.name() : login.address();
      }
      if (!login.quotaKey().isEmpty()) {
        return login.quotaKey().substring(0, Math.min(login.quotaKey().length(), MAX_KEY_CHARS));
      }
    }
    if (!quota.keys().isEmpty()) {
      throw EngineException.of(
          ErrorCode.QUOTA_REQUIRES_CLIENT_KEY,
          "%s needs a quota_key from the client, because it counts the usage of each key"
              + " separately; send one, for example as the URL parameter quota_key",
          quota.described());
    }
    return "";
  }
}
