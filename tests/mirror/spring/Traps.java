package shop;

import com.zaxxer.hikari.HikariDataSource;
import jakarta.persistence.EntityManager;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.http.ResponseEntity;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.interceptor.MatchAlwaysTransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;
import rollcall.mirror.Invitation;
import rollcall.mirror.LoginStore;
import rollcall.mirror.Mirror;
import rollcall.mirror.Person;
import rollcall.mirror.Scope;
import rollcall.mirror.Setup;
import rollcall.mirror.Status;
import rollcall.mirror.Transactions;
import rollcall.mirror.spring.SpringTransactions;

/** Each route uses the guide's beans in one awkward situation, which spring_test.py then judges. */
@NullMarked
@RestController
@RequestMapping("/test")
record Traps(
    ApplicationContext context,
    PlatformTransactionManager manager,
    DataSource source,
    EntityManager entities,
    Logins logins,
    Memberships memberships,
    Mirror mirror) {

  @ExceptionHandler
  ResponseEntity<String> explain(RuntimeException failure) {
    return ResponseEntity.internalServerError().body(failure.toString());
  }

  @PostMapping("/connect")
  void connect(String org, String provider) {
    mirror.connect(org, Setup.provider(provider));
  }

  @PostMapping("/catch_up")
  Status catchUp(String org) {
    return mirror.catchUp(org);
  }

  /** Closes the pool's connections first, because an older one may not send a statement's text. */
  @PostMapping("/impatient_run")
  Status impatientRun(String org) {
    ((HikariDataSource) source).getHikariPoolMXBean().softEvictConnections();
    return builder(new SpringTransactions(manager, source), new Shop(logins, memberships))
        .databaseTimeout(Duration.ofSeconds(2))
        .build()
        .catchUp(org);
  }

  /** Runs the guide's test. {@code transactional} acts like that annotation on the store. */
  @PostMapping("/check")
  void check(String wiring, boolean transactional) {
    var store = new ProxyFactory(new Shop(logins, memberships));
    if (transactional) {
      var everyMethod = new MatchAlwaysTransactionAttributeSource();
      store.addAdvice(new TransactionInterceptor((TransactionManager) manager, everyMethod));
    }
    var test = context.getAutowireCapableBeanFactory().createBean(ShopTest.class);
    if (!wiring.equals("guide")) {
      test.mirror = newMirror(transactions(wiring), (LoginStore) store.getProxy());
    }
    // A test runs outside a web request, and so without its EntityManager.
    CompletableFuture.runAsync(test::theStoreDoesWhatRollcallReliesOn).join();
  }

  /** Calls the mirror in a transaction that is rolled back afterwards. */
  @PostMapping("/in_transaction")
  void inTransaction(String org, String method) {
    var guest = new Invitation("guest@elsewhere.example", Instant.MAX, true, false);
    var caller = new TransactionTemplate(manager);
    caller.executeWithoutResult(transaction -> {
      transaction.setRollbackOnly();
      switch (method) {
        case "catchUp" -> mirror.catchUp(org);
        case "accept" -> mirror.accept(org, guest);
        case "disconnect" -> mirror.disconnect(org);
        default -> throw new IllegalArgumentException(method);
      }
    });
  }

  /**
   * The request has loaded a membership that is outdated, and has an edit that it does not save.
   * Returns true if the request can still use its entities after the run.
   */
  @PostMapping("/stale_request")
  boolean staleRequest(String org, long id) {
    Membership stale = memberships.findByOrgAndLoginId(org, id).orElseThrow();
    stale.login.name = "unsaved";
    new JdbcTemplate(source).update("UPDATE memberships SET role = 'admin' WHERE id = ?", stale.id);
    mirror.catchUp(org);
    return entities.contains(stale);
  }

  /** In a method with NOT_SUPPORTED, Spring shares resources although it has no transaction. */
  @PostMapping("/stale_method")
  boolean staleMethod(String org, long id) {
    var method = new TransactionTemplate(manager);
    method.setPropagationBehavior(TransactionTemplate.PROPAGATION_NOT_SUPPORTED);
    return Objects.equals(true, method.execute(_ -> staleRequest(org, id)));
  }

  @PostMapping("/failing_hook")
  Status failingHook(String org) {
    Runnable mail =
        () -> {
          throw new IllegalStateException("the mail server is down");
        };
    return afterEachChange(id -> afterCommit(mail)).catchUp(org);
  }

  @PostMapping("/failing_step")
  Status failingStep(String org, String email, String fault) {
    Consumer<Long> failForEmail =
        id -> logins.findById(id).filter(l -> l.email.equals(email)).ifPresent(l -> fail(l, fault));
    return afterEachChange(failForEmail).catchUp(org);
  }

  /** The job runs while the login's holder edits its name. */
  @PostMapping("/concurrent_edit")
  void concurrentEdit(String org, long id) {
    var request = new TransactionTemplate(manager);
    request.executeWithoutResult(_ -> {
      Login login = logins.findById(id).orElseThrow();
      runElsewhere(org);
      login.name = "edited";
    });
  }

  /** The login's holder accepts an invitation while changing the email to somebody else's. */
  @PostMapping("/concurrent_email")
  void concurrentEmail(String org, long id, String email) {
    var request = new TransactionTemplate(manager);
    request.executeWithoutResult(_ -> {
      Login login = logins.findById(id).orElseThrow();
      var invitation = new Invitation(login.email, Instant.MAX, true, false);
      CompletableFuture.runAsync(() -> mirror.accept(org, invitation)).join();
      logins.setEmail(id, email, false);
    });
  }

  /** Runs the guide's job. Another run overtakes it after its first change, or all changes fail. */
  @PostMapping("/job")
  void job(String org, boolean overtaken) {
    Consumer<Long> overtake = id -> afterCommit(() -> runElsewhere(org));
    Consumer<Long> fail = id -> fail(logins.findById(id).orElseThrow(), "exception");
    new Job(afterEachChange(overtaken ? overtake : fail)).run();
  }

  @Scheduled(initialDelay = 0)
  void neverEnd() throws InterruptedException {
    new CountDownLatch(1).await();
  }

  @PostMapping("/schedule_job")
  void scheduleJob() {
    Runnable job = context.getBean(Job.class)::run;
    var _ = context.getBean(TaskScheduler.class).schedule(job, Instant.now());
  }

  private Transactions transactions(String wiring) {
    return switch (wiring) {
      case "plain" -> Transactions.jdbc(source);
      case "foreign" -> new SpringTransactions(manager, new DelegatingDataSource(source));
      case "proxy" -> new SpringTransactions(manager, new TransactionAwareDataSourceProxy(source));
      case "jdbc manager" ->
          new SpringTransactions(new DataSourceTransactionManager(source), source);
      default -> throw new IllegalArgumentException(wiring);
    };
  }

  private void fail(Login login, String fault) {
    switch (fault) {
      case "flush" -> login.email = "x".repeat(300);
      case "swallowed by JPA" -> swallow(() -> logins.save(new Login(login.email, "", true, "")));
      case "swallowed by JDBC" -> swallow(() -> new JdbcTemplate(source).execute("SELECT 1 / 0"));
      default -> throw new IllegalStateException("the store has failed");
    }
  }

  private static void swallow(Runnable statement) {
    try {
      statement.run();
    } catch (RuntimeException _) {
      // The store goes on, although its transaction can no longer commit.
    }
  }

  private void runElsewhere(String org) {
    CompletableFuture.runAsync(() -> mirror.catchUp(org)).join();
  }

  private static void afterCommit(Runnable hook) {
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCommit() {
            hook.run();
          }
        });
  }

  private Mirror afterEachChange(Consumer<Long> action) {
    var store =
        new Shop(logins, memberships) {
          @Override
          public void synced(Scope scope, String id, @Nullable Person person) {
            action.accept(Long.valueOf(id));
          }
        };
    return newMirror(new SpringTransactions(manager, source), store);
  }

  private static Mirror newMirror(Transactions transactions, LoginStore store) {
    return builder(transactions, store).build();
  }

  private static Mirror.Builder builder(Transactions transactions, LoginStore store) {
    String url = System.getenv("ROLLCALL_URL");
    String token = System.getenv("ROLLCALL_TOKEN");
    return Mirror.builder(url, token, transactions, store).roles("admin", "member");
  }
}
