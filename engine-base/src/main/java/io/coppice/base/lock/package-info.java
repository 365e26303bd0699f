/**
 * One writer for a directory of the machine.
 *
 * <p>Internal package.
 */
package io.coppice.base.lock;
