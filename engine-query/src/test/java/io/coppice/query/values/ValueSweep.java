package io.coppice.query.values;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.language.parse.Script;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * Runs rounds of checks against the oracle. {@code -Dcoppice.seed=N} chooses the rounds, and {@code
 * -Dcoppice.minutes=N} goes on for that long with the seeds that follow, through all pairs of
 * types.
 */
final class ValueSweep implements AutoCloseable {
  static final String SETTINGS = "SET allow_suspicious_low_cardinality_types = 1";

  private static final int MAX_FAULTS = Integer.getInteger("coppice.faults", 20);

  private final List<Scalar> types = Scalar.all();
  private final Engine engine;
  private final Session session;
  private final BiFunction<Check, Answer, Optional<String>> witness;
  private final List<String> faults = new ArrayList<>();
  private final Map<Check.Way, Integer> answered = new EnumMap<>(Check.Way.class);
  private int refused;

  /**
   * @param witness sees each check with its answer, and tells what else is wrong with it
   */
  ValueSweep(Path directory, BiFunction<Check, Answer, Optional<String>> witness) {
    this.engine = Engine.open(EngineConfig.at(directory).withDurability(Durability.FAST));
    this.session = new Session(engine);
    this.witness = witness;
    // The oracle describes the conversions themselves, which MODIFY COLUMN would refuse.
    assertThat(ask(List.of(SETTINGS, "SET coppice_allow_value_loss = 1")).refused()).isFalse();
  }

  /** Runs so many rounds, and fails if an answer is wrong. */
  void run(int rounds) {
    long seed = Seeds.seed();
    long minutes = Long.getLong("coppice.minutes", 0);
    long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(minutes);
    int done = 0;
    do {
      System.out.println("-Dcoppice.seed=" + seed);
      for (Round round : rounds(seed++)) {
        if (faults.size() >= MAX_FAULTS
            || (minutes > 0 ? System.nanoTime() - end >= 0 : done == rounds)) {
          break;
        }
        run(round);
        done++;
      }
    } while (faults.size() < MAX_FAULTS && System.nanoTime() - end < 0);
    System.out.printf("%s rounds; %s checks refused; answered: %s%n", done, refused, answered);
    assertThat(faults).isEmpty();
    assertThat(answered).as("ways with an answer").containsKeys(Check.Way.values());
  }

  /**
   * Every pair of types once, each in a container by chance. The types take turns, so the first
   * rounds have them all. Related types come first, because most faults lie between them.
   */
  private List<Round> rounds(long seed) {
    Random random = new Random(seed);
    List<List<Scalar>> partners = new ArrayList<>();
    for (Scalar type : types) {
      List<Scalar> others = new ArrayList<>(types);
      Collections.shuffle(others, random);
      others.sort((x, y) -> Boolean.compare(type.relatedTo(y), type.relatedTo(x)));
      Collections.swap(
          others, 1, 1 + random.nextInt(others.size() - 1)); // an early turn for any pair

      partners.add(others);
    }
    List<Round> rounds = new ArrayList<>();
    for (int turn = 0; turn < types.size(); turn++) {
      for (int i = 0; i < types.size(); i++) {
        Scalar a = types.get(i);
        Scalar b = partners.get(i).get(turn);
        List<Shape> shapes =
            Arrays.stream(Shape.values())
                .filter(shape -> shape.holds(a) && shape.holds(b))
                .toList();
        rounds.add(
            Round.of(
                a,
                b,
                random.nextInt(4) == 0 ? Shape.BARE : shapes.get(random.nextInt(shapes.size())),
                random.nextLong()));
      }
    }
    return rounds;
  }

  private void run(Round round) {
    Random random = new Random(round.seed());
    List<String> tables =
        Stream.concat(
                round.table("a", round.a(), round.left(), random).stream(),
                round.table("b", round.b(), round.right(), random).stream())
            .toList();
    List<Check> checks = new ArrayList<>();
    checks.add(
        new Check(
            Check.Way.LOAD,
            round,
            tables,
            answer -> answer.refused() ? Optional.of("it is refused") : Optional.empty()));
    checks.addAll(StoreChecks.of(round, random));
    checks.addAll(ComparisonChecks.of(round, random));
    for (Check check : checks) {
      Answer answer = ask(check.statements());
      if (answer.refused()) {
        refused++;
      } else {
        answered.merge(check.way(), 1, Integer::sum);
      }
      Optional<String> seen = witness.apply(check, answer);
      Optional<String> fault =
          answer.code() == ErrorCode.LOGICAL_ERROR.number()
              ? Optional.of("it ends in an internal error")
              : check.fault().apply(answer).or(() -> seen);
      if (fault.isPresent()) {
        faults.add(check + ": " + fault.get());
        System.out.printf(
            "FAULT %s: %s%n  answer %s%n%s;%n%s;%n",
            check,
            fault.get(),
            answer,
            String.join(";\n", tables),
            String.join(";\n", check.statements()));
      }
    }
  }

  private Answer ask(List<String> statements) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (String sql : statements) {
      try (QueryResult result = session.execute(new Script(sql).next().orElseThrow())) {
        if (result.givesRows()) {
          try (BatchWriter writer =
              BatchWriter.open(
                  DataFormat.TSV, out, result.schema(), result.zone(), engine.allocator())) {
            while (result.next()) {
              writer.write(result.batch());
            }
          }
        }
      } catch (EngineException e) {
        return new Answer(List.of(), e.code().number(), e.getMessage());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      } catch (RuntimeException e) {
        return new Answer(
            List.of(),
            ErrorCode.LOGICAL_ERROR.number(),
            e + " at " + Arrays.stream(e.getStackTrace()).limit(5).toList());
      }
    }
    return new Answer(out.toString(UTF_8).lines().toList(), 0, "");
  }

  @Override
  public void close() {
    engine.close();
  }
}
