package io.coppice.query.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.backup.BackupConfig;
import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.NameRules;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A backup succeeds only if it can be restored, whatever has changed since it began. */
class ChangesDuringBackupTest {
  private final Engine engine =
      Engine.open(EngineConfig.on(new SimDisk(0)).withBackgroundThreads(0));

  @BeforeEach
  void create() throws IOException {
    sql(
        "CREATE TABLE t ORDER BY number AS SELECT number, cityHash64(number) AS v FROM"
            + " numbers(2000)");
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private String sql(String statement) throws IOException {
    return Texts.tsv(new Session(engine), engine.allocator(), statement);
  }

  private void use(Disk disk) {
    engine
        .backups()
        .configure(BackupConfig.DEFAULT.withDestinations(Destinations.NONE.withDisk("b", disk)));
  }

  @Test
  void anIncrementFailsIfItsBaseIsRemovedMeanwhile() throws IOException {
    SimDisk disk = new SimDisk(0);
    use(disk);
    sql("BACKUP TABLE t TO Disk('b', 'base')");
    sql("INSERT INTO t VALUES (1, 1)");
    InvocationHandler pruning =
        (proxy, method, arguments) -> {
          synchronized (this) {
            if (method.getName().equals("create")
                && arguments[0].toString().startsWith("next/data/")
                && disk.exists("base")) {
              disk.deleteRecursively("base");
            }
          }
          try {
            return method.invoke(disk, arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    use(
        (Disk)
            Proxy.newProxyInstance(
                Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, pruning));
    assertThatThrownBy(
            () ->
                sql("BACKUP TABLE t TO Disk('b', 'next') SETTINGS base_backup = Disk('b', 'base')"))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.BACKUP_NOT_FOUND));
    assertThat(disk.exists("next/.backup")).isFalse();
  }

  @ParameterizedTest
  @EnumSource(NameRules.class)
  void aResumedBackupHasATableWhoseNameHasChangedItsCase(NameRules rules) throws IOException {
    SimDisk disk = new SimDisk(0, rules).withCapacity(100_000);
    use(disk);
    sql("CREATE TABLE u ORDER BY v AS SELECT cityHash64(number, 1) AS v FROM numbers(30000)");
    String backup = "BACKUP ALL TO Disk('b', 'all')";
    assertThatThrownBy(() -> sql(backup)).hasMessageContaining("resumes it");
    disk.withCapacity(Long.MAX_VALUE);
    sql("RENAME TABLE t TO T, u TO U");
    sql(backup);
    sql("RESTORE TABLE T AS a, TABLE U AS b FROM Disk('b', 'all')");
    assertThat(sql("SELECT count() FROM merge('default', '^[ab]$')")).isEqualTo("32000");
  }
}
