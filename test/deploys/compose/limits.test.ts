import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { parseLayers } from '../../../cli/lib/deploys/compose/file/layers.ts';
import type { Files } from './folder.ts';
import { plan } from './plan.ts';

const WEB = 'services:\n  web:\n    image: nginx\n';
const lines = (count: number, line: (n: number) => string): string =>
  Array.from({ length: count }, (_, n) => `${line(n)}\n`).join('');
const doubling = (count: number): string => `V0=xxxxxxxx\n${lines(count, (n) => `V${n + 1}=$V${n}$V${n}`)}`;
const includes = (count: number, times: number): Files => ({
  ...Object.fromEntries(
    Array.from({ length: count }, (_, n) => [`${n}.yaml`, `include: [${`${n + 1}.yaml,`.repeat(times)}]`]),
  ),
  [`${count}.yaml`]: WEB,
});

const REFUSED: Readonly<Record<string, readonly [compose: string, files: Files, message: RegExp]>> = {
  'a value that doubles': [WEB, { '.env': doubling(40) }, /line 19 of .* limit of 1 MiB/],
  'many copies of a long variable': [
    `${WEB}    command:\n${lines(200, (n) => `      - $V16-${n}`)}`,
    { '.env': doubling(16) },
    /at services.web.command.* limit of 64 MiB/,
  ],
  'includes that fan out': ['include: [0.yaml]', includes(40, 2), /limit of 1,000,000 values/],
  'a long chain of includes': ['include: [0.yaml]', includes(210, 1), /limit of 200 levels/],
  'a long chain of extends': [
    `services:\n${lines(300, (n) => `  s${n}: { extends: s${n + 1} }`)}  s300: { image: a }`,
    {},
    /limit of 200 levels/,
  ],
  'aliases that fan out': [
    `x-0: &a0 []\n${lines(60, (n) => `x-${n + 1}: &a${n + 1} [*a${n}, *a${n}]`)}`,
    {},
    /limit of 1,000,000 values/,
  ],
  'too many services': [
    `services:\n${lines(1_001, (n) => `  s${n}: { image: a }`)}`,
    {},
    /1001 services, .* 1000/,
  ],
  '20,000 ports': [
    `${WEB}    ports:\n${lines(20_000, (n) => `      - ${n + 1}`)}`,
    {},
    /20000 entries under "ports", and the limit is 17000/,
  ],
  'a list that many services share': [
    `x-a: &a [${lines(101, (n) => `/${n},`).replaceAll('\n', '')}]\nservices:\n${lines(100, (n) => `  s${n}: { image: a, volumes: *a }`)}`,
    {},
    /10100 entries under "volumes"/,
  ],
  'many mounts of a large secret': [
    `${WEB}    secrets:\n${lines(5_000, (n) => `      - { source: a, target: t${n} }`)}secrets: { a: { file: a } }`,
    { a: 'x'.repeat(1_000_000) },
    /secrets\[50\].* limit of 64 MiB/,
  ],
  'an alias inside its anchor': ['x-a: &a [*a]', {}, /inside its own anchor/],
  'an alias without an anchor': ['x-a: *a', {}, /no anchor &a/],
  'a repeated key': [`${WEB}    image: redis\n`, {}, /line 4 of .* must be unique/],
  'deep lists': [`x-a: ${'['.repeat(5_000)}${']'.repeat(5_000)}`, {}, /limit of 200 levels/],
  'deep defaults': [`x-a: "${'${A:-'.repeat(300)}${'}'.repeat(300)}"`, {}, /limit of 200 levels/],
  'an endless env file': [`${WEB}    env_file: /dev/zero`, {}, /larger than 1 MiB/],
  'an endless secret': [
    `${WEB}    secrets: [a]\nsecrets: { a: { file: /dev/zero } }`,
    {},
    /larger than 1 MiB/,
  ],
};

test.for(Object.entries(REFUSED))('refuses %s', ([, [compose, files, message]]) =>
  expect(plan(compose, files)).rejects.toThrow(message),
);

test('reads files of 20,000 lines', async () => {
  const compose = `${WEB}    env_file: .env\n    environment:\n${lines(20_000, (n) => `      W${n}: $V${n}`)}`;
  const { services } = await plan(compose, { '.env': lines(20_000, (n) => `V${n}="${n}" # comment`) });
  expect(services[0]?.config).toMatchObject({ V19999: '19999', W19999: '19999' });
});

test('plans the longest lists within the 384 MiB of an install from the dashboard', () => {
  const args = ['--max-old-space-size=384', `${import.meta.dirname}/long-lists.ts`];
  expect(execFileSync(process.execPath, args, { encoding: 'utf8', timeout: 200_000 })).toMatch(/mounts\n$/);
});

test('plans many services that extend one file and share volumes twice', async () => {
  const service = (n: number): string =>
    `  s${n + 1}: { extends: { file: base.yaml, service: b${n} }, volumes_from: [s${n}, s${n}] }`;
  const { services } = await plan(`services:\n  s0: { image: a, volumes: [/data] }\n${lines(500, service)}`, {
    'base.yaml': `services:\n${lines(500, (n) => `  b${n}: { image: nginx }`)}`,
  });
  expect(services.at(-1)).toMatchObject({ service: 's500', volumes: [{ path: '/data' }] });
});

test('own keys win over merged ones, earlier merges over later ones, and a tagged null stays null', () => {
  const text =
    'a: &a {x: a, y: a}\nb: &b {y: b, z: b}\nc: {x: c, <<: [*a, *b], z: c, "<<": True}\nd: !override null';
  expect(parseLayers(text, 'file')[0]?.tree).toMatchObject({
    c: { x: 'c', y: 'a', z: 'c', '<<': 'true' },
    d: null,
  });
});
