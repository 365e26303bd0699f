package io.coppice.query.file;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.ResultVectors;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.setting.FileKeys;
import io.coppice.language.setting.FormatKeys;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExactConversion;
import io.coppice.parts.expression.RefusedValue;
import io.coppice.parts.expression.Values;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.query.context.Conditions;
import io.coppice.query.context.Conjuncts;
import io.coppice.query.context.Context;
import io.coppice.query.exec.Batches;
import io.coppice.query.exec.OutputColumn;
import io.coppice.rowformat.parse.ValueShape;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.arrow.vector.FieldVector;

/**
 * The columns that have one value for each file: the virtual ones, and those of Hive's directories
 * {@code key=value}. Confined to one thread.
 */
final class PathColumns {
  private static final DataType TEXT = new DataType.LowCardinalityType(PlainType.STRING);
  private static final DataType TIME = new DataType.DateTimeType(Optional.empty());
  private static final String DAY = "[0-9]{4}-[0-9]{2}-[0-9]{2}";

  /** The types that the values of a key are tried as, in order. */
  private static final List<Map.Entry<Pattern, DataType>> GUESSES =
      List.of(
          Map.entry(Pattern.compile("-?[0-9]+"), PlainType.INT64),
          Map.entry(Pattern.compile("[0-9]+"), PlainType.UINT64),
          Map.entry(Pattern.compile("-?[0-9]{1,15}(\\.[0-9]+)?"), PlainType.FLOAT64),
          Map.entry(Pattern.compile("true|false"), PlainType.BOOL),
          Map.entry(Pattern.compile(DAY), PlainType.DATE),
          Map.entry(Pattern.compile(DAY + " [0-9]{2}:[0-9]{2}:[0-9]{2}"), TIME));

  private static final Pattern PADDED = Pattern.compile("-?0[0-9].*|-0");

  /** In {@code month=03} the zero only keeps the directories in order. */
  private static final Pattern CALENDAR_KEY =
      Pattern.compile("(?i)(.*_)?(month|week|day|hour|minute|second|mon?|hr|min|mm?|dd?|hh?)");

  private final Context context;
  private final TableDefinition table;
  private final Map<String, DataType> partitions = new LinkedHashMap<>();
  private final Map<String, DataType> virtual = new LinkedHashMap<>();

  /**
   * @param files the keys are those of all, and the types fit their values
   * @param table its columns hide virtual ones, and give keys their types
   */
  PathColumns(Context context, List<FileEntry> files, TableDefinition table) {
    this.context = context;
    this.table = table;
    if (!files.isEmpty() && FileKeys.USE_HIVE_PARTITIONING.in(context.settings())) {
      Set<String> keys = new TreeSet<>(HiveNames.partitions(files.get(0)).keySet());
      files.stream()
          .flatMap(file -> HiveNames.partitions(file).keySet().stream())
          .filter(key -> table.column(key).isEmpty())
          .forEach(keys::add);
      // A file of nothing but such columns has them itself.
      if (!table.storedColumns().stream().allMatch(column -> keys.contains(column.name()))) {
        for (String key : keys) {
          partitions.put(
              key,
              table.column(key).map(ColumnDefinition::type).orElseGet(() -> guess(key, files)));
        }
      }
    }
    virtual.put("_path", TEXT);
    virtual.put("_file", TEXT);
    virtual.put("_size", new DataType.NullableType(PlainType.UINT64));
    virtual.put("_time", new DataType.NullableType(TIME));
    virtual
        .keySet()
        .removeIf(name -> table.column(name).isPresent() || partitions.containsKey(name));
  }

  /** The columns of the directories, in the order of their names. */
  Map<String, DataType> partitions() {
    return partitions;
  }

  Map<String, DataType> virtual() {
    return virtual;
  }

  boolean has(String column) {
    return partitions.containsKey(column) || virtual.containsKey(column);
  }

  DataType type(String column) {
    return partitions.getOrDefault(column, virtual.get(column));
  }

  /** Whether numbers stand for some texts, one for each, and lose no digit of them. */
  private static boolean keepsNumbers(String key, Set<String> texts, DataType type) {
    boolean calendar = CALENDAR_KEY.matcher(key).matches();
    return texts.stream()
            .noneMatch(text -> PADDED.matcher(text).matches() && !(calendar && text.length() == 2))
        && (!type.isFloat() || texts.stream().allMatch(ValueShape::survivesFloat))
        && texts.stream().map(text -> new BigDecimal(text).stripTrailingZeros()).distinct().count()
            == texts.size();
  }

  private DataType guess(String key, List<FileEntry> files) {
    Set<String> all = new HashSet<>();
    files.forEach(
        file ->
            all.add(HiveNames.partitions(file).getOrDefault(key, Optional.empty()).orElse(null)));
    boolean nullable = all.remove(null);
    for (Map.Entry<Pattern, DataType> guess : GUESSES) {
      if (!all.isEmpty()
          && all.stream().allMatch(guess.getKey().asMatchPredicate())
          && (guess.getValue() == PlainType.BOOL
              || !guess.getValue().isNumber()
              || FormatKeys.COPPICE_FORMER_SCHEMA_INFERENCE.in(context.settings())
              || keepsNumbers(key, all, guess.getValue()))) {
        try {
          converted(key, List.copyOf(all), guess.getValue());
          return nullable ? new DataType.NullableType(guess.getValue()) : guess.getValue();
        } catch (RefusedValue e) {
          // A value is beyond the type's range, so the next type is tried.
        }
      }
    }
    return nullable
        ? new DataType.LowCardinalityType(new DataType.NullableType(PlainType.STRING))
        : TEXT;
  }

  /** Texts, some of which may be null, as values of a type. */
  private Values converted(String key, List<String> texts, DataType type) {
    DataType from = new DataType.NullableType(PlainType.STRING);
    try (FieldVector given = ArrowMapping.field(key, from).createVector(context.allocator())) {
      ResultVectors.write(strings(texts), from, given, texts.size());
      try (FieldVector values =
          ExactConversion.convert(
              given, from, key, type, false, context.surroundings(), context.allocator())) {
        return ScratchArrays.unlent(() -> Values.of(values, type));
      }
    }
  }

  private static Values strings(List<String> texts) {
    return ScratchArrays.unlent(
        () -> {
          Values.StringsBuilder all = new Values.StringsBuilder(texts.size());
          boolean[] nulls = new boolean[texts.size()];
          for (int i = 0; i < nulls.length; i++) {
            nulls[i] = texts.get(i) == null;
            all.add(ByteText.bytes(nulls[i] ? "" : texts.get(i)));
          }
          return all.build(NullFlags.count(nulls, nulls.length) > 0 ? nulls : null);
        });
  }

  private static Values numbers(
      List<FileEntry> files, Function<FileEntry.Facts, OptionalLong> fact) {
    long[] numbers = new long[files.size()];
    boolean[] nulls = new boolean[files.size()];
    for (int i = 0; i < numbers.length; i++) {
      OptionalLong number = fact.apply(files.get(i).fetchFacts());
      numbers[i] = number.orElse(0);
      nulls[i] = number.isEmpty();
    }
    return new Values.Longs(numbers, false, nulls);
  }

  /** The value of a column for each of some files. */
  Values values(String column, List<FileEntry> files) {
    if (partitions.containsKey(column)) {
      return partition(column, files);
    }
    return switch (column) {
      case "_path" -> strings(files.stream().map(FileEntry::path).toList());
      case "_file" ->
          strings(
              files.stream()
                  .map(FileEntry::path)
                  .map(path -> path.substring(path.lastIndexOf('/') + 1))
                  .toList());
      case "_size" -> numbers(files, FileEntry.Facts::sizeBytes);
      default ->
          numbers(
              files,
              facts ->
                  facts.modifiedMillis().stream()
                      .map(millis -> Math.floorDiv(millis, 1000))
                      .filter(seconds -> seconds >>> Integer.SIZE == 0)
                      .findAny());
    };
  }

  private Values partition(String key, List<FileEntry> files) {
    DataType type = partitions.get(key);
    List<String> texts = new ArrayList<>();
    for (FileEntry file : files) {
      Map<String, Optional<String>> own = HiveNames.partitions(file);
      if (!own.containsKey(key) && table.column(key).isPresent()) {
        throw EngineException.of(
            ErrorCode.INCORRECT_DATA,
            "%s has no directory %s=…, which the first file has; set %s = 0 to ignore such"
                + " directories",
            file.name(),
            key,
            FileKeys.USE_HIVE_PARTITIONING);
      }
      texts.add(own.getOrDefault(key, Optional.empty()).orElse(HiveNames.nullIn(type)));
    }
    try {
      return converted(key, texts, type);
    } catch (RefusedValue e) {
      throw new EngineException(
          ErrorCode.TYPE_MISMATCH,
          ("the value in a directory name %s=… is not a valid %s: %s; give that column"
                  + " another type in the structure, or rename the directory")
              .formatted(key, type.text(), e.getMessage()));
    }
  }

  /** The files for which a condition may hold. None is opened for it. */
  List<FileEntry> passing(List<FileEntry> files, Optional<Expression> filter) {
    return passing(files, filter, this::has);
  }

  /** The same for the folders of a {@link FileLocation.Listing}, by the keys that all have. */
  List<FileEntry> passingFolders(List<FileEntry> folders, Optional<Expression> filter) {
    Set<String> keys = new HashSet<>(partitions.keySet());
    folders.forEach(folder -> keys.retainAll(HiveNames.partitions(folder).keySet()));
    return passing(folders, filter, keys::contains);
  }

  private List<FileEntry> passing(
      List<FileEntry> files, Optional<Expression> filter, Predicate<String> given) {
    List<FileEntry> left = files;
    for (Expression conjunct : Conjuncts.of(context, filter)) {
      Optional<Expression> implied = implied(conjunct, given);
      if (implied.isPresent() && !left.isEmpty()) {
        left = passing(left, implied.get());
      }
    }
    return left;
  }

  /** A condition on these columns alone that holds wherever the given one does. */
  private Optional<Expression> implied(Expression condition, Predicate<String> given) {
    Set<String> names = Conjuncts.names(condition);
    if (!names.isEmpty() && names.stream().allMatch(given) && Conjuncts.movable(condition)) {
      return Optional.of(condition);
    }
    if (!(condition.bare() instanceof FunctionCall call && call.name().matches("and|or"))) {
      return Optional.empty();
    }
    List<Expression> known =
        call.arguments().stream().flatMap(one -> implied(one, given).stream()).toList();
    return call.name().equals("or") && known.size() < call.arguments().size()
        ? Optional.empty()
        : known.stream().reduce((a, b) -> FunctionCall.of(call.name(), a, b));
  }

  private List<FileEntry> passing(List<FileEntry> files, Expression condition) {
    Map<String, DataType> types = new LinkedHashMap<>();
    Conjuncts.names(condition).forEach(name -> types.put(name, type(name)));
    try (BatchMemory memory = new BatchMemory(context.allocator())) {
      List<OutputColumn> names = new ArrayList<>();
      List<BatchColumn> columns = new ArrayList<>();
      types.forEach(
          (name, type) -> {
            names.add(new OutputColumn(name, type));
            columns.add(BatchColumn.of(values(name, files), type, files.size(), memory));
          });
      ColumnBatch batch =
          new ColumnBatch(Batches.schema(names), columns, files.size(), new DictionaryResults());
      boolean[] holds =
          Conditions.compile(context, condition, types).truths(batch, context.allocator());
      return IntStream.range(0, files.size()).filter(i -> holds[i]).mapToObj(files::get).toList();
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      context.read().cancellation().check();
      return files; // the filter itself reports the error, if a row that it reads has it
    }
  }
}
