package io.coppice.coordination;

import java.util.List;

/** What came of a transaction: an answer, a refusal, or silence. */
public sealed interface MultiResult {
  /**
   * All was carried out.
   *
   * @param paths one for each operation; that of a sequential node with its number
   */
  record Committed(List<String> paths) implements MultiResult {
    public Committed {
      paths = List.copyOf(paths);
    }
  }

  /**
   * Nothing was carried out.
   *
   * @param index of the first operation that could not be
   */
  record Refused(int index, Reason reason) implements MultiResult {}

  /** It was carried out, or was not, or will be. The session is over. */
  record Unknown(String why) implements MultiResult {}

  /** Why an operation could not be carried out. */
  enum Reason {
    NO_NODE,
    NODE_EXISTS,
    BAD_VERSION,
    NOT_EMPTY,
    NO_CHILDREN_FOR_EPHEMERALS,
    NO_AUTH,
    BAD_ARGUMENTS
  }
}
