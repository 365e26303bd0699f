package io.coppice.backup.run;

import io.coppice.base.disk.DiskPath;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.FileNames;

/**
 * The layout of one host's files in a backup.
 *
 * <pre>
 * metadata/DATABASE.sql
 * metadata/DATABASE/TABLE.sql
 * data/DATABASE/TABLE/PART/FILE
 * data/DATABASE/TABLE/mutations/NNNNNNNNNN.txt
 * data/DATABASE/TABLE/mutations/coppice/producers.txt
 * data/system/users/access01.txt          also for roles and the like; see SystemTable
 * data/system/functions/FUNCTION.sql
 * </pre>
 *
 * @param root empty, or {@code shards/N/replicas/M} in the backup of a cluster
 */
record BackupPaths(String root) {
  static final String SQL = ".sql";
  static final String MUTATIONS = "mutations";

  /** ClickHouse and earlier releases take every other name for a part or a mutation. */
  static final String PRODUCERS = MUTATIONS + "/coppice/producers.txt";

  String metadata() {
    return DiskPath.join(root, "metadata");
  }

  String metadata(String database) {
    return metadata() + "/" + FileNames.escape(database);
  }

  String definition(String database) {
    return metadata(database) + SQL;
  }

  String definition(TableName table) {
    return metadata(table.database().orElseThrow()) + "/" + FileNames.escape(table.table()) + SQL;
  }

  String data(TableName table) {
    return DiskPath.join(root, "data")
        + "/"
        + FileNames.escape(table.database().orElseThrow())
        + "/"
        + FileNames.escape(table.table());
  }
}
