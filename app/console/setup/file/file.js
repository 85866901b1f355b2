// The set-up page's step "Send a file": choosing a file, applying its plan, and the result.

import { unclaimedOf } from '../../directory/connection.js';
import { dropZone } from './dropzone.js';
import { $, count, counted, fill, make, setText, update } from '../../parts/page.js';
import { previewOf, refusalInWords } from './preview.js';
import { sampleOffer } from './sample.js';
import { datesOfFiles } from '../../directory/source.js';
import { titleIn } from '../stepper.js';
import { confirmPlan, isInterrupted } from './upload.js';
import { inPageWords } from '../../directory/words.js';

/**
 * @typedef {import('./plan.js').Plan} Plan
 * @typedef {import('../progress.js').Progress} Progress
 * @typedef {{plan: Plan, before: any, done: number}} Run `before` is the directory as it was at the confirmation.
 */

const OTHER_PLAN =
  'Nothing was applied, because people have changed here since the preview. Check the new preview, and apply it.';
const INTERRUPTED =
  'It is not known how much of the file was applied. The new preview shows what is left, and applying it is safe.';

/** Returns the settings of the last confirmed file. @param {import('../../directory/source.js').Source} [source] @returns {Record<string, string>} */
function storedIn(source) {
  try {
    return JSON.parse(source?.memo) ?? {};
  } catch {
    return {};
  }
}

/** Returns how many people a plan gives or takes access, or matches. @param {Plan} plan */
const peopleIn = ({ counts }) => counts.leave + counts.return + counts.join + counts.match;

/** Estimates from the directory's counts how many of those people are written. @param {any} before @param {any} now */
function peopleWritten(before, now) {
  const created = now.users - before.users,
    matched = unclaimedOf(before) - unclaimedOf(now);
  return created + matched + Math.abs(now.active_users - before.active_users - created);
}

/** @param {Plan} plan */
function changesInWords({ counts }) {
  const groups =
    counts.groups_create + counts.groups_delete + counts.members_add + counts.members_remove;
  const parts = [
    counts.leave > 0 && `${counted(counts.leave, 'person was', 'people were')} deactivated`,
    counts.join > 0 && `${counted(counts.join, 'person', 'people')} joined`,
    counts.return > 0 && `${counted(counts.return, 'person', 'people')} returned`,
    counts.match > 0 &&
      `${counted(counts.match, 'existing account or group was', 'existing accounts or groups were')} matched`,
    counts.change > 0 && `${counted(counts.change, 'person', 'people')} got new details`,
    groups > 0 && 'groups were updated',
  ].flatMap((part) => part || []);
  return parts.length > 0
    ? `The file is applied: ${new Intl.ListFormat('en-GB').format(parts)}.`
    : 'The file is applied. It changed nobody.';
}

/**
 * Only `done` is a success. The counts are those of the plan, of which another run may have written only a part.
 * The status says what to do about changes that wait, and about rows that were left out.
 * @param {Plan} plan
 */
function resultInWords(plan) {
  /** @param {string} finding @param {string} remedy */
  const doubt = (finding, remedy) =>
    make('p', { class: 'marked' }, make('b', null, finding), ` ${remedy}`);
  switch (plan.state) {
    case 'done':
      return make('p', { class: 'result good' }, changesInWords(plan));
    case 'held':
      return make('p', { class: 'result' }, 'The file is applied, but some changes still wait.');
    case 'partial':
      return make('p', { class: 'result' }, 'The file is applied, but some rows were left out.');
    case 'stopped':
      return doubt(
        'The run has stopped before its end.',
        `${inPageWords(plan.detail ?? '')} Only a part of the file may be applied. Choose the current file to see what is left.`,
      );
    default:
      return doubt(
        'It is not known whether the run has finished.',
        'Choose the file again to see what is left. That is safe.',
      );
  }
}

/** Returns a text that changes when a later file comes or is refused, which outdates the result of this one. @param {Progress} progress */
const versionOf = ({ source, connection }) =>
  JSON.stringify([source?.run, source?.state, connection.block]);

/**
 * @param {import('./preview.js').Host} host @param {() => Progress} progress @param {() => void} onChange must call `show`.
 * @param {{mayMap: boolean, givers: () => import('./cautions.js').Givers | undefined}} roles
 */
export function fileStep(host, progress, onChange, { mayMap, givers }) {
  /** @type {ReturnType<previewOf> | undefined} */
  let preview;
  /** @type {Run | undefined} */
  let run;
  let hasApplied = false,
    resultVersion = '';
  const zone = dropZone(() => !$('file').hidden && !run && !progress().fileObstacle, take),
    apply = $('apply');
  const sample = sampleOffer(host, mayMap, () => {
    fill($('file-result'));
    hasApplied = false;
    titleIn('file').focus();
    preview?.repeat();
    host.reload();
  });
  $('file-problem').after(zone.element);

  /** Shows a message beside what it concerns. @param {HTMLElement} place @param {...import('../../parts/page.js').Child} message */
  function warn(place, ...message) {
    place.before(fill($('file-problem'), ...message));
    if (message.length > 0) $('file-problem').scrollIntoView({ block: 'nearest' });
  }

  /** Returns to the drop zone, unless a file is being applied. */
  function discard() {
    if (run || !preview) return;
    preview.close();
    preview = undefined;
    warn(zone.element);
    onChange();
    zone.chooser.focus();
  }

  /** @param {import('./dropzone.js').Chosen | string} file */
  function take(file) {
    discard();
    fill($('file-result'));
    if (typeof file === 'string') return warn(zone.element, file);
    preview = previewOf(host, file, storedIn(progress().source), {
      browse: zone.browse,
      discard,
      onChange,
      givers,
    });
    $('file-run').before(preview.element);
    warn(preview.element);
    preview.repeat();
    preview.title.focus();
  }

  /** @param {ReturnType<previewOf>} shown @param {Plan} plan */
  async function confirm(shown, plan) {
    run = { plan, before: progress().info, done: 0 };
    warn(shown.element);
    onChange();
    titleIn('file').focus();
    const answer = await confirmPlan(
      {
        directory: host.directory,
        content: shown.file.content,
        query: shown.confirmation(plan),
        isWanted: () => !host.signal.aborted,
        onWait() {},
      },
      progress().source?.run ?? 0,
    );
    await host.reload();
    run = undefined;
    if (host.signal.aborted) return;
    if (answer.ok) {
      shown.close();
      [preview, hasApplied, resultVersion] = [undefined, true, versionOf(progress())];
      fill($('file-result'), resultInWords(answer.body));
      sample.note(answer.body.lists.join);
      return onChange();
    }
    const isOutdated = answer.body.reason === 'other_plan';
    if (isInterrupted(answer) || isOutdated) shown.repeat();
    onChange();
    warn(
      shown.element,
      ...(isInterrupted(answer)
        ? [INTERRUPTED]
        : isOutdated
          ? [OTHER_PLAN]
          : refusalInWords(host, answer, storedIn(progress().source))),
    );
  }

  apply.onclick = (event) => {
    const plan = preview?.plan(),
      box = preview?.missingConsent();
    if (!preview || !plan || run || event.detail > 1)
      // The first click of a double click may have been for “Continue”.
      return;
    if (!box) return confirm(preview, plan);
    warn($('file-run'), 'Tick the box to confirm these changes.');
    box.addEventListener('change', () => fill($('file-problem')), { once: true });
    box.focus();
  };

  /** @param {Run} current @param {any} info */
  function showRun(current, info) {
    const total = peopleIn(current.plan),
      bar = $('file-bar');
    current.done = Math.min(total, Math.max(current.done, peopleWritten(current.before, info)));
    const isCounting = current.done < total;
    bar.setAttribute('max', `${total || 1}`);
    if (isCounting) bar.setAttribute('value', `${current.done}`);
    else bar.removeAttribute('value');
    setText(
      $('file-count'),
      isCounting
        ? `About ${count(current.done)} of ${counted(total, 'person', 'people')}`
        : 'Updating details and groups',
    );
  }

  /** @param {import('../../directory/source.js').Source} [source] */
  function showLastFile(source) {
    const dates = source ? datesOfFiles(source) : [];
    update(
      $('file-dates'),
      dates.map(([term, value]) => [term, value.textContent]),
      () => dates.map(([term, value]) => make('li', null, `${term} `, make('b', null, value))),
    );
    if (resultVersion !== versionOf(progress())) {
      resultVersion = '';
      fill($('file-result'));
    }
  }

  function showSample() {
    const plan = preview?.plan(),
      place = preview?.element ?? $('file-sample');
    if (plan) sample.note([...plan.lists.leave, ...plan.lists.questions.map(({ user }) => user)]);
    if (place.previousElementSibling !== sample.element) place.before(sample.element);
  }

  /** @param {boolean} isRoutine is true once the set-up is done, so that only files are left to send. */
  function show(isRoutine) {
    const { info, source, fileObstacle, hasNewToken } = progress(),
      own = source?.type === 'file' ? source : undefined;
    const isIdle = !preview && !fileObstacle;
    setText($('file-obstacle'), fileObstacle);
    $('file-obstacle').hidden = !fileObstacle;
    $('file-start').hidden = !isIdle;
    $('file-first').hidden = $('file-trial').hidden = Boolean(own);
    $('file-again').hidden = !own;
    $('nightly').hidden = !own && !hasNewToken;
    showLastFile(own);
    sample.check(own);
    showSample();
    preview?.showRisks();
    const isNext =
      !own ||
      info.users === 0 ||
      (!hasApplied && isRoutine) ||
      ['held', 'failing'].includes(own.state);
    zone.chooser.classList.toggle('primary', isIdle && isNext);
    preview?.element.toggleAttribute('hidden', Boolean(run || fileObstacle));
    $('file-run').hidden = !run;
    $('file-sent').hidden = !own?.running;
    if (run) showRun(run, info);
  }

  /** A chosen file is applied before the customer goes on. @param {boolean} isOpen */
  function showActions(isOpen) {
    const isPending = isOpen && Boolean(preview) && !progress().fileObstacle;
    $('next').hidden ||= isPending;
    apply.hidden = !isPending || Boolean(run);
    apply.ariaDisabled = preview?.plan() ? null : 'true';
  }
  return { show, showActions, discard };
}
