package io.coppice.engine.storage;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The checks that the records of the configuration share. Stateless. */
final class Names {
  private Names() {}

  static void requirePlain(String kind, String name) {
    if (!name.matches("\\w{1,200}")) {
      throw EngineException.of(
          ErrorCode.EXCESSIVE_ELEMENT_IN_CONFIG,
          "the name of %s '%s' may have only letters, digits and underscores",
          kind,
          name);
    }
  }

  static void requireDistinct(String place, String kind, List<String> names) {
    Set<String> seen = new HashSet<>();
    for (String name : names) {
      if (!seen.add(name)) {
        throw EngineException.of(
            ErrorCode.EXCESSIVE_ELEMENT_IN_CONFIG,
            "%s has the %s %s twice; list it once",
            place,
            kind,
            name);
      }
    }
  }

  static void requireSome(String place, String kind, List<?> elements) {
    if (elements.isEmpty()) {
      throw EngineException.of(
          ErrorCode.NO_ELEMENTS_IN_CONFIG, "%s has no %s; add at least one", place, kind);
    }
  }
}
