/**
 * All tables of an engine as of one moment, for a statement to read. Start with {@link
 * io.coppice.engine.snapshot.EngineSnapshot}.
 *
 * <p>Internal package.
 */
package io.coppice.engine.snapshot;
