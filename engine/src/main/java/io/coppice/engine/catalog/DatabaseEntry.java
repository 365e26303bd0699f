package io.coppice.engine.catalog;

import io.coppice.language.expression.Literal;
import io.coppice.language.statement.CreateDatabase;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.SetSettings;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * A database as the directory knows it.
 *
 * @param engine Atomic, or Replicated with its three arguments
 */
public record DatabaseEntry(
    String name,
    UUID uuid,
    Optional<String> comment,
    Definition engine,
    Map<String, Literal> settings) {
  /** The engine whose replicas run each other's DDL. */
  public static final String REPLICATED = "Replicated";

  private static final Definition ATOMIC = new Definition("Atomic", List.of());

  /** A database of engine Atomic. */
  public DatabaseEntry(String name, UUID uuid, Optional<String> comment) {
    this(name, uuid, comment, ATOMIC, Map.of());
  }

  /** The database that a statement describes. */
  public static DatabaseEntry of(String name, UUID uuid, CreateDatabase create) {
    return create
        .engine()
        .filter(engine -> engine.name().equals(REPLICATED))
        .map(engine -> new DatabaseEntry(name, uuid, create.comment(), engine, create.settings()))
        .orElseGet(() -> new DatabaseEntry(name, uuid, create.comment()));
  }

  /** Whether its engine is Replicated. */
  public boolean replicated() {
    return engine.name().equals(REPLICATED);
  }

  /** Its engine with the arguments, and behind a separator its SETTINGS. */
  public String engineText(String separator) {
    return engine.text()
        + (settings.isEmpty()
            ? ""
            : separator + "SETTINGS" + new SetSettings(settings).text().substring("SET".length()));
  }

  /** The statement that creates it, with its UUID. */
  public CreateDatabase create() {
    return new CreateDatabase(
        false, false, name, Optional.of(uuid.toString()), Optional.of(engine), comment, settings);
  }
}
