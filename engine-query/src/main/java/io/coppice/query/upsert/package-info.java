/**
 * Carries out upserts: INSERT … ON CONFLICT, MERGE INTO, UPDATE … FROM and DELETE … USING. One
 * query says what becomes of each row, and the transaction's own UPDATE, DELETE and INSERT do it.
 * Start with {@link io.coppice.query.upsert.UpsertPlan}.
 *
 * <p>It may use {@code insert} and everything below it.
 *
 * <p>Internal package.
 */
package io.coppice.query.upsert;
