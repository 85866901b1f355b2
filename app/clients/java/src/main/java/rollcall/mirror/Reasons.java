package rollcall.mirror;

import static java.util.stream.Collectors.toSet;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Rule 21: says why the people of a finished run wait. It only reads. */
final class Reasons {
  /**
   * The logins that hold an email.
   *
   * @param login the login, if there is exactly one
   */
  private record Holder(List<String> ids, @Nullable LoginRow login) {
    static final Holder NONE = new Holder(List.of(), null);
  }

  /** What the store has said, with one holder for each waiting person. */
  private record Lookup(boolean hasSeat, List<Holder> holders) {}

  private final LoginRules rules;
  private final Directory directory;
  private final String org;
  private final Map<String, Link> links;
  private final Set<String> linkedIds;
  private Domains domains;

  Reasons(LoginRules rules, Directory directory, Map<String, Link> links, Domains domains) {
    this.rules = rules;
    this.directory = directory;
    this.org = directory.org();
    this.links = links;
    this.linkedIds = links.values().stream().map(Link::id).collect(toSet());
    this.domains = domains;
  }

  List<Person> addTo(List<Person> people) {
    Lookup lookup =
        rules.database().limited("read why people wait", db -> lookUp(new Scope(org, db), people));
    var explained = new ArrayList<Person>();
    for (int i = 0; i < people.size(); i++) {
      Person person = people.get(i);
      Holder holder = visible(lookup.holders().get(i), person.email());
      Reason reason =
          obstacle(person, holder, lookup.hasSeat())
              .or(() -> doubt(person, holder.login()))
              .orElseGet(() -> missingProof(holder.login()));
      explained.add(person.withReason(reason));
    }
    return List.copyOf(explained);
  }

  private Lookup lookUp(Scope scope, List<Person> people) throws Exception {
    var holders = new ArrayList<Holder>();
    for (Person person : people) {
      List<String> ids =
          hasEmail(person) ? rules.store().holders(scope, person.email()) : List.of();
      holders.add(new Holder(ids, rules.onlyLogin(scope, ids).orElse(null)));
    }
    return new Lookup(rules.store().hasSeat(scope), holders);
  }

  /**
   * A provider can send any email, and the customer reads the reasons. So they must not tell
   * whether an email outside the customer's domains has a login, unless that is a present or former
   * member's.
   */
  private Holder visible(Holder holder, String email) {
    boolean isOwn = isMember(holder) || holder.ids().stream().anyMatch(links::containsKey);
    return holder.ids().isEmpty() || isOwn || owns(email) ? holder : Holder.NONE;
  }

  private boolean owns(String email) {
    if (domains.equals(Domains.UNREAD)) {
      domains = directory.domains();
    }
    return domains.owns(email);
  }

  /** Returns the reasons that no invitation ends. */
  private Optional<Reason> obstacle(Person person, Holder holder, boolean hasSeat) {
    if (!hasEmail(person)) {
      return Optional.of(Reason.EMAIL);
    }
    if (holder.login() != null && holder.login().staff()) {
      return Optional.of(Reason.STAFF);
    }
    if (isConflict(holder, person.email())) {
      return Optional.of(Reason.CONFLICT);
    }
    return hasSeat || isMember(holder) ? Optional.empty() : Optional.of(Reason.SEAT);
  }

  private boolean isConflict(Holder holder, String email) {
    LoginRow login = holder.login();
    if (login == null || !login.isUsableFor(email)) {
      return !holder.ids().isEmpty();
    }
    return login.isMemberOf(org)
        && (login.verified() || links.getOrDefault(login.id(), Link.EMPTY).isOpen());
  }

  /** Returns the reasons that only a confirmed invitation ends. */
  private Optional<Reason> doubt(Person person, @Nullable LoginRow login) {
    if (!person.confirmed()) {
      return Optional.of(Reason.RESTORED);
    }
    if (linkedIds.contains(person.id())) {
      return Optional.of(Reason.REMOVED);
    }
    boolean wasMember = login != null && !login.isMemberOf(org) && links.containsKey(login.id());
    return wasMember ? Optional.of(Reason.FORMER) : Optional.empty();
  }

  private Reason missingProof(@Nullable LoginRow login) {
    if (login == null || login.verified()) {
      return Reason.DOMAIN;
    }
    return login.isOwnerOf(org) ? Reason.OWNER : Reason.UNVERIFIED;
  }

  private boolean isMember(Holder holder) {
    return holder.login() != null && holder.login().isMemberOf(org);
  }

  private static boolean hasEmail(Person person) {
    return person.email().contains("@");
  }
}
