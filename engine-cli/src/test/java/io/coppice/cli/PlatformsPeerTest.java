package io.coppice.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.cli.server.LocalCluster;
import io.coppice.cli.shell.Shell;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.PeerException;
import io.coppice.fixtures.peer.PlatformPeer;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The command on Windows and on arm64, beside this machine's. */
@Tag("peer")
class PlatformsPeerTest {
  private static final Path ROOT = Path.of(System.getProperty("coppice.root", ".."));

  private static final String CREATE =
      """
      CREATE TABLE `größe` (k UInt32 CODEC(Delta, ZSTD), s String CODEC(LZ4HC), f Float64 CODEC(Gorilla),
        d Decimal(38, 4), l LowCardinality(String), a Array(Nullable(Int8)),
        INDEX b s TYPE bloom_filter, PROJECTION p (SELECT l, uniq(k) GROUP BY l))
      ENGINE = MergeTree PARTITION BY k % 2 ORDER BY k SETTINGS min_bytes_for_wide_part = 0;
      """;
  private static final String FILL =
      """
      INSERT INTO `größe` SELECT number, concat('яé', hex(cityHash64(number))), exp(number / 1e3) * sin(number),
        number / 8, toString(number % 5), [-number, NULL] FROM numbers(3000);
      OPTIMIZE TABLE `größe` FINAL;
      """;
  private static final String READ =
      """
      SELECT count(), sum(sipHash64(k, s, f, d, l, toString(a))), min(s) FROM `größe`;
      SELECT l, uniq(k) FROM `größe` GROUP BY l ORDER BY l;
      SELECT name, hash_of_all_files FROM system.parts WHERE active AND table = 'größe' ORDER BY name;
      CHECK TABLE `größe` SETTINGS check_query_single_value_result = 1;
      """;

  @TempDir Path directory;

  private String script(String sql) throws IOException {
    return Files.writeString(Files.createTempFile(directory, "script", ".sql"), sql).toString();
  }

  private String here(String data, String sql) throws IOException {
    Cli.Result result =
        Cli.run("local", "--path", directory.resolve(data), "--queries-file", script(sql));
    assertThat(result.status()).as(result.err()).isZero();
    return result.text();
  }

  /** Runs scripts in one JVM of a peer. The arguments are pairs of a directory and a script. */
  private String on(PlatformPeer peer, String... runs) throws IOException {
    List<String> arguments = new ArrayList<>();
    for (int i = 0; i < runs.length; i += 2) {
      arguments.addAll(List.of(directory.resolve(runs[i]).toString(), script(runs[i + 1])));
    }
    return peer.run(directory, LocalRuns.class, arguments.toArray(String[]::new));
  }

  /** Runs {@code coppice local} for each pair of a directory and a script. */
  static final class LocalRuns {
    private LocalRuns() {}

    public static void main(String[] arguments) {
      int status = 0;
      for (int i = 0; i < arguments.length; i += 2) {
        status |=
            Main.run(
                Shell.ofProcess(),
                "local",
                "--path",
                arguments[i],
                "--queries-file",
                arguments[i + 1]);
      }
      System.exit(status);
    }
  }

  @ParameterizedTest
  @EnumSource
  void bothWriteTheSamePartsAndEachOpensTheOthersDirectory(PlatformPeer peer) throws Throwable {
    despiteWine(() -> exchangeDirectories(peer));
  }

  /**
   * Wine 8.0 now and then freezes or crashes a JVM whose threads end at the same time. After that,
   * and after no other failure, a test gets a second attempt in a new directory.
   */
  private void despiteWine(Executable test) throws Throwable {
    try {
      test.execute();
    } catch (PeerException e) {
      if (!e.getMessage()
          .matches("(?s).*windows-peer.*(no end within|A fatal error has been detected).*")) {
        throw e;
      }
      System.out.println("Note: the JVM under Wine has frozen or crashed, so its test runs again");
      directory = Files.createDirectory(directory.resolve("again"));
      test.execute();
    }
  }

  private void exchangeDirectories(PlatformPeer peer) throws IOException {
    String written = here("linux", CREATE + FILL + READ);
    assertThat(written).startsWith("3000\t").contains("яé");
    String changes =
        """
        ALTER TABLE `größe` UPDATE s = upperUTF8(s) WHERE k % 3 = 0 SETTINGS mutations_sync = 1;
        RENAME TABLE `größe` TO old; RENAME TABLE old TO `größe`;
        """;
    String changed = here("expected", CREATE + FILL + changes + READ);
    assertThat(on(peer, "other", CREATE + FILL + READ, "linux", READ + changes + READ))
        .isEqualTo(written + written + changed);
    assertThat(here("other", READ + changes + READ)).isEqualTo(written + changed);
    assertThat(here("linux", READ)).isEqualTo(changed);
  }

  @Test
  void windowsNamesTheOwnerOfALockedDirectory() {
    try (Engine owner = Engine.open(EngineConfig.at(directory.resolve("data")))) {
      assertThatThrownBy(() -> on(PlatformPeer.WINDOWS, "data", "SELECT 1"))
          .hasMessageContaining("is open for writing by pid: " + ProcessHandle.current().pid());
    }
  }

  @Test
  void aClusterOnWindowsSpoolsSpillsAndRestores() throws Throwable {
    despiteWine(this::runCluster);
  }

  private void runCluster() throws IOException {
    Path data = directory.resolve("cluster");
    String said = PlatformPeer.WINDOWS.run(directory, ClusterOnWindows.class, data.toString());
    assertThat(said.lines().filter(line -> line.startsWith("= ")))
        .as(said)
        .containsExactly("= 1000 1000 2000 3000", "= 99999", "= 1000 1000 2000 3000");
    try (LocalCluster cluster = new LocalCluster(data, 2, 1, 0, 0)) {
      assertThat(ClusterOnWindows.sql(cluster, "SELECT sum(A) FROM everywhere"))
          .isEqualTo("= 2000");
    }
  }

  /** Runs on Windows, and prints the results of its queries. */
  static final class ClusterOnWindows {
    private static final String SUMS = "SELECT count(), sum(a), sum(A), sum(aux) FROM everywhere";

    private ClusterOnWindows() {}

    public static void main(String[] arguments) throws IOException {
      try (LocalCluster cluster = new LocalCluster(Path.of(arguments[0]), 2, 1, 0, 0)) {
        for (String statement :
            List.of(
                """
                CREATE TABLE t ON CLUSTER local (k UInt32, a UInt8, A UInt8, aux UInt8)
                ENGINE = ReplicatedMergeTree ORDER BY k SETTINGS min_bytes_for_wide_part = 0
                """,
                "CREATE TABLE everywhere AS t ENGINE = Distributed(local, default, t, k)",
                """
                INSERT INTO everywhere SETTINGS use_compact_format_in_distributed_parts_names = 0
                SELECT number, 1, 2, 3 FROM numbers(1000)
                """,
                "SYSTEM FLUSH DISTRIBUTED everywhere",
                SUMS,
                """
                SELECT number FROM numbers(100000) ORDER BY toString(number) LIMIT 99999, 1
                SETTINGS max_bytes_before_external_sort = 100000
                """,
                "BACKUP TABLE t TO File('by/day/1')",
                "BACKUP TABLE t TO File('by/day/2.zip') SETTINGS base_backup = File('by/day/1')",
                "TRUNCATE TABLE t",
                "RESTORE TABLE t FROM File('by/day/2.zip')",
                SUMS)) {
          String result = sql(cluster, statement);
          System.out.println(statement.startsWith("SELECT") ? result : "done");
        }
        Runtime.getRuntime().halt(0); // as a kill: Linux then recovers the servers and the keeper
      }
    }

    static String sql(LocalCluster cluster, String statement) throws IOException {
      HttpURLConnection http =
          (HttpURLConnection) cluster.servers().get(0).addresses().get(0).toURL().openConnection();
      http.setDoOutput(true);
      http.getOutputStream().write(statement.getBytes(UTF_8));
      if (http.getResponseCode() != 200) {
        throw new IOException(
            statement + ": " + new String(http.getErrorStream().readAllBytes(), UTF_8));
      }
      return "= "
          + new String(http.getInputStream().readAllBytes(), UTF_8).strip().replace('\t', ' ');
    }
  }

  @Test
  void theLauncherForWindowsHandsOnArgumentsAndTheStatus() throws Exception {
    Path home = directory.resolve("Program Files (x86)/coppice");
    Files.copy(
        ROOT.resolve("distribution/coppice.cmd"),
        Files.createDirectories(home.resolve("bin")).resolve("coppice.cmd"));
    writeJar(Files.createDirectories(home.resolve("lib")).resolve("engine-cli-1.jar"));
    Path caller =
        Files.writeString(
            directory.resolve("caller.cmd"),
            """
            @echo off
            set "LOCALAPPDATA=%~dp0cache"
            set "COPPICE_OPTS=-XX:TieredStopAtLevel=1 -Djava.io.tmpdir=%~dp0"
            set "coppice=%~dp0Program Files (x86)\\coppice\\bin\\coppice.cmd"
            call "%coppice%" local -q "SELECT 'a & b!', 1 < 2, 2 * 3"
            echo status %ERRORLEVEL%
            "%coppice%" local -q "%FOREIGN%"
            """
                .replace("\n", "\r\n"));
    ProcessBuilder builder =
        new ProcessBuilder(
            new ArrayList<>(
                PlatformPeer.WINDOWS.command(
                    "cmd", PlatformPeer.WINDOWS.script("path", caller.toString()).strip())));
    // The shell makes the Cyrillic letter, whatever the locale of this JVM is.
    builder
        .command()
        .addAll(0, List.of("bash", "-c", "FOREIGN=$'SELECT \\'\\xd1\\x8f\\'' exec \"$@\"", "-"));
    Path output = directory.resolve("output");
    Process process = builder.redirectErrorStream(true).redirectOutput(output.toFile()).start();
    try {
      assertThat(process.waitFor(5, TimeUnit.MINUTES)).isTrue();
    } finally {
      process.destroyForcibly();
    }
    assertThat(PlatformPeer.withoutWine(Files.readString(output)).lines())
        .satisfiesExactly(
            line -> assertThat(line).isEqualTo("a & b!\t1\t6"),
            line -> assertThat(line).isEqualTo("status 0"),
            line -> assertThat(line).contains("cannot encode", "standard input"));
    assertThat(process.exitValue()).isEqualTo(2);
    assertThat(directory.resolve("cache/coppice").toFile().list())
        .singleElement()
        .asString()
        .endsWith(".jsa");
  }

  /** A jar that leads to this JVM's classes, with a training that takes no time. */
  private void writeJar(Path jar) throws IOException {
    Path source =
        Files.writeString(
            directory.resolve("Training.java"),
            "package io.coppice.cli; public class Training { public static void main(String[] a) {}"
                + " }");
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, "--release", "17", source.toString()))
        .isZero();
    Manifest manifest = new Manifest();
    manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
    manifest
        .getMainAttributes()
        .put(
            Attributes.Name.CLASS_PATH,
            Stream.of(System.getProperty("java.class.path").split(":", -1))
                .map(entry -> "file:/Z:" + Path.of(entry).toUri().getRawPath())
                .collect(Collectors.joining(" ")));
    try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar), manifest)) {
      out.putNextEntry(new JarEntry("io/coppice/cli/Training.class"));
      Files.copy(directory.resolve("Training.class"), out);
    }
  }
}
