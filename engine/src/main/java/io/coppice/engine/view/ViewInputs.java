package io.coppice.engine.view;

import io.coppice.engine.DistributedTable;
import io.coppice.engine.FeedingInsert;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.insert.EarlierAttempts;
import io.coppice.engine.insert.InsertIds;
import io.coppice.engine.insert.InsertPipeline;
import io.coppice.engine.insert.PartIds;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.parts.sent.SentValues;
import io.coppice.parts.sent.Variation;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.GatheredBlock;
import io.coppice.parts.write.PartIdentity;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Divides one block among the runs of a view. A source keeps or drops each partition of a block by
 * itself, so a target must be able to do the same with the results.
 *
 * <p>A view runs once for a block that is new to its source, and each part of a target gets an id
 * for each partition. A retry runs it for each partition. Where the targets cannot take so many
 * ids, the {@link Division} decides: all attempts are divided if that stores the same rows, and
 * otherwise the targets know only the whole block. A different block that shares a partition's rows
 * with it then gives the views only its other rows. Confined to one thread, and valid while the
 * block is observed.
 */
final class ViewInputs {
  /** Bounds the ids in one transaction of the coordinator. */
  private static final int MAX_KEYS = 256;

  /** Each partition of a target has all keys, which take room in its window. */
  private static final int MAX_KEYS_IN_PARTITIONS = 4;

  /** Bounds the parts that a new block gives to one partition of a target. */
  private static final int MAX_RUNS = 16;

  private static final List<Optional<String>> WHOLE = List.of(Optional.empty());

  /** A whole block that no target is to know again. */
  static final Input UNKNOWN =
      new Input(Optional.empty(), List.of(), "", Optional.empty(), "", Set.of(), Optional.empty());

  private final FeedingInsert source;
  private final TableDefinition table;
  private final GatheredBlock block;
  private final Feeding feeding;
  private Optional<EarlierAttempts> earlier = Optional.empty();

  /** How the source has got its rows. */
  enum Feeding {
    /** Through no table that deduplicates, so its ids are known before the commit. */
    DIRECT,
    /** From a view whose input is never divided. */
    UNDIVIDED,
    /** From a view over several new partitions at once. */
    JOINED,
    /** From a view over one of several partitions. Inserts with other rows have the same token. */
    DIVIDED;

    /** That of the target of a view. */
    Feeding next(Input input, boolean deduplicates) {
      if (input.rows().isPresent()) {
        return DIVIDED;
      }
      if (input.partitions().size() > 1) {
        return JOINED;
      }
      return this == DIRECT && deduplicates ? UNDIVIDED : this;
    }
  }

  /**
   * The rows of one run.
   *
   * @param rows empty for the whole block
   * @param partitions whose {@link FeedingInsert#keys} identify them; none if only the token does
   * @param token what earlier releases and the shards of a Distributed target know them by
   * @param identity what the shards prefer, if the token lacks the types of the rows
   * @param name the block's token or identity
   * @param varying the source's columns that may have other values in a retry
   * @param wholeToken by which a target knows the block if an earlier attempt was not divided
   */
  record Input(
      Optional<int[]> rows,
      List<Optional<String>> partitions,
      String token,
      Optional<String> identity,
      String name,
      Set<String> varying,
      Optional<String> wholeToken) {
    /** The same without its rows, which would take memory until the commit. */
    Input done() {
      return new Input(
          rows.map(any -> new int[0]), partitions, token, identity, name, varying, wholeToken);
    }

    Input orWhole(Optional<String> former) {
      return new Input(rows, partitions, token, identity, name, varying, former);
    }
  }

  ViewInputs(FeedingInsert source, TableDefinition table, GatheredBlock block, Feeding feeding) {
    this.source = source;
    this.table = table;
    this.block = block;
    this.feeding = feeding;
  }

  /** The inputs of a view. */
  List<Input> of(InsertRoute view) throws IOException {
    List<TableVersion> reached =
        source.repeat() == FeedingInsert.Repeat.TAKEN
            ? List.of()
            : view.routes().reached(view.version());
    if (source.repeat() != FeedingInsert.Repeat.DROPPED
        && reached.stream().noneMatch(ViewInputs::mayDeduplicate)) {
      return List.of(UNKNOWN);
    }
    boolean leaves = reached.stream().anyMatch(one -> one.storage() instanceof DistributedTable);
    // A shard gets one token and no keys, so the token must tell the rows apart.
    boolean byIdentity = leaves && source.token().isEmpty() && !keepsFormerToken();
    Map<String, int[]> partitions = origin().partitions();
    Division division = partitions.size() <= 1 ? Division.SAME : Division.of(view, reorders());
    if (byIdentity
        && (origin().parts().stream().anyMatch(part -> part.sorted().isPresent())
            || isKnownByLooseRows())
        && mayAlwaysDivide(division, reached)) {
      return bySortedRows();
    }
    String token =
        (byIdentity || source.token().isPresent()
                ? name()
                : "hash-" + origin().identity().former().numberHex())
            + ":block-"
            + block.number();

    if (partitions.size() <= 1 || origin().parts().stream().anyMatch(InsertIds::isRedivided)) {
      return List.of(input(Optional.empty(), WHOLE, token));
    }

    List<Input> joined =
        List.of(
            input(
                Optional.empty(), partitions.keySet().stream().map(Optional::of).toList(), token));
    if (leaves) {
      // Shards get a client's token without the source's parts, so they count no row again.
      return source.token().isPresent()
          ? List.of(input(Optional.empty(), List.of(), token))
          : whole(token);
    }
    if (feeding == Feeding.JOINED) {
      return joined;
    }
    Optional<String> former = Optional.empty();
    if (feeding != Feeding.DIVIDED) {
      if (source.besideEarlierRelease()) {
        return whole(token);
      }
      if (!multipliesForViews(view.routes(), reached)
          && mayJoin(division, view.routes(), reached)) {
        if (source.hasEmptyParts() && !mayAlwaysDivide(division, reached)) {
          former = Optional.of(wholeToken(token));
        }
        if (!earlier().hasRows()) {
          return List.of(joined.get(0).orWhole(former));
        }
      } else if (!mayAlwaysDivide(division, reached) && !wasDivided()) {
        return whole(wholeToken(token));
      }
      // MODIFY QUERY may have come between the attempts.
      if (feeding == Feeding.DIRECT
          && (source.hasEmptyParts() ? earlier().wasWhole() : earlier().hasRows())) {
        former = Optional.of(wholeToken(token));
        if (earlier().wasWhole()) {
          source.noteWhole(block.number()); // so a part that replaces a dropped one has its alias
        }
      }
    }
    List<Input> inputs = new ArrayList<>();
    for (Map.Entry<String, int[]> partition : partitions.entrySet()) {
      inputs.add(
          input(Optional.of(partition.getValue()), List.of(Optional.of(partition.getKey())), token)
              .orWhole(former));
    }
    return inputs;
  }

  /** Whether views have got each partition by itself in an earlier attempt. */
  private boolean wasDivided() throws IOException {
    return feeding == Feeding.DIRECT
        && earlier().wasDivided(source.lastIds(origin().parts().size()));
  }

  /** The inputs of a view without those for some partitions. */
  static List<Input> without(Set<String> partitions, List<Input> inputs) {
    List<Input> left = new ArrayList<>();
    for (Input input : inputs) {
      if (input.partitions().stream().flatMap(Optional::stream).noneMatch(partitions::contains)) {
        left.add(input);
      } else if (input.rows().isEmpty()) {
        throw PartIds.overtaken(); // the block was new when its partitions were joined
      }
    }
    return left;
  }

  /** The rows of the block outside some partitions; empty for all rows. */
  Optional<int[]> rowsWithout(Set<String> partitions) {
    if (partitions.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        origin().partitions().entrySet().stream()
            .filter(partition -> !partitions.contains(partition.getKey()))
            .flatMapToInt(partition -> Arrays.stream(partition.getValue()))
            .sorted()
            .toArray());
  }

  /** The holders tell equal values apart. The former hash changes with ADD COLUMN. */
  private String wholeToken(String token) throws IOException {
    return source.token().isPresent() || keepsFormerToken()
        ? token
        : "values-" + origin().identity().whole().values().numberHex() + ":block-" + block.number();
  }

  private List<Input> whole(String token) throws IOException {
    source.noteWhole(block.number());
    return List.of(input(Optional.empty(), List.of(), token));
  }

  /** Whether the source took the block before it had a varying default. */
  private boolean isKnownByLooseRows() throws IOException {
    for (PartIds part : source.lastIds(origin().parts().size())) {
      if (knownByRows(part).isPresent()) {
        return true;
      }
    }
    return false;
  }

  private Optional<PartIds.Id> knownByRows(PartIds part) throws IOException {
    Optional<PartIds.Id> byRows =
        part.others().stream().filter(id -> !id.byRows().isEmpty()).findFirst();
    return byRows.isPresent() && earlier().hasRows()
        ? byRows.filter(id -> source.earlier(List.of(PartIds.of(id))).hasRows())
        : Optional.empty();
  }

  /** An input for each partition, with the id that the source has for it as the token. */
  private List<Input> bySortedRows() throws IOException {
    Map<String, String> tokens = new HashMap<>();
    List<PartIdentity> parts = origin().parts();
    List<PartIds> ids = source.lastIds(parts.size());
    for (int i = 0; i < parts.size(); i++) {
      PartIds own = ids.get(i);
      PartIds.Id id =
          (parts.get(i).loose().isPresent() ? knownByRows(own) : Optional.<PartIds.Id>empty())
              .orElse(own.written().get(0));
      tokens.put(
          parts.get(i).partition(),
          "rows-" + id.byRows().stream().findFirst().orElse(id.unified()));
    }
    if (origin().partitions().size() <= 1) {
      return List.of(input(Optional.empty(), WHOLE, tokens.get(parts.get(0).partition())));
    }
    List<Input> inputs = new ArrayList<>();
    for (Map.Entry<String, int[]> partition : origin().partitions().entrySet()) {
      String id = partition.getKey();
      inputs.add(
          input(Optional.of(partition.getValue()), List.of(Optional.of(id)), tokens.get(id)));
    }
    return inputs;
  }

  /**
   * Whether an earlier release may send the block too. A source without parts cannot tell, and
   * keeps the former token where no other choice of columns can have it.
   */
  private boolean keepsFormerToken() throws IOException {
    if (source.repeat() == FeedingInsert.Repeat.DROPPED) {
      return earlier().byFormerIds();
    }
    SentValues sent = origin().sent();
    return !sent.hasEphemeral()
        && table.columns().stream()
            .allMatch(
                column ->
                    column.defaultKind() != DefaultKind.DEFAULT || sent.hasAll(column.name()));
  }

  private static boolean mayDeduplicate(TableVersion table) {
    return table.storage() instanceof DistributedTable
        || (table.storage() instanceof InsertPipeline.Target parts
            && parts.deduplicationWindow() > 0);
  }

  /** Whether the partitions of the block may be mixed. A token stands for rows in any order. */
  private boolean reorders() {
    if (source.token().isPresent()) {
      return true;
    }
    int next = 0;
    for (int[] rows : origin().partitions().values()) {
      next += rows.length;
      if (rows[rows.length - 1] != next - 1) {
        return true;
      }
    }
    return false;
  }

  /**
   * Whether further views may get several blocks of one, which a divided retry would not repeat.
   */
  private static boolean multipliesForViews(Routes routes, List<TableVersion> reached) {
    return reached.stream()
        .anyMatch(
            one ->
                one.view().isPresent()
                    && routes.reached(one).stream()
                        .anyMatch(next -> !routes.viewsOf(next).isEmpty())
                    && ViewShape.of(one.view().get().query()).joins);
  }

  /** Whether a new block can have one run although its retry has several. */
  private boolean mayJoin(Division division, Routes routes, List<TableVersion> reached)
      throws IOException {
    int keys = origin().partitions().size();
    long partitioned = reached.stream().filter(ViewInputs::isPartitioned).count();
    return feeding == Feeding.DIRECT
        && division != Division.DIFFERENT
        && (partitioned == 0
            ? keys <= MAX_KEYS
            : partitioned == 1 && keys <= MAX_KEYS_IN_PARTITIONS && division != Division.SAME)
        && reached.stream()
            .allMatch(
                one ->
                    takesSeveralKeys(routes, one)
                        && remembers(one, partitioned == 0 ? keys : keys * keys))
        && earlier().isCertain();
  }

  private boolean mayAlwaysDivide(Division division, List<TableVersion> reached) {
    int runs = origin().partitions().size();
    return division.compareTo(Division.SAME_WHEN_MERGED) <= 0
        && reached.stream()
            .allMatch(
                one ->
                    remembers(one, runs)
                        && (runs <= MAX_RUNS
                            || storesNothing(one)
                            || one.definition().partitionKey().equals(table.partitionKey())));
  }

  private static boolean remembers(TableVersion table, int ids) {
    return !(table.storage() instanceof InsertPipeline.Target parts)
        || parts.deduplicationWindow() == 0
        || parts.deduplicationWindow() >= ids;
  }

  private static boolean isPartitioned(TableVersion table) {
    return table.present().isPresent() && !table.definition().partitionKey().isEmpty();
  }

  private static boolean storesNothing(TableVersion table) {
    return table.target().isPresent() || table.storage() instanceof NullStorage;
  }

  /** In earlier releases, sums of zero leave no part by which further views know a retry. */
  private static boolean takesSeveralKeys(Routes routes, TableVersion table) {
    return storesNothing(table)
        || (table.present().isPresent()
            && (table.definition().kind() != MergingKind.SUMMING
                || routes.viewsOf(table).isEmpty()));
  }

  private Input input(Optional<int[]> rows, List<Optional<String>> partitions, String token)
      throws IOException {
    Optional<String> identity =
        source.token().isEmpty() && source.repeat() == FeedingInsert.Repeat.UNKNOWN
            ? Optional.of(name())
            : source.identity().map("token-"::concat);
    return new Input(
        rows,
        partitions,
        token,
        identity.map(text -> text + ":block-" + block.number()),
        source.repeat() == FeedingInsert.Repeat.UNKNOWN ? identity.orElse(name()) : name(),
        Variation.varyingColumns(table, origin().sent(), source.varying()),
        Optional.empty());
  }

  private String name() throws IOException {
    return source.token().isPresent()
        ? "token-" + source.token().get()
        : "rows-" + origin().identity().whole().hash().numberHex();
  }

  private EarlierAttempts earlier() throws IOException {
    if (earlier.isEmpty()) {
      earlier = Optional.of(source.earlier(source.lastIds(origin().parts().size())));
    }
    return earlier.get();
  }

  private GatheredBlock.Origin origin() {
    return block.origin().orElseThrow();
  }
}
