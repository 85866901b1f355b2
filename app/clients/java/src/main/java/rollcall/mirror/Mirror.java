package rollcall.mirror;

import static java.util.Objects.requireNonNull;

import java.net.http.HttpClient;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The polling client. One instance serves all customers, and is safe for concurrent use.
 *
 * <pre>{@code
 * Mirror mirror = Mirror.builder(url, token, Transactions.jdbc(pool), store)
 *     .roles("admin", "member")
 *     .build();
 * }</pre>
 *
 * <p>The parameter {@code org} is a customer's id. Each call commits its own transactions, and
 * throws {@link RollcallException} if Rollcall or the database fails.
 */
public final class Mirror {
  private final Http http;
  private final Database database;
  private final LoginRules rules;
  private final Callbacks callbacks;
  private final Duration budget;
  private final boolean reports;

  private Mirror(Builder options, UnaryOperator<Callbacks> wrapper) {
    database = new Database(options.transactions, options.databaseTimeout);
    var roles = new Roles(options.roles, options.guest, options.publicMembers);
    rules = new LoginRules(database, options.logins, roles);
    callbacks = wrapper.apply(rules);
    HttpClient client = options.client == null ? HttpClient.newHttpClient() : options.client;
    http = new Http(client, options.url, options.token, options.timeout);
    budget = options.budget;
    reports = options.report;
  }

  /**
   * Begins to build a mirror. Of the further options, only {@link Builder#roles} is required.
   *
   * @param url Rollcall's URL
   * @param token an API token with the role "support"
   * @param transactions the transactions of the database that has the memberships
   * @param logins your store
   */
  public static Builder builder(
      String url, String token, Transactions transactions, LoginStore logins) {
    return new Builder(url, token, transactions, logins);
  }

  /** Works like {@link #connect(String, Setup)}, without details. */
  public String connect(String org) {
    return connect(org, new Setup());
  }

  /**
   * Creates the customer's directory, and returns a secret set-up link. Until the customer goes
   * live, the mirror removes leavers but adds no new members. The call can be repeated, and changes
   * no member. It logs a warning if the store reports no owner.
   *
   * @throws ConnectRefusedException if Rollcall lacks one of the roles, or if the directory is
   *     closed or has been used before, so that following it could remove members who have not left
   */
  public String connect(String org, Setup setup) {
    var directory = new Directory(http, org);
    var integration = new Integration(rules, http, org);
    directory.create(integration.requireRoles(), setup);
    Customer customer = Customer.readWithoutLimit(database, org);
    reportFor(org).repeatDisconnection(customer);
    adopt(directory, customer, setup.imported);
    String link = directory.createSetupLink(setup);
    integration.warnOfMissingOwner();
    return link;
  }

  /** Stops provisioning for the customer. Its members stay, and later runs do nothing. */
  public void disconnect(String org) {
    Customer.follow(database, org, "");
    reportFor(org).disconnect();
  }

  /**
   * Returns the customers for which to call {@link #catchUp}. Disconnected ones are included,
   * because a run may have to repeat their disconnection.
   */
  public List<String> customers() {
    return Customer.ids(database);
  }

  /**
   * Reconciles one customer's members with its directory. If it throws, or {@link Status#failing}
   * is not empty, leavers may still have access. Errors of single steps are logged. Runs may
   * overlap, also on several hosts.
   *
   * @throws IllegalStateException inside a transaction of the application
   */
  public Status catchUp(String org) {
    requireNoTransaction("catchUp");
    Run.Result result = run(org);
    Status status = result.status();
    if (!status.waiting().isEmpty()) {
      var reasons = new Reasons(rules, new Directory(http, org), result.links(), result.domains());
      status = status.withWaiting(reasons.addTo(status.waiting()));
    }
    Confirmation confirmation = result.confirmation();
    if (confirmation != null) {
      confirmation.sendOutsiders(status);
    }
    return status;
  }

  /**
   * Makes the invited person a member, or refuses. Call it from a button's POST on the page of the
   * invitation's secret link, because mail scanners open links. It ends the login's credentials, so
   * let the person choose a password afterwards. If it throws, the acceptance was rolled back.
   *
   * @throws IllegalStateException inside a transaction of the application
   */
  public Acceptance accept(String org, Invitation invitation) {
    requireNoTransaction("accept");
    var users = new Users(new Directory(http, org));
    return new Admission(rules, org, invitation, () -> run(org).status(), users).call();
  }

  /**
   * Returns the declared attributes and the manager of each member whom {@link #catchUp} has
   * matched to a person, by login. It writes nothing, and throws if the customer is not connected.
   */
  public Map<String, Profile> profiles(String org) {
    Customer customer = Customer.read(database, org);
    if (!customer.isConnected()) {
      throw new RollcallException("the customer is not connected; check its id, or call `connect`");
    }
    var directory = new Directory(http, org);
    directory.requireConnectedTo(customer);
    Map<String, Profile> profiles =
        Profiles.read(directory, Links.read(database, org), callbacks.list(org).keySet());
    // The directory may have been replaced while the pages were read.
    directory.requireConnectedTo(customer);
    return profiles;
  }

  /**
   * Exercises the nine required methods of your store, and checks that their writes commit and roll
   * back with the mirror's transactions. Call it in a test. It needs no server, and leaves rows in
   * the database.
   *
   * <p>It cannot tell whether {@link LoginRow#staff} is right, and tests only the credentials that
   * {@code signsIn} tries. Both functions run outside the mirror's transactions.
   *
   * @param org a customer's id
   * @param otherOrg another customer's id
   * @param signUp runs your ordinary sign-up for an email, and returns the login's id. With logins
   *     per tenant, it signs up at the first customer.
   * @param signsIn tells for a login's id whether that sign-up's password or session still signs
   *     the login in
   * @throws RollcallException with the name of the first method that is wrong
   * @throws IllegalStateException inside a transaction, such as that of a transactional test
   */
  public void checkLogins(
      String org, String otherOrg, Probe<String> signUp, Probe<Boolean> signsIn) {
    checkLogins(org, otherOrg, signUp, signsIn, new CheckOptions());
  }

  /** Works like {@link #checkLogins(String, String, Probe, Probe)}, with further arguments. */
  public void checkLogins(
      String org,
      String otherOrg,
      Probe<String> signUp,
      Probe<Boolean> signsIn,
      CheckOptions options) {
    requireNoTransaction("checkLogins");
    if (org.isEmpty() || otherOrg.isEmpty() || org.equals(otherOrg)) {
      throw new IllegalArgumentException("Rollcall: pass the ids of two different customers");
    }
    var store = new StoreUnderTest(rules, org, signUp, signsIn);
    new StoreCheck(store, store.at(otherOrg), options).run();
  }

  private Run.Result run(String org) {
    Customer customer = Customer.read(database, org);
    if (!customer.isConnected()) {
      reportFor(org).repeatDisconnection(customer);
      return Run.Result.OFF;
    }
    return new Run(database, new Directory(http, org), callbacks, reportFor(org), customer)
        .call(budget);
  }

  /**
   * Rule 1: refuses a used directory, because the next run could remove members who merely share an
   * email with its leavers.
   */
  private void adopt(Directory directory, Customer customer, boolean imported) {
    Directory.State found = directory.state();
    if (found.closed()) {
      throw new ConnectRefusedException(
          "the directory is closed, so its provider may not have sent every leaver; "
              + "delete it and connect again, "
              + "or reopen it by creating a `write` token for the provider");
    }
    if (found.created().equals(customer.directory())) {
      return;
    }
    if (found.wasLive()) {
      throw RollcallException.refusedAsForeign();
    }
    List<Leaver> leavers = new Users(directory).leavers();
    if (!leavers.isEmpty()) {
      if (!imported) {
        throw RollcallException.refusedUnlessImported();
      }
      refuseMassRemoval(directory, leavers);
    }
    Customer.follow(database, customer.org(), found.created());
  }

  /**
   * Rule 1: a customer may have unassigned everybody before the export. Its members have then not
   * left.
   */
  private void refuseMassRemoval(Directory directory, List<Leaver> leavers) {
    Map<String, Member> members = callbacks.list(directory.org());
    var users = new Users(directory);
    List<Person> people = users.people();
    var facts =
        new Facts(
            false, false, false, Map.of(), members, people, leavers, Set.of(), Domains.UNREAD);
    int removals = Decision.decide(users.withKeys(facts)).removals().size();
    if (2 * removals > members.size()) {
      throw new ConnectRefusedException(
          "connecting %s would remove %s of its %s members, who have a leaver's email; "
                  .formatted(directory.org(), removals, members.size())
              + "if they have left, remove them first, "
              + "and otherwise import a correct file into a new directory");
    }
  }

  private Report reportFor(String org) {
    return new Report(database, new Directory(http, org), reports);
  }

  /** The mirror's transactions could not see the caller's writes, and would wait for its locks. */
  private void requireNoTransaction(String call) {
    if (database.transactions().isActive()) {
      throw new IllegalStateException("Rollcall: call " + call + " outside your transactions");
    }
  }

  /**
   * A function of your test for {@link Mirror#checkLogins}, which may throw.
   *
   * @param <T> the type of its result
   */
  @FunctionalInterface
  public interface Probe<T> {
    /** Calls your application. */
    T apply(String argument) throws Exception;
  }

  /** Collects a mirror's options. */
  public static final class Builder {
    private final String url;
    private final String token;
    private final Transactions transactions;
    private final LoginStore logins;
    private List<String> roles = List.of();
    private String guest = "guest";
    private boolean publicMembers;
    private boolean report = true;
    private Duration timeout = Duration.ofSeconds(10);
    private Duration databaseTimeout = Duration.ofSeconds(60);
    private Duration budget = Duration.ofSeconds(30);
    private @Nullable HttpClient client;

    private Builder(String url, String token, Transactions transactions, LoginStore logins) {
      this.url = requireNonNull(url, "Rollcall: the URL is null");
      this.token = requireNonNull(token, "Rollcall: the token is null");
      this.transactions = requireNonNull(transactions, "Rollcall: `transactions` is null");
      this.logins = requireNonNull(logins, "Rollcall: `logins` is null");
    }

    /**
     * Sets the roles that a provider may give, from the highest to the default. None may be
     * "owner", and the last may be the guests' role only with {@link #publicMembers}.
     */
    public Builder roles(String... roles) {
      this.roles = List.of(roles);
      return this;
    }

    /** Sets the role of guests, whom the provider does not manage. It is "guest" by default. */
    public Builder guest(String guest) {
      this.guest = guest;
      return this;
    }

    /**
     * Declares that anybody may become a member, as on a public forum. The default role may then be
     * the guests' role.
     */
    public Builder publicMembers(boolean publicMembers) {
      this.publicMembers = publicMembers;
      return this;
    }

    /**
     * Sets whether runs confirm removals and withdraw placeholders, which they do by default. If
     * several applications follow one directory, switch it off in all but one.
     */
    public Builder report(boolean report) {
      this.report = report;
      return this;
    }

    /**
     * Sets the limit for each request, including its answer's body. It is 10 seconds by default.
     */
    public Builder timeout(Duration timeout) {
      this.timeout = requirePositive("timeout", timeout);
      return this;
    }

    /**
     * Sets how long the mirror and your store wait for each answer of the database, 60 seconds by
     * default. The driver then closes the connection. A connection's own limit applies if it is
     * shorter, and is restored after each transaction.
     */
    public Builder databaseTimeout(Duration timeout) {
      this.databaseTimeout = requirePositive("databaseTimeout", timeout);
      return this;
    }

    /**
     * Sets how long a run may add and update members, 30 seconds by default. Removals have no
     * limit.
     */
    public Builder budget(Duration budget) {
      this.budget = requirePositive("budget", budget);
      return this;
    }

    /**
     * Sets a client of your own, which must not follow redirects. The default client uses the JVM's
     * HTTP proxy and trusted authorities, as {@code https.proxyHost} and {@code
     * javax.net.ssl.trustStore} set them.
     */
    public Builder httpClient(HttpClient client) {
      this.client = client;
      return this;
    }

    /**
     * Returns the mirror. It contacts neither Rollcall nor the database yet.
     *
     * @throws IllegalArgumentException if an option is invalid
     */
    public Mirror build() {
      return build(UnaryOperator.identity());
    }

    /** Tests wrap the callbacks, to pause or fail a run between its steps. */
    Mirror build(UnaryOperator<Callbacks> wrapper) {
      return new Mirror(this, wrapper);
    }

    private static Duration requirePositive(String option, Duration value) {
      if (value.isNegative() || value.isZero()) {
        throw new IllegalArgumentException("Rollcall: `" + option + "` must be positive");
      }
      return value;
    }
  }
}
