package io.coppice.engine.access;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.access.Clause;
import io.coppice.language.access.Ref;
import io.coppice.language.parse.Script;
import io.coppice.language.statement.AccessStatement;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;

/**
 * An entity as ClickHouse stores it, in a file or a znode: its definition, and then its grants.
 * Other entities are named by id, and a password is SHA-256 of itself followed by the salt.
 *
 * <pre>
 * ATTACH USER ann IDENTIFIED WITH sha256_hash BY '9F86…' SALT '0C1D…' HOST LOCAL;
 * ATTACH GRANT SELECT ON shop.* TO ann;
 * ATTACH REVOKE SELECT(card) ON shop.orders FROM ann;
 * ATTACH GRANT ID('5f1c…') TO ann;
 * </pre>
 */
final class EntityText {
  /** Within what a file may have, also where a character takes three bytes. */
  static final int MAX_CHARS = 4 << 20;

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT).withZone(ZoneOffset.UTC);
  private static final long LAST_SECOND = Instant.parse("9999-12-31T23:59:59Z").getEpochSecond();

  private EntityText() {}

  static String of(Entity entity) {
    StringBuilder out =
        new StringBuilder(
            new AccessStatement.Define(
                    AccessStatement.Mode.ATTACH,
                    entity.kind(),
                    List.of(entity.name()),
                    entity.clauses().stream()
                        .map(one -> withTimes(one, EntityText::storedTime))
                        .toList())
                .text());
    entity
        .grants(role -> Optional.of(new Ref.Id(role)))
        .forEach(grant -> out.append(";\nATTACH ").append(grant.text()));
    return out.append(";\n").toString();
  }

  /**
   * Reads a text. A password in the clear is hashed.
   *
   * @throws EngineException for what is not understood or not supported
   */
  static Entity parse(UUID id, String text, RandomGenerator random) {
    Script script = new Script(text);
    if (!(script.next().map(Script.Item::statement).orElse(null)
            instanceof AccessStatement.Define define)
        || define.names().size() != 1) {
      throw wrong("the definition of one user, role, profile, row policy or quota");
    }
    Entity entity = Entity.of(id, define.kind(), define.names().get(0));
    for (Clause clause : define.clauses()) {
      entity =
          entity.with(
              AccessChanges.hashed(withTimes(clause, EntityText::readTime), random)
                  .map((ref, kinds) -> Optional.of(id(ref))));
    }
    for (Optional<Script.Item> item = script.next(); item.isPresent(); item = script.next()) {
      if (!(item.get().statement() instanceof AccessStatement.Grant grant)) {
        throw wrong("only GRANT statements after the definition");
      }
      Map<UUID, Boolean> roles = new HashMap<>(entity.roles());
      grant.roles().listed().forEach(role -> roles.put(id(role).id(), grant.option()));
      entity = entity.withGrants(entity.rights().after(grant), roles);
    }
    return entity;
  }

  private static Clause withTimes(Clause clause, UnaryOperator<String> to) {
    return clause instanceof Clause.Identified given
        ? Clause.Identified.of(
            given.methods().stream().map(one -> one.until(one.validUntil().map(to))).toList())
        : clause;
  }

  /** Seconds since 1970, since ClickHouse reads a date in its own time zone. 0 would mean never. */
  private static String storedTime(String time) {
    return Logins.expiry(time)
        .map(
            end ->
                String.format(
                    Locale.ROOT, "%010d", Math.max(Math.min(end.getEpochSecond(), LAST_SECOND), 1)))
        .orElse(time);
  }

  private static String readTime(String time) {
    return time.matches("[0-9]{1,12}")
        ? TIME.format(Instant.ofEpochSecond(Math.min(Long.parseLong(time), LAST_SECOND)))
        : time;
  }

  private static Ref.Id id(Ref ref) {
    if (ref instanceof Ref.Id id) {
      return id;
    }
    throw wrong("ID('…') in place of " + ref.text());
  }

  private static EngineException wrong(String expected) {
    return new EngineException(
        ErrorCode.INCORRECT_ACCESS_ENTITY_DEFINITION,
        "the stored definition of a user, role, profile, policy or quota is malformed: expected "
            + expected
            + ". Restore it from a backup, or delete it and create it again");
  }
}
