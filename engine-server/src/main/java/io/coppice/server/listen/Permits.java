package io.coppice.server.listen;

import java.util.concurrent.Semaphore;

/** A semaphore whose size can change while permits are taken. Thread-safe. */
public final class Permits extends Semaphore {
  private static final long serialVersionUID = 1;

  private int size;

  public Permits(int size) {
    super(size);
    this.size = size;
  }

  /** How many there are, taken or not. */
  public synchronized int size() {
    return size;
  }

  /** Permits that are taken stay so, also beyond the new size. */
  public synchronized void resize(int other) {
    if (other > size) {
      release(other - size);
    } else {
      reducePermits(size - other);
    }
    size = other;
  }
}
