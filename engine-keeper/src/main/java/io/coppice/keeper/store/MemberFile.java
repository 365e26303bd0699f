package io.coppice.keeper.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The file {@code member}, which ties a directory to one member of one ensemble. It has three
 * lines: {@code version 1}, {@code id N}, and {@code initial A,B,C} with the voters at its first
 * start.
 */
public record MemberFile(int id, List<Integer> initialVoters) {
  private static final String PATH = "member";
  private static final Pattern TEXT =
      Pattern.compile("version 1\nid (\\d{1,9})\ninitial (\\d{1,9}(?:,\\d{1,9})*)\n");

  public static Optional<MemberFile> read(Disk disk) throws IOException {
    if (!disk.exists(PATH)) {
      return Optional.empty();
    }
    Matcher text = TEXT.matcher(new String(disk.readAll(PATH, 4096), UTF_8));
    if (!text.matches()) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_FORMAT_VERSION,
          "%s is damaged, or a newer release wrote it: expected a member file of version 1. Use that release, or replace this member (coppice keeper replace), or restore its directory from a copy if it runs alone",
          disk.describe(PATH));
    }
    return Optional.of(
        new MemberFile(
            Integer.parseInt(text.group(1)),
            Stream.of(text.group(2).split(",")).map(Integer::valueOf).toList()));
  }

  public void write(Disk disk) throws IOException {
    String voters = initialVoters.stream().map(String::valueOf).collect(Collectors.joining(","));
    AtomicFile.write(
        disk, PATH, ("version 1\nid " + id + "\ninitial " + voters + "\n").getBytes(UTF_8));
  }

  public Membership initialMembership() {
    return new Membership(
        0, initialVoters.stream().map(voter -> new Membership.Member(voter, "", true)).toList());
  }
}
