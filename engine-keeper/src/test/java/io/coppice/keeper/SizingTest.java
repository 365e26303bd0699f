package io.coppice.keeper;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.fixtures.ForkedJvm;
import io.coppice.keeper.state.Command;
import io.coppice.keeper.state.Transaction;
import io.coppice.keeper.state.Tree;
import io.coppice.keeper.wire.OpCode;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * docs/cluster/keeper.md states the heap of a znode, and the memory limit relies on the tree's own
 * estimate.
 */
@Tag("slow")
class SizingTest {
  private static final int ZNODES = 300_000;

  public static void main(String[] arguments) {
    long before = usedBytes();
    Tree tree =
        Transaction.apply(
                Tree.initial(true),
                new Command.Connect(1, 1, false, 1000, new byte[16]),
                1,
                0,
                false)
            .tree();
    for (int i = 0; i < ZNODES; i++) {
      byte[] body = Requests.create("/block-", new byte[100], 2).toByteArray();
      tree =
          Transaction.apply(
                  tree,
                  new Command.Request(1, 1, i, List.of(), OpCode.CREATE, body),
                  i + 2L,
                  0,
                  false)
              .tree();
    }
    System.out.print((usedBytes() - before) / ZNODES + " " + tree.sizeBytes() / ZNODES);
  }

  private static long usedBytes() {
    System.gc();
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }

  @Test
  void aZnodeTakesAbout180BytesBesidesItsNameAndData() throws Exception {
    String[] bytes = ForkedJvm.run(SizingTest.class, 256, 16).strip().split(" ");
    assertThat(Integer.parseInt(bytes[1])).isEqualTo(180 + 16 + 100);
    assertThat(Integer.parseInt(bytes[0])).isBetween(270, 315);
  }
}
