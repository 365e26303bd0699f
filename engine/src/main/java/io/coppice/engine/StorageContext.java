package io.coppice.engine;

/**
 * What a table may use of its engine.
 *
 * @param tables the other tables
 */
record StorageContext(EngineResources resources, CatalogLock catalog, TableRegistry tables) {}
