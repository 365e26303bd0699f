/**
 * The page at {@code /ui} and its data. {@link io.coppice.server.ui.ClusterReport} asks every
 * server for its status, and also serves {@code coppice status}. The page's files are resources
 * here.
 *
 * <p>Internal package.
 */
package io.coppice.server.ui;
