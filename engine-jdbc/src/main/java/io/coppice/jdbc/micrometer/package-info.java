/**
 * {@link io.coppice.jdbc.micrometer.CoppiceMetrics} gives Micrometer the meters of an engine. The
 * application brings Micrometer.
 *
 * <p>Public API.
 */
package io.coppice.jdbc.micrometer;
