/* Asks a new web dyno for `/` before visitors reach it. Placement repeats its wish in every plan until the answer is good. */
import { describeAnswer, isGoodAnswer } from '../../lib/reports/answer-status.ts';
import { log, stay, type LifeStep } from './life-step.ts';
import type { DynoEvent, DynoLife } from './types.ts';
import { CLOSED, failsToo } from '../../outcomes/answers.ts';

/** An app that warms up must get its visitors within a second. After ten minutes of that, its release has failed. */
const PAUSE_MS = { early: 750, late: 60_000 } as const;
const EARLY_ASKS = 800;

export function onAsk(life: DynoLife, { old, mayBeClosed = false }: DynoEvent & { tag: 'ask' }): LifeStep {
  const asks = life.asks ?? { count: 0, isOut: false, mayBeClosed };
  if (life.state.tag !== 'up' || asks.isOut || asks.answer === 'good') return stay(life);
  const pauseMs = asks.count < EARLY_ASKS ? PAUSE_MS.early : PAUSE_MS.late;
  const compares = asks.answer === 'bad' && old !== undefined;
  return stay({ ...life, asks: { ...asks, count: asks.count + 1, isOut: true } }, [
    { tag: 'ask', afterMs: asks.count === 0 ? 0 : pauseMs, ...(compares && { old }) },
  ]);
}

/** An error is good enough if the owner has ordered it, or if the old dyno does no better. */
export function onAnswered(life: DynoLife, { status, oldStatus }: DynoEvent & { tag: 'answered' }): LifeStep {
  if (life.asks === undefined || life.state.tag !== 'up') return stay(life);
  const asks = { ...life.asks, isOut: false };
  if (status === null) return stay({ ...life, asks });
  const isExcused =
    (asks.mayBeClosed && status === CLOSED) || (oldStatus != null && failsToo(oldStatus, status));
  if (isGoodAnswer(status) || isExcused) return stay({ ...life, asks: { ...asks, answer: 'good' } });
  return stay(
    { ...life, asks: { ...asks, answer: 'bad' } },
    asks.answer === 'bad' ? [] : [log(`Waiting for a good answer: ${describeAnswer(status)}`)],
  );
}
