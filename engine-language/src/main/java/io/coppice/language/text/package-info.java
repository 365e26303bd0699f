/**
 * How ClickHouse writes names and literals in text. Any thread may use it.
 *
 * <p>Internal package.
 */
package io.coppice.language.text;
