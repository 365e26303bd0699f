package io.coppice.jdbc.hibernate;

import io.coppice.language.text.Identifiers;
import jakarta.persistence.TemporalType;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.time.temporal.TemporalAccessor;
import java.util.Calendar;
import java.util.Date;
import java.util.HexFormat;
import java.util.TimeZone;
import java.util.UUID;
import org.hibernate.boot.model.FunctionContributions;
import org.hibernate.boot.model.TypeContributions;
import org.hibernate.dialect.DatabaseVersion;
import org.hibernate.dialect.Dialect;
import org.hibernate.dialect.NullOrdering;
import org.hibernate.dialect.pagination.LimitHandler;
import org.hibernate.dialect.pagination.LimitOffsetLimitHandler;
import org.hibernate.dialect.unique.UniqueDelegate;
import org.hibernate.engine.jdbc.env.spi.IdentifierCaseStrategy;
import org.hibernate.engine.jdbc.env.spi.IdentifierHelper;
import org.hibernate.engine.jdbc.env.spi.IdentifierHelperBuilder;
import org.hibernate.engine.jdbc.env.spi.NameQualifierSupport;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.mapping.Index;
import org.hibernate.query.common.TemporalUnit;
import org.hibernate.query.sqm.IntervalType;
import org.hibernate.query.sqm.TrimSpec;
import org.hibernate.service.ServiceRegistry;
import org.hibernate.sql.ast.SqlAstTranslator;
import org.hibernate.sql.ast.SqlAstTranslatorFactory;
import org.hibernate.sql.ast.spi.SqlAppender;
import org.hibernate.sql.ast.spi.StandardSqlAstTranslatorFactory;
import org.hibernate.sql.ast.tree.Statement;
import org.hibernate.sql.exec.spi.JdbcOperation;
import org.hibernate.tool.schema.spi.Exporter;
import org.hibernate.type.SqlTypes;
import org.hibernate.type.descriptor.jdbc.BlobJdbcType;
import org.hibernate.type.descriptor.jdbc.ClobJdbcType;
import org.hibernate.type.descriptor.jdbc.UUIDJdbcType;
import org.hibernate.type.descriptor.jdbc.spi.JdbcTypeRegistry;
import org.hibernate.type.descriptor.sql.internal.DdlTypeImpl;

/**
 * Coppice's SQL for Hibernate 7. Hibernate finds it by itself, so it need not be configured.
 *
 * <p>An entity's table is a MergeTree sorted by its id. The engine has no unique or foreign keys,
 * so the schema gets none.
 */
@SuppressWarnings({
  "deprecation",
  "removal",
  "JavaUtilDate"
}) // Hibernate's signatures have such types
public class CoppiceDialect extends Dialect {

  /** The dialect for every version of Coppice. */
  public CoppiceDialect() {
    super(DatabaseVersion.make(0, 1));
  }

  // Types

  @Override
  protected String columnType(int code) {
    return switch (code) {
      case SqlTypes.BOOLEAN -> "Bool";
      case SqlTypes.TINYINT -> "Int8";
      case SqlTypes.SMALLINT -> "Int16";
      case SqlTypes.INTEGER -> "Int32";
      case SqlTypes.BIGINT -> "Int64";
      case SqlTypes.REAL -> "Float32";
      case SqlTypes.FLOAT, SqlTypes.DOUBLE -> "Float64";
      case SqlTypes.NUMERIC, SqlTypes.DECIMAL -> "Decimal($p, $s)";
      case SqlTypes.DATE -> "Date32";
      // Hibernate asks for whole seconds, but sends fractions.
      case SqlTypes.TIME, SqlTypes.TIME_WITH_TIMEZONE, SqlTypes.TIME_UTC -> "Time64(9)";
      case SqlTypes.TIMESTAMP, SqlTypes.TIMESTAMP_WITH_TIMEZONE, SqlTypes.TIMESTAMP_UTC ->
          "DateTime64($p)";
      default -> isString(code) ? "String" : super.columnType(code);
    };
  }

  private static boolean isString(int code) {
    return SqlTypes.isCharacterOrClobType(code)
        || SqlTypes.isBinaryType(code)
        || code == SqlTypes.BLOB;
  }

  @Override
  protected void registerColumnTypes(TypeContributions types, ServiceRegistry services) {
    super.registerColumnTypes(types, services);
    types
        .getTypeConfiguration()
        .getDdlTypeRegistry()
        .addDescriptor(new DdlTypeImpl(SqlTypes.UUID, "UUID", this));
  }

  @Override
  public void contributeTypes(TypeContributions types, ServiceRegistry services) {
    super.contributeTypes(types, services);
    JdbcTypeRegistry registry = types.getTypeConfiguration().getJdbcTypeRegistry();
    registry.addDescriptor(UUIDJdbcType.INSTANCE);
    registry.addDescriptor(SqlTypes.CLOB, ClobJdbcType.MATERIALIZED);
    registry.addDescriptor(SqlTypes.BLOB, BlobJdbcType.MATERIALIZED);
  }

  /** The engine rounds no time, and {@code Instant.now()} has nanoseconds on Linux. */
  @Override
  public int getDefaultTimestampPrecision() {
    return 9;
  }

  /** The driver reports every String as VARCHAR, and times of day and UUIDs as OTHER. */
  @Override
  public boolean equivalentTypes(int mapped, int found) {
    return super.equivalentTypes(mapped, found)
        || isString(mapped) && isString(found)
        || found == SqlTypes.OTHER && (mapped == SqlTypes.UUID || mapped == SqlTypes.TIME)
        || found == SqlTypes.TIMESTAMP && mapped == SqlTypes.TIMESTAMP_UTC;
  }

  @Override
  public boolean useConnectionToCreateLob() {
    return false;
  }

  @Override
  public boolean getDefaultUseGetGeneratedKeys() {
    return false;
  }

  // The schema

  /** With these settings an UPDATE writes only the new values, and rewrites no column. */
  @Override
  public String getTableTypeString() {
    return " settings enable_block_number_column = 1, enable_block_offset_column = 1";
  }

  @Override
  public String getNullColumnString() {
    return " null";
  }

  @Override
  public boolean supportsIfExistsBeforeTableName() {
    return true;
  }

  /** False, because Hibernate then adds no foreign keys. It still adds columns. */
  @Override
  public boolean hasAlterTable() {
    return false;
  }

  @Override
  public boolean dropConstraints() {
    return false;
  }

  @Override
  public boolean supportsColumnCheck() {
    return false;
  }

  @Override
  public boolean supportsTableCheck() {
    return false;
  }

  @Override
  public UniqueDelegate getUniqueDelegate() {
    return new NoIndexes();
  }

  @Override
  public Exporter<Index> getIndexExporter() {
    return new NoIndexes();
  }

  @Override
  public IdentifierHelper buildIdentifierHelper(
      IdentifierHelperBuilder names, DatabaseMetaData metadata) throws SQLException {
    names.setUnquotedCaseStrategy(IdentifierCaseStrategy.MIXED);
    names.setQuotedCaseStrategy(IdentifierCaseStrategy.MIXED);
    names.setNameQualifierSupport(getNameQualifierSupport());
    return names.build();
  }

  @Override
  public NameQualifierSupport getNameQualifierSupport() {
    return NameQualifierSupport.SCHEMA;
  }

  @Override
  public String[] getCreateSchemaCommand(String name) {
    return new String[] {"create database " + name};
  }

  @Override
  public String[] getDropSchemaCommand(String name) {
    return new String[] {"drop database if exists " + name};
  }

  // Statements

  @Override
  public SqlAstTranslatorFactory getSqlAstTranslatorFactory() {
    return new StandardSqlAstTranslatorFactory() {
      @Override
      protected <T extends JdbcOperation> SqlAstTranslator<T> buildTranslator(
          SessionFactoryImplementor factory, Statement statement) {
        return new StatementTranslator<>(factory, statement);
      }
    };
  }

  @Override
  public LimitHandler getLimitHandler() {
    return LimitOffsetLimitHandler.INSTANCE;
  }

  /** Generators of ids ask for a lock but need none, because their UPDATE tests the old value. */
  @Override
  public String getForUpdateString() {
    return "";
  }

  @Override
  public NullOrdering getNullOrdering() {
    return NullOrdering.LAST;
  }

  @Override
  public boolean supportsCaseInsensitiveLike() {
    return true;
  }

  @Override
  public String getCaseInsensitiveLike() {
    return "ilike";
  }

  @Override
  public boolean supportsWindowFunctions() {
    return true;
  }

  // Expressions

  @Override
  public void initializeFunctionRegistry(FunctionContributions functions) {
    super.initializeFunctionRegistry(functions);
    StandardFunctions.register(functions);
  }

  @Override
  public void appendLiteral(SqlAppender to, String literal) {
    to.appendSql(Identifiers.quoteString(literal));
  }

  @Override
  public void appendBinaryLiteral(SqlAppender to, byte[] bytes) {
    to.appendSql("unhex('" + HexFormat.of().formatHex(bytes) + "')");
  }

  @Override
  public void appendBooleanValueString(SqlAppender to, boolean value) {
    to.appendSql(value);
  }

  @Override
  public void appendUUIDLiteral(SqlAppender to, UUID literal) {
    to.appendSql("toUUID('" + literal + "')");
  }

  @Override
  public void appendDateTimeLiteral(
      SqlAppender to, TemporalAccessor value, TemporalType kind, TimeZone zone) {
    TimeLiterals.append(to, value, kind, zone);
  }

  @Override
  public void appendDateTimeLiteral(SqlAppender to, Date value, TemporalType kind, TimeZone zone) {
    TimeLiterals.append(to, value, kind, zone);
  }

  @Override
  public void appendDateTimeLiteral(
      SqlAppender to, Calendar value, TemporalType kind, TimeZone zone) {
    TimeLiterals.append(to, value.toInstant().atZone(value.getTimeZone().toZoneId()), kind, zone);
  }

  @Override
  public String currentDate() {
    return "today()";
  }

  @Override
  public String currentTimestamp() {
    return "now64(6)";
  }

  /** The trim functions take each byte of a character by itself, so they serve only for spaces. */
  @Override
  public String trimPattern(TrimSpec side, boolean ofSpaces) {
    String leading = "'^(', regexpQuoteMeta(?2), ')+'";
    String trailing = "'(', regexpQuoteMeta(?2), ')+$'";
    String without = "replaceRegexpAll(?1, concat(%s), '')";
    return switch (side) {
      case BOTH -> ofSpaces ? "trimBoth(?1)" : without.formatted(leading + ", '|', " + trailing);
      case LEADING -> ofSpaces ? "trimLeft(?1)" : without.formatted(leading);
      case TRAILING -> ofSpaces ? "trimRight(?1)" : without.formatted(trailing);
    };
  }

  @Override
  public String extractPattern(TemporalUnit unit) {
    return switch (unit) {
      case DAY_OF_WEEK -> "toDayOfWeek(?2, 3)";
      case DAY_OF_MONTH -> "toDayOfMonth(?2)";
      case DAY_OF_YEAR -> "toDayOfYear(?2)";
      case SECOND -> "(toSecond(?2) + toMicrosecond(?2) / 1e6)";
      default -> super.extractPattern(unit);
    };
  }

  @Override
  public long getFractionalSecondPrecisionInNanos() {
    return 1000;
  }

  @Override
  public String timestampaddPattern(TemporalUnit unit, TemporalType kind, IntervalType interval) {
    return switch (unit) {
      case NATIVE -> "addMicroseconds(?3, ?2)";
      case NANOSECOND -> "addMicroseconds(?3, intDiv(?2, 1000))";
      default -> "date_add(" + unit.name() + ", ?2, ?3)";
    };
  }

  @Override
  public String timestampdiffPattern(TemporalUnit unit, TemporalType from, TemporalType to) {
    return "age('" + (unit == TemporalUnit.NATIVE ? "microsecond" : unit.toString()) + "', ?2, ?3)";
  }
}
