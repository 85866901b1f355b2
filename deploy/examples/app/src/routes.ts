// The application's HTTP routes.
import { parseCookie } from 'cookie';
import express, { type NextFunction, type Request, type Response } from 'express';
import { membersRoutes, type MemberCalls } from './members-routes.js';
import * as oidc from './oidc.js';
import { accountPage, page, profile, signInPage } from './pages.js';
import { ApiError, BadSignature, Refused } from './rollcall-client/index.js';
import type * as Rollcall from './rollcall.js';
import { setting } from './settings.js';
import {
  Refusal,
  accountOfSession,
  closeSession,
  customerNamed,
  editorOf,
  warningsFor,
} from './store.js';

function cookie(request: Request, name: string): string {
  return parseCookie(request.headers.cookie ?? '')[name] ?? '';
}

function showError(
  error: Error & { status?: number },
  _request: Request,
  response: Response,
  next: NextFunction,
): void {
  if (response.headersSent) return next(error);
  if (error instanceof BadSignature) {
    response.sendStatus(401);
  } else if (error instanceof Refusal || error instanceof Refused) {
    response.status(403).send(signInPage('Access denied', error.message));
  } else {
    console.error(error);
    response
      .status(error instanceof ApiError ? 503 : (error.status ?? 503))
      .send(signInPage('The request failed', 'Try again in a moment.'));
  }
}

export function createApp(
  rollcall: Pick<typeof Rollcall, 'signIn' | 'receive' | 'setupLink'> & MemberCalls,
): express.Express {
  const app = express(),
    base = setting('APP_URL');
  const flags = { httpOnly: true, sameSite: 'lax', secure: base.startsWith('https:') } as const;

  app.use((_request, response, next) => {
    response.set('Cache-Control', 'no-store');
    next();
  });
  app.get('/', (request, response) => {
    const secret = cookie(request, 'session'),
      account = accountOfSession(secret);
    response.send(
      account
        ? accountPage(account, warningsFor(account))
        : signInPage(secret ? 'Your session has ended' : 'Sign in'),
    );
  });
  app.get('/me', (request, response) => {
    const account = accountOfSession(cookie(request, 'session'));
    response.status(account ? 200 : 401).json(account ? profile(account) : null);
  });
  app.use(
    '/members',
    membersRoutes(rollcall, (request) => accountOfSession(cookie(request, 'session'))),
  );
  app.get('/projects/:project', (request, response) => {
    const { project } = request.params,
      account = accountOfSession(cookie(request, 'session'));
    if (!account || !JSON.parse(account.roles).includes(editorOf(project)))
      throw new Refusal('Only its editors may open this project.');
    response.send(page(`Project ${project}`, '<p>You are an editor of this project.</p>'));
  });
  app.get('/login', async (request, response) => {
    // A browser keeps the cookies of localhost and 127.0.0.1 apart, and the callback needs one.
    const { hostname } = new URL(base);
    if (['localhost', '127.0.0.1'].includes(hostname) && request.hostname !== hostname)
      return response.redirect(`${base}/login${new URL(request.originalUrl, base).search}`);
    const customer = customerNamed(
      String(request.query.customer ?? '')
        .trim()
        .toLowerCase(),
    );
    const { url, checks } = await oidc.begin(customer);
    response.cookie('checks', checks, {
      ...flags,
      path: `/callback/${customer.name}`,
      maxAge: 600_000,
    });
    response.redirect(url.href);
  });
  app.get('/callback/:customer', async (request, response) => {
    response.clearCookie('checks', { path: request.path });
    const customer = customerNamed(request.params.customer);
    const claims = await oidc.finish(
      customer,
      new URL(request.originalUrl, base),
      cookie(request, 'checks'),
    );
    response.cookie('session', await rollcall.signIn(customer, claims), flags).redirect('/');
  });
  // AD FS posts its answer. The browser sends the cookie `checks` only with the GET that follows.
  app.post('/callback/:customer', express.urlencoded(), (request, response) => {
    response.redirect(303, `${request.path}?${new URLSearchParams(request.body)}`);
  });
  // A link is a secret and expires, so it is made only when an administrator asks for it.
  app.post('/setup', async (request, response) => {
    const account = accountOfSession(cookie(request, 'session'));
    if (!account || !warningsFor(account).length) return response.redirect(303, '/');
    response.redirect(
      303,
      await rollcall.setupLink(account.customer).catch((error) => {
        if (!(error instanceof ApiError)) throw error;
        console.error(
          `A set-up link needs its directory, and a support token in ROLLCALL_LINK_TOKEN. ${error.message}`,
        );
        throw new Refusal('Ask our support for a set-up link.');
      }),
    );
  });
  app.post('/logout', (request, response) => {
    closeSession(cookie(request, 'session'));
    response.clearCookie('session').redirect(303, '/');
  });
  // The signature covers the body as it was sent, so no JSON parser may come first.
  app.post(
    '/webhook',
    express.text({ type: 'application/json', limit: '4mb' }),
    async (request, response) => {
      await rollcall.receive(request.body ?? '', request.headers);
      response.sendStatus(204);
    },
  );
  return app.use(showError);
}
