package io.coppice.simulation.model;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A kind of line in a script: a statement, a command of ALTER, a call of the Java API, or a
 * directive that begins with {@code @}. Its template gives both the text to draw and the pattern to
 * read it by. {@link Draws} fills the placeholders.
 */
final class Action {
  static final Pattern PLACEHOLDER = Pattern.compile("\\{(\\w+)}");

  /** The placeholders that stand for one word. */
  private static final Pattern WORD = Pattern.compile("(?i).*(table|column|number|name|partition)");

  enum Trait {
    /** A command of {@code ALTER TABLE {table}}. */
    COMMAND,
    /** It may share an ALTER with other such commands. */
    COMBINES,
    /** In an ALTER with further commands it commits by itself, so an error may leave it. */
    COMMITS_ALONE,
    /** It may return before its work is done. */
    DEFERS,
    /** It runs on every machine, because it changes only that machine's catalog. */
    EVERYWHERE,
    /** A transaction may run it. */
    TRANSACTIONAL,
    /** It may be paused at a request to ZooKeeper, while other statements run. */
    PAUSES,
    /** It comes after the inserts that were acknowledged before they were written. */
    FOLLOWS_QUEUED_ROWS,
    /** Any error may leave a part of it, which a retry completes. */
    RESUMES,
    /** A method of {@code Engine} takes the parsed statement. */
    HAS_JAVA_FORM
  }

  final String name;
  final Feature feature;
  final int weight;
  final String template;
  final Set<Trait> traits = EnumSet.noneOf(Trait.class);

  /** The methods of the Java API that it calls, as {@code Class.method}. */
  final List<String> routes = new ArrayList<>();

  Consumer<Change> effect = change -> {};
  boolean changesRows;
  Consumer<Client> performer = Client::send;
  Predicate<Draws> applies = draws -> true;

  private final Pattern pattern;
  private final List<String> placeholders = new ArrayList<>();

  /**
   * @param weight how often it is drawn, beside the other actions of its feature
   */
  Action(String name, Feature feature, int weight, String template) {
    this.name = name;
    this.feature = feature;
    this.weight = weight;
    this.template = template;
    StringBuilder regex = new StringBuilder();
    Matcher next = PLACEHOLDER.matcher(template);
    int end = 0;
    for (; next.find(); end = next.end()) {
      regex.append(Pattern.quote(template.substring(end, next.start())));
      regex.append(patternOf(next.group(1)));
      placeholders.add(next.group(1));
    }
    pattern = Pattern.compile(regex + Pattern.quote(template.substring(end)));
  }

  private static String patternOf(String placeholder) {
    if (placeholder.equals("inPartition")) {
      return "((?: IN PARTITION \\d)?)";
    }
    if (placeholder.equals("blockRows")) {
      return "(\\d, min_insert_block_size_rows = \\d)";
    }
    if (placeholder.equals("besideRows")) {
      return "((?: SETTINGS .*)?)";
    }
    if (placeholder.equals("partitions")) {
      return "((?: PARTITIONS \\d)?)";
    }
    return WORD.matcher(placeholder).matches() ? "(\\w+)" : "(.*?)";
  }

  static Action command(String name, Feature feature, int weight, String template) {
    return new Action(name, feature, weight, template).that(Trait.COMMAND, Trait.HAS_JAVA_FORM);
  }

  Action that(Trait... more) {
    traits.addAll(List.of(more));
    return this;
  }

  /** Sets its effect on the model. Without one it must change no row. */
  Action does(Consumer<Change> change) {
    effect = change;
    changesRows = true;
    return this;
  }

  /** Sets how it runs, if its text is not simply sent as SQL. */
  Action by(Consumer<Client> how, String... methods) {
    performer = how;
    routes.addAll(List.of(methods));
    return this;
  }

  /** Says in which situations it is drawn. */
  Action when(Predicate<Draws> situation) {
    applies = applies.and(situation);
    return this;
  }

  boolean is(Trait trait) {
    return traits.contains(trait);
  }

  boolean isDirective() {
    return template.startsWith("@");
  }

  /** The values of the placeholders, if a text is of this kind. */
  Optional<Map<String, String>> match(String text) {
    Matcher parts = pattern.matcher(text);
    if (!parts.matches()) {
      return Optional.empty();
    }
    Map<String, String> values = new HashMap<>();
    for (int i = 0; i < placeholders.size(); i++) {
      values.put(placeholders.get(i), parts.group(i + 1));
    }
    return Optional.of(values);
  }

  @Override
  public String toString() {
    return name;
  }
}
