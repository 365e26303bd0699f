package io.coppice.query.file;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.InputNames;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.source.ReaderRows;
import io.coppice.rowformat.columnar.ColumnarFile;
import io.coppice.rowformat.read.ColumnarInput;
import io.coppice.rowformat.read.TextSamples;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The columns that one file shows: their types, or a sample of their values.
 *
 * @param valueless the columns that have nothing but NULLs, so that their types prove nothing
 * @param text whether the file is text, of which a String can take any value
 */
record FileColumns(
    String name,
    Map<String, DataType> types,
    Set<String> valueless,
    boolean text,
    Optional<TextSamples.Sample> sample) {
  static FileColumns of(String name, ColumnarFile file) {
    Map<String, DataType> types = new LinkedHashMap<>();
    file.columns().keySet().forEach(column -> types.put(column, file.knownType(column)));
    return new FileColumns(
        name,
        types,
        types.keySet().stream()
            .filter(column -> !file.mayHaveValues(column))
            .collect(Collectors.toSet()),
        false,
        Optional.empty());
  }

  static FileColumns of(String name, String structure, boolean text) {
    Map<String, DataType> types = new LinkedHashMap<>();
    ReaderRows.table(structure)
        .columns()
        .forEach(column -> types.put(column.name(), column.type()));
    return new FileColumns(name, types, Set.of(), text, Optional.empty());
  }

  /** Whether the former inference parses a file's strings as the type of the files before. */
  static boolean isParsed(DataType own, DataType known, FormatSettings settings) {
    return settings.is(FormatSetting.FORMER_INFERENCE)
        && own.bare() == PlainType.STRING
        && FileTypes.isPrintable(known.bare());
  }

  /**
   * Refuses the file if reading some columns in their inferred types could change a value.
   *
   * @param exact whether the file's reader refuses NULLs and digits that a type lacks
   */
  void requireFit(
      TableDefinition table, List<OutputColumn> read, boolean exact, FormatSettings settings) {
    List<String> own = List.copyOf(types.keySet());
    List<String> matched =
        InputNames.matched(own, table.columns().stream().map(ColumnDefinition::name).toList());
    for (OutputColumn column : read) {
      int at = matched.indexOf(column.name());
      boolean absent = at < 0 || valueless.contains(own.get(at));
      DataType type = column.type();
      if (absent
          ? !FileTypes.orNull(type).equals(type)
          : !FileTypes.fits(types.get(own.get(at)), type, exact, text)
              && !isParsed(types.get(own.get(at)), type, settings)) {
        throw EngineException.of(
            ErrorCode.TYPE_MISMATCH,
            "column %s is %s in %s, and %s in other files%s",
            column.name(),
            absent ? "without values" : types.get(own.get(at)).text(),
            name,
            type.text(),
            ColumnarInput.WAY_OUT);
      }
    }
  }
}
