/**
 * What the HTTP interface and the native port share: users and their settings, the limit on running
 * statements, and how a statement's text is read. Start at {@link
 * io.coppice.server.admission.Admission}.
 *
 * <p>Internal package.
 */
package io.coppice.server.admission;
