import { expect, test } from 'vitest';
import { configArgs, hideArgs } from '../../../src/deploys/builds/build-args.ts';
import { namesIn, parseDockerfile, UNKNOWN } from '../../../src/deploys/builds/dockerfile.ts';
import { defaultPortOf, webPortOf } from '../../../src/dynos/containers/image-defaults.ts';

const DIGEST = `sha256:${'a'.repeat(64)}`;
const read = (text: string) => namesIn(parseDockerfile(text), { GIVEN: '22' }, 'arm64');

test.each([
  ['FROM node AS node\nFROM node\nFROM scratch\nCOPY --from=0 a b', ['node:latest']],
  ['ARG V="3.4"\nfrom \\\n docker.io/library/ruby:$V-slim', ['ruby:3.4-slim']],
  ['ARG GIVEN=20\nARG BASE=node:${GIVEN}\nFROM ${OTHER:-$BASE}', ['node:22']],
  ['ARG V=1\nFROM a:$V\nARG V=2\nFROM b:$V-$TARGETARCH', ['a:1', 'b:1-arm64']],
  ['FROM scratch\nCOPY --from=x.io/a:1 a b\nRUN --mount=type=bind,from=b:1,target=/b c', ['x.io/a:1', 'b:1']],
  ['FROM a:1\nRUN python <<END\nfrom os import path\nEND\nFROM b:1', ['a:1', 'b:1']],
  [`FROM nas:5000/a:1@${DIGEST}`, [`nas:5000/a@${DIGEST}`]],
  [`ARG A=aa\n${'ARG A=$A$A\n'.repeat(40)}FROM a:$A\nFROM`, []],
])('finds the base images of Dockerfile %#', (text, names) => {
  expect(read(text).bases.map(({ name }) => name.text)).toEqual(names);
});

test.each([
  ['FROM no\\\nde', ['node']],
  ['FROM ${A:-${B:-x.io}/node} \\\n', ['x.io/node']],
  ['FROM 12 AS ab\nCOPY --from=ab a b\nFROM ab\nCOPY --from=0 a b', ['12', 'ab']],
  ['FROM scratch\nCOPY --"from"=a\\b a b', ['ab']],
  ['ARG V=3.1\nFROM ruby:${V%.*}\nFROM ${V#3}', [`ruby:${UNKNOWN}`, UNKNOWN]],
])('finds what the builder looks up for %j', (text, references) => {
  expect(read(text).references).toEqual(references);
});

test("the builder's own ARGs get their config vars only if they are listed", () => {
  const file = parseDockerfile('FROM x\nARG TARGETARCH\nARG HOME=/home/node\nARG PORT');
  const config = new Map(Object.entries({ TARGETARCH: 'amd64', HOME: '/app', PORT: '80' }));
  expect(configArgs(file, {}, config, true).args).toEqual({ PORT: '80' });
  expect(configArgs(file, {}, config.set('KITH_BUILD_ARGS', 'HOME'), true).args).toEqual({ HOME: '/app' });
});

test("names a base image's platform only if it is foreign", () => {
  const { bases } = read('FROM --platform=$BUILDPLATFORM a\nFROM --platform=linux/amd64 b');
  expect(bases.map(({ platform }) => platform)).toEqual([null, 'linux/amd64']);
});

test.each([
  ['EXPOSE 80', '80/tcp', '', 80],
  ['ENV P 4000\nEXPOSE $P/tcp', '80/tcp 4000/tcp', '', 4000],
  ['EXPOSE 22 1883 3000', '22/tcp 1883/tcp 3000/tcp', '', 3000],
  ['EXPOSE 80 4000', '80/tcp 4000/tcp', 'PORT=4000', 4000],
  ['EXPOSE 80', '80/tcp', 'PORT=3000', 80],
  ['EXPOSE 3000\nFROM nginx', '80/tcp', '', 80],
  ['', '80/tcp', 'PORT=3000', 3000],
  ['EXPOSE 9000', '9000/tcp', '', 9000],
  ['', '9000/tcp', '', null],
  ['EXPOSE 53/udp 22', '53/udp 22/tcp', '', null],
])('chooses the port for %j in an image with %j and %j', (text, exposed, variable, port) => {
  const ExposedPorts = Object.fromEntries(exposed.split(' ').map((each) => [each, {}]));
  expect(webPortOf({ ExposedPorts, Env: [variable] }, read(`FROM a\n${text}`).ports)).toBe(port);
});

test('the config var PORT replaces the exposed port, but not a random one', () => {
  expect(defaultPortOf({ isPulled: false, webPort: 80 }, {}, 'web', undefined)).toBe(80);
  expect(defaultPortOf({ isPulled: false, webPort: 80 }, {}, 'web', '3000')).toBe(3000);
  expect(defaultPortOf({ isPulled: false }, { ExposedPorts: { '80/tcp': {} } }, 'web', '3000')).toBeNull();
});

test.each<[boolean, string | null, Record<string, string>, string]>([
  [true, null, { A: 'a', B: 'b' }, 'fill the ARGs of their names: A, B'],
  [true, '', {}, 'do not get the config vars of their names: A, B'],
  [false, null, {}, 'kith config:set KITH_BUILD_ARGS=A,B -a APP'],
  [false, 'B, C', { B: 'b' }, 'do not get the config vars of their names: A'],
])('chooses config vars for ARGs if strict is %s and KITH_BUILD_ARGS is %j', (isStrict, list, args, line) => {
  const file = parseDockerfile('ARG A\nFROM x\narg A B="not C here" FIXED UNSET\nENV C=1');
  const config = new Map(Object.entries({ A: 'a', B: 'b', C: 'c', FIXED: 'f' }));
  if (list !== null) config.set('KITH_BUILD_ARGS', list);
  const passed = configArgs(file, { FIXED: 'yml' }, config, isStrict);
  expect(passed.args).toEqual(args);
  expect(passed.lines.join('\n')).toContain(line);
  expect(passed.lines.join('\n')).toContain('their config vars are not passed: FIXED');
});

test('hides the values of ARGs, also in parts and in escaped forms', () => {
  const hide = hideArgs({ URL: 'postgres://ann:sesame@db/shop', KEY: 'a "b"/c', ON: '1' });
  expect(hide('1 postgres://ann:sesame@db/shop sesame a \\"b\\"/c a%20%22b%22%2Fc')).toBe(
    '1 $URL $URL $KEY $KEY',
  );
});
