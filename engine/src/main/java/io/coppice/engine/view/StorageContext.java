package io.coppice.engine.view;

import io.coppice.engine.DdlQueue;
import io.coppice.engine.EngineObjects;
import io.coppice.engine.catalog.CatalogLock;
import io.coppice.engine.insert.JointCommits;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.version.JointPublications;

/**
 * The parts of an engine that a table may use.
 *
 * @param tables the other tables
 */
public record StorageContext(
    EngineResources resources,
    CatalogLock catalog,
    Tables tables,
    TableAlters alters,
    ViewDefinitions views,
    EngineObjects objects,
    RunningInserts running,
    JointCommits jointCommits,
    JointPublications publications,
    DdlQueue ddl) {}
