package io.coppice.query.file;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.UninterruptibleFile;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Rows that are being appended to a file. A record beside the file outlives a crash, and the next
 * reader or writer then appends the rest. So neither meets a part of an insert, or half a row.
 *
 * <p>The record has four lines: the format version 1, the start, the joint in hexadecimal, and the
 * name of the staged file.
 *
 * @param start the size of the file before
 * @param joint the bytes between the file's last row and the staged ones, in hexadecimal
 */
record PendingAppend(Path file, long start, String joint, Path staged) {
  private static final String VERSION = "1";
  private static final int CHUNK_BYTES = 256 << 10;

  private static Path recordOf(Path file) {
    return file.resolveSibling(
        LocalPaths.STAGED_PREFIX
            + UUID.nameUUIDFromBytes(file.getFileName().toString().getBytes(StandardCharsets.UTF_8))
            + ".append");
  }

  static boolean isRecorded(Path file) {
    return Files.exists(recordOf(file));
  }

  /** Appends the rows. After an error the file is as it was. */
  void run() throws IOException {
    try (UninterruptibleFile to = UninterruptibleFile.open(file, StandardOpenOption.WRITE)) {
      try {
        store();
        write(to);
      } catch (IOException e) {
        to.truncate(start);
        forget(file);
        throw e;
      }
    }
    forget(file);
  }

  /** Makes the record durable. A directory that cannot be written has none. */
  void store() throws IOException {
    if (staged.getParent().equals(file.getParent())) {
      Files.write(
          recordOf(file),
          List.of(VERSION, Long.toString(start), joint, staged.getFileName().toString()));
      for (Path written : List.of(staged, recordOf(file))) {
        try (UninterruptibleFile one =
            UninterruptibleFile.open(written, StandardOpenOption.WRITE)) {
          one.sync();
        }
      }
      new LocalDisk(file.getParent()).syncDirectory("");
    }
  }

  static void forget(Path file) throws IOException {
    Files.deleteIfExists(recordOf(file));
  }

  /** Completes the append that a crash has cut short, unless the file has been changed since. */
  static void complete(Path file) throws IOException {
    try {
      String text = Files.readString(recordOf(file), StandardCharsets.ISO_8859_1);
      Matcher lines =
          Pattern.compile(
                  VERSION
                      + "\\R(\\d{1,18})\\R((?:\\p{XDigit}{2})*+)\\R("
                      + Pattern.quote(LocalPaths.STAGED_PREFIX)
                      + "[\\w-]+)\\R")
              .matcher(text);
      if (!lines.matches()) {
        return; // a record is whole before the file is touched
      }
      PendingAppend append =
          new PendingAppend(
              file,
              Long.parseLong(lines.group(1)),
              lines.group(2),
              file.resolveSibling(lines.group(3)));
      if (append.isCutShort()) {
        try (UninterruptibleFile to = UninterruptibleFile.open(file, StandardOpenOption.WRITE)) {
          append.write(to);
        }
        forget(file);
        Files.deleteIfExists(append.staged());
      }
    } catch (NoSuchFileException e) {
      // There is no record, or its process has just finished.
    }
  }

  private InputStream bytes() throws IOException {
    return new SequenceInputStream(
        new ByteArrayInputStream(HexFormat.of().parseHex(joint)), LocalPaths.open(staged, "none"));
  }

  /** Whether the file ends with the first of the bytes. A power cut can leave zeros for some. */
  private boolean isCutShort() throws IOException {
    if (Files.size(file) <= start) {
      return false;
    }
    try (InputStream found = new BufferedInputStream(LocalPaths.open(file, "none"));
        InputStream wanted = new BufferedInputStream(bytes())) {
      found.skipNBytes(start);
      for (int one = found.read(); one >= 0; one = found.read()) {
        int other = wanted.read();
        if (other < 0 || (one != other && one != 0)) {
          return false;
        }
      }
      return true;
    }
  }

  private void write(UninterruptibleFile to) throws IOException {
    try (InputStream from = bytes()) {
      byte[] chunk = new byte[CHUNK_BYTES];
      long offset = start;
      for (int size = from.read(chunk); size >= 0; size = from.read(chunk)) {
        for (ByteBuffer rest = ByteBuffer.wrap(chunk, 0, size); rest.hasRemaining(); ) {
          offset += to.write(rest, offset);
        }
      }
    }
    to.sync();
  }
}
