import type { MembersStatus, WaitingReason } from 'rollcall-client';
import { disconnect, invite } from '@/app/actions';
import { requireAdmin } from '@/lib/auth';
import { db } from '@/lib/db';
import { members } from '@/lib/members';
import { LinkForm } from './link-form';

type SettingsProps = PageProps<'/customers/[customer]/settings'>;
type Waiting = MembersStatus['waiting'];

const STATES = {
  off: 'Connect your identity provider to add and remove members automatically.',
  rehearsal:
    'The set-up has begun. New members and roles apply once you go live on the set-up page.',
  live: 'Your identity provider adds and removes members.',
};

const REASONS: Record<WaitingReason, string> = {
  email: 'Your identity provider has sent no usable email.',
  staff: 'This email belongs to our staff.',
  conflict: 'This email belongs to a login that cannot be given to this person. Ask our support.',
  seat: 'There is no free seat.',
  restored: 'Your identity provider must send this person again.',
  removed: 'This person was removed here.',
  former: 'Another member has had this email. Invite only if this is the same person.',
  owner: 'An owner has this email, but has not verified it. Invite only if this is that owner.',
  unverified: 'The login with this email is not verified.',
  domain: 'The email is outside your verified domains.',
};

export default async function Settings({ params, searchParams }: SettingsProps) {
  const { id, name } = await requireAdmin((await params).customer);
  // Catch up after the set-up page, so that a new domain's people need not wait for the job.
  if ('returned' in (await searchParams)) await members.catchUp(id);
  const status = await members.status(id);
  const { state, checked, warnings, waiting, pending, unmanaged, failing, differing = {} } = status;
  return (
    <>
      <h1>Settings of {name}</h1>
      {warnings.map((warning) => (
        <p key={warning} role="alert">
          {warning}
        </p>
      ))}
      <h2>Provisioning</h2>
      <p>{STATES[state]}</p>
      {state !== 'off' && (
        <p role={checked ? undefined : 'alert'}>
          {checked
            ? 'The members were just compared with what your identity provider has sent.'
            : 'The members could not be checked just now, so this page may be outdated.'}
        </p>
      )}
      <LinkForm customer={id} isConnected={state !== 'off'} />
      {state !== 'off' && (
        <form action={disconnect}>
          <input type="hidden" name="customer" value={id} />
          <button>Disconnect, and keep all members</button>
        </form>
      )}
      {failing.length > 0 && (
        <section id="failing">
          <h2>Members with outdated access</h2>
          <p role="alert">
            These members should have left, or should have another role. If this lasts, ask our
            support.
          </p>
          <Logins ids={failing} />
        </section>
      )}
      {pending.length > 0 && <p>People who are still being added: {pending.length}</p>}
      {waiting.length > 0 && <WaitingPeople customerId={id} people={waiting} />}
      {state === 'live' && unmanaged.length > 0 && (
        <section id="unmanaged">
          <h2>Unmanaged members</h2>
          <p>Your identity provider cannot remove these members until you assign them there.</p>
          <Logins ids={unmanaged} />
        </section>
      )}
      {Object.keys(differing).length > 0 && (
        <section id="differing">
          <h2>Members with another email</h2>
          <p>
            These members sign in with an email that your identity provider does not have for them.
          </p>
          <Logins ids={Object.keys(differing)} providerEmails={differing} />
        </section>
      )}
    </>
  );
}

async function WaitingPeople({ customerId, people }: { customerId: string; people: Waiting }) {
  const invitations = await db.invitation.findMany({ where: { customerId } });
  const invited = new Set(invitations.map(({ email }) => email));
  return (
    <section id="waiting">
      <h2>People who wait</h2>
      <p>Your identity provider has assigned these people, but they are not members yet.</p>
      <ul>
        {people.map((person, index) => (
          <li key={index}>
            <div>
              <b>{person.name}</b> {person.email}
              <small>{person.reason && REASONS[person.reason]}</small>
            </div>
            {person.email && (
              <form action={invite}>
                <input type="hidden" name="customer" value={customerId} />
                <input type="hidden" name="email" value={person.email} />
                {(person.former || person.removed || person.reason === 'owner') && (
                  <label>
                    <input type="checkbox" name="confirmed" required /> Admit this person anyway
                  </label>
                )}
                <button>
                  {invited.has(person.email.toLowerCase()) ? 'Invite again' : 'Invite'}
                </button>
              </form>
            )}
          </li>
        ))}
      </ul>
    </section>
  );
}

type LoginsProps = { ids: string[]; providerEmails?: MembersStatus['differing'] };

async function Logins({ ids, providerEmails }: LoginsProps) {
  const users = await db.user.findMany({ where: { id: { in: ids } }, orderBy: { email: 'asc' } });
  return (
    <ul>
      {users.map(({ id, email }) => (
        <li key={id}>
          {email}
          {providerEmails && <small>Provider: {providerEmails[id] ?? 'no email'}</small>}
        </li>
      ))}
    </ul>
  );
}
