package io.coppice.engine.resources;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class SpoolSendersTest {
  @Test
  void anUpgradedServerKeepsTheFormerIdsUntilNoEarlierSenderIsLeft() throws IOException {
    SimDisk disk = new SimDisk(1);
    disk.createDirectories("metadata");
    long minute = Duration.ofMinutes(1).toNanos();
    SpoolSenders senders = new SpoolSenders(disk, 0);
    assertThat(senders.allSendIdentities(true, minute)).isFalse();
    assertThat(senders.allSendIdentities(false, 30 * minute)).isFalse();
    assertThat(senders.allSendIdentities(true, 70 * minute)).isFalse();
    assertThat(senders.allSendIdentities(true, 91 * minute)).isTrue();
    assertThat(new SpoolSenders(disk, 0).allSendIdentities(true, 0)).as("after a restart").isTrue();
    assertThat(new SpoolSenders(new SimDisk(2), 0).allSendIdentities(true, 0))
        .as("a new server")
        .isTrue();
  }
}
