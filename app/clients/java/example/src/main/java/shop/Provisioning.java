package shop;

import javax.sql.DataSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.*;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.transaction.PlatformTransactionManager;
import rollcall.mirror.Mirror;
import rollcall.mirror.spring.SpringTransactions;

@Configuration
@EnableScheduling
class Provisioning {
  @Bean
  Mirror mirror(
      @Value("${rollcall.url}") String url,
      @Value("${rollcall.token}") String token,
      PlatformTransactionManager manager,
      DataSource source,
      Shop shop) {
    var transactions = new SpringTransactions(manager, source);
    return Mirror.builder(url, token, transactions, shop).roles("admin", "member").build();
  }
}
