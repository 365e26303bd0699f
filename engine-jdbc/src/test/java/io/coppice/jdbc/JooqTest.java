package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.FixedLocale;
import io.coppice.engine.Engine;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.jooq.DSLContext;
import org.jooq.Field;
import org.jooq.Table;
import org.jooq.codegen.GenerationTool;
import org.jooq.impl.DSL;
import org.jooq.meta.jaxb.Configuration;
import org.jooq.meta.jaxb.Database;
import org.jooq.meta.jaxb.Generator;
import org.jooq.meta.jaxb.Jdbc;
import org.jooq.meta.jaxb.Logging;
import org.jooq.meta.jaxb.Target;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** jOOQ 3.19, which has no dialect for ClickHouse and so works from the driver's metadata. */
class JooqTest {
  @TempDir Path directory;

  @Test
  @Tag("extended")
  @FixedLocale(reason = "in Turkish, jOOQ's generator knows no type with an I in its name")
  void theGeneratorWritesClassesWithWhichStatementsRun() throws Exception {
    String url = "jdbc:coppice:" + directory.resolve("data");
    try (Connection connection = DriverManager.getConnection(url)) {
      DSLContext sql = DSL.using(connection);
      sql.execute("CREATE DATABASE shop");
      sql.execute(
          "CREATE TABLE shop.orders (id BIGINT, item VARCHAR(20), price Nullable(Decimal(9, 2)),"
              + " day Date, at DateTime, n UInt32)");
      GenerationTool.generate(
          new Configuration()
              .withLogging(Logging.ERROR)
              .withJdbc(
                  new Jdbc()
                      .withDriver(CoppiceDriver.class.getName())
                      .withUrl(url + "?standard_type_names=true"))
              .withGenerator(
                  new Generator()
                      .withDatabase(
                          new Database()
                              .withName("org.jooq.meta.jdbc.JDBCDatabase")
                              .withInputSchema("shop"))
                      .withTarget(
                          new Target()
                              .withPackageName("shop")
                              .withDirectory(directory.resolve("source").toString()))));

      try (URLClassLoader generated = compiled()) {
        Table<?> orders =
            (Table<?>) generated.loadClass("shop.Tables").getField("ORDERS").get(null);
        assertThat(orders.fields())
            .extracting(field -> field.getName() + " " + field.getType().getSimpleName())
            .containsExactly(
                "id Long",
                "item String",
                "price BigDecimal",
                "day LocalDate",
                "at LocalDateTime",
                "n Long");
        Field<Long> id = orders.field("id", Long.class);
        Field<String> item = orders.field("item", String.class);

        assertThat(
                sql.insertInto(orders, id, item)
                    .values(1L, "50% off")
                    .values(2L, "50 off")
                    .values(3L, "tea")
                    .execute())
            .isEqualTo(3);
        assertThat(sql.select(id).from(orders).where(item.contains("0% ")).fetch(id))
            .containsExactly(1L);
        assertThat(sql.select(item).from(orders).orderBy(id).limit(1).offset(1).fetch(item))
            .containsExactly("50 off");
        assertThat(sql.update(orders).set(item, "jam").where(id.gt(1L)).execute()).isEqualTo(2);
        assertThat(sql.deleteFrom(orders).where(item.eq("50% off")).execute()).isEqualTo(1);
        assertThat(
                sql.select(item, DSL.count())
                    .from(orders)
                    .groupBy(item)
                    .fetchMap(item, DSL.count()))
            .isEqualTo(Map.of("jam", 2));
      }
    }
  }

  private URLClassLoader compiled() throws IOException {
    Path classes = Files.createDirectory(directory.resolve("classes"));
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "-proc:none",
                "-nowarn",
                "-d",
                classes.toString(),
                "-cp",
                System.getProperty("java.class.path")));
    try (Stream<Path> files = Files.walk(directory.resolve("source"))) {
      files.map(Path::toString).filter(name -> name.endsWith(".java")).forEach(arguments::add);
    }
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, arguments.toArray(String[]::new)))
        .isZero();
    return new URLClassLoader(new URL[] {classes.toUri().toURL()}, getClass().getClassLoader());
  }

  /** From 3.20 on, jOOQ looks for this word in the URL of the connection. */
  @Test
  void theSecondPrefixOpensTheSameDirectoryAndNamesClickHouse() throws SQLException {
    try (Connection plain = DriverManager.getConnection("jdbc:coppice:" + directory);
        Connection other = DriverManager.getConnection("jdbc:coppice-as:clickhouse:" + directory)) {
      assertThat(other.getMetaData().getURL()).contains(":clickhouse:");
      assertThat(other.unwrap(Engine.class)).isSameAs(plain.unwrap(Engine.class));
    }
  }
}
