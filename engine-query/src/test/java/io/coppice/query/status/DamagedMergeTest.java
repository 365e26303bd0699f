package io.coppice.query.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.PartSet;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The sources of a merge stay unless its result matches its checksums. */
class DamagedMergeTest {
  @TempDir Path directory;

  private static void run(Session session, String... statements) throws IOException {
    for (String statement : statements) {
      session.execute(statement).close();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"data.bin", "p.proj/data.bin"})
  void theSourcesOfADamagedPartAreKeptAndBringItsRowsBack(String file) throws IOException {
    try (Engine engine = Engine.open(EngineConfig.at(directory.resolve("data")))) {
      Session session = new Session(engine);
      run(
          session,
          "CREATE TABLE t (n Int64, PROJECTION p (SELECT sum(n))) ENGINE = MergeTree ORDER BY n SETTINGS old_parts_lifetime = 1000",
          "INSERT INTO t VALUES (1)",
          "OPTIMIZE TABLE t FINAL");
      Path part =
          Path.of(
              session
                  .query(String.class, "SELECT path FROM system.parts WHERE active AND table = 't'")
                  .get(0));
      byte[] bytes = Files.readAllBytes(part.resolve(file));
      bytes[bytes.length - 1] ^= 1;
      Files.write(part.resolve(file), bytes);
      run(session, "ALTER TABLE t MODIFY SETTING old_parts_lifetime = 0");
      engine.table("t").storage().clean();
      String findings =
          "SELECT fields['problem'] FROM system.coppice_status WHERE fields['problem'] LIKE '%failed its check%'";
      assertThat(session.query(String.class, findings))
          .singleElement()
          .asString()
          .contains("all_1_1_1", "data.bin");
      assertThat(engine.table("t").storage().state().partSet().expired()).isEmpty();

      run(session, "DETACH TABLE t");
      Files.move(part, directory.resolve("damaged"));
      run(session, "ATTACH TABLE t", "OPTIMIZE TABLE t FINAL");
      engine.table("t").storage().clean();
      assertThat(session.query(Long.class, "SELECT n FROM t")).containsExactly(1L);
      assertThat(session.query(String.class, findings)).isEmpty();
    }
  }

  /** Each call of {@code expired} reads less than half of the merged part. */
  @Test
  @Tag("extended")
  void frequentMutationsDoNotKeepTheCheckFromEnding() throws IOException {
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      run(
          session,
          "CREATE TABLE t (s String, v UInt8) ORDER BY tuple() SETTINGS old_parts_lifetime = 0, min_bytes_for_wide_part = 0",
          "INSERT INTO t SELECT randomString(10000), 0 FROM numbers(1000)",
          "OPTIMIZE TABLE t FINAL");
      PartSet parts = engine.table("t").storage().state().partSet();
      assertThat(parts.expired()).isEmpty();
      List<PartName> expired = List.of();
      for (int round = 0; round < 4 && expired.isEmpty(); round++) {
        run(session, "ALTER TABLE t UPDATE v = v + 1 WHERE 1 SETTINGS mutations_sync = 1");
        expired = parts.expired();
      }
      assertThat(expired).contains(PartName.parse("all_1_1_0"));
    }
  }
}
