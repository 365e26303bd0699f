package io.coppice.keeper.state;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class TreeTest {
  @Test
  void aNameMapBehavesLikeASortedSetAndOldVersionsStay() {
    Random random = new Random(Seeds.seed());
    NameMap<NameMap.Name> map = NameMap.empty();
    TreeSet<String> model = new TreeSet<>();
    Map<NameMap<NameMap.Name>, List<String>> versions = new LinkedHashMap<>();
    for (int step = 0; step < 120_000; step++) {
      String name = Integer.toString(random.nextInt(4000));
      boolean growing = step / 30_000 % 2 == 0;
      assertThat(map.get(name) != null).isEqualTo(model.contains(name));
      if (growing && random.nextInt(4) > 0) {
        map = map.with(new NameMap.Name(name));
        model.add(name);
      } else {
        map = map.without(name);
        model.remove(name);
      }
      if (step % 5000 == 0) {
        versions.put(map, List.copyOf(model));
        map =
            step == 65_000 ? NameMap.ofSorted(model.stream().map(NameMap.Name::new).toList()) : map;
      }
    }
    versions.forEach(
        (version, expected) -> {
          List<String> names = new ArrayList<>();
          version.forEach(each -> names.add(each.name()));
          assertThat(names).isEqualTo(expected).hasSize(version.size());
        });
  }

  @Test
  void everyFieldOfAZnodeIsInTheDigestAndInTheDiff() {
    Map<String, Consumer<Znode>> changes = new LinkedHashMap<>();
    changes.put("data (0 and 0 bytes)", node -> node.data = null);
    changes.put(
        "ACL",
        node -> node.acl = new AccessList(List.of(new AccessList.Grant(1, Identity.ANYONE))));
    changes.put("sequence counter (0 and 1)", node -> node.sequence++);
    changes.put("version (0 and 1)", node -> node.version++);
    changes.put("aversion (0 and 1)", node -> node.aclVersion++);
    changes.put("czxid (0 and 1)", node -> node.createdZxid++);
    changes.put("mzxid (0 and 1)", node -> node.modifiedZxid++);
    changes.put("pzxid (0 and 1)", node -> node.childrenZxid++);
    changes.put("ctime (0 and 1)", node -> node.createdMillis++);
    changes.put("mtime (0 and 1)", node -> node.modifiedMillis++);
    changes.put("owner (0 and 1)", node -> node.owner++);
    Tree tree = Tree.initial(true);
    String path = "/zookeeper/quota";
    changes.forEach(
        (expected, change) -> {
          Znode node = tree.require(path).copy();
          change.accept(node);
          Tree other = tree.copy();
          other.update(path, tree.require(path), node);
          assertThat(other.digest()).isNotEqualTo(tree.digest()).isEqualTo(other.recomputeDigest());
          assertThat(TreeDiff.between(tree, other)).containsExactly(path + ": " + expected);
        });
  }

  /** Members of different releases compare digests of the same version. */
  @Test
  void theDigestOfVersionOneDoesNotChange() {
    assertThat(Tree.initial(true).withData("/", "data".getBytes(UTF_8)).digest())
        .isEqualTo(7344943346615648207L);
  }

  @Test
  void anIpEntryCoversItsNetwork() {
    Identity client = new Identity("ip", "10.1.2.3");
    assertThat(
            Stream.of(
                    "10.1.2.3",
                    "10.1.0.0/16",
                    "0.0.0.0/0",
                    "10.1.2.2/31",
                    "10.1.2.4/31",
                    "10.1.2.4",
                    "::/0")
                .map(network -> new Identity("ip", network).covers(client)))
        .containsExactly(true, true, true, true, false, false, false);
    assertThat(new Identity("ip", "fe80::/10").covers(new Identity("ip", "fe80:0:0:0:0:0:0:1")))
        .isTrue();
    assertThat(
            Stream.of("", "localhost", "10.1.2", "10.1.2.256", "10.1.2.3/33", "10.1.2.3/", ":::"))
        .noneMatch(id -> new Identity("ip", id).isGrantable());
  }
}
