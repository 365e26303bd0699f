package io.coppice.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Each class that deletes files or objects is in the manual's list, or known to delete no data. */
class DeletionsTest {
  private static final String PAGE = "docs/development/server-internals.md";
  private static final Pattern DELETION =
      Pattern.compile(
          "(\\w*Disk|\\w+Store|Files?|S3\\w+|BucketFiles)\\.delete\\w*|PartSet\\.dropDetached");

  /** They pass a deletion on, or delete only their own temporary files, caches and notes. */
  private static final String HARMLESS =
      """
      ArchiveOutput AtomicFile BackupOutput BlockWriter BucketLocation BuildCommand BulkLoad
      CachedStore CancelledParts DatabaseReplica DeduplicationLog DefinitionNames DirectoryOutput
      DirectoryStore DiskSpace DistributedInsert Downloads EmptyPart EngineBackupHost FetchBatch
      FileListExchange FileStore FileStream FirstStart FreedNames IncrementNotes CommitRecords
      KeptParts LeavingWitness LinkedParts Links Listing LocalDisk LocalFiles LostParts MergeExecutor
      MergeTask MetadataFiles MutationChain MutationTask Mutations NewTables ObjectDisk
      OfflineInserts PartIntake PartBuilder PartCopier PartImport PartMove PartReceiver
      PartRegistry PendingAppend LocalInserts ProjectionList ProjectionTask Publishing Ranges
      Receipts Rejoining ReplicaStore ReplicatedInsertBatch ReplicatedTable RestoreFile
      RestoreJob RestorePhase RestoreReceipts RestoreStaging RowSources S3Bucket S3Files S3Lock
      S3Object S3Objects S3Store SchemaFollower Scratch ScratchDirectories ShardIntake
      DetachedNotes LockFile ShardServers
      SharedDrops SharedEngine SharedParts SharedUploads SpillFile SpilledRuns Spool SpoolRepair
      StagedLocalFile Staging SubDisk SyncedFiles TableCleaner TableInsert TableMerges
      TableMutations TableSnapshot TableState Temporary TlsStores UnfinishedMutations
      RedoLog UnpackedLibraries WideColumns WindowsFiles
      """;

  @Test
  void everyClassThatDeletesIsListed() {
    String page = ProjectModule.text(ProjectModule.ROOT.resolve(PAGE));
    Set<String> deleting = new TreeSet<>();
    for (JavaClass type : BuiltClasses.get()) {
      if (!type.getPackageName().matches(".*\\.(bench|fixtures|examples|simulation|sim)\\b.*")
          && type.getAccessesFromSelf().stream()
              .anyMatch(
                  access ->
                      DELETION
                          .matcher(access.getTargetOwner().getSimpleName() + "." + access.getName())
                          .matches())) {
        deleting.add(type.getName().replaceAll(".*\\.|\\$.*", ""));
      }
    }
    assertThat(deleting).contains("PartCleaner", "Sweep", "BackupTree");
    deleting.removeAll(List.of(HARMLESS.split("\\s+")));
    deleting.removeIf(name -> page.contains("`" + name + "`"));
    assertThat(String.join(" ", deleting))
        .as("list these classes in %s, or add them to HARMLESS", PAGE)
        .isEmpty();
  }
}
