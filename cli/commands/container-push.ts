import { dirname, resolve } from 'node:path';
import { defineCommand } from '../lib/line/command.ts';
import type { Context } from '../lib/line/context.ts';
import { dockerArch } from '../../src/lib/images/manifest.ts';
import { docker } from '../lib/deploys/registry/docker.ts';
import { recursiveBuilds, singleBuild } from '../lib/deploys/registry/dockerfiles.ts';
import { imagePrefix, TYPES_ARG } from '../lib/deploys/registry/image-names.ts';
import { keyValue } from '../../src/lib/text/overridden.ts';

export default defineCommand({
  ofApp: true,
  args: { types: TYPES_ARG },
  flags: {
    recursive: {
      kind: 'boolean',
      short: 'R',
      summary: 'build each Dockerfile.TYPE in this folder and below',
    },
    arg: {
      kind: 'list',
      value: 'KEY=value',
      summary: 'build arguments, separated by commas',
      pairs: (word) => buildArgsIn(word).flatMap((each) => keyValue(each)),
    },
    'context-path': { value: 'DIR', summary: "build context (default: the Dockerfile's folder)" },
    'no-cache': { kind: 'boolean', summary: "build without Docker's cache" },
    platform: {
      value: 'PLATFORM',
      summary: "such as linux/arm64 (default: one that the cluster's hosts run)",
    },
  },
  details:
    'Builds with Docker on this computer and uploads the layers that the app lacks. Dynos change only with container:release.',
  examples: ['kith container:push web', 'kith container:push --recursive --arg ENV=live,HTTPS=on'],
  async run(context) {
    const { args, flags, screen, world } = context;
    const planned = (flags.recursive ? recursiveBuilds : singleBuild)(world.cwd, args.types);
    const prefix = await imagePrefix(context);
    const builds = planned.map((each) => ({ ...each, image: `${prefix}/${each.type}:${each.tag}` }));
    const platform = flags.platform ?? (await foreignPlatform(context));
    const options = [
      ...flags.arg.flatMap(buildArgsIn).map((pair) => `--build-arg=${pair}`),
      ...(flags['no-cache'] ? ['--no-cache'] : []),
      ...(platform === null ? [] : [`--platform=${platform}`]),
    ];
    for (const { type, dockerfile, image } of builds) {
      screen.note(`Building ${type} (${dockerfile})`);
      const folder = resolve(world.cwd, flags['context-path'] ?? dirname(dockerfile));
      await docker(context, ['build', `--file=${dockerfile}`, `--tag=${image}`, ...options, folder]);
    }
    for (const { image } of builds) await docker(context, ['push', image]);
    if (screen.isJson) return screen.json(builds);
    const words = args.types.length > 0 ? args.types : builds.map(({ type }) => type);
    screen.note(`To release, run: kith container:release ${words.join(' ')} -a ${await context.app()}`);
  },
});

/** The platform of the Docker hosts, if none of them could run an image built for this computer. */
async function foreignPlatform({ api }: Context): Promise<string | null> {
  // A collaborator may not be allowed to list peers. The release still checks the platform.
  const peers = await api.get('/kith/peers').catch(() => []);
  const archs = peers.flatMap(({ runtime, arch }) => (runtime === 'docker' ? (arch ?? []) : []));
  const [first] = archs;
  if (first === undefined || archs.includes(process.arch)) return null;
  return `linux/${dockerArch(first)}`;
}

function buildArgsIn(list: string): readonly string[] {
  return list.split(/,(?=\w+=)/);
}
