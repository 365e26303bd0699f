package io.coppice.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.Closing;
import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Golden;
import io.coppice.fixtures.RandomData;
import io.coppice.fixtures.RandomSchemas;
import io.coppice.fixtures.peer.ChdbServerPeer;
import io.coppice.fixtures.peer.ClickHousePeer;
import io.coppice.language.statement.TableName;
import io.coppice.parts.table.ArrowMapping;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The client against the servers of ClickHouse 18.16.1 and 26.7. */
@Tag("peer")
class NativeClientPeerTest {
  @TempDir static Path directory;
  private static ClickHousePeer classic;
  private static ChdbServerPeer modern;
  private static int tableCount;
  private final BufferAllocator allocator = new RootAllocator();

  @BeforeAll
  static void start() throws IOException {
    classic = ClickHousePeer.up(directory.resolve("classic"));
    modern = ChdbServerPeer.start(directory.resolve("modern"), "");
  }

  @AfterAll
  static void stop() throws IOException {
    Closing.all(classic, modern);
  }

  @AfterEach
  void nothingLeaks() {
    allocator.close();
  }

  private NativeClient connect(boolean old, int revision) throws IOException {
    Endpoint server = Endpoint.of("127.0.0.1", old ? classic.tcpPort(1) : modern.tcpPort());
    return NativeClient.connect(server, Timeouts.DEFAULT, revision, allocator);
  }

  private static List<String> rows(NativeClient client, QueryPacket query) throws IOException {
    List<String> rows = new ArrayList<>();
    try (RemoteResult result = client.query(query)) {
      for (var next = result.next(); next.isPresent(); next = result.next()) {
        try (VectorSchemaRoot block = next.get()) {
          block.contentToTSVString().lines().skip(1).forEach(rows::add);
        }
      }
    }
    return rows;
  }

  @Test
  void speaksEveryRevisionWithTheModernServer() throws IOException {
    modern.run("CREATE TABLE revisions (r UInt32, s String DEFAULT 'x') ENGINE = Memory");
    for (int revision = Revision.OLDEST; revision <= Revision.CURRENT; revision++) {
      try (NativeClient client = connect(false, revision)) {
        client.ping();
        assertThat(client.tablesStatus(List.of(TableName.of("default", "revisions"))).values())
            .containsExactly(TableStatus.PLAIN);
        QueryPacket query =
            QueryPacket.of("SELECT toUInt32(getSetting('max_block_size')) AS r")
                .withSettings(
                    WireSettings.of(
                        Map.of("max_block_size", "" + revision, "send_logs_level", "debug")))
                .withCompression(revision % 3 > 0);
        try (RemoteResult result = client.query(query);
            VectorSchemaRoot block = result.next().orElseThrow()) {
          assertThat(result.next()).isEmpty();
          try (RemoteInsert insert =
              client.insert(QueryPacket.of("INSERT INTO revisions (r) VALUES"))) {
            insert.write(block);
            insert.finish();
          }
        }
        assertThat(client.reusable()).isTrue();
      }
    }
    assertThat(modern.text("SELECT min(r), max(r), uniqExact(r), count() FROM revisions"))
        .isEqualTo("54412\t54488\t77\t77\n");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void randomRowsComeBackAsTheyWereSent(boolean old) throws IOException {
    sendRandomRows(old, Seeds.seed());
  }

  @Test
  void aTableWithOnlyEmptyArraysOfLowCardinalityGetsOtherRowsFor18() throws IOException {
    sendRandomRows(true, 617382580);
  }

  /**
   * For arrays of LowCardinality that are all empty, 18.16.1 sends a dictionary that its own reader
   * does not expect. So it gets other rows.
   */
  private VectorSchemaRoot rows(boolean old, long seed, RandomSchemas.Table table) {
    for (long next = seed; ; next++) {
      VectorSchemaRoot rows = new RandomData(next).batch(table.columns(), 300, allocator);
      if (!old
          || rows.getFieldVectors().stream()
              .noneMatch(NativeClientPeerTest::hasEmptyLowCardinality)) {
        return rows;
      }
      rows.close();
    }
  }

  private static boolean hasEmptyLowCardinality(FieldVector vector) {
    return ArrowMapping.typeOf(vector.getField()).text().contains("LowCardinality")
        && hasEmptyChild(vector);
  }

  private static boolean hasEmptyChild(FieldVector vector) {
    return vector.getChildrenFromFields().stream()
        .anyMatch(child -> child.getValueCount() == 0 || hasEmptyChild(child));
  }

  private void sendRandomRows(boolean old, long seed) throws IOException {
    RandomSchemas schemas =
        RandomSchemas.of(seed, old ? Golden.Engine.V18_16_1 : Golden.Engine.V26_7);
    try (NativeClient client = connect(old, Revision.CURRENT)) {
      assertThat(client.revision()).isEqualTo(old ? Revision.OLDEST : Revision.CURRENT);
      client.execute(
          QueryPacket.of(
              old
                  ? "SET allow_experimental_low_cardinality_type = 1"
                  : RandomSchemas.sessionSettings()));
      for (int i = 0; i < 12; i++) {
        // 18.16 makes several columns of an array of tuples.
        RandomSchemas.Table table =
            Stream.generate(() -> schemas.next(8))
                .filter(one -> !old || !one.createSql("t").contains("Array(Tuple("))
                .findFirst()
                .orElseThrow();
        String name = "random" + tableCount++;
        client.execute(
            QueryPacket.of(table.createSql(name).replaceFirst("(?s)ENGINE.*", "ENGINE = Memory")));
        WireSettings codec =
            WireSettings.of(Map.of("network_compression_method", i % 2 == 0 ? "lz4" : "zstd"));
        try (VectorSchemaRoot sent = rows(old, seed + i, table)) {
          try (RemoteInsert insert =
              client.insert(
                  QueryPacket.of("INSERT INTO " + name + " VALUES").withSettings(codec))) {
            insert.write(sent);
            insert.finish();
          }
          try (RemoteResult result =
                  client.query(QueryPacket.of("SELECT * FROM " + name).withSettings(codec));
              VectorSchemaRoot back = result.next().orElseThrow()) {
            assertThat(Blocks.bytes(back, allocator))
                .as(name)
                .isEqualTo(Blocks.bytes(sent, allocator));
            assertThat(result.next()).isEmpty();
          }
        }
      }
    }
  }

  @Test
  void readsSparseReplicatedAndDetachedColumnsAsFullOnes() throws IOException {
    modern.run(
        """
        CREATE TABLE sparse (k UInt32, n UInt64, s String, m Nullable(Int8), t Tuple(a UInt8, b String))
        ENGINE = MergeTree ORDER BY k SETTINGS nullable_serialization_version = 'allow_sparse'\
        """,
        """
        INSERT INTO sparse SELECT number, if(number % 100 = 99, number, 0), if(number = 7, 'x', ''),
        if(number % 500 = 0, 3, NULL), (number = 5, toString(number)) FROM numbers(1000)\
        """);
    for (String sql :
        List.of(
            "SELECT * FROM sparse",
            "SELECT s, t, toString(k), x FROM sparse ARRAY JOIN [1, 2, 3] AS x",
            "SELECT t.b AS b, x FROM sparse ARRAY JOIN range(5) AS x WHERE k % 2 = 0")) {
      try (NativeClient plain = connect(false, Revision.SETTINGS_AS_STRINGS);
          NativeClient client = connect(false, Revision.CURRENT)) {
        List<String> expected = rows(plain, QueryPacket.of(sql));
        assertThat(expected).hasSizeGreaterThan(999);
        assertThat(rows(client, QueryPacket.of(sql))).isEqualTo(expected);
        assertThat(rows(client, QueryPacket.of(sql).withClient(ClientInfo.secondary("", "q", 1))))
            .isEqualTo(expected);
      }
    }
  }

  @Test
  void everySettingOfTheClassicServerHasItsBinaryForm() throws IOException {
    Map<String, String> all = new LinkedHashMap<>();
    classic
        .text("SELECT name, value FROM system.settings")
        .lines()
        .map(line -> line.split("\t", -1))
        .forEach(cells -> all.put(cells[0], cells[1]));
    all.put("distributed_ddl_task_timeout", "-5");
    try (NativeClient client = connect(true, Revision.CURRENT)) {
      QueryPacket query =
          QueryPacket.of("SELECT name, value FROM system.settings WHERE changed")
              .withSettings(new WireSettings(all, all.keySet()));
      assertThat(rows(client, query))
          .isEqualTo(all.keySet().stream().map(name -> name + "\t" + all.get(name)).toList());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aCancelledQueryLeavesTheConnectionUsableAndAnErrorKeepsItsNumber(boolean old)
      throws IOException {
    try (NativeClient client = connect(old, Revision.CURRENT)) {
      try (RemoteResult endless =
          client.query(QueryPacket.of("SELECT count() FROM system.numbers"))) {
        assertThat(endless.schema()).isPresent();
      }
      assertThat(rows(client, QueryPacket.of("SELECT 'again'"))).containsExactly("again");
      assertThatThrownBy(() -> client.execute(QueryPacket.of("SELECT throwIf(1)")))
          .isInstanceOfSatisfying(
              ServerException.class, e -> assertThat(e.number()).isEqualTo(395));
    }
  }

  @Test
  void sendsParametersAndExternalTables() throws IOException {
    try (NativeClient client = connect(false, Revision.CURRENT);
        RemoteResult numbers = client.query(QueryPacket.of("SELECT number FROM numbers(4)"));
        VectorSchemaRoot table = numbers.next().orElseThrow()) {
      numbers.skipRest();
      QueryPacket query =
          QueryPacket.of("SELECT concat({p:String}, toString(sum(number))) FROM given")
              .withParameters(Map.of("p", "it's\\\\"));
      try (RemoteResult result = client.query(query, Map.of("given", List.of(table, table)));
          VectorSchemaRoot block = result.next().orElseThrow()) {
        assertThat(block.getVector(0).getObject(0)).hasToString("it's\\12");
      }
    }
  }
}
