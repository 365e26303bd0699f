package io.coppice.base.lock;

import io.coppice.base.time.TimeSource;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;

/** The text of a {@link LockFile}: lines of the form {@code name: value}. Any may be missing. */
record LockOwner(String text) {
  static LockOwner ofThisProcess(Path directory, Instant now) throws IOException {
    ProcessHandle process = ProcessHandle.current();
    return new LockOwner(
        String.join(
            "\n",
            "pid: " + process.pid(),
            "host: " + host(),
            "started: " + now,
            "version: 1",
            "process started: " + start(process),
            "directory: " + identity(directory),
            "opening: " + TimeSource.system().monotonicNanos(),
            ""));
  }

  /** The same length of text, which names no process. */
  LockOwner released() {
    return new LockOwner(text.replace("pid: ", "was: "));
  }

  byte[] bytes() {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  String describe() {
    return value("pid").isEmpty()
        ? "an unidentified process"
        : String.join(", ", text.lines().limit(3).toList());
  }

  private Optional<String> value(String name) {
    return text.lines()
        .filter(line -> line.startsWith(name + ": "))
        .map(line -> line.substring(name.length() + 2))
        .findFirst();
  }

  /** Whether the text was written in another directory. */
  boolean isCopiedTo(Path directory) throws IOException {
    String here = identity(directory);
    return value("directory").filter(there -> !there.equals(here)).isPresent();
  }

  /** Whether the text names another process of this machine that still uses the file. */
  boolean stillUses(Path file) throws IOException {
    Optional<ProcessHandle> process =
        value("pid")
            .filter(pid -> pid.matches("\\d{1,9}"))
            .map(Long::valueOf)
            .filter(pid -> pid != ProcessHandle.current().pid())
            // Linux gives threads the same kind of id, and shows them as processes.
            .filter(pid -> !Files.exists(Path.of("/proc/self/task/" + pid)))
            .flatMap(ProcessHandle::of);
    if (process.isEmpty()) {
      return false;
    }
    try {
      return hasOpen(process.get(), file);
    } catch (IOException | DirectoryIteratorException e) {
      // Only Linux lists descriptors, and not those of other users. A zombie has no command line.
      return process.get().info().commandLine().isPresent()
          && value("process started").equals(Optional.of(start(process.get())))
          && !isCopiedTo(file.getParent());
    }
  }

  private static boolean hasOpen(ProcessHandle process, Path file) throws IOException {
    try (DirectoryStream<Path> descriptors =
        Files.newDirectoryStream(Path.of("/proc/" + process.pid() + "/fd"))) {
      for (Path descriptor : descriptors) {
        try {
          Path target = Files.readSymbolicLink(descriptor);
          if (target.toString().equals(file + " (deleted)")
              || (target.endsWith(file.getFileName()) && Files.isSameFile(descriptor, file))) {
            return true;
          }
        } catch (NoSuchFileException e) {
          // The descriptor was closed meanwhile.
        }
      }
    }
    return false;
  }

  private static String start(ProcessHandle process) {
    return process.info().startInstant().map(Instant::toString).orElse("unknown");
  }

  private static String identity(Path directory) throws IOException {
    return directory.getFileSystem().supportedFileAttributeViews().contains("unix")
        ? Files.getAttribute(directory, "unix:ino").toString()
        : Integer.toString(directory.hashCode());
  }

  private static String host() {
    try {
      return InetAddress.getLocalHost().getHostName();
    } catch (UnknownHostException e) {
      return "unknown";
    }
  }
}
