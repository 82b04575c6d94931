import type { ImageDeployBody } from '../../src/api/endpoints/images.ts';
import { warnOfRoot } from '../lib/dynos/containers.ts';
import { deployImage } from '../lib/deploys/push/deploy-image.ts';
import { BACKUP_FLAGS, onOrOff } from '../lib/deploys/images.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { waitForImage } from '../lib/deploys/push/wait-for-image.ts';
import { defineCommand } from '../lib/line/command.ts';
import { parseCount } from '../lib/line/parse-count.ts';
import { parsePrivileges, PRIVILEGE_FLAGS, privilegePairs } from '../lib/dynos/privilege-settings.ts';
import { keyValue } from '../../src/lib/text/overridden.ts';

export default defineCommand({
  ofApp: true,
  args: {
    image: { is: 'optional', summary: 'name as for docker pull' },
    command: { is: 'rest', summary: "words after -- that replace the image's CMD" },
  },
  flags: {
    type: {
      kind: 'list',
      value: 'TYPE[=COMMAND]',
      summary: 'process type, optionally with a shell command; repeatable',
      pairs: keyValue,
    },
    port: {
      value: 'PORT',
      summary: 'port that the program listens on (default: one that the image exposes)',
    },
    size: { value: 'SIZE', summary: "dyno size, on an app's first deploy" },
    arch: {
      value: 'ARCH',
      summary: 'run only on amd64 or arm64 (default: on every architecture of the cluster)',
    },
    root: {
      kind: 'boolean',
      summary: "let the image run as root (default when an admin deploys an app's first image)",
    },
    'no-root': { kind: 'boolean', summary: 'never run the image as root' },
    'auto-update': { kind: 'boolean', summary: 'deploy each new image of this tag' },
    'no-auto-update': { kind: 'boolean', summary: 'stop updating automatically' },
    ...BACKUP_FLAGS,
    ...PRIVILEGE_FLAGS,
  },
  details:
    'One peer pulls the image and passes it on to the others. The release is pinned to its digest. Later deploys keep the process types, privileges and update settings. Only an admin can grant privileges. For other options of docker run, see config:set, volumes:mount, ports:publish and ps:set.',
  examples: [
    'kith deploy nginx -a site',
    'kith deploy ghcr.io/me/wiki:2 --auto-update -a wiki',
    'kith deploy redis:7 -a cache -- --appendonly yes',
  ],
  async run(context) {
    const { screen, args, flags } = context;
    if (args.image === undefined) {
      throw new UsageError(
        'No image specified',
        'Run `kith deploy IMAGE -a APP`. For source code, use `git push kith` or `kith builds:create -a APP`',
      );
    }
    const privileges = await parsePrivileges(context.api, privilegePairs(flags));
    const { build, release } = await deployImage(context, await context.appPath(), {
      image: args.image,
      ...(privileges.length > 0 && { privileges }),
      ...processesOf(flags.type, [...args.command]),
      port: flags.port === undefined ? undefined : parseCount('port', flags.port, 0),
      size: flags.size,
      architecture: parseArch(flags.arch),
      root: onOrOff(flags, 'root'),
      auto_update: onOrOff(flags, 'auto-update'),
      back_up_first: onOrOff(flags, 'backup-first'),
    });
    warnOfRoot(screen, privileges);
    await waitForImage(context, release);
    if (screen.isJson) screen.json(build);
  },
});

function processesOf(
  types: readonly string[],
  words: string[],
): Pick<ImageDeployBody, 'process_types' | 'command'> {
  const command = words.length === 0 ? null : words;
  if (types.length === 0) return command === null ? {} : { command };
  const pairs = types.map((text) => text.split(/=(.*)/s));
  if (command !== null && pairs.every((pair) => pair.length > 1)) {
    throw new UsageError(
      `Unexpected argument "${words[0]}"`,
      "Quote the whole command: --type 'worker=bin/work --all'",
    );
  }
  return { process_types: Object.fromEntries(pairs.map(([type = '', own]) => [type, own ?? command])) };
}

function parseArch(text: string | undefined): ImageDeployBody['architecture'] {
  const arch = text === 'x64' ? 'amd64' : text;
  if (arch === undefined || arch === 'amd64' || arch === 'arm64') return arch;
  throw new UsageError(`Unknown architecture "${text}"`, 'Available architectures: amd64, arm64');
}
