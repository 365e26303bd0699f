/**
 * Projections: a part's rows once more, in another order or aggregated. Start with {@link
 * io.coppice.parts.projection.Projection}.
 *
 * <p>Internal package.
 */
package io.coppice.parts.projection;
