package io.coppice.coordination;

import java.util.List;
import java.util.Optional;

/** Passes all calls on to a session; for those who want to see or change some of them. */
public abstract class ForwardingCoordinator implements Coordinator {
  /** Where calls go. */
  protected final Coordinator session;

  protected ForwardingCoordinator(Coordinator session) {
    this.session = session;
  }

  @Override
  public List<MultiResult> pipeline(List<List<Op>> transactions) {
    return session.pipeline(transactions);
  }

  @Override
  public List<Optional<Znode>> read(List<Read> reads) {
    return session.read(reads);
  }

  @Override
  public void sync() {
    session.sync();
  }

  @Override
  public long sessionId() {
    return session.sessionId();
  }

  @Override
  public boolean ended() {
    return session.ended();
  }

  @Override
  public int requestLimitBytes() {
    return session.requestLimitBytes();
  }
}
