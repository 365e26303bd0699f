package io.coppice.keeper.state;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Finds the znodes in which two trees differ, descending only into subtrees whose digests do. */
public final class TreeDiff {
  private TreeDiff() {}

  /** One line for each difference. Both trees must keep a digest. */
  public static List<String> between(Tree first, Tree second) {
    List<String> lines = new ArrayList<>();
    compare("/", first.root, second.root, lines);
    for (String name : names(first.sessions(), second.sessions())) {
      Session one = first.sessions().get(name);
      Session other = second.sessions().get(name);
      if (one == null || other == null) {
        lines.add("session 0x" + name + onlyIn(one));
      } else if (one.computeHash() != other.computeHash()) {
        lines.add("session 0x" + name + ": differs");
      }
    }
    return lines;
  }

  private static Set<String> names(NameMap<?> first, NameMap<?> second) {
    Set<String> names = new TreeSet<>();
    first.forEach(value -> names.add(value.name()));
    second.forEach(value -> names.add(value.name()));
    return names;
  }

  private static String onlyIn(Object first) {
    return first != null ? ": only in the first" : ": only in the second";
  }

  private static void compare(String path, Znode first, Znode second, List<String> lines) {
    if (first == null || second == null) {
      int below = (first != null ? first : second).descendantCount;
      lines.add(path + onlyIn(first) + (below == 0 ? "" : ", with " + below + " znodes below it"));
    } else if (first.subtreeDigest != second.subtreeDigest) {
      if (first.hash != second.hash) {
        lines.add(path + ": " + String.join(", ", fields(first, second)));
      }
      for (String name : names(first.children, second.children)) {
        compare(
            Tree.childOf(path, name), first.children.get(name), second.children.get(name), lines);
      }
    }
  }

  private static List<String> fields(Znode first, Znode second) {
    List<String> fields = new ArrayList<>();
    if (!Arrays.equals(first.data, second.data)) {
      fields.add("data (" + first.dataLength() + " and " + second.dataLength() + " bytes)");
    }
    if (!first.acl.equals(second.acl)) {
      fields.add("ACL");
    }
    number(fields, "version", first.version, second.version);
    number(fields, "aversion", first.aclVersion, second.aclVersion);
    number(fields, "sequence counter", first.sequence, second.sequence);
    number(fields, "children", first.children.size(), second.children.size());
    number(fields, "czxid", first.createdZxid, second.createdZxid);
    number(fields, "mzxid", first.modifiedZxid, second.modifiedZxid);
    number(fields, "pzxid", first.childrenZxid, second.childrenZxid);
    number(fields, "ctime", first.createdMillis, second.createdMillis);
    number(fields, "mtime", first.modifiedMillis, second.modifiedMillis);
    number(fields, "owner", first.owner, second.owner);
    return fields;
  }

  private static void number(List<String> fields, String name, long first, long second) {
    if (first != second) {
      fields.add(name + " (" + first + " and " + second + ")");
    }
  }
}
