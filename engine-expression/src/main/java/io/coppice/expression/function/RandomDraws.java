package io.coppice.expression.function;

import io.coppice.base.bytes.Memory;
import io.coppice.expression.vector.RawBytes;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import javax.crypto.Cipher;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Random numbers for a batch. A {@link SecureRandom} is slow and shared, so it only seeds a
 * generator for the batch. Any other generator is asked for each row. Stateless.
 */
public final class RandomDraws {
  /** Fewer rows are not worth a cipher. */
  private static final int MIN_ROWS = 256;

  private RandomDraws() {}

  /** A generator for one thread, whose numbers need not be secret. */
  public static RandomGenerator fast(RandomGenerator shared) {
    return shared instanceof SecureRandom ? new SplittableRandom(shared.nextLong()) : shared;
  }

  /**
   * Two random words for each row, with a word to spare. They are as unpredictable as the
   * generator: it gives the key of AES in counter mode.
   */
  public static byte[] pairs(RandomGenerator shared, int rows) {
    byte[] bytes = RawBytes.allocate(rows, 16);
    if (!(shared instanceof SecureRandom)) {
      for (int i = 0; i < 2 * rows; i++) {
        Memory.putLong(bytes, Long.BYTES * i, shared.nextLong());
      }
      return bytes;
    }
    if (rows < MIN_ROWS) {
      byte[] drawn = new byte[16 * rows];
      shared.nextBytes(drawn);
      System.arraycopy(drawn, 0, bytes, 0, drawn.length);
      return bytes;
    }
    byte[] seed = new byte[32];
    shared.nextBytes(seed);
    try {
      Cipher cipher = Cipher.getInstance("AES/CTR/NoPadding");
      cipher.init(
          Cipher.ENCRYPT_MODE,
          new SecretKeySpec(seed, 0, 16, "AES"),
          new IvParameterSpec(seed, 16, 16));
      // The JIT uses the processor's AES only in a method that has been called often.
      byte[] zeros = new byte[512];
      for (int at = 0; at < 16 * rows; ) {
        at += cipher.update(zeros, 0, Math.min(zeros.length, 16 * rows - at), bytes, at);
      }
      return bytes;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JRE lacks AES", e);
    }
  }
}
