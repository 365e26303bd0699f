package io.coppice.distributed.ddl;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.duty.TraceContext;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Golden;
import io.coppice.language.expression.Literal;
import io.coppice.language.text.ByteText;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class DdlEntryTest {
  private static final long SEED = Seeds.seed();

  private static final String NEWEST =
      """
      version: 8
      query: DROP TABLE `it\\'s`\\nON CLUSTER c
      hosts: ['a%2Eb:9000','%3A%3A1:1']
      initiator: a%2Eb:9000
      settings: alter_sync = 2, session_timezone = 'UTC'
      tracing: 0af76519-16cd-43dd-8448-eb211c80319c
      13235353014750950193
      congo=t61rcWkgMzE
      1
      initial_query_id: id
      is_backup_restore: 0
      parent: -
      initiator_user: me
      initiator_roles: []
      """;

  @Test
  void aSettingThatClickHouseDoesNotKnowIsNotForwarded() {
    Literal off = new Literal.StringLiteral("0");
    assertThat(DdlEntry.forwarded(Map.of("use_columns_cache", off, "alter_sync", off)))
        .containsOnlyKeys("alter_sync");
  }

  /** Regression: ClickHouse fails an entry with this setting. */
  @Test
  void standardSqlTravelsAsAComment() {
    String text = NEWEST.replace("query: ", "query: /* coppice_v1 standard_sql */ ");
    DdlEntry entry = DdlEntry.parse(ByteText.bytes(text));
    assertThat(entry.settings()).containsEntry("standard_sql", Literal.IntegerLiteral.of(1));
    assertThat(ByteText.of(entry.bytes())).isEqualTo(text);
    assertThat(DdlEntry.forwarded(Map.of("standard_sql", Literal.IntegerLiteral.of(0)))).isEmpty();
  }

  @Test
  void theBasisOfATranslationTravelsAsAComment() {
    String text = NEWEST.replace("query: ", "query: /* coppice_v1 basis r 1f */ ");
    DdlEntry entry = DdlEntry.parse(ByteText.bytes(text));
    assertThat(entry.query()).startsWith("DROP");
    assertThat(entry.settings())
        .containsEntry("coppice_translation_basis", new Literal.StringLiteral("r 1f"));
    assertThat(ByteText.of(entry.bytes())).isEqualTo(text);
    assertThat(ByteText.of(entry.decided().bytes())).isEqualTo(NEWEST);
    assertThat(
            DdlEntry.forwarded(
                Map.of("coppice_translation_basis", new Literal.StringLiteral("r */ x"))))
        .isEmpty();
  }

  @Test
  void anEntryOfTheNewestVersionHasEveryLine() {
    DdlEntry entry = DdlEntry.parse(ByteText.bytes(NEWEST));
    assertThat(entry.query()).isEqualTo("DROP TABLE `it's`\nON CLUSTER c");
    assertThat(entry.hosts()).containsExactly(new HostId("a.b", 9000), new HostId("::1", 1));
    assertThat(entry.settings()).containsOnlyKeys("alter_sync", "session_timezone");
    assertThat(List.of(entry.queryId(), entry.user())).containsExactly("id", "me");
    assertThat(entry.trace())
        .isEqualTo(
            TraceContext.parse(
                "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01", "congo=t61rcWkgMzE"));
    assertThat(ByteText.of(entry.bytes())).isEqualTo(NEWEST);
  }

  @Test
  void theEntriesAndStatusesOfARealServerAreWrittenBackUnchanged() throws IOException {
    Matcher data =
        Pattern.compile("\"data\": \"(version: 1|[0-9]+\\\\n)(.*)\",")
            .matcher(Files.readString(Golden.root().resolve("ddl-18.16.1/9_drop.json")));
    int entries = 0;
    while (data.find()) {
      byte[] bytes = ByteText.bytes((data.group(1) + data.group(2)).translateEscapes());
      boolean entry = data.group(1).startsWith("version");
      assertThat(entry ? DdlEntry.parse(bytes).bytes() : HostStatus.parse(bytes).bytes())
          .isEqualTo(bytes);
      entries += entry ? 1 : 0;
    }
    assertThat(entries).isEqualTo(11);
  }

  @Test
  void aDamagedEntryIsReadOrRefused() {
    Random random = new Random(SEED);
    int refused = 0;
    for (int i = 0; i < 3000; i++) {
      byte[] bytes = Arrays.copyOf(ByteText.bytes(NEWEST), 1 + random.nextInt(NEWEST.length()));
      bytes[random.nextInt(bytes.length)] =
          (byte) (i % 2 == 0 ? random.nextInt() : "\\'\n;%".charAt(i % 5));
      assertThat(HostStatus.parse(bytes).code()).isNotZero();
      try {
        DdlEntry.parse(bytes);
      } catch (EngineException e) {
        refused++;
      }
    }
    assertThat(refused).isBetween(100, 2900);
  }
}
