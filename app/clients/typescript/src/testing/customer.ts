// Lets a test act as a customer's administrator and identity provider.
import { randomUUID } from 'node:crypto';
import type { Resource } from '../records.js';
import type { Directory } from './directory.js';
import type { StoredUser } from './users.js';

const LABEL = '[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?';
const DOMAIN = new RegExp(`^(${LABEL}\\.)+${LABEL}$`);
const DOMAIN_BYTES_MAX = 200;

/** What the provider sends about a person. */
export type PersonDetails = {
  /** The email, which is also the `userName`. */
  email: string;
  /** The display name. It defaults to the email. */
  name?: string;
  /**
   * Additional SCIM attributes, such as `title`, for the account's `profile`. Set an attribute to
   * null to remove it.
   */
  attributes?: Resource;
};

/**
 * A connected customer of the fake server. The fake's API shows each change immediately, so
 * `Members.catchUp` applies it. Webhooks are sent only when you call `deliver`.
 */
export class FakeCustomer {
  /** @internal */
  constructor(
    private readonly directory: Directory,
    private readonly issuer: string,
  ) {}

  /**
   * Takes the customer live, as its administrator would on the set-up page. This deactivates every
   * user in the directory whom you have not provisioned with `join`.
   */
  goLive(): void {
    this.directory.goLive();
    this.directory.updateRoles();
  }

  /**
   * Marks a domain as verified. This sends no webhook, so call `catchUp` afterwards. Write an
   * international domain in Punycode. `owns` then accepts both of its spellings.
   *
   * @throws {Error} Rollcall would refuse this name.
   */
  verify(domain: string): void {
    if (domain.length > DOMAIN_BYTES_MAX || !DOMAIN.test(domain)) {
      throw new Error(`"${domain}" is no domain in lower-case ASCII, such as acme.example.`);
    }
    this.directory.verifiedDomains.add(domain);
  }

  /**
   * Provisions a person, as the identity provider would. If the library has already added a user
   * with this email for an existing account, that user is reused.
   *
   * @param details.key The provider's `externalId`. The default is a random UUID.
   * @throws {Error} Another user already has this external ID, or an active person already has this
   *   email.
   */
  join(details: PersonDetails & { key?: string }): FakePerson {
    const { directory } = this;
    const { email, name = email, key = randomUUID(), attributes } = details;
    if (directory.find('externalId', key).length > 0) {
      throw new Error(`A user has the key ${key}. Use \`rejoin\` to bring a leaver back.`);
    }
    const user = { email, name, externalId: key, attributes: { ...attributes } };
    const unclaimed = directory.find('email', email).find((one) => one.active && !one.externalId);
    if (unclaimed) directory.updateUser(unclaimed.id, { ...user, userName: email });
    const id = unclaimed?.id ?? directory.createUser(user);
    directory.updateRoles();
    return new FakePerson(directory, id, { iss: this.issuer, sub: key, oid: key, email });
  }

  /**
   * Creates an empty group.
   *
   * @param options.key The provider's `externalId`. The default is a random UUID. Pass '' for a
   *   group without one, as Okta sends it.
   */
  addGroup(name: string, options: { key?: string } = {}): FakeGroup {
    const { key = randomUUID() } = options;
    const id = this.directory.createGroup(name, key || null);
    this.directory.updateRoles();
    return new FakeGroup(this.directory, id);
  }
}

/** A person whom the provider has provisioned. */
export class FakePerson {
  /** @internal */
  constructor(
    /** @internal Only the fake itself uses this field. */
    readonly directory: Directory,
    /** The `user_id` of the person's account. */
    readonly id: string,
    /** The person's ID token claims, to pass to `admit`. `sub` and `oid` hold the external ID. */
    public claims: { iss: string; sub: string; oid: string; email: string },
  ) {}

  /** Changes the given details and attributes, and keeps the others. */
  change(details: Partial<PersonDetails>): void {
    const user = this.directory.user(this.id);
    const { email = user.email, name = user.name } = details;
    const attributes = { ...user.attributes, ...details.attributes };
    this.#update({ email, name, attributes, userName: details.email ?? user.userName });
    this.claims = { ...this.claims, email };
  }

  /** Deactivates the user, who also quits the groups that have no external ID. */
  leave(): void {
    this.#update({ active: false });
  }

  /**
   * Reactivates the user. If another active person has taken the email, first call `change` to give
   * this user a different email.
   */
  rejoin(): void {
    this.#update({ active: true, userName: this.directory.user(this.id).email });
  }

  /** Deletes the user. The person can `join` again with the same external ID. */
  delete(): void {
    this.directory.deleteUser(this.id);
  }

  #update(changes: Partial<StoredUser>): void {
    this.directory.updateUser(this.id, changes);
    this.directory.updateRoles();
  }
}

/** A group that the provider has provisioned. */
export class FakeGroup {
  /** @internal */
  constructor(
    /** @internal Only the fake itself uses this field. */
    readonly directory: Directory,
    /** The group's id, as it appears in `account.groups`. */
    readonly id: string,
  ) {}

  /** Adds a person or a nested group. */
  add(member: FakePerson | FakeGroup): void {
    this.directory.addMember(this.id, this.#idOf(member));
    this.directory.updateRoles();
  }

  /** Removes a person or a nested group. */
  remove(member: FakePerson | FakeGroup): void {
    this.directory.removeMember(this.id, this.#idOf(member));
    this.directory.updateRoles();
  }

  /** Changes the group's name. */
  rename(name: string): void {
    this.directory.renameGroup(this.id, name);
  }

  /** Replaces the roles that the group gives. They apply once the customer is live. */
  setRoles(roles: string[]): void {
    const unknown = roles.find(
      (role) => role.startsWith('_') && !this.directory.customRoles.has(role),
    );
    if (unknown)
      throw new Error(`The customer has no role ${unknown}. Call \`declareRoles\` first.`);
    this.directory.group(this.id).roles = [...roles];
    this.directory.updateRoles();
  }

  /** Deletes the group. A group created later with the same external ID inherits its roles. */
  delete(): void {
    this.directory.deleteGroup(this.id);
    this.directory.updateRoles();
  }

  #idOf(member: FakePerson | FakeGroup): string {
    if (member.directory !== this.directory) {
      throw new Error("A group cannot have another customer's person or group as a member.");
    }
    return member.id;
  }
}
