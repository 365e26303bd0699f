package io.coppice.language.statement;

import io.coppice.base.check.Internal;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * {@code CREATE} and {@code ATTACH} of a table or a {@linkplain #view view}, as written: nothing is
 * checked against what an engine or a type allows. {@link #text()} prints what {@code SHOW CREATE
 * TABLE} of 26.7 does.
 *
 * @param attach whether it is {@code ATTACH TABLE}, as in metadata files
 * @param uuid the text after UUID
 * @param orReplace whether a table of this name goes away for it
 * @param columns none where {@code source} says them
 * @param settings in the order written
 * @param source what AS takes the columns from
 * @param mustExist whether it is {@code REPLACE TABLE}, which needs a table to replace
 */
public record CreateTable(
    boolean attach,
    boolean orReplace,
    boolean ifNotExists,
    Optional<String> database,
    String table,
    Optional<String> uuid,
    List<Column> columns,
    List<Index> indexes,
    List<Projection> projections,
    List<Constraint> constraints,
    Optional<Definition> engine,
    Optional<Expression> partitionBy,
    Optional<Expression> primaryKey,
    Optional<SortingKey> orderBy,
    Optional<Expression> sampleBy,
    List<TtlElement> ttl,
    Map<String, Literal> settings,
    Optional<String> comment,
    Optional<Source> source,
    boolean mustExist)
    implements Statement {

  /** Any statement but {@code REPLACE TABLE}. */
  public CreateTable(
      boolean attach,
      boolean orReplace,
      boolean ifNotExists,
      Optional<String> database,
      String table,
      Optional<String> uuid,
      List<Column> columns,
      List<Index> indexes,
      List<Projection> projections,
      List<Constraint> constraints,
      Optional<Definition> engine,
      Optional<Expression> partitionBy,
      Optional<Expression> primaryKey,
      Optional<SortingKey> orderBy,
      Optional<Expression> sampleBy,
      List<TtlElement> ttl,
      Map<String, Literal> settings,
      Optional<String> comment,
      Optional<Source> source) {
    this(
        attach,
        orReplace,
        ifNotExists,
        database,
        table,
        uuid,
        columns,
        indexes,
        projections,
        constraints,
        engine,
        partitionBy,
        primaryKey,
        orderBy,
        sampleBy,
        ttl,
        settings,
        comment,
        source,
        false);
  }

  public CreateTable {
    columns = List.copyOf(columns);
    indexes = List.copyOf(indexes);
    projections = List.copyOf(projections);
    constraints = List.copyOf(constraints);
    ttl = List.copyOf(ttl);
    settings = Collections.unmodifiableMap(new LinkedHashMap<>(settings));
  }

  /** ClickHouse's canonical text, on several lines, without a newline at the end. */
  @Override
  public String text() {
    return text("");
  }

  @Internal
  @Override
  public String text(String onCluster) {
    return CreateTableText.print(this, onCluster);
  }

  /** The table's name. */
  public TableName name() {
    return new TableName(database, table);
  }

  /**
   * The same definition under another name: a plain CREATE or ATTACH, whose columns are all said.
   */
  public CreateTable named(boolean attached, TableName newName, Optional<String> newUuid) {
    return new CreateTable(
        attached,
        false,
        false,
        newName.database(),
        newName.table(),
        newUuid,
        columns,
        indexes,
        projections,
        constraints,
        engine,
        partitionBy,
        primaryKey,
        orderBy,
        sampleBy,
        ttl,
        settings,
        comment,
        dictionary().isPresent()
            ? source
            : view()
                .map(view -> newUuid.isPresent() ? view : view.withInnerUuid(Optional.empty())));
  }

  /** What makes this a dictionary, if it is one. */
  public Optional<DictionaryClauses> dictionary() {
    return source.filter(DictionaryClauses.class::isInstance).map(DictionaryClauses.class::cast);
  }

  /** What makes this a view, if it is one. */
  public Optional<Source.View> view() {
    return source.filter(Source.View.class::isInstance).map(Source.View.class::cast);
  }

  /** The engine as {@code system.tables} names it, a view's too; empty text if none is given. */
  public String engineName() {
    return view()
        .map(view -> view.materialized() ? "MaterializedView" : "View")
        .or(() -> dictionary().map(any -> "Dictionary"))
        .or(() -> engine.map(Definition::name))
        .orElse("");
  }

  /** The same with another comment, or none. */
  public CreateTable withComment(Optional<String> newComment) {
    return new CreateTable(
        attach,
        orReplace,
        ifNotExists,
        database,
        table,
        uuid,
        columns,
        indexes,
        projections,
        constraints,
        engine,
        partitionBy,
        primaryKey,
        orderBy,
        sampleBy,
        ttl,
        settings,
        newComment,
        source,
        mustExist);
  }

  /** The same with a UUID. */
  public CreateTable withUuid(UUID identity) {
    return new CreateTable(
        attach,
        orReplace,
        ifNotExists,
        database,
        table,
        Optional.of(identity.toString()),
        columns,
        indexes,
        projections,
        constraints,
        engine,
        partitionBy,
        primaryKey,
        orderBy,
        sampleBy,
        ttl,
        settings,
        comment,
        source,
        mustExist);
  }

  /** The same with a sorting key. */
  @Internal
  public CreateTable with(SortingKey key) {
    return new CreateTable(
        attach,
        orReplace,
        ifNotExists,
        database,
        table,
        uuid,
        columns,
        indexes,
        projections,
        constraints,
        engine,
        partitionBy,
        primaryKey,
        Optional.of(key),
        sampleBy,
        ttl,
        settings,
        comment,
        source,
        mustExist);
  }

  /** The same in another database. */
  public CreateTable in(String newDatabase) {
    return with(Optional.of(newDatabase), columns, engine, settings, source);
  }

  /** The same without the name of a database. */
  public CreateTable withoutDatabase() {
    return with(Optional.empty(), columns, engine, settings, source);
  }

  /** The same with or without OR REPLACE and IF NOT EXISTS. */
  public CreateTable replacing(boolean replaces, boolean unlessExists) {
    return new CreateTable(
        attach,
        replaces,
        unlessExists,
        database,
        table,
        uuid,
        columns,
        indexes,
        projections,
        constraints,
        engine,
        partitionBy,
        primaryKey,
        orderBy,
        sampleBy,
        ttl,
        settings,
        comment,
        source);
  }

  /** The same with another engine. */
  public CreateTable with(Definition newEngine) {
    return with(database, columns, Optional.of(newEngine), settings, source);
  }

  /** The same with other columns. */
  public CreateTable with(List<Column> newColumns) {
    return with(database, newColumns, engine, settings, source);
  }

  /** The same with other settings. */
  public CreateTable with(Map<String, Literal> newSettings) {
    return with(database, columns, engine, newSettings, source);
  }

  /** The same with something else behind AS, or nothing. */
  public CreateTable from(Optional<Source> newSource) {
    return with(database, columns, engine, settings, newSource);
  }

  private CreateTable with(
      Optional<String> newDatabase,
      List<Column> newColumns,
      Optional<Definition> newEngine,
      Map<String, Literal> newSettings,
      Optional<Source> newSource) {
    return new CreateTable(
        attach,
        orReplace,
        ifNotExists,
        newDatabase,
        table,
        uuid,
        newColumns,
        indexes,
        projections,
        constraints,
        newEngine,
        partitionBy,
        primaryKey,
        orderBy,
        sampleBy,
        ttl,
        newSettings,
        comment,
        newSource,
        mustExist);
  }

  /** What comes after AS. */
  public sealed interface Source permits Source.Like, Source.Rows, Source.View, DictionaryClauses {
    /**
     * {@code AS table}: the same columns, and the same engine where none is said.
     *
     * @param withRows whether it is {@code CLONE AS}, which takes the parts too
     */
    record Like(TableName table, boolean withRows) implements Source {
      /** {@code AS table}. */
      public Like(TableName table) {
        this(table, false);
      }
    }

    /**
     * {@code AS SELECT}: the columns of a query, and its rows.
     *
     * @param empty whether the rows are left out
     */
    record Rows(Query.Body body, boolean empty) implements Source {}

    /**
     * The query of {@code CREATE VIEW} or {@code CREATE MATERIALIZED VIEW}. The statement's engine
     * and keys are those of the view's inner table.
     *
     * @param to the table that gets the rows of a materialized view, instead of an inner one
     * @param innerUuid the text after {@code TO INNER UUID}
     * @param populate whether the view is to get the rows that its source has already
     * @param security the clauses DEFINER and SQL SECURITY; empty text if there are none
     */
    record View(
        Query.Body body,
        boolean materialized,
        Optional<TableName> to,
        Optional<String> innerUuid,
        boolean populate,
        String security,
        Optional<Refresh> refresh)
        implements Source {
      /** A view without REFRESH. */
      public View(
          Query.Body body,
          boolean materialized,
          Optional<TableName> to,
          Optional<String> innerUuid,
          boolean populate,
          String security) {
        this(body, materialized, to, innerUuid, populate, security, Optional.empty());
      }

      /** The same with another clause REFRESH, or none. */
      public View withRefresh(Optional<Refresh> other) {
        return new View(body, materialized, to, innerUuid, populate, security, other);
      }

      /** Whether it keeps its rows in a table of its own. */
      public boolean hasInnerTable() {
        return materialized && to.isEmpty();
      }

      /** The same with another query and target. */
      public View with(Query.Body newBody, Optional<TableName> newTo) {
        return new View(newBody, materialized, newTo, innerUuid, populate, security, refresh);
      }

      /** The same with another UUID for its inner table, or none. */
      public View withInnerUuid(Optional<String> uuid) {
        return new View(body, materialized, to, uuid, populate, security, refresh);
      }

      /**
       * The same with a UUID for its inner table, if it has one. It follows from the view's own, so
       * hosts that agree on that agree on the path of a replicated inner table too.
       */
      public View withInnerUuidOf(UUID view) {
        byte[] name = ("inner table of " + view).getBytes(StandardCharsets.UTF_8);
        return withInnerUuid(
            Optional.of(UUID.nameUUIDFromBytes(name).toString()).filter(any -> hasInnerTable()));
      }

      /** The same without POPULATE. */
      public View unpopulated() {
        return new View(body, materialized, to, innerUuid, false, security, refresh);
      }

      /** The same with other clauses DEFINER and SQL SECURITY. */
      public View withSecurity(String clauses) {
        return new View(body, materialized, to, innerUuid, populate, clauses, refresh);
      }
    }
  }

  /** {@code INDEX name expression TYPE type GRANULARITY granularity}. */
  public record Index(String name, Expression expression, Definition type, int granularity) {
    /** What follows the word INDEX. */
    public String text() {
      return CreateTableText.index(this);
    }
  }

  /**
   * {@code PROJECTION name (select)} or {@code PROJECTION name INDEX key TYPE type}. The query is
   * kept as text, so that a table opens whatever its projections say.
   *
   * @param select the text between the brackets, or the key of an index
   * @param settings the text between the brackets of {@code WITH SETTINGS}
   */
  public record Projection(
      String name, String select, Optional<String> indexType, Optional<String> settings) {
    /** {@code PROJECTION name (select)}. */
    public Projection(String name, String select) {
      this(name, select, Optional.empty(), Optional.empty());
    }
  }

  /** {@code CONSTRAINT name CHECK expression} or {@code ASSUME}. */
  public record Constraint(String name, boolean assume, Expression expression) {
    /** What follows the word CONSTRAINT. */
    public String text() {
      return CreateTableText.constraint(this);
    }
  }

  /**
   * The sorting key.
   *
   * @param expression the whole key, a tuple where it has several elements
   * @param descending for each element whether it is {@code DESC}; as many as the key has elements
   */
  public record SortingKey(Expression expression, List<Boolean> descending) {
    public SortingKey {
      descending = List.copyOf(descending);
    }

    /** The elements in their order, none for {@code tuple()}. */
    public List<Expression> elements() {
      return expression.keyElements();
    }

    /** Whether any element is sorted downwards. */
    public boolean anyDescending() {
      return descending.contains(true);
    }
  }

  /** One rule of the table's TTL. */
  public record TtlElement(Expression expression, TtlAction action) {
    /** Its canonical text. */
    public String text() {
      return CreateTableText.ttl(this);
    }
  }

  /** What happens to a row whose time has come. */
  public sealed interface TtlAction {
    /** The row is deleted, if {@code where} holds. */
    record Delete(Optional<Expression> where) implements TtlAction {}

    /**
     * The part goes to another disk or volume.
     *
     * @param ifExists whether the table's storage policy may lack the target
     */
    record Move(boolean volume, String target, boolean ifExists) implements TtlAction {
      public Move(boolean volume, String target) {
        this(volume, target, false);
      }
    }

    /** The part is compressed anew. */
    record Recompress(List<Definition> codecs) implements TtlAction {}

    /** Rows are folded by a prefix of the key. */
    record GroupBy(List<Expression> keys, List<Assignment> assignments) implements TtlAction {
      public GroupBy {
        keys = List.copyOf(keys);
        assignments = List.copyOf(assignments);
      }
    }
  }

  /** {@code column = expression}. */
  public record Assignment(String column, Expression expression) {}
}
