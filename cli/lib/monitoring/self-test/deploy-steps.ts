import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { readScript } from '../../../../outside/read-script.ts';
import type { ReleaseResource } from '../../../../src/api/deploys/release.ts';
import {
  failed,
  MOUNTING_TYPE,
  passed,
  REPORT_HINT,
  type Finding,
} from '../../../../src/api/monitoring/self-test.ts';
import { poll } from '../../api/poll.ts';
import { captureOutput } from '../../dynos/run/run-attached.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Bench } from './bench.ts';
import { explainBy, explainStart, OF_BUILDS, OF_CONTAINERS, OF_REGISTRY } from './causes.ts';
import { lacks, NO_DOCKER, skip, type Step } from './step.ts';

/** The exit status of a script whose program is not installed. */
export const ABSENT = 90;
const UP_MS_MAX = 5 * 60_000;

const SCRIPTS = Object.fromEntries(
  ['web.pl', 'download.sh', 'postgresql.sh', 'redis.sh'].map((name) => [
    name,
    readScript(join(import.meta.dirname, 'scripts'), name, { ABSENT }),
  ]),
);

export function slugFiles(push: string): Readonly<Record<string, string>> {
  return { ...SCRIPTS, Procfile: `${MOUNTING_TYPE}: perl web.pl ${push}\n` };
}

export const imageStep: Step = {
  title: 'Pull an image, and build on it',
  async run(trial) {
    const { bench, options, check } = trial;
    if (bench.test.host.runtime !== 'docker') return skip(trial, 'Images', NO_DOCKER);
    const word = randomUUID();
    const mustPrint = async (command: string): Promise<Finding> => {
      const { status, output } = await bench.run('image', command);
      if (status !== 0 || !output.endsWith(word)) return explainStart(output || `Exit status ${status}`);
      bench.deployed.add('image');
      return passed();
    };
    const pull = async (): Promise<Finding> => {
      await bench.api.patch(`${bench.pathOf('image')}/config-vars`, { KITH_BUILDER: 'buildkit' });
      await bench.addVolume('image', '/kith-try-data');
      await bench.pull(options.image);
      return passed();
    };
    const build = async (): Promise<Finding> => {
      // Only BuildKit knows `--mount`, so the classic builder cannot hide its failure.
      const step = `RUN --mount=type=tmpfs,target=/kith-try-mount echo ${word} >/kith-try`;
      const lines = [`FROM ${options.image}`, 'USER 0:0', step, 'CMD ["true"]', ''];
      await bench.push('image', { Dockerfile: lines.join('\n') });
      return await mustPrint('cat /kith-try');
    };
    const noPull = explainBy(
      'Kith could not pull the image',
      'Check the name in --image, and `kith registries`',
      OF_REGISTRY,
    );
    if (!(await check('Pull it', pull, noPull)))
      return skip(trial, 'Run it, and build on it', 'It needs the image');
    await check('Run it', () => mustPrint(`echo ${word}`), explainStart);
    const noBuild = explainBy('Docker could not build the image', REPORT_HINT, OF_BUILDS);
    await check('Push a Dockerfile', build, noBuild);
  },
};

export const slugStep: Step = {
  title: 'Push an app with a volume, twice',
  async run(trial) {
    const { bench, check } = trial;
    const path = bench.pathOf('slug');
    const noPush = explainBy('The app was not built, or did not start', REPORT_HINT, OF_CONTAINERS);
    const first = async (): Promise<Finding> => {
      // With a public cluster domain, the app would be public too.
      await bench.api.patch(`/kith${path}/routing`, { rules: { allow: 'home' } });
      await bench.useBuildpack('procfile');
      await bench.addVolume('slug', '/app/data');
      await untilUp(bench, await bench.push('slug', slugFiles('first')));
      bench.deployed.add('slug');
      return passed();
    };
    const second = async (): Promise<Finding> => {
      const name = await untilUp(bench, await bench.push('slug', slugFiles('second')));
      const dyno = await bench.api.post(`${path}/dynos/${name}`, {
        command: 'cat data/pushes',
        force_no_tty: true,
      });
      const { output } = await captureOutput(bench.context, dyno);
      if (/^first$.*^second$/ms.test(output)) return passed();
      return failed(
        'The volume lacks what the dynos wrote to it',
        'See `kith help docs/trouble/bad-disk.md`',
        output,
      );
    };
    await check('First push', first, noPush);
    if (!lacks(trial, 'slug', 'Second push')) await check('Second push', second, noPush);
    // The next steps need its room. If this fails, so do they.
    await stopWeb(bench).catch(() => undefined);
  },
};

/** @returns the dyno's name */
async function untilUp(bench: Bench, release: ReleaseResource): Promise<string> {
  const path = bench.pathOf('slug');
  const look = async (): Promise<string | null> => {
    const dyno = (await bench.api.get(`${path}/dynos`)).find((each) => each.release.id === release.id);
    if (dyno?.state === 'up') return dyno.name;
    if (dyno === undefined) {
      const [unplaced] = await bench.api.get(`/kith${path}/unplaced`);
      if (unplaced !== undefined && unplaced.starts_soon !== true) throw new CliError(unplaced.reason);
    } else if (dyno.crashes > 0) {
      const [crash] = await bench.api.get(`/kith${path}/crashes`);
      throw new CliError([...(crash?.last_lines ?? []), `The dyno ${dyno.last_end ?? 'crashed'}`].join('\n'));
    }
    return null;
  };
  const everyMs = bench.context.world.pollMs;
  return await poll(look, {
    everyMs,
    withinMs: UP_MS_MAX,
    lateMessage: 'The dyno was not up after 5 minutes',
  });
}

async function stopWeb(bench: Bench): Promise<void> {
  await bench.scale('slug', 0);
  await poll(() => bench.api.get(`${bench.pathOf('slug')}/dynos`), {
    until: (dynos) => dynos.length === 0,
    everyMs: bench.context.world.pollMs,
    withinMs: UP_MS_MAX,
    lateMessage: 'The dyno did not stop',
  });
}
