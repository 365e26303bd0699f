/**
 * The dialect for Hibernate. Only Hibernate loads it, through {@link
 * io.coppice.jdbc.hibernate.CoppiceDialectResolver}.
 *
 * <p>Internal package.
 */
package io.coppice.jdbc.hibernate;
