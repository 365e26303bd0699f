package io.coppice.simulation.model;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.engine.Durability;
import io.coppice.engine.EngineConfig;
import java.util.List;
import java.util.function.UnaryOperator;

/** Ways to break the engine from outside, which the model test must notice. */
enum PlantedFault {
  NONE,

  /** Nothing is synced. */
  NO_SYNCS {
    @Override
    EngineConfig configure(EngineConfig config) {
      return config.withDurability(Durability.FAST);
    }
  },

  /** An insert or a commit stores no deduplication ids. */
  NO_IDS {
    @Override
    Coordinator decorate(Coordinator session) {
      return without(session, "CREATE /\\w+/deduplication_hashes/.*");
    }
  },

  /** ATTACH does not record which detached rows are back. */
  UNRECORDED_ATTACH {
    @Override
    Coordinator decorate(Coordinator session) {
      return without(session, ".*_attached/.*/part-.*");
    }
  },

  /** A statement does not ask the other replicas to write the rows that they have acknowledged. */
  UNASKED_REPLICAS {
    @Override
    Coordinator decorate(Coordinator session) {
      return without(session, "(?si).*SET.*coppice_v1_queued_.*");
    }
  },

  /** The log entries of a commit do not say that they belong together. */
  UNLISTED_TRANSACTION {
    @Override
    Coordinator decorate(Coordinator session) {
      return changing(
          session,
          op ->
              op.path().endsWith("/log/log-")
                  ? new Op(
                      op.kind(),
                      op.path(),
                      new String(op.data(), UTF_8)
                          .replace("coppice_v1_transaction", "other")
                          .getBytes(UTF_8),
                      op.version())
                  : op);
    }
  };

  EngineConfig configure(EngineConfig config) {
    return config;
  }

  Coordinator decorate(Coordinator session) {
    return session;
  }

  private static Coordinator without(Coordinator session, String operations) {
    return changing(session, op -> op.toString().matches(operations) ? Op.check("/", Op.ANY) : op);
  }

  private static Coordinator changing(Coordinator sound, UnaryOperator<Op> change) {
    return new ForwardingCoordinator(sound) {
      @Override
      public List<MultiResult> pipeline(List<List<Op>> transactions) {
        return super.pipeline(
            transactions.stream().map(ops -> ops.stream().map(change).toList()).toList());
      }
    };
  }
}
