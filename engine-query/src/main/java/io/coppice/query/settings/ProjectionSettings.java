package io.coppice.query.settings;

import io.coppice.language.expression.Literal;
import io.coppice.language.setting.LimitKeys;
import io.coppice.language.setting.QueryKeys;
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
    String forcedName = QueryKeys.FORCE_OPTIMIZE_PROJECTION_NAME.in(settings);
    return new ProjectionSettings(
        QueryKeys.OPTIMIZE_USE_PROJECTIONS.in(settings)
            && !LimitKeys.FORCE_INDEX_BY_DATE.in(settings)
            && LimitKeys.FORCE_DATA_SKIPPING_INDICES.in(settings).isBlank(),
        QueryKeys.FORCE_OPTIMIZE_PROJECTION.in(settings),
        forcedName,
        forcedName.isEmpty()
            ? QueryKeys.PREFERRED_OPTIMIZE_PROJECTION_NAME.in(settings)
            : forcedName);
  }

  /** Whether a projection is read even if the table would be cheaper. */
  public boolean insists() {
    return forced || !forcedName.isEmpty();
  }
}
