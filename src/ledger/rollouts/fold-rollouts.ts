import { remembered } from '../../lib/collections/remembered.ts';
import type { OpId } from '../../ids.ts';
import type { FoldOp } from '../fold-op.ts';
import { LayeredMap } from '../layered-map.ts';
import { writtenBy, type Register } from '../register.ts';
import type { SiteId } from '../sites/site-types.ts';
import type { Sealed } from '../values.ts';
import type {
  Current,
  Edition,
  Progress,
  Rollout,
  RolloutBody,
  RolloutPlan,
  Subject,
} from './rollout-types.ts';

type VarsState = ReadonlyMap<string, Register<Sealed | null>>;

type Rank = Pick<Edition, 'id' | 'number'>;

type SubjectState = Pick<Rollout, 'current' | 'approved' | 'sent'> & {
  readonly plan: Register<RolloutPlan>;
  readonly vars: ReadonlyMap<SiteId, VarsState>;
  readonly passed: readonly Rank[];
};

export type RolloutsState = {
  readonly subjects: ReadonlyMap<Subject, SubjectState>;
  readonly editions: LayeredMap<OpId, Edition>;
};

const NEW: SubjectState = {
  plan: [],
  vars: new Map(),
  current: null,
  approved: null,
  passed: [],
  sent: { sites: [], vars: [] },
};

/** A halt beats the waves that the other side of a split went on with. An approval is never taken back. */
const RANKS = { rolling: 0, halted: 1, done: 2 } as const;

/** A rollback to a release that was approved before these takes the waves again. */
const PASSED_MAX = 50;

export function noRollouts(): RolloutsState {
  return { subjects: new Map(), editions: LayeredMap.empty() };
}

export function applyRollout(state: RolloutsState, op: FoldOp, body: RolloutBody): RolloutsState {
  const editions =
    body.kind === 'rollout.begin'
      ? state.editions.with(new Map([[op.id, { ...body.edition, id: op.id }]]))
      : state.editions;
  const after = applyToSubject(state.subjects.get(body.subject) ?? NEW, op, body, editions);
  return { editions, subjects: new Map(state.subjects).set(body.subject, after) };
}

function applyToSubject(
  state: SubjectState,
  op: FoldOp,
  body: RolloutBody,
  editions: RolloutsState['editions'],
): SubjectState {
  if (body.kind === 'rollout.plan') {
    const { sent } = state;
    const sites = sent.sites && body.plan.to && union(sent.sites, body.plan.to);
    return { ...state, plan: writtenBy(op, state.plan, body.plan), sent: { ...sent, sites } };
  }
  if (body.kind === 'rollout.vars') {
    const own = new Map(state.vars.get(body.site));
    for (const [key, value] of Object.entries(body.config)) own.set(key, writtenBy(op, own.get(key), value));
    return { ...state, vars: new Map(state.vars).set(body.site, own) };
  }
  const edition = editions.get(body.kind === 'rollout.begin' ? op.id : body.edition);
  if (edition === undefined) throw new Error('The step belongs to an unknown edition');
  return applyStep(state, { edition, progress: body.progress, op: op.id, at: op.hlc.ms });
}

/** The furthest step wins, so neither clocks nor the order of arrival matter. */
function applyStep(state: SubjectState, step: Current): SubjectState {
  const { current, approved, sent } = state;
  const { edition, progress } = step;
  const vars = edition.content.tag === 'app' ? edition.content.frozen.vars : [];
  return {
    ...state,
    current: current === null || isFurther(step, current) ? step : current,
    approved: progress.tag === 'done' && isNewer(edition, approved) ? edition : approved,
    passed: progress.tag === 'done' ? withPassed(state.passed, edition) : state.passed,
    sent: { ...sent, vars: union(sent.vars, vars) },
  };
}

function withPassed(passed: readonly Rank[], { id, number }: Rank): readonly Rank[] {
  return [{ id, number }, ...passed.filter((other) => other.id !== id)]
    .sort((a, b) => (isNewer(a, b) ? -1 : 1))
    .slice(0, PASSED_MAX);
}

function isNewer(edition: Rank, other: Rank | null): boolean {
  if (other === null) return true;
  return edition.number === other.number ? edition.id > other.id : edition.number > other.number;
}

function isFurther(a: Current, b: Current): boolean {
  if (a.edition.id !== b.edition.id) return isNewer(a.edition, b.edition);
  const waveOf = (progress: Progress): number => (progress.tag === 'rolling' ? progress.wave : 0);
  const lead = RANKS[a.progress.tag] - RANKS[b.progress.tag] || waveOf(a.progress) - waveOf(b.progress);
  return lead === 0 ? a.op > b.op : lead > 0;
}

function union(a: readonly string[], b: readonly string[]): readonly string[] {
  return [...new Set([...a, ...b])].sort();
}

const toVars = remembered(
  (vars: VarsState): ReadonlyMap<string, Sealed> =>
    new Map([...vars].flatMap(([key, [latest]]) => (latest?.value ? [[key, latest.value]] : []))),
);

export const toRollouts = remembered(
  ({ subjects, editions }: RolloutsState): ReadonlyMap<Subject, Rollout> => {
    const shown = new Map<Subject, Rollout>();
    for (const [subject, state] of [...subjects].sort(([a], [b]) => (a < b ? -1 : 1))) {
      const held = new Map<SiteId, Edition>();
      for (const hold of state.current?.edition.held ?? []) {
        const edition = editions.get(hold.edition);
        if (edition === undefined || !isNewer(edition, state.approved)) continue;
        for (const site of hold.sites) held.set(site, edition);
      }
      const vars = new Map([...state.vars].map(([site, own]) => [site, toVars(own)]));
      const plan = state.plan[0]?.value ?? null;
      const pinned = new Map<SiteId, Edition>();
      for (const [site, id] of Object.entries(plan?.holds ?? {})) {
        const edition = editions.get(id);
        if (edition !== undefined) pinned.set(site, edition);
      }
      const passed = state.passed.flatMap(({ id }) => editions.get(id) ?? []);
      shown.set(subject, { ...state, subject, plan, passed, held, pinned, vars });
    }
    return shown;
  },
);
