/**
 * Planned scans, for query engines. A {@link io.coppice.engine.scan.TableScan} names columns and
 * {@link io.coppice.engine.scan.Filter}s. Its {@link io.coppice.engine.scan.ScanPlan} holds a
 * snapshot and divides it into {@link io.coppice.engine.scan.Split}s, which are read independently.
 * A scan comes from {@code Table.newScan()} or from a {@link io.coppice.engine.scan.ScanCatalog}.
 *
 * <p>Public API.
 */
package io.coppice.engine.scan;
