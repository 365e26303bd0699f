/**
 * Numeric settings. {@link io.coppice.base.setting.Setting} declares one with its limits and its
 * description, from which pages are generated. Immutable; any thread may use them.
 *
 * <p>Public API.
 */
package io.coppice.base.setting;
