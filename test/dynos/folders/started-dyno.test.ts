import type { Container } from 'dockerode';
import { pino } from 'pino';
import { expect, test, vi } from 'vitest';
import { mustHaveItsFolders } from '../../../agent/dynos/runtimes/docker/folder-mounts.ts';
import { LABEL } from '../../../agent/dynos/runtimes/docker/labels.ts';
import type { Found } from '../../../src/dynos/folders/sighting.ts';
import type { DynoSpec } from '../../../src/interfaces/runtime.ts';

const FILMS = { kind: 'folder', name: 'films', path: '/films', readonly: true };

test('looks at the host again if /proc hides the mounts of a new dyno', async () => {
  const kill = vi.fn<() => Promise<void>>(() => Promise.resolve());
  const Labels = { [LABEL.folders]: JSON.stringify([{ ...FILMS, found: { mark: 'first' } }]) };
  const inspect = () => Promise.resolve({ State: { Running: true, Pid: -1 }, Config: { Labels } });
  const check = (mustFind: () => Promise<Found>) =>
    mustHaveItsFolders(
      { inspect, kill } as unknown as Container,
      { container: { privileges: [FILMS] } } as unknown as DynoSpec,
      { folders: { mustFind, onFound: () => {} }, log: pino({ level: 'silent' }) },
    );
  await check(() => Promise.resolve({ mark: 'first' } as Found));
  expect(kill).not.toHaveBeenCalled();
  await expect(check(() => Promise.resolve({ mark: 'second' } as Found))).rejects.toThrow('"films" changed');
  await expect(check(() => Promise.reject(new Error('not mounted')))).rejects.toThrow('not mounted');
  expect(kill).toHaveBeenCalledTimes(2);
});
