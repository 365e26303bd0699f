/**
 * Coppice's tables in Apache Calcite, on planned scans. {@link io.coppice.calcite.CoppiceSchema} is
 * the schema, {@link io.coppice.calcite.CoppiceSchemaFactory} makes it from a model, and {@link
 * io.coppice.calcite.CoppiceCalciteDriver} is Calcite's driver, set up for it.
 *
 * <p>Public API.
 */
package io.coppice.calcite;
