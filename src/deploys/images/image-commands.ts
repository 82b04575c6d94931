import { PlatformError } from '../../errors.ts';
import type { ProcessType } from '../../ids.ts';
import { parseImageName, type ImageName } from '../../lib/names/image-name.ts';
import type { PullRequest } from '../../interfaces/images.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { ImageOrigin } from '../../ledger/images/image-types.ts';
import { runningImage } from '../../ledger/images/running-image.ts';
import type { ImageConfig } from '../../lib/images/manifest.ts';

type Commands = ImageOrigin['commands'];

/** SQL Server, MQTT, MySQL, PostgreSQL, AMQP, Redis, Kafka, memcached and MongoDB. The router must not expose them. */
const SERVER_PORTS = [1433, 1883, 3306, 5432, 5672, 6379, 9092, 11211, 27017];
const WEB_PORTS = [80, 3000, 8000, 8080];
const ONE_OFF_TYPES = ['run', 'release'];

/** The process types of a deploy, with their commands. */
export function chooseCommands(
  request: Pick<PullRequest, 'app' | 'name' | 'commands' | 'command'>,
  config: ImageConfig,
): Commands {
  if (request.commands !== undefined) return request.commands;
  const commands = defaultCommands(request.app, request.name, config);
  const [type = 'web'] = 'web' in commands ? [] : dynoTypes(Object.keys(commands));
  return request.command === undefined ? commands : { ...commands, [type]: request.command };
}

function defaultCommands(app: App, name: ImageName, { config }: ImageConfig): Commands {
  const before = runningImage(app)?.origin;
  if (before !== undefined && parseImageName(before.image).repository === name.repository)
    return before.commands;
  // Any other type would start without the app's data.
  const [mounted, ...others] = dynoTypes(
    [...app.volumes.values().map(({ mount }) => mount), ...app.shares.values()].flatMap(
      (mount) => mount?.type ?? [],
    ),
  );
  if (mounted !== undefined && others.length === 0) return { [mounted]: null };
  const ports = Object.keys(config.ExposedPorts ?? {}).map((port) => Number.parseInt(port));
  const exposes = (known: readonly number[]): boolean => known.some((port) => ports.includes(port));
  return { [exposes(SERVER_PORTS) && !exposes(WEB_PORTS) ? 'worker' : 'web']: null };
}

/** Fills in the image's own command. */
export function processTypesOf(
  commands: Commands,
  { config }: ImageConfig,
  hint: string = 'Give it a command: kith deploy IMAGE -a APP -- PROGRAM ARGUMENTS',
): Readonly<Record<string, string>> {
  const words = config.Cmd ?? [];
  // To the Engine, one empty word means no entrypoint.
  const hasProgram = [...(config.Entrypoint ?? []), ...words].some((word) => word !== '');
  if (!hasProgram && Object.values(commands).includes(null)) {
    throw new PlatformError('invalid_params', 'The image has neither CMD nor ENTRYPOINT', { hint });
  }
  return Object.fromEntries(
    Object.entries(commands).map(([type, command]) => [type, command ?? JSON.stringify(words)]),
  );
}

/** The distinct types that belong in a formation. */
export function dynoTypes(types: readonly string[]): readonly ProcessType[] {
  return [...new Set(types)].filter((type) => !ONE_OFF_TYPES.includes(type)) as ProcessType[];
}
