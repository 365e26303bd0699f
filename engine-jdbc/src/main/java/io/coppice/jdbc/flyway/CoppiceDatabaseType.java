package io.coppice.jdbc.flyway;

import io.coppice.jdbc.CoppiceDriver;
import java.io.IOException;
import java.sql.Types;
import org.flywaydb.core.api.ResourceProvider;
import org.flywaydb.core.api.configuration.Configuration;
import org.flywaydb.core.internal.database.base.BaseDatabaseType;
import org.flywaydb.core.internal.database.base.Database;
import org.flywaydb.core.internal.jdbc.ExecutionTemplate;
import org.flywaydb.core.internal.jdbc.JdbcConnectionFactory;
import org.flywaydb.core.internal.jdbc.PlainExecutionTemplate;
import org.flywaydb.core.internal.jdbc.StatementInterceptor;
import org.flywaydb.core.internal.parser.Parser;
import org.flywaydb.core.internal.parser.ParserContext;
import org.flywaydb.core.internal.parser.ParsingContext;
import org.flywaydb.core.internal.parser.PeekingReader;
import org.flywaydb.core.internal.parser.Token;
import org.flywaydb.core.internal.parser.TokenType;

/** Tells Flyway of Coppice. Stateless. */
public final class CoppiceDatabaseType extends BaseDatabaseType {
  @Override
  public String getName() {
    return "Coppice";
  }

  @Override
  public int getNullType() {
    return Types.NULL;
  }

  @Override
  public boolean handlesJDBCUrl(String url) {
    return url.startsWith("jdbc:coppice:") || url.startsWith("jdbc:coppice-as:");
  }

  @Override
  public String getDriverClass(String url, ClassLoader loader) {
    return CoppiceDriver.class.getName();
  }

  @Override
  public boolean handlesDatabaseProductNameAndVersion(
      String name, String version, java.sql.Connection connection) {
    return name.startsWith(getName()); // Flyway appends the version
  }

  @Override
  public Database<?> createDatabase(
      Configuration configuration,
      JdbcConnectionFactory connections,
      StatementInterceptor interceptor) {
    return new FlywayDatabase(configuration, connections, interceptor);
  }

  @Override
  public Parser createParser(
      Configuration configuration, ResourceProvider resources, ParsingContext context) {
    return new ScriptParser(configuration, context);
  }

  /** A migration mixes DDL with writes, which a transaction refuses. */
  @Override
  public ExecutionTemplate createTransactionalExecutionTemplate(
      java.sql.Connection connection, boolean rollbackOnException) {
    return new PlainExecutionTemplate(true);
  }

  /** Splits a migration into statements. Strings have backslash escapes, and names backquotes. */
  private static final class ScriptParser extends Parser {
    ScriptParser(Configuration configuration, ParsingContext context) {
      super(configuration, context, 3);
    }

    @Override
    protected char getAlternativeIdentifierQuote() {
      return '`';
    }

    @Override
    protected Token handleStringLiteral(
        PeekingReader reader, ParserContext context, int position, int line, int column)
        throws IOException {
      reader.swallow();
      // A doubled quote reads as two strings, which splits the script no differently.
      for (int c = reader.read(); c >= 0 && c != '\''; c = reader.read()) {
        if (c == '\\') {
          reader.swallow();
        }
      }
      return new Token(
          TokenType.STRING, position, line, column, null, null, context.getParensDepth());
    }
  }
}
