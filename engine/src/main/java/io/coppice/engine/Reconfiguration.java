package io.coppice.engine;

import io.coppice.base.check.Check;
import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.ddl.TableRegistry;
import io.coppice.engine.disks.TableDisks;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.engine.table.SharedTables;
import io.coppice.language.statement.CreateTable;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Changes the configuration of an open engine. {@link Engine#config} stays what the engine was
 * opened with; {@link Distribution#replaceClusters} changes its clusters. Thread-safe.
 */
public final class Reconfiguration {
  private final EngineResources resources;
  private final TableRegistry registry;
  private volatile Optional<Source> source = Optional.empty();

  /** Where a server's configuration comes from. */
  @Internal
  public interface Source {
    /**
     * SYSTEM RELOAD CONFIG.
     *
     * @return the changed keys that need a restart
     * @throws EngineException if the configuration is wrong; nothing has changed then
     */
    List<String> reloadConfig();

    /** SYSTEM RELOAD USERS. */
    void reloadUsers();

    /** Why the configuration in force differs from the file; empty if it does not. */
    List<Problem> problems();
  }

  /** Two sentences for an operator. */
  @Internal
  public record Problem(String text, String nextStep) {}

  Reconfiguration(EngineResources resources, TableRegistry registry) {
    this.resources = resources;
    this.registry = registry;
  }

  /** The disks and policies in force. */
  public StorageConfig storage() {
    return resources.disks().config();
  }

  /**
   * Adds disks, volumes and policies, or changes their limits and the keys and regions of S3 disks.
   * Open tables follow their policies. Nothing changes if this fails.
   *
   * @throws EngineException INVALID_CONFIG_PARAMETER if an open disk is missing or differs, or if a
   *     policy that a table uses would lose a volume or disk, or that of a shared table would gain
   *     one; READONLY
   */
  public void replaceStorage(StorageConfig storage) {
    if (resources.config().readOnly()) {
      throw new EngineException(
          ErrorCode.READONLY,
          "can't change the storage: the engine was opened read-only; open it for writing");
    }
    Map<TableDisks, CreateTable> disks = new LinkedHashMap<>();
    registry
        .lock()
        .change(
            "change the storage configuration",
            () -> {
              List<AbstractMergeTreeStorage> tables =
                  registry.open().stream()
                      .flatMap(table -> table.table().stream())
                      .map(Table::storage)
                      .toList();
              tables.forEach(one -> disks.put(one.state().disks(), one.state().entry().create()));
              Stream.concat(
                      disks.values().stream(),
                      registry.unservedTables().values().stream()
                          .flatMap(table -> table.entry().stream())
                          .map(TableEntry::create))
                  .forEach(create -> SharedTables.checkPolicy(create, resources.disks(), storage));
              resources.disks().reconfigure(storage, disks);
              tables.forEach(table -> table.moves().look());
            });
  }

  /** Sets the memory for statements and background work. What is allocated already stays. */
  public void limitMemory(long bytes) {
    Check.argument(bytes > 0, "the memory limit is %s bytes, expected 1 or more", bytes);
    resources.limitMemory(bytes);
  }

  /** Names what SYSTEM RELOAD CONFIG and SYSTEM RELOAD USERS do. */
  @Internal
  public void readFrom(Source other) {
    source = Optional.of(other);
  }

  /** The problems of a server's configuration. */
  @Internal
  public List<Problem> problems() {
    return source.map(Source::problems).orElse(List.of());
  }

  /** Empty unless the engine is a server's. */
  @Internal
  public Optional<Source> source() {
    return source;
  }
}
