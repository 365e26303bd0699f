package io.coppice.query.shard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.parts.function.FunctionCatalog;
import io.coppice.query.plan.Expressions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The table functions that read other servers. Stateless.
 *
 * <pre>
 *   cluster(name [, table [, sharding key]]), clusterAllReplicas(the same)
 *   remote(addresses [, table [, user [, password]] [, sharding key]]), remoteSecure(the same)
 *   table: db.table | 'db.table' | db, table | a table function; system.one if left out
 * </pre>
 */
public final class ShardFunctions {
  /** Their names. */
  public static final List<String> NAMES =
      List.of("cluster", "clusterAllReplicas", "remote", "remoteSecure");

  private final FunctionCall call;
  private final Environment environment;
  private final Deque<Expression> left;

  /** What the arguments mean in a statement. */
  public interface Environment {
    /** The text of a name or of a constant. */
    String text(Expression argument);

    /** A configured cluster. */
    Cluster cluster(String name);

    /** Returns if the statement may connect to an address that it has chosen itself. */
    void requireAllowed(String host, int port);

    /** The most addresses that a pattern may stand for. */
    long mostAddresses();
  }

  private ShardFunctions(FunctionCall call, Environment environment) {
    this.call = call;
    this.environment = environment;
    this.left = new ArrayDeque<>(call.arguments().stream().map(Expression::bare).toList());
  }

  /** What a call of one of the {@link #NAMES} reads. */
  public static ShardedTable table(FunctionCall call, Environment environment) {
    return new ShardFunctions(call, environment).read();
  }

  private ShardedTable read() {
    if (left.isEmpty()) {
      throw wrongArguments();
    }
    String first = environment.text(left.remove());
    Select.Source source = source();
    Cluster cluster =
        switch (call.name()) {
          case "cluster" -> environment.cluster(first);
          case "clusterAllReplicas" -> replicasAsShards(environment.cluster(first));
          default -> addressed(first, call.name().equals("remoteSecure"));
        };
    Optional<Expression> key = Optional.ofNullable(left.poll());
    if (!left.isEmpty()) {
      throw wrongArguments();
    }
    return new ShardedTable(cluster, source, key);
  }

  private Select.Source source() {
    if (left.isEmpty()) {
      return table(TableName.of("system", "one"));
    }
    Expression first = left.remove();
    if (first instanceof FunctionCall function && isTableFunction(function.name())) {
      return new Select.Source.Function(function, Optional.empty());
    }
    List<String> parts =
        first instanceof Expression.Identifier name
            ? name.parts()
            : List.of(environment.text(first).split("\\.", 2));
    if (parts.size() == 2) {
      return table(TableName.of(parts.get(0), parts.get(1)));
    }
    if (parts.size() > 2) {
      throw wrongArguments();
    }
    if (left.isEmpty()) {
      return table(TableName.of(parts.get(0)));
    }
    Optional<String> database = Optional.of(parts.get(0)).filter(name -> !name.isEmpty());
    return table(new TableName(database, environment.text(left.remove())));
  }

  private static boolean isTableFunction(String name) {
    return !FunctionCatalog.ordinary(name) || name.equals("file") || name.equals("format");
  }

  private static Select.Source table(TableName name) {
    return new Select.Source.Table(name, Optional.empty());
  }

  private static Cluster replicasAsShards(Cluster cluster) {
    Set<String> seen = new HashSet<>();
    return new Cluster(
        cluster.name(),
        cluster.shards().stream()
            .flatMap(shard -> shard.replicas().stream())
            .filter(replica -> seen.add(replica.address() + "/" + replica.defaultDatabase()))
            .map(Cluster.Shard::of)
            .toList());
  }

  private Cluster addressed(String pattern, boolean secure) {
    String user = literal().orElse("default");
    String password = literal().orElse("");
    List<Cluster.Shard> shards = new ArrayList<>();
    for (List<String> addresses : AddressPattern.shards(pattern, environment.mostAddresses())) {
      List<Cluster.Replica> replicas = new ArrayList<>();
      for (String address : addresses) {
        Cluster.Replica replica = AddressPattern.replica(address, secure ? 9440 : 9000);
        environment.requireAllowed(replica.host(), replica.port());
        replicas.add(replica.withCredentials(user, password).withSecure(secure));
      }
      shards.add(new Cluster.Shard(1, false, replicas));
    }
    return new Cluster(call.name() + "('" + pattern + "')", shards);
  }

  private Optional<String> literal() {
    return !left.isEmpty() && isText(left.peek())
        ? Optional.of(environment.text(left.remove()))
        : Optional.empty();
  }

  /** Whether an argument is made of strings alone, as a parameter is. A sharding key is not. */
  private static boolean isText(Expression argument) {
    return Expressions.any(argument, Literal.StringLiteral.class::isInstance)
        && !Expressions.any(argument, Expression.Identifier.class::isInstance);
  }

  /** Does not quote the call, which may hold a password. */
  private EngineException wrongArguments() {
    return EngineException.of(
        ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
        "wrong arguments of %s, expected %s",
        call.name(),
        call.name().startsWith("remote")
            ? "('host:port', database.table [, 'user' [, 'password']] [, sharding key])"
            : "('name', database.table [, sharding key])");
  }
}
