package io.coppice.keeper;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Sweep;
import io.coppice.keeper.wire.OpCode;
import io.coppice.keeper.wire.PacketReader;
import io.coppice.keeper.wire.PacketWriter;
import io.coppice.keeper.wire.Status;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Damaged packets on the client and peer ports of keepers that this test starts. */
@Tag("sweep")
@Timeout(600)
@ExtendWith(QuietLog.class)
class FuzzTest {
  private static final long SEED = Seeds.seed();

  private final Random random = new Random(SEED);

  @TempDir Path directory;

  private byte[] damaged(byte[] valid) {
    byte[] bytes =
        Arrays.copyOf(
            valid, random.nextInt(4) == 0 ? random.nextInt(valid.length + 8) : valid.length);
    for (int left = random.nextInt(4); left > 0 && bytes.length > 0; left--) {
      int at = random.nextInt(bytes.length);
      if (random.nextBoolean() && at + 4 <= bytes.length) {
        ByteBuffer.wrap(bytes)
            .putInt(
                at,
                new int[] {-1, -2, 0, 1, Integer.MAX_VALUE, Integer.MIN_VALUE, 1 << 20}
                    [random.nextInt(7)]);
      } else {
        bytes[at] = (byte) random.nextInt(256);
      }
    }
    return bytes;
  }

  private PacketWriter anyBody(int opCode) {
    String path =
        new String[] {"/", "/a", "/a/b", "/a/", "//", "", "a", "/zookeeper", "/a/../b", "/\0"}
            [random.nextInt(10)];
    return switch (opCode) {
      case 1, 15, 19, 502 -> Requests.create(path, new byte[random.nextInt(9)], random.nextInt(8));
      case 21 -> Requests.create(path, null, 5).int64(random.nextInt(1000));
      case 5 -> Requests.set(path, new byte[3], -1);
      case 7 ->
          new PacketWriter()
              .string(path + "x")
              .int32(1)
              .int32(31)
              .string("ip")
              .string("::1/64")
              .int32(-1);
      case 14, 22 -> {
        PacketWriter multi = new PacketWriter();
        random
            .ints(random.nextInt(4), 1, 9)
            .forEach(inner -> Requests.add(multi, inner, anyBody(inner)));
        yield Requests.end(multi);
      }
      case 101, 105 ->
          new PacketWriter()
              .int64(0)
              .int32(1)
              .string(path)
              .int32(1)
              .string(path)
              .int32(1)
              .string(path)
              .int32(1)
              .string(path)
              .int32(1)
              .string(path);
      case 3, 4, 8, 12 -> Requests.read(path, random.nextBoolean());
      case 500 -> Requests.read(path, true).int8(random.nextInt(4));
      default -> Requests.versioned(path, random.nextInt(7) - 1);
    };
  }

  private static void assertHealthy(Keeper keeper) throws Exception {
    Await.until(
        "only the asking connection is left, and no watch",
        () ->
            RawClient.word(keeper.port(), "mntr")
                    .contains("zk_num_alive_connections\t1\nzk_outstanding_requests\t0\n")
                && RawClient.figure(keeper.port(), "zk_watch_count").equals("0"));
    try (RawClient client = RawClient.withSession(keeper.port())) {
      assertThat(client.call(OpCode.SYNC, new PacketWriter().string("/")).status()).isZero();
    }
    assertThat(keeper.stopped()).isNotDone();
  }

  @Test
  @Tag("extended")
  void everyDamagedRequestIsAnsweredAndTheLogStillReplays() throws Exception {
    int[] opCodes = {
      1, 1, 2, 3, 4, 5, 6, 7, 8, 9, 12, 13, 14, 14, 15, 16, 17, 18, 19, 20, 21, 22, 102, 103, 104,
      106, 107, 500, 501, 502, 999
    };
    KeeperSettings settings =
        KeeperSettings.at(directory)
            .with("snapshot_distance", 700)
            .with("digest_enabled_on_commit", true)
            .with("ttl_gc_period_ms", 100);
    Set<Integer> statuses = new TreeSet<>();
    try (Keeper keeper = Keeper.start(settings)) {
      try (RawClient client = RawClient.withSession(keeper.port())) {
        for (int i = 0; i < Seeds.count(Sweep.size(2000, 10_000)); i++) {
          int opCode = opCodes[random.nextInt(opCodes.length)];
          statuses.add(
              client
                  .call(opCode, new PacketWriter().raw(damaged(anyBody(opCode).toByteArray())))
                  .status());
        }
      }
      assertHealthy(keeper);
    }
    assertThat(statuses)
        .contains(
            0,
            Status.MARSHALLING_ERROR.code(),
            Status.BAD_ARGUMENTS.code(),
            Status.UNIMPLEMENTED.code());
    try (Keeper keeper = Keeper.start(settings)) {
      assertHealthy(keeper);
    }
    assertThat(directory.resolve("snapshots")).isDirectoryNotContaining("glob:**.damaged");
  }

  /** Sends bytes and the end of the stream, and waits until the keeper closes the connection. */
  private static void sendAndAwaitClose(RawClient client, byte[] bytes) throws IOException {
    try (client) {
      client.socket.getOutputStream().write(bytes);
      client.socket.shutdownOutput();
      client.awaitClose();
    } catch (SocketException closedFirst) {
      assertThat(client.socket.isClosed()).isTrue();
    }
  }

  @Test
  void damagedStreamsLeaveNoConnectionBehind() throws Exception {
    try (Keeper keeper = Keeper.start(directory)) {
      for (int i = 0; i < Seeds.count(Sweep.size(100, 1000)); i++) {
        boolean greeted = random.nextBoolean();
        PacketWriter stream =
            greeted
                ? new PacketWriter()
                : new PacketWriter().buffer(Requests.handshake(0, 4000, 0, new byte[16]));
        for (int opCode : new int[] {3, 105, 1, 100, 101, 11, -11}) {
          stream.buffer(Requests.packet(1, opCode, anyBody(opCode)));
        }
        sendAndAwaitClose(
            greeted ? RawClient.withSession(keeper.port()) : new RawClient(keeper.port()),
            damaged(stream.toByteArray()));
      }
      assertHealthy(keeper);
    }
  }

  /**
   * Introduces itself as member 3, which is not running. Returns whether the keeper accepts that.
   */
  private static boolean introduce(RawClient peer, String secret) throws Exception {
    PacketReader challenge = peer.receive();
    challenge.skip(4);
    Mac mac = Mac.getInstance("HmacSHA256");
    mac.init(new SecretKeySpec(("coppice keeper " + secret).getBytes(UTF_8), "HmacSHA256"));
    byte[] proof =
        mac.doFinal(
            new PacketWriter()
                .raw("dialer".getBytes(UTF_8))
                .int32(3)
                .int32(1)
                .buffer(challenge.buffer())
                .buffer(new byte[16])
                .toByteArray());
    peer.send(
        new PacketWriter().int32(3).int32(1).buffer(new byte[16]).buffer(proof).toByteArray());
    try {
      return peer.receive().hasMore();
    } catch (EOFException | SocketException refused) {
      return false;
    }
  }

  @Test
  @Tag("extended")
  void thePeerPortRefusesStrangersAndSurvivesDamagedMessages() throws Exception {
    try (Ensembles ensemble = new Ensembles(directory, UnaryOperator.identity())) {
      ensemble.start(1, 2);
      ensemble.awaitLeader();
      try (RawClient stranger = new RawClient(ensemble.peerPort(1))) {
        assertThat(introduce(stranger, "guessed")).isFalse();
      }
      for (int i = 0; i < Seeds.count(Sweep.size(150, 1500)); i++) {
        RawClient peer = new RawClient(ensemble.peerPort(1));
        byte[] noise = new byte[random.nextInt(80)];
        random.nextBytes(noise);
        // Raft trusts a member's well-formed messages, so these have the term 0, which is always
        // stale.
        byte[] message =
            new PacketWriter()
                .int8(random.nextInt(28))
                .int32(0)
                .raw(damaged(random.nextBoolean() ? noise : new byte[60]))
                .toByteArray();
        byte[] packet = new PacketWriter().buffer(message).toByteArray();
        boolean member = i % 3 > 0;
        if (member) {
          assertThat(introduce(peer, "shared")).isTrue();
        }
        sendAndAwaitClose(peer, member ? packet : damaged(packet));
      }
      ensemble.start(3);
      ensemble.awaitEqualDigests();
      for (Keeper keeper : ensemble.running.values()) {
        assertHealthy(keeper);
      }
    }
  }
}
