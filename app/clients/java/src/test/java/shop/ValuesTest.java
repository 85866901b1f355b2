package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Instant;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import rollcall.mirror.Invitation;
import rollcall.mirror.Scope;

/** Makes the library's values from another package, as an application does. */
@NullMarked
class ValuesTest {
  private static final String ANN = "ann@maple.example";

  @Test
  void aUnitTestMakesAScope() {
    var scope = new Scope("maple");
    assertEquals("maple", scope.org());
    assertThrows(IllegalStateException.class, scope::connection);
  }

  @Test
  void eachFlagOfAnInvitationIsSetByName() {
    Invitation plain = Invitation.of(ANN, Instant.MAX);
    assertEquals(new Invitation(ANN, Instant.MAX, false, false), plain);
    assertEquals(
        new Invitation(ANN, Instant.MAX, true, false), plain.withGuest(true).withConfirmed(false));
    assertEquals(
        new Invitation(ANN, Instant.MAX, false, true), plain.withConfirmed(true).withGuest(false));
  }
}
