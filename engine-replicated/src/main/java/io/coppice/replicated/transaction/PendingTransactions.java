package io.coppice.replicated.transaction;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.disk.Disk;
import io.coppice.coordination.Coordinator;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.transaction.PendingParts.Pending;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * The replicated transactions of which a server may have only some parts. It hides those parts, and
 * shows them in all tables at once. A table for which that is not enough is behind, and refuses
 * reads. The manual's page "The design of replicated transactions" has the protocol.
 *
 * <p>Thread-safe. Its lock is held while files are written, and never while ZooKeeper is asked.
 * {@link #pending} changes only while a version is published, because readers ask it then.
 */
public final class PendingTransactions {
  private static final System.Logger LOG = System.getLogger("io.coppice.replicated");

  private final TransactionFiles files;
  private final Consumer<Runnable> publishing;
  private final PendingParts pending = new PendingParts();

  private volatile int pendingCount;

  /** Whether the files may have lost something, so that every table begins behind. */
  private volatile boolean damaged;

  @GuardedBy("this")
  private final Map<ReplicaKey, Member> members = new LinkedHashMap<>();

  @GuardedBy("this")
  private Map<ReplicaKey, ListedTable> tables;

  /** The transactions that each file is still kept for. */
  @GuardedBy("this")
  private final Map<Long, List<Pending>> filed = new HashMap<>();

  /** The files that are yet to be written, as on a full disk. It changes under the lock. */
  private final Set<Long> unwritten = new ConcurrentSkipListSet<>();

  /** The absent tables that were listed since the last {@link Member#forgetDropped}. */
  private final Set<ReplicaKey> newlyAbsent = ConcurrentHashMap.newKeySet();

  @GuardedBy("this")
  private long lastNumber;

  /** False while tables are being opened or closed with the engine, so that none is missed. */
  @GuardedBy("this")
  private boolean running;

  /** The epoch of a replica whose recovery has run. */
  public interface Epoch {
    /** Says that transactions have come or gone. It does not wait. */
    void changed();

    /** Reads all that is committed in the table's log; false if it cannot now. */
    boolean pullLog();

    boolean ended();
  }

  /**
   * Reads the files.
   *
   * @param publishing runs changes of {@link Readers}, and publishes them as one version
   */
  public PendingTransactions(Disk disk, Consumer<Runnable> publishing) throws IOException {
    this.files = new TransactionFiles(disk);
    this.publishing = publishing;
    readFiles();
  }

  /** Reads the files anew, before any table is opened. Another process may be changing them. */
  public synchronized void readFiles() throws IOException {
    TransactionFiles.Contents stored = files.read();
    damaged = stored.damaged();
    tables = stored.tables();
    List.copyOf(pending.all()).forEach(pending::remove);
    filed.clear();
    for (Map.Entry<Long, List<LoggedTransaction>> file : stored.pending().entrySet()) {
      List<Pending> own = new ArrayList<>();
      file.getValue().forEach(one -> own.add(new Pending(file.getKey(), one)));
      own.forEach(pending::add);
      filed.put(file.getKey(), own);
      lastNumber = file.getKey();
    }
  }

  /** Says that the engine has opened its tables. */
  public synchronized void start() {
    running = true;
    List.copyOf(filed.keySet()).forEach(this::deleteIfUnused);
  }

  /** Says that the engine closes its tables. The files then keep only what is still pending. */
  public synchronized void stop() {
    if (running) {
      running = false;
      filed.forEach(this::rewrite);
    }
  }

  private void rewrite(long file, List<Pending> left) {
    try {
      write(file, left);
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "a list of pending transactions is left as it was", e);
    }
  }

  private void write(long file, List<Pending> listed) throws IOException {
    files.writePending(file, listed.stream().flatMap(one -> one.logged().stream()).toList());
  }

  private synchronized void writeUnwritten() throws IOException {
    for (long file : List.copyOf(unwritten)) {
      if (filed.containsKey(file)) {
        for (Pending one : filed.get(file)) {
          pair(one.parts.keySet());
          track(one.doubted, true);
          for (ReplicaKey key : one.doubted) {
            Optional.ofNullable(members.get(key))
                .ifPresent(member -> member.doubts.incrementAndGet());
          }
          one.doubted.clear();
        }
        write(file, filed.get(file));
      }
      unwritten.remove(file);
    }
  }

  /**
   * Adds a table that has just loaded its parts.
   *
   * @param broken whether some parts could not be loaded
   */
  public synchronized Member open(ReplicaKey key, UUID uuid, Readers readers, boolean broken)
      throws IOException {
    Member member = new Member(key, uuid.toString(), readers);
    members.put(key, member);
    try {
      publish(List.of(key), () -> {});
      boolean behind =
          damaged
              || (tables.containsKey(key) && (broken || member.hidesCover()))
              || pending.all().stream().anyMatch(one -> one.doubted.contains(key));
      if (behind || tables.containsKey(key)) {
        track(List.of(key), behind);
      }
    } catch (IOException | RuntimeException e) {
      members.remove(key);
      throw e;
    }
    return member;
  }

  /**
   * Hides the parts of a table that is read without ZooKeeper. It writes nothing.
   *
   * @param replicaPath in ZooKeeper, as the table's directory tells it
   */
  public synchronized void openReadOnly(
      UUID uuid, Optional<String> replicaPath, Readers readers, boolean broken) {
    Optional<ReplicaKey> key = TransactionFiles.find(tables, uuid, replicaPath);
    if (key.isPresent()) {
      Member member = new Member(key.get(), uuid.toString(), readers);
      boolean behind = damaged || isBehind(key.get()) || broken;
      publishing.accept(
          () -> {
            member.show(false);
            member.show(behind || member.hidesCover());
          });
    } else if (damaged) {
      publishing.accept(() -> readers.withhold(Optional.empty(), true));
    }
  }

  /** Marks a new replica of a table that has taken part in transactions, before it is opened. */
  public synchronized void joined(ReplicaKey key) throws IOException {
    track(List.of(key), true);
  }

  /**
   * Forgets an earlier table at the path of a new one, before that is opened. The parts of the new
   * table get the same names.
   */
  public synchronized void created(ReplicaKey key) throws IOException {
    if (members.containsKey(key)) {
      return;
    }
    publish(
        List.of(),
        () -> List.copyOf(pending.of(key).keySet()).forEach(part -> pending.drop(key, part)));
    for (Map.Entry<Long, List<Pending>> file : filed.entrySet()) {
      if (tablesOf(file.getValue()).contains(key)) {
        write(file.getKey(), file.getValue());
      }
    }
    unlist(List.of(key));
  }

  /** Forgets a replica that was dropped. */
  public synchronized void forget(ReplicaKey key) {
    try {
      if (!members.containsKey(key)) {
        unlist(List.of(key));
      }
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "a dropped table stays listed", e);
    }
  }

  /** Takes tables off the list, and out of the partners of the others. */
  @GuardedBy("this")
  private void unlist(Collection<ReplicaKey> keys) throws IOException {
    if (Collections.disjoint(tables.keySet(), keys)) {
      return;
    }
    Map<ReplicaKey, ListedTable> next = new LinkedHashMap<>(tables);
    keys.forEach(next::remove);
    next.replaceAll((key, table) -> table.without(key, keys));
    store(next);
  }

  /** Whether a table is listed although it has not been open here since. */
  @GuardedBy("this")
  private boolean isAbsent(ReplicaKey key) {
    return tables.containsKey(key) && tables.get(key).uuid().equals(ListedTable.NO_UUID);
  }

  /**
   * Whether ZooKeeper can tell that an absent table was dropped. It cannot while a partner is not
   * active, because the znode that names the table may be lost with that partner's.
   */
  @GuardedBy("this")
  private boolean canBeJudged(ReplicaKey key) {
    for (String path : tables.getOrDefault(key, ListedTable.NEW).partners()) {
      ReplicaKey partner = key.beside(path);
      if (!isAbsent(partner) && epochOf(partner).filter(one -> !one.ended()).isEmpty()) {
        return false;
      }
    }
    return pending.of(key).isEmpty();
  }

  /** Notes durably that tables take part in transactions, and perhaps that they are behind. */
  @GuardedBy("this")
  private void track(Collection<ReplicaKey> keys, boolean behind) throws IOException {
    change(keys, (key, table) -> table.withBehind(behind || table.behind()));
  }

  /** Notes durably that tables were written together. */
  @GuardedBy("this")
  private void pair(Collection<ReplicaKey> keys) throws IOException {
    change(keys, (key, table) -> table.pairedWith(key, keys));
  }

  @GuardedBy("this")
  private void change(
      Collection<ReplicaKey> keys, BiFunction<ReplicaKey, ListedTable, ListedTable> change)
      throws IOException {
    Map<ReplicaKey, ListedTable> changed = new LinkedHashMap<>();
    for (ReplicaKey key : keys) {
      ListedTable before = tables.getOrDefault(key, ListedTable.NEW);
      ListedTable after =
          change.apply(
              key, members.containsKey(key) ? before.withUuid(members.get(key).uuid) : before);
      if (!after.equals(tables.get(key))) {
        changed.put(key, after);
      }
    }
    if (!changed.isEmpty()) {
      Map<ReplicaKey, ListedTable> next = new LinkedHashMap<>(tables);
      next.putAll(changed);
      store(next);
      for (ReplicaKey key : changed.keySet()) {
        if (isAbsent(key)) {
          newlyAbsent.add(key);
        }
      }
      publish(changed.keySet(), () -> {});
    }
  }

  @GuardedBy("this")
  private void store(Map<ReplicaKey, ListedTable> next) throws IOException {
    files.writeTables(next);
    tables = next;
  }

  @GuardedBy("this")
  private boolean isBehind(ReplicaKey key) {
    return tables.containsKey(key) && tables.get(key).behind();
  }

  /** Runs a change of {@link #pending}, and publishes the tables that it concerns. */
  @GuardedBy("this")
  private void publish(Collection<ReplicaKey> keys, Runnable change) {
    Map<ReplicaKey, Member> open = members;
    Map<ReplicaKey, ListedTable> states = tables;
    publishing.accept(
        () -> {
          change.run();
          pendingCount = pending.all().size();
          for (ReplicaKey key : keys) {
            if (open.containsKey(key)) {
              open.get(key).show(states.containsKey(key) && states.get(key).behind());
            }
          }
        });
  }

  private static Set<ReplicaKey> tablesOf(Collection<Pending> some) {
    Set<ReplicaKey> keys = new LinkedHashSet<>();
    some.forEach(one -> keys.addAll(one.parts.keySet()));
    return keys;
  }

  /**
   * @param first runs while the tables stand still
   */
  @GuardedBy("this")
  private void add(long file, List<Pending> fresh, long nowSeconds, Runnable first) {
    filed.put(file, new ArrayList<>(fresh));
    for (Pending one : fresh) {
      one.number = ++lastNumber;
      one.seconds = nowSeconds;
    }
    publish(
        tablesOf(fresh),
        () -> {
          first.run();
          fresh.forEach(pending::add);
        });
  }

  /** Takes transactions out of their files. A deletion is durable only after a sync. */
  @GuardedBy("this")
  private void unfile(Collection<Pending> ended) {
    Set<Long> changed = new TreeSet<>();
    for (Pending one : ended) {
      if (filed.containsKey(one.file) && filed.get(one.file).remove(one)) {
        changed.add(one.file);
      }
    }
    for (long file : changed) {
      if (!filed.get(file).isEmpty() && !unwritten.contains(file)) {
        rewrite(file, filed.get(file));
      }
      deleteIfUnused(file);
    }
  }

  @GuardedBy("this")
  private void deleteIfUnused(long file) {
    if (filed.get(file).isEmpty()) {
      try {
        files.deletePending(file);
        filed.remove(file);
      } catch (IOException e) {
        LOG.log(Level.DEBUG, "a list of shown transactions is left for the next start", e);
      }
    }
  }

  /**
   * Shows the transactions that are complete. They first leave the files durably, because a start
   * would hide them again.
   *
   * @param trusted the tables whose parts count although no epoch has checked them
   */
  private void showComplete(Set<ReplicaKey> trusted) throws IOException {
    Set<Pending> unfiled = new LinkedHashSet<>();
    synchronized (this) {
      withComplete(trusted, any -> true, List.of(), unfiled::addAll);
      unfile(unfiled);
    }
    if (unfiled.isEmpty()) {
      return;
    }
    files.sync(); // without the lock, so that concurrent commits do not wait for each other
    Set<ReplicaKey> changed = new LinkedHashSet<>();
    synchronized (this) {
      // A part that has come meanwhile may tie one of them to another transaction.
      withComplete(
          trusted,
          unfiled::contains,
          changed,
          complete -> {
            complete.forEach(pending::remove);
            changed.addAll(tablesOf(complete));
          });
    }
    notifyChanged(changed);
  }

  /** Runs a change for the complete ones among some transactions, and publishes some tables. */
  @GuardedBy("this")
  private void withComplete(
      Set<ReplicaKey> trusted,
      Predicate<Pending> among,
      Collection<ReplicaKey> published,
      Consumer<List<Pending>> change)
      throws IOException {
    if (!running || pending.all().isEmpty()) {
      return;
    }
    Map<ReplicaKey, Member> open = members;
    track(pending.tables().stream().filter(key -> !open.containsKey(key)).toList(), true);
    // Parts become active under the same lock, so none comes between the check and its effect.
    publish(
        published,
        () ->
            change.accept(
                pending.complete(
                    among,
                    open::containsKey,
                    (key, part) ->
                        trusted.contains(key)
                            ? open.get(key).readers.holder(part)
                            : open.get(key).holder(part))));
  }

  private void notifyChanged(Collection<ReplicaKey> keys) {
    keys.forEach(key -> epochOf(key).ifPresent(Epoch::changed));
  }

  private synchronized Optional<Epoch> epochOf(ReplicaKey key) {
    return Optional.ofNullable(members.get(key)).flatMap(member -> member.epoch);
  }

  /**
   * A transaction that this server is committing. It is hidden until one of the methods ends it.
   */
  public final class Commit {
    private final Pending own;

    private Commit(Pending own) {
      this.own = own;
    }

    /** The transaction was not committed, and its parts are gone for good. */
    public void withdraw() {
      synchronized (PendingTransactions.this) {
        publish(own.parts.keySet(), () -> pending.remove(own));
        unfile(List.of(own));
      }
    }

    /** The attempt has ended, perhaps without an answer. The tables find out what is committed. */
    public void end() {
      synchronized (PendingTransactions.this) {
        own.committing = false;
      }
      try {
        showComplete(Set.of());
      } catch (IOException e) {
        LOG.log(Level.DEBUG, "the tables try again to show a transaction", e);
      }
      notifyChanged(own.parts.keySet());
    }

    public boolean isShown() {
      synchronized (PendingTransactions.this) {
        return !pending.all().contains(own);
      }
    }
  }

  /** One open table. */
  public final class Member {
    private final ReplicaKey key;
    private final String uuid;
    private final Readers readers;

    /** Empty until the table's parts have been compared with their znodes. */
    private volatile Optional<Epoch> epoch = Optional.empty();

    private final AtomicInteger doubts = new AtomicInteger();
    private volatile Predicate<Coordinator> ahead = any -> false;
    private volatile OptionalInt recoveredAt = OptionalInt.empty();
    private volatile boolean waiting;

    /** Whether transactions were read after the table was closed, and so not recorded. */
    private volatile boolean missedSome;

    private volatile boolean behind;

    private Member(ReplicaKey key, String uuid, Readers readers) {
      this.key = key;
      this.uuid = uuid;
      this.readers = readers;
    }

    private void show(boolean refused) {
      waiting = !pending.of(key).isEmpty();
      behind = refused;
      readers.withhold(
          Optional.<Predicate<PartName>>of(part -> pending.withholds(key, part))
              .filter(any -> waiting),
          refused);
    }

    private Optional<PartName> holder(PartName part) {
      return epoch.filter(one -> !one.ended()).flatMap(any -> readers.holder(part));
    }

    public ReplicaKey key() {
      return key;
    }

    public UUID uuid() {
      return UUID.fromString(uuid);
    }

    public Readers readers() {
      return readers;
    }

    /** Whether the table is part of a pending transaction. */
    public boolean isWaiting() {
      return waiting;
    }

    /** How many transactions are pending in all tables of the server. */
    public int pendingCount() {
      return pendingCount;
    }

    /** Whether the table has taken part in a transaction. */
    public boolean takesPart() {
      synchronized (PendingTransactions.this) {
        return tables.containsKey(key);
      }
    }

    /** The paths of the other tables that were written together with this one. */
    public Set<String> partners() {
      synchronized (PendingTransactions.this) {
        return tables.getOrDefault(key, ListedTable.NEW).partners();
      }
    }

    /** The paths of this table, its partners, their partners and so on. */
    public Set<String> group() {
      synchronized (PendingTransactions.this) {
        return ListedTable.group(tables, key);
      }
    }

    /** The tables that the server has under this replica's name, this one too. */
    public List<Member> neighbours() {
      synchronized (PendingTransactions.this) {
        return members.values().stream().filter(other -> key.isBeside(other.key)).toList();
      }
    }

    /** This table, and those of its partners that the server has. */
    public List<Member> withPartners() {
      synchronized (PendingTransactions.this) {
        List<Member> found = new ArrayList<>(List.of(this));
        for (String path : partners()) {
          Optional.ofNullable(members.get(key.beside(path))).ifPresent(found::add);
        }
        return found;
      }
    }

    /** False while the engine opens or closes its tables, so that a table may seem absent. */
    public boolean areAllOpen() {
      synchronized (PendingTransactions.this) {
        return running;
      }
    }

    /**
     * Notes that the table was written together with others. Those that the server lacks will begin
     * behind.
     */
    public void pair(Collection<String> paths) throws IOException {
      if (paths.isEmpty()) {
        return;
      }
      Set<ReplicaKey> keys = new LinkedHashSet<>(List.of(key));
      paths.forEach(path -> keys.add(key.beside(path)));
      synchronized (PendingTransactions.this) {
        Map<ReplicaKey, Member> open = members;
        boolean allOpen = running;
        change(
            keys,
            (other, table) ->
                table
                    .pairedWith(other, other.equals(key) ? keys : List.of(key))
                    .withBehind(table.behind() || (allOpen && !open.containsKey(other))));
      }
    }

    /** Gives the test behind {@link #isAhead}. */
    public void compareBy(Predicate<Coordinator> isAhead) {
      ahead = isAhead;
    }

    /** Whether the table has tried to become active, and its znodes are older than it has seen. */
    public boolean isAhead(Coordinator session) {
      return ahead.test(session);
    }

    /** As {@link Epoch#pullLog}; false without an epoch. */
    public boolean pullLog() {
      return epoch.filter(Epoch::pullLog).isPresent();
    }

    /** Whether the table refuses reads. */
    public boolean isBehind() {
      return behind;
    }

    /** Whether the server may have only a part of one of the table's transactions. */
    public boolean mayBeTorn() {
      return behind || !lacking(member -> member.readers::holder).isEmpty();
    }

    /** Whether a hidden part has more than one insert, and so perhaps rows that were shown. */
    public boolean hidesCover() {
      return readers.hidden().stream().anyMatch(part -> part.minBlock() != part.maxBlock());
    }

    /** Gives the table's epoch after its recovery, and none while that runs. */
    public void follow(Optional<Epoch> current) {
      publishing.accept(() -> epoch = current);
      if (current.isPresent()) {
        notifyChanged(partners().stream().map(key::beside).toList());
      } else {
        recoveredAt = OptionalInt.empty();
      }
    }

    /**
     * Records the transactions that the table's log or queue lists. A full disk does not fail it,
     * because the log may also have the drop that makes room. See {@link #requireRecorded}.
     */
    public void learn(List<LoggedTransaction> logged, long nowSeconds) {
      List<Pending> fresh = new ArrayList<>();
      synchronized (PendingTransactions.this) {
        // A closed table cannot tell which parts were shown. Its next start reads its queue again.
        if (!equals(members.get(key))) {
          missedSome |= !logged.isEmpty();
          return;
        }
        long file = ++lastNumber;
        for (LoggedTransaction one : logged) {
          Optional<LoggedTransaction> left = unknown(one);
          if (left.isPresent()) {
            fresh.add(pendingOf(file, one, left.get()));
          }
        }
        if (!fresh.isEmpty()) {
          unwritten.add(file);
          add(file, fresh, nowSeconds, () -> {});
        }
        try {
          writeUnwritten();
        } catch (IOException e) {
          LOG.log(Level.DEBUG, "the next fetch tries again to record a transaction", e);
        }
      }
      notifyChanged(tablesOf(fresh));
    }

    /**
     * If another table shows parts of a transaction and this one does not, they may be other rows
     * of the same names. That table may have yet to be restored. A table that is not open may have
     * shown its parts too, and would hide them again.
     */
    @GuardedBy("PendingTransactions.this")
    private Pending pendingOf(long file, LoggedTransaction logged, LoggedTransaction left) {
      Pending one = new Pending(file, left);
      List<String> showing =
          logged.parts().keySet().stream()
              .filter(path -> !logged.parts().get(path).equals(one.parts.get(key.beside(path))))
              .toList();
      for (ReplicaKey table : one.parts.keySet()) {
        if ((table.equals(key) || !members.containsKey(table))
            && showing.stream().anyMatch(path -> !path.equals(table.path()))) {
          one.doubted.add(table);
        }
      }
      return one;
    }

    /** Whether the disk has all transactions that the server knows. */
    public boolean isRecorded() {
      return unwritten.isEmpty() && !missedSome;
    }

    /** Runs before a fetched part gets its name, so that no start finds a part unawares. */
    public void requireRecorded() throws IOException {
      if (missedSome) {
        throw new IOException("the replica " + key.text() + " has been closed");
      }
      if (!isRecorded()) {
        writeUnwritten();
      }
    }

    /** A transaction without the parts that are visible; empty if that leaves nothing to do. */
    @GuardedBy("PendingTransactions.this")
    private Optional<LoggedTransaction> unknown(LoggedTransaction logged) {
      SortedMap<String, List<PartName>> left = new TreeMap<>();
      boolean recorded = true;
      for (Map.Entry<String, List<PartName>> table : logged.parts().entrySet()) {
        ReplicaKey other = key.beside(table.getKey());
        List<PartName> parts = new ArrayList<>(table.getValue());
        Member member = members.get(other);
        if (member != null && !PendingTransactions.this.isBehind(other)) {
          publishing.accept(() -> parts.removeIf(member.readers::sees));
        }
        if (!parts.isEmpty()) {
          left.put(other.text(), parts);
          recorded &= pending.of(other).keySet().containsAll(parts);
        }
      }
      return recorded ? Optional.empty() : Optional.of(new LoggedTransaction(left));
    }

    /** Records a transaction of this server, before its parts get their names. */
    public Commit announce(LoggedTransaction logged, long nowSeconds) throws IOException {
      SortedMap<String, List<PartName>> parts = new TreeMap<>();
      logged.parts().forEach((path, own) -> parts.put(key.beside(path).text(), own));
      LoggedTransaction byKeys = new LoggedTransaction(parts);
      Pending own;
      synchronized (PendingTransactions.this) {
        own = new Pending(++lastNumber, byKeys);
        PendingTransactions.this.pair(own.parts.keySet());
      }
      own.committing = true;
      files.writePending(own.file, List.of(byKeys));
      synchronized (PendingTransactions.this) {
        // A merge may have passed over a reserved number. That fails the attempt, and hides no row.
        Map<ReplicaKey, Member> open = members;
        add(
            own.file,
            List.of(own),
            nowSeconds,
            () ->
                own.parts.forEach(
                    (table, names) ->
                        names.removeIf(
                            name ->
                                open.containsKey(table) && open.get(table).readers.sees(name))));
      }
      return new Commit(own);
    }

    /** The parts of pending transactions that the table lacks. */
    public List<PartName> missing() {
      List<PartName> missing = new ArrayList<>();
      synchronized (PendingTransactions.this) {
        publishing.accept(
            () ->
                pending
                    .of(key)
                    .forEach(
                        (part, owners) -> {
                          if (owners.stream().noneMatch(one -> one.committing)
                              && readers.holder(part).isEmpty()) {
                            missing.add(part);
                          }
                        }));
      }
      return missing;
    }

    /** Stops waiting for some missing parts, and shows the transactions that are complete. */
    public void settle(List<PartName> dropped) throws IOException {
      if (!dropped.isEmpty()) {
        synchronized (PendingTransactions.this) {
          publish(List.of(key), () -> dropped.forEach(part -> pending.drop(key, part)));
        }
      }
      showComplete(Set.of());
    }

    /**
     * Shows for good the transactions that are whole on this server, before a restore gives their
     * parts other names.
     */
    public void showWhole() throws IOException {
      Set<ReplicaKey> keys = new LinkedHashSet<>();
      group().forEach(path -> keys.add(key.beside(path)));
      showComplete(keys);
      synchronized (PendingTransactions.this) {
        for (Map.Entry<Long, List<Pending>> file : filed.entrySet()) {
          write(file.getKey(), file.getValue());
        }
      }
      files.sync();
    }

    /** The open tables that share a pending transaction with this one, this one too. */
    public List<Member> waitingTogether() {
      synchronized (PendingTransactions.this) {
        Set<ReplicaKey> keys = new LinkedHashSet<>(List.of(key));
        pending.of(key).values().forEach(owners -> keys.addAll(tablesOf(owners)));
        Map<ReplicaKey, Member> open = members;
        return keys.stream().map(open::get).filter(Objects::nonNull).toList();
      }
    }

    /** A number that no transaction which is pending now exceeds. */
    public long lastNumber() {
      synchronized (PendingTransactions.this) {
        return lastNumber;
      }
    }

    /** Whether the table shows the transactions up to a {@link #lastNumber}. */
    public boolean showsUpTo(long number) {
      synchronized (PendingTransactions.this) {
        return pending.of(key).values().stream()
            .flatMap(List::stream)
            .noneMatch(one -> one.number <= number);
      }
    }

    /** Since when the table has waited for its oldest pending transaction. */
    public OptionalLong waitingSinceSeconds() {
      if (!waiting) {
        return OptionalLong.empty();
      }
      synchronized (PendingTransactions.this) {
        return pending.of(key).values().stream()
            .flatMap(List::stream)
            .mapToLong(one -> one.seconds)
            .min();
      }
    }

    /** The paths of the tables whose parts this one waits for. */
    public Set<String> awaitedTables() {
      return lacking(member -> member::holder);
    }

    private Set<String> lacking(Function<Member, Function<PartName, Optional<PartName>>> holders) {
      Set<String> paths = new LinkedHashSet<>();
      synchronized (PendingTransactions.this) {
        Map<ReplicaKey, Member> open = members;
        publishing.accept(
            () -> {
              for (Pending one : pending.of(key).values().stream().flatMap(List::stream).toList()) {
                one.parts.forEach(
                    (other, parts) -> {
                      if (open.containsKey(other)
                          && parts.stream()
                              .map(holders.apply(open.get(other)))
                              .anyMatch(Optional::isEmpty)) {
                        paths.add(other.path());
                      }
                    });
              }
            });
      }
      return paths;
    }

    /**
     * Makes the table refuse reads, if it has taken part in a transaction.
     *
     * @param linked whether ZooKeeper says that it has
     */
    public void fallBehind(boolean linked) throws IOException {
      synchronized (PendingTransactions.this) {
        if (linked || tables.containsKey(key)) {
          track(List.of(key), true);
        }
      }
    }

    /** Whether the server's list of tables has got one that the server does not have. */
    public boolean hasNewAbsentTables() {
      return !newlyAbsent.isEmpty() && newlyAbsent.stream().anyMatch(key::isBeside);
    }

    /**
     * Takes the tables off the server's list that it does not have, and that are dropped
     * everywhere. A table whose znodes are lost looks the same, and may be detached here. So one
     * that a link still names stays.
     *
     * @param dropped finds those among some paths. It runs without the lock
     * @param links finds the paths that the links of some tables name. It runs without the lock
     */
    public void forgetDropped(
        UnaryOperator<List<String>> dropped, UnaryOperator<List<String>> links) throws IOException {
      List<String> absent = new ArrayList<>();
      List<String> present = new ArrayList<>();
      synchronized (PendingTransactions.this) {
        List<ReplicaKey> due = new ArrayList<>();
        for (ReplicaKey other : newlyAbsent) {
          if (key.isBeside(other) && canBeJudged(other)) {
            due.add(other);
          }
        }
        if (due.isEmpty()) {
          return;
        }
        due.forEach(newlyAbsent::remove);
        for (ReplicaKey other : tables.keySet()) {
          if (key.isBeside(other) && !isAbsent(other)) {
            present.add(other.path());
          } else if (key.isBeside(other) && canBeJudged(other)) {
            absent.add(other.path());
          }
        }
      }
      List<ReplicaKey> gone = dropped.apply(absent).stream().map(key::beside).toList();
      if (gone.isEmpty()) {
        return;
      }
      List<String> linked = links.apply(present);
      synchronized (PendingTransactions.this) {
        List<ReplicaKey> unused = new ArrayList<>();
        for (ReplicaKey other : gone) {
          if (isAbsent(other) && canBeJudged(other) && !linked.contains(other.path())) {
            unused.add(other);
          }
        }
        unlist(unused);
      }
    }

    /**
     * Puts the table behind if a part that replaces a partition will be hidden. Readers would see
     * neither the old rows nor the new ones.
     */
    public void beforeReplacement(PartName part) throws IOException {
      synchronized (PendingTransactions.this) {
        if (pending.withholds(key, part)) {
          track(List.of(key), true);
          doubts.incrementAndGet();
        }
      }
    }

    /** Grows whenever a transaction puts the table behind. */
    public int doubts() {
      return doubts.get();
    }

    /**
     * Says that a recovery has left the table with the rows of its znodes. If ZooKeeper is older
     * than a part that was set aside, a partner may still have the rest of that part's transaction.
     * So a table that is behind waits until its partners are active.
     */
    public void recovered(int knownDoubts) throws IOException {
      recoveredAt = OptionalInt.of(knownDoubts);
      if (partners().isEmpty()) {
        caughtUp(knownDoubts);
      }
    }

    /** Whether the table has nothing to fetch before it has caught up. */
    public boolean awaitsOnlyPartners() {
      return recoveredAt.equals(OptionalInt.of(doubts()));
    }

    /**
     * Lets the table answer reads again.
     *
     * @param knownDoubts from before the work that has caught up. A later doubt keeps it behind
     */
    public void caughtUp(int knownDoubts) throws IOException {
      synchronized (PendingTransactions.this) {
        if (PendingTransactions.this.isBehind(key) && knownDoubts == doubts()) {
          change(List.of(key), (any, table) -> table.withBehind(false));
        }
      }
      notifyChanged(List.of(key));
    }

    /** Takes the table out. The others then do not wait for it. */
    public void close() {
      List<ReplicaKey> waitingTables;
      synchronized (PendingTransactions.this) {
        members.remove(key, this);
        waitingTables = List.copyOf(pending.tables());
      }
      notifyChanged(waitingTables);
    }
  }
}
