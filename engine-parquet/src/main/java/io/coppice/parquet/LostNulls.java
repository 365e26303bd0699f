package io.coppice.parquet;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Is told each NULL of a file that the type of its column does not hold. Thread-safe. */
interface LostNulls {
  /** For declared types, whose defaults stand for such NULLs. */
  LostNulls ACCEPTED = new LostNulls() {};

  /** A list or map is read as empty. */
  default void inList(Node.Leaf leaf) {}

  /** A value is read as the default of its type. */
  default void inValue(Node.Leaf leaf) {}

  /** The same, but a list or map of one column must not be NULL. */
  default LostNulls refusingLists(String column) {
    LostNulls others = this;
    return new LostNulls() {
      @Override
      public void inList(Node.Leaf leaf) {
        if (leaf.path().get(0).equals(column)) {
          throw nullList(column);
        }
        others.inList(leaf);
      }

      @Override
      public void inValue(Node.Leaf leaf) {
        others.inValue(leaf);
      }
    };
  }

  private static EngineException nullList(String column) {
    return EngineException.of(
        ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN,
        "column %s has a list or map that is NULL, which its type cannot hold; set"
            + " input_format_null_as_default = 1 to read it as empty",
        column);
  }

  /**
   * For inferred types.
   *
   * @param former whether they are those of earlier releases, in which the required fields of an
   *     optional group are not Nullable
   */
  static LostNulls inferred(String file, FormatSettings settings, boolean former) {
    Set<String> noted = ConcurrentHashMap.newKeySet();
    boolean nullAsDefault = settings.is(FormatSetting.NULL_AS_DEFAULT);
    boolean asked = nullAsDefault && settings.stated(FormatSetting.NULL_AS_DEFAULT);
    return new LostNulls() {
      @Override
      public void inList(Node.Leaf leaf) {
        String column = leaf.path().get(0);
        if (!nullAsDefault && settings.infersNewTypes()) {
          throw nullList(column);
        }
        if (noted.add(column)) {
          settings.note(
              file, "column " + column + " has a list or map that is NULL, which is read as empty");
        }
      }

      @Override
      public void inValue(Node.Leaf leaf) {
        if (former
            && !asked
            && settings.formerTypes().filter(met -> met.storesDefault(leaf.path())).isEmpty()) {
          throw EngineException.of(
              ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN,
              "field %s is NULL, but is read as the non-Nullable type that earlier releases"
                  + " inferred; set coppice_former_schema_inference = 0 to read NULL, or"
                  + " input_format_null_as_default = 1 to read the default of the type",
              String.join(".", leaf.path()));
        }
      }
    };
  }
}
