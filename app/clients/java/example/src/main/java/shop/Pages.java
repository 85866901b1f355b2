package shop;

import org.springframework.http.*;
import org.springframework.security.web.csrf.CsrfToken;
import org.springframework.web.bind.annotation.*;
import org.springframework.web.servlet.support.ServletUriComponentsBuilder;
import rollcall.mirror.*;

@RestController
@RequestMapping("/orgs/{org}")
record Pages(Mirror mirror) {
  @GetMapping
  String home() {
    return "You are a member.";
  }

  @GetMapping(path = "/provisioning", produces = "text/html")
  String form(CsrfToken csrf) {
    return """
    <form method="post">
      <input type="hidden" name="_csrf" value="%s">
      <button name="provider" value="okta">Connect Okta</button>
    </form>
    """
        .formatted(csrf.getToken());
  }

  @PostMapping("/provisioning")
  ResponseEntity<Void> connect(@PathVariable String org, @RequestParam String provider) {
    String back = ServletUriComponentsBuilder.fromCurrentRequestUri().toUriString() + "/status";
    Setup setup = Setup.provider(provider).setting("default_role", "member").returnUrl(back);
    String link = mirror.connect(org, setup);
    return ResponseEntity.status(HttpStatus.SEE_OTHER).header("Location", link).build();
  }

  @GetMapping("/provisioning/status")
  Status status(@PathVariable String org) {
    return mirror.catchUp(org);
  }

  @ExceptionHandler
  ProblemDetail explain(RollcallException failure) {
    if (failure.getCause() != null) {
      throw failure; // A database's error belongs in your log, and not on a customer's page.
    }
    return ProblemDetail.forStatusAndDetail(HttpStatus.CONFLICT, failure.getMessage());
  }
}
