package rollcall.mirror;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What the identity provider has sent about a member.
 *
 * @param attributes each declared attribute but the manager; a missing value is null
 * @param manager the id of the manager's login, or null unless that is a matched member too
 */
public record Profile(Map<String, @Nullable String> attributes, @Nullable String manager) {}
