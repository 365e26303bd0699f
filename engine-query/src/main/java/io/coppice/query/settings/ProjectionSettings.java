package io.coppice.query.settings;

import io.coppice.language.expression.Literal;
import java.util.Map;

/**
 * What a statement's settings say about reading projections.
 *
 * @param used {@code optimize_use_projections}, unless a setting insists on an index of the table
 * @param forced {@code force_optimize_projection}
 * @param forcedName {@code force_optimize_projection_name}; empty for none
 * @param preferred that name, or else {@code preferred_optimize_projection_name}
 */
public record ProjectionSettings(
    boolean used, boolean forced, String forcedName, String preferred) {
  public static ProjectionSettings of(Map<String, Literal> settings) {
    String forcedName = text(settings, "force_optimize_projection_name");
    return new ProjectionSettings(
        on(settings, "optimize_use_projections")
            && on(settings, "allow_experimental_projection_optimization")
            && !Settings.flag(settings, "force_index_by_date")
            && text(settings, "force_data_skipping_indices").isBlank(),
        Settings.flag(settings, "force_optimize_projection"),
        forcedName,
        forcedName.isEmpty() ? text(settings, "preferred_optimize_projection_name") : forcedName);
  }

  /** Whether a projection is read even if the table would be cheaper. */
  public boolean insists() {
    return forced || !forcedName.isEmpty();
  }

  private static boolean on(Map<String, Literal> settings, String name) {
    return !settings.containsKey(name) || Settings.flag(settings, name);
  }

  private static String text(Map<String, Literal> settings, String name) {
    return settings.containsKey(name) ? Settings.text(settings.get(name)) : "";
  }
}
