package io.coppice.query.source;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ParsedStructuresTest {
  @Test
  void aShortStructureIsParsedOnce() {
    assertThat(ParsedStructures.columns("a Int8"))
        .isSameAs(ParsedStructures.columns("a Int8"))
        .isNotEqualTo(ParsedStructures.columns("a Int16"));
  }

  @Test
  void aLongStructureIsNotKept() {
    String text =
        IntStream.range(0, 1000).mapToObj(i -> "c" + i + " Int8").collect(Collectors.joining(", "));
    assertThat(ParsedStructures.columns(text))
        .hasSize(1000)
        .isNotSameAs(ParsedStructures.columns(text));
  }
}
