package io.coppice.server.exchange;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.base.time.SimTime;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.Golden;
import io.coppice.parts.name.PartName;
import io.coppice.query.Session;
import io.coppice.replicated.exchange.PartReceiver;
import io.coppice.replicated.exchange.PartSender;
import io.coppice.replicated.exchange.PartSource;
import io.coppice.replicated.exchange.PartStream;
import io.coppice.replicated.znode.PartHeader;
import io.coppice.replicated.znode.ReplicaAddress;
import io.coppice.server.Keys;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.apache.hc.client5.http.DnsResolver;
import org.apache.hc.client5.http.SystemDefaultDnsResolver;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Both ends of the interserver port, against the bytes of 18.16.1 and against peers that lie. */
@Timeout(120)
class HttpTransportTest {
  private static final long SEED = Seeds.seed();
  private static final String REPLICA = "/clickhouse/tables/ev/replicas/r1";
  private static final PartName PART = PartName.parse("201801_0_0_0");
  private static final ExchangeSettings PLAIN = ExchangeSettings.at("127.0.0.1", 0);
  private static final Duration PATIENT = Duration.ofMinutes(1);

  @TempDir Path directory;
  private final SimDisk disk = new SimDisk(SEED);
  private final SimTime time = new SimTime(0);

  private static byte[] golden(String file) throws IOException {
    return Files.readAllBytes(Golden.root().resolve("interserver-18.16.1").resolve(file));
  }

  private static PartSource source(Disk part) {
    return name ->
        Optional.of(new PartSource.Lent(part, () -> {})).filter(lent -> name.equals(PART));
  }

  private static ReplicaAddress address(int port, String scheme) {
    return new ReplicaAddress("127.0.0.1", port, 0, "g", "ev", scheme);
  }

  private PartHeader receive(PartStream stream) throws IOException {
    try (stream) {
      return PartReceiver.receive(stream, disk, "tmp", false, (done, total) -> {});
    }
  }

  private PartHeader receive(byte[] body, int version) throws IOException {
    ByteReader in = new ByteReader(body, "the body");
    return receive(
        new PartWire.Reading(
            new PartWire.Bytes() {
              @Override
              public void read(byte[] target, int sizeBytes) {
                System.arraycopy(in.bytes(sizeBytes), 0, target, 0, sizeBytes);
              }

              @Override
              public void close() {}
            },
            version));
  }

  private static byte[] body(Disk part, int version) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (PartSender sender = PartSender.open(source(part), PART)) {
      PartWire.write(sender, version, out, bytes -> {});
    }
    return out.toByteArray();
  }

  private Disk withProjections() {
    return new LocalDisk(
        Golden.of(Golden.Engine.V26_7, "i_proj_wide").unpackParts(directory).get(0));
  }

  private static void refused(ErrorCode code, org.junit.jupiter.api.function.Executable call) {
    assertThatThrownBy(call::execute)
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code));
  }

  /** Fetches from a peer that says some bytes and then nothing, without hanging up. */
  private PartHeader fetchSaid(byte[] said, Duration timeout) throws IOException {
    try (ServerSocket peer = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        HttpTransport ours = HttpTransport.listen(PLAIN, time)) {
      new Thread(
              () -> {
                try (Socket socket = peer.accept()) {
                  socket.getOutputStream().write(said);
                  socket.getInputStream().transferTo(OutputStream.nullOutputStream());
                } catch (IOException e) {
                  System.out.println("the fetcher has hung up: " + e);
                }
              })
          .start();
      return receive(ours.fetch(address(peer.getLocalPort(), "http"), REPLICA, PART, timeout));
    }
  }

  @Test
  void theAnswerOfARealServerIsReadAndItsRequestGetsTheSameBytes() throws IOException {
    fetchSaid(golden("fetch_response.http"), PATIENT);
    try (HttpTransport ours = HttpTransport.listen(PLAIN, time);
        Socket asking = new Socket(InetAddress.getLoopbackAddress(), ours.port())) {
      ours.serve(address(ours.port(), "http"), REPLICA, source(disk.within("tmp")));
      asking.getOutputStream().write(golden("fetch_request.http"));
      assertThat(asking.getInputStream().readAllBytes())
          .startsWith("HTTP/1.1 200".getBytes(StandardCharsets.US_ASCII))
          .containsSequence(golden("fetch_body.bin"));
    }
  }

  @Test
  @Tag("extended")
  void aPartWithProjectionsGoesOverTlsOnlyToWhoHasTheCredentialsAndNoFasterThanAllowed()
      throws Exception {
    Disk part = withProjections();
    ExchangeSettings secure =
        PLAIN
            .withTls(Keys.make(directory.resolve("keys.p12")))
            .withCredentials("replicas", "secret");
    try (HttpTransport ours = HttpTransport.listen(secure.withBandwidth(100, 0), time);
        HttpTransport stranger =
            HttpTransport.listen(secure.withCredentials("replicas", "guess"), time)) {
      ReplicaAddress address = address(ours.port(), "https");
      Runnable stop = ours.serve(address, REPLICA, source(part));
      assertThatThrownBy(() -> stranger.fetch(address, REPLICA, PART, PATIENT))
          .hasMessageContaining("401");
      assertThat(receive(ours.fetch(address, REPLICA, PART, PATIENT)).bytes())
          .isEqualTo(PartHeader.of(part).bytes());
      try (PartSender sender = PartSender.open(source(part), PART)) {
        assertThat(time.wallMillis()).isEqualTo(10 * sender.totalBytes().orElseThrow());
      }
      refused(
          ErrorCode.NO_SUCH_DATA_PART,
          () -> ours.fetch(address, REPLICA, PartName.parse("all_1_1_0"), PATIENT));
      refused(
          ErrorCode.NETWORK_ERROR,
          () -> ours.fetch(address(ours.port(), "http"), REPLICA, PART, PATIENT));
      stop.run();
      refused(ErrorCode.NETWORK_ERROR, () -> ours.fetch(address, REPLICA, PART, PATIENT));
    }
  }

  @Test
  @Tag("extended")
  void aPeerThatFallsSilentIsGivenUpAndLeavesNothing() throws IOException {
    for (int length : new int[] {0, 1000}) {
      refused(
          ErrorCode.SOCKET_TIMEOUT,
          () ->
              fetchSaid(
                  Arrays.copyOf(golden("fetch_response.http"), length), Duration.ofMillis(100)));
      assertThat(disk.list("")).isEmpty();
    }
  }

  @Test
  void aThrottleKeepsNobodyWhoseBytesAreNotWantedAnyMore() {
    new Throttle(time, 1).pass(86_400, () -> time.wallMillis() < 1000);
    assertThat(time.wallMillis()).isEqualTo(1000);
  }

  @Test
  @Tag("extended")
  void aPeerThatIsSilentInTheHandshakeIsGivenUpOrCancelled() throws Exception {
    try (ServerSocket peer = new ServerSocket(0, 4, InetAddress.getLoopbackAddress());
        HttpTransport ours =
            HttpTransport.listen(PLAIN.withTls(Keys.make(directory.resolve("keys.p12"))), time)) {
      ReplicaAddress address = address(peer.getLocalPort(), "https");
      CompletableFuture<Void> cancelled = new CompletableFuture<>();
      CompletableFuture<Void> fetched =
          CompletableFuture.runAsync(
              () ->
                  refused(
                      ErrorCode.ABORTED,
                      () -> ours.fetch(address, REPLICA, PART, Duration.ofDays(1), cancelled)),
              task -> new Thread(task).start());
      try (Socket silent = peer.accept()) {
        assertThat(silent.getInputStream().read()).isNotNegative();
        cancelled.complete(null);
        fetched.get();
      }
      refused(
          ErrorCode.SOCKET_TIMEOUT,
          () -> ours.fetch(address, REPLICA, PART, Duration.ofMillis(100)));
    }
  }

  @Test
  void headersWithoutEndAreRefused() {
    for (String headers : List.of("a: b\r\n".repeat(1000), "a".repeat(100_000))) {
      refused(
          ErrorCode.NETWORK_ERROR,
          () ->
              fetchSaid(
                  ("HTTP/1.1 200 OK\r\n" + headers).getBytes(StandardCharsets.US_ASCII), PATIENT));
    }
  }

  @Test
  void aPeerWritesNeitherOutsideThePartNorMoreThanItHasAnnounced() {
    refused(
        ErrorCode.INCORRECT_FILE_NAME,
        () -> receive(new ByteWriter().u64(1).string("../x").u64(1).toByteArray(), 0));
    refused(
        ErrorCode.INCORRECT_DATA,
        () -> receive(new ByteWriter().u64(100).u64(1).string("x").u64(1L << 30).toByteArray(), 1));
  }

  @Test
  void aBodyOfAnyVersionIsThePartOrIfDamagedAnError() throws IOException {
    Random random = new Random(SEED);
    byte[] expected = receive(golden("fetch_body.bin"), 0).bytes();
    disk.rename("tmp", "part");
    int errors = 0;
    for (int version = 0; version <= PartWire.VERSION; version++) {
      byte[] body = body(disk.within("part"), version);
      assertThat(receive(body, version).bytes()).isEqualTo(expected);
      for (int i = 0; i < 200; i++) {
        disk.deleteRecursively("tmp");
        byte[] damaged =
            Arrays.copyOf(body, i % 4 == 0 ? 1 + random.nextInt(body.length) : body.length);
        damaged[random.nextInt(i % 2 == 0 ? damaged.length : 100)] = (byte) random.nextInt();
        try {
          assertThat(receive(damaged, version).bytes()).isEqualTo(expected);
        } catch (EngineException e) {
          errors++;
          assertThat(disk.exists("tmp")).isFalse();
        }
      }
    }
    assertThat(errors).isGreaterThan(1000);
  }

  @ParameterizedTest
  @ValueSource(strings = {"ch_1", "shard_1.ch_net", "::1", "[::1]"})
  void anyHostNameIsFetchedFromAlsoWithTheNameOfItsZooKeeper(String host) throws IOException {
    Disk part = withProjections();
    DnsResolver loopback =
        new SystemDefaultDnsResolver() {
          @Override
          public InetAddress[] resolve(String name) {
            assertThat(host).contains(name);
            return new InetAddress[] {InetAddress.getLoopbackAddress()};
          }
        };
    try (HttpTransport ours = new HttpTransport(PLAIN, time, loopback)) {
      ReplicaAddress address = new ReplicaAddress(host, ours.port(), 0, "g", "ev", "http");
      ours.serve(address, REPLICA, source(part));
      for (String endpoint : List.of(REPLICA, "default:" + REPLICA)) {
        assertThat(receive(ours.fetch(address, endpoint, PART, PATIENT)).bytes())
            .isEqualTo(PartHeader.of(part).bytes());
      }
    }
  }

  @Test
  void aListedProjectionThatIsNotSentIsLeftOutAndThePartIsPassedOn() throws IOException {
    Disk part = withProjections();
    PartHeader whole = PartHeader.of(part);
    // Before version 7 no projection is sent, and checksums.txt lists them all the same.
    assertThat(receive(body(part, 6), 6).bytes()).isEqualTo(whole.bytes());
    assertThat(receive(body(disk.within("tmp"), PartWire.VERSION), PartWire.VERSION).bytes())
        .isEqualTo(whole.bytes());
  }

  @Test
  void theTtlOfAPartIsAnnouncedBeforeItsFiles() throws IOException {
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      session
          .execute(
              "CREATE TABLE t (d DateTime) ENGINE = MergeTree ORDER BY d TTL d + INTERVAL 1 DAY")
          .close();
      session.execute("INSERT INTO t VALUES (4000000000)").close();
      byte[] body = body(engine.table("t").directory().within("all_1_1_0"), 2);
      assertThat(new String(body, Long.BYTES + 1, body[Long.BYTES], StandardCharsets.UTF_8))
          .isEqualTo(
              "ttl format version: 1\n{\"table\":{\"min\":4000086400,\"max\":4000086400,\"finished\":0}}");
    }
  }
}
