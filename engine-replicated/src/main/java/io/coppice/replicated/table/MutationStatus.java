package io.coppice.replicated.table;

import io.coppice.parts.name.PartName;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.queue.QueueInfo;
import java.util.List;
import java.util.Optional;

/**
 * A mutation as this replica sees it.
 *
 * @param id the name of its znode
 * @param toDo parts that have yet to go through it
 * @param failed an entry for one of them that has failed
 */
public record MutationStatus(
    String id,
    MutationEntry entry,
    List<PartName> inProgress,
    List<PartName> toDo,
    Optional<QueueInfo> failed) {}
