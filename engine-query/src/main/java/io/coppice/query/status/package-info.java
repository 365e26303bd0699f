/**
 * The state of one server for operators: {@link io.coppice.query.status.ServerStatus} has its
 * figures and says what is wrong. It is read from memory, so it can be asked every few seconds.
 *
 * <p>Internal package.
 */
package io.coppice.query.status;
