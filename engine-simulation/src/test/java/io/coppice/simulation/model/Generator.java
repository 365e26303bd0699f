package io.coppice.simulation.model;

import io.coppice.simulation.model.Action.Trait;
import io.coppice.simulation.model.Script.Storage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Draws the lines of a script while it runs. A seed chooses the kind of table, an engine, a few
 * features and some of their actions.
 */
final class Generator {
  private static final int LINES = 28;

  /** With more states than this, all work is finished so that a read can tell them apart. */
  private static final int MAX_STATES = 12;

  /** A sequel can have one of its own. */
  private static final int MAX_SEQUELS = 2;

  private static final int MAX_KEY_STATES = 30;

  /** A seed draws most from one of these. Those that keep the most state come most often. */
  private static final List<Feature> FOCUSES =
      Stream.concat(
              Stream.of(Feature.values())
                  .filter(
                      feature ->
                          !Set.of(Feature.BASIC, Feature.VIEWS, Feature.CRASHES, Feature.LAG)
                              .contains(feature)),
              Stream.of(
                  Feature.BACKUPS,
                  Feature.BACKUPS,
                  Feature.BACKUPS,
                  Feature.BACKUPS,
                  Feature.TRANSACTIONS,
                  Feature.TRANSACTIONS,
                  Feature.DETACH,
                  Feature.DETACH,
                  Feature.COPIES,
                  Feature.COPIES,
                  Feature.COPIES,
                  Feature.TTL,
                  Feature.RETRIES))
          .toList();

  final Script.World world;
  final Set<Feature> features = EnumSet.of(Feature.BASIC);

  private final SplittableRandom random;
  private final Fold fold;

  /** For each feature, its actions as often as their weights say. */
  private final List<List<Action>> groups = new ArrayList<>();

  private final double deferring;
  private final Deque<String> planned = new ArrayDeque<>();
  private ModelRun run;
  private Draws draws;
  private Sequels sequels;
  private int sequelCount;
  private String lastMachine = "a";

  Generator(long seed) {
    random = new SplittableRandom(seed).split();
    Feature focus = FOCUSES.get(random.nextInt(FOCUSES.size()));
    double kind = random.nextDouble();
    // Parts that move have the most ways to go wrong where each replica has its own copies.
    double plain = focus == Feature.DETACH || focus == Feature.COPIES ? 0.2 : 0.42;
    Storage storage =
        kind < plain ? Storage.PLAIN : kind < 0.92 ? Storage.REPLICATED : Storage.SHARED;
    world =
        new Script.World(storage, storage == Storage.PLAIN ? 1 : 2 + random.nextInt(5) / 4, seed);
    fold =
        random.nextInt(20) < 11
            ? Fold.NONE
            : List.of(Fold.REPLACING, Fold.SUMMING, Fold.SUMMING, Fold.COLLAPSING)
                .get(random.nextInt(4));
    features.add(focus);
    for (int count = 3 + random.nextInt(3); features.size() < count; ) {
      features.add(Feature.values()[random.nextInt(Feature.values().length)]);
    }
    maybeAdd(
        Feature.RETRIES,
        features.contains(Feature.TRANSACTIONS) || features.contains(Feature.BACKUPS) ? 0.5 : 0.1);
    maybeAdd(Feature.MUTATIONS, features.contains(Feature.TTL) ? 0.6 : 0.3);
    maybeAdd(Feature.CRASHES, 0.2);
    maybeAdd(Feature.LAG, world.replicated() ? 0.6 : 0);
    if (features.contains(Feature.FREEZE)) {
      features.add(Feature.DETACH);
    }
    deferring = random.nextBoolean() ? 0.9 : 0.5;
    features.forEach(this::addActions);
    addActions(focus);
    addActions(focus);
  }

  private void maybeAdd(Feature feature, double probability) {
    if (random.nextDouble() < probability) {
      features.add(feature);
    }
  }

  /** Each seed leaves out some rare actions, and takes others more often. */
  private void addActions(Feature feature) {
    List<Action> group = new ArrayList<>();
    for (Action action : Actions.ALL) {
      if (action.feature == feature) {
        int times = action.weight * (action.weight > 3 ? 1 + random.nextInt(2) : random.nextInt(3));
        Stream.generate(() -> action).limit(times).forEach(group::add);
      }
    }
    if (!group.isEmpty() && feature != Feature.VIEWS) {
      groups.add(group);
    }
  }

  /** Draws and runs a whole script. */
  void play(ModelRun modelRun) {
    run = modelRun;
    draws =
        new Draws(
            random, run, fold == Fold.NONE ? List.of(4, 12, 30, 30).get(random.nextInt(4)) : 20);
    sequels = new Sequels(run, draws, features);
    new Setup(draws, world, features, fold)
        .lines()
        .forEach(text -> run.run(Line.parse("a> " + text)));
    for (int i = random.nextInt(3); i >= 0; i--) {
      open(i == 2 ? "u" : "t");
    }
    for (int i = 0; i < LINES || (i < 2 * LINES && !planned.isEmpty()); i++) {
      if (run.model.states().size() > MAX_STATES) {
        send("a> " + WorkActions.REST);
      }
      limitStates();
      if (planned.isEmpty()) {
        sequelCount = 0;
      }
      send(planned.isEmpty() ? next() : planned.remove());
    }
  }

  /** The first rows of a table get its first block numbers, so they come by any of the routes. */
  private void open(String table) {
    List<Action> routes =
        groups.stream()
            .flatMap(List::stream)
            .filter(action -> action.feature != Feature.BASIC)
            .filter(action -> action.template.matches("INSERT .*\\{rows}"))
            .toList();
    Action insert =
        !routes.isEmpty() && draws.chance(0.7) ? draws.any(routes) : Actions.named("INSERT");
    draws.at("a", 0, table);
    sequelCount = MAX_SEQUELS - 1;
    send("a> " + draws.fill(insert.template));
    while (!planned.isEmpty()) {
      limitStates();
      send(planned.remove());
    }
    limitStates();
  }

  /** Rows that may be folded in too many ways are merged. */
  private void limitStates() {
    Line last = run.lines.get(run.lines.size() - 1);
    if (!run.transactions.isEmpty()
        || !run.isAlone()
        || !last.action().changesRows
        || last.has("OPTIMIZE.*")) {
      return;
    }
    List<String> crowded =
        run.model.states().get(0).tables.entrySet().stream()
            .filter(
                table ->
                    table.getValue().keys.values().stream()
                        .anyMatch(rows -> rows.states().size() > MAX_KEY_STATES))
            .map(Map.Entry::getKey)
            .toList();
    for (String table : crowded) {
      run.run(Line.parse("a> " + WorkActions.REST));
      run.run(Line.parse("a> OPTIMIZE TABLE " + table + " FINAL"));
    }
  }

  private void send(String text) {
    Line line = Line.parse(text);
    boolean rested = run.isAtRest();
    int count = run.lines.size();
    run.run(line);
    sequels.note(line);
    if (planned.isEmpty() && run.lines.size() > count && sequelCount++ < MAX_SEQUELS) {
      planned.addAll(sequels.after(line, rested));
    }
  }

  private String moved(Line line) {
    String machine = line.get("table").equals(Reads.COPY) ? "a" : machine();
    return machine + "> " + (line.java() ? "java " : "") + line.text();
  }

  private String machine() {
    if (!draws.chance(0.5)) {
      lastMachine = draws.any(run.machines.all).name();
    }
    return lastMachine;
  }

  private String next() {
    while (true) {
      Action action =
          features.contains(Feature.VIEWS) && draws.chance(0.02)
              ? Actions.named("MODIFY QUERY")
              : draws.any(draws.any(groups));
      int session = session(action);
      String machine =
          run.transactions.containsKey(session)
              ? run.transactions.get(session).client.machine.name()
              : machine();
      Optional<String> line =
          draws.chance(0.05) ? repeated() : draw(action, machine, session, table(action, machine));
      if (line.isPresent()) {
        return line.get();
      }
    }
  }

  private int session(Action action) {
    if (action.feature == Feature.TRANSACTIONS) {
      return action.name.equals("BEGIN") || run.transactions.isEmpty()
          ? draws.any(1, 1, 1, 2)
          : draws.any(run.transactions.keySet());
    }
    boolean fits =
        action.is(Trait.TRANSACTIONAL)
            && (action.name.contains("INSERT") || !world.replicated() || draws.chance(0.05));
    return fits && !run.transactions.isEmpty() && draws.chance(0.6)
        ? draws.any(run.transactions.keySet())
        : 0;
  }

  private String table(Action action, String machine) {
    if (action.name.equals("MODIFY QUERY")) {
      return "feed";
    }
    if (action.name.equals("RESTORE") && machine.equals("a") && draws.chance(0.2)) {
      return Reads.COPY;
    }
    if (action.name.startsWith("OPTIMIZE")
        && features.contains(Feature.VIEWS)
        && draws.chance(0.1)) {
      return State.TARGET;
    }
    boolean two =
        Stream.of(Feature.COPIES, Feature.BACKUPS, Feature.TRANSACTIONS, Feature.CATALOG)
            .anyMatch(features::contains);
    return draws.chance(two ? 0.25 : 0.03) ? "u" : "t";
  }

  /** An earlier statement that moves parts comes again. */
  private Optional<String> repeated() {
    List<Line> earlier =
        run.lines.stream()
            .filter(line -> line.has("RESTORE.*|ATTACH .*|REPLACE PARTITION|BACKUP.*"))
            .toList();
    return earlier.isEmpty() ? Optional.empty() : Optional.of(moved(draws.any(earlier)));
  }

  private Optional<String> draw(Action action, String machine, int session, String table) {
    String client = machine + (session == 0 ? "" : session) + "> ";
    draws.at(machine, session, table);
    try {
      if (!action.applies.test(draws)) {
        return Optional.empty();
      }
      double retrying = features.contains(Feature.RETRIES) ? 0.4 : world.replicated() ? 0.08 : 0;
      if (action.template.endsWith("{rows}")
          && draws.chance(session == 0 ? retrying : 2 * retrying)) {
        return Optional.of(client + sequels.retry(sequels.anyInsert(session), machine, session));
      }
      String text = action.is(Trait.COMMAND) ? alter(action) : draws.fill(action.template);
      if (action.is(Trait.DEFERS) && session == 0) {
        text += waiting(action);
      }
      boolean java =
          action.is(Trait.HAS_JAVA_FORM)
              && session == 0
              && !text.contains("(SELECT k ")
              && draws.chance(0.1);
      Line line = Line.parse(client + (java ? "java " : "") + text);
      if (!line.action().template.equals(action.template)) {
        throw new IllegalStateException(
            line + " is read as " + line.action() + ", not as " + action);
      }
      List<String> lines = sequels.around(line);
      planned.addAll(lines.subList(1, lines.size()));
      return Optional.of(lines.get(0));
    } catch (Draws.NothingFits e) {
      return Optional.empty();
    }
  }

  private String alter(Action first) {
    String table = "ALTER TABLE " + draws.table() + " ";
    List<String> commands = new ArrayList<>(List.of(draws.fill(first.template)));
    while (first.is(Trait.COMBINES)
        && !draws.inTransaction()
        && commands.size() < 3
        && draws.chance(
            first.name.equals("DETACH PARTITION")
                ? 0.35
                : first.is(Trait.COMMITS_ALONE) ? 0.2 : 0.12)) {
      draws.after(Line.parse("a> " + table + "(" + String.join("), (", commands) + ")"));
      Action next =
          draws.any(
              draws.chance(0.5)
                  ? groups.stream().filter(group -> group.contains(first)).findFirst().orElseThrow()
                  : draws.any(groups));
      if (first.name.equals("DETACH PARTITION") && commands.size() == 1 && draws.chance(0.5)) {
        commands.add(commands.get(0).replace("DETACH", "ATTACH"));
      } else if (next.is(Trait.COMBINES)
          && (next.is(Trait.COMMITS_ALONE) || next.applies.test(draws))) {
        commands.add(draws.fill(next.template));
      }
    }
    if (commands.size() > 1) {
      commands.replaceAll(
          command -> command.replace(RowActions.KILLABLE, "")); // all would be killed
    }
    return table
        + (commands.size() == 1 ? commands.get(0) : "(" + String.join("), (", commands) + ")");
  }

  private String waiting(Action action) {
    if (!draws.chance(deferring)) {
      return "";
    }
    String lightweight = action.name.equals("DELETE FROM") ? ", lightweight_deletes_sync = 0" : "";
    String recompute =
        action.name.matches("MODIFY.* TTL") && draws.chance(0.4)
            ? ", materialize_ttl_after_modify = 0"
            : "";
    return " SETTINGS alter_sync = 0, mutations_sync = 0" + lightweight + recompute;
  }
}
