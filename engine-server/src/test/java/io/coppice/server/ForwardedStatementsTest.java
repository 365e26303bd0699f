package io.coppice.server;

import static io.coppice.server.OneHostCluster.run;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.duty.TraceContext;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.protocol.ClientInfo;
import io.coppice.protocol.Endpoint;
import io.coppice.protocol.NativeClient;
import io.coppice.protocol.QueryPacket;
import io.coppice.protocol.Timeouts;
import io.coppice.query.Session;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Hosts and shards read what the initiator has checked, in the name of the user who asked. */
class ForwardedStatementsTest {
  @TempDir static Path directory;
  private static OneHostCluster cluster;

  @BeforeAll
  static void start() throws IOException {
    cluster = new OneHostCluster(directory);
    cluster.admin(
        "CREATE DATABASE shop",
        "CREATE DATABASE vault",
        "CREATE USER ann, bob",
        "GRANT ALL ON shop.* TO ann",
        "GRANT SELECT ON shop.t TO bob",
        "GRANT SELECT ON shop.dist TO bob",
        "GRANT CLUSTER, REMOTE, CREATE TEMPORARY TABLE ON *.* TO ann, bob");
    for (String database : List.of("shop", "default", "vault")) {
      cluster.admin(
          "CREATE TABLE %s.t (id UInt64, s String) ENGINE = MergeTree ORDER BY id"
              .formatted(database),
          "INSERT INTO %s.t VALUES (1, '%s')".formatted(database, database),
          "CREATE TABLE %s.gone ENGINE = MergeTree ORDER BY id AS SELECT toUInt64(%s) AS id"
              .formatted(database, database.equals("shop") ? 1 : 2));
    }
    cluster.admin("CREATE TABLE shop.dist AS shop.t ENGINE = Distributed(c, shop, t)");
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void aMutationOnClusterReadsTheTablesOfItsSession() {
    Session ann = cluster.login("ann", "USE shop");
    for (String mutation :
        List.of(
            "ALTER TABLE ev ON CLUSTER c DELETE WHERE id IN (SELECT id FROM gone)",
            "DELETE FROM ev ON CLUSTER c WHERE id IN gone",
            "DELETE FROM ev ON CLUSTER c WHERE id IN (SELECT id FROM merge('^gone$'))",
            "DELETE FROM ev ON CLUSTER c WHERE id = if(currentUser() = 'ann' AND currentDatabase()"
                + " = 'shop', 1, 2)",
            "DELETE FROM ev ON CLUSTER c WHERE id = 1 AND (SELECT max(s) FROM t) = 'shop'")) {
      run(
          ann,
          "CREATE OR REPLACE TABLE ev ENGINE = MergeTree ORDER BY id AS SELECT number + 1 AS id"
              + " FROM numbers(3)",
          mutation);
      assertThat(OneHostCluster.values(ann, "SELECT id FROM ev"))
          .as(mutation)
          .containsExactly("2", "3");
    }
    run(ann, "CREATE TEMPORARY TABLE gone (id UInt64)");
    refused(ErrorCode.BAD_ARGUMENTS, ann, "DELETE FROM ev ON CLUSTER c WHERE id IN gone");
  }

  @Test
  void aTableOnClusterIsFilledFromTheTablesOfItsSession() {
    Session admin = cluster.admin("USE shop");
    run(
        admin,
        "CREATE TABLE vault.copy ON CLUSTER c ENGINE = MergeTree ORDER BY s AS SELECT s,"
            + " currentDatabase() FROM t",
        "CREATE TABLE vault.far ON CLUSTER c AS t ENGINE = Distributed(c, currentDatabase(), t)");
    assertThat(OneHostCluster.values(admin, "SELECT s || `currentDatabase()` FROM vault.copy"))
        .containsExactly("shopshop");
    assertThat(OneHostCluster.values(admin, "SELECT s FROM vault.far")).containsExactly("shop");
  }

  @Test
  @Tag("extended")
  void shardsReadTheTablesThatWereChecked() {
    for (String user : List.of("ann", "bob")) {
      for (int local = 0; local < 2; local++) {
        Session session =
            cluster.login(user, "USE shop", "SET prefer_localhost_replica = " + local);
        for (String source :
            List.of(
                "merge('^t$')",
                "merge('', '^t$')",
                "merge(if(currentDatabase() = 'shop', 'shop', 'vault'), '^t$')",
                "merge(if(currentUser() = '" + user + "', 'shop', 'vault'), '^t$')",
                "(SELECT id, currentDatabase() AS s FROM t)")) {
          assertThat(
                  OneHostCluster.values(
                      session, "SELECT b.s FROM dist AS a JOIN " + source + " AS b ON a.id = b.id"))
              .as(source)
              .containsExactly("shop");
          assertThat(
                  OneHostCluster.values(
                      session, "SELECT s FROM dist WHERE s IN (SELECT s FROM " + source + ")"))
              .as(source)
              .containsExactly("shop");
        }
        run(session, "CREATE TEMPORARY TABLE gone (id UInt64)", "INSERT INTO gone VALUES (7)");
        assertThat(OneHostCluster.values(session, "SELECT s FROM dist WHERE id + 6 IN gone"))
            .containsExactly("shop");
      }
    }
  }

  @Test
  void tableFiltersNameTheSameTablesOnAShard() {
    for (int local = 0; local < 2; local++) {
      Session admin = cluster.admin("USE shop", "SET prefer_localhost_replica = " + local);
      assertThat(
              OneHostCluster.values(
                  admin,
                  "SELECT s FROM dist SETTINGS additional_table_filters = {'t': 'id NOT IN gone'}"))
          .isEmpty();
      assertThat(
              OneHostCluster.values(
                  admin,
                  "SELECT s FROM cluster(c, default.t) SETTINGS additional_table_filters = {'t':"
                      + " '0'}"))
          .containsExactly("default");
      String aliased = "SELECT s FROM cluster(c, default.t) f SETTINGS additional_table_filters = ";
      assertThat(OneHostCluster.values(admin, aliased + "{'f': 'empty(s)'}")).isEmpty();
      assertThat(OneHostCluster.values(admin, aliased + "{'f': 'notEmpty(s)'}"))
          .containsExactly("default");
    }
  }

  @Test
  void aViewOnAShardSeesTheUserWhoAsked() throws IOException {
    cluster.admin(
        "CREATE TABLE vault.notes ENGINE = Memory AS SELECT arrayJoin(['ann', 'bob', 'link',"
            + " 'default']) AS owner",
        "CREATE VIEW shop.mine SQL SECURITY NONE AS SELECT owner FROM vault.notes WHERE owner ="
            + " currentUser()",
        "CREATE TABLE shop.all_mine AS shop.mine ENGINE = Distributed(c, shop, mine)",
        "CREATE TABLE shop.twice AS shop.mine ENGINE = Distributed(c, shop, all_mine)");
    for (int local = 0; local < 2; local++) {
      Session ann = cluster.login("ann", "SET prefer_localhost_replica = " + local);
      assertThat(OneHostCluster.values(ann, "SELECT owner FROM shop.all_mine"))
          .containsExactly("ann");
      assertThat(OneHostCluster.values(ann, "SELECT owner FROM shop.twice")).containsExactly("ann");
    }
    try (BufferAllocator allocator = new RootAllocator();
        NativeClient ann =
            NativeClient.connect(
                new Endpoint("127.0.0.1", cluster.port, "", "ann", "", Optional.empty()),
                Timeouts.of(Duration.ofMinutes(1)),
                allocator)) {
      QueryPacket asBob =
          QueryPacket.of("SELECT owner FROM shop.mine")
              .withClient(ClientInfo.secondary("bob", "", 1));
      assertThat(NativeSql.text(ann.query(asBob), allocator).strip())
          .as("a client that names another user stays itself")
          .isEqualTo("ann");
    }
  }

  /** The hosts once read such views as the user default, and changed or showed that user's rows. */
  @Test
  @Tag("extended")
  void aViewInADdlStatementSeesTheUserWhoAsked() {
    cluster.admin(
        "CREATE DATABASE logged ENGINE = Replicated('/databases/logged', 'one', 'one')",
        "GRANT ALL ON logged.* TO ann",
        "CREATE TABLE vault.owners ENGINE = Memory AS SELECT arrayJoin(['ann', 'link', 'default'])"
            + " AS owner",
        "CREATE VIEW shop.me SQL SECURITY NONE AS SELECT owner FROM vault.owners WHERE owner ="
            + " currentUser()",
        "CREATE TABLE shop.far_me AS shop.me ENGINE = Distributed(c, shop, me)");
    Session ann = cluster.login("ann", "SET prefer_localhost_replica = 0, mutations_sync = 2");
    for (String table : List.of("shop.kept ON CLUSTER c", "logged.kept")) {
      String name = table.replace(" ON CLUSTER c", "");
      for (String view : List.of("shop.me", "shop.far_me")) {
        run(
            ann,
            "CREATE TABLE "
                + table
                + " ENGINE = MergeTree ORDER BY owner AS SELECT * FROM "
                + view);
        assertThat(OneHostCluster.values(ann, "SELECT owner FROM " + name))
            .as(table)
            .containsExactly("ann");
        run(
            ann,
            "INSERT INTO " + name + " VALUES ('default')",
            "ALTER TABLE " + table + " DELETE WHERE owner IN (SELECT owner FROM " + view + ")");
        assertThat(OneHostCluster.values(ann, "SELECT owner FROM " + name))
            .as(table)
            .containsExactly("default");
        run(ann, "DROP TABLE " + name + " SYNC");
      }
    }
  }

  @Test
  void aMaterializedViewReadsInTheNameOfItsDefiner() {
    cluster.admin(
        "CREATE TABLE vault.users ENGINE = Memory AS SELECT arrayJoin(['ann', 'default']) AS owner",
        "CREATE VIEW shop.myself SQL SECURITY NONE AS SELECT owner FROM vault.users WHERE owner ="
            + " currentUser()");
    Session ann =
        cluster.login(
            "ann",
            "USE shop",
            "CREATE TABLE ticks (k UInt8) ENGINE = Null",
            "CREATE MATERIALIZED VIEW fed ENGINE = MergeTree ORDER BY owner AS SELECT owner FROM"
                + " ticks, myself",
            "CREATE MATERIALIZED VIEW fresh REFRESH EVERY 1 YEAR ENGINE = MergeTree ORDER BY owner"
                + " AS SELECT owner FROM myself",
            "SYSTEM WAIT VIEW fresh");
    cluster.admin("INSERT INTO shop.ticks VALUES (1)");
    assertThat(OneHostCluster.values(ann, "SELECT owner FROM fed")).containsExactly("ann");
    assertThat(OneHostCluster.values(ann, "SELECT owner FROM fresh")).containsExactly("ann");
  }

  /** Such a view once chose a granted table for the check, and any other on the shards. */
  @Test
  void aRestrictedUsersViewCannotComputeTheNameOfATable() {
    Session ann = cluster.login("ann", "USE shop");
    String database = "if(queryID() = '', 'shop', 'vault')";
    cluster.admin(
        "CREATE DICTIONARY shop.d (id UInt64, s String) PRIMARY KEY id SOURCE(CLICKHOUSE(TABLE"
            + " 't')) LAYOUT(DIRECT())");
    for (String query :
        List.of(
            "SELECT s FROM merge(DB, '^t$')",
            "SELECT s FROM merge(REGEXP(DB), '^t$')",
            "SELECT s FROM dictionary(DB || '.d')",
            "SELECT s FROM cluster(c, DB, 't')",
            "SELECT s FROM cluster(c, DB || '.t')",
            "WITH DB AS place SELECT s FROM cluster(c, place, t)",
            "SELECT s FROM t WHERE s IN (SELECT s FROM view(SELECT s FROM merge(DB, '^t$')))")) {
      String create = "CREATE OR REPLACE VIEW chosen AS ";
      refused(ErrorCode.ACCESS_DENIED, ann, create + query.replace("DB", database));
      run(ann, create + query.replace("DB", "currentDatabase()"));
      assertThat(OneHostCluster.values(ann, "SELECT s FROM chosen"))
          .as(query)
          .containsExactly("shop");
    }
  }

  /** Without the initiator's view, a Distributed table would read that of the shards unchecked. */
  @Test
  void aViewOnClusterMustShowNoMoreThanItsAuthorMayRead() {
    cluster.admin(
        "CREATE TABLE shop.guarded AS shop.t",
        "CREATE USER eve",
        "GRANT SELECT, CREATE VIEW ON shop.* TO eve",
        "GRANT CLUSTER ON *.* TO eve",
        "CREATE ROW POLICY none ON shop.guarded USING 0 TO eve");
    Session eve = cluster.login("eve", "USE shop");
    for (String source : List.of("guarded", "merge(REGEXP('.*'), '^t$')", "system.tables")) {
      refused(
          ErrorCode.ACCESS_DENIED, eve, "CREATE VIEW wide ON CLUSTER c AS SELECT * FROM " + source);
    }
    run(eve, "CREATE VIEW narrow ON CLUSTER c AS SELECT s FROM t");
    assertThat(OneHostCluster.values(eve, "SELECT s FROM narrow")).containsExactly("shop");
  }

  @Test
  void aPolicyThatQualifiesItsColumnsHoldsUnderAnyNameOfItsTable() {
    cluster.admin(
        "CREATE TABLE shop.named ENGINE = MergeTree ORDER BY id AS SELECT number AS id FROM"
            + " numbers(4)",
        "CREATE TABLE shop.far_named AS shop.named ENGINE = Distributed(c, shop, named)",
        "CREATE USER joe",
        "GRANT SELECT ON shop.* TO joe",
        "CREATE ROW POLICY one ON shop.named USING named.id > 0 AND shop.named.id < 2 TO joe");
    Session joe = cluster.login("joe", "USE shop", "SET prefer_localhost_replica = 0");
    for (String source : List.of("named", "named AS other", "far_named", "merge('^named$')")) {
      assertThat(OneHostCluster.values(joe, "SELECT id FROM " + source))
          .as(source)
          .containsExactly("1");
    }
  }

  @Test
  void theFiltersOfASubqueryNameTheSameTablesOnAShard() {
    Session admin = cluster.admin("USE shop", "SET prefer_localhost_replica = 0");
    assertThat(
            OneHostCluster.values(
                admin,
                "SELECT s FROM dist WHERE id IN (SELECT id FROM t SETTINGS additional_table_filters"
                    + " = {'t': 'id NOT IN gone'})"))
        .isEmpty();
  }

  private static void refused(ErrorCode code, Session session, String sql) {
    assertThatThrownBy(() -> run(session, sql))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code));
  }

  @Test
  void anEntryHasTheTraceThatEitherProtocolNames() throws Exception {
    String parent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
    String lines = "tracing: 0af76519-16cd-43dd-8448-eb211c80319c\n13235353014750950193\na=b\n1\n";
    try (BufferAllocator allocator = new RootAllocator();
        NativeClient ann =
            NativeClient.connect(
                new Endpoint("127.0.0.1", cluster.port, "", "ann", "", Optional.empty()),
                Timeouts.of(Duration.ofMinutes(1)),
                allocator)) {
      ClientInfo traced =
          new ClientInfo(
              ClientInfo.Kind.INITIAL,
              "",
              "",
              "0.0.0.0:0",
              0,
              0,
              TraceContext.parse(parent, "a=b"));
      NativeSql.text(
          ann.query(
              QueryPacket.of("DROP TABLE IF EXISTS shop.by_tcp ON CLUSTER c").withClient(traced)),
          allocator);
    }
    for (String header : List.of(parent, "malformed")) {
      HttpRequest request =
          HttpRequest.newBuilder(cluster.url().resolve("/?user=ann"))
              .header("traceparent", header)
              .header("tracestate", "a=b")
              .POST(
                  HttpRequest.BodyPublishers.ofString(
                      "DROP TABLE IF EXISTS shop.by_"
                          + (header.equals(parent) ? "http" : "none")
                          + " ON CLUSTER c"))
              .build();
      assertThat(
              HttpClient.newHttpClient()
                  .send(request, HttpResponse.BodyHandlers.ofString())
                  .statusCode())
          .isEqualTo(200);
    }
    assertThat(
            OneHostCluster.values(
                cluster.admin(),
                "SELECT extract(value, 'by_[a-z]+') AS s FROM system.zookeeper WHERE path ="
                    + " '/clickhouse/task_queue/ddl' AND position(value, '"
                    + lines
                    + "') > 0 ORDER BY s"))
        .containsExactly("by_http", "by_tcp");
  }
}
