package io.coppice.rowformat.read;

import io.coppice.parts.table.InputNames;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import io.coppice.parts.text.StructureReader;
import io.coppice.rowformat.parse.InferredType;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The columns of several inputs of text, inferred from all their values at once. Whether a first
 * line is a header is also decided with the other inputs in view. Confined to one thread.
 */
public final class TextSamples {
  /** What an input shows of its names. */
  public enum Names {
    /** Those of JSON, whose case counts. */
    EXACT,
    STATED,
    GUESSED,
    /** Guessed only from its words, above strings. */
    BY_WORDS,
    NOT_SEEN
  }

  /**
   * The values at the start of one input.
   *
   * @param named the columns if it has names; none if it cannot have any
   * @param unnamed the columns if its first line is a row
   * @param rowsHash tells the lines below the first from those of other inputs; 0 if it looks like
   *     an export without a header
   */
  public record Sample(
      Names names, Map<String, InferredType> named, List<InferredType> unnamed, int rowsHash) {}

  private final FormatSettings settings;
  private final List<Sample> undecided = new ArrayList<>();
  private final Map<String, InferredType> columns = new LinkedHashMap<>();

  /** The values of each column in the first input where they are not texts. */
  private final Map<String, InferredType> typed = new HashMap<>();

  private boolean objects;
  private boolean guessed;
  private boolean doubtful;

  private boolean conflicts;

  /**
   * Whether other inputs may turn a column of the first into a String under the former types too.
   */
  private final boolean widensToString;

  /** Whether an input lacks the header of the first, so that its texts may be another header. */
  private boolean strayHeader;

  /** The first input, or null; and its own columns. */
  private Sample first;

  private final Map<String, InferredType> firstColumns = new HashMap<>();

  public TextSamples(FormatSettings settings, boolean widensToString) {
    this.widensToString = widensToString;
    this.settings = settings;
  }

  public void add(Sample given) {
    Sample sample = given.names() == Names.BY_WORDS ? judged(given) : given;
    first = first == null ? sample : first;
    objects |= sample.names() == Names.EXACT;
    if (sample.unnamed().isEmpty()) {
      addNamed(sample);
    } else {
      undecided.add(sample);
    }
  }

  /** After a first input without a header, words alone make none. Among many rows, some look so. */
  private Sample judged(Sample sample) {
    boolean row =
        first != null
            && first.names() == Names.NOT_SEEN
            && !first.named().keySet().equals(sample.named().keySet());
    return new Sample(
        row ? Names.NOT_SEEN : Names.GUESSED, sample.named(), sample.unnamed(), sample.rowsHash());
  }

  @SuppressWarnings("ReferenceEquality") // two inputs may have equal samples
  private boolean isFirst(Sample sample) {
    return sample == first;
  }

  private void addColumn(Sample sample, String name, InferredType values) {
    columns.computeIfAbsent(name, any -> new InferredType(settings)).addAll(values);
    if (!values.isText() && !values.isUnknown()) {
      typed.putIfAbsent(name, values);
    }
    if (isFirst(sample)) {
      firstColumns.put(name, values);
    }
  }

  private void addNamed(Sample sample) {
    List<String> own = List.copyOf(sample.named().keySet());
    List<String> names =
        sample.names() == Names.EXACT ? own : InputNames.matched(own, columns.keySet());
    for (int i = 0; i < own.size(); i++) {
      addColumn(sample, names.get(i), sample.named().get(own.get(i)));
    }
  }

  /** Whether at least half of a line's fields are among some folded names of columns. */
  static boolean sharesNames(Collection<String> line, Set<String> known) {
    long count =
        line.stream()
            .map(InputNames::folded)
            .filter(name -> known.contains(name) && !name.matches("c[0-9]+"))
            .count();
    return count > 0 && 2 * count >= line.size();
  }

  /** Whether all inputs begin with one line of texts, and go on differently. */
  private boolean repeatFirstLine() {
    return undecided.stream().map(one -> one.named().keySet()).distinct().count() == 1
        && undecided.get(0).named().size() > 1
        && undecided.stream().noneMatch(one -> one.rowsHash() == 0)
        && undecided.stream().map(Sample::rowsHash).distinct().count() > 1;
  }

  private void decide() {
    Set<String> known = new HashSet<>();
    columns.keySet().forEach(name -> known.add(InputNames.folded(name)));
    boolean repeated = repeatFirstLine();
    boolean headless =
        settings.is(FormatSetting.FORMER_INFERENCE)
            && first != null
            && first.names() == Names.NOT_SEEN;
    undecided.stream()
        .filter(one -> repeated || one.names() == Names.GUESSED)
        .forEach(one -> one.named().keySet().forEach(name -> known.add(InputNames.folded(name))));
    Map<Boolean, List<Sample>> headed =
        undecided.stream()
            .collect(
                Collectors.partitioningBy(
                    one ->
                        !headless
                            && (one.names() == Names.GUESSED
                                || sharesNames(one.named().keySet(), known)
                                || isHeaderAlone(one, known))));
    List<Sample> bare = new ArrayList<>(headed.get(false));
    Map<Set<String>, Long> headerCounts =
        headed.get(true).stream()
            .collect(Collectors.groupingBy(one -> one.named().keySet(), Collectors.counting()));
    for (Sample sample : headed.get(true)) {
      if (!isFirst(sample)
          && headerCounts.get(sample.named().keySet()) == 1
          && isRefuted(sample, headed.get(false))) {
        bare.add(sample);
      } else {
        addNamed(sample);
        guessed = true;
      }
    }
    strayHeader = !firstColumns.isEmpty() && !bare.isEmpty();
    List<String> names = List.copyOf(columns.keySet());
    boolean variable =
        settings.is(FormatSetting.CSV_VARIABLE_COLUMNS)
            || settings.is(FormatSetting.TSV_VARIABLE_COLUMNS);
    for (Sample sample : bare) {
      if (!variable && !columns.isEmpty() && sample.unnamed().size() != columns.size()) {
        continue; // reading reports such an input, unless the query skips it
      }
      doubtful |= sample.named().size() > 1 && sample.rowsHash() != 0;
      for (int i = 0; i < sample.unnamed().size(); i++) {
        addColumn(sample, i < names.size() ? names.get(i) : "c" + (i + 1), sample.unnamed().get(i));
      }
    }
    undecided.clear();
  }

  /** Above no values, one known name is enough. */
  private static boolean isHeaderAlone(Sample sample, Set<String> known) {
    return sample.named().values().stream().allMatch(InferredType::isUnknown)
        && sample.named().keySet().stream().anyMatch(name -> sharesNames(List.of(name), known));
  }

  /** Whether inputs without a header have texts wherever this one has a text above numbers. */
  private static boolean isRefuted(Sample sample, List<Sample> bare) {
    List<InferredType> own = List.copyOf(sample.named().values());
    return sample.names() == Names.GUESSED
        && !own.stream().allMatch(InferredType::isText)
        && IntStream.range(0, own.size())
            .allMatch(
                i ->
                    own.get(i).isText()
                        || bare.stream()
                            .anyMatch(
                                one ->
                                    one.unnamed().size() == own.size()
                                        && one.unnamed().get(i).isText()));
  }

  /**
   * The columns as a CREATE TABLE has them; empty without a sample.
   *
   * @param name of the inputs, for the note on their header
   */
  public Optional<String> structure(String name) {
    decide();
    if (guessed) {
      settings.note(
          name, "the first line was taken for a header; if it is a row, give a structure");
    } else if (doubtful) {
      settings.note(
          name, "the first line was taken for a row; if it is a header, use CSVWithNames ");
    }
    Map<String, String> types = new LinkedHashMap<>();
    columns.forEach(
        (column, type) -> {
          InferredType own = firstColumns.getOrDefault(column, type);
          boolean kept =
              own.becomesStringIn(type)
                  && (strayHeader || !(widensToString || settings.infersNewTypes()));
          if (!kept && typed.containsKey(column) && typed.get(column).becomesStringIn(type)) {
            settings.note(
                name,
                "column "
                    + column
                    + " has other values in some files and texts in others, so it is read as String; a structure gives another type");
          }
          conflicts |= kept;
          types.put(column, (kept ? own : type).columnText());
        });
    if (types.isEmpty()) {
      return Optional.empty();
    }
    TextStructure.hints(settings).forEach(objects ? types::put : types::replace);
    return Optional.of(
        StructureReader.columns(List.copyOf(types.keySet()), List.copyOf(types.values())));
  }

  /** Whether {@link #structure} kept a type of the first input that another contradicts. */
  public boolean hasConflicts() {
    return conflicts;
  }
}
