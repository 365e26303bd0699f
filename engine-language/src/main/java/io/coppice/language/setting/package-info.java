/**
 * The settings that Coppice honours, and how the values of all settings are read. Start with {@link
 * io.coppice.language.setting.SettingKey}. Each honoured setting is one constant in a class such as
 * {@link io.coppice.language.setting.QueryKeys}. Any thread may use them.
 *
 * <p>Internal package.
 */
package io.coppice.language.setting;
