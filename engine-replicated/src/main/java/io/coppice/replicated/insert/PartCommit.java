package io.coppice.replicated.insert;

import io.coppice.parts.name.PartName;
import io.coppice.replicated.replica.PartRegistry;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** One part of a commit, and what has become of it. Confined to one thread. */
final class PartCommit {
  final NewPart given;

  /** As it is now: an ALTER may have had it written again. */
  NewPart part;

  Optional<PartRegistry.Placed> placed = Optional.empty();

  /** The texts of those of its ids that were there. */
  final Map<String, String> known = new LinkedHashMap<>();

  PartCommit(NewPart part) {
    this.given = part;
    this.part = part;
  }

  Optional<PartName> taken() {
    return placed.filter(one -> one.committed().orElse(false)).map(PartRegistry.Placed::name);
  }

  boolean open() {
    return known.isEmpty() && taken().isEmpty();
  }

  boolean inDoubt() {
    return placed.filter(one -> one.committed().isEmpty()).isPresent();
  }
}
