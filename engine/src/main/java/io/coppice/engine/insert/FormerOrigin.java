package io.coppice.engine.insert;

import java.util.List;
import java.util.Map;

/**
 * Where a view's rows have come from, without the empty parts of its sources. Earlier releases
 * write no part for rows that fold to nothing, so a target also looks for the ids of this origin.
 *
 * @param keys of the view's input
 * @param holders the source's parts that have rows, by partition
 * @param written whether the target writes these ids too. A source may have a replica that writes
 *     no empty part, or that deletes its ids with it
 */
public record FormerOrigin(List<String> keys, Map<String, String> holders, boolean written) {}
