package io.coppice.s3;

import io.coppice.base.time.TimeSource;
import io.coppice.fixtures.peer.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** s3proxy as a process on loopback, with made-up keys and one bucket in a directory. */
final class S3Server implements AutoCloseable {
  static final String KEY = "made-up-key";
  static final String SECRET = "made-up-secret";

  final int port;
  final Path bucket;
  private final Process process;

  S3Server(Path directory) throws IOException {
    port = FreePorts.next();
    bucket = Files.createDirectories(directory.resolve("s3/bucket"));
    Path log = directory.resolve("s3proxy.log");
    Path properties =
        Files.writeString(
            directory.resolve("s3proxy.conf"),
            """
            s3proxy.endpoint=http://127.0.0.1:%s
            s3proxy.authorization=aws-v2-or-v4
            s3proxy.identity=%s
            s3proxy.credential=%s
            jclouds.provider=filesystem-nio2
            jclouds.filesystem.basedir=%s
            """
                .formatted(port, KEY, SECRET, bucket.getParent()));
    ProcessBuilder builder =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-jar",
            Path.of(System.getProperty("coppice.root", ".."), "engine-s3/target/s3proxy.jar")
                .toString(),
            "--properties",
            properties.toString());
    builder.environment().put("AWS_EC2_METADATA_DISABLED", "true");
    process = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    while (!listens()) {
      if (!process.isAlive()) {
        throw new IOException("s3proxy has ended: " + Files.readString(log));
      }
      TimeSource.system().pause(Duration.ofMillis(50));
    }
  }

  private boolean listens() {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return socket.isConnected();
    } catch (IOException e) {
      return false;
    }
  }

  String url(String path) {
    return "http://127.0.0.1:" + port + "/bucket/" + path;
  }

  /** A location in a statement, with the keys. */
  String location(String path) {
    return "S3('%s', '%s', '%s')".formatted(url(path), KEY, SECRET);
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
