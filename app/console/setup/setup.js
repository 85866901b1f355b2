// The set-up page, on which a customer's administrator connects a provider. The URL's fragment is its token.

import {allowed, ask, askAll, hold, mayRetry, serverNow, sleep, useToken} from '../parts/api.js';
import {askReport} from '../directory/application.js';
import {
  arrivedOf, hasExpired, hasSentPeople, inPlainWords, isForUpload, isOpen, refusalsOf, renewedExpiry, stateOf,
} from '../directory/connection.js';
import {openDialog, writeDialog} from '../parts/dialog.js';
import {askDomains} from '../directory/domains.js';
import {mayStartAgain, startAgain} from '../directory/keys.js';
import {leaversChoice, leaversRisk, leaversSetting, offersLeavers} from './leavers.js';
import {noticesIn, stepsFor as adviceFor} from '../directory/notices.js';
import {$, badge, button, copyable, count, fill, link, make, named, setText, toast, update, when} from '../parts/page.js';
import {isRunning, setupPath} from './path.js';
import {askDeclared} from '../directory/profiles/profiles.js';
import {isFile, mayUseToken, providerNamed, providerOf, PROVIDERS, senderOf, SOURCES, stepsOf} from '../directory/providers.js';
import {sourceIn, sourcePath} from '../directory/source.js';
import {googleSteps, hasProofExpired, ldapCommands, ldapSteps, nightlySteps} from './connectors.js';
import {revokeLeftovers} from './file/upload.js';
import {checksSignIns, kindOf, remedyOf, RESEND, warningsOf} from '../directory/warnings.js';

/**
 * @typedef {import('../parts/api.js').Answer} Answer
 * @typedef {import('../directory/connection.js').Refusal} Refusal
 * @typedef {import('../directory/connection.js').Token} Token
 */

const POLL_MS = 2000, FAILURES_SHOWN = 4;
const OTHER = PROVIDERS[PROVIDERS.length - 1];

/** What was read last. @type {import('../directory/connection.js').Facts & {tokens: Token[]}} */
const state = {info: null, tokens: [], refusals: []};
/** @type {string | null | undefined} */
let brand;
/** @type {import('../directory/providers.js').Provider | undefined} */
let provider;
/** The token that was created on this page, with its secret. @type {Token | undefined} */
let fresh;
let directory = '', mayMap = false, showsAll = false, isOver = false, isWriting = false, loads = 0;
/** The creation whose outcome is not known yet. @type {{of: string, key: string, body: object} | undefined} */
let creation;
/** @type {ReturnType<setupPath> | undefined} */
let guide;
/** @type {ReturnType<noticesIn> | undefined} */
let showNotices;
/** @type {ReturnType<sourceIn> | undefined} */
let showSource;
/** The way back to the application, and whom to ask. Each is empty if the link has none. */
const help = {url: '', contact: ''};
let hasGoogle = false, acceptsFiles = false;
/** The directory's domains, if the page has their step. @type {import('../directory/domains.js').Domain[] | undefined} */
let domains;
/** @type {import('../directory/profiles/profiles.js').Declared[] | undefined} */
let declared;
/** The setting for leavers before a choice of provider changed it. @type {boolean | undefined} */
let ownLeavers;
/** The writes that follow from choices of provider, in their order, and how many are unfinished. */
const adoptions = {last: Promise.resolve(), pending: 0};
const ending = new AbortController();

/** Keeps across a reload what the directory does not store. @param {{provider?: string, hasStartedAgain?: boolean}} facts */
const remember = facts => history.replaceState({...history.state, ...facts}, '');
const isConnected = () => !stateOf(state, serverNow()).some(({kind}) => kind === 'bad' || kind === 'waiting');
/** The notice of this warning already says what the status and the failures would. */
const isCutOff = () => warningsOf(state.info).some(({kind}) => kind === 'cut_off');
const hasBegun = () => Boolean(state.tokens.length > 0 || state.source || state.info.last_request);

const vendor = () => brand ?? 'whoever sent you the link';

/** @param {Answer} answer */
const explain = ({status, body}) => body?.reason === 'frozen' ? 'Changes are paused for maintenance. Please try again later.'
  : status === 503 ? 'That is not possible at the moment. Please try again later.' : 'That did not work. Please try again.';

/** A connected source sends the people, even while the customer looks at another provider's steps. */
const sender = () => providerOf([], state.source) ?? provider;

const hostOf = () => ({
  directory, signal: ending.signal, explain, isForCustomer: true, mayChange: true, reload: load, contact: contactLink,
  sendsFiles: () => isFile(sender()), sendFile, remedyForIds,
});

// --- whether it works ---

/** @param {Refusal} refusal */
function failureItem(refusal) {
  const {what, advice, isTechnical} = inPlainWords(refusal);
  return make('li', null, make('b', null, what), isTechnical && make('p', null, `Reason: ${refusal.detail.replaceAll('`', '')}.`),
    make('p', null, advice), make('small', null, when(refusal.time), refusal.count > 1 && `, ${count(refusal.count)} times`));
}

function showFailures() {
  // Requests that differ only in what the customer does not see, such as all with one expired token, are one failure.
  /** @type {Map<string, Refusal>} */
  const merged = new Map();
  for (const refusal of refusalsOf(state) ?? []) {
    const words = inPlainWords(refusal), key = words.what + (words.isTechnical ? refusal.detail : ''), newer = merged.get(key);
    merged.set(key, newer ? {...newer, count: newer.count + refusal.count} : refusal);
  }
  // A clue may be the only trace of a leaver who still has access, so later failures must not push it out of sight.
  const all = [...merged.values()].toSorted((a, b) => Number(Boolean(b.clue)) - Number(Boolean(a.clue)));
  const shown = showsAll ? all : all.slice(0, FAILURES_SHOWN);
  $('failures').hidden = all.length === 0;
  const isCurrent = Boolean(refusalsOf(state)?.some(it => isOpen(it, state, serverNow())));
  update($('failures-title'), [isCurrent, isCutOff()], () => {
    $('failures').toggleAttribute('open', isCurrent && !isCutOff());
    return [isCurrent ? 'Last failures' : 'Earlier failures'];
  });
  update($('failure-list'), shown, () => shown.map(failureItem));
  $('more').hidden = all.length <= FAILURES_SHOWN;
  setText($('more'), showsAll ? 'Show fewer' : `Show all ${all.length}`);
}

// --- tokens ---

/** Sends one write at a time, and says why it failed. @param {string} path @param {import('../parts/api.js').Options} options */
async function write(path, options) {
  if (isWriting)
    return null;
  isWriting = true;
  const answer = await ask(path, options);
  isWriting = false;
  if (!answer.ok && answer.status !== 404 && !endsOn(answer))
    toast(answer.status === 409 ? 'There are too many tokens. Revoke one first.' : explain(answer));
  return answer;
}

/** @param {string} name @param {Token} [old] is the token that it replaces. */
async function createToken(name, old) {
  const of = `${name} ${old?.id}`;
  if (creation?.of !== of)
    creation = {of, key: crypto.getRandomValues(new Uint32Array(4)).join('-'),
      body: {name, role: 'write', directory, expires: old && renewedExpiry(old, serverNow())}};
  const answer = await write('/tokens', {method: 'POST', body: creation.body, headers: {'Idempotency-Key': `"${creation.key}"`}});
  if (answer && !mayRetry(answer))
    creation = undefined;
  if (!answer?.ok)
    return;
  fresh = answer.body;
  choose(provider && !obstacleTo(provider) && provider.id !== 'google' ? provider : OTHER);
  guide?.discardFile();
  guide?.open('connect');
  const copies = [...$(isFile(provider) ? 'nightly' : 'steps').querySelectorAll('[data-value=secret] button')];
  /** @type {HTMLElement | undefined} */ (copies.findLast(copy => !copy.closest('details:not([open])')))?.focus();
  await load();
}

/** @param {Token} token */
function revoke({id, name}) {
  async function confirm() {
    dialog.close();
    const answer = await write(`/tokens/${id}`, {method: 'DELETE'});
    if (!answer?.ok && answer?.status !== 404)
      return;
    toast('The token is revoked.');
    if (fresh?.id === id) {
      fresh = undefined;
      showSteps();
    }
    await load();
  }
  const dialog = openDialog([`Revoke the token “${name}”?`],
    make('p', null, `If your ${isFile(sender()) ? 'job' : 'provider'} still uses it, no more changes arrive. Users and groups stay. This cannot be undone.`),
    make('div', {class: 'actions'}, button('Cancel', () => dialog.close()),
      button('Revoke the token', event => event.detail < 2 && confirm(), {class: 'danger'})));
}

/** A rotation shows the new token in the chosen provider's steps, so its name must suit that provider. @param {string} name */
const successorOf = name => !provider || mayUseToken(provider, name) ? name : provider.id;

/** @param {Token} token */
function tokenItem(token) {
  const {id, name, created, expires, last_used} = token, isExpired = hasExpired(token, serverNow());
  const act = (/** @type {string} */ verb, /** @type {() => unknown} */ action) =>
    button(verb, event => event.detail < 2 && action(), {class: 'small', 'aria-label': `${verb} token ${id}, ${name}`});
  return make('li', null,
    make('div', null, make('b', null, name), isExpired ? badge('expired') : id === fresh?.id && badge('new'),
      make('small', null, `Client ID ${id} · created `, when(created), ' · ', ...last_used ? ['last used ', when(last_used)] : ['not used yet'],
        expires && ` · ${isExpired ? 'expired' : 'expires'} `, when(expires))),
    make('span', {class: 'actions'}, act('Rotate', () => createToken(successorOf(name), token)), act('Revoke', () => revoke(token))));
}

// --- the steps ---

/** Returns why a source cannot be connected, or nothing. @param {import('../directory/providers.js').Provider} chosen */
const obstacleTo = ({id, isSource}) => isSource && (state.info.match !== 'externalId'
  ? `This needs a setting that you cannot change here. Ask ${vendor()} to turn on “Match people by externalId” for you. The steps then appear.`
  : state.source && state.source.type !== id && `Disconnect ${sourceName()} first.`);
const sourceName = () => isFile(sender()) ? 'the CSV file' : sender()?.name;

/** Returns why no file can be sent, or an empty text. */
function fileObstacle() {
  if (!provider || !isFile(provider))
    return '';
  return obstacleTo(provider) || (acceptsFiles ? '' : `Files cannot be received at the moment. If this lasts, tell ${vendor()}.`);
}

function sendFile() {
  choose(providerNamed('file'));
  guide?.open('file');
}

/** Says what to do about a file whose IDs differ from those in the directory. */
function remedyForIds() {
  const check = state.source ? 'Check which column is the “Permanent ID”. If it is the right one, ' : 'To send files from now on, ';
  return mayMap && mayStartAgain(state.info)
    ? [`${check}start again. People then keep their accounts by their emails. `, button('Start again', askToStartAgain, {class: 'small'})]
    : [`${check}ask `, contactLink(), ' to release the external IDs. People then keep their accounts by their emails.'];
}

/** Returns true if another provider may have sent the people. @param {import('../directory/providers.js').Provider} chosen */
const isOtherProvider = ({id}) => !state.source && hasSentPeople(state) &&
  state.tokens.some(({name, last_used}) => last_used && name !== id);

/** @param {import('../directory/providers.js').Provider} chosen */
function tokenButton(chosen) {
  return button('Create a token', () => {
    if (ownLeavers === undefined)   // The provider was preselected, so its setting is not saved yet.
      adopt(chosen);
    createToken(chosen.id);
  }, {class: !isConnected() && 'primary'});
}

/** @param {import('../directory/providers.js').Provider} chosen */
function provisioningFor(chosen) {
  if (chosen.id === 'google' || obstacleTo(chosen))
    return make('p', null, 'People are provisioned once the step “Connect” is done.');
  const {info} = state;
  return chosen.id === 'ldap' ? ldapCommands(info.scim_url) : stepsOf(chosen, info, fresh, () => tokenButton(chosen), 'provision');
}

/** @param {import('../directory/providers.js').Provider} chosen */
function stepsFor(chosen) {
  const {info, source} = state, obstacle = obstacleTo(chosen), create = () => tokenButton(chosen);
  if (obstacle)
    return make('p', {class: 'marked'}, obstacle);
  const token = fresh && mayUseToken(chosen, fresh.name) ? fresh : undefined;
  const steps = chosen.id === 'google' ? googleSteps(hostOf(), source)
    : chosen.id === 'ldap' ? ldapSteps(fresh?.token ? copyable(fresh.token, 'Token') : create(), checksSignIns(info), contactLink())
      : stepsOf(chosen, info, token, create, 'connect');
  steps.querySelectorAll('details .primary').forEach(other => other.classList.remove('primary'));
  if (source && !chosen.isSource)
    steps.prepend(make('p', {class: 'marked'}, `Disconnect ${sourceName()} first, or it will undo what this provider sends.`));
  else if (isOtherProvider(chosen))
    steps.prepend(make('p', {class: 'marked'}, 'A provider has already provisioned people. To add or change to another, ' +
      `ask ${vendor()} first: each needs its own directory, or they may remove each other’s people.`));
  const unfolded = [...$('steps').querySelectorAll('details[open] > summary')].map(({textContent}) => textContent);
  for (const summary of steps.querySelectorAll('summary'))
    summary.parentElement?.toggleAttribute('open', unfolded.includes(summary.textContent));
  for (const value of token ? steps.querySelectorAll('[data-value=secret]') : [])
    value.append(copyNow());
  return steps;
}

const copyNow = () => make('p', {class: 'marked'}, 'Copy it now. It cannot be shown again after you leave this page.');

const nightlyToken = () => fresh?.token ? make('div', null, copyable(fresh.token, 'Token'), copyNow())
  : make('div', null, button('Create a token', () => createToken('file'), {class: 'small'}));

function showSteps() {
  const chosen = provider ?? OTHER, {source} = state;
  if (isFile(chosen))
    return update($('nightly'), fresh?.id ?? 0, () => nightlySteps(nightlyToken(), state.info));
  update($('steps'), [chosen.id, fresh?.id ?? isConnected(), state.info.match, source?.type, source?.admin, source?.groups, source?.proof,
    source?.client_id, source?.state === 'unproven', hasProofExpired(source), isOtherProvider(chosen), checksSignIns(state.info)],
  () => [make('p', {class: 'quiet'}, `Steps for ${chosen.name}`), stepsFor(chosen)]);
  update($('provisioning'), [chosen.id, Boolean(obstacleTo(chosen)), checksSignIns(state.info)], () => [provisioningFor(chosen)]);
}

/** @param {import('../directory/providers.js').Provider | undefined} chosen */
function choose(chosen) {
  provider = chosen;
  state.awaitsFile = isFile(chosen);
  for (const input of $('providers').querySelectorAll('input'))
    input.checked = input.value === chosen?.id;
  for (const words of document.querySelectorAll('.sender'))
    setText(words, senderOf(sender()));
  showKnownName();
  showSteps();
  showProgress();
}

/**
 * The choice on this page is not recorded. If the application later connects with another name than the one it has
 * stored, that counts as a change of provider, and revokes the token.
 */
function showKnownName() {
  const stored = state.info.provider, known = providerNamed(stored ?? ''), element = $('known-as');
  element.hidden = !stored || !provider || provider === (known ?? OTHER);
  const name = known && known !== OTHER ? known.name : stored;
  setText(element, element.hidden ? '' : `The application knows this connection as “${name}”. You may follow another provider’s steps here. ` +
    `But whenever the application asks for your provider, as for a new link, keep choosing “${name}”. Another name can end this connection.`);
}

/**
 * Chooses a provider, and saves the setting that follows from it. Once people have arrived the page only proposes
 * that, because a look at another provider's steps must not change a working connection.
 * @param {import('../directory/providers.js').Provider} chosen
 */
function adopt(chosen) {
  const {info} = state, isInUse = state.source || info.last_request && arrivedOf(info) > 0;
  ownLeavers ??= info.leavers_lose_groups;
  if (ownLeavers !== undefined && !isInUse) {
    const body = {leavers_lose_groups: leaversSetting(info, chosen) ?? ownLeavers};
    adoptions.pending++;
    adoptions.last = adoptions.last.then(async () => {
      if (body.leavers_lose_groups !== state.info.leavers_lose_groups) {
        const answer = await ask(`/directories/${directory}`, {method: 'PATCH', body});
        Object.assign(state.info, answer.ok && body);   // After a failure, the page proposes the setting.
      }
      adoptions.pending--;
      load();
    });
  }
  remember({provider: chosen.id});
  choose(chosen);
}

const askToStartAgain = () => startAgain(hostOf(), async () => {
  fresh = undefined;
  remember({provider: provider?.id, hasStartedAgain: true});
  await load();
  guide?.discardFile();
  guide?.open('connect');
});

/** @param {string} kind */
const dismiss = kind => writeDialog({
  title: ['Dismiss the notice?'], action: 'Dismiss the notice', explainPlainly: explain,
  content: [make('p', null, kindOf(kind).dismissal)],
  call: () => ({path: `/directories/${directory}/warnings/${kind}`, method: 'DELETE'}),
  done: load,
});

/** @param {string} text @param {string} id is that of a section. @param {string} [kind] */
const opener = (text, id, kind) => button(text, () => guide?.open(id), {class: kind});
/** @param {string} text */
const applicationLink = text => make('a', {href: help.url, target: '_blank', class: 'primary'}, text);

/** Returns the first thing to try if the IDs look wrong. Unlike a new start, it revokes nothing. @param {string} cause */
function remedyForKeys(cause) {
  if (cause === 'names' || !checksSignIns(state.info))
    return !isFile(provider) && opener('Check the mapping', 'arrive', 'primary');
  return help.url ? applicationLink('Sign in again') : opener('Sign in again', 'sign-in', 'primary');
}

/** @param {import('../directory/warnings.js').Warning} warning */
function warningActions({kind, cause}) {
  return [
    kind === 'keys' && mayMap && mayStartAgain(state.info) && button('Start again', askToStartAgain),
    kind === 'keys' && remedyForKeys(cause),
    kind === 'cut_off' && opener('Connect again', 'connect', 'primary'),
    kind === 'token' && opener('Show the tokens', 'tokens', 'primary'),
    mayMap && kindOf(kind).linksMayDismiss && button('Dismiss', () => dismiss(kind)),
  ];
}

/** Shows the warnings, and what follows a new start. */
function showAdvice() {
  const {info} = state, [{mark, headline}] = stateOf(state, serverNow());
  const tellsOfToken = /token expire|expired token/.test(`${mark} ${headline}`);
  // The status tells of the token and of a failed first run. Nobody can be provisioned before the provider is connected.
  const omitted = [tellsOfToken && 'token', state.source?.error && arrivedOf(info) === 0 && 'source', !info.last_request && 'unclaimed'];
  showNotices ??= noticesIn($('warnings'), {...hostOf(), mayList: mayMap, actions: warningActions});
  showNotices({...info, warnings: warningsOf(info).filter(({kind}) => !omitted.includes(kind))}, sender());
  $('resend').hidden = !history.state?.hasStartedAgain || Boolean(sender()?.isSource) || hasSentPeople(state);
  update($('resend'), [sender()?.id, checksSignIns(info)], () => [...adviceFor(remedyOf({kind: 'keys', since: ''}, info).steps ?? {}, sender()),
    make('p', null, 'Then enter a new token, and provision everybody again. Unassign nobody.'), ...adviceFor(RESEND, sender())]);
}

/** @param {boolean} loses */
async function saveLeavers(loses) {
  ownLeavers = loses;
  await write(`/directories/${directory}`, {method: 'PATCH', body: {leavers_lose_groups: loses}});
  await load();
  ($('leavers').querySelector('button') ?? $('choose').querySelector('h2'))?.focus();
}

/** @returns {import('./path.js').Progress} */
const progress = () => ({
  info: state.info, isConnected: isConnected(), hasArrived: hasSentPeople(state), hasTokens: state.tokens.length > 0,
  risk: hasBegun() || ownLeavers !== undefined ? leaversRisk(state.info, provider) : '',
  provider: sender(), source: state.source, choseFile: isFile(provider), fileObstacle: fileObstacle(), hasNewToken: Boolean(fresh),
  isHealthy: stateOf(state, serverNow())[0].kind === 'good', delivery: state.delivery, report: state.report, domains, declared,
});

function showProgress() {
  const {info} = state;
  update($('leavers'), [provider?.id, info.match, info.leavers_lose_groups],
    () => provider && !provider.isSource && offersLeavers(info) ? leaversChoice(info, provider, saveLeavers) : []);
  $('leavers').hidden = adoptions.pending > 0;
  const host = hostOf();
  showSource ??= sourceIn($('source'), host);
  showSource(state.source);
  const needsAction = !isFile(sender()) && ['failing', 'held'].includes(state.source?.state ?? '');
  const above = $(needsAction ? 'failures' : 'panel');
  if (above.nextElementSibling !== $('source'))
    above.after($('source'));
  showAdvice();
  guide ??= setupPath(host, {mayMap, vendor: vendor(), contact: contactLink, reload: load}, progress);
  guide.show();
}

// --- the page ---

/** Replaces the page by the reason, if the link is no longer good. @param {Answer} answer */
function endsOn({status, body}) {
  if (status === 401 || status === 403)
    end(/has expired/.test(body?.detail) ? 'This link has expired' : 'This link does not work');
  return isOver;
}

/** @param {string} title */
function end(title) {
  isOver = true;
  ending.abort();
  document.querySelector('dialog')?.close();
  $('page').remove();
  $('stages').remove();
  setText($('trouble'), '');
  setText($('title'), document.title = title);
  setText($('lead'), `${/expired/.test(title) ? '' : 'It may be incomplete, or may have been withdrawn. '}` +
    `Please ask ${vendor()} for a new one. The link is only for setting up: a working connection does not depend on it.`);
}

/** @param {import('../directory/providers.js').Provider} offer */
function providerTile(offer) {
  const name = offer === OTHER ? 'Other' : offer.name;
  const initials = offer === OTHER ? '…' : isFile(offer) ? 'CSV' : name.replace(/ ID$|[^A-Z]/g, '').slice(0, 2) || name[0];
  return make('label', null, make('span', {class: 'initials', 'data-text': initials, 'aria-hidden': 'true'}),
    name, make('input', {type: 'radio', name: 'provider', value: offer.id, onchange: () => adopt(offer)}));
}

/**
 * Returns the provider that the customer or the vendor has named. A vendor may pass `other` for a provider that has
 * steps of its own, so the customer must then choose, unless a provider already sends requests.
 */
function preselection() {
  const {info} = state, stored = providerNamed(info.provider);
  if (history.state?.provider)
    return providerNamed(history.state.provider);
  return stored === OTHER && !info.last_request ? undefined : stored;
}

function show() {
  const offers = {google: hasGoogle, ldap: true, file: acceptsFiles || state.source?.type === 'file'};
  const offered = PROVIDERS.toSpliced(-1, 0, ...SOURCES.filter(({id}) => offers[/** @type {keyof offers} */ (id)]));
  update($('providers'), offered.map(({id}) => id), () => offered.map(providerTile));
  $('or-file').hidden = !offers.file;
  provider ??= providerOf(state.tokens, state.source) ?? offered.find(it => it === preselection());
  state.awaitsFile = isFile(provider);
  const {info, tokens} = state, [{kind, headline, remark}] = stateOf(state, serverNow()), customer = info.display_name ?? info.name;
  const titles = isFile(sender()) ? ['Your list of people', 'Send your list of people'] : ['Your identity provider', 'Connect your identity provider'];
  const title = titles[isRunning(info) ? 0 : 1];
  document.title = [title, customer, brand].filter(Boolean).join(' · ');
  document.querySelector('main')?.classList.toggle('running', isRunning(info));
  setText($('title'), title);
  setText($('customer'), customer);
  setText($('lead'), `Keep this link to yourself: whoever has it can change the connection${mayMap ? ' and people’s roles' : ''}.`);
  $('status').className = `health ${kind}`;
  $('status').hidden = kind === 'waiting' && !hasBegun();
  setText($('headline'), headline);
  setText($('remark'), isCutOff() ? '' : remark);
  showFailures();
  update($('token-list'), [tokens, tokens.map(token => hasExpired(token, serverNow()))], () => tokens.toReversed().map(tokenItem));
  choose(provider);
  $('page').hidden = false;
}

/** @param {string} text */
const isWeb = text => /^https?:\/\/\S+$/i.test(text);

function contactLink() {
  const {contact} = help;
  if (isWeb(contact))   // It opens in a new tab, because leaving this page loses a new token's secret.
    return make('a', {href: contact, target: '_blank'}, contact);
  return /^[\w.+-]+@[\w.-]+$/.test(contact) ? link(`mailto:${contact}`, contact) : named(contact || vendor());
}

/** @param {Token} own is the link. */
function showHelp({return_url: url = '', contact = ''}) {
  Object.assign(help, {url: isWeb(url) ? url : '', contact});
  if (help.url)
    $('sign-in').append(applicationLink(`Open ${brand ?? 'the application'} in a new tab`));
  fill($('help'), help.url && link(url, `Back to ${brand ?? 'the application'}`), contact && make('span', null, 'Support: ', contactLink()));
}

/** The page keeps its own icon unless the logo loads. @param {string} src */
function showLogo(src) {
  const logo = make('img', {src, id: 'logo', class: 'own', alt: brand ? '' : 'Logo', height: 28});
  logo.onload = () => $('logo').replaceWith(logo);
}

/** Reads the brand and the link's directory, once. Returns an answer that failed. */
async function identify() {
  if (brand === undefined) {
    const answer = await ask('/brand');
    if (mayRetry(answer))
      return answer;
    brand = answer.body?.name ?? null;
    setText($('vendor'), brand ?? '');
    if (answer.body?.logo)
      showLogo(answer.body.logo);
  }
  if (directory)
    return null;
  const answer = await ask('/whoami');
  if (!answer.ok)
    return answer;
  directory = answer.body.directory;
  mayMap = Boolean(answer.body.may_map);
  showHelp(answer.body);
  return answer.body.role === 'setup' ? null : {...answer, status: 403};
}

async function load() {
  const own = ++loads, failed = await identify(), path = `/directories/${directory}`;
  const [source, claims, ...answers] = failed ? []
    : await Promise.all([ask(sourcePath(directory)), askDomains(directory), ask(path), askAll('/tokens'), ask(`${path}/refusals`)]);
  if (!failed)
    declared ??= await askDeclared(directory);
  // The delivery and the report are read last, so that they cover every change that the other answers show.
  const delivery = failed ?? await ask(`${path}/delivery`);
  const report = failed ?? await askReport(directory);
  const bad = failed ?? answers.find(({ok}) => !ok) ?? [source, claims, delivery, report].find(answer => answer && mayRetry(answer));
  if (own !== loads || isOver || bad && endsOn(bad))
    return;
  setText($('trouble'), bad ? `${brand ?? 'The service'} cannot be reached at the moment. This page keeps trying.` : '');
  if (bad)
    return;
  [state.info, state.tokens, state.refusals] = answers.map(({body}) => body);
  revokeLeftovers(state.tokens);
  state.tokens = state.tokens.filter(token => !isForUpload(token));
  state.source = source?.ok ? source.body : undefined;
  acceptsFiles = Boolean(source?.body.accepts_files);
  if (delivery.ok)   // A refusal does not mean that nothing waits.
    state.delivery = delivery.body;
  if (report.ok)
    state.report = report.body;
  // The step stays after the last claim is deleted, so that a mistyped domain can be replaced.
  if (claims?.ok && (domains || claims.body.length > 0 || new URLSearchParams(location.search).has('domains')))
    domains = claims.body;
  hasGoogle = source?.body.google ?? (hasGoogle || state.source?.type === 'google');
  show();
}

async function start() {
  useToken(/^#([\w-]*)/.exec(location.hash)?.[1] ?? '');   // A mail program may take punctuation for a part of the link.
  while (!isOver) {
    await load();
    await sleep(POLL_MS);
    await allowed();
  }
}

$('start-again').onclick = askToStartAgain;
$('more').onclick = () => {
  showsAll = !showsAll;
  showFailures();
};
document.onvisibilitychange = () => hold('hidden', document.hidden);
addEventListener('hashchange', () => location.reload());
start();
