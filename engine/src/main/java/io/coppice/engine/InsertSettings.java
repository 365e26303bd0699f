package io.coppice.engine;

import io.coppice.base.check.Internal;
import io.coppice.expression.compile.InsertingUser;
import io.coppice.expression.setting.CorrectedCalls;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.setting.TypeKeys;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.BlockLimits;
import io.coppice.parts.write.PartitionLimit;
import io.coppice.replicated.insert.ReplicatedInsert;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * How an insert is carried out. Immutable; each {@code with} method gives a changed copy.
 *
 * @param blocks how large the blocks are that parts are made of
 * @param partitions of how many partitions the rows of a block may be
 * @param partsToDelay {@code parts_to_delay_insert}, instead of the table's
 * @param partsToThrow {@code parts_to_throw_insert}, instead of the table's
 * @param withoutViews whether rows go into a table although one of its materialized views fails or
 *     cannot run here: {@code materialized_views_ignore_errors}
 * @param folding whether rows with equal keys are folded at once as merges of the table would do
 *     it: {@code optimize_on_insert}
 * @param replicated the quorum and the kind of ids, if the table is replicated
 * @param user who inserts; empty for rows that a Distributed table has sent
 * @param conversions the query settings, such as {@code session_timezone}, under which defaults are
 *     computed and given values converted. Keys and indexes never depend on them
 */
public record InsertSettings(
    BlockLimits blocks,
    PartitionLimit partitions,
    OptionalLong partsToDelay,
    OptionalLong partsToThrow,
    boolean withoutViews,
    boolean folding,
    ReplicatedInsert replicated,
    Optional<String> user,
    Map<String, Literal> conversions) {
  /** Keeps only the settings that can change a value, so that equal inserts share parts. */
  public InsertSettings {
    boolean former = TypeKeys.COPPICE_FUNCTION_RULES.in(conversions).equals(CorrectedCalls.FORMER);
    conversions = TypeKeys.changingValues(conversions);
    if (former) {
      Map<String, Literal> more = new HashMap<>(conversions);
      more.put(
          TypeKeys.COPPICE_FUNCTION_RULES.name(), new Literal.StringLiteral(CorrectedCalls.FORMER));
      conversions = Map.copyOf(more);
    }
  }

  /** Settings that convert values as a new session does. */
  public InsertSettings(
      BlockLimits blocks,
      PartitionLimit partitions,
      OptionalLong partsToDelay,
      OptionalLong partsToThrow,
      boolean withoutViews,
      boolean folding,
      ReplicatedInsert replicated,
      Optional<String> user) {
    this(
        blocks,
        partitions,
        partsToDelay,
        partsToThrow,
        withoutViews,
        folding,
        replicated,
        user,
        Map.of());
  }

  /** Settings of the user {@code default}. */
  public InsertSettings(
      BlockLimits blocks,
      PartitionLimit partitions,
      OptionalLong partsToDelay,
      OptionalLong partsToThrow,
      boolean withoutViews,
      boolean folding,
      ReplicatedInsert replicated) {
    this(
        blocks,
        partitions,
        partsToDelay,
        partsToThrow,
        withoutViews,
        folding,
        replicated,
        Optional.of("default"));
  }

  /** Those of ClickHouse 26.7. */
  public static final InsertSettings DEFAULT =
      new InsertSettings(
          BlockLimits.DEFAULT,
          PartitionLimit.DEFAULT,
          OptionalLong.empty(),
          OptionalLong.empty(),
          false,
          true,
          ReplicatedInsert.DEFAULT);

  /** What is asked of a replicated table. */
  public InsertSettings withReplicated(ReplicatedInsert other) {
    return new InsertSettings(
        blocks,
        partitions,
        partsToDelay,
        partsToThrow,
        withoutViews,
        folding,
        other,
        user,
        conversions);
  }

  /** How large blocks are. */
  public InsertSettings withBlocks(BlockLimits other) {
    return new InsertSettings(
        other,
        partitions,
        partsToDelay,
        partsToThrow,
        withoutViews,
        folding,
        replicated,
        user,
        conversions);
  }

  /** Of how many partitions the rows of a block may be. */
  public InsertSettings withPartitions(PartitionLimit other) {
    return new InsertSettings(
        blocks,
        other,
        partsToDelay,
        partsToThrow,
        withoutViews,
        folding,
        replicated,
        user,
        conversions);
  }

  /** With how many parts in a partition inserts wait, and with how many they are refused. */
  public InsertSettings withParts(OptionalLong toDelay, OptionalLong toThrow) {
    return new InsertSettings(
        blocks, partitions, toDelay, toThrow, withoutViews, folding, replicated, user, conversions);
  }

  /** Whether rows go into a table although one of its materialized views does not get them. */
  public InsertSettings withoutViews(boolean without) {
    return new InsertSettings(
        blocks,
        partitions,
        partsToDelay,
        partsToThrow,
        without,
        folding,
        replicated,
        user,
        conversions);
  }

  /** Whether rows with equal keys are folded at once. */
  public InsertSettings withFolding(boolean fold) {
    return new InsertSettings(
        blocks,
        partitions,
        partsToDelay,
        partsToThrow,
        withoutViews,
        fold,
        replicated,
        user,
        conversions);
  }

  /** These with another value of {@code currentUser()} for defaults and constraints. */
  public InsertSettings withUser(Optional<String> other) {
    return new InsertSettings(
        blocks,
        partitions,
        partsToDelay,
        partsToThrow,
        withoutViews,
        folding,
        replicated,
        other,
        conversions);
  }

  /** These with the query settings under which values are computed and converted. */
  public InsertSettings withConversions(Map<String, Literal> other) {
    return new InsertSettings(
        blocks,
        partitions,
        partsToDelay,
        partsToThrow,
        withoutViews,
        folding,
        replicated,
        user,
        other);
  }

  /**
   * The zone in which Java's local times and instants become each other for a column. Without
   * {@code session_timezone} it is UTC. For a time without a zone it is the JVM's, as in JDBC.
   */
  ZoneId zoneOf(DataType column) {
    String named = QueryKeys.SESSION_TIMEZONE.in(conversions);
    return !named.isEmpty()
        ? ZoneId.of(named)
        : column.contains(DataType::isWithoutZone) ? ZoneId.systemDefault() : ZoneOffset.UTC;
  }

  /**
   * The settings of an insert without a session. If the table has times without a zone, its
   * defaults and instants are in the JVM's zone, unless these settings name another.
   */
  InsertSettings forProgram(TableDefinition table) {
    if (!QueryKeys.SESSION_TIMEZONE.in(conversions).isEmpty()
        || table.columns().stream()
            .noneMatch(one -> one.type().contains(DataType::isWithoutZone))) {
      return this;
    }
    Map<String, Literal> zoned = new HashMap<>(conversions);
    zoned.put(
        QueryKeys.SESSION_TIMEZONE.name(),
        new Literal.StringLiteral(ZoneId.systemDefault().getId()));
    return withConversions(zoned);
  }

  /** Surroundings that know the user and the settings. */
  @Internal
  public Surroundings with(Surroundings surroundings) {
    return InsertingUser.in(surroundings.with(conversions), user);
  }
}
