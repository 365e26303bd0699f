package io.coppice.simulation.model;

import io.coppice.base.error.EngineException;
import io.coppice.engine.Engine;
import io.coppice.engine.Table;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.AttachTable;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.Detach;
import io.coppice.language.statement.Drop;
import io.coppice.language.statement.ExchangeTables;
import io.coppice.language.statement.OptimizeTable;
import io.coppice.language.statement.Rename;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TruncateTable;
import io.coppice.language.statement.UpdateRows;
import io.coppice.parts.row.RowCursor;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.simulation.SimReplica;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Runs one line on one machine. */
final class Client {
  /** The methods of the Java API that a line with {@code java} reaches. */
  static final List<String> JAVA_ROUTES =
      List.of(
          "Engine.alterTable",
          "Engine.deleteRows",
          "Engine.updateRows",
          "Engine.optimizeTable",
          "Engine.truncateTable",
          "Engine.renameTables",
          "Engine.exchangeTables",
          "Engine.dropTables",
          "Engine.detachTable",
          "Engine.attachTable",
          "Engine.createTable",
          "Backups.run");

  final ModelRun run;
  final Machines machines;
  final SimReplica machine;
  final Engine engine;
  final Line line;
  final Session session;

  /** The rows that the effect needs and the model cannot know, because they depend on a lag. */
  List<Map<String, Long>> observed = List.of();

  /** Whether the line has taken effect in part, whatever error follows. */
  boolean changed;

  /** The thread of its running call. */
  Optional<Thread> thread = Optional.empty();

  /** The line does not apply in this situation, as after the removal of an earlier line. */
  static final class Skipped extends RuntimeException {
    Skipped() {
      super(null, null, false, false);
    }
  }

  /** Calls of the Java API. */
  interface Work {
    void run(Engine engine) throws IOException;
  }

  Client(ModelRun run, SimReplica machine, Line line, Session session) {
    this.run = run;
    this.machines = run.machines;
    this.machine = machine;
    this.engine = machine.engine();
    this.line = line;
    this.session = session;
  }

  /** Whether the engine still runs that the line has reached. */
  boolean isConnected() {
    return machine.up() && machine.engine().equals(engine);
  }

  void skipUnless(boolean applies) {
    if (!applies) {
      throw new Skipped();
    }
  }

  String get(String placeholder) {
    return line.get(placeholder);
  }

  int number(String placeholder) {
    return Integer.parseInt(get(placeholder));
  }

  Table table() {
    return machine.engine().table(get("table"));
  }

  /** Sends the line's text. */
  void send() {
    send(line.text());
  }

  void send(String statement) {
    if (line.java()) {
      call(engine -> sendInJava(engine, Parser.statement(statement)));
    } else {
      call(engine -> session.execute(statement).close());
    }
  }

  void call(Work work) {
    machine.call(
        Machines.TIMEOUT,
        engine -> {
          thread = Optional.of(Thread.currentThread());
          try {
            work.run(engine);
          } finally {
            thread = Optional.empty();
          }
          return true;
        });
  }

  /** The rows of a query; the line is skipped if the machine refuses it. */
  List<Map<String, Long>> read(String query) {
    try {
      return machine.call(Machines.TIMEOUT, engine -> rows(session, query));
    } catch (EngineException e) {
      throw new Skipped();
    }
  }

  static List<Map<String, Long>> rows(Session session, String query) throws IOException {
    try (QueryResult result = session.execute(query);
        RowCursor cursor = result.rows()) {
      return rows(cursor);
    }
  }

  static List<Map<String, Long>> rows(RowCursor cursor) throws IOException {
    List<Map<String, Long>> rows = new ArrayList<>();
    while (cursor.next()) {
      Map<String, Long> row = new TreeMap<>();
      for (int i = 0; i < cursor.names().size(); i++) {
        row.put(cursor.names().get(i), cursor.isNull(i) ? Row.NULL : cursor.getLong(i));
      }
      rows.add(row);
    }
    return rows;
  }

  private static void sendInJava(Engine engine, Statement statement) {
    if (statement instanceof Alter alter) {
      engine.alterTable(alter);
    } else if (statement instanceof DeleteRows delete) {
      engine.deleteRows(delete);
    } else if (statement instanceof UpdateRows update) {
      engine.updateRows(update);
    } else if (statement instanceof OptimizeTable optimize) {
      // The method returns the reason if it has merged nothing; the rows tell that too.
      var unused = engine.optimizeTable(optimize);
    } else if (statement instanceof TruncateTable truncate) {
      engine.truncateTable(truncate.table(), false);
    } else if (statement instanceof Rename rename) {
      engine.renameTables(rename.pairs());
    } else if (statement instanceof ExchangeTables exchange) {
      engine.exchangeTables(exchange.first(), exchange.second());
    } else if (statement instanceof Drop drop) {
      engine.dropTables(drop.names(), true, false);
    } else if (statement instanceof Detach detach) {
      engine.detachTable(detach.name(), false, false);
    } else if (statement instanceof AttachTable attach) {
      engine.attachTable(attach.table(), false);
    } else if (statement instanceof CreateTable create) {
      engine.createTable(create);
    } else if (statement instanceof Backup backup) {
      engine.backups().run(backup);
    } else {
      throw new IllegalArgumentException("Engine has no method for " + statement.text());
    }
  }
}
