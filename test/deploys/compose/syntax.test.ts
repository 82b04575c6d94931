import { execFileSync } from 'node:child_process';
import { readdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { assert, expect, test } from 'vitest';
import { withGitContext } from '../../../cli/lib/deploys/compose/apply/git-context.ts';
import { findProject } from '../../../cli/lib/deploys/compose/file/project.ts';
import { CONFIG_KEY_PATTERN } from '../../../src/ids.ts';
import { realName, withRealNames } from '../../../src/lib/settings/dotted-names.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { writeFiles } from './folder.ts';
import { plan } from './plan.ts';
import { classOf } from '../../../scripts/lib/compose-class.ts';
import { configDescription } from '../../../src/ledger/releases/release-text.ts';

const one = (keys: object): string => JSON.stringify({ services: { box: { image: 'nginx', ...keys } } });

test.each(['!!merge <<', '!!merge "<<"'])('merges at the key %s', async (key) => {
  const { services } = await plan(
    `x-a: &a { image: nginx, user: a }\nservices:\n  box:\n    user: b\n    ${key}: *a`,
  );
  expect(services).toMatchObject([{ source: { tag: 'image' }, settings: { user: 'b' } }]);
});

test.each([
  ['httpPort', 'Did you mean http_port?'],
  ['timeout', 'Did you mean boot_timeout?'],
  ['colour', 'Available keys: allow, app, '],
])('warns of x-kith.%s', async (key, text) => {
  const { notes } = await plan(one({ 'x-kith': { [key]: 1 } }));
  expect(notes).toMatchObject([{ text: expect.stringContaining(text), blocks: false }]);
});

test('escapes dotted names', async () => {
  const environment = { 'a.b': '1', 'a-b': '2', 'a_2Eb.c[0]': '3', a_2Eb: '4' };
  const config = (await plan(one({ environment }))).services[0]?.config ?? {};
  for (const key of Object.keys(config)) expect(key).toMatch(CONFIG_KEY_PATTERN);
  expect(withRealNames(config)).toEqual(environment);
});

test('a release describes a dotted variable by its real name', () => {
  expect(configDescription({ KITH_DOTTED_a_2Eb: null })).toBe('Remove a.b config vars');
});

test.each(['KITH_DOTTED_PORT', 'KITH_DOTTED_PORT_3D1_2E'])('does not unescape %s', (key) => {
  expect(realName(key)).toBe(key);
});

test('fetches a git context, and follows no link out of it', async () => {
  await using dir = await tempDir();
  const git = (...args: string[]): unknown =>
    execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@example.com', ...args], { cwd: dir.path });
  writeFiles(dir.path, { Dockerfile: 'FROM top', 'site/Dockerfile': 'FROM site' });
  symlinkSync(join(dir.path, 'site'), join(dir.path, 'out'));
  for (const line of ['init -q', 'add .', 'commit -qm one', 'tag v1']) git(...line.split(' '));
  const read = async (fragment: string): Promise<readonly string[]> => {
    const source = (await plan(one({ build: `file://${dir.path}${fragment}` }))).services[0]?.source;
    assert(source?.tag === 'git');
    return withGitContext(source, ({ dockerfile, context }) => [dockerfile, ...readdirSync(context).sort()]);
  };
  expect(await read('')).toEqual(['FROM top', 'Dockerfile', 'out', 'site']);
  expect(await read('#v1:site')).toEqual(['FROM site', 'Dockerfile']);
  await expect(read('#:out')).rejects.toThrow('"out" is not in the repository');
  await expect(read('#v2')).rejects.toThrow('Cannot fetch v2 of');
});

test.each([
  [{ ports: ['53:53/udp'], volumes: ['./data:/data'] }, 'works as written'],
  [{ volumes: ['./in:/inbox'] }, 'needs an x-kith line'],
  [{ restart: 'no', pull_policy: 'always', tty: true, command: 'a $UNSET' }, 'works as written'],
  [{ credential_spec: { file: 'a' } }, 'blocked'],
])('classifies %j as "%s"', async (keys, expected) => {
  const planned = await plan(one(keys), {}, { allows: () => true });
  expect(classOf(planned).class).toBe(expected);
});

const WEB = 'services:\n  web:\n    image: nginx\n';

test.each([
  ['Line 1 is a Markdown code fence', `\`\`\`yaml\n${WEB}\`\`\`\n`],
  ['Line 4 is a Markdown code fence', `${WEB}  \`\`\`\n`],
  ['Line 2 has a no-break space', WEB.replaceAll('  ', '\u00A0 ')],
  ['Line 3 has a no-break space', WEB.replace(': ', ':\u00A0')],
  ['Line 1 has an invisible character', `\u200B${WEB}`],
  ['Line 4 has curly quotes', `${WEB}    ports: [“80:80”]`],
  ['Line 5 starts with a long dash', `${WEB}    ports:\n      – 80:80`],
])('names the cause in pasted text: %s', (cause, text) => expect(plan(text)).rejects.toThrow(cause));

test('warns of pasted text in a valid file, but keeps its values', async () => {
  const text = `${WEB}    env_file: vars\n    environment:\n      A: "a\u00A0b" # c:\u00A0“d”`;
  const { notes, services } = await plan(text, { vars: 'B=“b”', '.env.txt': '' });
  expect(services[0]?.config).toEqual({ A: 'a\u00A0b', B: '“b”' });
  expect(notes).toEqual([
    {
      at: 'compose.yaml',
      text: expect.stringContaining('Line 6 has a no-break space, which stays'),
      blocks: false,
    },
    { at: 'vars', text: expect.stringContaining('Line 1 has curly quotes'), blocks: false },
    { at: '.env', text: 'To use ".env.txt", rename it to .env', blocks: false },
  ]);
});

test.each(['compose.yaml.txt', 'Compose.YAML'])('suggests renaming %s', async (name) => {
  await using dir = await tempDir();
  writeFiles(dir.path, { [name]: WEB });
  expect(() => findProject({ cwd: dir.path, env: {} })).toThrow(
    expect.objectContaining({ hint: `To use "${name}", rename it to compose.yaml` }),
  );
});

test('accepts the spaces of Japanese text without a note', async () => {
  expect((await plan(`${WEB}    environment:\n      TITLE: 山田\u3000商店`)).notes).toEqual([]);
});
