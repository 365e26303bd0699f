package io.coppice.language.parse;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The query of a projection as SHOW CREATE TABLE prints it between the brackets. Stateless. */
final class ProjectionText {
  private static final int INDENT = 8;

  private ProjectionText() {}

  /** The canonical text. What is no query here stays as written, so that its table still opens. */
  static String canonical(String written) {
    try {
      if (Parser.statement(written) instanceof Query query
          && query.equals(Query.of(query.body()))) {
        // The order of a projection has no directions.
        String text = listed(query.body()).text(INDENT).replaceAll("(?m) ASC(,?)$", "$1");
        return "\n" + " ".repeat(INDENT) + text + "\n" + " ".repeat(INDENT / 2);
      }
      return written;
    } catch (EngineException notUnderstood) {
      Heap.rethrowIfFull(notUnderstood);
      return written;
    }
  }

  /** {@code ORDER BY (a, b)} is printed as {@code ORDER BY a, b}. */
  private static Query.Body listed(Query.Body body) {
    if (body instanceof Select select && select.orderBy().size() == 1) {
      Expression key = select.orderBy().get(0).expression();
      if (key.keyElements().size() > 1 && sorted(select, List.of(key)).equals(select)) {
        return sorted(select, key.keyElements());
      }
    }
    return body;
  }

  private static Select sorted(Select select, List<Expression> key) {
    Optional<Expression> none = Optional.empty();
    return new Select(
        select.with(),
        false,
        select.items(),
        Optional.empty(),
        false,
        Optional.empty(),
        none,
        select.where(),
        List.of(),
        false,
        false,
        none,
        key.stream()
            .map(by -> new Select.OrderElement(by, false, Optional.empty(), Optional.empty()))
            .toList(),
        false,
        Optional.empty(),
        none,
        none,
        false,
        Map.of());
  }
}
