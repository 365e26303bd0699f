package io.coppice.readme;

import io.coppice.engine.Appender;
import io.coppice.engine.Engine;
import io.coppice.query.Session;
import java.nio.file.Path;

/** The first program of docs/java/java.md, which a test compares with this file. */
public class LateFlights {
  public static void main(String[] arguments) throws Exception {
    record Late(String origin, long flights) {}
    try (Engine engine = Engine.open(Path.of(arguments[0]))) { // a new data directory
      Session session = new Session(engine);
      String columns = "(origin String, delay Int16)";
      session.update("CREATE TABLE f " + columns + " ENGINE = MergeTree ORDER BY origin");
      try (Appender flights = engine.table("f").appender()) {
        flights.append("SFO", 75);
        flights.append("JFK", 3);
        flights.append("SFO", 90);
      } // the rows are durable now
      String sql = "SELECT origin, count() AS flights FROM f WHERE delay > ? GROUP BY origin";
      for (Late late : session.query(Late.class, sql, 60)) {
        System.out.println(late.flights() + " late flights from " + late.origin());
      }
    }
  }
}
