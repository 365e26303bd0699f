package io.coppice.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.time.SimTime;
import io.coppice.coordination.MultiResult.Committed;
import io.coppice.coordination.MultiResult.Reason;
import io.coppice.coordination.MultiResult.Refused;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What every coordinator does. Each test has an empty tree. */
@Timeout(180)
abstract class CoordinatorContract {
  Ensemble ensemble;
  Coordinator session;

  abstract Ensemble connect();

  /** Lets {@link #session} expire on the servers. */
  abstract void expire();

  @BeforeEach
  void open() {
    ensemble = connect();
    session = ensemble.session();
  }

  @AfterEach
  void close() {
    ensemble.close();
  }

  List<String> commit(Op... ops) {
    return ((Committed) session.multi(List.of(ops))).paths();
  }

  static void awaitGone(Coordinator witness, String path) throws InterruptedException {
    Semaphore changed = new Semaphore(0);
    while (witness.read(List.of(Read.data(path).watched(changed::release))).get(0).isPresent()) {
      changed.acquire();
    }
  }

  @Test
  void aRefusalNamesItsOperationLeavesNothingAndHoldsUpNoOther() {
    commit(Op.create("/a", ""), Op.create("/log", ""));
    Op next = Op.create(Op.Kind.CREATE_SEQUENTIAL, "/log/n-", "");
    assertThat(
            session.pipeline(
                List.of(
                    List.of(next, Op.checkAbsent("/b"), Op.checkAbsent("/a")),
                    List.of(),
                    List.of(Op.checkAbsent("/b"), next))))
        .containsExactly(
            new Refused(2, Reason.NODE_EXISTS),
            new Committed(List.of()),
            new Committed(List.of("/b", "/log/n-0000000000")));
    assertThat(session.children("/")).containsExactly("a", "log");
  }

  @Test
  void aWatchFiresOnceHoweverOftenItWasLeftAndIsNotLeftOnNothing() throws InterruptedException {
    commit(Op.create("/a", ""), Op.create("/last", ""));
    List<String> fired = new CopyOnWriteArrayList<>();
    Runnable data = () -> fired.add("data");
    Semaphore last = new Semaphore(0);
    session.read(
        List.of(
            Read.data("/a").watched(data),
            Read.data("/a").watched(data),
            Read.children("/a").watched(() -> fired.add("children")),
            Read.data("/a/b").watched(() -> fired.add("absent")),
            Read.children("/last").watched(last::release)));
    commit(Op.checkAbsent("/a/b"));
    commit(Op.set("/a", "1"));
    commit(Op.set("/a", "2"), Op.delete("/last"));
    last.acquire();
    assertThat(fired).containsExactly("children", "data");
  }

  @Test
  void anExpiredSessionFiresItsWatchesFailsAllCallsAndIsFollowedByANewOne()
      throws InterruptedException {
    commit(Op.create("/a", ""), Op.create(Op.Kind.CREATE_EPHEMERAL, "/alive", ""));
    assertThat(session.get("/alive").orElseThrow().ephemeralOwner()).isEqualTo(session.sessionId());
    assertThat(ensemble.session()).isSameAs(session);
    Semaphore fired = new Semaphore(0);
    session.read(List.of(Read.data("/a").watched(fired::release)));
    expire();
    fired.acquire();
    assertThat(session.ended()).isTrue();
    assertThat(session.multi(List.of(Op.delete("/a")))).isInstanceOf(MultiResult.Unknown.class);
    assertThatThrownBy(() -> session.get("/a")).isInstanceOf(SessionLostException.class);
    assertThatThrownBy(session::sync).isInstanceOf(SessionLostException.class);
    assertThat(ensemble.session().sessionId()).isNotEqualTo(session.sessionId());
    assertThat(ensemble.session().children("/")).containsExactly("a");
  }

  @Test
  void closingTakesEphemeralNodesAway() {
    commit(Op.create(Op.Kind.CREATE_EPHEMERAL_SEQUENTIAL, "/", ""));
    ensemble.close();
    assertThatThrownBy(ensemble::session).isInstanceOf(SessionLostException.class);
    try (Ensemble other = connect()) {
      assertThat(other.session().children("/")).isEmpty();
    }
  }

  @Test
  void tooLargeARequestIsNotSentButItsPiecesAreAndLargeAnswersCome() {
    List<Op> ops =
        IntStream.range(0, 1500)
            .mapToObj(i -> Op.create("/" + "n".repeat(1000) + i, "" + i))
            .toList();
    assertThatThrownBy(() -> session.pipeline(List.of(ops.subList(0, 1), ops)))
        .hasMessageContaining("jute.maxbuffer");
    assertThat(session.pipeline(Op.split(ops, session.requestLimitBytes())))
        .hasSize(2)
        .hasOnlyElementsOfType(Committed.class);
    assertThat(session.children("/")).hasSize(1500).isSorted();
    assertThat(session.read(ops.stream().map(op -> Read.data(op.path())).toList()))
        .map(node -> Integer.valueOf(node.orElseThrow().text()))
        .isEqualTo(IntStream.range(0, 1500).boxed().toList());
  }

  @Test
  void whatIsNoPathIsRefusedAndTheSessionGoesOn() {
    for (String path :
        List.of("", "a", "/a/", "//", "/a//b", "/.", "/a/../b", "/a\nb", "/\ud83d\ude00")) {
      assertThat(session.multi(List.of(Op.create("/a", ""), Op.create(path, ""))))
          .as(path)
          .isEqualTo(new Refused(1, Reason.BAD_ARGUMENTS));
      assertThatThrownBy(() -> session.get(path)).hasMessageContaining("expected a path");
    }
    assertThat(commit(Op.create("/...", ""), Op.create("/.\u00e4 b", ""))).hasSize(2);
  }

  @Test
  void anInterruptedThreadGetsItsAnswerAndStaysInterrupted() {
    Thread.currentThread().interrupt();
    assertThat(commit(Op.create("/a", ""))).containsExactly("/a");
    assertThat(Thread.interrupted()).isTrue();
  }

  @Test
  void aCallLogCountsAllAndKeepsWithinItsLimits() {
    SimTime time = new SimTime(0);
    CallLog log = new CallLog(ensemble, time, 4, Duration.ofMinutes(1));
    assertThat(log.session()).isSameAs(log.session());
    log.session()
        .pipeline(
            List.of(List.of(Op.create("/a", "")), List.of(Op.set("/a", ""), Op.check("/a", 7))));
    time.advance(Duration.ofSeconds(40));
    log.session().read(List.of(Read.children("/a"), Read.data("/b")));
    assertThat(log.counts()).isEqualTo(new CallLog.Counts(2, 2, 2));
    assertThat(log.recent())
        .map(entry -> entry.operation() + " " + entry.outcome())
        .containsExactly("SET ROLLED_BACK", "CHECK BAD_VERSION", "LIST OK", "GET NO_NODE");
    time.advance(Duration.ofSeconds(40));
    assertThat(log.recent()).map(CallLog.Entry::path).containsExactly("/a", "/b");
  }

  @Test
  void sequenceNumbersCountCreationsAlone() {
    commit(Op.create("/a", ""), Op.delete("/a"), Op.checkAbsent("/a"));
    assertThat(
            SequentialName.number(commit(Op.create(Op.Kind.CREATE_SEQUENTIAL, "/n7", "")).get(0)))
        .isEqualTo(2);
    assertThatThrownBy(() -> SequentialName.number("12")).hasMessageContaining("ten digits");
  }
}
