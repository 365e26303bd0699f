package io.coppice.parts.scan;

import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.language.expression.Expression;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.parts.compress.Decompressor;
import io.coppice.parts.predicate.Predicate;
import io.coppice.parts.search.TextIndex;
import io.coppice.parts.search.TokenQueries;
import io.coppice.parts.search.TokenQuery;
import io.coppice.parts.textindex.TextIndexReader;
import io.coppice.parts.textindex.Tokenizer;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.arrow.memory.BufferAllocator;
import org.roaringbitmap.RoaringBitmap;

/**
 * Answers as much of a filter as the text indexes of a part can, row by row. What they answer
 * exactly is taken out of the filter, so that its columns are not read.
 *
 * <p>Confined to the thread that plans a scan. Its readers may then call {@link #found}.
 */
final class TextFilter {
  /** EXPLAIN lists up to so many tokens. */
  private static final int MAX_SHOWN = 50;

  private final Predicate condition;
  private final TokenQueries queries;
  private final BiPredicate<TextIndex, LoadedPart> usable;
  private final Function<Expression, RowFilter> rest;
  private final MarkCache cache;
  private final BrokenTexts brokenTexts;
  private final BufferAllocator allocator;
  private final Map<TextIndex, List<TokenQuery>> asked = new LinkedHashMap<>();
  private final Map<Expression, RowFilter> compiled = new HashMap<>();
  private final Map<Integer, FoundRows> found = new HashMap<>();
  private boolean disjunctive;

  /**
   * @param usable whether an index that a part has tells of the values that the scan sees
   * @param rest compiles what is left of the filter
   */
  TextFilter(
      TokenQueries queries,
      BiPredicate<TextIndex, LoadedPart> usable,
      Function<Expression, RowFilter> rest,
      Map<String, DataType> types,
      MarkCache cache,
      BufferAllocator allocator) {
    this.brokenTexts = new BrokenTexts(types, cache, allocator);
    this.condition = queries.filter();
    this.queries = queries;
    this.usable = usable;
    this.rest = rest;
    this.cache = cache;
    this.allocator = allocator;
    queries.all().forEach(search -> note(search.query()));
  }

  private void note(TokenQuery query) {
    if (query instanceof TokenQuery.AllOf all) {
      all.queries().forEach(this::note);
    } else if (query instanceof TokenQuery.AnyOf any) {
      disjunctive = true;
      any.queries().forEach(this::note);
    } else if (query instanceof TokenQuery.Characters characters) {
      note(characters.tokens());
    } else {
      asked.computeIfAbsent(indexOf(query), index -> new ArrayList<>()).add(query);
    }
  }

  private static TextIndex indexOf(TokenQuery lookup) {
    return lookup instanceof TokenQuery.Tokens tokens
        ? tokens.index()
        : ((TokenQuery.Piece) lookup).index();
  }

  /** What was found in a part; empty if the whole filter is to be asked of all its rows. */
  Optional<FoundRows> found(VirtualColumns.Place place) {
    return Optional.ofNullable(found.get(place.index()));
  }

  /**
   * Searches the granules that were chosen, and leaves out those without a row.
   *
   * @param explaining whether to report what each index leaves
   */
  Pruning.Choice narrow(VirtualColumns.Place place, Pruning.Choice chosen, boolean explaining)
      throws IOException {
    LoadedPart part = place.part();
    List<GranuleRange> ranges = chosen.ranges();
    List<IndexReport> steps = new ArrayList<>(chosen.steps());
    try (Searching searching = new Searching(part)) {
      int left = asked.size();
      for (TextIndex index : asked.keySet()) {
        int before = GranuleRange.count(ranges);
        if (before > 0) {
          searching.open(index);
        }
        if ((--left == 0 || explaining) && before > 0 && !searching.readers.isEmpty()) {
          FoundRows rows = searching.filter(chosen.ranges());
          found.put(place.index(), rows);
          ranges = FoundRows.granules(rows.rows(), part);
        }
        if (explaining) {
          steps.add(
              IndexReport.ofSkipIndex(
                  index.declared(), text(index), before, GranuleRange.count(ranges)));
        }
      }
    }
    return new Pruning.Choice(
        ranges, chosen.afterPartition(), chosen.afterKey(), chosen.certain(), steps);
  }

  /** What is asked of an index, as ClickHouse's EXPLAIN prints it. */
  private String text(TextIndex index) {
    List<byte[]> all = new ArrayList<>();
    boolean any = disjunctive || hasOr(condition);
    for (TokenQuery query : asked.get(index)) {
      if (query instanceof TokenQuery.Tokens tokens) {
        all.addAll(tokens.tokens());
        any |= !tokens.all();
      }
    }
    List<byte[]> tokens = Tokenizer.distinct(all);
    return "(mode: "
        + (any ? "Any" : "All")
        + "; tokens: ["
        + (tokens.size() > MAX_SHOWN
            ? "... " + tokens.size() + " tokens ..."
            : tokens.stream()
                .map(token -> '"' + ByteText.of(token) + '"')
                .collect(Collectors.joining(", ")))
        + "])";
  }

  private static boolean hasOr(Predicate node) {
    return node instanceof Predicate.Or
        || (!(node instanceof Predicate.Not)
            && node.operands().stream().anyMatch(TextFilter::hasOr));
  }

  /** Whether an index knows something of a condition. */
  private boolean asks(Predicate node) {
    return node.nodes().anyMatch(one -> queries.search(one).isPresent());
  }

  private FoundRows.Rest filtered(Expression node) {
    return new FoundRows.Filtered(compiled.computeIfAbsent(node, rest));
  }

  /** Of some wanted rows, those that a query gives; more if it could not be asked whole. */
  private record Answer(RoaringBitmap rows, boolean whole) {}

  private final class Searching implements Closeable {
    private final LoadedPart part;
    private final Decompressor decompressor = new Decompressor(allocator);
    private final Map<TextIndex, TextIndexFiles> files = new HashMap<>();
    private final Map<TextIndex, TextIndexReader> readers = new HashMap<>();

    Searching(LoadedPart part) {
      this.part = part;
    }

    void open(TextIndex index) throws IOException {
      Optional<TextIndexFiles> there =
          TextIndexFiles.find(part, index.name(), decompressor)
              .filter(any -> usable.test(index, part));
      if (there.isPresent()) {
        files.put(index, there.get());
        try {
          cache
              .textIndex(part, there.get())
              .ifPresent(header -> readers.put(index, there.get().reader(header)));
        } catch (EngineException e) {
          throw part.unreadableIndex(index.name(), e);
        }
      }
    }

    FoundRows filter(List<GranuleRange> ranges) throws IOException {
      return search(condition, rowsOf(ranges), false);
    }

    /**
     * Of some wanted rows, those that may pass a condition.
     *
     * @param negated whether a NOT is above it, for which NULL is not as good as false
     */
    private FoundRows search(Predicate node, RoaringBitmap wanted, boolean negated)
        throws IOException {
      if (!asks(node)) {
        return unanswered(wanted, node);
      }
      if (node instanceof Predicate.And) {
        return all(node.operands(), wanted, negated);
      }
      if (node instanceof Predicate.Or) {
        return any(node.operands(), wanted, negated);
      }
      if (node instanceof Predicate.Hint hint) {
        return new FoundRows(negated ? wanted : hinted(hint.operand(), wanted), Optional.empty());
      }
      if (node instanceof Predicate.Not not) {
        FoundRows opposite = search(not.operand(), wanted, true);
        return opposite.rest().isPresent()
            ? unanswered(wanted, node)
            : new FoundRows(RoaringBitmap.andNot(wanted, opposite.rows()), Optional.empty());
      }
      TokenQueries.Search search = queries.search(node).orElseThrow();
      if (negated && (!search.exact() || search.nullable())) {
        return unanswered(wanted, node);
      }
      Answer answer = answer(search.query(), wanted);
      return answer.whole && search.exact()
          ? new FoundRows(answer.rows, Optional.empty())
          : unanswered(answer.rows, node);
    }

    private FoundRows unanswered(RoaringBitmap rows, Predicate node) {
      return new FoundRows(rows, Optional.of(filtered(node.expression())));
    }

    /** Of some wanted rows, those of the granules in which a row may pass a hint's condition. */
    private RoaringBitmap hinted(Predicate node, RoaringBitmap wanted) throws IOException {
      RoaringBitmap rows = node instanceof Predicate.Or ? new RoaringBitmap() : wanted;
      for (Predicate operand :
          node instanceof Predicate.Not ? List.<Predicate>of() : node.operands()) {
        rows =
            node instanceof Predicate.Or
                ? RoaringBitmap.or(rows, hinted(operand, wanted))
                : hinted(operand, rows);
      }
      Optional<TokenQueries.Search> search = queries.search(node);
      return search.isEmpty()
          ? rows
          : RoaringBitmap.and(
              wanted, rowsOf(FoundRows.granules(answer(search.get().query(), wanted).rows, part)));
    }

    private RoaringBitmap rowsOf(List<GranuleRange> ranges) {
      RoaringBitmap rows = new RoaringBitmap();
      ranges.forEach(one -> rows.add(part.granuleStart(one.from()), part.granuleStart(one.to())));
      return rows;
    }

    /**
     * Adjacent conditions on columns are joined again, so that the cheapest is asked first. The
     * others keep their place, because a condition may fail on rows that an earlier one excludes.
     */
    private FoundRows all(List<Predicate> operands, RoaringBitmap wanted, boolean negated)
        throws IOException {
      RoaringBitmap rows = wanted;
      List<Predicate> onColumns = new ArrayList<>();
      List<FoundRows.Rest> rests = new ArrayList<>();
      for (Predicate operand : operands) {
        if (!asks(operand)) {
          onColumns.add(operand);
          continue;
        }
        FoundRows one = search(operand, rows, negated);
        rows = one.rows();
        if (one.rest().orElse(null) instanceof FoundRows.Filtered filtered) {
          onColumns.add(new Predicate.Other(filtered.filter().condition()));
        } else if (one.rest().isPresent()) {
          joinInto(rests, onColumns);
          rests.add(one.rest().get());
        }
      }
      joinInto(rests, onColumns);
      return new FoundRows(
          rows,
          rests.size() < 2 ? rests.stream().findFirst() : Optional.of(new FoundRows.AllOf(rests)));
    }

    private void joinInto(List<FoundRows.Rest> rests, List<Predicate> onColumns) {
      if (!onColumns.isEmpty()) {
        rests.add(filtered(Predicate.and(onColumns).expression()));
        onColumns.clear();
      }
    }

    /** The sides keep their order, because one may fail on rows that an earlier one passes. */
    private FoundRows any(List<Predicate> operands, RoaringBitmap wanted, boolean negated)
        throws IOException {
      RoaringBitmap passing = new RoaringBitmap();
      List<FoundRows> sides = new ArrayList<>();
      for (int at = 0; at < operands.size(); ) {
        List<Predicate> others = operands.stream().skip(at).takeWhile(one -> !asks(one)).toList();
        FoundRows side =
            search(others.isEmpty() ? operands.get(at) : Predicate.or(others), wanted, negated);
        at += Math.max(1, others.size());
        if (side.rest().isEmpty()) {
          passing.or(side.rows());
        } else {
          sides.add(side);
        }
      }
      RoaringBitmap rows = passing.clone();
      sides.forEach(side -> rows.or(side.rows()));
      sides.add(0, new FoundRows(passing, Optional.empty()));
      return new FoundRows(
          rows, sides.size() == 1 ? Optional.empty() : Optional.of(new FoundRows.AnyOf(sides)));
    }

    private Answer answer(TokenQuery query, RoaringBitmap wanted) throws IOException {
      if (query instanceof TokenQuery.AllOf all) {
        Answer both = new Answer(wanted, true);
        for (TokenQuery one : all.queries()) {
          Answer next = answer(one, both.rows);
          both = new Answer(next.rows, both.whole && next.whole);
        }
        return both;
      }
      if (query instanceof TokenQuery.AnyOf any) {
        RoaringBitmap rows = new RoaringBitmap();
        boolean whole = true;
        for (TokenQuery one : any.queries()) {
          Answer next = answer(one, wanted);
          rows.or(next.rows);
          whole &= next.whole;
        }
        return new Answer(rows, whole);
      }
      if (query instanceof TokenQuery.Characters characters) {
        return new Answer(withCharacters(characters, wanted), false);
      }
      try {
        return wanted.isEmpty() ? new Answer(wanted, true) : lookUp(query, wanted);
      } catch (EngineException e) {
        throw part.unreadableIndex(indexOf(query).name(), e);
      }
    }

    private RoaringBitmap withCharacters(TokenQuery.Characters query, RoaringBitmap wanted)
        throws IOException {
      RoaringBitmap possible = answer(query.sure(), wanted).rows;
      RoaringBitmap rows = answer(query.tokens(), possible).rows;
      BitSet doubted = new BitSet();
      FoundRows.granules(RoaringBitmap.andNot(possible, rows), part)
          .forEach(range -> doubted.set(range.from(), range.to()));
      List<GranuleRange> broken =
          brokenTexts.among(doubted, part, query.tokens().index().preprocessed()).stream()
              .mapToObj(granule -> new GranuleRange(granule, granule + 1))
              .toList();
      return RoaringBitmap.or(rows, RoaringBitmap.and(possible, rowsOf(broken)));
    }

    private Answer lookUp(TokenQuery query, RoaringBitmap wanted) throws IOException {
      TextIndexReader reader = readers.get(indexOf(query));
      if (reader != null && query instanceof TokenQuery.Tokens search) {
        return new Answer(
            search.all()
                ? reader.withAll(search.tokens(), wanted)
                : reader.withAny(search.tokens(), wanted),
            true);
      }
      if (reader != null
          && query instanceof TokenQuery.Piece search
          && (search.atStart() || dictionaryIsLess(files.get(search.index()), wanted))) {
        return new Answer(
            reader.withPiece(search.piece(), search.atStart(), search.atEnd(), wanted), true);
      }
      return new Answer(wanted, false);
    }

    /** Whether the dictionary is much less to read than the granules of some rows. */
    private boolean dictionaryIsLess(TextIndexFiles index, RoaringBitmap wanted) {
      double share =
          GranuleRange.count(FoundRows.granules(wanted, part)) / (double) part.granuleCount();
      return 2 * index.dictionaryBytes() < share * (part.sizeBytes() - index.sizeBytes());
    }

    @Override
    public void close() throws IOException {
      try (decompressor) {
        Closing.all(new ArrayList<AutoCloseable>(files.values()));
      }
    }
  }
}
