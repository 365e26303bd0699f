package io.coppice.merge.run;

import io.coppice.language.statement.CreateTable.TtlAction;
import io.coppice.merge.select.PartTtl;
import io.coppice.parts.compress.CodecChain;
import io.coppice.parts.format.TtlFile;
import io.coppice.parts.format.TtlFile.RuleKind;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDefinition.TtlKind;
import io.coppice.parts.table.TableDefinition.TtlRule;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * When the rows of a part, or of several that become one, expire by each rule of TTL. Confined to
 * one thread.
 */
public final class PartExpiry {
  private final Map<String, Times> columns = new TreeMap<>();
  private final Times table = new Times();
  private final Map<RuleKind, Map<String, Times>> others = new EnumMap<>(RuleKind.class);

  /** First and last time of some rows, seconds since 1970; 0 for none. */
  static final class Times {
    private long first;
    private long last;
    private Optional<Boolean> finished = Optional.empty();
    private long firstRemaining = Long.MAX_VALUE;
    private long lastRemaining;
    private long lastRolledUp;
    private boolean stale;

    /** A row expires at that time; 0 is never. */
    void see(long seconds) {
      if (seconds != 0 && (first == 0 || seconds < first)) {
        first = seconds;
      }
      last = Math.max(last, seconds);
    }

    /** A row remains for which the rule is still to be carried out; 0 is never. */
    void await(long seconds) {
      if (seconds != 0) {
        see(seconds);
        finish(false);
      }
    }

    /**
     * A row remains that is still to be rolled up; 0 is never.
     *
     * @param unforeseen whether the stored times would not have it rolled up when it is due
     */
    void remain(long seconds, boolean unforeseen) {
      if (seconds != 0) {
        firstRemaining = Math.min(firstRemaining, seconds);
        lastRemaining = Math.max(lastRemaining, seconds);
        if (unforeseen) {
          await(seconds);
          stale = true;
        }
      }
    }

    /**
     * A row has a time after a roll-up. SET may have postponed it. If it has passed, a later merge
     * must still roll the row up with those of other parts.
     */
    void expect(long seconds) {
      firstRemaining = Math.min(firstRemaining, seconds);
      lastRolledUp = Math.max(lastRolledUp, seconds);
    }

    /** A row has expired, although the stored times say that none has. */
    void noteEarly() {
      stale = true;
    }

    /** Replaces times that have proved stale by those of the rows that remain. */
    void renewIfStale(long nowSeconds) {
      if (stale) {
        first = firstRemaining == Long.MAX_VALUE ? 0 : firstRemaining;
        last = lastRemaining != 0 ? lastRemaining : lastRolledUp;
        finish(lastRemaining == 0 && lastRolledUp <= nowSeconds); // this part alone needs no merge
      }
    }

    void unite(TtlFile.Times times) {
      // Earlier releases stored a first time of 0 if one row never expired.
      see(times.minSeconds() != 0 ? times.minSeconds() : times.maxSeconds());
      last = Math.max(last, times.maxSeconds());
      finish(finished.orElse(true) && times.finished());
    }

    /** Takes over what others say. */
    void keep(Times others) {
      first = others.first;
      last = others.last;
      finished = others.finished;
    }

    void finish(boolean done) {
      finished = Optional.of(done);
    }

    long first() {
      return first;
    }

    long last() {
      return last;
    }

    private TtlFile.Times times() {
      return new TtlFile.Times(first, last, finished.orElse(false));
    }
  }

  /** Nothing is known yet. */
  PartExpiry() {}

  /** What the parts know, united. */
  static PartExpiry of(List<LoadedPart> parts) {
    PartExpiry all = new PartExpiry();
    for (LoadedPart part : parts) {
      Optional<TtlFile> file = part.ttl();
      all.table.unite(file.flatMap(TtlFile::table).orElse(new TtlFile.Times(0, 0, false)));
      for (TtlFile.Rule rule : file.map(TtlFile::columns).orElse(List.of())) {
        all.columns.computeIfAbsent(rule.subject(), s -> new Times()).unite(rule.times());
      }
      file.map(TtlFile::rules)
          .orElse(Map.of())
          .forEach(
              (kind, rules) ->
                  rules.forEach(rule -> all.times(kind, rule.subject()).unite(rule.times())));
    }
    return all;
  }

  /** Forgets a column that parts have no more. */
  void forget(String column) {
    columns.remove(column);
  }

  private Times times(RuleKind kind, String expression) {
    return others
        .computeIfAbsent(kind, k -> new TreeMap<>())
        .computeIfAbsent(expression, e -> new Times());
  }

  /** The times of a rule, which are there from now on. */
  Times times(TtlRule rule) {
    String expression = rule.expression().text();
    return switch (rule.kind()) {
      case COLUMN -> columns.computeIfAbsent(rule.column(), c -> new Times());
      case ROWS -> table;
      case ROWS_WHERE -> times(RuleKind.ROWS_WHERE, expression);
      case GROUP_BY -> times(RuleKind.GROUP_BY, expression);
      case RECOMPRESSION -> times(RuleKind.RECOMPRESSION, expression);
      case MOVE -> times(RuleKind.MOVES, expression);
    };
  }

  /** The times of a rule, if there are any. */
  Optional<Times> known(TtlRule rule) {
    return switch (rule.kind()) {
      case COLUMN -> Optional.ofNullable(columns.get(rule.column()));
      case ROWS -> Optional.of(table);
      case ROWS_WHERE -> known(RuleKind.ROWS_WHERE, rule);
      case GROUP_BY -> known(RuleKind.GROUP_BY, rule);
      case RECOMPRESSION -> known(RuleKind.RECOMPRESSION, rule);
      case MOVE -> known(RuleKind.MOVES, rule);
    };
  }

  private Optional<Times> known(RuleKind kind, TtlRule rule) {
    return Optional.ofNullable(others.getOrDefault(kind, Map.of()).get(rule.expression().text()));
  }

  /** Times that decide when something is to be done to rows: not those of moves and codecs. */
  private List<Times> ofRows() {
    List<Times> all = new ArrayList<>(columns.values());
    all.add(table);
    all.addAll(others.getOrDefault(RuleKind.GROUP_BY, Map.of()).values());
    all.addAll(others.getOrDefault(RuleKind.ROWS_WHERE, Map.of()).values());
    return all;
  }

  /** When the first value expires, seconds since 1970; 0 if none does. */
  long firstSeconds() {
    return ofRows().stream().mapToLong(Times::first).filter(t -> t != 0).min().orElse(0);
  }

  /** When the last value has expired; 0 if none does. */
  long lastSeconds() {
    return ofRows().stream().mapToLong(Times::last).max().orElse(0);
  }

  /** No merge finishes a move, a codec or a rule without rows, so these do not count. */
  private boolean unfinished() {
    return ofRows().stream().anyMatch(times -> times.first != 0 && !times.finished.orElse(false));
  }

  /** Whether a part tells the times of all rules of its table. */
  static boolean calculated(LoadedPart part, TableDefinition table) {
    for (TtlRule rule : table.ttl()) {
      boolean known =
          switch (rule.kind()) {
            case ROWS ->
                part.rowCount() == 0
                    || part.ttl()
                        .flatMap(TtlFile::table)
                        .map(times -> times.minSeconds() != 0)
                        .orElse(false);
            case COLUMN ->
                !part.holds(rule.column())
                    || part.ttl().map(TtlFile::columns).orElse(List.of()).stream()
                        .anyMatch(known1 -> known1.subject().equals(rule.column()));
            case GROUP_BY -> tellsRollUp(part, rule);
            case ROWS_WHERE -> tells(part, RuleKind.ROWS_WHERE, rule);
            case MOVE -> tells(part, RuleKind.MOVES, rule);
            case RECOMPRESSION -> true;
          };
      if (part.rowCount() == 0 && rule.kind() == TtlKind.ROWS) {
        return true;
      }
      if (!known) {
        return false;
      }
    }
    return true;
  }

  /** ClickHouse and earlier releases store times of 0 for a GROUP BY that is added to a table. */
  private static boolean tellsRollUp(LoadedPart part, TtlRule rule) {
    return of(List.of(part))
        .known(rule)
        .filter(times -> times.first != 0 || part.rowCount() == 0 || rule.where().isPresent())
        .isPresent();
  }

  private static boolean tells(LoadedPart part, RuleKind kind, TtlRule rule) {
    String expression = rule.expression().text();
    return part.ttl().map(file -> file.rules().get(kind)).orElse(List.of()).stream()
        .anyMatch(known -> known.subject().equals(expression));
  }

  /** The codec that a rule of RECOMPRESS has for these rows by now, of several the latest. */
  Optional<CodecChain> codec(TableDefinition definition, long nowSeconds) {
    long latest = 0;
    Optional<CodecChain> codec = Optional.empty();
    for (TtlRule rule : definition.ttl()) {
      if (rule.action().orElse(null) instanceof TtlAction.Recompress recompress) {
        Times known =
            others.getOrDefault(RuleKind.RECOMPRESSION, Map.of()).get(rule.expression().text());
        long last = known == null ? 0 : known.last();
        if (last != 0 && last <= nowSeconds && latest <= last) {
          latest = last;
          codec = Optional.of(codec(recompress));
        }
      }
    }
    return codec;
  }

  private static CodecChain codec(TtlAction.Recompress recompress) {
    return CodecChain.parse(
        recompress.codecs().stream()
            .map(one -> one.text())
            .collect(Collectors.joining(", ", "CODEC(", ")")));
  }

  /** The codec that a part is to have by now by a rule of RECOMPRESS, as its times tell. */
  public static Optional<CodecChain> codec(
      LoadedPart part, TableDefinition table, long nowSeconds) {
    return of(List.of(part)).codec(table, nowSeconds);
  }

  /**
   * What the choice of merges is to know of a part; empty for a table without TTL.
   *
   * @param nowSeconds the time, seconds since 1970
   */
  public static Optional<PartTtl> of(LoadedPart part, TableDefinition table, long nowSeconds) {
    if (table.ttl().isEmpty()) {
      return Optional.empty();
    }
    PartExpiry expiry = of(List.of(part));
    long due =
        expiry.others.getOrDefault(RuleKind.RECOMPRESSION, Map.of()).values().stream()
            .mapToLong(Times::last)
            .filter(last -> last != 0)
            .min()
            .orElse(0);
    Optional<CodecChain> codec = expiry.codec(table, nowSeconds);
    long first = expiry.firstSeconds();
    long last = expiry.lastSeconds();
    long wait = table.ttl().stream().mapToLong(TtlRule::waitSeconds).max().orElseThrow();
    return Optional.of(
        new PartTtl(
            first < 0 ? 1 : later(first, wait), // a time before 1970 has come too
            Math.max(first < 0 ? 1 : 0, later(last, wait)),
            expiry.unfinished(),
            calculated(part, table),
            codec.map(c -> new PartTtl.Recompression(due, !part.defaultCodec().equals(codec)))));
  }

  private static long later(long seconds, long wait) {
    return seconds <= 0 ? seconds : seconds + Math.min(wait, Long.MAX_VALUE - seconds);
  }

  /** The content of ttl.txt; empty where there is nothing to tell. */
  Optional<byte[]> file() {
    if (table.first == 0 && columns.isEmpty() && others.isEmpty()) {
      return Optional.empty();
    }
    Map<RuleKind, List<TtlFile.Rule>> rules = new EnumMap<>(RuleKind.class);
    others.forEach((kind, times) -> rules.put(kind, rules(times)));
    return Optional.of(
        new TtlFile(
                rules(columns),
                table.first == 0 ? Optional.empty() : Optional.of(table.times()),
                rules)
            .write());
  }

  private static List<TtlFile.Rule> rules(Map<String, Times> times) {
    return times.entrySet().stream()
        .map(one -> new TtlFile.Rule(one.getKey(), one.getValue().times()))
        .toList();
  }
}
