package io.coppice.keeper.session;

import io.coppice.keeper.state.Identity;
import java.util.Optional;

/**
 * What clients may ask for.
 *
 * @param watchBytes the heap that all watches of this member may take
 * @param superIdentity the digest identity that no ACL restricts
 */
public record ClientLimits(
    int leastTimeoutMillis,
    int mostTimeoutMillis,
    int responseBytes,
    long watchBytes,
    Optional<Identity> superIdentity) {}
