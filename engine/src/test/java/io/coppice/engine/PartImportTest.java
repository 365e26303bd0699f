package io.coppice.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.parts.row.RowBuffer;
import io.coppice.parts.row.RowCursor;
import io.coppice.parts.write.PartBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Parts that were built elsewhere go into a table. */
class PartImportTest {
  private static final String COLUMNS = "CREATE TABLE t (day Date, id Int64) ENGINE = MergeTree";
  private static final String CREATE = COLUMNS + " ORDER BY id";

  @TempDir Path directory;

  private Engine open() {
    return Engine.open(EngineConfig.at(directory.resolve("data")).withBackgroundThreads(0));
  }

  private Path build(Engine engine, PartImport parts, long id) throws IOException {
    Path place = Files.createTempDirectory(directory, "built");
    RowBuffer rows = new RowBuffer(engine.table("t").schema(), ZoneOffset.UTC);
    rows.add(LocalDate.of(2020, 1, 30)).add(id).endRow();
    try (VectorSchemaRoot batch = rows.toBatch(engine.allocator());
        PartBuilder builder =
            PartBuilder.open(
                parts.recipe().definition(), new LocalDisk(place), engine.allocator())) {
      builder.add(batch);
      return place.resolve(builder.finish().get(0).name().text());
    }
  }

  private static List<Long> ids(Engine engine) throws IOException {
    List<Long> ids = new ArrayList<>();
    try (RowCursor rows = RowCursor.of(engine.table("t").scan().open(engine.allocator()))) {
      while (rows.next()) {
        ids.add(rows.getLong("id"));
      }
    }
    return ids;
  }

  private void appendAndReplace(Engine engine, Table table) throws IOException {
    try (PartImport parts = table.importParts(InsertSettings.DEFAULT)) {
      assertThat(parts.recipe().definition().settings()).isEqualTo(table.definition().settings());
      parts.add(build(engine, parts, 1));
      parts.add(build(engine, parts, 2));
      assertThat(ids(engine)).isEmpty();
      assertThat(parts.commit().rows()).isEqualTo(2);
    }
    assertThat(ids(engine)).containsExactly(1L, 2L);
    try (PartImport parts = table.importParts(InsertSettings.DEFAULT)) {
      parts.add(build(engine, parts, 3));
      parts.replaceAll();
    }
    assertThat(ids(engine)).containsExactly(3L);
  }

  @Test
  void linkedPartsAreAppendedOrReplaceTheRows() throws IOException {
    try (Engine engine = open()) {
      appendAndReplace(engine, engine.createTable(CREATE + " SETTINGS index_granularity = 7"));
    }
    try (Engine engine = open()) {
      assertThat(ids(engine)).containsExactly(3L);
    }
  }

  @Test
  void partsAreCopiedToAnotherDisk() throws IOException {
    try (Engine engine = Engine.open(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0))) {
      appendAndReplace(engine, engine.createTable(CREATE));
    }
  }

  /** Regression: only checksums.txt still listed them, so CHECK TABLE and BACKUP failed. */
  @Test
  void projectionsComeWithTheirPart() throws IOException {
    String create = CREATE.replace("Int64)", "Int64, PROJECTION p (SELECT id ORDER BY day))");
    SimDisk simulated = new SimDisk(1);
    for (Disk disk : List.of(new LocalDisk(directory.resolve("data")), simulated)) {
      Disk built;
      try (Engine engine = Engine.open(EngineConfig.on(disk).withBackgroundThreads(0));
          PartImport parts = engine.createTable(create).importParts(InsertSettings.DEFAULT)) {
        Path part = build(engine, parts, 1);
        built = new LocalDisk(part.resolve("p.proj"));
        parts.add(part);
        parts.commit();
      }
      Disk after = disk.equals(simulated) ? simulated.reboot() : disk;
      try (Engine engine = Engine.open(EngineConfig.on(after).withBackgroundThreads(0))) {
        Disk own = engine.table("t").directory().within("all_1_1_0/p.proj");
        assertThat(SecondNames.contains(own, built)).isTrue();
      }
    }
  }

  private static String withProjection(String table, String select) {
    return "CREATE TABLE %s (day Date, id Int64, PROJECTION p (%s)) ENGINE = MergeTree ORDER BY id"
        .formatted(table, select);
  }

  /** Regression: queries searched the projection by another key, and missed rows. */
  @Test
  void aProjectionOfAnotherDefinitionIsNotImported() throws IOException {
    try (Engine engine = open();
        PartImport former =
            engine
                .createTable(withProjection("t", "SELECT day, id ORDER BY day"))
                .importParts(InsertSettings.DEFAULT)) {
      Path part = build(engine, former, 1);
      for (String create :
          List.of(
              withProjection("u", "SELECT day, id ORDER BY id"), CREATE.replace(" t ", " v "))) {
        try (PartImport parts = engine.createTable(create).importParts(InsertSettings.DEFAULT)) {
          assertThatThrownBy(() -> parts.add(part)).hasMessageContaining("p.proj of part");
        }
      }
      Files.move(part.resolve("p.proj"), directory.resolve("elsewhere"));
      assertThatThrownBy(() -> former.add(part)).hasMessageContaining("p.proj of part");
    }
  }

  @Test
  void everyKindOfProjectionFitsItsOwnTable() throws IOException {
    for (String select :
        List.of(
            "SELECT * ORDER BY toYear(day), -id",
            "SELECT _part_offset ORDER BY day",
            "SELECT toYear(day), avg(id), uniq(id), count() GROUP BY toYear(day)",
            "SELECT max(id)")) {
      try (Engine engine = Engine.open(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0));
          PartImport parts =
              engine.createTable(withProjection("t", select)).importParts(InsertSettings.DEFAULT)) {
        parts.add(build(engine, parts, 1));
        parts.commit();
        assertThat(engine.table("t").directory().exists("all_1_1_0/p.proj")).as(select).isTrue();
      }
    }
  }

  @Test
  @Tag("extended")
  void aReplacementIsWholeOrNothingWhileRenamesFail() throws IOException {
    Set<List<Long>> outcomes = new HashSet<>();
    for (long at = 0; ; at++) {
      FaultyDisk disk = new FaultyDisk(new SimDisk(1));
      EngineConfig config = EngineConfig.on(disk).withBackgroundThreads(0);
      boolean failed = false;
      try (Engine engine = Engine.open(config)) {
        Table table = engine.createTable(CREATE);
        appendAndReplace(engine, table);
        try (PartImport parts = table.importParts(InsertSettings.DEFAULT)) {
          parts.add(build(engine, parts, 4));
          parts.add(build(engine, parts, 5));
          disk.failRenamesFrom(disk.operationCount() + at);
          parts.replaceAll();
        } catch (EngineException | IOException e) {
          failed = true;
        }
        disk.heal();
      }
      try (Engine engine = Engine.open(config)) {
        assertThat(ids(engine)).as("from operation %d", at).isIn(List.of(3L), List.of(4L, 5L));
        if (!failed) {
          break;
        }
        outcomes.add(ids(engine));
      }
    }
    assertThat(outcomes).as("a failure has come after the commit").contains(List.of(4L, 5L));
  }

  @Test
  void aTableOfTheOldSyntaxTakesPartsNamedByDays() throws IOException {
    try (Engine engine = open()) {
      appendAndReplace(
          engine,
          engine.createTable(
              Parser.createTable(COLUMNS + "(day, id, 1024)"),
              Map.of("allow_deprecated_syntax_for_merge_tree", Literal.IntegerLiteral.of(1))));
    }
  }

  @Test
  void damagedAndOutdatedPartsAreRefusedAndLeaveNothing() throws IOException {
    try (Engine engine = open()) {
      Table table = engine.createTable(CREATE);
      Path old;
      try (PartImport parts = table.importParts(InsertSettings.DEFAULT)) {
        Path damaged = build(engine, parts, 1);
        Files.write(damaged.resolve("data.bin"), new byte[3]);
        assertThatThrownBy(() -> parts.add(damaged)).hasMessageContaining("data.bin");
        old = build(engine, parts, 2);
        parts.add(old);
        engine.alterTable("ALTER TABLE t RENAME COLUMN day TO night");
        assertThatThrownBy(parts::commit).hasMessageContaining("was altered");
      }
      try (PartImport parts = table.importParts(InsertSettings.DEFAULT)) {
        assertThatThrownBy(() -> parts.add(old)).hasMessageContaining("other columns");
      }
      assertThat(ids(engine)).isEmpty();
      assertThat(table.directory().list(""))
          .map(Disk.Entry::name)
          .noneMatch(name -> name.startsWith("tmp"));
    }
  }
}
