package io.coppice.query.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** An engine and a directory of files. In statements, {@code DIR} stands for that directory. */
abstract class FileStatements {
  @TempDir Path root;
  Path directory;
  Engine engine;
  Session session;

  @BeforeEach
  void open() throws IOException {
    directory = Files.createDirectories(root.resolve("files"));
    engine =
        Engine.open(
            EngineConfig.at(root.resolve("data"))
                .withDurability(Durability.FAST)
                .withThreads(3)
                .withBackgroundThreads(0));
    session = new Session(engine);
  }

  @AfterEach
  void close() {
    assertThat(engine.allocator().getAllocatedMemory()).isZero();
    engine.close();
  }

  String filled(String sql) {
    return sql.replace("DIR", LocalPaths.withSlashes(directory.toString()));
  }

  void run(String... statements) throws IOException {
    for (String sql : statements) {
      session.execute(filled(sql)).close();
    }
  }

  /** The rows of a query, with spaces between the values and bars between the rows. */
  String rows(String sql) throws IOException {
    return Texts.tsv(session, engine.allocator(), filled(sql))
        .replace('\t', ' ')
        .replace('\n', '|');
  }

  EngineException refuses(ErrorCode code, String sql) {
    EngineException error =
        catchThrowableOfType(
            EngineException.class,
            () -> {
              try (QueryResult result = session.execute(filled(sql))) {
                while (result.next()) {
                  // The error may come with any batch.
                }
              }
            });
    assertThat(error).as(sql).isNotNull();
    assertThat(error.code()).as(sql + ": " + error.getMessage()).isEqualTo(code);
    return error;
  }

  Path write(String name, String text) throws IOException {
    Path file = directory.resolve(name);
    Files.createDirectories(file.getParent());
    return Files.writeString(file, text);
  }

  /** All files and empty directories, hidden ones too. */
  List<String> listing() throws IOException {
    try (Stream<Path> all = Files.walk(directory)) {
      return all.filter(path -> !path.equals(directory))
          .filter(path -> Files.isRegularFile(path) || path.toFile().list().length == 0)
          .map(path -> LocalPaths.withSlashes(directory.relativize(path).toString()))
          .sorted()
          .toList();
    }
  }
}
