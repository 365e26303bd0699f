package io.coppice.expression.function.context;

import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.SERVER;
import static io.coppice.parts.function.FunctionDeclaration.Trait.SIDE_EFFECT;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function;

/** Declares the functions that the planner of queries carries out itself. Stateless. */
public final class PlannerFunctions {
  /** Stands in for the implementation. It refuses a call outside a query, as in a DEFAULT. */
  public static final Function PLANNED =
      call -> {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "function %s is not supported here; use it in a SELECT, not in a stored expression such as a DEFAULT or a key",
            call.name());
      };

  private PlannerFunctions() {}

  public static void register(Family family) {
    Family server = family.with(HANDLES_NULLS, SERVER);
    server.add(
        "currentDatabase()", "The session's database.", "currentDatabase() => 'default'", PLANNED);
    server.add("currentUser()", "The session's user.", "currentUser() => 'default'", PLANNED);
    server.add(
        "timezone()",
        "The session's time zone.",
        "timezone() SETTINGS session_timezone = 'Asia/Tokyo' => 'Asia/Tokyo'",
        PLANNED,
        ZONE);
    server.add(
        "version()",
        "The version of ClickHouse whose dialect is spoken.",
        "left(version(), 4) => '26.7'",
        PLANNED);
    server.add(
        "currentSchemas(const true)",
        "The session's database, in an array.",
        "currentSchemas(true) => ['default']",
        PLANNED);
    server.add(
        "authenticatedUser()",
        "The user who logged in.",
        "toTypeName(authenticatedUser()) => 'String'",
        PLANNED);
    server.add(
        "currentRoles()", "The roles that are on in the session.", "currentRoles() => []", PLANNED);
    server.add(
        "enabledRoles()",
        "The current roles, and the roles that those have.",
        "enabledRoles() => []",
        PLANNED);
    server.add(
        "defaultRoles()",
        "The roles that are on when the user logs in.",
        "defaultRoles() => []",
        PLANNED);
    server.add(
        "serverTimezone()",
        "The server's time zone, which is always UTC.",
        "toTypeName(serverTimezone()) => 'String'",
        PLANNED);
    server.add(
        "revision()",
        "The number of the ClickHouse release whose dialect is spoken.",
        "revision() => 54513",
        PLANNED);
    server.add(
        "displayName()",
        "The server's name, which is that of its host.",
        "toTypeName(displayName()) => 'String'",
        PLANNED);
    server.add(
        "uptime()",
        "The seconds since the engine was opened.",
        "toTypeName(uptime()) => 'UInt32'",
        PLANNED);
    server.add(
        "queryID()",
        "The statement's id on a server; else empty.",
        "toTypeName(queryID()) => 'String'",
        PLANNED);
    server.add(
        "currentQueryID()", "As `queryID`.", "toTypeName(currentQueryID()) => 'String'", PLANNED);
    server.add(
        "initialQueryID()",
        "The id of the client's statement, also on a shard.",
        "toTypeName(initialQueryID()) => 'String'",
        PLANNED);
    server.add(
        "getSetting(const 'max_block_size')",
        "The value of a setting.",
        "getSetting('max_block_size') SETTINGS max_block_size = 7 => 7",
        PLANNED);
    server.add(
        "getSettingOrDefault(const 'max_block_size', const 1)",
        "The value of a setting, or a default if there is no such setting.",
        "getSettingOrDefault('custom_size', 3) => 3",
        PLANNED);
    server.add(
        "getMacro(const 'shard')",
        "The value of a macro of the server's configuration.",
        "getMacro('shard') => '01'",
        PLANNED);
    server.add(
        "shardNum()",
        "The number of the shard in a distributed query, or 0.",
        "shardNum() => 0",
        PLANNED);
    server.add(
        "shardCount()",
        "The number of shards in a distributed query, or 0.",
        "shardCount() => 0",
        PLANNED);
    family.add(
        "arrayJoin(Array(Int32))",
        "Repeats the row for each element.",
        "arrayJoin([1, 2]) => 1, 2",
        PLANNED,
        HANDLES_NULLS,
        SIDE_EFFECT);
    family.add(
        "grouping(small)",
        "A bit for each listed key that a subtotal leaves out.",
        "grouping(number) FROM numbers(1) GROUP BY ROLLUP(number) ORDER BY 1 => 0, 1",
        PLANNED,
        HANDLES_NULLS);
  }

  public static void registerWindows(Family family) {
    family.add(
        "row_number()",
        "The number of the row in its partition, from 1.",
        "row_number() OVER (ORDER BY number) => 1, 2, 3, 4, 5",
        PLANNED);
    family.add(
        "rank()",
        "The number of the first row with an equal sort key.",
        "rank() OVER (ORDER BY intDiv(number, 2)) => 1, 1, 3, 3, 5",
        PLANNED);
    family.add(
        "denseRank()",
        "The rank without gaps.",
        "denseRank() OVER (ORDER BY intDiv(number, 2)) => 1, 1, 2, 2, 3",
        PLANNED);
    family.add(
        "percentRank()",
        "The rank, scaled to lie from 0 to 1.",
        "percentRank() OVER (ORDER BY number) => 0, 0.25, 0.5, 0.75, 1",
        PLANNED);
    family.add(
        "cume_dist()",
        "The share of the rows whose sort key is not greater.",
        "cume_dist() OVER (ORDER BY number) => 0.2, 0.4, 0.6, 0.8, 1",
        PLANNED);
    family.add(
        "ntile(const 4)",
        "The row's bucket, among some buckets of almost equal size.",
        "ntile(2) OVER (ORDER BY number) => 1, 1, 1, 2, 2",
        PLANNED);
    family.add(
        "lag(Int32) | (Int32, 2, 0)",
        "The value some rows (1) earlier in the partition, or a default.",
        "lag(number) OVER (ORDER BY number) => 0, 0, 1, 2, 3",
        PLANNED);
    family.add(
        "lead(Int32) | (Int32, 2, 0)",
        "The value some rows (1) later in the partition, or a default.",
        "lead(number) OVER (ORDER BY number) => 1, 2, 3, 4, 0",
        PLANNED);
    family.add(
        "lagInFrame(Int32)",
        "As `lag`, within the frame.",
        "lagInFrame(number) OVER (ORDER BY number) => 0, 0, 1, 2, 3",
        PLANNED);
    family.add(
        "leadInFrame(Int32, 0)",
        "As `lead`, within the frame.",
        "leadInFrame(number) OVER (ORDER BY number ROWS BETWEEN 1 PRECEDING AND 1 FOLLOWING) => 1, 2, 3, 4, 0",
        PLANNED);
    family.add(
        "nth_value(Int32, 2)",
        "The value in a row of the frame, counted from 1.",
        "nth_value(number, 2) OVER (ORDER BY number) => 0, 1, 1, 1, 1",
        PLANNED);
  }
}
