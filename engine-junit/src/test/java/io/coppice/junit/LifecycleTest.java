package io.coppice.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** How long servers live, and that nothing outlives them. */
class LifecycleTest {
  private static final String TABLE = "CREATE TABLE t (k UInt8) ENGINE = Memory";

  /** Run by {@link #eachRegistrationHasItsServers}. */
  static class ForTheClass {
    @RegisterExtension
    static final CoppiceExtension SERVER = CoppiceExtension.server().withSql(TABLE);

    @BeforeAll
    static void fill() {
      SERVER.sql("INSERT INTO t VALUES (1)");
    }

    @Test
    void adds() {
      assertThat(SERVER.sql("INSERT INTO t VALUES (2); SELECT sum(k) FROM t")).isEqualTo("3");
    }

    @Nested
    class Inside {
      @Test
      void seesTheRows() {
        assertThat(SERVER.sql("SELECT sum(k) FROM t")).isEqualTo("3");
      }
    }
  }

  /** Run by {@link #eachRegistrationHasItsServers}. */
  static class ForEachMethod {
    @RegisterExtension final CoppiceExtension server = CoppiceExtension.server().withSql(TABLE);

    @RepeatedTest(2)
    void startsEmpty() {
      assertThat(server.sql("INSERT INTO t VALUES (5); SELECT sum(k) FROM t")).isEqualTo("5");
    }
  }

  @Test
  void eachRegistrationHasItsServers() {
    TestRuns.assertPass(4, ForTheClass.class, ForEachMethod.class);
    assertThatThrownBy(ForTheClass.SERVER::servers).hasMessageContaining("not started");
  }

  @Test
  void aStartedExtensionOutlivesItsTests() {
    try (CoppiceExtension server = ForTheClass.SERVER.start()) {
      TestRuns.assertPass(2, ForTheClass.class);
      assertThat(server.sql("SELECT sum(k) FROM t")).isEqualTo("3");
    }
  }

  @Test
  @Tag("extended")
  void noThreadPortOrFileIsLeft() throws Exception {
    Set<Thread> before = Thread.getAllStackTraces().keySet();
    List<TestServer> servers;
    Path directory;
    try (CoppiceExtension cluster = CoppiceExtension.cluster(2, 2).start()) {
      cluster.sql(
          """
          CREATE TABLE t ON CLUSTER default (k UInt32) ENGINE = ReplicatedMergeTree ORDER BY k;
          CREATE TABLE d AS t ENGINE = Distributed(default, default, t, k);
          INSERT INTO d SELECT number FROM numbers(100000);
          BACKUP TABLE t TO File('b')
          """);
      cluster.awaitIdle();
      assertThat(cluster.sql("SELECT uniqExact(k) FROM d")).isEqualTo("100000");
      servers = cluster.servers();
      directory = cluster.userFiles().getParent().getParent();
    }
    assertThat(directory).doesNotExist();
    for (TestServer server : servers) {
      InetAddress host = InetAddress.getByName(server.host());
      assertThatThrownBy(() -> new Socket(host, server.httpPort()).close())
          .isInstanceOf(ConnectException.class);
      assertThatThrownBy(() -> new Socket(host, server.nativePort()).close())
          .isInstanceOf(ConnectException.class);
      assertThatThrownBy(server::start).hasMessageContaining("has ended");
    }
    assertThreadsEnd(before);
  }

  @Test
  void aFailedStartLeavesNoThread() throws InterruptedException {
    Set<Thread> before = Thread.getAllStackTraces().keySet();
    assertThatThrownBy(() -> CoppiceExtension.cluster(1, 1).withSql("SELECT nothing").start())
        .hasMessageContaining("nothing");
    assertThatThrownBy(() -> CoppiceExtension.cluster(1, 1).withConfig("no_such_key", 1).start())
        .hasMessageContaining("no_such_key");
    assertThreadsEnd(before);
  }

  /** A thread that has been told to end may still be on its way. */
  private static void assertThreadsEnd(Set<Thread> before) throws InterruptedException {
    List<String> left = new ArrayList<>();
    for (Thread thread : Thread.getAllStackTraces().keySet()) {
      if (!before.contains(thread)) {
        thread.join(left.isEmpty() ? 20_000 : 1);
        if (thread.isAlive()) {
          left.add(thread.getName());
        }
      }
    }
    assertThat(left).isEmpty();
  }
}
