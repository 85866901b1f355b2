package rollcall.mirror;

/**
 * A user's id and external ID. Either alone can name another person, after a restore or a change of
 * provider.
 */
record Identity(String id, String key) {}
