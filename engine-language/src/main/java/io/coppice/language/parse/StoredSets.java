package io.coppice.language.parse;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.TableName;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * The large sets of a mutation. A command names a set by its digest. The members follow the
 * commands as lines of comment, so they go wherever the mutation's text goes, and are never parsed.
 * A program that does not know the format fails at the function. Stateless.
 *
 * <pre>
 * (DELETE WHERE id IN __set1('DIGEST'))
 * -- coppice sets 1                       a replicated table adds the names of its znodes
 * -- DIGEST MEMBERS                       one line for each set, as PackedSet encodes it
 * </pre>
 */
@Internal
public final class StoredSets {
  private static final String FUNCTION = "__set1";
  private static final String HEADER = "\n-- coppice sets 1";
  private static final String LINE = "\n-- ";

  private StoredSets() {}

  /** The encoded members of a set: a range of a text that is too long to copy. */
  public record Members(String text, int from, int to) implements Literal.StringLiteral.Scope {
    @Override
    public String toString() {
      return (to - from) + " characters";
    }
  }

  /** The right side of IN for a set. */
  public static Expression call(String digest, Optional<Members> members) {
    return FunctionCall.of(FUNCTION, new Literal.StringLiteral(digest, members.map(one -> one)));
  }

  /** The digest of the set that an expression names, if it names one. */
  public static Optional<String> digest(Expression expression) {
    return name(expression).map(Literal.StringLiteral::value);
  }

  /** The members of the set that an expression names, if it has them. */
  public static Optional<Members> members(Expression expression) {
    return name(expression)
        .flatMap(Literal.StringLiteral::scope)
        .filter(Members.class::isInstance)
        .map(Members.class::cast);
  }

  private static Optional<Literal.StringLiteral> name(Expression expression) {
    return expression.bare() instanceof FunctionCall call
            && call.name().equals(FUNCTION)
            && call.arguments().size() == 1
            && call.arguments().get(0) instanceof Literal.StringLiteral name
        ? Optional.of(name)
        : Optional.empty();
  }

  /** The text of commands as a mutation stores it. {@link Parser#alterCommands} reads it. */
  public static String text(List<Alter.Command> commands) {
    String sql = String.join(", ", commands.stream().map(one -> "(" + one.text() + ")").toList());
    if (!mayBeIn(sql)) {
      return sql;
    }
    Map<String, Members> sets = new TreeMap<>();
    replacingCalls(
        commands,
        call -> {
          members(call).ifPresent(members -> sets.put(digest(call).orElseThrow(), members));
          return call;
        });
    StringBuilder out = new StringBuilder(sql).append(sets.isEmpty() ? "" : HEADER);
    sets.forEach(
        (digest, set) -> out.append(LINE + digest + " ").append(set.text(), set.from(), set.to()));
    return out.toString();
  }

  /** The SQL of a mutation's text. */
  public static String commands(String text) {
    int header = text.indexOf(HEADER);
    return header < 0 ? text : text.substring(0, header);
  }

  /** The rest of the header's line. It is absent if the mutation has no set. */
  public static Optional<String> location(String text) {
    int header = text.indexOf(HEADER);
    return header < 0
        ? Optional.empty()
        : Optional.of(text.substring(header + HEADER.length(), membersOffset(text)));
  }

  /** Where the lines with members begin; the length of a text without any. */
  public static int membersOffset(String text) {
    int header = text.indexOf(HEADER);
    return header < 0 ? text.length() : lineEnd(text, header + 1);
  }

  /** The text without the lines with members. */
  public static String withoutMembers(String text) {
    return text.substring(0, membersOffset(text));
  }

  /** Whether the SQL of commands may name a set. */
  public static boolean mayBeIn(String sql) {
    return sql.contains(FUNCTION);
  }

  public static boolean hasMembers(String text) {
    return membersOffset(text) < text.length();
  }

  /** Gives parsed commands the members that follow them in their text. */
  static List<Alter.Command> withMembers(List<Alter.Command> commands, String text) {
    Map<String, Members> sets = new HashMap<>();
    for (int start = membersOffset(text); start < text.length(); ) {
      int end = lineEnd(text, start + 1);
      int space = text.indexOf(' ', start + LINE.length());
      if (!text.startsWith(LINE, start) || space < 0 || space > end) {
        throw new EngineException(
            ErrorCode.CORRUPTED_DATA,
            "a stored mutation is damaged: the results of its subqueries cannot be read; stop it with KILL MUTATION");
      }
      sets.put(text.substring(start + LINE.length(), space), new Members(text, space + 1, end));
      start = end;
    }
    return sets.isEmpty()
        ? commands
        : replacingCalls(
            commands,
            call ->
                digest(call).map(id -> call(id, Optional.ofNullable(sets.get(id)))).orElse(call));
  }

  private static int lineEnd(String text, int from) {
    int end = text.indexOf('\n', from);
    return end < 0 ? text.length() : end;
  }

  private static List<Alter.Command> replacingCalls(
      List<Alter.Command> commands, Function<FunctionCall, Expression> replacement) {
    Alter alter = new Alter(TableName.of("t"), commands, Map.of());
    return ((Alter) Parser.replacingCalls(alter, replacement)).commands();
  }
}
