import type { DynoLife, StackTrial } from '../../dynos/life/types.ts';
import { knownSlots } from '../../dynos/placement/wanted.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { HOLD_REASON_LENGTH_MAX } from '../../ledger/apps/footing.ts';
import { isPatching, retryMark, type StackChoice } from '../../ledger/cluster/stack-image.ts';
import { hasAnswered, isChecked, mustAnswer } from '../../ledger/outcomes/must-answer.ts';
import { describeAnswer, isGoodAnswer } from '../../lib/reports/answer-status.ts';
import { failsToo, NOT_READY } from '../../outcomes/answers.ts';
import { PATCH_FACTOR, WARM_UP_MS } from '../../outcomes/limits.ts';
import { choiceHere, servingBeside } from './choose-root.ts';
import { lastedMs, record, replyTo, tell, type PatchWork } from './patch-work.ts';
import { bootMs } from '../../dynos/life/boot-limit.ts';
import { outcomeOf } from '../../ledger/outcomes/outcome-of.ts';

const ASK_MS = 1_000;

type Health = { readonly tag: 'good' | 'open' } | { readonly tag: 'bad' | 'slow'; readonly why: string };

/** Judges a dyno that runs. A crash needs no judge: see `restartOf`. */
export function judgeTrial(work: PatchWork, life: DynoLife, trial: StackTrial): void {
  const { state, steadyMs } = work;
  const app = state.fold.view.apps.get(life.slot.app);
  const choice = choiceHere(state, life.slot);
  if (choice?.hold?.isAsked === true && life.slot.root !== choice.wanted.id) {
    if (life.state.tag !== 'up' && life.state.tag !== 'starting') return;
    return tell(work, life, trial.isHidden === true ? { tag: 'stop' } : { tag: 'trial', trial: null });
  }
  if (life.state.tag === 'starting' && trial.stage === 'trying' && app !== undefined)
    limitStart(work, app, life);
  if (life.state.tag !== 'up') return;
  if (app === undefined || choice === undefined) return tell(work, life, { tag: 'trial', trial: null });
  work.next.isBusy = true;
  if (trial.stage === 'comparing' && trial.mayEnd && life.hasEnded)
    return blame(work, app, choice, life, { ...trial, failedAfterMs: 0 });
  const old = trial.isHidden === true ? servingBeside(state, life.slot) : undefined;
  if (trial.isHidden === true && old === undefined)
    tell(work, life, { tag: 'trial', trial: { ...trial, isHidden: false } });
  const health = healthOf(work, app, choice, life, old);
  // The time for which a dyno was kept from visitors does not count as watched.
  const forMs = lastedMs(work, `${life.dyno} ${trial.stage} ${health.tag}`);
  // Errors that come and go must end the trial too. The time without an agent does not count.
  const isLate = lastedMs(work, `${life.dyno} is judged`) >= WARM_UP_MS.patch;
  if ('why' in health) {
    if (!isLate && (health.tag === 'slow' || forMs < steadyMs)) return;
    if (trial.stage !== 'comparing') return tell(work, life, { tag: 'unfit', why: health.why });
    return old?.isCycling === true
      ? tell(work, old, { tag: 'uncycle' })
      : tell(work, life, { tag: 'trial', trial: null });
  }
  if (health.tag !== 'good' || forMs < PATCH_FACTOR.passed * steadyMs) return;
  if (trial.stage === 'comparing') blame(work, app, choice, life, trial);
  else if (trial.stage === 'trying')
    tell(work, life, { tag: 'trial', trial: { image: trial.image, stage: 'watched' } });
  else if (forMs >= PATCH_FACTOR.proven * steadyMs) tell(work, life, { tag: 'trial', trial: null });
}

/** A database has no boot timeout. It gets one here, unless it may be copying or migrating data. */
function limitStart(work: PatchWork, app: App, life: DynoLife): void {
  const { slot, replica } = life;
  const release = app.releases.get(slot.release);
  const attempt = work.before.attempts.get(slot.slot);
  const isNew =
    attempt === undefined &&
    slot.isSeat !== true &&
    release !== undefined &&
    outcomeOf(app, release)?.state === 'pending';
  if (bootMs(slot) !== Infinity || isNew) return;
  work.next.isBusy = true;
  const why = replica?.problem;
  if (why !== undefined && lastedMs(work, `${life.dyno} bad`) >= PATCH_FACTOR.passed * work.steadyMs)
    tell(work, life, { tag: 'unfit', why });
  else if (
    replica?.state !== 'empty' &&
    lastedMs(work, `${life.dyno} starts`) - (life.delayedMs ?? 0) >=
      Math.max(WARM_UP_MS.patch, 3 * (attempt?.bootMs ?? 0))
  )
    tell(work, life, { tag: 'unfit', why: 'it never became ready' });
}

export function bootTimeMs({ state, launchedAt }: DynoLife): number {
  return state.tag === 'up' ? state.at - launchedAt.mono : 0;
}

/** The dyno works on the former image. Its trial ends once the ledger says so. */
function blame(work: PatchWork, app: App, choice: StackChoice, life: DynoLife, trial: StackTrial): void {
  const { image, failure, failedAfterMs = 0 } = trial;
  const { former, wanted } = choice;
  const isWanted = knownSlots(work.state.fold.view, app).some(
    ({ generation }) => generation === life.slot.generation,
  );
  if (failure === undefined || former === undefined || wanted.id !== image || !isWanted)
    return tell(work, life, { tag: 'trial', trial: null });
  if (trial.isExcused === true) return tell(work, life, { tag: 'trial', trial: null });
  // It starts slowly on both images. The next attempt allows for that.
  if (failedAfterMs >= WARM_UP_MS.patch && 2 * bootTimeMs(life) >= failedAfterMs)
    return tell(work, life, { tag: 'trial', trial: null });
  // An app that always exits after half a minute must get the time to do so again.
  if (work.now.mono - life.launchedAt.mono < 2 * Math.min(failedAfterMs, PATCH_FACTOR.proven * work.steadyMs))
    return;
  const reason = failure.slice(0, HOLD_REASON_LENGTH_MAX).toWellFormed();
  record(work, app.id, choice, { proven: former, held: { image, mark: retryMark(app), reason } });
}

function healthOf(
  work: PatchWork,
  app: App,
  choice: StackChoice,
  life: DynoLife,
  old: DynoLife | undefined,
): Health {
  const { slot, replica, trouble, checkProblem } = life;
  const { view } = work.state.fold;
  const problem = trouble?.problem ?? replica?.problem;
  if (problem !== undefined) return { tag: 'bad', why: problem };
  if (checkProblem != null) return { tag: 'slow', why: checkProblem };
  if (slot.isSeat === true && replica?.state !== 'streaming' && replica?.state !== 'leading')
    return { tag: 'slow', why: 'the server neither leads nor follows' };
  if (slot.type !== 'web' || !(isChecked(view, app) || isPatching(view, choice.key))) return { tag: 'good' };
  const status = statusOf(work, life);
  if (status === undefined) return { tag: 'open' };
  if (status === null || isGoodAnswer(status)) return { tag: 'good' };
  const isOwed = owesAnswer(work, app, life, old, status);
  const beside = old && replyTo(work, { type: 'ask', id: `${old.dyno} now`, dyno: old.dyno }, ASK_MS);
  if (isOwed === undefined || (old !== undefined && beside === undefined)) return { tag: 'open' };
  const oldStatus = beside?.status;
  const isShared = oldStatus == null ? !isOwed : failsToo(oldStatus, status);
  if (isShared && !isOwed) return { tag: 'good' };
  // If the old dyno has begun to fail too, something that both use is probably down, such as their database.
  return { tag: isShared || NOT_READY.includes(status) ? 'slow' : 'bad', why: describeAnswer(status) };
}

/** Whether the slot did better than `status` just before this start. Undefined until that is known. */
function owesAnswer(
  work: PatchWork,
  app: App,
  { slot, trial }: DynoLife,
  old: DynoLife | undefined,
  status: number,
): boolean | undefined {
  const attempt = work.before.attempts.get(slot.slot);
  const isPlanned = attempt !== undefined && attempt.image === trial?.image;
  if (isPlanned || old !== undefined) {
    const before = isPlanned ? attempt.status : old && statusOf(work, old, Infinity);
    return before === undefined ? undefined : before !== null && !failsToo(before, status);
  }
  // After a crash or a reboot nobody could ask. The start on the former image then has the last word.
  const release = app.releases.get(slot.release);
  return release !== undefined && (hasAnswered(release) || mustAnswer(app, release));
}

/** What `/` gets. Undefined before the first reply, and null if the host could not ask. */
export function statusOf(
  work: PatchWork,
  { dyno }: DynoLife,
  againMs: number = ASK_MS,
): number | null | undefined {
  const reply = replyTo(work, { type: 'ask', id: dyno, dyno }, againMs);
  return reply && (reply.status ?? null);
}
