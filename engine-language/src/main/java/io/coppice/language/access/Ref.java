package io.coppice.language.access;

import java.util.UUID;

/** How one entity or statement names another. Stored entities have only ids. */
public sealed interface Ref {
  Ref CURRENT_USER = new CurrentUser();

  String text();

  record Named(String name) implements Ref {
    @Override
    public String text() {
      return EntityName.quoted(name);
    }
  }

  record Id(UUID id) implements Ref {
    @Override
    public String text() {
      return "ID('" + id + "')";
    }
  }

  record CurrentUser() implements Ref {
    @Override
    public String text() {
      return "CURRENT_USER";
    }
  }
}
