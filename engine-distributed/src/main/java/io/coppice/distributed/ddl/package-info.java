/**
 * ON CLUSTER: statements that reach every host through a queue in ZooKeeper, in ClickHouse's
 * format. Start with {@link io.coppice.distributed.ddl.DdlNode}.
 *
 * <p>Internal package.
 */
package io.coppice.distributed.ddl;
