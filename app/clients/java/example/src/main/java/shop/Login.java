package shop;

import jakarta.persistence.*;
import java.util.UUID;
import org.hibernate.annotations.DynamicUpdate;

@Entity
@Table(name = "logins")
@DynamicUpdate
class Login {
  @Id
  @GeneratedValue(strategy = GenerationType.IDENTITY)
  Long id;

  String email;
  String name;
  boolean verified;
  boolean staff;
  String passwordDigest;

  protected Login() {}

  Login(String email, String name, boolean verified, String passwordDigest) {
    this.email = email;
    this.name = name;
    this.verified = verified;
    this.passwordDigest = passwordDigest;
  }

  /** Returns true if staff have replaced the email, so that a successor gets a new login. */
  boolean isRetired() {
    return email != null && email.endsWith("@former.invalid");
  }

  /** Returns a digest whose password nobody knows. Without the prefix, a sign-in would throw. */
  static String unknownPassword() {
    String random = (UUID.randomUUID() + "-" + UUID.randomUUID()).replace("-", "");
    return "{bcrypt}$2a$10$" + random.substring(0, 53);
  }
}
