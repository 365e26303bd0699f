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
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.GatheredBlock;
import io.coppice.parts.write.PartIdentity;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Divides one block among the runs of a view. A source keeps or drops each partition of a block by
 * itself, so a target must be able to do the same with the results.
 *
 * <p>A view runs once for each partition. It runs once for all if the source has none of the rows
 * yet and no target has partitions; the one part of a target then has an id for each. Confined to
 * one thread, and valid while the block is observed.
 */
final class ViewInputs {
  /** Bounds the ids in one transaction of the coordinator. */
  private static final int MAX_KEYS = 256;

  private static final List<Optional<String>> WHOLE = List.of(Optional.empty());

  /** A whole block that no target is to know again. */
  static final Input UNKNOWN = new Input(Optional.empty(), List.of(), "", "", Set.of());

  private final FeedingInsert source;
  private final TableDefinition table;
  private final GatheredBlock block;
  private final boolean isFed;
  private final boolean sharesToken;
  private Optional<EarlierAttempts> earlier = Optional.empty();

  /**
   * The rows of one run.
   *
   * @param rows empty for the whole block
   * @param partitions whose {@link FeedingInsert#keys} identify them; none if only the token does
   * @param token what earlier releases and the shards of a Distributed target know them by
   * @param name the block's token or identity
   * @param varying the source's columns that may have other values in a retry
   */
  record Input(
      Optional<int[]> rows,
      List<Optional<String>> partitions,
      String token,
      String name,
      Set<String> varying) {
    /** The same without its rows, which would take memory until the commit. */
    Input done() {
      return new Input(rows.map(any -> new int[0]), partitions, token, name, varying);
    }
  }

  /**
   * @param isFed whether the source is the target of a view
   * @param sharesToken whether inserts with other rows have the token of the source
   */
  ViewInputs(
      FeedingInsert source,
      TableDefinition table,
      GatheredBlock block,
      boolean isFed,
      boolean sharesToken) {
    this.sharesToken = sharesToken;
    this.source = source;
    this.table = table;
    this.block = block;
    this.isFed = isFed;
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
    if (byIdentity && origin().parts().stream().anyMatch(part -> part.sorted().isPresent())) {
      return bySortedRows();
    }
    String token =
        (byIdentity || source.token().isPresent()
                ? name()
                : "hash-" + origin().identity().former().numberHex())
            + ":block-"
            + block.number();
    Map<String, int[]> partitions = origin().partitions();
    if (partitions.size() <= 1 || origin().parts().stream().anyMatch(InsertIds::isRedivided)) {
      return List.of(input(Optional.empty(), WHOLE, token));
    }
    if (leaves || (!sharesToken && source.besideEarlierRelease())) {
      return List.of(input(Optional.empty(), List.of(), token));
    }
    if (!isFed
        && partitions.size() <= MAX_KEYS
        && partitions.size() == origin().parts().size()
        && reached.stream().allMatch(ViewInputs::takesSeveralKeys)
        && !earlier().mayHaveRows()) {
      return List.of(
          input(Optional.empty(), partitions.keySet().stream().map(Optional::of).toList(), token));
    }
    List<Input> inputs = new ArrayList<>();
    for (Map.Entry<String, int[]> partition : partitions.entrySet()) {
      inputs.add(
          input(
              Optional.of(partition.getValue()), List.of(Optional.of(partition.getKey())), token));
    }
    return inputs;
  }

  /** An input for each partition, with the id that the source has for it as the token. */
  private List<Input> bySortedRows() throws IOException {
    Map<String, String> tokens = new HashMap<>();
    List<PartIdentity> parts = origin().parts();
    List<PartIds> ids = source.lastIds(parts.size());
    for (int i = 0; i < parts.size(); i++) {
      PartIds.Id id = ids.get(i).written().get(0);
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
          input(
              Optional.of(partition.getValue()),
              List.of(Optional.of(id)),
              tokens.getOrDefault(id, name() + ":block-" + block.number() + ":" + id)));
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

  private static boolean takesSeveralKeys(TableVersion table) {
    return table.target().isPresent()
        || table.storage() instanceof NullStorage
        || (table.present().isPresent() && table.definition().partitionKey().isEmpty());
  }

  private Input input(Optional<int[]> rows, List<Optional<String>> partitions, String token)
      throws IOException {
    return new Input(
        rows,
        partitions,
        token,
        name(),
        Variation.varyingColumns(table, origin().sent(), source.varying()));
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
