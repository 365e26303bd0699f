/** Statements beside the changes of their tables. */
package io.coppice.query.snapshot;
