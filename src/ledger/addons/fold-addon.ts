import { encode } from '@ipld/dag-cbor';
import type { AddonId, AppId, OpId } from '../../ids.ts';
import { assertNever } from '../../step.ts';
import { digest } from '../codec.ts';
import { compareStamps } from '../hlc.ts';
import type { FoldOp, OpOf } from '../fold-op.ts';
import type { Sealed } from '../values.ts';
import { writtenBy, type Register, type Write } from '../register.ts';
import type {
  Addon,
  AddonBody,
  AddonSettlement,
  AddonState,
  ReplacedData,
  StoredDump,
} from './addon-types.ts';
import { rotationOf, type RotationStage } from './rotation.ts';

type Dump = {
  readonly stored: StoredDump | null;
  readonly fault: string | null;
  readonly isLost?: boolean;
  readonly replaced?: AddonId;
};
type Answer = { readonly done: boolean; readonly message: string | null };

export type AddonRegisters = {
  /** The earliest create op, or null if only later ops have arrived. */
  readonly created: OpOf<'addon.create'> | null;
  /** Empty until the add-on is renamed. */
  readonly name: Register<string>;
  /** Every write ever made to `name`. */
  readonly renames: readonly Write<string>[];
  readonly plan: Register<{ readonly plan: string; readonly from: string }>;
  readonly answers: ReadonlyMap<OpId, Answer>;
  /**
   * The status at the provider. Deprovisioning replaces only the writes that its author had seen. If another peer
   * provisioned the add-on concurrently, that write remains and the add-on is deprovisioned again.
   */
  readonly settled: Register<AddonSettlement>;
  readonly config: ReadonlyMap<string, Register<Sealed | null>>;
  readonly rotation: Register<RotationStage>;
  readonly destroyed: Register<string | null>;
  readonly dump: Register<Dump>;
  readonly updatedAt: number;
};

const NEW: AddonRegisters = {
  created: null,
  name: [],
  renames: [],
  plan: [],
  answers: new Map(),
  settled: [],
  config: new Map(),
  rotation: [],
  destroyed: [],
  dump: [],
  updatedAt: 0,
};

export function applyAddon(before: AddonRegisters = NEW, op: FoldOp, body: AddonBody): AddonRegisters {
  const state = { ...before, updatedAt: Math.max(before.updatedAt, op.hlc.ms) };
  const write = <T>(register: Register<T>, value: T): Register<T> => writtenBy(op, register, value);
  switch (body.kind) {
    case 'addon.create': {
      const { created } = state;
      const isEarliest = created === null || compareStamps(op, created) < 0;
      return {
        ...state,
        created: isEarliest ? { ...op, body } : created,
      };
    }
    case 'addon.settle': {
      const { state: said, providerId, message, drainUrl } = body;
      return { ...state, settled: write(state.settled, { state: said, providerId, message, drainUrl }) };
    }
    case 'addon.config': {
      const config = new Map(state.config);
      for (const [key, value] of Object.entries(body.config)) {
        config.set(key, write(config.get(key) ?? [], value));
      }
      return { ...state, config };
    }
    case 'addon.rename': {
      const { id, hlc } = op;
      const renames = [...state.renames, { id, hlc, value: body.name }];
      return { ...state, name: write(state.name, body.name), renames };
    }
    case 'addon.plan':
      return { ...state, plan: write(state.plan, { plan: body.plan, from: body.from }) };
    case 'addon.answer': {
      // Two peers may both have sent the request. One success is enough.
      const done = body.done || state.answers.get(body.change)?.done === true;
      const message = leastOf(state.answers.get(body.change), body);
      return { ...state, answers: new Map(state.answers).set(body.change, { done, message }) };
    }
    case 'addon.rotate':
      return { ...state, rotation: write(state.rotation, body.stage) };
    case 'addon.destroy':
      return { ...state, destroyed: write(state.destroyed, body.reason) };
    case 'addon.dump': {
      const { stored, fault, isLost, replaced } = body;
      return {
        ...state,
        dump: write(state.dump, {
          stored,
          fault,
          ...(isLost !== undefined && { isLost }),
          ...(replaced && { replaced }),
        }),
      };
    }
    default:
      return assertNever(body);
  }
}

/** Picks the message of the successful answer. Ties go to the message that sorts first, so that all peers agree. */
function leastOf(a: Answer | undefined, b: Answer): string | null {
  if (a === undefined || a.done !== b.done) return a?.done === true ? a.message : b.message;
  return (a.message ?? '') < (b.message ?? '') ? a.message : b.message;
}

/**
 * Builds the view of an app's add-ons. Deprovisioned ones are included, so that late ops cannot revive them.
 * @param names cluster-wide unique names: see `assignAddonNames`
 */
export function toAddons(
  states: ReadonlyMap<AddonId, AddonRegisters>,
  app: AppId,
  isAppDestroyed: boolean,
  names: ReadonlyMap<AddonId, string>,
): ReadonlyMap<AddonId, Addon> {
  const shown = new Map<AddonId, Addon>();
  const replaced = replacedData(states);
  for (const [id, registers] of states) {
    const { created, settled, answers, updatedAt } = registers;
    if (created === null) continue;
    const { body, hlc } = created;
    const [plan] = registers.plan;
    const isAnswered = plan === undefined || answers.has(plan.id);
    const isChanged = plan !== undefined && answers.get(plan.id)?.done === true;
    const said = settled.find(({ value }) => value.state === 'provisioned') ?? settled[0];
    const config = new Map([...registers.config].map(([key, [write]]) => [key, write?.value ?? null]));
    shown.set(id, {
      id,
      app,
      name: names.get(id) ?? body.name,
      wantedName: registers.name[0]?.value ?? body.name,
      service: body.service,
      prefix: body.prefix,
      plan: (isChanged ? plan.value.plan : plan?.value.from) ?? body.plan,
      change: isAnswered ? null : { id: plan.id, plan: plan.value.plan },
      answers,
      rotation: rotationOf(registers.rotation),
      state: stateOf(registers, isAppDestroyed),
      accepted: settled.some(({ value }) => value.state === 'provisioned' || value.state === 'provisioning'),
      refused: settled.length > 0 && settled.every(({ value }) => value.state === 'refused'),
      providerId: said?.value.providerId ?? null,
      message: said?.value.message ?? registers.destroyed[0]?.value ?? null,
      drainUrl: said?.value.drainUrl ?? null,
      options: body.options,
      attachment: body.attachment,
      user: body.user,
      config,
      configVersion: configVersion(config),
      dump: dumpOf(registers.dump),
      ...(replaced.has(id) && { replaced: replaced.get(id) ?? [] }),
      from: body.from ?? null,
      ...(body.isHeir && { isHeir: true }),
      createdAt: hlc.ms,
      updatedAt,
    });
  }
  return shown;
}

/** By add-on, newest first. */
function replacedData(
  states: ReadonlyMap<AddonId, AddonRegisters>,
): ReadonlyMap<AddonId, readonly ReplacedData[]> {
  const found = new Map<AddonId, ReplacedData[]>();
  for (const [
    id,
    {
      dump: [write],
    },
  ] of states) {
    if (write?.value.replaced === undefined || write.value.stored === null) continue;
    const all = found.get(write.value.replaced) ?? [];
    all.push({ ...write.value.stored, id, at: write.hlc.ms });
    found.set(write.value.replaced, all);
  }
  for (const all of found.values()) all.sort((a, b) => b.at - a.at || (a.id < b.id ? -1 : 1));
  return found;
}

/** Among concurrent results, a stored dump wins: the other peer may have run after the data was deleted. */
function dumpOf(register: Register<Dump>): Addon['dump'] {
  const found =
    register.find(({ value }) => value.stored !== null) ??
    register.find(({ value }) => value.fault === null) ??
    register[0];
  return found === undefined ? null : { ...found.value, at: found.hlc.ms };
}

/** Equal configs have the same version on every peer, because sealing is deterministic. */
export function configVersion(config: ReadonlyMap<string, Sealed | null>): string {
  return digest(encode([...config].sort(([a], [b]) => (a < b ? -1 : 1))));
}

/**
 * An add-on is gone only if every concurrent status is `refused` or `deprovisioned`. The provider may have refused one
 * peer's request and accepted another's.
 */
export function isGone({ settled }: Pick<AddonRegisters, 'settled'>): boolean {
  return settled.length > 0 && settled.every(({ value }) => isEnd(value.state));
}

function stateOf(registers: AddonRegisters, isAppDestroyed: boolean): AddonState {
  const { settled, destroyed } = registers;
  if (isGone(registers)) return 'deprovisioned';
  const isEnding = settled.some(({ value }) => isEnd(value.state));
  if (isEnding || isAppDestroyed || destroyed.length > 0) return 'deprovisioning';
  return settled.some(({ value }) => value.state === 'provisioned') ? 'provisioned' : 'provisioning';
}

export function isEnd(said: AddonSettlement['state']): boolean {
  return said === 'refused' || said === 'deprovisioned';
}
