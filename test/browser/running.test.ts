// @module-tag chromium
// @module-tag python
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import { appRequest } from '../../scripts/lib/app-request.ts';
import type { AuthorizationResource } from '../../src/api/people/authorization.ts';
import type { DynoResource } from '../../src/api/dynos/dyno.ts';
import { formationMet, LOGIN_APP, writeApp } from '../cluster/apps.ts';
import { SOON } from '../cluster/cluster.ts';
import { useDashboard } from './dashboard.ts';
import { Repo } from '../cluster/repo.ts';

const ui = useDashboard();
const APP = '/apps/runner';
const SUBJECT = 'Show the <b>price</b> of `jam`';
const prints = (text: string | RegExp): Promise<void> => ui.sees(text, '.xterm-rows');
const enter = (line: string): Promise<void> => ui.page.keyboard.type(`${line}\n`);
const oneOffs = async (): Promise<readonly DynoResource[]> =>
  (await ui.ash.dynos('runner')).filter(({ type }) => type === 'run');

async function run(fields: Readonly<Record<string, string | boolean>>): Promise<void> {
  await ui.go('apps/runner/console');
  await ui.fillIn(fields);
  await ui.button('Run').click();
}

async function socketUrl(token: string): Promise<string> {
  const response = await fetch(`${ui.ash.api}${APP}/dynos/web.1`, {
    method: 'POST',
    headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json', connection: 'close' },
    body: JSON.stringify({ command: 'sleep 600' }),
  });
  const { attach_url } = (await response.json()) as DynoResource;
  return `${ui.ash.api.replace('http', 'ws')}/kith/attach${new URL(attach_url ?? '').pathname}`;
}

beforeAll(async () => {
  const source = writeApp(join(ui.cluster.dir, 'runner'));
  writeFileSync(join(source, 'Procfile'), 'web: python3 server.py\nrelease: true\n');
  await ui.send('POST', '/apps', { name: 'runner' });
  await ui.send('PUT', `${APP}/buildpack-installations`, { updates: [{ buildpack: 'procfile' }] });
  const repo = await Repo.create(source, {});
  await repo.git(
    '-c',
    'user.name=Ada',
    '-c',
    'user.email=ada@example.com',
    'commit',
    '--amend',
    '-m',
    SUBJECT,
    '-m',
    'Why',
  );
  await ui.ash.kith(['builds:create', '--source', source, '-a', 'runner']);
  await ui.go('apps/runner/dynos');
  await ui.sees('1 of 1 dyno up');
});

test("an incident's link shows the error among thousands of lines, and a click shows its traceback", async () => {
  const since = new Date().toISOString();
  const noise = (word: string): string => `seq -f "${word} %g" 2000`;
  const failure = String.raw`printf 'Traceback:\n  File "shop.py", line %s\nKeyErr%s: <b>price</b>\n' 7 or`;
  await ui.send('POST', `${APP}/dynos`, {
    command: `${noise('before')}; sleep 1; ${failure}; sleep 1; ${noise('after')}`,
  });
  await expect.poll(() => ui.ash.kith(['logs', '-a', 'runner']), SOON).toContain('after 2000');
  await ui.go(`apps/runner/logs?since=${since}`);
  await ui.sees('KeyError: <b>price</b>', '.suspects');
  await ui.sees(/Searched ash from .* keep lines for 7d/);
  await ui.audit('log-range');
  await ui.button('Later lines').click();
  await ui.sees('before 300');

  await ui.page.getByRole('link', { name: 'KeyError' }).click();
  await ui.sees(/before 2000.*line 7.*KeyError.*after 1/);
  const box = await ui.page.getByRole('log').boundingBox();
  const hit = await ui.page.getByText('KeyError').boundingBox();
  expect((hit?.y ?? 0) - (box?.y ?? 0)).toSatisfy((px: number) => px > 0 && px < (box?.height ?? 0));
  await ui.button('Earlier lines').click();
  await ui.sees('before 1700');

  await ui.fillIn({ Text: 'keyerror', Since: 'soon', Process: 'App output' });
  await ui.button('Search').click();
  await ui.sees('Invalid time "soon"');
  await ui.fillIn({ Since: '1h' });
  await ui.button('Search').click();
  await ui.sees('KeyError', 'mark');
  expect(ui.page.url()).toContain('logs?since=1h&source=app&grep=keyerror');
  await ui.page.getByRole('link', { name: 'Live', exact: true }).click();
  await ui.sees('after 2000');
  await expect.poll(oneOffs, SOON).toEqual([]);
});

test('opens a shell in a dyno, in colour under the content security policy', async () => {
  await run({ Where: 'web.1 on ash' });
  await ui.sees('Connected to web.1');
  await enter(String.raw`printf '\e[38;2;255;200;0m%s\e[0m\n' in-$DYNO`);
  await prints('in-web.1');
  const colours =
    "[...document.querySelectorAll('.xterm-rows span')].map((span) => getComputedStyle(span).color)";
  expect(await ui.page.evaluate(colours)).toContain('rgb(255, 200, 0)');
  // The dashboard's own styles must not move the text out of its rows.
  expect(await ui.page.evaluate("getComputedStyle(document.querySelector('.xterm-rows')).textIndent")).toBe(
    '0px',
  );
  await ui.audit('terminal');
});

test('fits the terminal to a phone, whose extra keys end a flood of output and the shell', async () => {
  await ui.page.setViewportSize({ width: 390, height: 800 });
  await enter('until stty size | grep -q " [34].$"; do sleep .1; done; echo fits-$DYNO');
  await prints(/fits-web\.1.*\$/);
  await enter('seq 9999999999');
  await prints(/\d{40}/);
  await ui.button('Ctrl-C').click();
  await prints(/\$\s*$/);
  await ui.button('Ctrl-D').click();
  await ui.sees('Exited with status 130');
  await ui.button('Close').click();
});

test('shows the end of long output from a one-off dyno, and its status', async () => {
  await run({ Command: 'printf "%0600000d\\n" 0; echo end of $DYNO; exit 3' });
  await ui.sees('Exited with status 3');
  await prints('end of run.');
});

test('scrolls the terminal with a finger', async () => {
  const screen = ui.page.locator('.screen');
  await screen.scrollIntoViewIfNeeded();
  const top = (await screen.boundingBox())?.y ?? 0;
  const input = await ui.page.context().newCDPSession(ui.page);
  for (const [step, type] of (['touchStart', 'touchMove', 'touchMove', 'touchEnd'] as const).entries())
    await input.send('Input.dispatchTouchEvent', {
      type,
      touchPoints: [{ x: 100, y: top + 40 + 60 * step }],
    });
  await prints(/^0+$/);
  await ui.button('Close').click();
});

test('leaving the page stops a command, unless it runs in the background', async () => {
  await run({ Command: 'echo waiting; sleep 600' });
  await prints('waiting');
  await ui.go('apps/runner/dynos');
  await expect.poll(oneOffs, SOON).toEqual([]);
  await run({ Command: 'sleep 600', 'Run in the background': true });
  await ui.sees('Created run.');
  await ui.go('apps/runner/dynos');
  await expect.poll(oneOffs, SOON).toMatchObject([{ state: 'up' }]);
  await ui.act(`Stop ${(await oneOffs())[0]?.name}`, {}, 'Stop');
  await expect.poll(oneOffs, SOON).toEqual([]);
});

test("a terminal's URL works once, and an invalid message ends the session", async () => {
  const url = await socketUrl(ui.ash.token);
  const socket = new WebSocket(url);
  await once(socket, 'open');
  await expect(once(new WebSocket(url), 'open')).rejects.toThrow('404');
  socket.send('{"type":"resize","columns":0}');
  expect(String(await once(socket, 'message'))).toContain('invalid message');
});

test('revoking a token closes its terminal', async () => {
  const { id, access_token } = await ui.send<AuthorizationResource>('POST', '/oauth/authorizations', {});
  const socket = new WebSocket(await socketUrl(access_token?.token ?? ''));
  await once(socket, 'open');
  const [last, closed] = [once(socket, 'message'), once(socket, 'close')];
  await ui.send('DELETE', `/oauth/authorizations/${id}`);
  expect(String(await last)).toContain('revoked');
  await closed;
});

test("a deploy shows its commit's message as text", async () => {
  for (const tab of ['builds', 'events', 'releases']) {
    await ui.go(`apps/runner/${tab}`);
    await ui.sees(SUBJECT, `${tab === 'events' ? '.events' : `[aria-label=${tab} i]`} bdi`);
  }
  expect(await ui.page.locator('main').innerText()).not.toContain('Logplex');
});

test('the summary marks changes in its plots, keeps the last deploy in view, and restarts the app', async () => {
  for (const number of [61, 62, 63, 64, 65])
    await ui.send('PATCH', `/kith${APP}/routing`, { rules: { [`header:x-${number}`]: 'on' } });
  await ui.go('apps/runner');
  await ui.sees(/header:x-65.*header:x-62.*Show the <b>price/, '[aria-label="Last changes"]');
  await ui.button('1 hour').click();
  for (const kind of ['deploy', 'change'])
    await ui.page.locator(`.plot .event-sign.${kind}`).first().waitFor();
  await ui.audit('summary-plots');
  const [before] = await ui.ash.dynos('runner');
  await ui.act('Restart runner', {}, 'Restart');
  await formationMet(ui.ash, 'runner', 1, ([dyno]) => dyno?.id !== before?.id);
});

test('a failing page comes first in the table of pages, and leads to its log lines', async () => {
  const visit = async (): Promise<unknown> => {
    await ui.ash.request('runner', '/about');
    // The server answers 500 to this method.
    await appRequest(ui.ash.agent.ready.http, 'runner', '/orders/1841?key=secret', { method: 'DELETE' });
    return ui.send('GET', `/kith${APP}/metrics/pages`);
  };
  await expect
    .poll(visit, { ...SOON, interval: 1_000 })
    .toMatchObject({ failing: [{ page: 'DELETE /orders/*' }] });
  await ui.go('apps/runner/metrics');
  await ui.sees(/DELETE \/orders\/\*.*\(100%\).*\/about/, '[aria-label="Failing and slowest pages"]');
  await ui.audit('pages');
  await ui.page.getByRole('link', { name: 'DELETE /orders/*' }).click();
  await ui.sees(/\/orders\/1841.*status=500/, '[role=log]');
  expect(await ui.page.getByRole('log').innerText()).not.toContain('/about');
});

test('starts and ends maintenance', async () => {
  await ui.go('apps/runner/dynos');
  await ui.act('Start maintenance', {}, 'Start');
  await expect.poll(() => ui.ash.request('runner', '/'), SOON).toMatchObject({ status: 503 });
  await ui.act('End maintenance', {}, 'End');
  await expect.poll(() => ui.ash.request('runner', '/'), SOON).toMatchObject({ status: 200 });
});

test('changes the size, and does not offer to scale the release command', async () => {
  await ui.act('Scale web', { Size: 'Standard-1X' }, 'Scale');
  expect(await ui.send('GET', `${APP}/formation/web`)).toMatchObject({ quantity: 1, size: 'Standard-1X' });
  await ui.sees('release', 'td');
  expect(await ui.button('Scale release').count()).toBe(0);
});

test('sets a health check after a wrong path, and turns it off', async () => {
  const title = 'Edit the health check of web';
  await expect(ui.act(title, { Path: 'up', 'Seconds between checks': '7' }, 'Save')).rejects.toThrow(
    '/health',
  );
  await ui.fillIn({ Path: '/up' });
  await ui.audit('health-check');
  await ui.submit('Save');
  await ui.sees('GET /up every 7 s');
  await ui.send('PUT', `/kith${APP}/health-checks/run`, { command: 'true' });
  await ui.act(title, { Check: 'Off' }, 'Save');
  await ui.sees(/^off$/, 'td');
  await ui.sees('A health check has no effect on one-off dynos');
  await ui.send('DELETE', `/kith${APP}/health-checks/run`);
});

test('adds, runs, pauses and removes a job', async () => {
  await ui.go('apps/runner/jobs');
  await ui.act('Add a job', { Command: 'echo report', Schedule: '0 3 29 2 *' }, 'Add');
  await ui.act('Run echo report', {}, 'Run now');
  await ui.sees('succeeded', 'td');
  await ui.button('History of echo report').click();
  await ui.sees(/^report$/, 'dialog .output');
  await ui.page.keyboard.press('Escape');
  await ui.act('Pause all jobs', {}, 'Pause');
  await ui.sees('paused', 'td');
  await ui.act('Remove echo report', {}, 'Remove');
  await ui.sees('No jobs');
});

test("the console and a job get the app's volume while it crashes, and the CLI says what it lacks", async () => {
  const source = writeApp(join(ui.cluster.dir, 'broken'));
  writeFileSync(join(source, 'Procfile'), 'web: echo no config; exit 1\n');
  await ui.send('POST', '/apps', { name: 'broken' });
  await ui.send('PUT', '/apps/broken/buildpack-installations', { updates: [{ buildpack: 'procfile' }] });
  await ui.ash.kith(['volumes:create', 'data', '-a', 'broken']);
  await ui.ash.kith(['volumes:mount', 'data', 'web:/app/data', '-a', 'broken']);
  await ui.ash.tryKith(['builds:create', '--source', source, '-a', 'broken']);
  await ui.go('apps/broken/dynos');
  await ui.sees('no config', '.output');
  await ui.go('apps/broken/jobs');
  await ui.button('Add a job').click();
  // The page learns of the mount only with its next overview.
  await ui.sees('/app/data (as in web)', 'dialog');
  await ui.fillIn({ Command: 'echo kept > data/note', Schedule: '0 3 29 2 *' });
  await ui.submit('Add');
  await ui.act('Run echo kept > data/note', {}, 'Run now');
  await ui.sees('succeeded', 'td');
  await ui.go('apps/broken/console');
  await ui.fillIn({ Command: 'cat data/note; sleep 600' });
  await ui.button('Run').click();
  await prints('kept');
  await ui.sees('0 of 1 dyno up');
  expect(await ui.ash.kith(['run', '-a', 'broken', 'cat', 'data/note'])).toContain('kept');
  await ui.go('apps/runner/jobs');
  await ui.ash.kith(['apps:destroy', 'broken', '--confirm', 'broken']);
});

test(
  'a release with errors is held back, runs regardless on request, and its tile rolls it back',
  { timeout: 300_000 },
  async () => {
    const repo = await Repo.create(join(ui.cluster.dir, 'login'), LOGIN_APP);
    await ui.send('POST', '/apps', { name: 'login' });
    await repo.push(ui.ash, 'login');
    await ui.send('PATCH', '/apps/login/config-vars', { STATUS: '500' });
    const settle = (label: string) =>
      expect
        .poll(() => ui.send('GET', `/apps/login/releases/${label}`), SOON)
        .toMatchObject({ outcome: { cause: 'errors' } });
    await settle('v4');
    for (const page of ['', 'apps/login/releases', 'apps/login/config']) {
      await ui.go(page);
      await ui.sees('v3 still serves');
    }
    await ui.sees('The new value of STATUS is not in use yet');
    await ui.button('Roll back to v3').click();
    await ui.sees('STATUS', 'dialog');
    await ui.page.keyboard.press('Escape');
    await ui.act('Run regardless: v4', {}, 'Run regardless');
    await settle('v5');
    await ui.go('apps/login');
    await ui.sees('GET / returns 500');
    await ui.button('Roll back login').waitFor();
    await ui.go('');
    const harm = ui.page
      .getByRole('group', { name: 'Visitors suffer now' })
      .locator('.notice', { hasText: 'v5 of "login"' });
    expect(await harm.innerText()).not.toContain('kith ');
    await harm.getByRole('link', { name: 'Log', exact: true }).click();
    await ui.sees('Visitors suffer now', '.problems summary');
    expect((await ui.page.locator('.problems').boundingBox())?.height).toBeLessThan(40);
    await ui.go('');
    await ui.sees('errors', '.tile');
    await ui.act('Roll back login', {}, 'Roll back');
    await expect.poll(() => ui.ash.request('login', '/login'), SOON).toMatchObject({ status: 200 });
    await ui.go('apps/runner/jobs');
    await ui.ash.kith(['apps:destroy', 'login', '--confirm', 'login']);
  },
);

test('a token that cannot read config vars may scale, but not run commands', async () => {
  const { access_token } = await ui.send<AuthorizationResource>('POST', '/oauth/authorizations', {
    scope: ['write'],
  });
  await ui.signIn(access_token?.token ?? '');
  await ui.sees('No jobs');
  expect(await ui.button('Add a job').count()).toBe(0);
  await ui.go('apps/runner/console');
  await ui.sees('Your token cannot run commands');
  await ui.go('apps/runner/dynos');
  await ui.act('Scale web', { 'Number of dynos': '0' }, 'Scale');
});
