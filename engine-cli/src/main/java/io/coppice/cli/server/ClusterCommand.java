package io.coppice.cli.server;

import io.coppice.cli.options.S3Options;
import io.coppice.cli.shell.Shell;
import io.coppice.engine.runtime.Temporary;
import io.coppice.language.setting.ReplicaKeys;
import io.coppice.server.CoppiceServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code coppice cluster}: a whole cluster on this machine, to try things on. */
@Command(
    name = "cluster",
    description =
        "Runs a cluster of several servers and a keeper on this machine, until SIGTERM or Ctrl-C.",
    mixinStandardHelpOptions = true)
public final class ClusterCommand implements Callable<Integer> {
  private static final int MAX_SERVERS = 64;

  private final Shell shell;

  @Spec private CommandSpec spec;

  @Option(names = "--shards", paramLabel = "N", description = "Default: 2.")
  private int shards = 2;

  @Option(
      names = "--replicas",
      paramLabel = "N",
      description = "Replicas of each shard. Default: 2.")
  private int replicas = 2;

  @Option(
      names = "--path",
      paramLabel = "DIR",
      description = "Keeps the data there. Default: a temporary directory.")
  private Path path;

  @Option(
      names = "--http-port",
      paramLabel = "PORT",
      description = "Of the first server; the others count up. Default: 8123; 0 picks free ports.")
  private int httpPort = 8123;

  @Option(
      names = "--tcp-port",
      paramLabel = "PORT",
      description = "The same for the native protocol. Default: 9000.")
  private int tcpPort = 9000;

  @Mixin private final S3Options s3 = new S3Options();

  public ClusterCommand(Shell shell) {
    this.shell = shell;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (shards < 1 || replicas < 1 || (long) shards * replicas > MAX_SERVERS) {
      throw new ParameterException(
          spec.commandLine(),
          "--shards and --replicas must be positive and give at most " + MAX_SERVERS + " servers");
    }
    HeapWatchdog.start();
    try (Temporary temporary = new Temporary("coppice-cluster");
        LocalCluster cluster =
            new LocalCluster(
                path == null ? temporary.directory() : path,
                shards,
                replicas,
                httpPort,
                tcpPort,
                s3)) {
      temporary.beforeEnd(cluster::close);
      describe(cluster);
      new CountDownLatch(1).await();
    }
    return 0;
  }

  /** A statement in quotes for a shell. */
  private String example() {
    String create =
        "CREATE TABLE t ON CLUSTER "
            + LocalCluster.NAME
            + " (x Int32) ENGINE = ReplicatedMergeTree";
    return s3.given()
        ? "\"%s('/tables/{shard}/t', '{replica}') ORDER BY x SETTINGS disk = '%s', %s = 1\""
            .formatted(create, S3Options.DISK, ReplicaKeys.SHARED_STORAGE)
        : "'" + create + " ORDER BY x'";
  }

  private void describe(LocalCluster cluster) {
    List<CoppiceServer> servers = cluster.servers();
    shell.line(
        "data and backups in %s%s"
            .formatted(
                cluster.directory(),
                path == null ? ", which is deleted at the end; --path keeps them" : ""));
    shell.line("keeper at 127.0.0.1:" + cluster.keeperPort());
    for (int i = 0; i < servers.size(); i++) {
      shell.line(
          "shard %s, replica %s: HTTP at %s, native protocol at %s"
              .formatted(
                  i / replicas + 1,
                  i % replicas + 1,
                  servers.get(i).addresses().get(0),
                  servers.get(i).nativeAddresses().get(0).getAuthority()));
    }
    if (s3.given()) {
      shell.line(
          "the disk '%s' is at %s; only DROP TABLE deletes its objects"
              .formatted(S3Options.DISK, s3.endpoint));
    }
    shell.line("see the cluster at " + servers.get(0).addresses().get(0).resolve("ui"));
    shell.line("The cluster '" + LocalCluster.NAME + "' is ready. Ctrl-C stops it. Try:");
    shell.line("  curl %s -d %s".formatted(servers.get(0).addresses().get(0), example()));
    shell.flush();
  }
}
