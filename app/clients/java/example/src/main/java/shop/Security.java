package shop;

import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import java.util.*;
import java.util.function.Predicate;
import org.springframework.context.annotation.*;
import org.springframework.security.authorization.*;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.userdetails.*;
import org.springframework.security.crypto.factory.PasswordEncoderFactories;
import org.springframework.security.crypto.password.PasswordEncoder;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.access.intercept.RequestAuthorizationContext;
import org.springframework.security.web.authentication.AnonymousAuthenticationFilter;

@Configuration(proxyBeanMethods = false)
record Security(Logins logins, Memberships memberships) {
  /** Spring Security erases a principal's password, so the digest needs a field of its own. */
  static final class SignedIn extends User {
    private static final long serialVersionUID = 1;
    final Long id;
    final String digest;

    SignedIn(Login login) {
      super(login.email, login.passwordDigest, List.of());
      id = login.id;
      digest = login.passwordDigest;
    }
  }

  @Bean
  PasswordEncoder encoder() {
    return PasswordEncoderFactories.createDelegatingPasswordEncoder();
  }

  @Bean
  UserDetailsService users() {
    return email -> {
      Optional<Login> login = logins.findByEmail(email.toLowerCase(Locale.ROOT));
      return new SignedIn(login.orElseThrow(() -> new UsernameNotFoundException("no such login")));
    };
  }

  @Bean
  SecurityFilterChain filters(HttpSecurity http) throws Exception {
    http.addFilterBefore(endOutdatedSession(), AnonymousAuthenticationFilter.class);
    http.authorizeHttpRequests(routes -> {
      routes.requestMatchers("/error").permitAll();
      routes.requestMatchers("/orgs/{org}/provisioning/**").access(member("owner"::equals));
      routes.requestMatchers("/orgs/{org}/**").access(member(role -> true));
      routes.anyRequest().authenticated();
    });
    return http.formLogin(Customizer.withDefaults()).build();
  }

  private Filter endOutdatedSession() {
    return (request, response, chain) -> {
      var http = (HttpServletRequest) request;
      if (http.getUserPrincipal() instanceof Authentication session
          && session.getPrincipal() instanceof SignedIn user
          && !logins.existsByIdAndPasswordDigest(user.id, user.digest)) {
        http.logout();
      }
      chain.doFilter(request, response);
    };
  }

  private AuthorizationManager<RequestAuthorizationContext> member(Predicate<String> hasRole) {
    return (session, request) -> {
      if (!(session.get().getPrincipal() instanceof SignedIn user)) {
        return new AuthorizationDecision(false);
      }
      var membership = memberships.findByOrgAndLoginId(request.getVariables().get("org"), user.id);
      return new AuthorizationDecision(membership.filter(m -> hasRole.test(m.role)).isPresent());
    };
  }
}
