package io.coppice.bench;

import io.coppice.base.check.Check;
import io.coppice.fixtures.ArrowBatches;
import io.coppice.fixtures.Lineitem;
import io.coppice.fixtures.peer.ChdbServerPeer;
import io.coppice.parts.compress.CodecChain;
import io.coppice.parts.stream.ChannelSink;
import io.coppice.protocol.BlockFormat;
import io.coppice.protocol.Endpoint;
import io.coppice.protocol.FrameSink;
import io.coppice.protocol.NativeClient;
import io.coppice.protocol.QueryPacket;
import io.coppice.protocol.RemoteInsert;
import io.coppice.protocol.RemoteResult;
import io.coppice.protocol.Revision;
import io.coppice.protocol.Timeouts;
import io.coppice.server.CoppiceServer;
import io.coppice.server.ServerConfig;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * A Coppice server beside one of ClickHouse 26.7, asked in turns by the same client over the native
 * protocol: rows of lineitem in, the same out, and small queries. Blocks travel as LZ4 frames,
 * which are made before the clock starts. That server never waits for the disk, so Coppice does not
 * either.
 *
 * <pre>bench/run NativeProtocol [ROWS [ROUNDS]]</pre>
 */
public final class NativeProtocol {
  private static final int BLOCK_ROWS = 65_536;
  private static final int SMALL_QUERIES = 300;

  private final long wantedRows;
  private final int rounds;
  private final Figures figures = new Figures("26.7");
  private final Path directory = BenchData.directory().resolve("native-protocol");
  private final List<byte[]> blocks = new ArrayList<>();
  private long rows;

  NativeProtocol(long rows, int rounds) {
    this.wantedRows = rows;
    this.rounds = rounds;
  }

  /** Runs, and prints the medians of the rounds. */
  public static void main(String[] arguments) throws IOException {
    new NativeProtocol(
            arguments.length > 0 ? Long.parseLong(arguments[0]) : 3_000_000,
            arguments.length > 1 ? Integer.parseInt(arguments[1]) : 5)
        .run(System.out);
  }

  void run(PrintStream out) throws IOException {
    BenchData.deleteRecursively(directory);
    try (BufferAllocator allocator = new RootAllocator();
        ChdbServerPeer peer = ChdbServerPeer.start(directory.resolve("peer"), "");
        CoppiceServer server =
            new CoppiceServer(
                ServerConfig.NONE
                    .with("path", directory.resolve("coppice"))
                    .with("http_port", 0)
                    .with("tcp_port", 0)
                    .with("durability", "fast"));
        NativeClient ours = connect(server.nativeAddresses().get(0).getPort(), allocator);
        NativeClient theirs = connect(peer.tcpPort(), allocator)) {
      encode(allocator);
      for (int round = -rounds; round < rounds; round++) { // as many before them, for the JIT
        if (round == 0) {
          figures.clear();
        }
        for (NativeClient client : round < -1 ? List.of(ours) : List.of(ours, theirs)) {
          insert(client);
          select(client, true);
          select(client, false);
          smallQueries(client);
        }
      }
    }
    out.println(rows + " rows of lineitem");
    figures.print(out);
    BenchData.deleteRecursively(directory);
  }

  private static NativeClient connect(int port, BufferAllocator allocator) throws IOException {
    return NativeClient.connect(Endpoint.of("127.0.0.1", port), Timeouts.DEFAULT, allocator);
  }

  private void encode(BufferAllocator allocator) throws IOException {
    try (ArrowBatches batches =
        Lineitem.open(wantedRows / 6e6, BenchData.MONEY, allocator, BLOCK_ROWS)) {
      while (batches.next()) {
        ByteArrayOutputStream block = new ByteArrayOutputStream();
        try (ChannelSink bytes = new ChannelSink(Channels.newChannel(block));
            FrameSink frames = new FrameSink(bytes, CodecChain.LZ4, allocator)) {
          BlockFormat.write(batches.batch(), frames, Revision.CURRENT, allocator);
          frames.flush();
        }
        blocks.add(block.toByteArray());
        rows += batches.batch().getRowCount();
      }
    }
  }

  private void insert(NativeClient client) throws IOException {
    for (String sql :
        List.of("DROP TABLE IF EXISTS t SYNC", BenchData.createSql("t"), "SYSTEM STOP MERGES t")) {
      client.execute(QueryPacket.of(sql));
    }
    long start = System.nanoTime();
    try (RemoteInsert insert = client.insert(QueryPacket.of("INSERT INTO t VALUES"))) {
      for (byte[] block : blocks) {
        insert.writeFrames(ByteBuffer.wrap(block));
      }
      insert.finish();
    }
    note(client, "INSERT: thousand rows/s", rows / 1e3, start);
  }

  private void select(NativeClient client, boolean compressed) throws IOException {
    long start = System.nanoTime();
    long received = count(client, QueryPacket.of("SELECT * FROM t").withCompression(compressed));
    note(
        client,
        "SELECT *, " + (compressed ? "LZ4" : "uncompressed") + ": thousand rows/s",
        rows / 1e3,
        start);
    Check.invariant(received == rows, "%d of %d rows came back", received, rows);
  }

  private void smallQueries(NativeClient client) throws IOException {
    long start = System.nanoTime();
    for (int i = 0; i < SMALL_QUERIES; i++) {
      count(client, QueryPacket.of("SELECT count() FROM t WHERE l_orderkey = " + (32 * i + 1)));
    }
    note(client, "counts by the key: queries/s", SMALL_QUERIES, start);
  }

  private void note(NativeClient client, String name, double amount, long startNanos) {
    figures.note(client, name, amount * 1e9 / (System.nanoTime() - startNanos));
  }

  private static long count(NativeClient client, QueryPacket query) throws IOException {
    long count = 0;
    try (RemoteResult result = client.query(query)) {
      for (var next = result.next(); next.isPresent(); next = result.next()) {
        try (VectorSchemaRoot block = next.get()) {
          count += block.getRowCount();
        }
      }
    }
    return count;
  }
}
