package io.coppice.engine.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class PersistentMapTest {
  private int comparisons;
  private PersistentMap<Integer, Integer> map =
      PersistentMap.empty(
          Integer.class,
          (one, other) -> {
            comparisons++;
            return one.compareTo(other);
          });

  @Test
  void itFollowsATreeMapAndLeavesEarlierMapsAlone() {
    SplittableRandom random = new SplittableRandom(Seeds.seed());
    TreeMap<Integer, Integer> model = new TreeMap<>();
    for (int step = 0; step < 5000; step++) {
      Map<Integer, Integer> earlier = map;
      Map<Integer, Integer> earlierModel = new TreeMap<>(model);
      int key = random.nextInt(100);
      if (random.nextBoolean()) {
        map = map.with(key, step);
        model.put(key, step);
      } else {
        map = map.without(key);
        model.remove(key);
      }
      assertThat(List.copyOf(map.entrySet())).isEqualTo(List.copyOf(model.entrySet()));
      assertThat(map.get(key)).isEqualTo(model.get(key));
      assertThat(earlier).isEqualTo(earlierModel);
    }
  }

  @Test
  void keysThatComeInOrderLeaveItShallow() {
    for (int key = 0; key < 5000; key++) {
      map = map.with(key, key).with(-key, key).without(key / 2);
    }
    for (int key : map.keySet()) {
      comparisons = 0;
      assertThat(map.get(key)).isEqualTo(Math.abs(key));
      assertThat(comparisons).isLessThan(32);
    }
  }
}
