/**
 * Threads that outlive any error.
 *
 * <p>Internal package.
 */
package io.coppice.base.thread;
