import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { judgeLaunch } from '../../../agent/deploys/release-phase/judge-launch.ts';
import { VisitorWatch } from '../../../agent/deploys/release-phase/visitor-watch.ts';
import type { Command } from '../../../src/ledger/command.ts';
import { launchDuties } from '../../../src/ledger/outcomes/launch-duties.ts';
import { LedgerPeer } from '../../api/ledger-peer.ts';
import { testChores } from '../../helpers/chores.ts';
import { appId, createApp, deploy } from '../../ledger/builders.ts';

test('the worker that still watches a live release makes way as soon as the release fails', async () => {
  const localPeer = new LedgerPeer();
  const view = () => localPeer.view();
  const write = (command: Command) => localPeer.write(command, { user: 'kith', request: null });
  write(createApp(1, 'shop'));
  write(deploy('one'));
  const [duty = expect.unreachable()] = launchDuties(view());
  const app = appId(1);
  const outcome = { type: 'release.outcome', app, release: view().apps.get(app)!.current! } as const;
  write({ ...outcome, launch: { isCanary: false, failure: null } });
  const parts = {
    localPeer,
    config: { steadyMs: 0 },
    logs: { recent: () => Promise.reject(new Error('no log')) },
    askFrontPage: async () => null,
    visitors: new VisitorWatch({ metrics: { history: async () => new Map() }, view, chores: testChores() }),
    closing: AbortSignal.any([]),
  };
  const returned = vi.fn();
  void judgeLaunch(parts, duty, AbortSignal.abort()).then(returned);
  await nextTurn();
  expect(returned).not.toHaveBeenCalled();
  const failure = { cause: 'visitor_errors', reason: 'Visitors get 500' } as const;
  write({ ...outcome, launch: { isCanary: false, failure, isAboutErrors: true } });
  await nextTurn();
  expect(launchDuties(view())).toMatchObject([{ key: duty.key }]);
  expect(returned).toHaveBeenCalled();
});
