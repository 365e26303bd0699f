package io.coppice.engine;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings;
import java.io.Serializable;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * What another process needs to build the parts of a {@link PartImport}. Immutable.
 *
 * @param version of this record's serialized form, {@link #VERSION}
 * @param create the table's statement
 * @param profile whose defaults hold
 * @param settings all that replace these defaults, as SQL literals; empty for the statement's own
 */
public record PartRecipe(
    int version, String create, TableSettings.Profile profile, Map<String, String> settings)
    implements Serializable {
  /** The only version so far. */
  public static final int VERSION = 1;

  public PartRecipe {
    if (version != VERSION) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_FORMAT_VERSION,
          "the PartRecipe of this import has format version %d, expected %d; use the same"
              + " release of Coppice in all processes",
          version,
          VERSION);
    }
    settings = Map.copyOf(settings);
  }

  /** The definition to give a {@code PartBuilder}. */
  public TableDefinition definition() {
    TableDefinition table =
        TableDefinition.ofStored(Parser.createTable(create), profile).existing();
    Map<String, Literal> values = new LinkedHashMap<>();
    settings.forEach((name, text) -> values.put(name, (Literal) Parser.expression(text)));
    return values.isEmpty() ? table : table.with(TableSettings.of(values, profile));
  }
}
