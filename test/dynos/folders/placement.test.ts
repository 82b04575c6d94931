import { expect, test } from 'vitest';
import { dynoFact, peerAt, planFor, summary, wantedSlot } from '../placement/builders.ts';

const privileges = [{ kind: 'folder', name: 'films', path: '/media', readonly: true }] as const;
const slot = wantedSlot('tv/web.1', { container: { isPulled: true, mayBeRoot: false, privileges } });
const dyno = dynoFact(slot, { phase: 'up' });
const host = { runtime: 'docker' };

function actions(folders: Record<string, string> | undefined): readonly (readonly string[])[] {
  const peers = [
    peerAt('a', { ...host, dynos: [dyno], ...(folders && { folders }) }),
    peerAt('b', { ...host, folders: { films: 'ready' } }),
    peerAt('c', { ...host, folders: { films: 'unchecked' } }),
  ];
  return ['a', 'b', 'c'].map((me) =>
    summary(planFor(me, [slot], peers)).filter((text) => !text.startsWith('warm')),
  );
}

test.each([{ films: 'unmounted' }, { films: 'silent' }, {}])(
  'a dyno leaves a host with the folders %j',
  (folders) => {
    expect(actions(folders as Record<string, string>)).toEqual([
      [`stop ${dyno.dyno} unwanted`],
      ['start web.1'],
      [],
    ]);
  },
);

test.each([undefined, { films: 'unchecked' }])(
  'a dyno stays while a restarted agent reports %j',
  (folders) => {
    expect(actions(folders)).toEqual([[], [], []]);
  },
);
