package shop;

import java.util.Optional;
import org.springframework.data.jpa.repository.*;

interface Logins extends JpaRepository<Login, Long> {
  Optional<Login> findByEmail(String email);

  boolean existsByIdAndPasswordDigest(Long id, String passwordDigest);

  @Modifying(flushAutomatically = true, clearAutomatically = true)
  @Query("update Login l set l.email = :email, l.verified = :verified where l.id = :id")
  void setEmail(Long id, String email, boolean verified);
}
