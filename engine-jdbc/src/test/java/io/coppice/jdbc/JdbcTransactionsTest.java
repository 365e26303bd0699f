package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.coppice.base.bytes.Heap;
import io.coppice.query.InsertBatch;
import io.coppice.query.Session;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.Id;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.sql.Statement;
import java.util.AbstractList;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.flywaydb.core.Flyway;
import org.hibernate.SessionFactory;
import org.hibernate.cfg.Configuration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;

/** The option {@code transactions}, alone and under Spring. */
class JdbcTransactionsTest {
  private final HikariDataSource pool = new HikariDataSource();
  private final JdbcTemplate jdbc = new JdbcTemplate(pool);

  @BeforeEach
  void open(@TempDir Path directory) {
    pool.setJdbcUrl("jdbc:coppice:" + directory + "?transactions=true");
  }

  @AfterEach
  void close() {
    pool.close();
  }

  @Entity(name = "Sale")
  static class Sale {
    @Id @GeneratedValue Long id;
    int amount;
  }

  /** A service. */
  @EnableTransactionManagement
  public static class Loader {
    @Transactional
    public void load(Runnable steps, boolean fails) {
      steps.run();
      if (fails) {
        throw new IllegalStateException("the load has failed");
      }
    }
  }

  /** Runs steps that replace the amount 1 by 2, first with an exception. */
  private void reloads(PlatformTransactionManager manager, Runnable steps) {
    try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
      context.registerBean(PlatformTransactionManager.class, () -> manager);
      context.register(Loader.class);
      context.refresh();
      Loader loader = context.getBean(Loader.class);
      assertThatThrownBy(() -> loader.load(steps, true))
          .isExactlyInstanceOf(IllegalStateException.class)
          .hasMessage("the load has failed");
      assertThat(amounts()).containsExactly(1);
      loader.load(steps, false);
      assertThat(amounts()).containsExactly(2);
    }
  }

  private List<Integer> amounts() {
    return jdbc.queryForList("SELECT amount FROM Sale", Integer.class);
  }

  @Test
  void aFailedMethodOfJdbcTemplateChangesNothing() {
    jdbc.execute("CREATE TABLE Sale ORDER BY () AS SELECT 1 AS amount");
    reloads(
        new DataSourceTransactionManager(pool),
        () -> {
          assertThat(jdbc.update("DELETE FROM Sale WHERE amount = ?", 1)).isOne();
          jdbc.batchUpdate("INSERT INTO Sale VALUES (?)", List.<Object[]>of(new Object[] {2}));
          assertThatThrownBy(() -> jdbc.execute("DROP TABLE Sale"))
              .rootCause()
              .hasMessageContaining("DDL after a write");
        });
  }

  private SessionFactory hibernate(Class<?> entity, String schemaAction) {
    Configuration mapping =
        new Configuration()
            .addAnnotatedClass(entity)
            .setProperty("hibernate.hbm2ddl.halt_on_error", "true")
            .setProperty("hibernate.hbm2ddl.auto", schemaAction);
    mapping.getProperties().put("jakarta.persistence.nonJtaDataSource", pool);
    return mapping.buildSessionFactory();
  }

  @Entity(name = "Sale")
  static class NotedSale {
    @Id @GeneratedValue Long id;
    int amount;
    String note;
  }

  @Test
  @Tag("extended")
  void hibernateCreatesUpdatesAndValidatesThroughAPoolWithoutAutoCommit() {
    pool.setAutoCommit(false);
    try (SessionFactory factory = hibernate(Sale.class, "create")) {
      factory.inTransaction(session -> session.persist(new Sale()));
    }
    assertThatThrownBy(() -> hibernate(NotedSale.class, "validate")).hasMessageContaining("note");
    hibernate(NotedSale.class, "update").close();
    try (SessionFactory factory = hibernate(NotedSale.class, "validate")) {
      factory.inTransaction(session -> session.persist(new NotedSale()));
    }
    assertThat(amounts()).containsExactly(0, 0);
  }

  @Test
  void aFailedMethodOfJpaChangesNothing() {
    try (SessionFactory factory = hibernate(Sale.class, "create-drop")) {
      jdbc.execute("INSERT INTO Sale (id, amount) VALUES (0, 1)");
      EntityManager entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
      reloads(
          new JpaTransactionManager(factory),
          () -> {
            entities.remove(entities.find(Sale.class, 0L));
            Sale sale = new Sale();
            entities.persist(sale);
            entities.flush();
            sale.amount = 2;
            entities.flush();
          });
    }
  }

  @Test
  void theSecondOfTwoChangesFailsWith40001() throws SQLException {
    jdbc.execute("CREATE TABLE Sale ORDER BY () AS SELECT 1 AS amount");
    String raise = "UPDATE Sale SET amount = amount + 1 WHERE 1";
    try (Connection connection = pool.getConnection();
        Statement statement = connection.createStatement()) {
      connection.setAutoCommit(false);
      statement.execute(raise);
      jdbc.execute(raise);
      assertThatThrownBy(connection::commit)
          .isInstanceOfSatisfying(
              SQLTransactionRollbackException.class,
              e -> assertThat(e.getSQLState()).isEqualTo("40001"));
      connection.rollback();
      statement.execute(raise);
      connection.setAutoCommit(true);
    }
    assertThat(amounts()).containsExactly(3);
  }

  @Test
  void flywayMigratesThroughAPoolWithoutAutoCommit() {
    pool.setAutoCommit(false);
    assertThat(Flyway.configure().dataSource(pool).load().migrate().migrationsExecuted)
        .isEqualTo(3);
    assertThat(Flyway.configure().dataSource(pool).load().migrate().migrationsExecuted).isZero();
    assertThat(jdbc.queryForObject("SELECT count() FROM orders", Integer.class)).isOne();
  }

  @Test
  void aConnectionWithoutTheOptionWarns() throws SQLException {
    try (Connection connection = DriverManager.getConnection("jdbc:coppice:")) {
      connection.setAutoCommit(false);
      assertThat(connection.getWarnings().getMessage()).contains("transactions=true");
    }
  }

  @Test
  void theSettingsOfAPooledConnectionTakeNoSnapshot() throws IOException, SQLException {
    pool.setAutoCommit(false);
    pool.setConnectionInitSql("SET max_threads = 1");
    try (Connection connection = pool.getConnection();
        Statement statement = connection.createStatement()) {
      jdbc.execute("CREATE TABLE Sale ORDER BY () AS SELECT 1 AS amount");
      assertThat(statement.executeUpdate("DELETE FROM Sale WHERE 1")).isOne();
      statement.execute("ROLLBACK");
      statement.execute("COMMIT");
      connection.unwrap(Session.class).update("INSERT INTO Sale VALUES (2)");
      connection.rollback();
    }
    assertThat(amounts()).containsExactly(1);
  }

  @Test
  void aRefusedRowOrTextLeavesTheTransactionAsItWas() throws SQLException {
    jdbc.execute("CREATE TABLE Sale ORDER BY () AS SELECT 1 AS amount");
    try (Connection connection = pool.getConnection();
        Statement statement = connection.createStatement();
        PreparedStatement insert = connection.prepareStatement("INSERT INTO Sale VALUES (?)")) {
      connection.setAutoCommit(false);
      statement.execute("TRUNCATE TABLE Sale");
      insert.setInt(1, 2);
      insert.addBatch();
      insert.setString(1, "many");
      assertThatThrownBy(insert::addBatch).isInstanceOf(SQLException.class);
      assertThatThrownBy(() -> statement.execute("INSERT INTO")).isInstanceOf(SQLException.class);
      assertThat(insert.executeBatch()).containsExactly(1);
      assertThat(amounts()).containsExactly(1);
      connection.commit();
    }
    assertThat(amounts()).containsExactly(2);
  }

  /** Regression: COMMIT stored the TRUNCATE without the rows that were to follow it. */
  @ParameterizedTest
  @ValueSource(strings = {"missing VALUES (?)", "Sale (missing) VALUES (?)", "Sale VALUES (?, 1)"})
  void aPreparedInsertThatFitsNoTableFailsTheTransaction(String target) throws SQLException {
    jdbc.execute("CREATE TABLE Sale ORDER BY () AS SELECT 1 AS amount");
    try (Connection connection = pool.getConnection();
        Statement statement = connection.createStatement();
        PreparedStatement insert = connection.prepareStatement("INSERT INTO " + target)) {
      connection.setAutoCommit(false);
      insert.setInt(1, 2);
      for (ThrowingCallable write : List.<ThrowingCallable>of(insert::execute, insert::addBatch)) {
        statement.execute("TRUNCATE TABLE Sale");
        assertThatThrownBy(write).isInstanceOf(SQLException.class);
        assertThatThrownBy(connection::commit).hasMessageContaining("can only be rolled back");
      }
      assertThatThrownBy(insert::execute).isInstanceOf(SQLException.class);
      assertThatThrownBy(connection::commit).hasMessageContaining("can only be rolled back");
    }
    assertThat(amounts()).containsExactly(1);
  }

  /** Regression: the pool could not turn auto-commit on again, so the next INSERT was lost. */
  @Test
  void aRefusedBatchLeavesNoTransactionInThePool() throws SQLException {
    jdbc.execute("CREATE TABLE Sale ORDER BY () AS SELECT 1 AS amount");
    jdbc.execute("CREATE USER u IDENTIFIED BY 'p'");
    jdbc.execute("GRANT INSERT ON Sale TO u");
    try (HikariDataSource ofUser = new HikariDataSource()) {
      ofUser.setJdbcUrl(pool.getJdbcUrl());
      ofUser.setUsername("u");
      ofUser.setPassword("p");
      ofUser.setMaximumPoolSize(1);
      assertThatThrownBy(
              () -> {
                try (Connection connection = ofUser.getConnection();
                    PreparedStatement insert =
                        connection.prepareStatement("INSERT INTO hidden VALUES (?)")) {
                  connection.setAutoCommit(false);
                  insert.setInt(1, 3);
                  insert.addBatch();
                }
              })
          .hasMessageContaining("ACCESS_DENIED");
      assertThat(new JdbcTemplate(ofUser).update("INSERT INTO Sale VALUES (2)")).isOne();
    }
    assertThat(amounts()).containsExactlyInAnyOrder(1, 2);
  }

  /** Regression: the first row of the refused values stayed, so their retry doubled it. */
  @Test
  void aFullHeapLeavesNothingOfTheRefusedValuesInABatch() throws IOException, SQLException {
    jdbc.execute("CREATE TABLE Sale (amount Int32, items Array(Int32)) ORDER BY ()");
    List<Integer> tooLarge =
        new AbstractList<>() {
          @Override
          public int size() {
            return 1;
          }

          @Override
          public Integer get(int index) {
            throw new OutOfMemoryError("Java heap space");
          }
        };
    try (Connection connection = pool.getConnection()) {
      Session session = connection.unwrap(Session.class);
      InsertBatch batch = session.prepare("INSERT INTO Sale VALUES (1, []), (2, ?)").batch();
      assertThatThrownBy(() -> batch.add(tooLarge)).isInstanceOf(OutOfMemoryError.class);
      batch.add(List.of(1));
      batch.execute().close();
    }
    assertThat(amounts()).containsExactlyInAnyOrder(1, 2);
  }

  /** Regression: a write that found no memory before it began left COMMIT to store the rest. */
  @ParameterizedTest
  @ValueSource(strings = {"text", "script", "prepared", "batch"})
  void aWriteThatFindsNoMemoryFailsTheTransaction(String way) throws SQLException {
    jdbc.execute("CREATE TABLE Sale (amount Int32) ORDER BY ()");
    jdbc.execute("INSERT INTO Sale VALUES (1)");
    Thread own = Thread.currentThread();
    try (Connection connection =
            DriverManager.getConnection(
                pool.getJdbcUrl() + (way.equals("script") ? "&standard_sql=1" : ""));
        Statement statement = connection.createStatement();
        PreparedStatement insert = connection.prepareStatement("INSERT INTO Sale VALUES (?)")) {
      connection.setAutoCommit(false);
      statement.execute("TRUNCATE TABLE Sale");
      insert.setInt(1, 2);
      insert.addBatch();
      ThrowingCallable write =
          switch (way) {
            case "text" -> () -> statement.execute("INSERT INTO Sale SELECT 241");
            case "script" -> () -> statement.execute("SELECT 1; INSERT INTO Sale SELECT 241");
            case "prepared" -> insert::execute;
            default -> insert::executeBatch;
          };
      Heap.refuseWhen(() -> Thread.currentThread().equals(own));
      try {
        assertThatThrownBy(write).hasMessageContaining("MEMORY_LIMIT_EXCEEDED");
      } finally {
        Heap.refuseWhen(null);
      }
      assertThatThrownBy(connection::commit).hasMessageContaining("can only be rolled back");
    }
    assertThat(amounts()).containsExactly(1);
  }

  /** Regression: a pool's next borrower took auto-commit for on, and its rows were lost. */
  @Test
  void noStatementRunsAfterAutoCommitCouldNotBeTurnedOn() throws SQLException {
    jdbc.execute("CREATE TABLE Sale ORDER BY () AS SELECT 1 AS amount");
    try (Connection connection = DriverManager.getConnection(pool.getJdbcUrl());
        Statement statement = connection.createStatement()) {
      for (ThrowingCallable settle :
          List.<ThrowingCallable>of(connection::rollback, () -> connection.setAutoCommit(true))) {
        connection.setAutoCommit(false);
        statement.execute("TRUNCATE TABLE Sale");
        assertThatThrownBy(() -> statement.execute("INSERT INTO missing VALUES (1)"))
            .isInstanceOf(SQLException.class);
        assertThatThrownBy(() -> connection.setAutoCommit(true))
            .hasMessageContaining("can only be rolled back");
        assertThat(connection.isValid(0)).isFalse();
        assertThatThrownBy(() -> statement.execute("INSERT INTO Sale VALUES (3)"))
            .hasFieldOrPropertyWithValue("SQLState", "08003");
        assertThatThrownBy(connection::commit).hasFieldOrPropertyWithValue("SQLState", "08003");
        assertThatCode(settle).doesNotThrowAnyException();
        statement.execute("INSERT INTO Sale VALUES (2)");
        connection.setAutoCommit(true);
      }
    }
    assertThat(amounts()).containsExactlyInAnyOrder(1, 2, 2);
  }
}
