import { expect, test } from 'vitest';
import { mustBeOpenToAll, parseBuildpack } from '../../../src/deploys/builds/buildpack-choice.ts';
import { describeProcessTypes, processTypes } from '../../../src/deploys/builds/process-types.ts';
import { parseReleaseDefaults } from '../../../src/deploys/builds/release-yaml.ts';

test('parses buildpack names, folders, git URLs and tar URLs', () => {
  for (const text of ['nodejs', 'heroku/nodejs', 'kith/nodejs', 'urn:buildpack:heroku/nodejs'])
    expect(parseBuildpack(text)).toEqual({ tag: 'bundled', name: 'nodejs' });
  expect(parseBuildpack('/opt/packs/x')).toEqual({ tag: 'folder', path: '/opt/packs/x' });
  expect(parseBuildpack('https://example.com/x.tgz')).toEqual({
    tag: 'tar',
    url: 'https://example.com/x.tgz',
  });
  expect(parseBuildpack('https://example.com/x.git#v2')).toEqual({
    tag: 'git',
    url: 'https://example.com/x.git',
    ref: 'v2',
  });
  expect(parseBuildpack('https://example.com/x')).toEqual({
    tag: 'git',
    url: 'https://example.com/x',
    ref: null,
  });
});

test("forbids non-admins to add buildpacks that use the host's files or keys", () => {
  for (const text of ['/etc', 'file:///etc', 'FILE:///etc', 'ssh://a@b/c', 'git@example.com:c.git'])
    expect(() => mustBeOpenToAll(['nodejs', text], ['/opt/x'])).toThrow(`may set the buildpack "${text}"`);
  mustBeOpenToAll(
    ['nodejs', 'heroku/go', 'https://a@example.com/x.git', 'git://example.com/x', '/opt/x'],
    ['/opt/x'],
  );
});

test('rejects unknown buildpacks and resolves registry names', () => {
  expect(() => parseBuildpack('heroku/cobol')).toThrow('Unknown buildpack "heroku/cobol"');
  const registry = 'https://buildpack-registry.s3.amazonaws.com/buildpacks';
  expect(parseBuildpack('heroku-community/cli')).toEqual({
    tag: 'tar',
    url: `${registry}/heroku-community/cli.tgz`,
  });
  expect(parseBuildpack(`${registry}/heroku/nodejs.tgz`)).toEqual({ tag: 'bundled', name: 'nodejs' });
  expect(() => parseBuildpack('https://example.com/x#--upload-pack=evil')).toThrow('Invalid buildpack');
  expect(() => parseBuildpack('')).toThrow('Invalid buildpack');
});

test('the Procfile wins over the defaults of the buildpack', () => {
  const types = processTypes({ web: 'mine', worker: 'w' }, { web: 'theirs', clock: 'c' });
  expect(types.all).toEqual({ web: 'mine', worker: 'w', clock: 'c' });
  expect(describeProcessTypes(types, 'Node.js')).toEqual([
    '       Procfile declares types   -> web, worker',
    '       Default types for Node.js -> clock',
  ]);
});

test('reads default process types from bin/release and ignores unknown sections', () => {
  const text = `---\naddons: []\ndefault_process_types:\n  web: npm start\n  'worker': "node \\"w\\".js"\nconfig_vars:\n  A: b\n`;
  expect(parseReleaseDefaults(text)).toEqual({
    defaults: { web: 'npm start', worker: 'node "w".js' },
    configVars: { A: 'b' },
  });
  const none = { defaults: {}, configVars: {} };
  expect(parseReleaseDefaults('default_process_types: {}\n')).toEqual(none);
  expect(parseReleaseDefaults('')).toEqual(none);
  expect(parseReleaseDefaults('default_process_types: {web: "a: b", console: irb}\n').defaults).toEqual({
    web: 'a: b',
    console: 'irb',
  });
  expect(
    parseReleaseDefaults('default_process_types:\n  web: >-\n    java\n    -jar x.jar\n').defaults,
  ).toEqual({
    web: 'java -jar x.jar',
  });
  expect(() => parseReleaseDefaults('default_process_types: {web: a\n')).toThrow('Cannot read line');
});

test('reads the process types of a bin/release that prints invalid YAML', () => {
  const types = 'default_process_types:\n  web: [ -f a ] && echo a: b\n  worker: "run \\"w\\""\n';
  expect(parseReleaseDefaults(`-----> Releasing\n---\n${types}Done\n  other: x\n`).defaults).toEqual({
    web: '[ -f a ] && echo a: b',
    worker: 'run "w"',
  });
  expect(parseReleaseDefaults(types).defaults['web']).toBe('[ -f a ] && echo a: b');
  expect(parseReleaseDefaults('Releasing\naddons: []\n').defaults).toEqual({});
});
