/**
 * Query settings: their names, their checks and their typed values. Start with {@link
 * io.coppice.query.settings.Settings}.
 *
 * <p>Internal package.
 */
package io.coppice.query.settings;
