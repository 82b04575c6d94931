import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { ServicePlan } from '../../../cli/lib/deploys/compose/plan/plan-types.ts';
import { UsageError } from '../../../cli/lib/line/cli-error.ts';
import { fillCommand, imageCommand } from '../../../src/dynos/containers/image-command.ts';
import { commandOfWords, fillWords, hideArgs } from '../../../src/lib/settings/sealed-words.ts';
import { withInternalHost } from '../../../src/lib/names/internal-host.ts';
import { plan } from './plan.ts';

async function serviceOf(fields: object, env: Record<string, string>): Promise<ServicePlan> {
  const compose = JSON.stringify({ services: { db: { image: 'redis', ...fields } } });
  return (await plan(compose, {}, { env })).services[0] as ServicePlan;
}

test('refers to the variables in a command, an entrypoint and a health check', async () => {
  const { sealed } = await serviceOf(
    {
      command: 'serve --pass=${PW} --port ${PORT:-80} $$PW',
      entrypoint: ['run', '${KEY:?}'],
      healthcheck: { test: 'ping -a $PW' },
    },
    { PW: 'hunter2', KEY: 'a b', UNUSED: 'serve' },
  );
  expect(sealed).toMatchObject({
    command: ['[sealed]', 'serve', '--pass=${KITH_COMPOSE_ARG_PW}', '--port', '80', '$PW'],
    settings: { entrypoint: ['[sealed]', 'run', '${KITH_COMPOSE_ARG_KEY}'] },
    check: { command: ['[sealed]', '/bin/sh', '-c', 'ping -a ${KITH_COMPOSE_ARG_PW}'] },
  });
  expect(sealed?.args).toEqual({ KITH_COMPOSE_ARG_PW: 'hunter2', KITH_COMPOSE_ARG_KEY: 'a b' });
});

test('seals nothing for defaults, escapes, empty variables and the name of the project', async () => {
  const command = 'serve ${PORT:-80} $$HOME $EMPTY ${FLAG:+--fast} $COMPOSE_PROJECT_NAME';
  expect((await serviceOf({ command }, { EMPTY: '', FLAG: 'yes' })).sealed).toBeNull();
});

test('keeps the values of included files apart, also through extends', async () => {
  const { services } = await plan(
    'include: [db/compose.yaml]\nservices: { web: { extends: db, command: [serve, x$OTHER] } }',
    {
      '.env': 'OTHER=outer',
      'db/.env': 'PW=inner',
      'db/compose.yaml': 'services: { db: { image: redis, entrypoint: run $PW } }',
    },
  );
  expect(services.map(({ sealed }) => sealed?.args)).toEqual([
    { KITH_COMPOSE_ARG_PW: 'inner' },
    { KITH_COMPOSE_ARG_PW: 'inner', KITH_COMPOSE_ARG_OTHER: 'outer' },
  ]);
});

test('any value gives the same words as in clear, and no part of it stays in the sealed ones', async () => {
  const part = fc.constantFrom('§', '§', ' ', '"', "'", '\\', ';', '\n', '$&', '`', '${KITH_COMPOSE_ARG_PW}');
  const command = fc.constantFrom<string | string[]>(
    'serve --pass $PW end',
    '$PW',
    'serve "a $PW b" x${PW}y',
    "sh -c 'login $PW' $${KITH_COMPOSE_ARG_PW} $${KITH_COMPOSE_ARG_NONE}",
    "serve '$PW end",
    ['serve', '-p$PW', '', '$${KITH_COMPOSE_ARG_PW}'],
  );
  const holds = async (parts: string[], command: string | string[]): Promise<void> => {
    const service = await serviceOf({ command }, { PW: `${parts.join('')}§` }).catch((error: unknown) => {
      if (error instanceof UsageError) return null;
      throw error;
    });
    fc.pre(service !== null);
    const { command: words, args } = service.sealed ?? { command: service.command, args: {} };
    const stored = commandOfWords(words ?? []);
    expect(stored).not.toContain('§');
    expect(imageCommand(fillCommand(stored, args))).toEqual(service.command);
  };
  await fc.assert(fc.asyncProperty(fc.array(part, { maxLength: 5 }), command, holds), {
    seed: 24,
    numRuns: 80,
  });
});

test('a sealed command does not run unfilled, and other commands stay literal', () => {
  const words = ['serve', '${KITH_COMPOSE_ARG_PW}'];
  const stored = commandOfWords(['[sealed]', ...words]);
  expect(() => imageCommand(stored)).toThrow('not a JSON array');
  expect(() => fillCommand(stored, {})).toThrow('needs the config var KITH_COMPOSE_ARG_PW');
  expect(fillWords(words, { KITH_COMPOSE_ARG_PW: 'x' })).toEqual(words);
});

test('a value keeps the name kith.internal, as the rest of its command does', () => {
  expect(
    withInternalHost({ KITH_COMPOSE_ARG_HOST: 'kith.internal', HOST: 'kith.internal' }, '10.0.0.1'),
  ).toMatchObject({
    KITH_COMPOSE_ARG_HOST: 'kith.internal',
    HOST: '10.0.0.1',
  });
});

test('hides values in messages, also if they are quoted', () => {
  expect(hideArgs('exec: "pa\\"ss": pa"ss-more 1', { A: 'pa"ss', B: 'pa"ss-more', C: '1' })).toBe(
    'exec: "***": *** 1',
  );
});
