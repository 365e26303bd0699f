package io.coppice.engine.store;

import io.coppice.base.disk.Disk;
import io.coppice.base.hash.SipHash;
import io.coppice.parts.format.MutationFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The only partitions that a mutation of a plain table is applied to. Its commands change no row of
 * the others, so a program that ignores this file gets the same rows with more work.
 *
 * <pre>
 * partitions_of_mutation_N.txt, stored in one step with mutation_N.txt
 *
 * format version: 1
 * ID                     one line for each partition
 * hash: HEX              SipHash64 of the mutation's file and the lines above
 * </pre>
 *
 * <p>A file of another version or hash is ignored: it may have outlived a mutation of that number.
 */
final class MutationPartitionsFile {
  static final String PREFIX = "partitions_of_";

  private MutationPartitionsFile() {}

  static String name(Mutations.Mutation mutation) {
    return PREFIX + mutation.file();
  }

  static String text(Mutations.Mutation mutation, Collection<String> partitions) {
    String lines =
        partitions.stream()
            .sorted()
            .map(id -> id + "\n")
            .collect(Collectors.joining("", "format version: 1\n", ""));
    long hash =
        new SipHash()
            .update((mutation.content() + lines).getBytes(StandardCharsets.UTF_8))
            .hash64();
    return lines + "hash: " + Long.toHexString(hash) + "\n";
  }

  /** A mutation with the partitions of its file. */
  static Mutations.Mutation read(Disk directory, Mutations.Mutation mutation) throws IOException {
    String text =
        new String(
            directory.readAll(name(mutation), MutationFile.LIMIT_BYTES), StandardCharsets.UTF_8);
    Set<String> partitions =
        text.lines().filter(line -> !line.contains(":")).collect(Collectors.toSet());
    return text.equals(text(mutation, partitions)) ? mutation.within(partitions) : mutation;
  }
}
