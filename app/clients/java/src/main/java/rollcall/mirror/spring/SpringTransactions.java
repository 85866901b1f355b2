package rollcall.mirror.spring;

import java.sql.Connection;
import java.time.Duration;
import java.util.Objects;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.ResourceHolderSupport;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import rollcall.mirror.NetworkLimit;
import rollcall.mirror.Transactions;

/**
 * Runs the mirror's transactions through Spring, so that JPA, JdbcTemplate and others join them.
 */
public final class SpringTransactions implements Transactions {
  private static final System.Logger LOGGER = System.getLogger("rollcall.mirror");

  /**
   * Savepoints cannot undo a persistence context, and a joined transaction would be lost with one
   * failed step.
   */
  private static final TransactionDefinition NEW =
      new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_REQUIRES_NEW);

  private final PlatformTransactionManager manager;
  private final DataSource source;

  /**
   * Takes the manager and the data source of the memberships' database. Every transaction fails
   * unless the manager binds this data source, as those for JPA and JDBC do. JTA is not supported.
   */
  public SpringTransactions(PlatformTransactionManager manager, DataSource source) {
    this.manager = Objects.requireNonNull(manager, "Rollcall: `manager` is null");
    this.source =
        source instanceof TransactionAwareDataSourceProxy proxy
            ? Objects.requireNonNull(proxy.getTargetDataSource())
            : Objects.requireNonNull(source, "Rollcall: `source` is null");
  }

  @Override
  public boolean isActive() {
    return TransactionSynchronizationManager.isActualTransactionActive();
  }

  /**
   * With open-in-view, a web request's EntityManager would serve every transaction, even a new one.
   * The store would then read the request's stale entities, and commit its unsaved edits. So that
   * EntityManager is unbound while the work runs.
   */
  @Override
  public <T> T run(Work<T> work) throws Exception {
    if (!(manager instanceof ResourceTransactionManager owner) || !wouldReuseResource(owner)) {
      return inTransaction(work);
    }
    Object factory = owner.getResourceFactory();
    Object resource = TransactionSynchronizationManager.unbindResource(factory);
    try {
      return inTransaction(work);
    } finally {
      TransactionSynchronizationManager.bindResource(factory, resource);
    }
  }

  /** Spring completes a transaction after its commit or rollback, and before it releases it. */
  @Override
  public <T> T run(Duration timeout, Work<T> work) throws Exception {
    return run((connection, flush) -> {
      NetworkLimit limit = NetworkLimit.set(connection, timeout);
      TransactionSynchronizationManager.registerSynchronization(
          new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
              limit.close();
            }
          });
      return work.run(connection, flush);
    });
  }

  /**
   * A synchronized resource belongs to a transaction, or to a method with SUPPORTS or
   * NOT_SUPPORTED. Spring suspends such a resource itself, and fails if it is already unbound.
   */
  private static boolean wouldReuseResource(ResourceTransactionManager owner) {
    Object bound = TransactionSynchronizationManager.getResource(owner.getResourceFactory());
    return bound instanceof ResourceHolderSupport holder && !holder.isSynchronizedWithTransaction();
  }

  private <T> T inTransaction(Work<T> work) throws Exception {
    TransactionStatus status = manager.getTransaction(NEW);
    var outcome = new Outcome();
    T result;
    try {
      TransactionSynchronizationManager.registerSynchronization(outcome);
      result = work.run(connection(), status::flush);
    } catch (Exception | Error failure) {
      try {
        manager.rollback(status);
      } catch (RuntimeException lost) {
        failure.addSuppressed(lost);
      }
      throw failure;
    }
    try {
      manager.commit(status);
    } catch (RuntimeException | Error failure) {
      if (!outcome.isCommitted) {
        throw failure;
      }
      LOGGER.log(
          System.Logger.Level.ERROR,
          "Rollcall: a step has committed, but a hook has failed",
          failure);
    }
    return result;
  }

  /**
   * Without this check, Spring would silently open a second connection that commits each statement.
   */
  private Connection connection() {
    if (!TransactionSynchronizationManager.hasResource(source)) {
      throw new IllegalStateException(
          "the transaction manager does not manage this DataSource; "
              + "pass the manager and the DataSource of the memberships' database");
    }
    return DataSourceUtils.getConnection(source);
  }

  /** Rule 10: {@code commit} also throws if a hook fails after the commit. */
  private static final class Outcome implements TransactionSynchronization {
    private boolean isCommitted;

    @Override
    public void afterCompletion(int status) {
      isCommitted = status == STATUS_COMMITTED;
    }
  }
}
