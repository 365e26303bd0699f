/**
 * A JDBC driver for an engine in the same process. {@link io.coppice.jdbc.CoppiceDriver} opens
 * URLs, and {@link io.coppice.jdbc.CoppiceDataSource} uses an engine that is already open.
 *
 * <p>Public API.
 */
package io.coppice.jdbc;
