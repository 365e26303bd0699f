/** Internal. Query settings: their names, their checks and their typed values. Start with {@link io.coppice.query.settings.Settings}. */
package io.coppice.query.settings;
