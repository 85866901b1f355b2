// The routes below /members. Every member sees the page, and administrators invite and remove.
import express, { type Request, type RequestHandler } from 'express';
import { membersPage } from './members-page.js';
import { findMember, hasActiveMember } from './members.js';
import { Refused } from './rollcall-client/index.js';
import type * as Rollcall from './rollcall.js';
import { Refusal, isAdmin, type Account } from './store.js';

export type MemberCalls = Pick<typeof Rollcall, 'invite' | 'remove'>;

const EMAIL = /^[^\s@]{1,64}@[^\s@]{1,189}$/;

export function membersRoutes(
  rollcall: MemberCalls,
  viewerOf: (request: Request) => Account | undefined,
): express.Router {
  /** Runs an administrator's action, and shows a refusal on the page. */
  function asAdmin(action: (admin: Account, request: Request) => Promise<void>): RequestHandler {
    return async (request, response) => {
      const viewer = viewerOf(request);
      if (!viewer || !isAdmin(viewer)) throw new Refusal('Only administrators manage members.');
      try {
        await action(viewer, request);
        response.redirect(303, '/members');
      } catch (error) {
        if (!(error instanceof Refusal)) throw error;
        response.status(400).send(membersPage(viewer, error.message));
      }
    };
  }

  async function invite({ customer }: Account, request: Request): Promise<void> {
    const name = field(request, 'name');
    const email = field(request, 'email');
    if (!name || !EMAIL.test(email)) throw new Refusal('Enter a name and a valid email.');
    const duplicate = new Refusal(`${email} is already a member, or invited.`);
    if (hasActiveMember(customer, email)) throw duplicate;
    try {
      await rollcall.invite(customer, email, name, 'member');
    } catch (error) {
      throw error instanceof Refused && error.hasReason('exists') ? duplicate : error;
    }
  }

  async function remove(admin: Account, request: Request): Promise<void> {
    const member = findMember(admin.customer, String(request.params.id));
    // SQLite reuses ids, so the id on an old page may be another person's by now.
    if (!member || (member.email ?? '') !== field(request, 'email')) {
      throw new Refusal('That member has changed, or was already removed.');
    }
    if (member.id === admin.id) throw new Refusal('Ask another administrator to remove you.');
    await rollcall.remove(member);
  }

  const router = express.Router();
  router.use(express.urlencoded({ limit: '4kb' }));
  router.get('/', (request, response) => {
    const viewer = viewerOf(request);
    if (!viewer) return response.redirect('/');
    response.send(membersPage(viewer));
  });
  router.post('/', asAdmin(invite));
  router.post('/:id/remove', asAdmin(remove));
  return router;
}

function field(request: Request, name: string): string {
  return String(request.body?.[name] ?? '').trim();
}
