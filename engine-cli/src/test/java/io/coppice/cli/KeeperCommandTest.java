package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.cli.shell.ExitStatus;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.Op;
import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import io.coppice.keeper.Keeper;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
class KeeperCommandTest {
  @TempDir Path directory;

  @Test
  @Tag("extended")
  void twoImportsAreEqualUntilOneIsWrittenTo() throws IOException {
    Path source = directory.resolve("zookeeper");
    try (EmbeddedZooKeeper zookeeper = EmbeddedZooKeeper.start(source);
        Ensemble ensemble = zookeeper.connect()) {
      ensemble.session().multi(List.of(Op.create("/a", "one")));
    }
    Path first = directory.resolve("first");
    Path second = directory.resolve("second");
    for (Path target : List.of(first, second)) {
      assertThat(Cli.run("keeper", "import", source, "--path", target).text())
          .startsWith("imported and verified 5 znodes");
    }
    assertThat(Cli.run("keeper", "diff", first, second).lines())
        .containsExactly("no differences at log index 1");

    for (Path target : List.of(first, second)) {
      try (Keeper keeper = Keeper.start(target);
          Ensemble ensemble = keeper.connect()) {
        ensemble.session().multi(List.of(Op.create("/a/" + target.getFileName(), "")));
      }
    }
    Cli.Result diff = Cli.run("keeper", "diff", first, second);
    assertThat(diff.status()).isEqualTo(ExitStatus.FAILURE);
    assertThat(diff.lines())
        .contains("/a/first: only in the first", "/a/second: only in the second");
  }

  @Test
  void mistakesAreNamed() {
    assertThat(Cli.run("keeper").err()).contains("missing --path");
    assertThat(Cli.run("keeper", "--path", directory, "--set", "color=red").err())
        .contains("has no setting color");
    assertThat(Cli.run("keeper", "diff", directory, directory).err())
        .contains("is not a keeper's directory");
    assertThat(Cli.run("keeper", "replace", "1", "4").err())
        .contains("the new member 4 is not among the peers");
  }

  @Test
  void rebuildWritesADirectoryForEachNewMember() {
    Path old = directory.resolve("old");
    Keeper.start(old).close();

    assertThat(
            Cli.run(
                    "keeper",
                    "rebuild",
                    old,
                    "--path",
                    directory.resolve("a"),
                    "--path",
                    directory.resolve("b"))
                .text())
        .contains("verified 4 znodes");
    Keeper.start(directory.resolve("b")).close();
  }
}
