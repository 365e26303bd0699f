/**
 * Arrow data of other programs: any layout of a column becomes the one layout that the engine has
 * for its type. Internal.
 *
 * <p>Internal package.
 */
package io.coppice.parts.arrow;
