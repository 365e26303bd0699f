package io.coppice.replicated.replica;

import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.queue.MutationList;
import io.coppice.replicated.znode.TableSchema;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * A definition that an ALTER has replaced while some replica still had mutations to run. That
 * replica takes the newest definition at once, but runs those mutations under this one. Immutable.
 *
 * <p>Each is a child of {@code temp/coppice_v1_former_schemas}. Its name has the version, a hyphen
 * and the last mutation that the ALTER's replica had finished. Its text has the length of the
 * metadata in characters, a line feed, the metadata and the columns. A later ALTER deletes it.
 */
public record FormerSchema(int version, TableSchema schema) {
  private static final String NODE = "temp/coppice_v1_former_schemas";

  private record Name(int version, String lastMutation) {
    static Name parse(String text) {
      int hyphen = text.indexOf('-');
      return new Name(Integer.parseInt(text.substring(0, hyphen)), text.substring(hyphen + 1));
    }

    boolean covers(String mutation) {
      return lastMutation.compareTo(mutation) >= 0;
    }

    String path(Tenure tenure) {
      return tenure.paths().of(NODE) + "/" + version + "-" + lastMutation;
    }
  }

  /**
   * Stores the present definition if another replica needs it, before an ALTER is committed. It
   * stays true if that ALTER fails.
   *
   * @return false if another ALTER has come first
   */
  public boolean keep(Tenure tenure) {
    String finished = tenure.log().mutationPointer();
    if (finished.isEmpty() || tenure.replica().shared().isPresent()) {
      return true;
    }
    String everywhere =
        tenure.peers().stream()
            .filter(peer -> !peer.lost())
            .map(Peer::mutationPointer)
            .min(Comparator.naturalOrder())
            .orElse("");
    List<Name> kept = names(tenure);
    Znodes.each(
        tenure.session(),
        kept.stream()
            .filter(name -> name.lastMutation().compareTo(everywhere) <= 0)
            .map(name -> Op.delete(name.path(tenure)))
            .toList());
    if (finished.compareTo(everywhere) <= 0
        || kept.stream().anyMatch(name -> name.covers(finished))) {
      return true;
    }
    Znodes.each(tenure.session(), List.of(Op.create(tenure.paths().of(NODE), "")));
    String text = schema.metadata().length() + "\n" + schema.metadata() + schema.columns();
    return tenure.multi(
            List.of(
                Op.check(tenure.paths().metadata(), version),
                Op.create(new Name(version, finished).path(tenure), text)))
        instanceof MultiResult.Committed;
  }

  /**
   * The definition under which a replica has finished the next mutation of a part. A merge before
   * that mutation keeps to it too.
   */
  public static Optional<FormerSchema> of(Tenure tenure, PartName part) {
    return tenure.log().mutations().entries().entrySet().stream()
        .filter(mutation -> MutationList.awaits(mutation.getValue(), part))
        .findFirst()
        .flatMap(
            next ->
                names(tenure).stream()
                    .filter(name -> name.covers(next.getKey()))
                    .min(Comparator.comparingInt(Name::version)))
        .flatMap(
            name ->
                tenure
                    .session()
                    .get(name.path(tenure))
                    .map(node -> parse(name.version(), node.text())));
  }

  private static FormerSchema parse(int version, String text) {
    int start = text.indexOf('\n') + 1;
    int end = start + Integer.parseInt(text.substring(0, start - 1));
    return new FormerSchema(
        version, new TableSchema(text.substring(start, end), text.substring(end)));
  }

  private static List<Name> names(Tenure tenure) {
    Read listing = Read.children(tenure.paths().of(NODE));
    return Znodes.names(tenure.session().read(List.of(listing)).get(0)).stream()
        .map(Name::parse)
        .toList();
  }
}
