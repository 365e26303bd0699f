package io.coppice.query.function;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.SampleColumns;
import io.coppice.fixtures.SampleColumns.Call;
import io.coppice.parts.function.FunctionDeclaration;
import io.coppice.parts.function.FunctionDeclaration.Kind;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** An engine with a table of sample columns, and the queries that call functions on it. */
final class DeclaredCalls implements AutoCloseable {
  static final int ROWS = 60;
  static final List<String> TABLE =
      Stream.concat(SampleColumns.table("samples", ROWS).stream(), SampleColumns.lookups().stream())
          .toList();

  final Engine engine;
  final Session session;

  DeclaredCalls() throws IOException {
    this(EngineConfig.on(new SimDisk(1)));
  }

  DeclaredCalls(EngineConfig config) throws IOException {
    engine =
        Engine.open(
            config.withDistribution(config.distribution().withMacros(Map.of("shard", "01"))));
    session = new Session(engine);
    for (String statement : TABLE) {
      Texts.tsv(session, engine.allocator(), statement);
    }
  }

  static List<Call> of(FunctionDeclaration function) {
    return function.signatures().stream().map(SampleColumns::call).toList();
  }

  /** The places of the arguments that are columns of a type which can be Nullable. */
  static int[] scalarColumns(Call call) {
    return IntStream.range(0, call.arguments().size())
        .filter(
            i ->
                call.arguments()
                    .get(i)
                    .kind()
                    .filter(
                        kind ->
                            !kind.type().matches("(Array|Map|Tuple|Aggregate|Variant|Dynamic).*"))
                    .isPresent())
        .toArray();
  }

  /** The call with NULL in one of its columns, in the rows whose id is a multiple of 3. */
  static Call withNulls(Call call, int index) {
    return call.with(index, "if(id % 3 = 0, NULL, " + call.arguments().get(index).sql() + ")");
  }

  /**
   * The call with each of its columns as a Dynamic and as a Variant, both with NULLs, and replaced
   * by JSON.
   */
  static List<Call> semiStructured(Call call) {
    List<Call> calls = new ArrayList<>();
    for (int i = 0; i < call.arguments().size(); i++) {
      SampleColumns.Argument argument = call.arguments().get(i);
      String type = argument.kind().map(SampleColumns.Kind::type).orElse("Dynamic");
      if (!type.matches("(Variant|Dynamic).*")) {
        for (String holder :
            List.of("Dynamic", "Variant(" + type.replaceFirst("^Nullable\\((.*)\\)", "$1") + ")")) {
          calls.add(
              call.with(i, "if(id % 3 = 0, NULL, CAST(" + argument.sql() + ", '" + holder + "'))"));
        }
        calls.add(call.with(i, "c_JSON0"));
      }
    }
    return calls;
  }

  /** The query of a call, with the result's type if {@code typed}. */
  static String query(FunctionDeclaration function, Call call, boolean typed) {
    String value = call.sql() + (function.kind() == Kind.WINDOW ? " OVER (ORDER BY id)" : "");
    String rest = function.kind() == Kind.AGGREGATE ? "" : " ORDER BY id";
    if (function.name().equals("grouping")) {
      rest = " GROUP BY ROLLUP(" + call.arguments().get(0).sql() + ") ORDER BY v";
    }
    return "SELECT " + value + " AS v" + (typed ? ", toTypeName(v)" : "") + " FROM samples" + rest;
  }

  /** Rows of one value in the format Values, as examples write them. */
  static String asExample(String rows) {
    String inner = rows.strip().replaceAll("^\\(|\\)$", "");
    return inner.startsWith("[") ? inner : inner.replaceAll("(?<=\\d)\\),\\((?=\\d)", ", ");
  }

  /** The result of a query, or its error. */
  String answer(String query, DataFormat format) {
    try {
      return Texts.text(session, engine.allocator(), query, format);
    } catch (EngineException e) {
      return "error: " + e.getMessage();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  String answer(String query) {
    return answer(query, DataFormat.TSV);
  }

  @Override
  public void close() throws IOException {
    engine.close();
  }
}
