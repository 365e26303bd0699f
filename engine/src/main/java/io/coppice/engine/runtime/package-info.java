/**
 * What an engine takes from its process: memory, threads and the lock of the data directory.
 *
 * <p>Internal package.
 */
package io.coppice.engine.runtime;
