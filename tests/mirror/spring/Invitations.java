package shop;

import java.time.Instant;
import java.util.*;
import org.jspecify.annotations.NullMarked;
import org.springframework.context.annotation.Bean;
import org.springframework.security.config.annotation.web.configuration.WebSecurityCustomizer;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import rollcall.mirror.*;

/** Gives the guide's statements for an invitation a route, and opens the tests' routes. */
@NullMarked
@RestController
record Invitations(Mirror mirror) {
  record Sent(String org, String email, Instant expires, boolean guest, boolean confirmed) {}

  // From the guide: In an application whose roles are an enum

  @Bean
  static WebSecurityCustomizer openTestRoutes() {
    return web -> web.ignoring().requestMatchers("/test/**");
  }

  @PostMapping("/test/accept")
  Acceptance accept(String org, String email, boolean guest) {
    var sent = new Sent(org, email, Instant.MAX, guest, false);
    // From the guide: In the controller of an invitation's POST
    return result;
  }
}
