import type { ImageInspectInfo } from 'dockerode';
import { expect, test } from 'vitest';
import { commandOfImage, describeDeniedRoot } from '../../../agent/deploys/builds/images/make-image.ts';

const commandOf = (config: object, type: string | null = 'web') =>
  commandOfImage({ Config: config } as unknown as Pick<ImageInspectInfo, 'Config'>, type);

test('gives no default process to an image without a command or entry point', () => {
  expect(commandOf({ Cmd: null, Entrypoint: null })).toEqual({});
  expect(commandOf({})).toEqual({});
  expect(commandOf({ Cmd: ['npm', 'start'], Entrypoint: null })).toEqual({ web: '["npm","start"]' });
  expect(commandOf({ Cmd: null, Entrypoint: ['/run'] })).toEqual({ web: '[]' });
  expect(commandOf({ Cmd: ['npm', 'start'] }, 'worker')).toEqual({ worker: '["npm","start"]' });
  expect(commandOf({ Cmd: ['npm', 'start'] }, null)).toEqual({});
});

test('a push says how to allow root for each process type that is denied it', () => {
  const types = { web: 'a', worker: 'b', clock: 'c', release: 'd' };
  const containers = new Map([
    ['worker', { mayBeRoot: true, settings: {} }],
    ['clock', { mayBeRoot: false, settings: { user: '1000' } }],
  ]);
  for (const user of [undefined, '', 'root'])
    expect(describeDeniedRoot(types, user, containers)).toEqual([
      expect.stringContaining('kith ps:set web root=true'),
    ]);
  expect(describeDeniedRoot(types, 'node', containers)).toEqual([]);
});
