package io.coppice.parts.value;

import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * The offsets of a time zone, for printing and reading times of any year. A table answers for the
 * times from 1833 to 2378 that are not near a change of clocks, and the JDK's rules for the others.
 * The table is filled as it is needed. Thread-safe.
 */
public final class ZoneOffsets {
  private static final Map<ZoneId, ZoneOffsets> ZONES = new ConcurrentHashMap<>();

  private static final long FIRST_SECOND = -(1L << 32);
  private static final int STEP_BITS = 16;
  private static final int PAGE_BITS = 9;
  private static final int PAGES = 512;

  /** More than any offset, so that an entry serves local times too. */
  private static final int MARGIN_SECONDS = 86_400;

  private static final int NEAR_CHANGE = Integer.MIN_VALUE;

  private final ZoneRules rules;
  private final int fixedOffset;

  /** Null for a zone with one offset. */
  private final AtomicReferenceArray<int[]> pages;

  /** The change that a time was last near to, or null. Threads may replace each other's. */
  private Change lastChange;

  /** The only change of clocks in [from, until), and the offsets before and after it. */
  private record Change(long from, long at, long until, int before, int after) {}

  private ZoneOffsets(ZoneRules rules) {
    this.rules = rules;
    this.fixedOffset = rules.getOffset(Instant.EPOCH).getTotalSeconds();
    this.pages = rules.isFixedOffset() ? null : new AtomicReferenceArray<>(PAGES);
  }

  /** The offsets of a zone. */
  public static ZoneOffsets of(ZoneId zone) {
    ZoneRules rules = zone.getRules();
    return rules.isFixedOffset()
        ? new ZoneOffsets(rules)
        : ZONES.computeIfAbsent(zone, any -> new ZoneOffsets(rules));
  }

  /** Seconds east of UTC at a moment. */
  int at(long second) {
    int offset = known(second);
    return offset != NEAR_CHANGE ? offset : nearChange(second);
  }

  private int nearChange(long second) {
    Change change = lastChange;
    if (change == null || second < change.from || second >= change.until) {
      if (second < FIRST_SECOND || second > -FIRST_SECOND) {
        return rules.getOffset(Instant.ofEpochSecond(second)).getTotalSeconds();
      }
      change = changeNear(second);
      lastChange = change;
    }
    return second < change.at ? change.before : change.after;
  }

  /** The first change of clocks from a few days before a moment on, which holds for that moment. */
  private Change changeNear(long second) {
    long from = second - 3L * MARGIN_SECONDS;
    while (true) {
      Instant start = Instant.ofEpochSecond(from);
      int before = rules.getOffset(start).getTotalSeconds();
      ZoneOffsetTransition first = rules.nextTransition(start);
      if (first == null) {
        return new Change(from, Long.MAX_VALUE, Long.MAX_VALUE, before, before);
      }
      ZoneOffsetTransition next = rules.nextTransition(first.getInstant());
      long until = next == null ? Long.MAX_VALUE : next.toEpochSecond();
      if (second < until) {
        return new Change(
            from, first.toEpochSecond(), until, before, first.getOffsetAfter().getTotalSeconds());
      }
      from = first.toEpochSecond();
    }
  }

  /**
   * Seconds east of UTC when the clocks show {@code local}. A skipped time has the offset after the
   * change, and a repeated one the offset before it.
   */
  int atLocal(long local) {
    int offset = known(local);
    if (offset != NEAR_CHANGE) {
      return offset;
    }
    LocalDateTime time = LocalDateTime.ofEpochSecond(local, 0, ZoneOffset.UTC);
    ZoneOffsetTransition change = rules.getTransition(time);
    return (change != null && change.isGap() ? change.getOffsetAfter() : rules.getOffset(time))
        .getTotalSeconds();
  }

  /** As {@link #atLocal}, but with the other offset for a skipped or a repeated time. */
  int atLaterLocal(long local) {
    return at(local - at(local + MARGIN_SECONDS));
  }

  private int known(long second) {
    if (pages == null) {
      return fixedOffset;
    }
    long step = (second - FIRST_SECOND) >>> STEP_BITS;
    if (step >= PAGES << PAGE_BITS) {
      return NEAR_CHANGE;
    }
    int index = (int) step >>> PAGE_BITS;
    int[] page = pages.get(index);
    return (page != null ? page : fill(index))[(int) step & (1 << PAGE_BITS) - 1];
  }

  private int[] fill(int index) {
    int[] page = new int[1 << PAGE_BITS];
    long until = Long.MIN_VALUE;
    int offset = 0;
    for (int i = 0; i < page.length; i++) {
      long start = FIRST_SECOND + ((long) (index * page.length + i) << STEP_BITS);
      if (start - MARGIN_SECONDS >= until) {
        Instant moment = Instant.ofEpochSecond(start - MARGIN_SECONDS);
        ZoneOffsetTransition next = rules.nextTransition(moment);
        until = next == null ? Long.MAX_VALUE : next.toEpochSecond();
        offset = rules.getOffset(moment).getTotalSeconds();
      }
      page[i] = start + (1 << STEP_BITS) + MARGIN_SECONDS < until ? offset : NEAR_CHANGE;
    }
    pages.set(index, page);
    return page;
  }
}
