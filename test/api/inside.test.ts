import { once } from 'node:events';
import { request } from 'node:http';
import { PassThrough, Readable } from 'node:stream';
import { expect, test, vi } from 'vitest';
import type { DynoFact, OneOffFact } from '../../src/facts.ts';
import type { AppId, DynoId, ProcessType, ReleaseId, VolumeId } from '../../src/ids.ts';
import { slotKey } from '../../src/ids.ts';
import { PlatformError } from '../../src/errors.ts';
import { AttachSessions } from '../../agent/api/attach-sessions.ts';
import { FRAME, FrameDecoder } from '../../src/api/dynos/attach-frames.ts';
import { eventually } from '../helpers/eventually.ts';
import { at, startApi, type Harness } from './harness.ts';

/** Access is never revoked in these tests. */
const NEVER = new AbortController().signal;

function webDyno(api: Harness, app: AppId, fields: Partial<DynoFact> = {}): DynoFact {
  const type = 'web' as ProcessType;
  return {
    slot: slotKey(app, type, 1),
    dyno: 'dyno-1' as DynoId,
    app,
    type,
    index: 1,
    release: api.localPeer.view().apps.get(app)?.current as ReleaseId,
    generation: 'g',
    claimedAt: { ms: 0, n: 0 },
    phase: 'up',
    since: 1_000,
    size: 'Basic',
    command: 'node web.js',
    crashes: 0,
    ...fields,
  } as DynoFact;
}

test('returns an attach URL when the Heroku CLI runs a command inside a dyno', async () => {
  await using api = await startApi();
  const app = await api.deployedApp('blog');
  api.localPeer.announce({ dynos: [webDyno(api, app)] });
  const { status, body } = await api.call('POST', '/apps/blog/dynos/web.1', {
    command: 'ls ; echo done',
    env: { TERM: 'xterm-256color', COLUMNS: 100, LINES: '30' },
  });
  expect(status).toBe(201);
  expect(body).toMatchObject({ name: 'web.1', command: 'ls ; echo done', state: 'up' });
  expect(at(body, 'attach_url')).toMatch(/^rendezvous:\/\/127\.0\.0\.1:\d+\/0[\w-]{40,}$/);
  expect(api.localPeer.execs).toMatchObject([
    {
      place: { app, dyno: 'dyno-1', name: 'web.1', peer: api.localPeer.self },
      spec: {
        command: 'ls ; echo done',
        env: { TERM: 'xterm-256color', COLUMNS: '100', LINES: '30' },
        tty: { columns: 100, rows: 30, term: 'xterm-256color' },
      },
    },
  ]);
});

test('allocates no terminal with force_no_tty', async () => {
  await using api = await startApi();
  const app = await api.deployedApp('blog');
  api.localPeer.announce({ dynos: [webDyno(api, app)] });
  await api.call('POST', '/apps/blog/dynos/web.1', { command: 'ls', force_no_tty: true });
  expect(api.localPeer.execs[0]?.spec.tty).toBeNull();
});

test('during a replacement, a name selects the dyno that is up and an id selects the exact dyno', async () => {
  await using api = await startApi();
  const app = await api.deployedApp('blog');
  const next = webDyno(api, app, { dyno: 'dyno-2' as DynoId, phase: 'starting', since: 2_000 });
  api.localPeer.announce({ dynos: [webDyno(api, app), next] });
  await api.call('POST', '/apps/blog/dynos/web.1', { command: 'ls' });
  await api.call('POST', '/apps/blog/dynos/dyno-2', { command: 'ls' });
  expect(api.localPeer.execs.map(({ place }) => place.dyno)).toEqual(['dyno-1', 'dyno-2']);
});

test.each(['up', 'stopping', 'fetching'] as const)(
  'waits for a restarting dyno that is listed as %s',
  async (phase) => {
    await using api = await startApi();
    const app = await api.deployedApp('blog');
    api.localPeer.announce({ dynos: [webDyno(api, app, { phase })] });
    vi.spyOn(api.localPeer, 'execIn').mockImplementationOnce(() => {
      setImmediate(() => {
        api.localPeer.announce({ dynos: [webDyno(api, app, { dyno: 'dyno-2' as DynoId })] });
        api.localPeer.changes.announce();
      });
      return Promise.reject(new PlatformError('not_found', 'It is not running', { resource: 'dyno' }));
    });
    expect(await api.call('POST', '/apps/blog/dynos/web.1', { command: 'ls' })).toMatchObject({
      status: 201,
    });
    expect(api.localPeer.execs.map(({ place }) => place.dyno)).toEqual(['dyno-2']);
  },
);

/** `refused` resolves once a command has found no process in web.1. `restart` brings up the next dyno. */
async function betweenProcesses(api: Harness) {
  const app = await api.deployedApp('blog');
  api.localPeer.announce({ dynos: [webDyno(api, app)] });
  const refused = Promise.withResolvers<void>();
  vi.spyOn(api.localPeer, 'execIn').mockImplementationOnce(() => {
    refused.resolve();
    return Promise.reject(new PlatformError('not_found', 'It is not running', { resource: 'dyno' }));
  });
  const restart = (): void => {
    api.localPeer.announce({ dynos: [webDyno(api, app, { dyno: 'dyno-2' as DynoId })] });
    api.localPeer.changes.announce();
  };
  return { refused: refused.promise, restart };
}

test('does not start a waiting command after its token is revoked', async () => {
  await using api = await startApi();
  const { refused, restart } = await betweenProcesses(api);
  const answer = api.call('POST', '/apps/blog/dynos/web.1', { command: 'ls' });
  await refused;
  for (const { token, user } of api.localPeer.view().tokens.values())
    api.localPeer.write({ type: 'token.revoke', token }, { user, request: null });
  restart();
  expect(await answer).toMatchObject({ status: 403 });
  expect(api.localPeer.execs).toEqual([]);
});

test('does not start a waiting command after its client has left', async () => {
  await using api = await startApi();
  const { refused, restart } = await betweenProcesses(api);
  const path = '/apps/blog/dynos/web.1';
  const cancelled = request({ socketPath: api.socketPath, method: 'POST', path });
  cancelled.end(JSON.stringify({ command: 'rake db:reset' }));
  await refused;
  // The error shows that the server has closed its side too.
  cancelled.socket?.end();
  await once(cancelled, 'error');
  await api.call('GET', path);
  restart();
  expect(await api.call('POST', path, { command: 'ls' })).toMatchObject({ status: 201 });
  expect(api.localPeer.execs).toHaveLength(1);
});

test('waits for a dyno with a volume that is not listed yet', async () => {
  await using api = await startApi();
  const app = await api.deployedApp('blog');
  const { localPeer } = api;
  const ref = { app, volume: '00000000-0000-4000-8000-000000000001' as VolumeId };
  const context = { user: 'ann@example.com', request: null };
  const place = { peer: localPeer.self, copy: '0'.repeat(16) };
  await localPeer.command({ type: 'volume.create', ...ref, name: 'data', place }, context);
  await localPeer.command({ type: 'volume.ready', ...ref, by: place.peer, copy: place.copy }, context);
  await localPeer.command(
    { type: 'volume.mount', ...ref, mount: { process: 'web', path: '/app/data' } },
    context,
  );
  const when = vi.spyOn(localPeer, 'when');
  const answer = api.call('POST', '/apps/blog/dynos/web.1', { command: 'ls' });
  await eventually(() => when.mock.calls.length > 0);
  localPeer.announce({ dynos: [webDyno(api, app)] });
  localPeer.changes.announce();
  expect(await answer).toMatchObject({ status: 201 });
});

test('reports a missing or crashed dyno', async () => {
  await using api = await startApi();
  const app = await api.deployedApp('blog');
  expect((await api.call('POST', '/apps/blog/dynos/web.1', { command: 'ls' })).body).toMatchObject({
    id: 'not_found',
    resource: 'dyno',
  });
  api.localPeer.announce({ dynos: [webDyno(api, app, { phase: 'crashed' })] });
  expect((await api.call('POST', '/apps/blog/dynos/web.1', { command: 'ls' })).body).toMatchObject({
    id: 'conflict',
    message: 'Cannot access "web.1" of "blog": it has crashed',
  });
  expect(await api.call('POST', '/apps/blog/dynos/web.1', { command: '' })).toMatchObject({ status: 422 });
});

test('copies a file out of a one-off dyno as an unmodified tar archive', async () => {
  await using api = await startApi();
  const app = await api.deployedApp('blog');
  const release = api.localPeer.view().apps.get(app)?.current as ReleaseId;
  const fields = { app, release, command: 'bash', size: 'Basic', since: 1, phase: 'up' } as const;
  const oneOffs: OneOffFact[] = [{ ...fields, dyno: 'dyno-run' as DynoId, name: 'run.7' }];
  api.localPeer.announce({ oneOffs });
  api.localPeer.archive = () => Readable.from([Buffer.from('all '), Buffer.from('of it')]);
  const copied = await api.call('GET', '/kith/apps/blog/dynos/run.7/copy?path=log%2Fa%20b%26c');
  expect(copied).toMatchObject({ status: 200, body: 'all of it' });
  expect(copied.headers.get('content-type')).toBe('application/x-tar');
  expect(api.localPeer.copies).toMatchObject([{ place: { dyno: 'dyno-run' }, path: 'log/a b&c' }]);
  expect(await api.call('GET', '/kith/apps/blog/dynos/run.7/copy')).toMatchObject({ status: 422 });
});

test('a missing path returns 404; a truncated archive breaks the response', async () => {
  await using api = await startApi();
  const app = await api.deployedApp('blog');
  api.localPeer.announce({ dynos: [webDyno(api, app)] });
  api.localPeer.archive = () => {
    throw new PlatformError('not_found', 'There is no "x" in "web.1"', { resource: 'file' });
  };
  const path = '/kith/apps/blog/dynos/web.1/copy?path=x';
  expect(await api.call('GET', path)).toMatchObject({ status: 404, body: { resource: 'file' } });
  api.localPeer.archive = () => {
    const archive = new PassThrough();
    archive.write('half of it');
    setImmediate(() => archive.destroy(new Error('the dyno was stopped')));
    return archive;
  };
  await expect(api.call('GET', path)).rejects.toThrow();
  expect((await api.call('GET', '/apps/blog')).status).toBe(200);
});

test('cancels a copy when the client disconnects', async () => {
  await using api = await startApi();
  const app = await api.deployedApp('blog');
  api.localPeer.announce({ dynos: [webDyno(api, app)] });
  const archive = new PassThrough();
  archive.write('half of it');
  api.localPeer.archive = () => archive;
  const abort = new AbortController();
  const response = await fetch(`${api.url}/kith/apps/blog/dynos/web.1/copy?path=x`, {
    headers: { authorization: `Bearer ${api.token}` },
    signal: abort.signal,
  });
  expect(response.status).toBe(200);
  abort.abort();
  await eventually(() => archive.destroyed);
});

test('sends the absent frame before closing if no client attaches', async () => {
  using sessions = new AttachSessions(5);
  const types: number[] = [];
  const decoder = new FrameDecoder();
  const stream = new PassThrough();
  stream.on('data', (chunk: Buffer) => types.push(...decoder.push(chunk).map(({ type }) => type)));
  sessions.open({ stream, hasTty: true, endsInput: false, ended: NEVER });
  await once(stream, 'close');
  expect(types).toEqual([FRAME.absent]);
});

test("validates and passes on a one-off dyno's type and time to live", async () => {
  await using api = await startApi();
  await api.deployedApp('blog');
  await api.call('POST', '/apps/blog/dynos', { command: 'ls', type: 'worker', time_to_live: 90 });
  expect(api.localPeer.oneOffs[0]?.request).toMatchObject({ type: 'worker', ttlMs: 90_000 });
  for (const wrong of [{ time_to_live: 86_401 }, { time_to_live: 0 }, { type: 'a b' }, { size: 'Huge' }]) {
    expect((await api.call('POST', '/apps/blog/dynos', { command: 'ls', ...wrong })).status).toBe(422);
  }
});
