package io.coppice.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;

/**
 * No class gives an array to native code, which would hold off the garbage collector. {@link
 * io.coppice.base.codec.DirectCopies} is the way around.
 */
class NativeCallsTest {
  /** What is native or calls it. The JVM computes CRC32 itself, and CRC32C is in Java. */
  private static final Pattern NATIVE =
      Pattern.compile(
          """
          (com.github.luben|net.jpountz|org.xerial.snappy).*
          | java.util.(jar.(JarFile|Jar.*Stream)|zip.(Adler32|[DI].flater.*|.*Stream|ZipFile)).*
          | org.apache.commons.compress.(compressors.(gzip|deflate\\.|zstandard|CompressorStreamFactory)
            | archivers.(zip.(.*Stream|ZipFile.getInputStream)|jar|sevenz|ArchiveStreamFactory)).*
          """,
          Pattern.COMMENTS);

  /** These take no bytes, work in Java, or take only direct buffers. */
  private static final Pattern HARMLESS =
      Pattern.compile(
          """
          .*Exception\\..* | .*\\$.* | .*EndDirective\\..* | .*DirectByteBuffer.*
          | .*Zstd\\.defaultCompressionLevel | .*Zstd(De)?[cC]ompressCtx\\.(<init>|close|reset|set.*)
          | .*Factory\\.(safeInstance|fastestJavaInstance|hash32|fastCompressor|safeDecompressor)
          | .*XXHash32\\.hash | .*\\.maxCompressedLength | .*ZipFile\\.(builder|getEntries|getRaw.*)
          | .*ZipOutputStream\\.(putNextEntry|closeEntry)
          """,
          Pattern.COMMENTS);

  /** Further calls of some classes. */
  private static final Pattern CHECKED =
      Pattern.compile(
          """
          (Zlib|NativePages):.*                       # they make the copies
          | Lz4:.*                                    # its buffers are direct
          | ZlibStreams:.*Inflater\\.[a-z]\\w*        # its inflater is that of Zlib
          | (Frames|SnapshotFile):.*\\.LZ4(Frame|Comp|Safe).*  # with the instance in Java
          """,
          Pattern.COMMENTS);

  @Test
  void nativeCodecsGetArraysOnlyThroughCopies() {
    Set<String> calls = new TreeSet<>();
    for (JavaClass type : BuiltClasses.get()) {
      if (type.getPackageName().matches(".*\\.(bench|fixtures|examples)\\b.*")) {
        continue;
      }
      assertThat(type.getMethods())
          .noneMatch(method -> method.getModifiers().toString().contains("NATIVE"));
      type.getCodeUnitAccessesFromSelf().stream()
          .map(access -> access.getTargetOwner().getName() + "." + access.getName())
          .filter(NATIVE.asMatchPredicate().and(HARMLESS.asMatchPredicate().negate()))
          .forEach(call -> calls.add(type.getName().replaceAll(".*\\.|\\$.*", "") + ":" + call));
    }
    assertThat(calls)
        .contains("NativePages:org.xerial.snappy.Snappy.uncompress")
        .filteredOn(CHECKED.asMatchPredicate().negate())
        .as("call these through DirectCopies, Zlib or NativePages")
        .isEmpty();
  }

  @Test
  void noOtherLibraryHasNativeCode() throws IOException {
    Set<String> libraries = new TreeSet<>();
    String path =
        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
    for (String entry : path.split(File.pathSeparator, -1)) {
      if (entry.endsWith(".jar")) {
        try (ZipFile jar = new ZipFile(entry)) {
          if (jar.stream().anyMatch(file -> file.getName().matches(".*\\.(so|dll|dylib)"))) {
            libraries.add(Path.of(entry).getFileName().toString().replaceAll("-\\d.*", ""));
          }
        }
      }
    }
    // These pass addresses, direct buffers or the state of a terminal, and run no long call on an
    // array.
    libraries.removeAll(Set.of("arrow-c-data", "jline", "netty-transport-native-epoll"));
    assertThat(libraries)
        .as("add the packages of a new native library to NATIVE")
        .containsExactly("lz4-java", "snappy-java", "zstd-jni");
  }
}
