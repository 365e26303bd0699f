/**
 * The seeds and case counts of Coppice's own randomized tests. They are in this module so that the
 * tests of every module can use them. The engine never does. Any thread may call it.
 *
 * <p>Internal package.
 */
package io.coppice.base.seed;
