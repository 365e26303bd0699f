package io.coppice.replicated.replica;

import io.coppice.base.duty.Scheduler;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.parts.name.FileNames;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The lines of a replica's {@link ReplicaMark} that tell what only its catalog knows. A loader
 * learns there whether the table feeds materialized views. A new replica learns which columns of
 * the type {@code DateTime64(p, 'UTC')} hold instants. Thread-safe.
 */
public final class CatalogMark {
  private static final String VIEWS = "views: fed\n";
  private static final String INSTANTS = "instants:";
  private static final Pattern LINES =
      Pattern.compile("(?m)^(?:" + VIEWS + "|" + INSTANTS + "(.*)\n)");

  private volatile String lines = "";
  private volatile boolean everSet;
  private volatile Runnable changed = () -> {};

  /** Whether the text of a mark says so. */
  public static boolean feedsViews(String mark) {
    return mark.contains("\n" + VIEWS);
  }

  /**
   * The columns that some replica of a table knows to hold instants. Release 1.0.0 lists none.
   *
   * @return empty if the table has no replica of Coppice
   */
  public static Optional<Set<String>> instants(Coordinator session, TablePaths table) {
    List<Read> marks =
        Peer.all(session, table).stream()
            .filter(peer -> peer.mark().isPresent() && !peer.loader())
            .map(peer -> Read.data(peer.paths().mark()))
            .toList();
    return marks.isEmpty()
        ? Optional.empty()
        : Optional.of(
            session.read(marks).stream()
                .flatMap(mark -> LINES.matcher(Znodes.text(mark)).results())
                .flatMap(line -> Stream.ofNullable(line.group(1)))
                .flatMap(names -> Stream.of(names.split(" ")))
                .filter(name -> !name.isEmpty())
                .map(FileNames::unescape)
                .collect(Collectors.toSet()));
  }

  /** The line that lists some columns of instants; empty if there are none. */
  public static String line(Set<String> instants) {
    return instants.isEmpty()
        ? ""
        : instants.stream()
            .map(name -> " " + FileNames.escape(name))
            .collect(Collectors.joining("", INSTANTS, "\n"));
  }

  /** Takes the state of the catalog, and never waits. */
  public void set(boolean feedsViews, Set<String> instants) {
    String now = (feedsViews ? VIEWS : "") + line(instants);
    if (!lines.equals(now)) {
      everSet = true;
      lines = now;
      changed.run();
    }
  }

  /** The text of a mark with the present state. */
  public String in(String mark) {
    return LINES.matcher(mark).replaceAll("") + lines;
  }

  /** Keeps the mark up to date during a tenure. */
  void follow(Tenure tenure) {
    changed =
        tenure.duty("tell others of the catalog", Scheduler.Lane.COORDINATION, () -> write(tenure))
            ::wake;
    if (everSet) {
      changed.run();
    }
  }

  private void write(Tenure tenure) {
    String path = tenure.replica().own().mark();
    tenure
        .session()
        .get(path)
        .map(Znode::text)
        .filter(mark -> !mark.equals(in(mark)))
        .ifPresent(
            mark -> {
              List<Op> ops = List.of(Op.set(path, in(mark)));
              Znodes.committed(ops, tenure.multi(ops));
            });
  }
}
