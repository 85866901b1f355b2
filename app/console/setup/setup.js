// The set-up page, on which a customer's administrator connects a provider. The URL's fragment is its token.
// This file reads the state, and has each part show it.

import { allowed, ask, askAll, hold, mayRetry, on, sleep, useToken } from '../parts/api.js';
import { askReport } from '../directory/application.js';
import { risk, showChoice } from './choice.js';
import { fileObstacle, needsToken, showInstructions } from './connect.js';
import { askConnection, hasSentPeople, isConnected, isForUpload } from '../directory/connection.js';
import { askDomains } from '../directory/domains.js';
import { askToStartAgain, healthIn, remedyForIds } from './health.js';
import { contactLink, endsOn, explain, identify, link, vendor } from './link.js';
import { $, setText } from '../parts/page.js';
import { setupPath } from './path.js';
import { askDeclared } from '../directory/profiles/profiles.js';
import { isRunning } from './progress.js';
import { isFile, providerNamed } from '../directory/providers.js';
import { sourcePath } from '../directory/source.js';
import { page, sender, state } from './state.js';
import { statusOf } from '../directory/status.js';
import { followChoice, freshTokenFor, showTokens } from './tokens.js';
import { revokeLeftovers } from './file/upload.js';

const POLL_MS = 2000;

/** They are built once the link is known. @type {ReturnType<typeof buildParts> | undefined} */
let parts;
let loads = 0;

/** @returns {import('./progress.js').Progress} */
function progress() {
  const { info, connection, tokens, provider, source, delivery, report, domains, declared } = state;
  return {
    info,
    connection,
    source,
    delivery,
    report,
    domains,
    declared,
    provider: sender(),
    risk: risk(),
    isConnected: isConnected(state),
    hasArrived: hasSentPeople(state),
    isHealthy: statusOf(state, sender()).kind === 'good',
    hasTokens: tokens.length > 0,
    hasNewToken: Boolean(freshTokenFor(provider)),
    choseFile: isFile(provider),
    fileObstacle: fileObstacle(),
  };
}

function sendFile() {
  state.provider = providerNamed('file');
  show();
  page.open('file');
}

/** The choice of provider is final once the visitor has left its step. @param {string} section */
function onSection(section) {
  if (section !== 'choose' && state.provider)
    followChoice(state.provider, needsToken(state.provider));
}

function buildParts() {
  const { directory, signal, mayMap } = link;
  const host = {
    directory,
    signal,
    explain,
    isForCustomer: true,
    mayChange: true,
    reload,
    contact: contactLink,
    sendsFiles: () => isFile(sender()),
    sendFile,
    remedyForIds,
  };
  return {
    host,
    showHealth: healthIn(host),
    path: setupPath(
      host,
      { mayMap, vendor: vendor(), contact: contactLink, reload, onSection },
      progress,
    ),
  };
}

function showTitle() {
  const customer = state.info.display_name ?? state.info.name,
    runs = isRunning(state);
  const titles = isFile(sender())
    ? ['Your list of people', 'Send your list of people']
    : ['Your identity provider', 'Connect your identity provider'];
  const title = titles[runs ? 0 : 1];
  document.title = [title, customer, link.brand].filter(Boolean).join(' · ');
  document.querySelector('main')?.classList.toggle('running', runs);
  setText($('title'), title);
  setText($('customer'), customer);
  setText(
    $('lead'),
    `Keep this link to yourself: whoever has it can change the connection${link.mayMap ? ' and people’s roles' : ''}.`,
  );
}

function show() {
  if (link.signal.aborted) return;
  showChoice();
  parts ??= buildParts();
  showTitle();
  parts.showHealth();
  showInstructions(parts.host);
  showTokens();
  parts.path.show();
  $('page').hidden = false;
}

async function load() {
  const own = ++loads,
    failed = await identify(),
    { directory } = link,
    path = `/directories/${directory}`;
  const [source, claims, ...answers] = failed
    ? []
    : await Promise.all([
        ask(sourcePath(directory)),
        askDomains(directory),
        ask(path),
        askAll('/tokens'),
        ask(`${path}/refusals`),
        askConnection(directory),
      ]);
  if (!failed) state.declared ??= await askDeclared(directory);
  // The delivery and the report are read last, so that they cover every change that the other answers show.
  const delivery = failed ?? (await ask(`${path}/delivery`));
  const report = failed ?? (await askReport(directory));
  const bad =
    failed ??
    answers.find(({ ok }) => !ok) ??
    [source, claims, delivery, report].find((answer) => answer && mayRetry(answer));
  if (own !== loads || link.signal.aborted || (bad && endsOn(bad))) return;
  setText(
    $('trouble'),
    bad
      ? `${link.brand ?? 'The service'} cannot be reached at the moment. This page keeps trying.`
      : '',
  );
  if (bad) return;
  [state.info, state.tokens, state.refusals, state.connection] = answers.map(({ body }) => body);
  state.source = source?.ok ? source.body : undefined;
  revokeLeftovers(state.tokens, state.source);
  state.tokens = state.tokens.filter((token) => !isForUpload(token));
  state.acceptsFiles = Boolean(source?.body.accepts_files);
  state.hasGoogle = source?.body.google ?? (state.hasGoogle || state.source?.type === 'google');
  if (delivery.ok)
    // A refusal does not mean that nothing waits.
    state.delivery = delivery.body;
  if (report.ok) state.report = report.body;
  // The step stays after the last claim is deleted, so that a mistyped domain can be replaced.
  if (
    claims?.ok &&
    (state.domains || claims.body.length > 0 || new URLSearchParams(location.search).has('domains'))
  )
    state.domains = claims.body;
  show();
}

/** The read that is under way, or the last one. */
let reading = Promise.resolve();

/** A later read overtakes an earlier one, so this waits until the newest has ended. */
async function reload() {
  reading = load();
  for (let awaited; awaited !== reading;) await (awaited = reading);
}

async function start() {
  useToken(/^#([\w-]*)/.exec(location.hash)?.[1] ?? ''); // A mail program may take punctuation for a part of the link.
  while (!link.signal.aborted) {
    await reload();
    await sleep(POLL_MS);
    await allowed();
  }
}

Object.assign(page, {
  show,
  reload,
  open: (/** @type {string} */ id) => parts?.path.open(id),
  discardFile: () => parts?.path.discardFile(),
});
$('start-again').onclick = askToStartAgain;
// A 401 pauses all polls. If a list has met it first, this page's own poll must still run, and end the page.
on.unauthorized = () => hold('token', false);
document.onvisibilitychange = () => hold('hidden', document.hidden);
addEventListener('hashchange', () => location.reload());
start();
