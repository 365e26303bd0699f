/**
 * What a MergeTree table keeps beside its parts: mutations, the deduplication log, patch parts and
 * frozen copies.
 *
 * <p>Internal package.
 */
package io.coppice.engine.store;
