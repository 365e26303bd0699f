package io.coppice.engine.access;

import io.coppice.base.error.EngineException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;

/**
 * What a store holds at one moment.
 *
 * @param unreadable where the texts are that were not understood and may restrict somebody
 */
record Stored(Map<UUID, Entity> entities, List<String> unreadable) {
  static final Stored NOTHING = new Stored(Map.of(), List.of());

  private static final System.Logger LOG = System.getLogger(Stored.class.getName());
  private static final Pattern ID =
      Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

  Stored {
    entities = Map.copyOf(entities);
    unreadable = List.copyOf(unreadable);
  }

  static boolean isId(String name) {
    return ID.matcher(name).matches();
  }

  /** Reads one text. A user who is not understood merely cannot log in. */
  static Stored of(UUID id, String place, String text, RandomGenerator random) {
    try {
      return new Stored(Map.of(id, EntityText.parse(id, text, random)), List.of());
    } catch (EngineException e) {
      LOG.log(System.Logger.Level.WARNING, "{0} is not understood: {1}", place, e.getMessage());
      return text.startsWith("ATTACH USER ") ? NOTHING : new Stored(Map.of(), List.of(place));
    }
  }

  static Stored all(Collection<Stored> pieces) {
    Map<UUID, Entity> entities = new HashMap<>();
    pieces.forEach(piece -> entities.putAll(piece.entities));
    return new Stored(
        entities, pieces.stream().flatMap(piece -> piece.unreadable.stream()).toList());
  }

  /** The same after changes; an empty one is a drop. */
  Stored with(Map<UUID, Optional<Entity>> changes) {
    Map<UUID, Entity> next = new HashMap<>(entities);
    changes.forEach((id, entity) -> next.compute(id, (any, old) -> entity.orElse(null)));
    return new Stored(next, unreadable);
  }
}
