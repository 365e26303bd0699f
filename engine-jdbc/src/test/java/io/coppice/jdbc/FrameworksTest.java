package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.apache.ibatis.annotations.Insert;
import org.apache.ibatis.annotations.Select;
import org.apache.ibatis.mapping.Environment;
import org.apache.ibatis.session.Configuration;
import org.apache.ibatis.session.ExecutorType;
import org.apache.ibatis.session.SqlSession;
import org.apache.ibatis.session.SqlSessionFactory;
import org.apache.ibatis.session.SqlSessionFactoryBuilder;
import org.apache.ibatis.transaction.jdbc.JdbcTransactionFactory;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.FlywayException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.DependsOn;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Transactional;

/** Spring's transactions, MyBatis, HikariCP and Flyway, each with its default settings. */
class FrameworksTest {
  @TempDir Path directory;

  /** The beans of a small application. */
  @EnableTransactionManagement
  public static class Application {
    @Bean(initMethod = "migrate")
    Flyway flyway(DataSource source) {
      return Flyway.configure().dataSource(source).load();
    }

    @Bean
    DataSourceTransactionManager transactions(DataSource source) {
      return new DataSourceTransactionManager(source);
    }

    @Bean
    @DependsOn("flyway")
    Shop shop(DataSource source) {
      return new Shop(new JdbcTemplate(source));
    }
  }

  /** Its service. */
  public static class Shop {
    private final JdbcTemplate jdbc;

    Shop(JdbcTemplate jdbc) {
      this.jdbc = jdbc;
    }

    @Transactional
    public void order(long id, String item, Runnable afterwards) {
      jdbc.update("INSERT INTO orders VALUES (?, ?, 2)", id, item);
      afterwards.run();
    }

    @Transactional(readOnly = true, isolation = Isolation.READ_COMMITTED)
    public List<String> items(Runnable afterwards) {
      List<String> items = jdbc.queryForList("SELECT item FROM orders ORDER BY id", String.class);
      afterwards.run();
      return items;
    }
  }

  interface Orders {
    @Insert("INSERT INTO orders (id, price) VALUES (#{id}, 1)")
    int add(long id);

    @Select("SELECT total FROM revenue")
    BigDecimal revenue();
  }

  private HikariDataSource pool() {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl("jdbc:coppice:" + directory);
    return pool;
  }

  private static void giveUp() {
    throw new IllegalStateException("given up");
  }

  @Test
  @Tag("extended")
  void aSpringApplicationMigratesWritesAndReadsAndLearnsThatWritesStay() {
    try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
      context.registerBean(HikariDataSource.class, this::pool);
      context.register(Application.class);
      context.refresh();
      Shop shop = context.getBean(Shop.class);
      shop.order(2, "tea", () -> {});
      assertThatThrownBy(() -> shop.items(FrameworksTest::giveUp)).hasMessage("given up");
      assertThatThrownBy(() -> shop.order(3, "jam", FrameworksTest::giveUp))
          .isInstanceOf(TransactionSystemException.class)
          .rootCause()
          .hasMessageContaining("nothing was rolled back");
      assertThat(shop.items(() -> {})).containsExactly("it's; 'new'\\", "tea", "jam");
    }
  }

  @Test
  @Tag("extended")
  void myBatisWritesAndReadsInASessionWithoutAutoCommit() {
    try (HikariDataSource pool = pool()) {
      Flyway.configure().dataSource(pool).load().migrate();
      Configuration configuration =
          new Configuration(new Environment("test", new JdbcTransactionFactory(), pool));
      configuration.addMapper(Orders.class);
      SqlSessionFactory factory = new SqlSessionFactoryBuilder().build(configuration);
      try (SqlSession session = factory.openSession()) {
        assertThat(session.getMapper(Orders.class).add(2)).isEqualTo(1);
        session.commit();
        assertThat(session.getMapper(Orders.class).revenue()).isEqualByComparingTo("2.5");
      }
      try (SqlSession session = factory.openSession(ExecutorType.BATCH)) {
        session.getMapper(Orders.class).add(3);
        session.flushStatements();
        assertThatThrownBy(session::rollback).hasMessageContaining("nothing was rolled back");
      }
    }
  }

  @Test
  void aRollbackSucceedsOnlyIfNothingWasChanged() throws SQLException {
    try (HikariDataSource pool = pool()) {
      pool.setAutoCommit(false);
      try (Connection connection = pool.getConnection();
          Statement statement = connection.createStatement()) {
        statement.execute("CREATE TABLE t (x Int8) ENGINE = MergeTree ORDER BY x");
        connection.commit();
        statement.execute("SELECT * FROM t");
        assertThatThrownBy(() -> statement.execute("INSERT INTO t VALUES ('x')"))
            .isInstanceOf(SQLException.class);
        connection.rollback();
        for (String change :
            List.of(
                "INSERT INTO t VALUES (1)",
                "INSERT INTO t SELECT 2",
                "DELETE FROM t WHERE x = 1",
                "TRUNCATE TABLE t",
                "DROP TABLE t")) {
          statement.execute(change);
          assertThatThrownBy(() -> statement.execute("INSERT INTO nowhere VALUES (1)"))
              .isInstanceOf(SQLException.class);
          connection.setAutoCommit(false);
          assertThatThrownBy(connection::rollback)
              .as(change)
              .hasMessageContaining("the changes since the last commit remain stored");
          connection.rollback();
        }
        assertThatThrownBy(
                () -> connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE))
            .hasMessageContaining("READ COMMITTED");
      }
    }
  }

  @Test
  void anInsertThatFailsInAViewIsNotSaidToBeRolledBack() throws SQLException {
    try (HikariDataSource pool = pool();
        Connection connection = pool.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute("CREATE TABLE t (x Int8) ENGINE = MergeTree ORDER BY x");
      statement.execute(
          "CREATE MATERIALIZED VIEW v ENGINE = Memory AS SELECT intDiv(1, x) AS y FROM t");
      connection.setAutoCommit(false);
      for (String sql :
          List.of(
              "INSERT INTO t VALUES (?)",
              "INSERT INTO t SELECT ?",
              "INSERT INTO t SETTINGS async_insert = 1 VALUES (?)")) {
        try (PreparedStatement insert = connection.prepareStatement(sql)) {
          insert.setInt(1, 0);
          assertThatThrownBy(insert::execute).isInstanceOf(SQLException.class);
        }
        assertThatThrownBy(connection::rollback, sql)
            .hasMessageContaining("nothing was rolled back");
      }
      assertThatThrownBy(
              () -> statement.execute("INSERT INTO t SETTINGS async_insert = 1 VALUES (0)"))
          .isInstanceOf(SQLException.class);
      assertThatThrownBy(connection::rollback, "queued text")
          .hasMessageContaining("nothing was rolled back");
    }
  }

  @Test
  @Tag("extended")
  void flywayRecordsAFailureRepairsBaselinesAndCleans(@TempDir Path scripts) throws IOException {
    Flyway flyway =
        Flyway.configure()
            .dataSource("jdbc:coppice:" + directory, "", "")
            .schemas("my shop")
            .locations("filesystem:" + scripts)
            .cleanDisabled(false)
            .load();
    Path first = scripts.resolve("V1__first.sql");
    Files.writeString(first, "CREATE TABLE t (x Nonsense) ENGINE = MergeTree ORDER BY x");
    assertThatThrownBy(flyway::migrate)
        .isInstanceOf(FlywayException.class)
        .hasMessageContaining("Nonsense");
    assertThat(flyway.repair().migrationsRemoved).hasSize(1);
    Files.writeString(first, "CREATE TABLE t (x Int8) ENGINE = MergeTree ORDER BY x;");
    assertThat(flyway.migrate().migrationsExecuted).isEqualTo(1);
    Files.writeString(first, "-- changed", StandardOpenOption.APPEND);
    assertThat(flyway.validateWithResult().validationSuccessful).isFalse();
    assertThat(flyway.repair().migrationsAligned).hasSize(1);
    assertThat(flyway.validateWithResult().validationSuccessful).isTrue();
    flyway.clean();
    assertThat(flyway.info().applied()).isEmpty();
    assertThat(flyway.baseline().successfullyBaselined).isTrue();
    assertThat(flyway.migrate().migrationsExecuted).isZero();
  }

  @Test
  @Tag("extended")
  void twoMigrationsAtOnceApplyEachScriptOnce() {
    try (HikariDataSource pool = pool()) {
      Supplier<Integer> migrate =
          () -> Flyway.configure().dataSource(pool).load().migrate().migrationsExecuted;
      CompletableFuture<Integer> other = CompletableFuture.supplyAsync(migrate);
      assertThat(migrate.get() + other.join()).isEqualTo(3);
    }
  }
}
