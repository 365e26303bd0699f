package io.coppice.replicated.znode;

/**
 * The value of {@code replicas/R/host}: a line {@code name: value} for each of host, port,
 * tcp_port, database, table and scheme. The oldest servers leave the last one out. Immutable.
 *
 * @param port where parts are fetched
 * @param tcpPort where queries are taken
 */
public record ReplicaAddress(
    String host, int port, int tcpPort, String database, String table, String scheme) {
  /** Reads the text; an EngineException says what is wrong with it. */
  public static ReplicaAddress parse(String text) {
    ZnodeText in = new ZnodeText(text, "address of a replica in ZooKeeper");
    return new ReplicaAddress(
        ZnodeText.unescape(in.expect("host: ").line()),
        in.expect("port: ").count(),
        in.expect("tcp_port: ").count(),
        ZnodeText.unescape(in.expect("database: ").line()),
        ZnodeText.unescape(in.expect("table: ").line()),
        in.skip("scheme: ") ? ZnodeText.unescape(in.line()) : "http");
  }

  /** The text of the znode. */
  public String text() {
    return String.join(
        "\n",
        "host: " + ZnodeText.escape(host),
        "port: " + port,
        "tcp_port: " + tcpPort,
        "database: " + ZnodeText.escape(database),
        "table: " + ZnodeText.escape(table),
        "scheme: " + ZnodeText.escape(scheme),
        "");
  }
}
