package io.coppice.language.access;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** A set of users and roles: those listed, or all, but for some. */
public record Members(boolean all, List<Ref> listed, List<Ref> except) {
  public static final Members NONE = new Members(false, List.of(), List.of());
  public static final Members ALL = new Members(true, List.of(), List.of());

  public Members {
    listed = all ? List.of() : List.copyOf(listed);
    except = List.copyOf(except);
  }

  public static Members of(List<? extends Ref> listed) {
    return new Members(false, List.copyOf(listed), List.of());
  }

  /** The same with other references; an empty one is left out. */
  public Members map(Function<Ref, Optional<Ref>> to) {
    return new Members(
        all,
        listed.stream().flatMap(ref -> to.apply(ref).stream()).distinct().toList(),
        except.stream().flatMap(ref -> to.apply(ref).stream()).distinct().toList());
  }

  /** Whether it holds a user or role who has these ids: the own one, and those of roles. */
  public boolean holds(Set<UUID> ids) {
    Predicate<Ref> among = ref -> ref instanceof Ref.Id one && ids.contains(one.id());
    return (all || listed.stream().anyMatch(among)) && except.stream().noneMatch(among);
  }

  public String text() {
    return text("ALL");
  }

  String text(String wordForAll) {
    return (all ? wordForAll : listed.isEmpty() ? "NONE" : joined(listed))
        + (except.isEmpty() ? "" : " EXCEPT " + joined(except));
  }

  private static String joined(List<Ref> refs) {
    return refs.stream().map(Ref::text).collect(Collectors.joining(", "));
  }
}
