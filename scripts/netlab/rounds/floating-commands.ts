import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseInvite } from '../../../src/peer/invite-token.ts';
import type { AddressResource } from '../../../src/api/addresses/address.ts';
import type { ClusterResource } from '../../../src/api/hosts/cluster.ts';
import { KITH } from '../../lib/agent-process.ts';
import { kith, must, run, type Ran } from '../../lib/kith.ts';
import { allAlive } from '../check.ts';
import type { LabHost } from '../host.ts';
import type { Lab } from '../lab.ts';
import { addAddress, linkWith, soleHolder } from '../laptop/floating.ts';
import { FLOATING, LAPTOP } from '../network.ts';
import { until } from '../until.ts';
import { WEB_APP } from '../writers.ts';
import type { Rounds } from './round.ts';
import type { DoctorResource } from '../../../src/monitoring/problems/doctor.ts';

const ADDRESS = FLOATING.ipv4;
const APP = 'follower';
/** Most of the time that the helper waits for its agent. */
const ORPHAN_MS = 120_000;

type OnLaptop = (args: readonly string[], input?: string) => Promise<Ran>;

export const FLOATING_COMMAND_ROUNDS: Rounds = {
  'float-login': {
    about: 'Unusable addresses are refused; a pinned login, git and the dashboard survive a takeover',
    run: async (lab) => {
      await lab.writers.pauseDeploys();
      const problems = [...(await refusals(lab))];
      await using round = new AsyncDisposableStack();
      await lab.first.kith('addresses:add', ADDRESS);
      round.defer(async () => void (await lab.first.kith('addresses:remove', ADDRESS)));
      const onLaptop = await logIn(lab);
      const holder = await holderSeenBy(lab, lab.first);
      const other = lab.others(holder)[0] as LabHost;
      await lab.cutPower(holder);
      await until('a takeover', async () => (await holderSeenBy(lab, other)) !== holder);
      problems.push(...(await failedUses(onLaptop)));
      await lab.restorePower(holder);
      await allAlive(lab.hosts);
      // An agent that starts while its host has the address must not take it for its own.
      const next = await holderSeenBy(lab, other);
      await next.endAgent('SIGKILL');
      await until('the doctor to miss the agent', async () => {
        const { problems: found } = await holder.api<DoctorResource>('GET', '/kith/doctor');
        return found.some(({ id }) => id === 'address_without_agent');
      });
      await next.start();
      await allAlive(lab.hosts);
      if ((await holderSeenBy(lab, holder)) !== next)
        problems.push('A restart of the agent moved the address');
      const told = [await next.kith('peers', '--json'), ...parseInvite(await lab.invite(next)).addrs];
      if (told.some((text) => text.includes(ADDRESS))) problems.push('A peer advertises the address');
      return problems;
    },
  },
  'float-orphan': {
    about: "The holder's agent stays dead, so its host gives the floating address up",
    run: async (lab) => {
      await lab.writers.pauseDeploys();
      await using round = new AsyncDisposableStack();
      round.use(await addAddress(lab, ADDRESS));
      const holder = await soleHolder(lab.hosts, ADDRESS);
      await holder.endAgent('SIGKILL');
      await lab.hold(ORPHAN_MS);
      await soleHolder(lab.others(holder), ADDRESS);
      const problems =
        (await linkWith(holder, ADDRESS)) === null ? [] : ['The old holder still has the address'];
      await holder.start();
      await allAlive(lab.hosts);
      return problems;
    },
  },
  'float-follow': {
    about: "An app's own address follows its dyno through a drain, and ends with the app",
    run: async (lab) => {
      {
        await using round = new AsyncDisposableStack();
        round.use(await lab.temporaryApp(APP));
        await lab.first.kith('addresses:add', ADDRESS, '-a', APP);
        const atDyno = (): Promise<LabHost> =>
          until('the address to be at the dyno', async () => {
            const holder = await holderSeenBy(lab, lab.first);
            return holder.dynos(APP).length > 0 && holder;
          });
        const first = await atDyno();
        await first.kith('peers:drain');
        const next = await atDyno();
        await first.kith('peers:drain', '--off');
        if (next === first) return ['The address stayed on a drained host'];
      }
      const left = await lab.first.api<readonly AddressResource[]>('GET', '/kith/addresses');
      return left.length === 0 ? [] : ['The address outlived its app'];
    },
  },
};

async function refusals({ first, hosts, network }: Lab): Promise<readonly string[]> {
  const problems: string[] = [];
  for (const [address, reason] of [
    [LAPTOP.ipv4, 'another device answers'],
    [network.address(hosts.length - 1), 'belongs to the host'],
    [ADDRESS.replace(/\d+$/, '255'), 'broadcast address'],
    ['203.0.113.50', 'no host is on a network'],
  ] as const) {
    const { status, stderr } = await kith(first.dir, ['addresses:add', address]);
    if (status === 0 || !stderr.includes(reason))
      problems.push(`Expected "${reason}" for ${address}, got: ${stderr}`);
  }
  return problems;
}

async function logIn({ dir, first, network }: Lab): Promise<OnLaptop> {
  const home = join(dir, 'laptop-home');
  rmSync(home, { recursive: true, force: true });
  mkdirSync(home);
  const { ca_cert: ca } = await first.api<ClusterResource>('GET', '/kith/cluster');
  writeFileSync(join(home, 'ca.pem'), ca ?? '');
  const env = { HOME: home, PATH: process.env['PATH'] ?? '' };
  const onLaptop: OnLaptop = (args, input = '') =>
    run('ip', ['netns', 'exec', network.laptop, ...args], { cwd: home, env, input, isBare: true });
  must(await onLaptop([KITH, 'login', `${ADDRESS}:5001`], readFileSync(join(first.dir, 'token'), 'utf8')));
  return onLaptop;
}

/** curl checks that the certificates name the address. */
async function failedUses(onLaptop: OnLaptop): Promise<readonly string[]> {
  const curl = ['curl', '--silent', '--show-error', '--fail', '--max-time', '30', '--cacert', 'ca.pem'];
  const problems: string[] = [];
  for (const args of [
    [...curl, `https://${ADDRESS}:5001/`, '--header', 'Accept: application/xhtml+xml'],
    [...curl, `https://${ADDRESS}:8001/`, '--header', `Host: ${WEB_APP}.localhost`],
    [KITH, 'apps'],
    [KITH, 'git:clone', WEB_APP],
    ['git', '-C', WEB_APP, 'fetch', 'kith'],
  ]) {
    const { status, stderr } = await onLaptop(args);
    if (status !== 0 || stderr.includes('switching to')) problems.push(`${args.join(' ')}: ${stderr.trim()}`);
  }
  return problems;
}

function holderSeenBy({ hosts }: Lab, witness: LabHost): Promise<LabHost> {
  return until('a holder', async () => {
    const [found] = await witness.api<readonly AddressResource[]>('GET', '/kith/addresses');
    return found?.state === 'held' && hosts.find(({ peer }) => peer === found.holder?.id);
  });
}
