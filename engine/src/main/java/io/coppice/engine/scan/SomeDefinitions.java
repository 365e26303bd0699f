package io.coppice.engine.scan;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.NameRules;
import io.coppice.base.disk.ReadableFile;
import io.coppice.base.disk.WritableFile;
import io.coppice.engine.catalog.Layout;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.FileNames;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A data directory whose databases list only the definitions of some tables, so that loading its
 * catalog parses no others. It is only read.
 */
record SomeDefinitions(Disk disk, Set<String> files) implements Disk {
  static Disk of(Disk disk, Set<TableName> tables) {
    return new SomeDefinitions(
        disk,
        tables.stream()
            .map(name -> FileNames.escape(name.table()) + Layout.SQL)
            .collect(Collectors.toSet()));
  }

  private static UnsupportedOperationException readOnly() {
    return new UnsupportedOperationException("a scan is read-only, and cannot change a definition");
  }

  @Override
  public List<Entry> list(String directory) throws IOException {
    return directory.equals(Layout.METADATA)
        ? disk.list(directory)
        : disk.list(directory, files::contains);
  }

  @Override
  public WritableFile create(String path) {
    throw readOnly();
  }

  @Override
  public ReadableFile open(String path) throws IOException {
    return disk.open(path);
  }

  @Override
  public byte[] readAll(String path, int limitBytes) throws IOException {
    return disk.readAll(path, limitBytes);
  }

  @Override
  public boolean exists(String path) throws IOException {
    return disk.exists(path);
  }

  @Override
  public long sizeBytes(String path) throws IOException {
    return disk.sizeBytes(path);
  }

  @Override
  public void createDirectories(String directory) {
    throw readOnly();
  }

  @Override
  public void rename(String from, String to) {
    throw readOnly();
  }

  @Override
  public void replace(String from, String to) {
    throw readOnly();
  }

  @Override
  public void link(String from, String to) {
    throw readOnly();
  }

  @Override
  public void delete(String path) {
    throw readOnly();
  }

  @Override
  public void deleteRecursively(String directory) {
    throw readOnly();
  }

  @Override
  public void syncDirectory(String directory) {
    throw readOnly();
  }

  @Override
  public long freeBytes() throws IOException {
    return disk.freeBytes();
  }

  @Override
  public NameRules nameRules() {
    return disk.nameRules();
  }

  @Override
  public Disk within(String directory) {
    return disk.within(directory);
  }

  @Override
  public String describe(String path) {
    return disk.describe(path);
  }
}
