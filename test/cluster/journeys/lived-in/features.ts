import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { split } from 'shlex';
import { expect } from 'vitest';
import { inNetwork } from '../../../../scripts/lib/agent-process.ts';
import { run } from '../../../../scripts/lib/kith.ts';
import type { Lab } from '../../../../scripts/netlab/lab.ts';
import { FLOATING, LAPTOP } from '../../../../scripts/netlab/network.ts';
import { APP_SOURCE } from '../../../../scripts/netlab/writers.ts';
import { certificateFor } from '../../../helpers/certificates.ts';
import { WAIT_MS } from '../../cluster.ts';

export const PATIENT = { timeout: 2 * WAIT_MS, interval: 1_000 };
export const SERVED = /web\.\d 200$/;

/** The owner of a cluster with the app "blog". The lab's fourth host is a spare box. */
export class Owner {
  readonly lab: Lab;
  /** The output of `receiver.ts`. */
  received = '';

  constructor(lab: Lab) {
    this.lab = lab;
  }

  /** Runs commands one after another, as a script would. */
  async runs(...lines: readonly string[]): Promise<void> {
    for (const line of lines) await this.reads(line);
  }

  reads(line: string): Promise<string> {
    return this.lab.first.kith(...split(line));
  }

  async creates(line: string): Promise<{ readonly id: string; readonly name: string }> {
    return JSON.parse(await this.reads(`${line} --json`)) as { id: string; name: string };
  }

  /** Waits for something that the cluster does in the background. */
  awaits(path: string, expected: object): Promise<void> {
    return expect.poll(() => this.lab.first.api('GET', path), PATIENT).toMatchObject(expected);
  }

  /** Loads a page on the laptop. @returns its text and status */
  async loads(url = 'http://blog.localhost:8001', at = this.lab.network.address(1)): Promise<string> {
    const [command, ...front] = inNetwork(this.lab.network.laptop, 'curl');
    const flags = split(
      `-sk -m 40 --connect-timeout 10 --noproxy * -w ' %{http_code}' --connect-to ::${at}:`,
    );
    return (await run(command, [...front, ...flags, url])).stdout;
  }

  /** Reloads a page until the app serves it. */
  reaches(url?: string, at?: string): Promise<void> {
    return expect.poll(() => this.loads(url, at), PATIENT).toMatch(SERVED);
  }
}

/** Each turns a feature on, uses it, and turns it off. Most use the app that stays, because its end could hide a leak. */
export const FEATURES: Readonly<Record<string, (owner: Owner) => Promise<void>>> = {
  async 'a floating address'(owner) {
    await owner.runs(`addresses:add ${FLOATING.ipv4}`);
    await owner.reaches(undefined, FLOATING.ipv4);
    await owner.runs(`addresses:remove ${FLOATING.ipv4}`);
  },
  async 'published ports'(owner) {
    await owner.runs('ports:publish web 2222 -a blog', 'ports:publish web 2222/udp -a blog');
    await owner.reaches('http://blog:2222');
    await owner.runs('ports:unpublish 2222 -a blog', 'ports:unpublish 2222/udp -a blog');
  },
  'an internal port': (owner) => owner.runs('ports:open web -a blog', 'ports:close web -a blog'),
  async 'other web ports'(owner) {
    const { web_ports: ports } = await owner.lab.first.api<{ web_ports: unknown }>('GET', '/kith/cluster');
    await owner.runs('cluster:set web-ports=8080,8443 local-names=off');
    await owner.reaches('http://blog.localhost:8080');
    await owner.runs(`cluster:set web-ports=${ports === null ? 'off' : 'on'} local-names=on`);
  },
  async 'a domain with a certificate'(owner) {
    const pair = await certificateFor('blog.test');
    const [cert, key] = [join(owner.lab.dir, 'cert.pem'), join(owner.lab.dir, 'key.pem')];
    writeFileSync(cert, pair.cert);
    writeFileSync(key, pair.key);
    await owner.runs('domains:add blog.test -a blog', `certs:add ${cert} ${key} -a blog`);
    await owner.reaches('https://blog.test:8001');
    await owner.runs('certs:remove -a blog --confirm blog', 'domains:remove blog.test -a blog');
  },
  async 'a cluster domain'(owner) {
    await owner.runs('certs:cluster:add home.lan');
    await owner.reaches('https://blog.home.lan:8001');
    await owner.runs('certs:cluster:remove');
  },
  async 'routing rules'(owner) {
    await owner.runs('routing:set basic-auth:ada=secret compression=on -a blog');
    await expect.poll(() => owner.loads(), PATIENT).toMatch(/ 401$/);
    await owner.runs('routing:unset basic-auth:ada compression -a blog');
    await owner.runs('routing:set deny+=0.0.0.0/0,::/0 -a blog');
    await expect.poll(() => owner.loads(), PATIENT).toMatch(/ 403$/);
    await owner.runs('routing:unset deny -a blog');
    await owner.reaches();
  },
  async maintenance(owner) {
    await owner.runs('maintenance:on -a blog');
    await expect.poll(() => owner.loads(), PATIENT).toMatch(/ 503$/);
    await owner.runs('maintenance:off -a blog');
    await owner.reaches();
  },
  async 'a log drain with metrics'(owner) {
    const [drain, metrics] = [`http://${LAPTOP.ipv4}/logs -a blog`, 'log-runtime-metrics -a blog'];
    await owner.runs(`networks:allow ${LAPTOP.ipv4}`, `drains:add ${drain}`, `features:enable ${metrics}`);
    expect(await owner.loads()).toMatch(SERVED);
    await expect.poll(() => owner.received, PATIENT).toContain('/logs');
    await owner.runs(
      `features:disable ${metrics}`,
      `drains:remove ${drain}`,
      `networks:refuse ${LAPTOP.ipv4}`,
    );
  },
  async notifications(owner) {
    await owner.runs(`networks:allow ${LAPTOP.ipv4}`);
    const { name } = await owner.creates(`notify:add http://${LAPTOP.ipv4}/news`);
    await owner.runs('notify:test', `notify:remove ${name}`, `networks:refuse ${LAPTOP.ipv4}`);
    expect(owner.received).toContain('/news');
  },
  async 'a heartbeat'(owner) {
    await owner.runs(`networks:allow ${LAPTOP.ipv4}`);
    const { name } = await owner.creates(`notify:add --heartbeat http://${LAPTOP.ipv4}/beat`);
    await expect.poll(() => owner.received, PATIENT).toContain('/beat');
    await owner.runs(`notify:remove ${name}`, `networks:refuse ${LAPTOP.ipv4}`);
  },
  async 'a scheduled job'(owner) {
    const { id } = await owner.creates('schedule:add @monthly true --at-most-once -a blog');
    await owner.runs(`schedule:run ${id} --tail -a blog`, `schedule:remove ${id} -a blog`);
  },
  'a health check': (owner) =>
    owner.runs(
      'checks:set web --path / --interval 1s -a blog',
      'ps:wait -a blog',
      'checks:reset web -a blog',
    ),
  sleep: (owner) => owner.runs('ps:autosleep 1 -a blog', 'ps:autosleep auto -a blog'),
  async 'a singleton'(owner) {
    await owner.runs('ps:singleton worker -a blog', 'ps:scale worker=1 -a blog', 'ps:wait -a blog');
    await owner.runs('ps:scale worker=0 -a blog', 'ps:singleton worker --off -a blog');
  },
  'a pin': (owner) =>
    owner.runs('ps:pin web --peer host3 -a blog', 'ps:wait -a blog', 'ps:unpin web -a blog'),
  'a canary': (owner) =>
    owner.runs('ps:canary next=50% -a blog', 'config:set TRIAL=1 -a blog', 'ps:canary --abort -a blog'),
  async 'an unchecked release, and a checked rollback'(owner) {
    const live = (): Promise<void> =>
      owner.awaits('/apps/blog/releases/current', { outcome: { state: 'live' } });
    await owner.runs('cluster:set check-releases=off patch-stacks=off', 'config:set MISTAKE=1 -a blog');
    await live();
    await owner.runs('cluster:set check-releases=on patch-stacks=on', 'rollback -a blog');
    await live();
  },
  async 'shorter logs'(owner) {
    await owner.runs('cluster:set log-retention=1h', 'cluster:set log-retention=7d');
  },
  async 'a release that is held back'(owner) {
    await owner.runs('config:set NODE_OPTIONS=--no-such-option -a blog');
    await expect.poll(() => owner.reads('releases -n 1 --json -a blog'), PATIENT).toContain('"kept"');
    await owner.reaches();
    await owner.runs('config:unset NODE_OPTIONS -a blog', 'ps:wait -a blog');
  },
  async 'a volume with a live copy and backups'(owner) {
    await owner.runs(
      'volumes:create data --peer host2 -a blog',
      'volumes:mount data worker:/app/data -a blog',
    );
    await owner.runs('ps:scale worker=1 -a blog', 'ps:wait -a blog');
    await owner.awaits('/kith/apps/blog/volumes', [{ live_copy: { state: 'current', fails_over: true } }]);
    for (const [pace, wait] of Object.entries({ fast: 30, patient: 300 })) {
      await owner.runs(`protection:set failover=${pace}`);
      await owner.awaits('/kith/apps/blog/volumes', [
        { live_copy: { fails_over: true, failover_wait_seconds: wait } },
      ]);
    }
    const { id } = await owner.creates('backups:schedule volume data --peer host3 -a blog');
    const backups = (): Promise<unknown> => owner.lab.first.api('GET', '/kith/backups');
    await expect
      .poll(backups, PATIENT)
      .toContainEqual(expect.objectContaining({ schedule: id, status: 'succeeded' }));
    await owner.runs(`backups:unschedule ${id}`, 'ps:scale worker=0 -a blog', 'volumes:unmount data -a blog');
    await owner.runs('volumes:destroy data -a blog --confirm data');
  },
  async "a volume from a dyno's database"(owner) {
    const sql = (query: string): Promise<string> =>
      owner.lab.first.kith(
        'ps:exec',
        '-a',
        'blog',
        '-d',
        'worker.1',
        `python3 -c "import sqlite3; print(*sqlite3.connect('notes.db').execute('${query}'))"`,
      );
    await owner.runs('ps:scale worker=1 -a blog', 'ps:wait -a blog');
    await sql('create table notes as select 42 as note');
    await owner.runs('volumes:create notes --from worker.1 -a blog', 'ps:wait -a blog');
    await owner.awaits('/kith/apps/blog/volumes', [
      { links: ['/app/notes.db'], live_copy: { state: 'current' } },
    ]);
    await expect.poll(() => sql('select note from notes'), PATIENT).toContain('(42,)');
    await owner.runs('ps:scale worker=0 -a blog', 'volumes:unmount notes -a blog');
    await owner.runs('volumes:destroy notes -a blog --confirm notes');
  },
  async 'an app from the trash'(owner) {
    await owner.runs('apps:create scrap --no-remote', 'volumes:create data -a scrap');
    const destroy = 'apps:destroy scrap --confirm scrap';
    await owner.runs(destroy, 'apps:restore scrap', destroy);
    await owner.lab.first.api('DELETE', '/kith/trash/apps/scrap');
  },
  async 'a database with a follower'(owner) {
    await owner.runs('providers:run kith-postgresql');
    const { name } = await owner.creates('addons:create kith-postgresql --wait -a blog');
    await owner.awaits('/kith/providers/kith-postgresql/status', { survives: 'automatic' });
    await owner.runs(
      `addons:destroy ${name} --wait --confirm blog`,
      `backups:destroy ${name} --confirm ${name}`,
    );
    await owner.runs('apps:destroy -a kith-postgresql --confirm kith-postgresql');
  },
  async 'a site'(owner) {
    const box = owner.lab.host(3);
    await box.start(['--join', await owner.reads('sites:add leeds')]);
    await owner.runs('sites:deploy --first leeds --wait 0 --go-back always -a blog');
    await owner.reaches(undefined, owner.lab.network.address(box.index));
    await owner.runs('sites:deploy --off -a blog', 'sites:remove leeds --confirm leeds');
    box.retire();
  },
  async 'a pipeline'(owner) {
    await owner.lab.createApp('draft', APP_SOURCE);
    await owner.runs(
      'pipelines:create press --stage staging -a draft',
      'pipelines:add press --stage production -a blog',
    );
    await owner.runs(
      'pipelines:promote -a draft',
      'pipelines:destroy press',
      'apps:destroy -a draft --confirm draft',
    );
  },
  async 'a second user'(owner) {
    await owner.runs('tokens:create ada@example.com --expires-in 1h', 'access:add ada@example.com -a blog');
    await owner.runs('members:remove ada@example.com');
  },
  'the drain of a host': (owner) => owner.runs('peers:drain host3', 'peers:drain host3 --off'),
  'life without the policy': (owner) => owner.runs('protection:set off', 'protection:set on'),
};
