package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Sweep;
import io.coppice.parts.compress.CodecChain;
import io.coppice.parts.stream.ChannelSink;
import io.coppice.protocol.BlockChannel;
import io.coppice.protocol.BlockFormat;
import io.coppice.protocol.ClientHello;
import io.coppice.protocol.ClientPacket;
import io.coppice.protocol.Endpoint;
import io.coppice.protocol.FrameSink;
import io.coppice.protocol.NativeClient;
import io.coppice.protocol.QueryPacket;
import io.coppice.protocol.Revision;
import io.coppice.protocol.Timeouts;
import io.coppice.protocol.WireSettings;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Damaged packets in both directions. A recorded conversation is changed at random places and
 * played to the server, or to the client. Neither may hang, leak or fail without a proper error.
 */
@Tag("sweep")
@Timeout(1200)
@Tag("extended")
class NativeFuzzTest {
  private static final long SEED = Seeds.seed();
  private static final int ROUNDS = Seeds.count(Sweep.size(150, 1000), 2000);
  private static final List<Integer> REVISIONS = List.of(Revision.OLDEST, 54453, Revision.CURRENT);
  private static final String COLUMNS =
      "k UInt64, s String, n Nullable(Int32), a Array(LowCardinality(Nullable(String))),"
          + " m Map(String, Array(Date)), p Tuple(Bool, Decimal(9, 2)), e Enum8('a' = 1),"
          + " u AggregateFunction(uniq, UInt64)";
  private static final String ROWS =
      "SELECT number, toString(number), nullIf(number, 2), ['a', NULL], map('k', [toDate(1)]),"
          + " (true, 1.5), 'a', uniqState(number) FROM numbers(4) GROUP BY number";

  @TempDir Path directory;
  private final BufferAllocator allocator = new RootAllocator(256 << 20);
  private CoppiceServer server;
  private Client http;

  @BeforeEach
  void start() throws IOException {
    System.out.println("seed " + SEED);
    server =
        NativeSql.start(
            directory,
            "max_server_memory_usage: 500000000\nprofiles: {default: {async_insert: 0}}");
    http = new Client(server.addresses().get(0));
    http.sql("CREATE TABLE t (" + COLUMNS + ") ENGINE = MergeTree ORDER BY k");
    http.sql("CREATE TABLE sink AS t");
    http.sql("INSERT INTO t " + ROWS);
  }

  /** Fails too if memory of either side was not given back. */
  @AfterEach
  void stop() {
    server.close();
    allocator.close();
  }

  private static QueryPacket statement(String sql, boolean compressed) {
    return QueryPacket.of(sql)
        .withSettings(WireSettings.of(Map.of("max_block_size", "100", "load_balancing", "random")))
        .withCompression(compressed);
  }

  /** A login, a ping, a query with an external table and an INSERT. */
  private byte[] requests(int revision, boolean compressed) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (NativeClient client =
            NativeClient.connect(
                Endpoint.of("127.0.0.1", NativeSql.port(server)), Timeouts.DEFAULT, allocator);
        VectorSchemaRoot rows = NativeSql.block(client, "SELECT * FROM t");
        VectorSchemaRoot end = VectorSchemaRoot.create(BlockChannel.END, allocator)) {
      new ClientHello(revision, "default", "default", "").packet().writeTo(out);
      ClientHello.addendum(revision).u8(ClientPacket.PING.number()).writeTo(out);
      statement("SELECT * FROM given", compressed).packet(revision).writeTo(out);
      data("given", rows, revision, compressed, out);
      data("", end, revision, compressed, out);
      statement("INSERT INTO sink VALUES", compressed).packet(revision).writeTo(out);
      for (VectorSchemaRoot block : List.of(end, rows, end)) {
        data("", block, revision, compressed, out);
      }
    }
    out.write(ClientPacket.HELLO.number()); // ends the connection before the server sees its end
    return out.toByteArray();
  }

  private void data(
      String table, VectorSchemaRoot block, int revision, boolean compressed, OutputStream out)
      throws IOException {
    new ByteWriter().u8(ClientPacket.DATA.number()).string(table).writeTo(out);
    try (ChannelSink plain = new ChannelSink(Channels.newChannel(out));
        FrameSink frames = new FrameSink(plain, CodecChain.LZ4, allocator)) {
      BlockFormat.write(block, compressed ? frames : plain, revision, allocator);
      frames.flush();
    }
  }

  /** What the server answers, up to its closing the connection. */
  private byte[] play(byte[] requests) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), NativeSql.port(server))) {
      socket.setSoTimeout(60_000);
      socket.getOutputStream().write(requests);
      socket.shutdownOutput();
      return socket.getInputStream().readAllBytes();
    }
  }

  private static byte[] damaged(byte[] whole, Random random) {
    byte[] bytes = whole.clone();
    for (int changes = 1 + random.nextInt(3); changes > 0 && bytes.length > 1; changes--) {
      int at = random.nextInt(bytes.length);
      switch (random.nextInt(8)) {
        case 0 -> bytes = Arrays.copyOf(bytes, at);
        case 1, 2 -> {
          long huge = random.nextLong() >>> random.nextInt(48);
          bytes =
              new ByteWriter()
                  .bytes(bytes, 0, at)
                  .varUInt(huge)
                  .bytes(bytes, at + 1, bytes.length - at - 1)
                  .toByteArray();
        }
        case 3 -> bytes[at] = (byte) random.nextInt(6);
        case 4 -> bytes[at] = (byte) random.nextInt();
        default -> bytes[at] ^= (byte) (1 << random.nextInt(8));
      }
    }
    return bytes;
  }

  @Test
  void theServerAnswersDamagedPacketsWithAnErrorOrByClosing() throws IOException {
    Random random = new Random(SEED);
    for (int revision : REVISIONS) {
      byte[] plain = requests(revision, false);
      byte[] compressed = requests(revision, true);
      http.sql("TRUNCATE TABLE sink");
      play(plain);
      play(compressed);
      assertThat(http.sql("SELECT count() FROM sink")).isEqualTo("8\n");
      for (int round = 0; round < ROUNDS; round++) {
        byte[] answer = play(damaged(round % 8 == 0 ? compressed : plain, random));
        assertThat(new String(answer, StandardCharsets.ISO_8859_1))
            .as("revision %d, round %d", revision, round)
            .doesNotContain("DB::Exception: java.lang");
      }
      assertThat(http.sql("CHECK TABLE sink")).doesNotContain("\t0\t").isNotEqualTo("0\n");
    }
    assertThat(http.sql("SELECT count() FROM system.processes")).isEqualTo("1\n");
  }

  @Test
  void theClientReportsDamagedRepliesAsErrors() throws IOException {
    Random random = new Random(SEED);
    try (ServerSocket mock = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      int failed = 0;
      for (int revision : REVISIONS) {
        for (boolean compressed : List.of(false, true)) {
          byte[] replies = play(requests(revision, compressed));
          assertThat(listen(mock, replies, revision, compressed)).hasLineCount(4);
          for (int round = 0; round < (compressed ? ROUNDS / 8 : ROUNDS); round++) {
            try {
              listen(mock, damaged(replies, random), revision, compressed);
            } catch (IOException | EngineException e) {
              failed++;
            }
            assertThat(allocator.getAllocatedMemory()).as("round %d", round).isZero();
          }
        }
      }
      assertThat(failed).isGreaterThan(ROUNDS);
    }
  }

  /** The rows that the client reads from a server that sends these bytes whatever it is asked. */
  private String listen(ServerSocket mock, byte[] replies, int revision, boolean compressed)
      throws IOException {
    CompletableFuture<Void> served =
        CompletableFuture.runAsync(
            () -> {
              try (Socket socket = mock.accept()) {
                socket.getOutputStream().write(replies);
                socket.shutdownOutput();
                socket.getInputStream().readAllBytes();
              } catch (IOException e) {
                // The client has closed the connection without reading all.
              }
            },
            work -> new Thread(work).start());
    try (NativeClient client =
        NativeClient.connect(
            Endpoint.of("127.0.0.1", mock.getLocalPort()), Timeouts.DEFAULT, revision, allocator)) {
      client.ping();
      String rows = NativeSql.text(client.query(statement("SELECT", compressed)), allocator);
      client.execute(statement("INSERT", compressed));
      return rows;
    } finally {
      served.join();
    }
  }
}
