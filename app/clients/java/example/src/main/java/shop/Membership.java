package shop;

import jakarta.persistence.*;
import org.hibernate.annotations.DynamicUpdate;

@Entity
@Table(name = "memberships")
@DynamicUpdate
class Membership {
  @Id
  @GeneratedValue(strategy = GenerationType.IDENTITY)
  Long id;

  String org;
  @ManyToOne Login login;
  String role;

  protected Membership() {}

  Membership(String org, Login login, String role) {
    this.org = org;
    this.login = login;
    this.role = role;
  }
}
