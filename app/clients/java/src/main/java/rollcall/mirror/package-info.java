/**
 * Makes an application's memberships follow each customer's directory in Rollcall.
 *
 * <p>Implement {@link rollcall.mirror.LoginStore}, and call {@link rollcall.mirror.Mirror#catchUp}
 * every minute for each customer. Errors that do not end a call go to the platform's logger {@code
 * rollcall.mirror}.
 *
 * <p>Comments in the source cite the rules of Rollcall's app/clients/mirror/README.md by number.
 */
@NullMarked
package rollcall.mirror;

import org.jspecify.annotations.NullMarked;
