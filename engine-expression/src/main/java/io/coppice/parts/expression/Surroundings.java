package io.coppice.parts.expression;

import io.coppice.base.check.Internal;
import io.coppice.base.time.TimeSource;
import io.coppice.expression.function.context.ContextFunctions;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.QueryKeys;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.random.RandomGenerator;

/**
 * What expressions may ask of the world around them: the time, for {@code now()} and its like,
 * chance, for {@code rand()} and {@code generateUUIDv4()}, and the zone of times that name none.
 * With a clock that stands still and a seeded generator they give the same values each time.
 *
 * <p>Expressions that are evaluated by several threads, as those of a scan on an executor, need a
 * generator that may be shared; {@link #system()} is one.
 *
 * @param time asked once when an expression is compiled: all rows see the same moment
 * @param random asked for every row; a {@link SecureRandom} seeds a generator for each large batch
 * @param zone of DateTime and DateTime64 without a zone of their own
 * @param settings of the query, which some functions read
 * @param objects the dictionaries and SQL functions of an engine
 */
public record Surroundings(
    TimeSource time,
    RandomGenerator random,
    ZoneId zone,
    Map<String, Literal> settings,
    Optional<StoredObjects> objects) {
  private static final Surroundings SYSTEM =
      new Surroundings(TimeSource.system(), new SecureRandom(), ZoneOffset.UTC);

  /** Surroundings without an engine. */
  public Surroundings(
      TimeSource time, RandomGenerator random, ZoneId zone, Map<String, Literal> settings) {
    this(time, random, zone, settings, Optional.empty());
  }

  /** These in an engine. */
  @Internal
  public Surroundings among(StoredObjects other) {
    return new Surroundings(time, random, zone, settings, Optional.of(other));
  }

  /** Surroundings in which all settings have their defaults. */
  public Surroundings(TimeSource time, RandomGenerator random, ZoneId zone) {
    this(time, random, zone, Map.of());
  }

  /** The machine's clock, unpredictable numbers, UTC. */
  public static Surroundings system() {
    return SYSTEM;
  }

  /** As {@link #system}, with the clock of an engine. */
  @Internal
  public static Surroundings on(TimeSource time) {
    return new Surroundings(time, SYSTEM.random, SYSTEM.zone);
  }

  /** These in another zone. */
  public Surroundings in(ZoneId other) {
    return new Surroundings(time, random, other, settings, objects);
  }

  /** These with other settings, and in the zone that those name. */
  @Internal
  public Surroundings under(Map<String, Literal> other) {
    String name = QueryKeys.SESSION_TIMEZONE.in(other);
    return with(other).in(name.isEmpty() ? ZoneOffset.UTC : ZoneId.of(name));
  }

  /** These with other settings. */
  public Surroundings with(Map<String, Literal> other) {
    return new Surroundings(time, random, zone, other, objects);
  }

  /**
   * {@code expression} with {@code now()}, {@code randConstant()} and their like replaced by what
   * they give at this moment: whoever looks at it then sees the same time and number.
   */
  public Expression fixed(Expression expression) {
    return ContextFunctions.fixed(expression, this);
  }

  /** These, with the time standing still from now on: one moment for all of an INSERT or a scan. */
  public Surroundings atThisMoment() {
    return at(time.wallMillis());
  }

  /** These, with the time standing still at a moment, in milliseconds since 1970. */
  public Surroundings at(long wallMillis) {
    long monotonicNanos = time.monotonicNanos();
    TimeSource still =
        new TimeSource() {
          @Override
          public long wallMillis() {
            return wallMillis;
          }

          @Override
          public long monotonicNanos() {
            return monotonicNanos;
          }

          @Override
          public void pause(Duration length) {
            time.pause(length);
          }

          @Override
          public void await(Lock lock, Condition signal, long untilNanos)
              throws InterruptedException {
            time.await(lock, signal, untilNanos);
          }
        };
    return new Surroundings(still, random, zone, settings, objects);
  }
}
