package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import jakarta.persistence.Column;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.EnumType;
import jakarta.persistence.Enumerated;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.Id;
import jakarta.persistence.Index;
import jakarta.persistence.Lob;
import jakarta.persistence.LockModeType;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import jakarta.persistence.OptimisticLockException;
import jakarta.persistence.Table;
import jakarta.persistence.Version;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.hibernate.cfg.Configuration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A small application of Hibernate. It names no dialect. */
class HibernateTest {
  private static final String URL = "jdbc:coppice:temp:hibernate";

  private static Connection connection;
  private static SessionFactory factory;

  enum Genre {
    NOVEL,
    POEMS
  }

  @Entity(name = "Author")
  @Table(indexes = @Index(columnList = "name"))
  static class Author {
    @Id @GeneratedValue Long id;

    @Column(unique = true, nullable = false)
    String name;

    @OneToMany(mappedBy = "author")
    List<Book> books = new ArrayList<>();
  }

  @Entity(name = "Book")
  static class Book {
    @Id @GeneratedValue UUID id;
    @Version int version;
    String title;
    int pages;
    boolean lent;
    Float rating;
    BigDecimal price;
    LocalDate published;
    LocalTime opens;
    LocalDateTime edited;
    Instant added;
    byte[] cover;
    @Lob String blurb;

    @Enumerated(EnumType.STRING)
    Genre genre;

    @ElementCollection Set<String> tags = new HashSet<>();
    @ManyToOne Author author;
  }

  private static SessionFactory open(String schema) {
    return new Configuration()
        .addAnnotatedClass(Author.class)
        .addAnnotatedClass(Book.class)
        .setProperty("jakarta.persistence.jdbc.url", URL)
        .setProperty("hibernate.jdbc.batch_size", "10")
        .setProperty("hibernate.hbm2ddl.halt_on_error", "true")
        .setProperty("hibernate.hbm2ddl.auto", schema)
        .buildSessionFactory();
  }

  @BeforeAll
  static void start() throws SQLException {
    connection = DriverManager.getConnection(URL);
    factory = open("create-drop");
  }

  @AfterAll
  static void stop() throws SQLException {
    factory.close();
    connection.close();
  }

  @AfterEach
  void clear() {
    factory.inTransaction(
        session -> {
          session.createMutationQuery("delete from Book").executeUpdate();
          session.createMutationQuery("delete from Author").executeUpdate();
        });
  }

  private static Book book(String title, int pages, Author author) {
    Book book = new Book();
    book.title = title;
    book.pages = pages;
    book.author = author;
    return book;
  }

  private static Author author(String name) {
    Author author = new Author();
    author.name = name;
    return author;
  }

  private static void persist(Object... entities) {
    factory.inTransaction(session -> Stream.of(entities).forEach(session::persist));
  }

  private static <T> List<T> select(Class<T> type, String hql, Object... parameters) {
    return factory.fromSession(
        session -> {
          var query = session.createSelectionQuery(hql, type);
          for (int i = 0; i < parameters.length; i++) {
            query.setParameter(i + 1, parameters[i]);
          }
          return query.getResultList();
        });
  }

  @Test
  @Tag("extended")
  void anEntityIsStoredFoundChangedAndRemoved() {
    Book book = book("it's a \\ tale", 10, null);
    book.lent = true;
    book.rating = 4.5f;
    book.price = new BigDecimal("12.30");
    book.published = LocalDate.of(1951, 7, 16);
    book.opens = LocalTime.of(9, 30);
    book.edited = LocalDateTime.of(2024, 2, 29, 23, 30, 1, 123_456_000);
    book.added = Instant.parse("2024-03-01T10:00:00.5Z");
    book.cover = new byte[] {0, -1, 39};
    book.blurb = "long";
    book.genre = Genre.POEMS;
    book.tags.addAll(Set.of("a", "b"));
    Book bare = book(null, 0, null);
    persist(book, bare);

    factory.inTransaction(
        session -> {
          Book found = session.find(Book.class, book.id);
          assertThat(found).usingRecursiveComparison().ignoringFields("tags").isEqualTo(book);
          assertThat(session.find(Book.class, bare.id))
              .usingRecursiveComparison()
              .ignoringFields("tags")
              .isEqualTo(bare);
          assertThat(found.tags).containsExactlyInAnyOrder("a", "b");
          found.pages = 11;
          found.price = null;
          found.tags.remove("a");
        });
    assertThat(
            select(
                Object[].class,
                """
                select b.version, b.pages, b.price, t, year(b.edited), (b.published + 2 day - b.published) by day
                from Book b join b.tags t
                where b.title = 'it''s a \\ tale' and b.published = {d '1951-07-16'} and b.lent
                  and b.edited < local datetime + 100 year and b.edited = datetime 2024-02-29 23:30:01.123456
                """))
        .containsExactly(new Object[] {1, 11, null, "b", 2024, 2L});

    factory.inTransaction(session -> session.remove(session.find(Book.class, book.id)));
    assertThat(select(UUID.class, "select id from Book")).containsExactly(bare.id);
  }

  @Test
  @Tag("extended")
  void theSecondOfTwoChangesOfOneVersionIsRefused() {
    Book book = book("a", 1, null);
    persist(book);
    for (boolean removes : List.of(false, true)) {
      try (Session late = factory.openSession()) {
        late.beginTransaction();
        Book stale = late.find(Book.class, book.id);
        factory.inTransaction(session -> session.find(Book.class, book.id).pages++);
        stale.pages = 99;
        if (removes) {
          late.remove(stale);
        }
        assertThatThrownBy(late::flush).isInstanceOf(OptimisticLockException.class);
        late.getTransaction().rollback();
      }
    }
    assertThat(select(Integer.class, "select pages from Book")).containsExactly(3);
    assertThatThrownBy(
            () ->
                factory.inTransaction(
                    session -> session.find(Book.class, book.id, LockModeType.PESSIMISTIC_WRITE)))
        .hasMessageContaining("does not lock rows");
  }

  @Test
  @Tag("extended")
  void queriesMatchJoinGroupAndPage() {
    Author ann = author("Ann");
    Author bob = author("Bob");
    persist(
        ann,
        bob,
        book("50% off", 10, ann),
        book("50 off", 21, ann),
        book("a\\b", 30, null),
        book("Ärger", 40, null));
    assertThat(ann.id).isNotEqualTo(bob.id);

    String titles = "select title from Book where ";
    assertThat(select(String.class, titles + "title like ?1 order by pages", "50%"))
        .containsExactly("50% off", "50 off");
    assertThat(select(String.class, titles + "title like ?1 escape '!'", "50!%%"))
        .containsExactly("50% off");
    assertThat(select(String.class, titles + "title like ?1 escape ?2", "50#%%", '#'))
        .containsExactly("50% off");
    assertThat(select(String.class, titles + "title like ?1", "a\\%")).containsExactly("a\\b");
    assertThat(select(String.class, titles + "title ilike 'är%'")).containsExactly("Ärger");
    assertThat(select(String.class, titles + "pages in (?1, ?2) and author.name = 'Ann'", 10, 30))
        .containsExactly("50% off");
    assertThat(
            select(
                Object[].class,
                "select lower(title), length(title), substring(title, 2, 2), locate('g', title),"
                    + " trim(title), pages / 7, cast(rating as String) from Book where pages = 40"))
        .containsExactly(new Object[] {"ärger", 5, "rg", 3, "Ärger", 5, null});
    assertThat(
            select(
                Object[].class,
                "select a.name, count(b), sum(b.pages), avg(distinct b.pages) from Author a left"
                    + " join a.books b group by a.name having count(*) > 0 order by a.name"))
        .containsExactly(new Object[] {"Ann", 2L, 31L, 15.5}, new Object[] {"Bob", 0L, null, null});
    assertThat(select(Integer.class, "select max(pages) from Book where pages > 99"))
        .containsOnlyNulls()
        .hasSize(1);
    assertThat(select(Author.class, "from Author a left join fetch a.books order by a.name"))
        .extracting(one -> one.books.size())
        .containsExactly(2, 0);
    assertThat(
            select(
                String.class,
                "select a.name from Author a where a.books is empty union select 'Bob'"))
        .containsExactly("Bob");
    factory.inTransaction(
        session -> {
          assertThat(
                  session
                      .createSelectionQuery("select pages from Book order by pages", Integer.class)
                      .setFirstResult(1)
                      .setMaxResults(2)
                      .getResultList())
              .containsExactly(21, 30);
          assertThat(
                  session
                      .createNativeQuery("select pages from Book order by pages", Integer.class)
                      .setFirstResult(3)
                      .getResultList())
              .containsExactly(40);
          assertThat(
                  session.createMutationQuery("update Book set pages = pages + 1").executeUpdate())
              .isEqualTo(4);
          assertThat(
                  session
                      .createMutationQuery("delete from Book b where b.pages > 30")
                      .executeUpdate())
              .isEqualTo(2);
        });
  }

  @Test
  @Tag("extended")
  void aSchemaIsValidatedAndGetsTheColumnsThatItLacks() throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute("ALTER TABLE Book DROP COLUMN rating");
    }
    assertThatThrownBy(() -> open("validate").close()).hasMessageContaining("rating");
    open("update").close();
    open("validate").close();
  }

  /** Regression: an entity with {@code Instant.now()} was refused on Linux. */
  @Test
  void timesKeepTheirFractions() {
    Book book = book("a", 1, null);
    book.added = Instant.parse("2024-03-01T10:00:00.123456789Z");
    book.edited = LocalDateTime.of(2024, 2, 29, 23, 30, 1, 123_456_789);
    book.opens = LocalTime.of(9, 30, 1, 123_000_000);
    persist(book);
    assertThat(
            select(
                Object[].class,
                "select added, edited, opens from Book where added = ?1 and edited = datetime"
                    + " 2024-02-29 23:30:01.123456789",
                book.added))
        .containsExactly(new Object[] {book.added, book.edited, book.opens});
  }

  /** Regression: these functions counted bytes, and cut characters apart. */
  @Test
  @Tag("extended")
  void functionsOfTextsTakeWholeCharacters() {
    persist(book("ÄÄÖ.Ä", 1, null));
    assertThat(
            select(
                Object[].class,
                """
                select left(title, 1), right(title, 2), pad(title with 6 leading '*'), pad(title with 6 trailing),
                  trim(leading 'Ä' from title), trim(trailing 'Ä' from title), trim(both 'Ä' from title),
                  trim(both '.' from title), reverse(title) from Book
                """))
        .containsExactly(
            new Object[] {"Ä", ".Ä", "*ÄÄÖ.Ä", "ÄÄÖ.Ä ", "Ö.Ä", "ÄÄÖ.", "Ö.", "ÄÄÖ.Ä", "Ä.ÖÄÄ"});
  }
}
