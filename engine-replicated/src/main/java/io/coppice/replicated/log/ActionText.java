package io.coppice.replicated.log;

import io.coppice.base.check.Check;
import io.coppice.language.text.ByteText;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.log.Action.AlterMetadata;
import io.coppice.replicated.log.Action.AttachPart;
import io.coppice.replicated.log.Action.ClearColumn;
import io.coppice.replicated.log.Action.ClearIndex;
import io.coppice.replicated.log.Action.DropRange;
import io.coppice.replicated.log.Action.GetPart;
import io.coppice.replicated.log.Action.MergeParts;
import io.coppice.replicated.log.Action.MutatePart;
import io.coppice.replicated.log.Action.ReplaceRange;
import io.coppice.replicated.log.Action.SyncPinnedPartUuids;
import io.coppice.replicated.log.Action.Unknown;
import io.coppice.replicated.znode.ZnodeText;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * The lines of an action in a log entry. A slash stands for a line feed, braces for what may be
 * absent.
 *
 * <pre>
 * get / PART
 * attach / PART / part_checksum: HEX
 * merge / SOURCE / … / into / PART {/ deduplicate: 0} {/ merge_type: 2} {/ into_uuid: UUID}
 *     {/ deduplicate_by_columns: 'a','b'} {/ cleanup: 1} {/ apply_patches: COUNT / PATCH / …}
 * mutate / SOURCE / to / PART {/ to_uuid / UUID} {/ alter_version / N}
 * drop / RANGE                          or detach
 * clear_column / NAME / from / RANGE    or clear_index
 * REPLACE_RANGE / drop_range_name: RANGE / from_database: D / from_table: T / source_parts: ['P']
 *     / new_parts: ['P'] / part_checksums: ['HEX'] / columns_version: N
 * alter / alter_version / N / have_mutation / 0 / columns_str_size: / BYTES / TEXT
 *     / metadata_str_size: / BYTES / TEXT
 * sync_pinned_part_uuids / (an empty line)
 * </pre>
 */
final class ActionText {
  private static final int WITH_DEDUPLICATE_BY = 6;

  private ActionText() {}

  /** Reads the lines that an action must have. */
  static Action read(ZnodeText in) {
    String word = in.until('\n');
    return switch (word) {
      case "get" -> new GetPart(in.part());
      case "attach" -> new AttachPart(in.part(), in.expect("part_checksum: ").line());
      case "merge" -> {
        List<PartName> sources = new ArrayList<>();
        while (!in.skip("into\n")) {
          sources.add(in.part());
        }
        yield new MergeParts(sources, in.part(), false, List.of(), false, 1, List.of());
      }
      case "mutate" -> new MutatePart(in.part(), in.expect("to\n").part(), -1);
      case "drop", "detach" -> new DropRange(in.part(), word.equals("detach"));
      case "clear_column" ->
          new ClearColumn(ZnodeText.unescape(in.line()), in.expect("from\n").part());
      case "clear_index" ->
          new ClearIndex(ZnodeText.unescape(in.line()), in.expect("from\n").part());
      case "REPLACE_RANGE" ->
          new ReplaceRange(
              in.expect("drop_range_name: ").part(),
              ZnodeText.unescape(in.expect("from_database: ").line()),
              ZnodeText.unescape(in.expect("from_table: ").line()),
              in.expect("source_parts: [").quoted().stream().map(ZnodeText::partName).toList(),
              in.expect("]\nnew_parts: [").quoted().stream().map(ZnodeText::partName).toList(),
              in.expect("]\npart_checksums: [").quoted(),
              in.expect("]\ncolumns_version: ").version());
      case "alter" ->
          new AlterMetadata(
              in.expect("alter_version\n").version(),
              in.expect("have_mutation\n").flag(),
              in.expect("columns_str_size:\n").sized(),
              in.expect("metadata_str_size:\n").sized());
      case "sync_pinned_part_uuids" -> new SyncPinnedPartUuids();
      case "clone_part_from_shard" ->
          new Unknown("CLONE_PART_FROM_SHARD", "moving parts between shards is not supported");
      default ->
          new Unknown(
              word.toUpperCase(Locale.ROOT),
              "log entries of type '" + word + "' are not known; upgrade this replica");
    };
  }

  /** Reads one of the fields that may follow, or passes a line that is not known. */
  static Action readOptional(ZnodeText in, Action action) {
    if (action instanceof MergeParts merge) {
      return readOfMerge(in, merge);
    }
    if (action instanceof MutatePart mutate && in.skip("alter_version\n")) {
      return new MutatePart(mutate.source(), mutate.part(), in.version());
    }
    in.line();
    return action;
  }

  private static MergeParts readOfMerge(ZnodeText in, MergeParts merge) {
    boolean deduplicate = merge.deduplicate();
    List<String> by = merge.deduplicateBy();
    boolean cleanup = merge.cleanup();
    int type = merge.mergeType();
    List<PartName> patches = merge.patches();
    if (in.skip("deduplicate: ")) {
      deduplicate = in.flag();
    } else if (in.skip("merge_type: ")) {
      type = in.count();
    } else if (in.skip("deduplicate_by_columns: ")) {
      by = in.quoted();
      in.expect("\n");
    } else if (in.skip("cleanup: ")) {
      cleanup = in.flag();
    } else if (in.skip("apply_patches: ")) {
      patches = new ArrayList<>();
      for (int left = in.count(); left > 0; left--) {
        patches.add(in.part());
      }
    } else {
      in.line();
    }
    return new MergeParts(merge.sources(), merge.part(), deduplicate, by, cleanup, type, patches);
  }

  /** The version in the first line. Servers add most of what is new without raising it. */
  static int version(Action action) {
    return action instanceof MergeParts merge && !merge.deduplicateBy().isEmpty()
        ? WITH_DEDUPLICATE_BY
        : ZnodeText.CLASSIC_VERSION;
  }

  /** The lowest pin under which the action can be written. */
  static int leastPin(Action action) {
    boolean newer =
        action instanceof AlterMetadata
            || action instanceof ClearIndex
            || action instanceof SyncPinnedPartUuids
            || (action instanceof MutatePart mutate && mutate.alterVersion() >= 0)
            || (action instanceof MergeParts merge
                && (merge.cleanup() || !merge.patches().isEmpty()));
    return Math.max(version(action), ZnodeText.CLASSIC_VERSION + (newer ? 1 : 0));
  }

  static String write(Action action, boolean classic) {
    if (action instanceof GetPart get) {
      return lines("get", get.part());
    }
    if (action instanceof AttachPart attach) {
      return classic
          ? lines("get", attach.part())
          : lines("attach", attach.part(), "part_checksum: " + attach.checksum());
    }
    if (action instanceof MergeParts merge) {
      return writeMerge(merge, classic);
    }
    if (action instanceof MutatePart mutate) {
      return lines("mutate", mutate.source(), "to", mutate.part())
          + (mutate.alterVersion() < 0 ? "" : lines("alter_version", mutate.alterVersion()));
    }
    if (action instanceof DropRange drop) {
      return lines(drop.detach() ? "detach" : "drop", drop.range());
    }
    if (action instanceof ClearColumn clear) {
      return lines("clear_column", ZnodeText.escape(clear.column()), "from", clear.range());
    }
    if (action instanceof ClearIndex clear) {
      return lines("clear_index", ZnodeText.escape(clear.index()), "from", clear.range());
    }
    if (action instanceof ReplaceRange replace) {
      return lines(
          "REPLACE_RANGE",
          "drop_range_name: " + replace.dropRange(),
          "from_database: " + ZnodeText.escape(replace.fromDatabase()),
          "from_table: " + ZnodeText.escape(replace.fromTable()),
          "source_parts: [" + quoted(replace.sourceParts()) + "]",
          "new_parts: [" + quoted(replace.newParts()) + "]",
          "part_checksums: [" + quoted(replace.checksums()) + "]",
          "columns_version: " + replace.columnsVersion());
    }
    if (action instanceof AlterMetadata alter) {
      return lines("alter", "alter_version", alter.alterVersion())
          + lines("have_mutation", alter.haveMutation() ? 1 : 0)
          + lines("columns_str_size:", ByteText.bytes(alter.columns()).length, alter.columns())
          + lines("metadata_str_size:", ByteText.bytes(alter.metadata()).length, alter.metadata());
    }
    Check.argument(action instanceof SyncPinnedPartUuids, "%s has no text", action);
    return lines("sync_pinned_part_uuids", "");
  }

  private static String writeMerge(MergeParts merge, boolean classic) {
    StringBuilder out = new StringBuilder("merge\n").append(lines(merge.sources().toArray()));
    out.append(lines("into", merge.part(), "deduplicate: " + (merge.deduplicate() ? 1 : 0)));
    if (merge.mergeType() != 1 && !classic) {
      out.append(lines("merge_type: " + merge.mergeType()));
    }
    if (!merge.deduplicateBy().isEmpty()) {
      out.append(lines("deduplicate_by_columns: " + quoted(merge.deduplicateBy())));
    }
    if (merge.cleanup()) {
      out.append("cleanup: 1\n");
    }
    if (!merge.patches().isEmpty()) {
      out.append(lines("apply_patches: " + merge.patches().size()));
      out.append(lines(merge.patches().toArray()));
    }
    return out.toString();
  }

  private static String lines(Object... values) {
    StringBuilder out = new StringBuilder();
    for (Object value : values) {
      out.append(value).append('\n');
    }
    return out.toString();
  }

  private static String quoted(List<?> values) {
    return values.stream()
        .map(value -> "'" + ZnodeText.escape(value.toString()) + "'")
        .collect(Collectors.joining(","));
  }
}
