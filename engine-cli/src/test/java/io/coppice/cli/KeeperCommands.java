package io.coppice.cli;

import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The commands of three {@code coppice keeper} processes, whose directories are {@code keeper0} to
 * {@code keeper2}.
 */
final class KeeperCommands {
  private KeeperCommands() {}

  /**
   * @param ports the three of clients, and then the three of members
   * @param settings each as {@code key=value}
   */
  static ProcessBuilder of(
      Path directory, int member, List<String> hosts, List<Integer> ports, String... settings) {
    String peers =
        IntStream.range(0, 3)
            .mapToObj(each -> (each + 1) + "=" + hosts.get(each) + ":" + ports.get(3 + each))
            .collect(Collectors.joining(","));
    ProcessBuilder command =
        Cli.process(
            directory,
            "keeper",
            "--path",
            directory.resolve("keeper" + member),
            "--listen-host",
            hosts.get(member),
            "--port",
            ports.get(member),
            "--id",
            member + 1,
            "--peers",
            peers);
    Stream.of(settings).forEach(setting -> command.command().addAll(List.of("--set", setting)));
    return command
        .redirectErrorStream(true)
        .redirectOutput(
            ProcessBuilder.Redirect.appendTo(
                directory.resolve("keeper" + member + ".log").toFile()));
  }

  static ProcessBuilder onLoopback(
      Path directory, int member, List<Integer> ports, String... settings) {
    return of(directory, member, Collections.nCopies(3, "127.0.0.1"), ports, settings);
  }
}
