/**
 * Names of the paths of the protocol that are seldom taken, so that a test can tell it took them.
 *
 * <p>Internal package.
 */
package io.coppice.replicated.probe;
