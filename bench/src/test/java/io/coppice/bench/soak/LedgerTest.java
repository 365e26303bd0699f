package io.coppice.bench.soak;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class LedgerTest {
  @Test
  void itFindsLostDoubledWrongAndExpiredRows() {
    Ledger ledger = new Ledger();
    Ledger.Batch batch = new Ledger.Batch(7, 2, 0, 100);
    ledger.insert(batch);
    String lasting = batch.line(1) + "\n";
    String all = batch.line(Ledger.EXPIRING_ROW) + "\n" + lasting;
    ledger.check("t", all, 100, 200);
    ledger.check("t", lasting, 0, 100);
    assertThat(ledger.checkedRows()).isEqualTo(3);

    assertThatThrownBy(() -> ledger.check("t", lasting, 0, 99)).hasMessageContaining("lacks");
    assertThatThrownBy(() -> ledger.check("t", all + lasting, 0, 0))
        .hasMessageContaining("doubled");
    assertThatThrownBy(() -> ledger.check("t", all, 101, 200)).hasMessageContaining("gone");
    ledger.replace(new Ledger.Batch(7, 2, 1, 100));
    assertThatThrownBy(() -> ledger.check("t", all, 0, 200)).hasMessageContaining("lacks");
  }
}
