package shop;

import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.security.crypto.password.PasswordEncoder;
import rollcall.mirror.Mirror;

@SpringBootTest({
  "spring.datasource.url=${TEST_DATABASE_URL}",
  "rollcall.url=http://unused.invalid",
  "rollcall.token=unused",
  "rollcall.cron=-"
})
class ShopTest {
  @Autowired Mirror mirror;
  @Autowired Logins logins;
  @Autowired PasswordEncoder encoder;

  @Test
  void theStoreDoesWhatRollcallReliesOn() {
    mirror.checkLogins("maple", "oak", this::signUp, this::signsIn);
  }

  String signUp(String email) {
    var login = new Login(email.toLowerCase(Locale.ROOT), "", false, encoder.encode("secret"));
    return logins.save(login).id.toString();
  }

  boolean signsIn(String id) {
    Login login = logins.findById(Long.valueOf(id)).orElseThrow();
    return encoder.matches("secret", login.passwordDigest);
  }
}
