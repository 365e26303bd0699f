/** Checks of all modules together. They fail the build when a rule of the project is broken. */
package io.coppice.architecture;
