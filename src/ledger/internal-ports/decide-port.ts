import { notFound, PlatformError } from '../../errors.ts';
import { PROCESS_TYPE_PATTERN, type ProcessType } from '../../ids.ts';
import { mustApp } from '../apps/decide-app.ts';
import { actorOf, mayOperate } from '../access/permissions.ts';
import type { CommandContext, CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { Hlc } from '../hlc.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import { RELEASE_TYPE } from '../releases/release-status.ts';
import { numberFor, type InternalPortHolder } from './port-numbers.ts';
import { PORT_NUMBER_MAX, PORT_NUMBER_MIN, type InternalPort } from './port-types.ts';
import { isGuarded } from '../traffic/routing-rules.ts';
import { withInherited } from '../pipelines/review-rules.ts';

const PORTS_MAX = 20;

/**
 * Opens an internal port for a process type, which need not be deployed yet. A reopened port gets its previous number;
 * requesting a different number moves it. If a conflict renumbered the port, requesting its current number makes that
 * the wanted number.
 */
export function openInternalPort(
  fold: Fold,
  command: CommandOf<'port.open'>,
  by: CommandContext,
): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const type = mustType(command.process);
  const refuse = (code: 'invalid_params' | 'conflict', found: string, hint: string): never => {
    throw new PlatformError(code, `Cannot open "${type}" of "${app.name}": ${found}`, { hint });
  };
  const open = app.ports.get(type);
  if (open !== undefined && isAsAsked(open, command.number)) return [];
  if (type === RELEASE_TYPE) {
    refuse('invalid_params', 'it runs once, before each release', 'Choose a long-running process type');
  }
  if (type === 'web' && isGuarded(withInherited(fold.view, app).routing)) {
    const hint = `Use a service name (\`kith names:set -a APP\`), or remove the rules: see \`kith routing -a ${app.name}\``;
    refuse('conflict', "every dyno could then bypass the app's allowed networks and login", hint);
  }
  if (open === undefined && app.ports.size >= PORTS_MAX) {
    refuse('conflict', `the app has reached the limit of ${PORTS_MAX} internal ports`, 'Close one first');
  }
  const isFree = (number: number): boolean => number === open?.number || !fold.view.ports.has(number);
  if (command.number !== null && !isInRange(command.number)) {
    refuse('invalid_params', `${command.number} is not a valid internal port number`, RANGE);
  }
  if (command.number !== null && !isFree(command.number)) {
    refuse('conflict', `port ${command.number} is taken`, 'Omit the number to get a free one');
  }
  const isTheirs = (holder: InternalPortHolder): boolean => {
    const former = fold.view.apps.get(holder.app);
    return holder.app === app.id || (former !== undefined && mayOperate(actorOf(fold.view, by.user), former));
  };
  const former = command.number === null ? undefined : fold.state.ports.closed.get(command.number);
  if (former !== undefined && !isTheirs(former)) {
    refuse(
      'conflict',
      `port ${command.number} belonged to another user's app, whose clients may still connect to it`,
      'Omit the number to get a free one, or ask an admin to open the port',
    );
  }
  const number = command.number ?? numberFor(fold.state.ports, { app: app.id, type }, isTheirs);
  if (number === null) return refuse('conflict', 'all ports are taken', 'See `kith ports --all`');
  const parents = headsOf(state.ports.get(type)?.number);
  return [{ parents, body: { kind: 'port.set', app: app.id, type, number, ...seenIn(fold) } }];
}

export function closeInternalPort(fold: Fold, command: CommandOf<'port.close'>): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const type = mustType(command.process);
  if (!app.ports.has(type)) {
    throw notFound(
      'port',
      `Process type "${type}" of "${app.name}" has no internal port.`,
      'See `kith ports`',
    );
  }
  const parents = headsOf(state.ports.get(type)?.number);
  return [{ parents, body: { kind: 'port.set', app: app.id, type, number: null, ...seenIn(fold) } }];
}

/** Orders this op after every port change that this peer has seen, even if its clock is years behind. */
function seenIn({ state: { ports } }: Fold): { readonly seen?: Hlc } {
  return ports.latest === null ? {} : { seen: ports.latest };
}

const RANGE = `Use a number from ${PORT_NUMBER_MIN} to ${PORT_NUMBER_MAX}, or leave it out`;

function isInRange(number: number): boolean {
  return Number.isInteger(number) && number >= PORT_NUMBER_MIN && number <= PORT_NUMBER_MAX;
}

function isAsAsked({ number, wantedNumber }: InternalPort, asked: number | null): boolean {
  return asked === null || (asked === number && asked === wantedNumber);
}

export function mustType(name: string): ProcessType {
  if (PROCESS_TYPE_PATTERN.test(name)) return name as ProcessType;
  throw new PlatformError('invalid_params', `"${name}" is not a valid process type`, {
    hint: 'Use letters, digits, dashes and underscores, as in a Procfile',
  });
}
