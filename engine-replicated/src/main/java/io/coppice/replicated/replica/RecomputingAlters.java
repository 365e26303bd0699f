package io.coppice.replicated.replica;

import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import java.util.Comparator;
import java.util.List;

/**
 * The definition after each ALTER that gave an ALIAS another expression, or a column another time
 * zone. Such an ALTER recomputes the columns that are MATERIALIZED at its time. A part that was
 * outside the table catches up at ATTACH, when other columns may be MATERIALIZED. Stateless.
 *
 * <p>Each is a child of {@code temp/coppice_v1_recomputing_alters}. Its name is the version, and
 * its text is that of a {@link FormerSchema}. It stays, because a frozen part can return at any
 * time. ClickHouse and Coppice 1.0.0 write none.
 */
public final class RecomputingAlters {
  private static final String NODE = "temp/coppice_v1_recomputing_alters";

  private RecomputingAlters() {}

  /** The operation to commit with an ALTER. 1 RTT. */
  public static Op record(Tenure tenure, FormerSchema after) {
    String parent = tenure.paths().of(NODE);
    Znodes.each(tenure.session(), List.of(Op.create(parent, "")));
    return Op.create(parent + "/" + after.version(), after.text());
  }

  /** Those with a version between two others, oldest first. No RTT if there is no such version. */
  public static List<FormerSchema> between(Tenure tenure, int earlier, int later) {
    if (later - earlier < 2) {
      return List.of();
    }
    String parent = tenure.paths().of(NODE);
    List<String> names =
        Znodes.names(tenure.session().read(List.of(Read.children(parent))).get(0)).stream()
            .filter(name -> earlier < Integer.parseInt(name) && Integer.parseInt(name) < later)
            .toList();
    return Znodes.data(tenure.session(), parent, names).entrySet().stream()
        .map(one -> FormerSchema.parse(Integer.parseInt(one.getKey()), one.getValue().text()))
        .sorted(Comparator.comparingInt(FormerSchema::version))
        .toList();
  }
}
