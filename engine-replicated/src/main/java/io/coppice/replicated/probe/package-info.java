/**
 * Names of the paths of the protocol that are seldom taken, so that a test can tell it took them.
 */
package io.coppice.replicated.probe;
