package io.coppice.language.access;

import io.coppice.language.expression.Literal;
import io.coppice.language.text.Identifiers;
import java.util.Optional;

/** An item of the SETTINGS of a user, role or profile. */
public sealed interface ProfileElement {
  /** All of another profile. */
  record Parent(Ref profile) implements ProfileElement {}

  /** Whether a user may change a setting. */
  enum Writability {
    WRITABLE,
    CONST,
    CHANGEABLE_IN_READONLY
  }

  /** The value of a setting, and its constraints. */
  record Setting(
      String name,
      Optional<Literal> value,
      Optional<Literal> min,
      Optional<Literal> max,
      Optional<Writability> writability)
      implements ProfileElement {
    public static Setting of(String name, Optional<Literal> value) {
      return new Setting(name, value, Optional.empty(), Optional.empty(), Optional.empty());
    }

    /** This one, with what it leaves open taken from an earlier one. */
    public Setting over(Setting earlier) {
      return new Setting(
          name,
          value.or(earlier::value),
          min.or(earlier::min),
          max.or(earlier::max),
          writability.or(earlier::writability));
    }

    public boolean constrains() {
      return min.isPresent() || max.isPresent() || writability.isPresent();
    }

    String text() {
      return Identifiers.backQuoteIfNeeded(name)
          + value.map(one -> " = " + one.text()).orElse("")
          + min.map(one -> " MIN " + one.text()).orElse("")
          + max.map(one -> " MAX " + one.text()).orElse("")
          + writability.map(one -> " " + one).orElse("");
    }
  }
}
