// How the cluster is, as /cluster and /metrics of each node that answers say. A front asks now one, now another.

import {ask, allowed, curl, explain, held, pathOf, sleep} from '../parts/api.js';
import {$, count, from, make, setText, showCurl, STALE_MS} from '../parts/page.js';
import {glide, mark, PERIOD_MS, Plot} from './plot.js';
import {seesCluster, who} from '../session.js';

const REFUSED_MS = 30000;    // After 403, /cluster is not asked for again for this long.

const views = new Map();     // node → its /cluster, with `at`
const samples = new Map();   // node → what its /metrics says, and what is new since the one before

const isRecent = from => from !== undefined && Date.now() - from.at < 2 * STALE_MS;
const recent = map => [...map.values()].filter(isRecent);
const gauge = (node, name) => isRecent(samples.get(node)) ? samples.get(node).gauge[name] : undefined;

// --- metrics ---

function readSample({body, at}) {
  const sample = {at, gauge: {}, took: new Map()};   // seconds → requests that took no longer
  for (const [, name, labels, value] of body.matchAll(/^rollcall_(\w+)(?:\{(.*)\})? (\S+)$/gm)) {
    const [, most] = /^route="\/(?:users|scim).*le="(.*)"/.exec(labels) ?? [];   // Polls and feeds do not count.
    if (!labels)
      sample.gauge[name] = Number(value);
    else if (most)
      sample.took.set(most, (sample.took.get(most) ?? 0) + Number(value));
  }
  return sample;
}

function takeSample(answer) {
  const sample = readSample(answer), before = samples.get(answer.node);
  if (before && sample.at - before.at < PERIOD_MS / 2)
    return;
  samples.set(answer.node, sample);
  if (before) {
    sample.fresh = [...sample.took].map(([most, number]) => [most, number - (before.took.get(most) ?? 0)]);
    sample.rate = (sample.fresh.at(-1)?.[1] ?? 0) / (sample.at - before.at) * 1000;
  }
}

// Seconds that 99 of 100 requests of the last interval took at most; undefined: there were none.
function slowest(known) {
  const sum = new Map();
  for (const [most, number] of known.flatMap(sample => sample.fresh))
    sum.set(most, (sum.get(most) ?? 0) + number);
  const wanted = 0.99 * sum.get('+Inf');
  let low = 0, below = 0;
  for (const [most, number] of sum) {
    if (wanted > 0 && number >= wanted)
      return most === '+Inf' ? low : low + (most - low) * (wanted - below) / (number - below);
    [low, below] = [Number(most), number];
  }
}

// --- the plots ---

const rate = value => count(Number(value.toFixed(value < 10 ? 1 : 0)));
const seconds = value => value < 0.001 ? `${Math.round(value * 1e6)} µs`
  : value < 1 ? `${Number((value * 1000).toPrecision(2))} ms` : `${value.toFixed(1)} s`;

const requests = new Plot('Requests per second', rate);
const latency = new Plot('p99 latency', seconds);
const writes = new Plot('Writes per second', rate);

let newest = {term: 0};      // the view of the newest leader
let written = null;          // {at, commit}

function plotRequests(at) {
  const known = recent(samples).filter(sample => sample.rate >= 0), slow = slowest(known);
  if (known.length > 0)
    requests.add(at, known.reduce((sum, sample) => sum + sample.rate, 0));
  if (slow !== undefined)
    latency.add(at, slow);
}

function plotWrites(view) {
  const commit = Math.max(view.commit, written?.commit ?? 0);
  if (written)
    writes.add(view.at, (commit - written.commit) / (view.at - written.at) * 1000);
  written = {at: view.at, commit};
  if (view.leader === null || view.term <= newest.term)
    return;
  if (newest.term > 0)
    mark(view.at, `node ${view.leader} leads`);
  newest = view;
}

// --- what is said ---

// How many more hosts may fail: what the leader says, who knows how far each is, or what is seen from here.
function spare({members, leader}) {
  const voters = members.filter(member => member.voter);
  const alive = voters.filter(member => member.reachable).length - Math.floor(voters.length / 2) - 1;
  return Math.min(alive, gauge(leader, 'failures_tolerated') ?? alive);
}

const SPARE_HOSTS = ['', 'one host fails', 'two hosts fail', 'three hosts fail'];

// Returns the mood, the sentence for the header, and the one for the page Cluster.
function stateOf(view, hasProblems) {
  if (view.leader === null || spare(view) < 0)
    return ['bad', 'Rollcall is down: too few of its hosts are connected.', 'It works again once more than half of its hosts are connected.'];
  const isAlone = view.members.length === 1;
  if (!isAlone && spare(view) === 0)
    return ['warn', 'Rollcall is running, but stops if one more host fails.', ''];
  const outlook = isAlone ? 'Rollcall runs on a single host, and stops if that fails.' : `Rollcall keeps running if ${SPARE_HOSTS[spare(view)]}.`;
  return hasProblems ? ['warn', 'Rollcall is running, but needs attention. See Cluster.', outlook] : ['good', 'Running', outlook];
}

// Returns the entries that a node lacks, or undefined if the leader has not heard from it, or the page from the leader.
function behind({leader}, {id}) {
  const lead = views.get(leader);
  const match = isRecent(lead) && lead.leader === leader ? lead.members.find(member => member.id === id)?.match : null;
  return id === leader ? 0 : !match ? undefined : lead.last - match;
}

// The problems that the nodes report, each with the nodes that have it.
function problems() {
  const reporters = new Map();
  for (const view of recent(views).sort((a, b) => a.node - b.node)) {
    for (const {cause} of view.problems ?? [])
      reporters.set(cause, [...reporters.get(cause) ?? [], view.node]);
  }
  return [...reporters].map(([cause, nodes]) => `${cause} Run “rollcallctl doctor” at node ${nodes.join(' and ')}.`);
}

function showNodes(view) {
  const row = member => {
    const {id, reachable, state} = member, lag = behind(view, member);
    const free = gauge(id, 'disk_free_bytes') / gauge(id, 'disk_size_bytes');
    return make('tr', {class: !reachable && 'bad'},
      make('th', {scope: 'row'}, make('span', {class: id === view.leader ? 'node leads' : 'node'}, `${id}`),
        member.address, make('small', null, member.version ?? '')),
      make('td', null, !reachable ? 'does not answer' : id === view.leader ? 'leader'
        : state === 'voter' ? 'follower' : state?.replace('-', ' ') ?? ''),
      make('td', {class: 'number'}, lag === undefined ? '–' : count(lag)),
      make('td', {class: 'number'}, free >= 0 ? `${Math.floor(free * 100)} %` : '–'));
  };
  $('node-rows').replaceChildren(...view.members.map(row));
  setText($('nodes-hint'), performance.now() < 2 * STALE_MS || !view.leader || isRecent(views.get(view.leader)) ? ''
    : `Node ${view.leader} leads, and knows how far behind the others are: open this page there.`);
}

function tell(mood, text, why, outlook = '') {
  $('sentence').className = mood;
  setText($('sentence'), text);
  setText($('outlook'), outlook);
  if ($('reasons').textContent !== why.join(''))
    $('reasons').replaceChildren(...why.map(line => make('li', null, line)));
}

function show(answers) {
  for (const {body, at} of answers)
    views.set(body.node, {...body, at});
  // The newest that knows a leader: a node may be cut off alone.
  const [answer] = answers.sort((a, b) => !a.body.leader - !b.body.leader || b.body.term - a.body.term);
  const view = views.get(answer.node);
  plotWrites(view);
  setText($('cluster-name'), view.cluster);
  const reasons = problems();
  if (view.trial)
    reasons.unshift('This is a trial of a restore. It sends no webhooks, reads no Google Workspace, and copies no backups.');
  const [mood, text, outlook] = stateOf(view, reasons.length > 0);
  tell(mood, text, reasons, outlook);
  showNodes(view);
  from($('nodes'), answer);
}

export const showSignedOut = () => tell('', 'Not signed in', []);

function showRefusal(answer) {
  if (answer.status === 401)
    showSignedOut();
  else if (answer.status === 0)
    tell('bad', `No answer from ${location.host}.`, ['Either Rollcall or your network is down. This page keeps trying.']);
  else
    tell('bad', 'Rollcall is down.', [explain(answer)]);
}

// --- asking ---

// Whoever may not read /cluster learns from a linearizable read whether a majority serves.
async function probe(directory) {
  const answer = await ask(`${pathOf(directory)}/users?limit=1`);
  if (answer.ok)
    tell('good', 'Running', ['The hosts are shown only to administrators who connect from one of them, or from an address in the setting ROLLCALL_WATCHERS.']);
  else
    showRefusal(answer);
}

// /metrics sums up all directories. While all is well, only the page Cluster needs it at every poll.
const CALM_MS = 30000;
let metricsDue = 0;
function needsMetrics() {
  if ($('cluster').hidden && ($('sentence').className === 'good' || newest.members?.length === 1) && performance.now() < metricsDue)
    return false;
  metricsDue = performance.now() + CALM_MS;
  return true;
}

// Returns false if /cluster is refused.
async function poll() {
  // A front takes another node each time: one question more than nodes are known finds them all.
  const number = Math.min(3, views.size + 1);
  const askAll = path => Promise.all(Array.from({length: number}, () => ask(path, {timeout: 4000})));
  const [clusters, metrics] = await Promise.all([askAll('/cluster'), needsMetrics() ? askAll('/metrics') : []]);
  const [known, good] = [clusters, metrics].map(answers => answers.filter(({ok}) => ok));
  if (clusters[0].status === 403)
    return false;
  good.forEach(takeSample);
  if (known.length > 0)
    show(known);
  else
    showRefusal(clusters[0]);
  if (good.length > 0) {
    plotRequests(good[0].at);
    from($('load'), good[0]);
  }
  return true;
}

export async function watchCluster() {
  showCurl($('nodes'), curl('/cluster'));
  showCurl($('load'), curl('/metrics'));
  glide($('load-note'));
  for (let refusedUntil = 0; ; await sleep(PERIOD_MS)) {
    await allowed();
    const asks = seesCluster() && Date.now() >= refusedUntil, isShown = asks && await poll();
    if (asks && !isShown)
      refusedUntil = Date.now() + REFUSED_MS;
    $('nodes').hidden = $('load').hidden = !isShown;
    if (!isShown && !held())
      await probe(who.directory ?? 'default');
  }
}
