/**
 * Keeps small parts in memory, and makes them durable by one log. It owns {@code coppice_redo/} in
 * the data directory, and knows no table. Start with {@link io.coppice.engine.redo.RedoDisk}.
 *
 * <p>Internal package.
 */
package io.coppice.engine.redo;
