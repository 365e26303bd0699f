package io.coppice.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.zookeeper.ZooKeeperEnsemble;
import io.coppice.coordination.zookeeper.ZooKeeperSettings;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three ZooKeeper servers in a network namespace of their own, with a cable to each replica. When
 * one is pulled packets vanish, and neither side is told. Needs root and iproute2.
 */
@Tag("peer")
@Timeout(300)
class NetworkNamespaceTest {
  private final LogCapture quiet = new LogCapture(line -> {});
  private Process servers;

  /** The process in the namespace: says its ports, and serves until its input ends. */
  public static void main(String[] arguments) throws Exception {
    run("ip link set lo up");
    try (ThreeServers cluster = new ThreeServers(Path.of(arguments[0]), "0.0.0.0")) {
      System.out.println(cluster.hosts());
      System.in.transferTo(OutputStream.nullOutputStream());
    }
    System.exit(0);
  }

  @AfterEach
  void stop() throws Exception {
    quiet.close();
    servers.getOutputStream().close(); // the namespace and its cables go with the process
    servers.waitFor();
  }

  @Test
  void aReplicaWhoseCableIsPulledGoesOnReadingAndNoInsertIsLostOrDoubled(@TempDir Path directory)
      throws Exception {
    servers =
        new ProcessBuilder(
                "unshare",
                "--net",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                getClass().getName(),
                directory.toString())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    String hosts = servers.inputReader().readLine();
    assertThat(hosts).as("the servers' addresses").contains("127.0.0.1");
    List<Ensemble> ensembles = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      ensembles.add(
          ZooKeeperEnsemble.of(
              ZooKeeperSettings.of(hosts.replace("127.0.0.1", layCable(i)))
                  .withSessionTimeout(Duration.ofSeconds(6))
                  .withOperationTimeout(Duration.ofSeconds(2))
                  .withConnectionTimeout(Duration.ofSeconds(3))));
    }
    try (RetryingClients clients = new RetryingClients(ensembles, probe -> {})) {
      clients.awaitInserts(0, 1, 2);

      // Until the servers have let the session expire.
      inside("ip link set cable0 down");
      RetryingClients.await(
          () ->
              RetryingClients.again(
                      () -> ensembles.get(1).session().get("/t/replicas/r0/is_active"))
                  .isEmpty());
      assertThat(clients.count(0)).isPositive();
      inside("ip link set cable0 up");
      clients.awaitInserts(0, 1, 2);

      // Only until the replica has given up: what TCP still holds arrives late.
      Coordinator session = RetryingClients.session(ensembles.get(1));
      inside("ip link set cable1 down");
      RetryingClients.await(session::ended);
      inside("ip link set cable1 up");
      clients.awaitInserts(0, 1, 2);
      clients.requireExactlyOnce();
    }
  }

  /** Gives the address of the far end, from the range that RFC 2544 keeps for tests. */
  private String layCable(int number) throws Exception {
    String near = "cp" + servers.pid() + "x" + number;
    String net = "198.18." + servers.pid() % 256 + ".";
    run("ip link add " + near + " type veth peer name cable" + number + " netns " + servers.pid());
    run("ip address add " + net + (4 * number + 1) + "/30 dev " + near);
    run("ip link set " + near + " up");
    inside("ip address add " + net + (4 * number + 2) + "/30 dev cable" + number);
    inside("ip link set cable" + number + " up");
    return net + (4 * number + 2);
  }

  private void inside(String command) throws Exception {
    run("nsenter --net --target " + servers.pid() + " " + command);
  }

  private static void run(String command) throws Exception {
    Process process = new ProcessBuilder(command.split(" ")).redirectErrorStream(true).start();
    String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as("%s: %s", command, said).isZero();
  }
}
