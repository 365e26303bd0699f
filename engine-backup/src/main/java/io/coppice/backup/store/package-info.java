/**
 * Where backups are kept. {@link io.coppice.backup.store.Destinations} says which locations an
 * engine knows, and an object store implements {@link io.coppice.backup.store.FileStore}.
 *
 * <p>Public API.
 */
package io.coppice.backup.store;
