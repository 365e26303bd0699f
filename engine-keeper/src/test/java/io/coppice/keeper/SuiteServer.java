package io.coppice.keeper;

import java.io.File;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import javassist.CannotCompileException;
import javassist.ClassPool;
import javassist.CtClass;
import javassist.expr.ExprEditor;
import javassist.expr.MethodCall;
import org.apache.zookeeper.server.ServerConfig;
import org.apache.zookeeper.server.ZooKeeperServerMain;
import org.apache.zookeeper.server.quorum.QuorumPeerConfig;

/**
 * The server that ZooKeeper's and Curator's own tests run against in {@code .ci/keeper-suites}: the
 * keeper, or ZooKeeper if the property {@code suite.server} says so. The tests reach either one
 * only through its port.
 */
public final class SuiteServer {
  private static final int TICK_MILLIS = 500;
  private static final int LONGEST_SESSION_MILLIS = 100_000;
  private static final Map<Integer, Runnable> STOPS = new ConcurrentHashMap<>();

  private SuiteServer() {}

  /** Writes to a directory the suites' base classes, changed so that they start this server. */
  public static void main(String[] arguments) throws Exception {
    String self = SuiteServer.class.getName();
    CtClass base = ClassPool.getDefault().get("org.apache.zookeeper.test.ClientBase");
    base.getDeclaredMethod("startServer", new CtClass[] {CtClass.intType})
        .setBody(self + ".start(tmpDir, getPort(hostPort));");
    base.getDeclaredMethod("stopServer").setBody(self + ".stop(getPort(hostPort));");
    base.instrument(
        new ExprEditor() {
          @Override
          public void edit(MethodCall call) throws CannotCompileException {
            if (call.getMethodName().equals("ensureAll")) {
              call.replace("$_ = null;"); // waits for a session to appear in ZooKeeper's JMX beans
            }
          }
        });
    base.writeFile(arguments[0]);

    CtClass server = ClassPool.getDefault().get("org.apache.curator.test.TestingZooKeeperServer");
    String port = "getLocalPort()";
    String start = self + ".start(getInstanceSpec().getDataDirectory(), " + port + ");";
    String stop = self + ".stop(" + port + ");";
    Map<String, String> bodies =
        Map.of(
            "start", start,
            "restart", stop + start,
            "stop", stop,
            "kill", stop,
            "close", stop,
            "getLocalPort",
                """
            if (thisInstancePort <= 0) thisInstancePort = getInstanceSpec().getPort();
            if (thisInstancePort <= 0) thisInstancePort = org.apache.curator.test.InstanceSpec.getRandomPort();
            return thisInstancePort;""");
    for (Map.Entry<String, String> body : bodies.entrySet()) {
      server.getDeclaredMethod(body.getKey()).setBody("{" + body.getValue() + "}");
    }
    server.writeFile(arguments[0]);
  }

  /** Starts the server of a port, unless it runs. */
  public static void start(File directory, int port) throws Exception {
    if (!STOPS.containsKey(port)) {
      boolean zookeeper = "zookeeper".equals(System.getProperty("suite.server"));
      STOPS.put(port, zookeeper ? zookeeper(directory, port) : keeper(directory, port));
    }
  }

  /** Stops the server of a port, if it runs. */
  public static void stop(int port) {
    Optional.ofNullable(STOPS.remove(port)).ifPresent(Runnable::run);
  }

  /** The tests configure a server through ZooKeeper's system properties. */
  private static Runnable keeper(File directory, int port) {
    KeeperSettings settings =
        KeeperSettings.at(directory.toPath().resolve("keeper"))
            .with("tcp_port", port)
            .with("min_session_timeout_ms", 2 * TICK_MILLIS)
            .with("session_timeout_ms", LONGEST_SESSION_MILLIS)
            .with(
                "ttl_gc_period_ms",
                Math.max(100, Integer.getInteger("znode.container.checkIntervalMs", 60_000)));
    String superDigest = System.getProperty("zookeeper.DigestAuthenticationProvider.superDigest");
    return Keeper.start(superDigest == null ? settings : settings.with("superdigest", superDigest))
        ::close;
  }

  private static Runnable zookeeper(File directory, int port) throws Exception {
    System.setProperty("zookeeper.admin.enableServer", "false");
    Properties properties = new Properties();
    Map.of(
            "dataDir", directory,
            "clientPortAddress", "127.0.0.1",
            "clientPort", port,
            "tickTime", TICK_MILLIS,
            "maxSessionTimeout", LONGEST_SESSION_MILLIS,
            "maxClientCnxns", 0)
        .forEach((key, value) -> properties.setProperty(key, value.toString()));
    QuorumPeerConfig parsed = new QuorumPeerConfig();
    parsed.parseProperties(properties);
    ServerConfig config = new ServerConfig();
    config.readFrom(parsed);

    CompletableFuture<Boolean> started = new CompletableFuture<>();
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    ZooKeeperServerMain main =
        new ZooKeeperServerMain() {
          @Override
          protected void serverStarted() {
            started.complete(true);
          }
        };
    new Thread(
            () -> {
              try {
                main.runFromConfig(config);
              } catch (Exception e) {
                started.completeExceptionally(e);
              } finally {
                ended.complete(true);
              }
            })
        .start();
    started.join();
    return () -> {
      main.close();
      ended.join();
    };
  }
}
