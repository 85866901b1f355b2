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
      <button>Connect your identity provider</button>
    </form>
    """
        .formatted(csrf.getToken());
  }

  @GetMapping("/provisioning/status")
  Status status(@PathVariable String org) {
    return mirror.catchUp(org);
  }

  @PostMapping("/provisioning")
  ResponseEntity<Void> connect(@PathVariable String org) {
    String back = ServletUriComponentsBuilder.fromCurrentRequestUri().toUriString() + "/status";
    String link = mirror.connect(org, new Setup().returnUrl(back));
    return ResponseEntity.status(HttpStatus.SEE_OTHER).header("Location", link).build();
  }

  @ExceptionHandler
  ProblemDetail explain(ConnectRefusedException refusal) {
    return ProblemDetail.forStatusAndDetail(HttpStatus.CONFLICT, refusal.getMessage());
  }
}
