import type { ImageInspectInfo } from 'dockerode';
import { expect, test } from 'vitest';
import { commandOfImage } from '../../agent/builds/images/make-image.ts';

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
