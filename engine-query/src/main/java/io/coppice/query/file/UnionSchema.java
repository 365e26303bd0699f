package io.coppice.query.file;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.table.InputNames;
import io.coppice.parts.text.FormatSettings;
import io.coppice.parts.text.StructureReader;
import io.coppice.rowformat.read.TextSamples;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The columns of several files as those of one table. Confined to one thread. */
final class UnionSchema {
  private final Map<String, Column> columns = new LinkedHashMap<>();
  private final FormatSettings settings;
  private final TextSamples texts;
  private final boolean strict;
  private String firstText = "";
  private int fileCount;
  private boolean conflicts;

  private static final class Column {
    /** Of the files in which it has values, and of the others. */
    DataType type = PlainType.NOTHING;

    DataType declared = PlainType.NOTHING;
    boolean nullable;
    boolean noted;
    int fileCount;
  }

  /**
   * @param strict whether types that do not go together are refused here, or by reading them
   */
  UnionSchema(FormatSettings settings, boolean strict) {
    this.settings = settings;
    this.texts = new TextSamples(settings, strict);
    this.strict = strict;
  }

  void add(FileColumns file) {
    if (file.sample().isPresent()) {
      firstText = firstText.isEmpty() ? file.name() : firstText;
      texts.add(file.sample().get());
      return;
    }
    fileCount++;
    List<String> own = List.copyOf(file.types().keySet());
    List<String> names = InputNames.matched(own, columns.keySet());
    for (int i = 0; i < own.size(); i++) {
      Column column = columns.computeIfAbsent(names.get(i), any -> new Column());
      DataType type = file.types().get(own.get(i));
      column.fileCount++;
      if (file.valueless().contains(own.get(i))) {
        column.nullable |= type.holdsNull();
        column.declared = column.declared.bare() == PlainType.NOTHING ? type : column.declared;
        continue;
      }
      if (!strict && FileColumns.isParsed(type, column.type, settings)) {
        column.nullable |= type.holdsNull();
        continue;
      }
      try {
        DataType common = FileTypes.common(column.type, type, file.text());
        conflicts |=
            !FileTypes.fits(column.type, common, false, file.text())
                || !FileTypes.fits(type, common, false, file.text());
        if (!column.noted
            && common.bare() == PlainType.STRING
            && column.type.bare() != PlainType.NOTHING
            && !column.type.bare().equals(type.bare())) {
          column.noted = true;
          settings.note(
              file.name(),
              "column %s is %s here and %s in the files before, so it is read as String; a structure gives another type"
                  .formatted(names.get(i), type.text(), column.type.text()));
        }
        column.type = common;
      } catch (EngineException e) {
        conflicts = true;
        if (strict) {
          throw new EngineException(
              ErrorCode.TYPE_MISMATCH,
              "column %s is %s in %s, and %s in the files before it; give a structure with the type that the column should have"
                  .formatted(names.get(i), type.text(), file.name(), column.type.text()),
              e);
        }
      }
    }
  }

  /** Whether some column has no type that is sure to keep the values of all files. */
  boolean hasConflicts() {
    return conflicts;
  }

  /** Whether some file has texts where the first has other values. */
  boolean hasStrayTexts() {
    return texts.hasConflicts();
  }

  /** The columns as a CREATE TABLE has them. It is called once, after the last file. */
  String structure() {
    texts.structure(firstText).ifPresent(all -> add(FileColumns.of(firstText, all, true)));
    return StructureReader.columns(
        List.copyOf(columns.keySet()),
        columns.values().stream().map(column -> typeOf(column).text()).toList());
  }

  private DataType typeOf(Column column) {
    DataType type =
        FileTypes.storable(column.type == PlainType.NOTHING ? column.declared : column.type);
    return column.nullable || column.fileCount < fileCount ? FileTypes.orNull(type) : type;
  }
}
