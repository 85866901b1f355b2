package shop;

import org.slf4j.*;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;
import rollcall.mirror.*;

@Component
record Job(Mirror mirror) {
  private static final Logger LOG = LoggerFactory.getLogger(Job.class);

  @Scheduled(cron = "${rollcall.cron:0 * * * * *}")
  void run() {
    for (String org : mirror.customers()) {
      try {
        Status status = mirror.catchUp(org);
        if (!status.overtaken() && !status.failing().isEmpty()) {
          LOG.error("{}: cannot update the logins {}", org, status.failing());
        }
      } catch (RuntimeException failure) {
        LOG.error("{}: leavers may still have access", org, failure);
      }
    }
  }
}
