// The types of the data that Rollcall sends: responses of /access, and webhook messages.

/** A user of the directory. An erased one has only its id. */
export type User = {
  id: string;
  active?: boolean;
  externalId?: string | null;
  userName?: string | null;
  name?: string | null;
  email?: string | null;
};

/** A user or a group as a SCIM resource. */
export type Resource = Record<string, unknown>;

export type GroupSummary = { id: string; displayName: string; externalId: string | null };

/** `member` is the id of a user or of a nested group. */
export type Membership = { group: string; member: string };

export type Person = {
  user: User;
  resource?: Resource;
  roles?: string[] | null;
  /**
   * False if Rollcall was restored from a backup, and the provider has not updated this user since.
   * The user's data may then be out of date.
   */
  confirmed?: boolean;
};

/** A user with its roles, as of the directory's sequence number `sequence`. */
export type Found = Person & { sequence: number; live?: boolean; reason?: undefined };

export type NotFound = {
  user?: undefined;
  sequence?: number;
  live?: boolean;
  reason: 'no_user' | 'no_directory' | 'ambiguous';
};

export type Answer = Found | NotFound;

type Warning = { kind: string; message: string };

export type Status = { live: boolean; warnings?: Warning[] };

export type UserEvent = {
  type: `user.${'created' | 'updated' | 'deactivated' | 'reactivated' | 'roles_changed' | 'deleted'}`;
  sequence: number;
  data: Person & { previous?: Record<string, unknown>; erased?: boolean; withdrawn?: boolean };
};

export type MembershipEvent = {
  type: 'group.member_added' | 'group.member_removed';
  sequence: number;
  data: { group: GroupSummary } & ({ user: User } | { member: GroupSummary });
};

export type Page = { users: Person[]; groups?: { group: GroupSummary }[]; members?: Membership[] };

/**
 * A webhook message. Rollcall never sends `directory.lost`: the library generates it for a
 * directory that is missing from `sync.directories`. A message of an unlisted type only advances
 * the sequence number.
 */
export type Message =
  | UserEvent
  | { type: 'sync.page'; sequence: number; data: Page }
  | {
      type: 'group.created' | 'group.updated' | 'group.deleted';
      sequence: number;
      data: { group: GroupSummary };
    }
  | MembershipEvent
  | { type: 'sync.finished'; sequence: number; data: Status & { from: number } }
  | { type: 'directory.live'; sequence: number; data: Status }
  | { type: 'directory.warning'; sequence: number; data: { warning: Warning } }
  | { type: 'directory.warning_ended'; sequence: number; data: { warning: Warning } }
  | { type: 'directory.deleted' | 'directory.lost' | 'events.lost'; sequence: number };
