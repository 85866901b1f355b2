package shop;

import java.util.*;
import org.springframework.stereotype.Component;
import rollcall.mirror.*;

@Component
class Shop implements LoginStore {
  private final Logins logins;
  private final Memberships memberships;

  Shop(Logins logins, Memberships memberships) {
    this.logins = logins;
    this.memberships = memberships;
  }

  @Override
  public List<LoginRow> members(Scope scope) {
    return memberships.findByOrg(scope.org()).stream().map(m -> row(m.login, List.of(m))).toList();
  }

  @Override
  public Optional<LoginRow> login(Scope scope, String id) {
    Optional<Login> found = logins.findById(Long.valueOf(id)).filter(login -> !login.isRetired());
    return found.map(login -> row(login, memberships.findByLoginId(login.id)));
  }

  @Override
  public List<String> holders(Scope scope, String email) {
    return logins.findByEmail(email).stream().map(login -> login.id.toString()).toList();
  }

  @Override
  public String addLogin(Scope scope, String email, String name) {
    return logins.save(new Login(email, name, true, Login.unknownPassword())).id.toString();
  }

  @Override
  public void setEmail(Scope scope, String id, String email) {
    logins.setEmail(Long.valueOf(id), email, true);
  }

  @Override
  public void endCredentials(Scope scope, String id) {
    logins.findById(Long.valueOf(id)).orElseThrow().passwordDigest = Login.unknownPassword();
  }

  @Override
  public void addMember(Scope scope, String id, List<String> roles) {
    Login login = logins.findById(Long.valueOf(id)).orElseThrow();
    memberships.save(new Membership(scope.org(), login, roles.get(0)));
  }

  @Override
  public void setRoles(Scope scope, String id, List<String> old, List<String> roles) {
    memberships.setRole(scope.org(), Long.valueOf(id), old.get(0), roles.get(0));
  }

  @Override
  public void removeMember(Scope scope, String id) {
    memberships.deleteByOrgAndLoginId(scope.org(), Long.valueOf(id));
  }

  private static LoginRow row(Login login, List<Membership> memberships) {
    var roles = new HashMap<String, List<String>>();
    memberships.forEach(m -> roles.put(m.org, List.of(m.role)));
    String id = login.id.toString();
    return new LoginRow(id, login.email, login.name, login.verified, login.staff, roles);
  }
}
