package io.coppice.engine.runtime;

import io.coppice.base.disk.LocalDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashSet;
import java.util.Set;

/**
 * A directory that is deleted with all below it when closed, or when the process is ended. That of
 * a process that was killed is deleted when the same user next makes one with its prefix: each has
 * a file that is locked for as long as its process lives.
 */
public final class Temporary implements AutoCloseable {
  private static final String LOCK = "in-use";
  private static final String CONTENT = "files";

  /** Guarded by itself. To close a file gives up all locks that this process has on it. */
  private static final Set<Path> OWN = new HashSet<>();

  private final Path root;
  private final FileChannel lock;
  private final Thread hook = new Thread(this::end, "coppice-temporary");
  private volatile Runnable beforeEnd = () -> {};

  /** Creates it in the JVM's temporary directory. */
  public Temporary(String prefix) throws IOException {
    synchronized (OWN) {
      root = Files.createTempDirectory(prefix);
      OWN.add(root);
      sweep(prefix);
    }

    lock =
        FileChannel.open(
            root.resolve(LOCK), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    try {
      lock.lock();
      lock.write(ByteBuffer.allocate(1)); // one that is empty may not be locked yet
    } catch (IOException e) {
      lock.close(); // a file system without locks: nobody will take this one for left
    }
    Runtime.getRuntime().addShutdownHook(hook);
    Files.createDirectory(directory());
  }

  private void sweep(String prefix) {
    try (DirectoryStream<Path> others =
        Files.newDirectoryStream(
            root.getParent(),
            path -> path.getFileName().toString().startsWith(prefix) && !OWN.contains(path))) {
      for (Path other : others) {
        if (left(other)) {
          deleteQuietly(other);
        }
      }
    } catch (IOException | DirectoryIteratorException e) {
      return; // a temporary directory need not let itself be listed
    }
  }

  private boolean left(Path other) {
    try {
      if (!Files.isDirectory(other, LinkOption.NOFOLLOW_LINKS)
          || !Files.getOwner(other, LinkOption.NOFOLLOW_LINKS).equals(Files.getOwner(root))) {
        return false;
      }
      try (FileChannel file = FileChannel.open(other.resolve(LOCK), StandardOpenOption.WRITE)) {
        return file.size() > 0 && file.tryLock() != null;
      }
    } catch (IOException e) {
      return false; // not of this kind, or being deleted
    }
  }

  public Path directory() {
    return root.resolve(CONTENT);
  }

  /** What is done, while the directory is still there, when a signal ends the process. */
  public void beforeEnd(Runnable work) {
    beforeEnd = work;
  }

  private void end() {
    try {
      beforeEnd.run();
    } finally {
      closeQuietly();
      deleteQuietly(root);
    }
  }

  /** Windows deletes no directory that holds an open file. */
  private void closeQuietly() {
    try (lock) {
      deleteContent(root);
    } catch (IOException e) {
      return; // the next attempt reports it
    }
  }

  private static void deleteContent(Path root) throws IOException {
    new LocalDisk(root).deleteRecursively(CONTENT);
  }

  private static void deleteQuietly(Path root) {
    try {
      delete(root);
    } catch (IOException e) {
      System.err.println("coppice: left behind: " + root);
    }
  }

  /** The lock goes last, so that what a kill leaves of it is still known. */
  private static void delete(Path root) throws IOException {
    deleteContent(root);
    new LocalDisk(root.getParent()).deleteRecursively(root.getFileName().toString());
  }

  @Override
  public void close() throws IOException {
    closeQuietly();
    delete(root);
    synchronized (OWN) {
      OWN.remove(root);
    }
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      return; // the process is ending: the hook runs by itself
    }
  }
}
