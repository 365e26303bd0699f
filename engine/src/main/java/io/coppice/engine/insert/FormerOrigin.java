package io.coppice.engine.insert;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Where a view's rows have come from, without the empty parts of its sources. Earlier releases
 * write no part for rows that fold to nothing, so a target also looks for the ids of this origin.
 *
 * @param keys of the view's input
 * @param holders the source's parts that have rows, by partition
 * @param written whether the target writes these ids too. A source may have a replica that writes
 *     no empty part, or that deletes its ids with it
 * @param whole present if such a release has fed a view with the whole block instead
 */
public record FormerOrigin(
    List<String> keys, Map<String, String> holders, boolean written, Optional<Whole> whole) {
  /** The token of a view's input, and that of the whole block. Further views nest them. */
  public record Whole(String token, String former) {}

  /** What a token was without the empty parts. */
  public String token(String now) {
    return whole.map(one -> now.replace(one.token(), one.former())).orElse(now);
  }
}
