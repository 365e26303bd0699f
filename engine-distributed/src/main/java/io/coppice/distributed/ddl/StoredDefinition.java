package io.coppice.distributed.ddl;

/**
 * A table or view as a Replicated database stores it in ZooKeeper.
 *
 * @param create the text of its metadata file
 * @param formerNames what a materialized view remembers of renames; empty if nothing
 */
public record StoredDefinition(String create, String formerNames) {}
