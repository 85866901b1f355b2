package shop;

import java.util.List;
import java.util.Optional;
import org.springframework.data.jpa.repository.*;

interface Memberships extends JpaRepository<Membership, Long> {
  @EntityGraph(attributePaths = "login")
  List<Membership> findByOrg(String org);

  List<Membership> findByLoginId(Long id);

  Optional<Membership> findByOrgAndLoginId(String org, Long id);

  void deleteByOrgAndLoginId(String org, Long id);

  @Modifying(flushAutomatically = true, clearAutomatically = true)
  @Query(
      "update Membership m set m.role = :role"
          + " where m.org = :org and m.login.id = :id and m.role = :old")
  void setRole(String org, Long id, String old, String role);
}
