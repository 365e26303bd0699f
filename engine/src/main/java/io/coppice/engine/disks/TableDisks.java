package io.coppice.engine.disks;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.catalog.DiskList;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.storage.Volume;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.CreateTable;
import io.coppice.parts.format.TtlFile;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.Part;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.Placement;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Stream;

/** The disks of one table: where its parts are, and where a new one goes. Thread-safe. */
public final class TableDisks {
  /** Where a part is copied on its new disk, before it gets its name. */
  static final String MOVING = "moving";

  private final Disks disks;
  private final String store;
  private final Function<StorageDisk, Disk> access;
  private final Member home;

  /** The data directory first, even if the policy lacks it. */
  private final List<Member> members = new CopyOnWriteArrayList<>();

  private final JoinedDirectory joined;

  private final Set<String> listedPolicies = new LinkedHashSet<>();
  private volatile String policyName;
  private volatile StoragePolicy policy;

  /**
   * One of the table's disks.
   *
   * @param root the disk as this table uses it
   * @param directory the table's directory on it
   */
  public record Member(StorageDisk disk, Disk root, Disk directory) {
    /** Whether the table uses the disk as it is configured, so that links may leave the table. */
    public boolean plain() {
      return root.equals(disk.root());
    }
  }

  /** Space on one of the table's disks. Closing it twice is harmless. */
  public final class Reservation implements Placement.Place {
    private final Member member;
    private final long bytes;
    private final AtomicBoolean open = new AtomicBoolean(true);

    private Reservation(StorageDisk disk, long bytes) {
      this.member = TableDisks.this.member(disk);
      this.bytes = bytes;
    }

    public Member member() {
      return member;
    }

    @Override
    public Disk directory() {
      return members.size() == 1
          ? TableDisks.this.directory()
          : joined.creatingOn(member.directory());
    }

    @Override
    public void close() {
      if (open.getAndSet(false)) {
        member.disk().release(bytes);
      }
    }
  }

  /**
   * Finds the table's directories, and clears up after interrupted moves.
   *
   * @param directory the table's in the data directory
   * @param access gives the disk through which the table uses one of its policy other than {@code
   *     default}; usually {@link StorageDisk#root}
   * @throws EngineException UNKNOWN_POLICY, UNKNOWN_DISK if parts may lie outside the policy
   */
  public TableDisks(
      Disks disks,
      TableEntry table,
      Disk directory,
      boolean readOnly,
      Function<StorageDisk, Disk> access)
      throws IOException {
    this.disks = disks;
    this.store = Layout.store(table.uuid());
    this.access = access;
    this.home = new Member(disks.home(), disks.home().root(), directory);
    this.joined = new JoinedDirectory(directory, this::anyMember);
    members.add(home);
    policyName = Disks.policyName(table.create().settings());
    boolean unlisted = disks.all().size() == 1 && !directory.exists(DiskList.FILE);
    Optional<DiskList> listed = unlisted ? Optional.empty() : DiskList.read(directory);
    DiskCheck check = new DiskCheck(disks, table, directory, listed);
    policy = check.policy();
    disks.refuseZeroCopy(table.create(), policy);
    check.requireAllFound(policy);
    join(policy, readOnly);
    listedPolicies.add(policyName);
    if (!readOnly) {
      if (spread() && !directory.exists("")) {
        createDirectory(home.root()); // ClickHouse makes it only on the disks of the policy
      }
      list(listed);
    }
    if (members.size() > 1) {

      SecondCopies.resolve(joined, members.stream().map(Member::directory).toList(), readOnly);
      if (!readOnly) {
        for (Member member : members) {
          member.directory().deleteRecursively(MOVING);
        }
      }
    }
  }

  private void join(StoragePolicy wanted, boolean readOnly) throws IOException {
    for (String name : wanted.disks()) {
      StorageDisk disk = disks.disk(name);
      if (members.stream().anyMatch(member -> member.disk().equals(disk))) {
        continue;
      }
      Disk root = access.apply(disk);
      if (!readOnly) {
        createDirectory(root);
      }
      if (root.exists(store)) {
        Member member = new Member(disk, root, root.within(store));
        joined.join(member.directory());
        members.add(member);
      }
    }
  }

  private void createDirectory(Disk root) throws IOException {
    root.createDirectories(store);
    for (String path = store; !path.isEmpty(); path = DiskPath.parent(path)) {
      root.syncDirectory(DiskPath.parent(path));
    }
  }

  private void list(Optional<DiskList> before) throws IOException {
    list(before, members);
  }

  private void list(Optional<DiskList> before, List<Member> used) throws IOException {
    DiskList now =
        new DiskList(
            List.copyOf(listedPolicies),
            used.stream()
                .skip(1)
                .map(Member::disk)
                .map(
                    disk ->
                        new DiskList.Listed(disk.base(), disk.localPath().map(Object::toString)))
                .toList());
    boolean needed =
        !now.disks().isEmpty() || !now.policies().equals(List.of(StoragePolicy.DEFAULT.name()));
    if ((needed || before.isPresent()) && !before.equals(Optional.of(now))) {
      now.write(home.directory());
    }
  }

  // Changing the policy

  /**
   * Prepares the disks for a definition that is about to be stored.
   *
   * @throws EngineException UNKNOWN_POLICY, UNKNOWN_DISK; BAD_ARGUMENTS unless the new policy has
   *     the volumes and disks of the present one
   */
  public synchronized void prepare(CreateTable create) throws IOException {
    String name = Disks.policyName(create.settings());
    StoragePolicy next = name.equals(policyName) ? policy : disks.checkedPolicy(create.settings());
    disks.refuseZeroCopy(create, next);
    if (name.equals(policyName)) {
      return;
    }
    requireContained(next);
    for (String added : next.disks()) {
      if (!policy.disks().contains(added)) {
        requireNoParts(disks.disk(added), next);
      }
    }
    join(next, false);
    listedPolicies.add(name);
    list(DiskList.read(home.directory()));
  }

  private void requireNoParts(StorageDisk added, StoragePolicy next) throws IOException {
    Disk directory = added.root().within(store);
    if (!DiskCheck.parts(directory).isEmpty()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "can't change to %s: %s on disk %s already has parts; move or delete that directory first",
          Disks.describe(next),
          directory.describe(""),
          added.name());
    }
  }

  private void requireContained(StoragePolicy next) {
    for (Volume volume : policy.volumes()) {
      List<String> kept =
          Disks.ofOneDisk(policy) || Disks.ofOneDisk(next)
              ? next.disks()
              : next.volume(volume.name()).map(Volume::disks).orElse(List.of());
      if (!kept.containsAll(volume.disks())) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "can't change from %s to %s: the table needs a storage policy that has %sthe disks %s",
            Disks.describe(policy),
            Disks.describe(next),
            Disks.ofOneDisk(policy) || Disks.ofOneDisk(next)
                ? ""
                : "the volume " + volume.name() + " with ",
            String.join(", ", volume.disks()));
      }
    }
  }

  /** Takes the policy of a stored definition, for which {@link #prepare} has run. */
  public void adopt(Map<String, Literal> settings) {
    String name = Disks.policyName(settings);
    if (!name.equals(policyName)) {
      policy = disks.policy(settings);
      policyName = name;
    }
  }

  /** A table's step to its policy in another configuration. */
  final class Growth {
    private final StoragePolicy next;
    private final List<Member> added = new ArrayList<>();

    private Growth(StoragePolicy next) {
      this.next = next;
    }

    /** Notes the new disks in the table's directory, before any part can get there. */
    void list() throws IOException {
      if (!added.isEmpty()) {
        TableDisks.this.list(
            DiskList.read(home.directory()),
            Stream.concat(members.stream(), added.stream()).toList());
      }
    }

    void unlist() throws IOException {
      if (!added.isEmpty()) {
        TableDisks.this.list(DiskList.read(home.directory()));
      }
    }

    void apply() {
      for (Member member : added) {
        joined.join(member.directory());
        members.add(member);
      }
      policy = next;
    }
  }

  /**
   * Checks the table's policy in another configuration, and makes its directories on new disks.
   *
   * @return empty if the policy stays as it is
   * @throws EngineException INVALID_CONFIG_PARAMETER unless it keeps its volumes and disks
   */
  synchronized Optional<Growth> growth(Disks other, CreateTable create) throws IOException {
    boolean configured = policyName.equals(policy.name());
    StoragePolicy next = other.findPolicy(create.settings()).orElse(StoragePolicy.DEFAULT);
    if (next.equals(policy)) {
      return Optional.empty();
    }
    for (Volume volume : policy.volumes()) {
      List<String> kept =
          configured
              ? next.volume(volume.name()).map(Volume::disks).orElse(List.of())
              : next.disks();
      if (!kept.containsAll(volume.disks()) || (configured && !next.name().equals(policyName))) {
        throw EngineException.of(
            ErrorCode.INVALID_CONFIG_PARAMETER,
            "table %s needs storage policy %s to keep the volume %s with the disks %s; a"
                + " running server can only add to a policy that is in use, so put them back into"
                + " the configuration",
            create.table(),
            policyName,
            volume.name(),
            String.join(", ", volume.disks()));
      }
    }
    other.refuseZeroCopy(create, next);
    Growth growth = new Growth(next);
    for (String name : next.disks()) {
      StorageDisk disk = other.disk(name);
      if (members.stream().noneMatch(member -> member.disk().equals(disk))) {
        requireNoParts(disk, next);
        Disk root = access.apply(disk);
        createDirectory(root);
        growth.added.add(new Member(disk, root, root.within(store)));
      }
    }
    return Optional.of(growth);
  }

  // Where parts are

  /** The table's directories on all its disks as one. */
  public Disk directory() {
    return joined;
  }

  /** The {@link #directory} from which the table is opened. */
  public Disk listed() {
    return disks.listing().over(joined, store);
  }

  /** The table's directory in the data directory, which has the files that are no parts. */
  public Disk home() {
    return home.directory();
  }

  public StoragePolicy policy() {
    return policy;
  }

  /** The disks of the policy, in its order. */
  public List<Member> members() {
    return policy.disks().stream()
        .flatMap(name -> members.stream().filter(member -> member.disk().name().equals(name)))
        .toList();
  }

  /** Whether the table has a disk other than the data directory. */
  public boolean spread() {
    return members.size() > 1;
  }

  private Member member(StorageDisk disk) {
    return members.stream().filter(member -> member.disk().equals(disk)).findFirst().orElseThrow();
  }

  /** The disk that has a path of the table's directory; the policy's first if none has. */
  public Member holding(String path) {
    if (!spread()) {
      return home;
    }
    Optional<Disk> holder = joined().knownHolder(path);
    return members.stream()
        .filter(member -> holder.equals(Optional.of(member.directory())))
        .findFirst()
        .orElseGet(() -> members().stream().findFirst().orElse(home));
  }

  /** The disk of a part. The disks are asked only if they describe their files alike. */
  public Member of(Part part) {
    return spread() ? of(part.name().text(), part.loaded()) : home;
  }

  /** The directory of a transaction's part does not have the part's name yet. */
  public Member of(LoadedPart part) {
    if (!spread()) {
      return home;
    }
    String[] path = part.disk().describe("").split("[/\\\\]", -1);
    String directory = path[path.length - 1];
    return of(directory.startsWith("tmp") ? directory : part.name(), Optional.of(part));
  }

  private Member of(String name, Optional<LoadedPart> part) {
    Optional<String> path = part.map(loaded -> loaded.disk().describe(""));
    List<Member> found =
        members.stream()
            .filter(one -> path.equals(Optional.of(one.directory().describe(name))))
            .toList();
    return found.size() == 1 ? found.get(0) : holding(name);
  }

  /** Whether a part is on a volume with {@code prefer_not_to_merge}. */
  public boolean resting(Part part) {
    List<Volume> volumes = policy.volumes();
    return volumes.stream().anyMatch(Volume::preferNotToMerge)
        && volumes.get(rank(of(part))).preferNotToMerge();
  }

  JoinedDirectory joined() {
    return joined;
  }

  // Where parts go

  /** Whether the policy leaves no choice and sets no limit, so that the disk need not be asked. */
  private boolean unlimited() {
    return !spread()
        && home.disk().keepFreeBytes() == 0
        && policy.volumes().get(0).maxPartBytes() == 0;
  }

  /** The disk for a directory that nothing has placed. It is small, and may free space. */
  private Disk anyMember() {
    try (Reservation any =
        tryReserve(0, 0).orElseGet(() -> new Reservation(members().get(0).disk(), 0))) {
      return any.member().directory();
    }
  }

  /** The table's directory, with new directories on the first disk of the policy. */
  public Disk forEmptyParts() {
    return new Reservation(members().get(0).disk(), 0).directory();
  }

  /** Whether the journal and the disk of {@link #forEmptyParts} both have this much room. */
  public boolean hasRoomToCover(long sizeBytes) throws IOException {
    return home().freeBytes() >= sizeBytes
        && (!spread() || members().get(0).directory().freeBytes() >= sizeBytes);
  }

  /** Whether each of the table's disks has this much room. */
  public boolean hasRoomOnAll(long sizeBytes) {
    return members.stream().allMatch(one -> Space.unreservedBytes(one.disk()) >= sizeBytes);
  }

  /** The most space that one new part may take. */
  public long unreservedBytes() throws IOException {
    return spread()
        ? members().stream().mapToLong(one -> Space.unreservedBytes(one.disk())).max().orElse(0)
        : home.disk().unreservedBytes();
  }

  /** The most free space that one disk of the policy has. */
  public long freeBytes() throws IOException {
    long most = 0;
    for (Member member : members()) {
      most = Math.max(most, member.directory().freeBytes());
    }
    return most;
  }

  /** The place of a disk's volume in the policy, from 0. */
  public int rank(Member member) {
    StoragePolicy now = policy;
    return now.volumeOf(member.disk().name()).map(now.volumes()::indexOf).orElse(0);
  }

  /** Reserves on the first volume with room, from a rank on. */
  public Optional<Reservation> tryReserve(int rank, long sizeBytes) {
    long bytes = Math.max(Space.MIN_BYTES, sizeBytes);
    return disks.space().reserve(policy, rank, bytes).map(disk -> new Reservation(disk, bytes));
  }

  /** Reserves on a disk or volume of the policy. */
  public Optional<Reservation> tryReserve(MoveRules.Target target, long sizeBytes) {
    long bytes = Math.max(Space.MIN_BYTES, sizeBytes);
    return disks.space().reserve(target, bytes).map(disk -> new Reservation(disk, bytes));
  }

  public MoveRules rules() {
    return disks.rules(policy);
  }

  Optional<MoveRules.Target> due(TableDefinition table, List<TtlFile> ttls) {
    return rules().due(table, ttls, disks.nowSeconds());
  }

  /** Places inserted parts; empty if they can only go to the data directory. */
  public Optional<Placement> placement(TableDefinition table) {
    return unlimited()
        ? Optional.empty()
        : Optional.of((sizeBytes, ttl) -> reserveNew(table, sizeBytes, ttl));
  }

  /**
   * Reserves for a part that comes into the table: where its TTL says, or on the first volume with
   * room.
   *
   * @throws EngineException NOT_ENOUGH_SPACE
   */
  public Reservation reserveNew(TableDefinition table, long sizeBytes, Optional<TtlFile> ttl) {
    if (unlimited()) {
      return counted(home, sizeBytes);
    }
    long bytes = Math.max(Space.MIN_BYTES, sizeBytes);
    return new Reservation(
        disks.space().reserveNew(rules(), table, bytes, ttl, disks.nowSeconds()), bytes);
  }

  /**
   * Reserves for the result of a merge: where its TTL says, or no earlier than its last source.
   *
   * @param freesSpace whether the merge is to run even if no disk has room
   * @throws EngineException NOT_ENOUGH_SPACE
   */
  public Reservation reserveMerge(
      TableDefinition table, List<LoadedPart> sources, long sizeBytes, boolean freesSpace) {
    if (unlimited()) {
      return counted(home, sizeBytes); // the choice of the merge has looked at the space
    }
    Member last = holding(sources.get(0).name());
    for (LoadedPart source : sources) {
      Member member = holding(source.name());
      last = rank(member) > rank(last) ? member : last;
    }
    int rank = rank(last);
    Optional<Reservation> found =
        due(table, sources.stream().flatMap(source -> source.ttl().stream()).toList())
            .flatMap(target -> tryReserve(target, sizeBytes))
            .or(() -> tryReserve(rank, sizeBytes));
    return found.isEmpty() && freesSpace
        ? counted(last, sizeBytes)
        : found.orElseThrow(() -> Space.lacking(table, sizeBytes));
  }

  /** Counts space for a mutation, which stays on its part's disk and may need much less. */
  public Reservation reserveBeside(Part part) {
    return counted(of(part), MoveChooser.sizeBytes(part));
  }

  /** Reserves room on the disk that has a directory of the table. */
  public Reservation reserveBeside(String directory, long sizeBytes) {
    return counted(spread() ? holding(directory) : home, sizeBytes);
  }

  private Reservation counted(Member member, long sizeBytes) {
    member.disk().reserve(sizeBytes);
    return new Reservation(member.disk(), sizeBytes);
  }

  // Between tables

  /**
   * Gives this table a durable copy of a table's directory, but for its own name. The files are
   * hard links if this table has their disk too, and both use it as it is configured.
   */
  public void copy(TableDefinition table, TableDisks from, String source, String target)
      throws IOException {
    if (equals(from)) {
      SecondNames.ofDirectory(directory(), source, target);
      return;
    }
    Member holder = from.holding(source);
    Optional<Member> same = sharing(holder.disk()).filter(any -> holder.plain());
    if (same.isPresent()) {
      SecondNames.ofDirectory(same.get().root(), from.store + "/" + source, store + "/" + target);
      // The other table's present settings do not tell whether its files were synced.
      if (!table.settings().fsyncAfterInsert() || trySync(same.get().directory(), target)) {
        return;
      }
      same.get().directory().deleteRecursively(target);
    }
    copyIn(table, holder.directory().within(source), target);
  }

  /** Syncs a directory and all below it; false if a file cannot be opened for that. */
  private static boolean trySync(Disk disk, String directory) throws IOException {
    for (Disk.Entry entry : disk.list(directory)) {
      Cancellation.current().check();
      String path = directory + "/" + entry.name();
      if (!entry.directory()) {
        try {
          disk.syncFile(path);
        } catch (UnsupportedOperationException | AccessDeniedException e) {
          return false;
        }
      } else if (!trySync(disk, path)) {
        return false;
      }
    }
    disk.syncDirectory(directory);
    return true;
  }

  /**
   * Syncs a directory that others may have put into the table's, if the table syncs its files.
   *
   * @return true if that is not possible, and {@code target} is a durable copy instead
   */
  public boolean syncOrCopy(TableDefinition table, String source, String target)
      throws IOException {
    if (!table.settings().fsyncAfterInsert() || trySync(directory(), source)) {
      return false;
    }
    copyIn(table, directory().within(source), target);
    return true;
  }

  /** Moves a durable directory of one of the engine's disks into the table's directory. */
  public void take(TableDefinition table, Disk root, String path, String target)
      throws IOException {
    Optional<StorageDisk> disk =
        disks.all().stream().filter(one -> one.root().equals(root)).findFirst();
    if (disk.flatMap(this::sharing).isPresent()) {
      root.rename(path, store + "/" + target);
    } else {
      copyIn(table, root.within(path), target);
      root.deleteRecursively(path);
    }
  }

  private Optional<Member> sharing(StorageDisk disk) {
    return members().stream()
        .filter(member -> member.plain() && member.disk().base().equals(disk.base()))
        .findFirst();
  }

  private void copyIn(TableDefinition table, Disk part, String target) throws IOException {
    Optional<TtlFile> ttl =
        part.exists(TtlFile.NAME)
            ? Optional.of(
                TtlFile.read(part.readAll(TtlFile.NAME, TtlFile.LIMIT_BYTES), TtlFile.NAME))
            : Optional.empty();
    DirectoryCopy copy = new DirectoryCopy(part);
    try (Reservation space = reserveNew(table, copy.sizeBytes(), ttl)) {
      copy.into(space.member().directory().within(target));
    }
  }
}
