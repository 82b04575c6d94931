import { isIP } from 'node:net';
import { constants } from 'node:os';
import { failed, passed, skipped, type Finding } from '../../../../src/api/monitoring/self-test.ts';
import { bareHost } from '../../../../src/lib/outside/ip-address.ts';
import type { Captured } from '../../dynos/run/run-attached.ts';
import type { Bench } from './bench.ts';
import { explainBy, explainStart } from './causes.ts';
import { ABSENT, slugFiles } from './deploy-steps.ts';
import type { TryOptions } from './options.ts';
import { lacks, type Step } from './step.ts';

const DOWNLOAD_BYTES = 1_000_000;
const CLOCK_SECONDS_MAX = 3_600;
const USUAL_PAGE_BYTES = 4_096;
const OFFLINE = 'Without internet access, name a server of your own with --url, or add --skip download';
const STALLED = [
  'The connection stalls or breaks. Large packets may be lost, as behind a VPN or PPPoE',
  'Dynos follow the MTU of their host. Try `sudo ip link set UPLINK mtu 1400` there, and check any proxy',
] as const;

/** By curl's exit status. @see https://curl.se/libcurl/c/libcurl-errors.html */
const CURL_CAUSES: Readonly<Record<number, readonly [text: string, hint: string]>> = {
  5: ["The dyno cannot resolve the proxy's name", 'Check --proxy, and the name servers of the host'],
  6: [
    'The dyno cannot resolve the name',
    `Check the name servers of the host, and "dns" in /etc/docker/daemon.json. ${OFFLINE}`,
  ],
  7: [
    'The dyno cannot connect to the server',
    `Check that the firewall forwards the dynos' traffic. Behind a proxy, add --proxy. ${OFFLINE}`,
  ],
  18: STALLED,
  22: ['The server, or a proxy, refused the request', 'Name another file with --url'],
  28: [
    'The download timed out. A firewall drops it, a name server is silent, or large packets are lost',
    `Check the firewall, the name servers and the uplink's MTU. Behind a proxy, add --proxy. ${OFFLINE}`,
  ],
  35: [
    'The TLS handshake failed. A firewall or proxy may break it',
    'Check --url. Behind a proxy, add --proxy',
  ],
  56: STALLED,
  60: [
    "The dyno does not trust the server's certificate",
    "Check the host's clock. If your network has a private CA, name it with --ca",
  ],
};

export const downloadStep: Step = {
  title: 'Reach the internet from a dyno',
  async run(trial) {
    const { bench, options, check } = trial;
    const title = 'Download 1 MB over TLS';
    const env = {
      TRY_URL: options.url,
      TRY_CA: options.ca,
      TRY_PROXY: options.proxy,
      TRY_BYTES: `${DOWNLOAD_BYTES}`,
    };
    const download = async (): Promise<Finding> =>
      judgeDownload(await bench.run('slug', 'bash download.sh', env), options, bench.context.world.now());
    if (!lacks(trial, 'slug', title)) await check(title, download, explainStart);
  },
};

export function judgeDownload(
  { status, output }: Captured,
  { url, proxy }: Pick<TryOptions, 'url' | 'proxy'>,
  nowMs: number,
): Finding {
  if (status === ABSENT) return skipped('curl is not installed on the host');
  const [line, curl, bytes, clock] = /^(\d+) +(\d+) (\d+)$/m.exec(output) ?? [];
  if (line === undefined) return explainStart(output || `Exit status ${status}`);
  // curl fails once the script has read enough.
  if (Number(bytes) === DOWNLOAD_BYTES) {
    const hasName = isIP(bareHost(new URL(url).hostname)) === 0 && proxy === '';
    return passed(hasName ? undefined : "The dyno did not have to resolve the server's name");
  }
  const detail = output.replace(line, '').trim();
  if (curl === '0') return failed(`The file has only ${bytes} bytes`, 'Name one of 1 MB or more with --url');
  if (curl === '60' && Math.abs(Number(clock) - nowMs / 1_000) > CLOCK_SECONDS_MAX)
    return failed(
      "The host's clock differs from this computer's, so certificates seem invalid",
      'Set the time on the host: `timedatectl set-ntp true`',
      detail,
    );
  const [text, hint] = CURL_CAUSES[Number(curl)] ?? ['The download failed', OFFLINE];
  return failed(text, hint, detail);
}

export const leaseStep: Step = {
  title: 'Let a lease end',
  async run(trial) {
    if (!lacks(trial, 'slug', 'A slug')) await trial.probe('A slug', 'slug-lease');
    if (!lacks(trial, 'image', 'An image')) await trial.probe('An image', 'image-lease');
  },
};

export const limitsStep: Step = {
  title: 'Limit and pause a dyno',
  async run(trial) {
    if (lacks(trial, 'slug', 'Limits')) return;
    await trial.probe('Exceed a memory limit', 'memory');
    await trial.probe('Pause a dyno', 'pause');
  },
};

export const programsStep: Step = {
  title: 'Start common programs',
  async run(trial) {
    const { bench, check } = trial;
    if (lacks(trial, 'slug', 'Programs')) return;
    const start = async (command: string): Promise<Finding> =>
      judgeProgram(await bench.run('slug', command), bench.test.host);
    // An add-on would be created on the cluster's real server.
    await check('PostgreSQL', () => start('bash postgresql.sh'), explainStart);
    await check('Redis', () => start('bash redis.sh'), explainStart);
    const node = (): Promise<Finding> =>
      pushNode(bench).then(() => start(`node -p '"version " + process.versions.node'`));
    await check('Node.js', node, explainBy('A Node.js app could not be built'));
  },
};

/** The agent's own version needs no download. */
async function pushNode(bench: Bench): Promise<void> {
  const manifest = { name: 'kith-try', private: true, engines: { node: bench.test.host.node } };
  await bench.useBuildpack('nodejs');
  await bench.push('slug', { ...slugFiles('third'), 'package.json': JSON.stringify(manifest) });
}

export function judgeProgram(
  { status, output }: Captured,
  host: Pick<Bench['test']['host'], 'page_bytes' | 'runtime'>,
): Finding {
  if (status === ABSENT)
    return skipped(`It is not installed ${host.runtime === 'docker' ? 'in the stack' : 'on the host'}`);
  const version = /^version (\d[\w.]{0,20})$/m.exec(output)?.[1];
  if (status === 0 && version !== undefined) return passed(`Version ${version}`);
  const detail = `${output}\nExit status ${status}`.trim();
  if (status === 128 + constants.signals.SIGILL || /illegal instruction/i.test(output))
    return failed(
      'The program needs an instruction that this processor lacks',
      'In a virtual machine, choose the processor type "host". Otherwise, run it on a newer host',
      detail,
    );
  if (/page size|page-aligned/i.test(output) && host.page_bytes !== USUAL_PAGE_BYTES)
    return failed(
      "The program does not support this kernel's page size",
      'Boot a kernel with 4 KB pages. On a Raspberry Pi 5, add kernel=kernel8.img to /boot/firmware/config.txt',
      detail,
    );
  return explainBy(
    'The program did not start, or gave no answer',
    'Read its error. If that does not explain it, report a bug',
  )(detail);
}
