// @module-tag python
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { commandNames } from '../../cli/commands.ts';
import { must } from '../../scripts/lib/kith.ts';
import { Acme } from '../data/addons/acme.ts';
import { runKith } from '../cli/run-kith.ts';
import { certificateFor } from '../helpers/certificates.ts';
import { eventually } from '../helpers/eventually.ts';
import { formationMet, writeApp } from './apps.ts';
import { useCluster, WAIT_MS } from './cluster.ts';
import { JSON_LINES, WITHOUT_JSON } from './json-lines.ts';
import { Repo } from './repo.ts';
import { hearsCtrlC, hearsOfSize, openCli } from './cli-terminal.ts';

const TEST_MS = 480_000;
const APP = 'jobs';
const cluster = useCluster(3);
const ash = cluster.peer('ash');
const birch = cluster.peer('birch');
const cedar = cluster.peer('cedar');

test(
  "runs a command with the app's code, config and stdin through any peer, and returns its exit status",
  { timeout: TEST_MS },
  async () => {
    const repo = await Repo.create(join(cluster.dir, 'source'), {
      Procfile: 'worker: sleep 1000\n',
      note: 'of the slug',
    });
    await ash.kith(['apps:create', APP, '--no-remote']);
    await ash.kith(['config:set', 'GREETING=hi there', '-a', APP]);
    must(await repo.push(ash, APP));
    for (const peer of cluster.peers) {
      const ran = await peer.tryKith(
        [
          'run',
          '-a',
          APP,
          '--',
          'bash',
          '-c',
          'cat note; cat; echo "; $GREETING; ${DYNO%.*}"; echo oops >&2; exit 7',
        ],
        { input: ' and of the input' },
      );
      expect(ran.status).toBe(7);
      expect(ran.stdout).toBe('of the slug and of the input; hi there; run\n');
      expect(ran.stderr).toContain('oops\n');
    }
    expect((await birch.tryKith(['run', '-a', APP, 'no-such-command'])).status).toBe(127);
    await formationMet(birch, APP, 0);
  },
);

test('transfers large input and output intact', { timeout: TEST_MS }, async () => {
  const input = 'all of these lines\n'.repeat(100_000);
  const { status, stdout } = await cedar.tryKith(['run', '-a', APP, '--', 'cat'], { input });
  expect(status).toBe(0);
  expect(stdout.length).toBe(input.length);
  expect(stdout === input).toBe(true);
});

test(
  'forwards the terminal size, resizes, keys, Ctrl-C and the exit status',
  { timeout: TEST_MS },
  async () => {
    for (const peer of [ash, cedar]) {
      using terminal = openCli(peer, ['run', '-a', APP, 'bash', '--norc']);
      await hearsOfSize(terminal);
      terminal.type('[ -t 0 ] && [ -t 1 ] && echo a $((1+1)) terminal\r');
      await terminal.shows(/a 2 terminal/);
      await hearsCtrlC(terminal);
      terminal.type('exit 3\r');
      expect(await terminal.ended).toBe(3);
    }
  },
);

test('run:detached writes its output to the log', { timeout: TEST_MS }, async () => {
  const started = await birch.tryKith(['run:detached', '-a', APP, '--', 'echo', 'done', 'by myself']);
  const name = /run\.\d+/.exec(`${started.stdout}${started.stderr}`)?.[0] ?? 'no name';
  await eventually(
    async () => {
      const lines = await cedar.kith(['logs', '-n', '100', '--dyno', name, '-a', APP]);
      return lines.includes(`app[${name}]: done by myself`) && lines.includes('Process exited with status 0');
    },
    { withinMs: WAIT_MS },
  );
});

test(
  'run:detached --tail follows the log until exit, and applies the given size, type and variables',
  { timeout: TEST_MS },
  async () => {
    const words = [
      'run:detached',
      '--tail',
      '-s',
      'standard-2x',
      '--type',
      'job',
      '--env',
      'A=1;B=2',
      '-a',
      APP,
    ];
    const script = 'echo "${DYNO%.*} $A$B"; ulimit -u; sleep 1; exit 9';
    const { status, stdout } = await ash.tryKith([...words, '--', 'bash', '-c', script]);
    expect(status).toBe(9);
    expect(stdout).toMatch(/app\[job\.\d+\]: job 12\n/);
    expect(stdout).toContain(': Process exited with status 9\n');
  },
);

test('stops a one-off dyno at its time limit', { timeout: TEST_MS }, async () => {
  const words = ['run:detached', '--tail', '--time-to-live', '2', '-a', APP, '--', 'sleep', '1000'];
  const { status, stdout } = await cedar.tryKith(words);
  expect(status).toBe(143);
  expect(stdout).toContain('Time limit reached');
});

test(
  'rejects a dyno size that fits on no peer, and lists the room on each peer',
  { timeout: TEST_MS },
  async () => {
    const refused = await birch.tryKith(['run', '-s', 'Performance-2XL', '-a', APP, 'true']);
    expect(refused.status).toBe(2);
    expect(refused.stderr).toContain('No host can run a Performance-2XL dyno (129024 MiB): "ash" has ');
  },
);

test('any peer can list and stop a one-off dyno', { timeout: TEST_MS }, async () => {
  await ash.kith(['run:detached', '-a', APP, '--', 'sleep', '1000']);
  const [dyno] = await formationMet(birch, APP, 1);
  await formationMet(cedar, APP, 1);
  expect(await cedar.kith(['ps', '-a', APP])).toContain(`${dyno?.name}: up`);
  await cedar.kith(['ps:stop', dyno?.name ?? '', '-a', APP]);
  for (const peer of cluster.peers) await formationMet(peer, APP, 0);
});

test('a detached dyno can be read and stopped as soon as it is created', { timeout: TEST_MS }, async () => {
  // `Peer.call` would give the facts time to arrive.
  const headers = { authorization: `Bearer ${ash.token}`, 'content-type': 'application/json' };
  const body = JSON.stringify({ command: 'sleep 1000' });
  for (const peer of cluster.peers) {
    const dynos = `${peer.api}/apps/${APP}/dynos`;
    const { id } = (await (await fetch(dynos, { method: 'POST', headers, body })).json()) as { id: string };
    expect(await (await fetch(`${dynos}/${id}`, { headers })).json()).toMatchObject({ id });
    expect((await fetch(`${dynos}/${id}/actions/stop`, { method: 'POST', headers })).status).toBe(202);
  }
  for (const peer of cluster.peers) await formationMet(peer, APP, 0);
});

test('closing the terminal stops its command', { timeout: TEST_MS }, async () => {
  {
    using terminal = openCli(birch, ['run', '-a', APP, 'sleep', '1000']);
    await terminal.shows(/up, run\.\d+/);
    await formationMet(cedar, APP, 1);
  }
  await formationMet(cedar, APP, 0);
});

test(
  'a request retried on another peer runs its command only once, even after the command has exited',
  { timeout: TEST_MS },
  async () => {
    const ask = async (peer: typeof ash, path: string, body: object) => {
      const headers = {
        authorization: `Bearer ${ash.token}`,
        'content-type': 'application/json',
        'request-id': 'once-and-no-more',
      };
      const response = await fetch(`${peer.api}${path}`, {
        method: 'POST',
        headers,
        body: JSON.stringify(body),
      });
      const { id, name, message } = (await response.json()) as Record<string, string>;
      return { status: response.status, id, name, message };
    };
    const path = `/apps/${APP}/dynos`;
    const sleeping = { command: 'sleep 1000' };
    const made = await ask(ash, path, sleeping);
    expect(made.status).toBe(201);
    for (const peer of [birch, cedar]) {
      await formationMet(peer, APP, 1);
      expect(await ask(peer, path, sleeping)).toEqual(made);
    }
    await birch.kith(['ps:stop', made.name ?? '', '-a', APP]);
    for (const peer of cluster.peers) await formationMet(peer, APP, 0);
    expect(await ask(cedar, path, sleeping)).toEqual(made);
    await formationMet(ash, APP, 0);

    // A token is revealed only once, so a retry gets an error that explains the next step.
    const token = await ask(ash, '/oauth/authorizations', { description: 'x' });
    const known = `${birch.api}/oauth/authorizations/${token.id}`;
    const headers = { authorization: `Bearer ${ash.token}` };
    expect((await fetch(known, { headers })).ok).toBe(true);
    const again = await ask(birch, '/oauth/authorizations', { description: 'x' });
    expect(again).toMatchObject({ status: 409, message: expect.stringContaining(token.id ?? '?') as string });
  },
);

test('with --json, commands print only JSON to stdout', { timeout: TEST_MS }, async () => {
  const tried = JSON_LINES.map((line) => line.split(' ')[0] ?? '');
  const known = new Set([...tried, ...Object.values(WITHOUT_JSON).flat()]);
  expect(commandNames().filter((name) => !known.has(name))).toEqual([]);

  const work = join(cluster.dir, 'json');
  mkdirSync(work);
  execFileSync('git', ['init', '-q', work]);
  const dir = writeApp(join(work, 'app'));
  appendFileSync(join(dir, 'Procfile'), 'release: echo migrated\n');
  const pair = await certificateFor('www.example.com');
  await using acme = await new Acme().start();
  const files = { 'cert.pem': pair.cert, 'key.pem': pair.key, 'acme.json': JSON.stringify(acme.manifest) };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(work, name), text);
  const drain = createServer((socket) => socket.resume()).listen(0, '127.0.0.1');
  await once(drain, 'listening');
  const answers: Record<string, unknown> = {
    dir,
    work,
    plain: writeApp(join(work, 'plain')),
    pair: `${join(work, 'cert.pem')} ${join(work, 'key.pem')}`,
    manifest: join(work, 'acme.json'),
    drain: `syslog://127.0.0.1:${(drain.address() as AddressInfo).port}`,
    host: ash.api,
  };
  const env = { KITH_HOST: ash.api, KITH_TOKEN: ash.token, KITH_APP: 'json', HOME: work, EDITOR: 'true' };
  try {
    for (const line of JSON_LINES) {
      const [name = '', ...words] = line
        .replaceAll(/\{(.+?)\}/g, (_, path: string) => at(answers, path))
        .split(' ');
      const ran = await runKith([name, '--json', ...words], {
        env,
        cwd: work,
        stdin: name === 'login' ? ash.token : '',
      });
      expect(ran.status, `${line}: ${ran.stderr}${ran.stdout}`).toBe(0);
      // Each log line is a separate JSON document.
      const texts = name === 'logs' ? ran.stdout.trimEnd().split('\n') : [ran.stdout];
      for (const text of texts)
        expect(() => (answers[name] = JSON.parse(text)), `${line}: ${text}`).not.toThrow();
    }
  } finally {
    drain.close();
  }
});

/** Looks up a dotted path such as `peers.0.name`. */
function at(known: unknown, path: string): string {
  const found = path
    .split('.')
    .reduce<unknown>((value, key) => (Object(value) as Record<string, unknown>)[key], known);
  if (typeof found !== 'string') throw new Error(`No earlier output has "${path}"`);
  return found;
}
