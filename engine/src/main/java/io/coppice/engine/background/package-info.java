/**
 * The thread pool for merges and mutations. Start with {@link
 * io.coppice.engine.background.BackgroundPool}.
 *
 * <p>Internal package.
 */
package io.coppice.engine.background;
