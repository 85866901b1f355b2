// What a test does in place of a customer's administrator and identity provider.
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
  /** The default is the email. */
  name?: string;
  /** Further attributes of SCIM, such as `title`, for the account's `profile`. Null removes one. */
  attributes?: Resource;
};

/** A connected customer. Lookups show each change at once, and its webhooks wait for `deliver`. */
export class FakeCustomer {
  /** @internal */
  constructor(
    private readonly directory: Directory,
    private readonly issuer: string,
  ) {}

  /**
   * Ends the rehearsal. It deactivates each existing account's user, unless `join` has provisioned
   * that person.
   */
  goLive(): void {
    this.directory.goLive();
    this.directory.updateRoles();
  }

  /**
   * Verifies a domain. This sends no webhook, so call `catchUp` afterwards.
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
   * Provisions a person, reusing the user of an existing account with this email, if any.
   *
   * @param details.key The provider's `externalId`. The default is a random UUID.
   * @throws {Error} A user has this external ID, or an active person has this email.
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
   * @param options.key The provider's `externalId`. The default is a random UUID.
   */
  addGroup(name: string, options: { key?: string } = {}): FakeGroup {
    const id = this.directory.createGroup(name, options.key ?? randomUUID());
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
    /** The claims of the person's sign-in, for `admit`. `sub` and `oid` have the external ID. */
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

  /** Deactivates the user. If the provider is Okta, the user also loses its groups. */
  leave(): void {
    this.#update({ active: false });
  }

  /** Reactivates the user. If an active person has the email by now, `change` it first. */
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
    /** The id by which `account.groups` names the group. */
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

  /** Deletes the group. The next group with its external ID gets its roles. */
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
