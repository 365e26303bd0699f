/** Seeded properties of queries that need no other engine to compare with. */
package io.coppice.query.property;
