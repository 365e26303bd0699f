/**
 * Keeps the meaning of an expression that is written under some settings and computed under others.
 * Start with {@link io.coppice.expression.setting.SettingEffects}.
 *
 * <p>Internal package.
 */
package io.coppice.expression.setting;
