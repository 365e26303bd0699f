package io.coppice.parts.expression;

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
final class RandomDraws {
  /** Fewer rows are not worth a generator. */
  private static final int LEAST_ROWS = 256;

  private RandomDraws() {}

  /** A generator for one thread, whose numbers need not be secret. */
  static RandomGenerator fast(RandomGenerator shared, int rows) {
    return shared instanceof SecureRandom && rows >= LEAST_ROWS
        ? new SplittableRandom(shared.nextLong())
        : shared;
  }

  /** A generator for one thread that is as unpredictable as the shared one. */
  static RandomGenerator unpredictable(RandomGenerator shared, int rows) {
    return shared instanceof SecureRandom && rows >= LEAST_ROWS ? new KeyStream(shared) : shared;
  }

  /** AES in counter mode with a random key. */
  private static final class KeyStream implements RandomGenerator {
    private final byte[] zeros = new byte[512];
    private final byte[] drawn = new byte[zeros.length];
    private final Cipher cipher;
    private int at = drawn.length;

    KeyStream(RandomGenerator seeds) {
      byte[] seed = new byte[32];
      seeds.nextBytes(seed);
      try {
        cipher = Cipher.getInstance("AES/CTR/NoPadding");
        cipher.init(
            Cipher.ENCRYPT_MODE,
            new SecretKeySpec(seed, 0, 16, "AES"),
            new IvParameterSpec(seed, 16, 16));
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException("this JRE lacks AES", e);
      }
    }

    @Override
    public long nextLong() {
      if (at == drawn.length) {
        refill();
      }
      at += Long.BYTES;
      return ByteScans.word(drawn, at - Long.BYTES);
    }

    private void refill() {
      try {
        at = drawn.length - cipher.update(zeros, 0, zeros.length, drawn);
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException("AES has failed", e);
      }
      if (at != 0) {
        throw new IllegalStateException("AES has held bytes back");
      }
    }
  }
}
