package io.coppice.bench.keeper;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.coppice.base.time.TimeSource;
import io.coppice.fixtures.peer.FreePorts;
import io.coppice.keeper.Keeper;
import io.coppice.keeper.KeeperSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.zookeeper.server.quorum.QuorumPeerMain;

/**
 * Three servers on loopback for {@link Keepers}, each in a JVM of its own with the same options.
 */
final class KeeperProcesses implements AutoCloseable {
  /** What runs in the three processes. */
  enum Kind {
    KEEPER,
    ZOOKEEPER,
    KEEPER_WITHOUT_DIGEST
  }

  final Kind kind;
  final List<Integer> ports = new ArrayList<>();
  private final List<Process> processes = new ArrayList<>();

  KeeperProcesses(Kind kind, Path directory) throws IOException {
    this.kind = kind;
    List<Integer> free = FreePorts.next(9);
    ports.addAll(free.subList(0, 3));
    for (int i = 0; i < 3; i++) {
      Path own = Files.createDirectories(directory.resolve(kind + "-" + i));
      List<String> command =
          new ArrayList<>(
              List.of(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-Xms1g",
                  "-Xmx1536m",
                  "-XX:+UseG1GC",
                  "-Djava.util.logging.config.file=/dev/null",
                  "-cp",
                  System.getProperty("java.class.path"),
                  KeeperProcesses.class.getName(),
                  kind.name(),
                  own.toString(),
                  Integer.toString(i + 1)));
      free.forEach(port -> command.add(port.toString()));
      processes.add(
          new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start());
    }
  }

  /** One server. It prints its used heap for each line of its input, and ends with the input. */
  public static void main(String[] arguments) throws IOException {
    Path directory = Path.of(arguments[1]);
    int id = Integer.parseInt(arguments[2]);
    List<String> ports = List.of(arguments).subList(3, 12);
    if (Kind.valueOf(arguments[0]) == Kind.ZOOKEEPER) {
      Files.writeString(directory.resolve("myid"), arguments[2]);
      StringBuilder text =
          new StringBuilder(
              "tickTime=2000\n"
                  + "initLimit=10\n"
                  + "syncLimit=5\n"
                  + "admin.enableServer=false\n"
                  + "4lw.commands.whitelist=srvr,mntr\n");
      text.append(
          "clientPortAddress=127.0.0.1\nclientPort="
              + ports.get(id - 1)
              + "\ndataDir="
              + directory
              + "\n");
      IntStream.range(0, 3)
          .forEach(
              i ->
                  text.append(
                      "server."
                          + (i + 1)
                          + "=127.0.0.1:"
                          + ports.get(3 + i)
                          + ":"
                          + ports.get(6 + i)
                          + "\n"));
      Path file = Files.writeString(directory.resolve("zoo.cfg"), text);
      new Thread(() -> QuorumPeerMain.main(new String[] {file.toString()})).start();
    } else {
      String peers =
          IntStream.range(0, 3)
              .mapToObj(i -> (i + 1) + "=127.0.0.1:" + ports.get(3 + i))
              .collect(Collectors.joining(","));
      Keeper.start(
          KeeperSettings.at(directory)
              .with("tcp_port", ports.get(id - 1))
              .withEnsemble(id, peers)
              .with("digest_enabled", Kind.valueOf(arguments[0]) == Kind.KEEPER));
    }
    while (System.in.read() >= 0) {
      System.gc();
      System.out.println(Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory());
    }
    Runtime.getRuntime().halt(0);
  }

  /** The position of a server in this mode, once all three serve. */
  int find(String mode) {
    TimeSource time = TimeSource.system();
    for (int attempt = 0; attempt < 600; attempt++) {
      List<String> answers = ports.stream().map(port -> KeeperLoad.word(port, "srvr")).toList();
      OptionalInt found =
          IntStream.range(0, 3).filter(i -> answers.get(i).contains("Mode: " + mode)).findFirst();
      if (found.isPresent() && answers.stream().allMatch(answer -> answer.contains("Mode: "))) {
        return found.getAsInt();
      }
      time.pause(Duration.ofMillis(100));
    }
    throw new IllegalStateException(kind + " has no " + mode);
  }

  /** The heap of one server after a full collection. */
  long heapBytes(int server) throws IOException {
    Process process = processes.get(server);
    process.getOutputStream().write('\n');
    process.getOutputStream().flush();
    return Long.parseLong(process.inputReader(UTF_8).readLine());
  }

  @Override
  public void close() {
    processes.forEach(process -> process.destroyForcibly().onExit().join());
  }
}
