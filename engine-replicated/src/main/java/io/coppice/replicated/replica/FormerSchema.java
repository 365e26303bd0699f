package io.coppice.replicated.replica;

import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.znode.TableSchema;
import java.io.IOException;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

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
    if (finished.isEmpty()) {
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
    return tenure.multi(
            List.of(
                Op.check(tenure.paths().metadata(), version),
                Op.create(new Name(version, finished).path(tenure), text())))
        instanceof MultiResult.Committed;
  }

  /** Copies those that this replica needs to its disk, before it takes a later definition. */
  public static void download(Tenure tenure) {
    NavigableMap<String, MutationEntry> unfinished = new TreeMap<>(tenure.log().unfinished());
    if (unfinished.isEmpty()) {
      return;
    }
    Map<FormerSchema, Collection<MutationEntry>> needed = new LinkedHashMap<>();
    for (Name name : names(tenure)) {
      if (name.covers(unfinished.firstKey())) {
        tenure
            .session()
            .get(name.path(tenure))
            .ifPresent(
                node ->
                    needed.put(
                        parse(name.version(), node.text()),
                        unfinished.headMap(name.lastMutation(), true).values()));
      }
    }
    try {
      if (!needed.isEmpty()) {
        tenure.log().kept().storeSchemas(needed, tenure.log()::unfinished);
      }
    } catch (IOException e) {
      throw tenure.replica().typed(e);
    }
  }

  String text() {
    return schema.metadata().length() + "\n" + schema.metadata() + schema.columns();
  }

  static FormerSchema parse(int version, String text) {
    int start = text.indexOf('\n') + 1;
    int end = start + Integer.parseInt(text.substring(0, start - 1));
    return new FormerSchema(
        version, new TableSchema(text.substring(start, end), text.substring(end)));
  }

  private static List<Name> names(Tenure tenure) {
    Read listing = Read.children(tenure.paths().of(NODE));
    return Znodes.names(tenure.session().read(List.of(listing)).get(0)).stream()
        .map(Name::parse)
        .sorted(Comparator.comparingInt(Name::version).thenComparing(Name::lastMutation))
        .toList();
  }
}
