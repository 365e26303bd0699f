package io.coppice.simulation.model;

import java.util.List;
import java.util.stream.Stream;

/** The one list of all that a script can do. {@link ActionListTest} keeps it complete. */
final class Actions {
  /** A line is of the first action whose template it matches. */
  static final List<Action> ALL =
      Stream.of(
              UpsertActions.all(),
              InsertActions.all(),
              RowActions.all(),
              SchemaActions.ALL,
              PartActions.all(),
              BackupActions.all(),
              CatalogActions.all(),
              WorkActions.all())
          .flatMap(List::stream)
          .toList();

  private Actions() {}

  static Action named(String name) {
    return ALL.stream().filter(action -> action.name.equals(name)).findFirst().orElseThrow();
  }
}
