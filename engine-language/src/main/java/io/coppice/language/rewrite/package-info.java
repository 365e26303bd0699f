/**
 * Rewrites queries as trees. {@link io.coppice.language.rewrite.QueryRewriter} visits every clause,
 * and {@link io.coppice.language.rewrite.NameScope} says which names are bound at each place.
 *
 * <p>Internal package.
 */
package io.coppice.language.rewrite;
