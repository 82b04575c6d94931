import { dequal } from 'dequal';
import { PlatformError } from '../../errors.ts';
import { mustApp } from '../apps/decide-app.ts';
import type { CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import { mustType } from '../internal-ports/decide-port.ts';
import { PORT_NUMBER_MAX, PORT_NUMBER_MIN } from '../internal-ports/port-types.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import { RELEASE_TYPE } from '../releases/release-status.ts';
import { listPorts } from '../web-ports/web-port-types.ts';
import { earlierPorts } from './earlier-ports.ts';
import { portClaims } from './port-claims.ts';
import { overlaps, rangeKey, rangeText } from './port-range.ts';
import { PORT_MAX, PUBLISHED_PORTS_MAX, type PortRange } from './published-types.ts';

const INTERNAL: PortRange = {
  protocol: 'tcp',
  first: PORT_NUMBER_MIN,
  count: PORT_NUMBER_MAX - PORT_NUMBER_MIN + 1,
};

/** Publishes ports for a process type, which need not be deployed yet. Replaces the app's range with the same start. */
export function publishPort(fold: Fold, command: CommandOf<'port.publish'>): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const { protocol, first, count, inside, hasProxyProtocol, allow } = command;
  const port = { type: mustType(command.process), protocol, first, count, inside, hasProxyProtocol };
  const refuse = (code: 'invalid_params' | 'conflict', found: string, hint: string): never => {
    throw new PlatformError(code, `Cannot publish ${rangeText(port)} for "${app.name}": ${found}`, { hint });
  };
  if (port.type === RELEASE_TYPE)
    refuse(
      'invalid_params',
      '"release" runs once, before each release',
      'Choose a long-running process type',
    );
  if (Math.max(first, inside ?? 0) + count - 1 > PORT_MAX)
    refuse('invalid_params', `the range ends above ${PORT_MAX}`, 'Choose lower ports');
  if (overlaps(port, INTERNAL))
    refuse(
      'conflict',
      `${rangeText(INTERNAL)} is reserved for internal ports`,
      'Choose another outside port',
    );
  const web = listPorts(fold.view.webPorts).find((number) =>
    overlaps(port, { protocol: 'tcp', first: number, count: 1 }),
  );
  if (web !== undefined)
    refuse(
      'conflict',
      `the cluster serves HTTP on port ${web}`,
      'Choose another outside port, or run `kith cluster:set web-ports=off`',
    );
  const before = app.published.get(rangeKey(port));
  const others = portClaims(fold.view).filter(
    (claim) => claim.app.id !== app.id || rangeKey(claim.port) !== rangeKey(port),
  );
  const rival = others.find((claim) => claim.lostTo === null && overlaps(claim.port, port));
  if (rival !== undefined) {
    refuse(
      'conflict',
      `"${rival.app.name}" has published ${rangeText(rival.port)}`,
      `Choose another outside port, or run \`kith ports:unpublish ${rangeText(rival.port)} -a ${rival.app.name}\``,
    );
  }
  if (others.reduce((sum, claim) => sum + claim.port.count, count) > PUBLISHED_PORTS_MAX) {
    refuse(
      'conflict',
      `a cluster can publish at most ${PUBLISHED_PORTS_MAX} ports`,
      'Use a smaller range, or see `kith ports --all`',
    );
  }
  const members = [...fold.view.members.values()].flatMap((each) =>
    each.state === 'member' ? each.peer : [],
  );
  const hosts = before === undefined || command.isForAllHosts === true ? members.toSorted() : before.hosts;
  const next = {
    since: before?.since ?? null,
    ...port,
    ...(allow !== undefined && { allow }),
    ...(hosts !== undefined && { hosts }),
  };
  if (dequal(before, next)) return [];
  const body = { kind: 'port.publish', app: app.id, ...next } as const;
  return [{ parents: headsOf(state.published.get(rangeKey(port))), body }];
}

export function limitEarlierPorts(fold: Fold): readonly OpDraft[] {
  return earlierPorts(fold.view).map(({ app, port, allow }): OpDraft => ({
    parents: headsOf(mustApp(fold, app.id).state.published.get(rangeKey(port))),
    body: { kind: 'port.publish', app: app.id, ...port, allow },
  }));
}

export function unpublishPort(fold: Fold, command: CommandOf<'port.unpublish'>): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const { protocol, first } = command;
  if (!app.published.has(rangeKey(command))) return [];
  const parents = headsOf(state.published.get(rangeKey(command)));
  return [{ parents, body: { kind: 'port.unpublish', app: app.id, protocol, first } }];
}
