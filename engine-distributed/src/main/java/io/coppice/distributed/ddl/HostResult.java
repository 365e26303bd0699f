package io.coppice.distributed.ddl;

import java.util.Optional;

/**
 * What an initiator knows about one host when it stops waiting.
 *
 * @param status empty if the host has not finished
 * @param state in words, such as {@code running} or {@code waiting behind query-0000000007}
 * @param inactive whether the host has not finished, and no server is active under its id
 * @param remaining the hosts that had not finished when this one was seen
 * @param running the hosts that were running the entry then
 */
public record HostResult(
    HostId host,
    Optional<HostStatus> status,
    String state,
    boolean inactive,
    int remaining,
    int running) {}
