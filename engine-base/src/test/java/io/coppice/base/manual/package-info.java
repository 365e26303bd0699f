/**
 * Compiles the Java examples of the manual. The tests of other modules get this package through
 * this module's test jar.
 */
package io.coppice.base.manual;
