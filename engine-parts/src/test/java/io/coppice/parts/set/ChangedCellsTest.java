package io.coppice.parts.set;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ChangedCellsTest {
  @ParameterizedTest
  @CsvSource({
    "0, 1",
    "5, 63",
    "65500, 100",
    "2147483600, 100",
    "4294967196, 100",
    "4294967290, 100",
    "4294967300, 100"
  })
  void consecutiveRowsAreThoseThatSingleOnesWouldBe(long first, int count) {
    ChangedCells cells = new ChangedCells();
    cells.add("all", 7, first, count);
    assertThat(cells.rowCount()).isEqualTo(count);
    for (int i = 0; i < count; i++) {
      assertThat(cells.remove("all", 7, first + i)).isTrue();
    }
  }
}
