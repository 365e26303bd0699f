package io.coppice.jdbc.hibernate;

import org.hibernate.dialect.Dialect;
import org.hibernate.engine.jdbc.dialect.spi.DialectResolutionInfo;
import org.hibernate.engine.jdbc.dialect.spi.DialectResolver;

/** Gives Hibernate the dialect for a connection of this driver. Found by its ServiceLoader. */
public final class CoppiceDialectResolver implements DialectResolver {
  @Override
  public Dialect resolveDialect(DialectResolutionInfo info) {
    return "Coppice".equals(info.getDatabaseName()) ? new CoppiceDialect() : null;
  }
}
